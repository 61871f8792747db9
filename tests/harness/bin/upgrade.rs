//! `cargo xtask upgrade`, after it has built the earlier release. See `raftd_tests::upgrade` and `raftd_tests::releases`.

use std::path::PathBuf;

use clap::{Parser, Subcommand};
use raftd_tests::programs::Programs;
use raftd_tests::{releases, upgrade};

#[derive(Parser)]
struct Arguments {
    #[command(subcommand)]
    what: What,
}

#[derive(Subcommand)]
enum What {
    /// Upgrade a cluster of that release node by node, under load
    Run {
        /// The folder with its raftd and raftctl
        programs: PathBuf,
    },
    /// Upgrade a cluster of that release by stopping all of its nodes
    AllAtOnce {
        /// The folder with its raftd and raftctl
        programs: PathBuf,
    },
    /// Add the release to tests/compat/releases
    Record {
        /// The folder with its raftd and raftctl
        programs: PathBuf,
        /// Its version
        release: String,
    },
}

fn main() {
    let in_folder = |folder: PathBuf| Programs { raftd: folder.join("raftd"), raftctl: folder.join("raftctl") };
    match Arguments::parse().what {
        What::Run { programs } => upgrade::upgrade(&in_folder(programs)),
        What::AllAtOnce { programs } => upgrade::upgrade_all_at_once(&in_folder(programs)),
        What::Record { programs, release } => releases::record(&in_folder(programs), &release),
    }
}
