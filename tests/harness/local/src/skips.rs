//! Tests that cannot run on this machine, because it lacks a program or forbids something.
//!
//! Such a test passes, so that `cargo test` needs only Rust. It also leaves a line in the file that [`RECORD`] names. The gate sets
//! that variable, and fails unless `.ci/run` has found that it cannot provide what the test needs.

use std::fmt;
use std::fs::File;
use std::io::{self, Write as _};
use std::path::Path;

/// The environment variable that names the file of skipped tests. Each line has the fields of a [`Skip`], separated by tabs.
pub const RECORD: &str = "SKIPPED_TESTS";

/// The need of tests that stop a thread, or make a system call fail.
pub const PTRACE: &str = "ptrace";
/// The need of tests that mount a file system in a namespace of their own, without being root.
pub const USER_MOUNTS: &str = "user-mounts";
/// The need of tests that mount a disk image.
pub const LOOP_MOUNTS: &str = "loop-mounts";
/// The need of tests that create network namespaces with TUN devices.
pub const NETWORK_NAMESPACES: &str = "network-namespaces";
/// The need of tests that run programs as another user, in namespaces of their own.
pub const OTHER_USERS: &str = "other-users";

/// A test that did not run.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Skip {
    /// What is missing, as `.ci/run` names it: a program, or one of the constants of this module.
    pub need: String,
    /// The name of the test.
    pub test: String,
    /// What went wrong.
    pub reason: String,
}

impl Skip {
    /// Reads a file of skipped tests.
    ///
    /// # Errors
    /// If it cannot be read, or a line has too few fields.
    pub fn read_all(record: &Path) -> io::Result<Vec<Self>> {
        let parse = |line: &str| match line.splitn(3, '\t').collect::<Vec<_>>()[..] {
            [need, test, reason] => Ok(Self { need: need.into(), test: test.into(), reason: reason.into() }),
            _ => Err(io::Error::other(format!("expected a need, a test and a reason: {line}"))),
        };
        std::fs::read_to_string(record)?.lines().map(parse).collect()
    }

    /// Appends it to a file of skipped tests.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn append_to(&self, record: &Path) -> io::Result<()> {
        let line = format!("{}\t{}\t{}\n", self.need, self.test, self.reason.replace('\n', " "));
        // One write keeps the lines of concurrent tests apart.
        File::options().create(true).append(true).open(record)?.write_all(line.as_bytes())
    }
}

impl fmt::Display for Skip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} needs {}: {}", self.test, self.need, self.reason)
    }
}

/// Reports that the running test is skipped, as a whole or in part, for lack of `need`.
///
/// # Panics
/// If the skip cannot be recorded: it must not go unnoticed.
pub fn skip(need: &str, reason: impl fmt::Display) {
    // The test harness names each thread after its test.
    let test = std::thread::current().name().unwrap_or("a test").to_owned();
    let skip = Skip { need: need.to_owned(), test, reason: reason.to_string() };
    eprintln!("SKIPPED: {skip}");
    if let Some(record) = std::env::var_os(RECORD) {
        skip.append_to(Path::new(&record)).unwrap_or_else(|error| panic!("cannot write {}: {error}", record.display()));
    }
}

/// Returns whether `program` is on the path. If not, the running test is reported as skipped and should return.
#[must_use]
pub fn has_or_skips(program: &str) -> bool {
    let is_installed = is_installed(program);
    if !is_installed {
        skip(program, NOT_INSTALLED);
    }
    is_installed
}

/// The reason of a skip for a missing program.
pub const NOT_INSTALLED: &str = "it is not on the path";

/// Returns whether `program` is on the path.
pub fn is_installed(program: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|folder| folder.join(program).is_file())
}
