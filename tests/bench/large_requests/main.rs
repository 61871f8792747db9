//! What large requests cost a node and its other clients: `cargo bench -p raftd-tests --bench large_requests [-- PART ..]`.
//!
//! The size of a request must decide only how long that request takes. Each part starts new servers, sends large requests through
//! the etcd API, verifies the responses, and prints its figures beside their goals. All parts together take a few minutes, and
//! need about 8 GiB of memory and a few GiB of disk space.
//!
//! A missed goal is only printed, since most figures depend on the machine. A failed request or a wrong response ends its
//! measurement. The remaining measurements still run, and the exit status is then 1.
//!
//! | module | does |
//! |---|---|
//! | `deletion`, `big_read`, `readers`, `paging` | the parts |
//! | `data` | writes and counts the keys that the parts work on |
//! | `download` | receives a large response without keeping it |
//! | `probe` | measures the latency of a bystander's small requests |
//! | `usage` | measures the memory and the CPU time of a node |
//! | `report` | formats figures and goals |

mod big_read;
mod data;
mod deletion;
mod download;
mod paging;
mod probe;
mod readers;
mod report;
mod usage;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use clap::{Parser, ValueEnum, value_parser};
use raftd_tests::bench;
use tokio::runtime::Builder;

use crate::deletion::Request;
use crate::download::Protocol;

#[derive(Parser)]
struct Plan {
    /// The parts to run
    #[arg(default_values = ["delete", "revoke", "big-read", "readers", "paging"])]
    parts: Vec<Part>,
    /// Keys to delete, to revoke and to page through
    #[arg(long, default_value_t = 1_000_000, value_parser = value_parser!(i64).range(1_000..))]
    keys: i64,
    /// Size of the values in the big read, all together, in MiB
    #[arg(long, default_value_t = 1_024, value_parser = value_parser!(u16).range(1..2_000))]
    read_mib: u16,
    /// Sizes of a value in the big read, in KiB; each is measured separately
    #[arg(long, default_values = ["1024", "4"], value_delimiter = ',', value_parser = value_parser!(u16).range(1..=1_024))]
    value_kib: Vec<u16>,
    /// Rounds with the big read, and as many without it
    #[arg(long, default_value_t = 5, value_parser = value_parser!(u32).range(1..))]
    rounds: u32,
    /// Time after which a measurement fails, including the loading of its data, in seconds
    #[arg(long, default_value_t = 600)]
    timeout_s: u64,
}

#[derive(Clone, Copy, ValueEnum)]
enum Part {
    /// One request deletes all keys, and then the history is compacted.
    Delete,
    /// The same, but the request revokes the lease of the keys.
    Revoke,
    /// Small writes and lease renewals during one very large read.
    BigRead,
    /// Many large reads at once, in gRPC and in JSON.
    Readers,
    /// The CPU time of a paged list, compared with that of a tenth of the keys.
    Paging,
}

fn main() -> ExitCode {
    let plan: Plan = bench::arguments("--keys 10000 --read-mib 4 --rounds 1");
    let mut runner = Runner { timeout: Duration::from_secs(plan.timeout_s), has_failed: false };

    for part in &plan.parts {
        match part {
            Part::Delete => runner.run(deletion::measure(Request::DeleteRange, plan.keys)),
            Part::Revoke => runner.run(deletion::measure(Request::LeaseRevoke, plan.keys)),
            Part::BigRead => {
                for &value_kib in &plan.value_kib {
                    runner.run(big_read::measure(plan.read_mib, value_kib, plan.rounds));
                }
            }
            Part::Readers => {
                runner.run(readers::measure(Protocol::Grpc));
                runner.run(readers::measure(Protocol::Json));
            }
            Part::Paging => runner.run(paging::measure(plan.keys)),
        }
    }

    if runner.has_failed { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}

/// Runs measurements, and keeps the failure of one from affecting the next.
struct Runner {
    timeout: Duration,
    has_failed: bool,
}

impl Runner {
    fn run(&mut self, measurement: impl Future<Output = Result<()>>) {
        let started = Instant::now();
        let result = block_on(async { tokio::time::timeout(self.timeout, measurement).await.context("timed out")? });
        if let Err(error) = result {
            report::line("FAILED", format!("{error:#}"));
            self.has_failed = true;
        }
        println!("    (took {:.0} s)\n", started.elapsed().as_secs_f64());
    }
}

/// Runs `work` on a new runtime, so that none of its tasks and connections outlive it.
fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    Builder::new_current_thread().enable_all().build()?.block_on(work)
}

/// Runs `work` on its own thread. A busy client would otherwise delay the probes, and the node would be blamed for it.
async fn on_own_thread<T: Send + 'static>(work: impl Future<Output = Result<T>> + Send + 'static) -> Result<T> {
    tokio::task::spawn_blocking(|| block_on(work)).await?
}
