//! Real servers on failing disks, for what the simulator cannot show: the behaviour of the real file system and kernel.
//!
//! | module | does |
//! |---|---|
//! | `power_cuts` | simulates power failures of one node and of all |
//! | `flips` | flips bits in the files of one node after another |
//! | `fsync_errors` | makes an fdatasync fail |
//! | `trial` | the cluster under test, and when it has recovered |
//! | `file_system` | an ext4 for each node |
//!
//! Each of the first three is a command of `cargo xtask disks`, and a short test. They panic with the servers' logs if an acknowledged write
//! is lost, and are [`Skipped`] where the system does not support them.

mod file_system;
mod flips;
mod fsync_errors;
mod power_cuts;
mod trial;

use std::ffi::OsStr;
use std::fmt;
use std::process::{Command, ExitStatus};

use raftd_local::skips::LOOP_MOUNTS;

pub use flips::flips;
pub use fsync_errors::fsync_errors;
pub use power_cuts::power_cuts;

/// Set in the second run, which has a mount namespace of its own.
const INSIDE: &str = "RAFTD_TESTS_OWN_MOUNTS";

/// Why this system cannot run the test: what is missing, and what to do.
#[derive(Debug, thiserror::Error)]
#[error("{reason}")]
pub struct Skipped {
    /// What is missing, as [`raftd_local::skips`] names it.
    pub need: &'static str,
    reason: String,
}

/// The counts of a run, one a line.
#[derive(Debug)]
pub struct Report(Vec<(u64, &'static str)>);

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|(count, what)| writeln!(f, "{count:>9}  {what}"))
    }
}

/// Runs this program again in a mount namespace of its own, whose mounts end with it. Returns `None` in that second run.
///
/// # Errors
/// If the system does not allow it.
///
/// # Panics
/// If this program cannot be started again.
pub fn with_own_mounts(arguments: &[String]) -> Result<Option<ExitStatus>, Skipped> {
    if std::env::var_os(INSIDE).is_some() {
        return Ok(None);
    }
    tool(LOOP_MOUNTS, "unshare", ["--mount", "true"])?;
    let program = std::env::current_exe().expect("this program exists");
    let status = Command::new("unshare").arg("--mount").arg(program).args(arguments).env(INSIDE, "1").status();
    Ok(Some(status.expect("unshare has run just now")))
}

/// Runs a program of the system, which fails if the system does not provide `need`.
fn tool<A: AsRef<OsStr>>(
    need: &'static str,
    program: &'static str,
    arguments: impl IntoIterator<Item = A>,
) -> Result<(), Skipped> {
    let output = Command::new(program).args(arguments).output();
    let output = output
        .map_err(|error| Skipped { need: program, reason: format!("cannot run {program} ({error}); install it") })?;
    if output.status.success() {
        return Ok(());
    }
    let error = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    Err(Skipped { need, reason: format!("{program} failed ({error}); it may need root") })
}
