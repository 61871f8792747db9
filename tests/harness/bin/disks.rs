//! `cargo xtask disks`: real servers on disks that fail. See `raftd_tests::disks`.

use std::process::ExitCode;

use clap::{Parser, Subcommand};
use raftd_local::skips::skip;
use raftd_tests::disks::{self, Report, Skipped};

/// The exit status if this system does not support the test.
const SKIPPED: u8 = 3;

#[derive(Parser)]
#[command(
    name = "cargo xtask disks",
    about = "Test real servers under load on failing disks",
    after_help = "Exit status: 0 nothing was lost, 3 not supported by this system; otherwise the test has failed."
)]
struct Arguments {
    #[command(subcommand)]
    what: What,
    /// Seed of the random choices. It repeats them, but not the timing of real servers
    #[arg(long, global = true, default_value_t = 1)]
    seed: u64,
}

#[derive(Subcommand)]
enum What {
    /// Simulate power failures of one node and of all, by shutting down an ext4 without flushing its journal; needs root
    PowerCuts {
        /// Number of failures
        #[arg(long, default_value_t = 200)]
        cuts: u64,
    },
    /// Flip bits in the files of one node after another, running or stopped
    Flips {
        /// Number of bits
        #[arg(long, default_value_t = 2_000)]
        flips: u64,
    },
    /// Make an fdatasync fail, with strace
    FsyncErrors {
        /// Number of failures
        #[arg(long, default_value_t = 20)]
        errors: u64,
    },
}

fn main() -> ExitCode {
    match run(&Arguments::parse()) {
        Ok(code) => code,
        Err(skipped) => {
            skip(skipped.need, &skipped);
            ExitCode::from(SKIPPED)
        }
    }
}

fn run(Arguments { what, seed }: &Arguments) -> Result<ExitCode, Skipped> {
    let report: Report = match what {
        What::PowerCuts { cuts } => {
            let arguments: Vec<String> = std::env::args().skip(1).collect();
            if let Some(status) = disks::with_own_mounts(&arguments)? {
                let code = status.code().and_then(|code| u8::try_from(code).ok());
                return Ok(code.map_or(ExitCode::FAILURE, ExitCode::from));
            }
            disks::power_cuts(*cuts, *seed)?
        }
        What::Flips { flips } => disks::flips(*flips, *seed),
        What::FsyncErrors { errors } => disks::fsync_errors(*errors, *seed)?,
    };
    print!("{report}");
    Ok(ExitCode::SUCCESS)
}
