//! The deterministic simulator of whole clusters: the shipped servers and clients over a simulated disk, network and clock.
//!
//! One `u64` seed decides everything, and one printed line plays a run again. Each run has two phases: faults and clients,
//! judged by [`checkers`] after every iteration of every server; then everything heals, and the cluster must agree and serve.
//!
//! | file | what |
//! |---|---|
//! | `scenario` | what a seed stands for: settings and faults |
//! | `node`, `disk`, `network` | machines and links |
//! | `world` | the queue of events |
//! | `world/server`, `world/disk_work` | an iteration of a server, and the work of its disk |
//! | `world/links`, `world/inquiries`, `world/messages`, `world/paths` | what lies between the servers |
//! | `world/power`, `world/rot`, `world/twins`, `world/addresses`, `world/faults`, `world/interruptions`, `world/files`, `world/copies` | all that can go wrong |
//! | `world/alarms` | where the servers' guards show |
//! | `world/client`, `world/watcher`, `world/operator`, `workload`, `operations`, `table`, `table_requests` | programs that use the cluster |
//! | `world/redis` | Redis clients, and the executors that serve them |
//! | `world/recording` | a run for the live view |
//! | `checkers/` | what must hold, one property per file |
//! | `healthy` | what must get done once all faults have ended |
//! | `progress` | what must get done on a narrow, long or faulty path |
//! | `slow_disks` | what must get done while syncs take longer than the election timeout |
//! | `claims` | what must become of a member that has lost its disk and lists only itself |
//! | `images` | what must be kept when a majority returns to old images of its disks, or a second cluster starts from them |
//! | `coverage` | what was exercised; without it a pass is UNKNOWN |
//! | `run`, `shrink`, `runner`, `trace` | one run; a failing one made smaller; many; in words |
//!
//! The simulator supplies disks, network and clocks, and does the work of [`raft_replica::server::Server`],
//! [`raft_replica::disk::queue::DiskQueue`] and [`kv_client::internal::Call`]. It decides nothing that a program in production decides.

#![expect(clippy::wildcard_enum_match_arm, reason = "checkers look for a few of the many things that happen")]

mod checkers;
mod claims;
mod coverage;
mod disk;
mod envelope;
mod healthy;
mod images;
mod load;
mod network;
mod node;
mod operations;
mod progress;
mod random;
#[cfg(all(test, feature = "whole-runs"))]
mod recording_tests;
mod run;
mod runner;
mod scenario;
#[cfg(test)]
#[path = "../../harness/share.rs"]
mod share;
mod shrink;
mod slow_disks;
mod table;
mod table_requests;
#[cfg(all(test, feature = "whole-runs"))]
mod tests;
mod time;
mod trace;
mod workload;
mod world;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Parser;

/// Servers, messages and disks are many small, short-lived allocations: they took a sixth of the time with the system's
/// allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Simulates clusters under faults, and judges them.
#[derive(Debug, Parser)]
#[command(name = "sim")]
pub(crate) struct Arguments {
    /// Plays this seed only
    #[arg(long, conflicts_with = "seeds")]
    seed: Option<u64>,
    /// How many seeds to play
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// The first of them
    #[arg(long, default_value_t = 0)]
    from: u64,
    /// Operations of all clients in each run [default: 1000 to 1200, by seed]
    #[arg(long)]
    ops: Option<u64>,
    /// Servers, in place of what the seed says
    #[arg(long)]
    nodes: Option<usize>,
    /// Only these of the seed's faults, by number, separated by commas; `none` for none
    #[arg(long)]
    faults: Option<String>,
    /// Plays so many of the seeds twice, and compares
    #[arg(long, default_value_t = 0)]
    twice: u64,
    /// Writes the trace of a single seed, or of the failing one, to this file
    #[arg(long)]
    trace: Option<PathBuf>,
    /// Writes the same as a page that plays it in a browser
    #[arg(long, value_name = "FILE.html")]
    view: Option<PathBuf>,
    /// Threads [default: one for each core]
    #[arg(long)]
    threads: Option<usize>,
    /// Ends at the first failing seed without making it smaller
    #[arg(long)]
    until_failure: bool,
    /// Prints the verdict only
    #[arg(long)]
    quiet: bool,
}

fn main() -> ExitCode {
    match runner::run(&Arguments::parse()) {
        Ok(code) => code,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::from(2)
        }
    }
}
