//! The programs under test, built once for each test process.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

use raftd_local::cargo::build_programs;
use tempfile::TempDir;

/// Where the programs of a release are.
#[derive(Clone, Debug)]
pub struct Programs {
    /// The server.
    pub raftd: PathBuf,
    /// Its client.
    pub raftctl: PathBuf,
}

struct Built {
    programs: Programs,
    xtask: PathBuf,
}

/// The programs of this tree, built by cargo on the first call in the profile of the tests.
///
/// # Panics
/// If the build fails.
pub fn programs() -> &'static Programs {
    &built().programs
}

/// The program that `cargo xtask` runs, built as [`programs`] are.
///
/// # Panics
/// If the build fails.
pub fn xtask() -> &'static Path {
    &built().xtask
}

fn built() -> &'static Built {
    static BUILT: OnceLock<Built> = OnceLock::new();
    BUILT.get_or_init(|| {
        let built = build_programs(&["raftd", "raftctl", "xtask"], !cfg!(debug_assertions));
        let built = built.expect("the programs under test build");
        let find = |name| built.find(name).expect("cargo was asked to build it");
        Built { programs: Programs { raftd: find("raftd"), raftctl: find("raftctl") }, xtask: find("xtask") }
    })
}

/// Creates a temporary folder on the disk of the build: `/tmp` may be in memory, where an fdatasync proves nothing.
///
/// # Panics
/// If it cannot be created.
pub fn folder() -> TempDir {
    let profile_folder = programs().raftd.parent().expect("a program lies in a folder");
    let parent = profile_folder.parent().expect("the folder of a profile lies in another").join("tmp");
    std::fs::create_dir_all(&parent).expect("the build's folder is writable");
    tempfile::Builder::new().prefix("e2e-").tempdir_in(parent).expect("the build's folder is writable")
}

/// Runs a program, and returns its standard error followed by its standard output.
///
/// # Panics
/// If the program fails.
#[track_caller]
pub fn output_of(command: &mut Command) -> String {
    let output = command.stdin(Stdio::null()).output().expect("the program starts");
    let text = String::from_utf8_lossy(&[output.stderr, output.stdout].concat()).into_owned();
    assert!(output.status.success(), "{text}");
    text
}
