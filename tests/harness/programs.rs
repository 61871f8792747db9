//! The programs under test, built once for each test process.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

use raftd_local::cargo::{Built, build_as_tested, optimised_build, workspace_root};
use tempfile::TempDir;

/// The variable that names a directory with other programs of this tree, such as those of the packages.
const TESTED_PROGRAMS: &str = "TESTED_PROGRAMS";

/// Where the programs of a release are.
#[derive(Clone, Debug)]
pub struct Programs {
    /// The server.
    pub raftd: PathBuf,
    /// Its client.
    pub raftctl: PathBuf,
}

/// The programs of this tree, built by cargo on the first call unless `TESTED_PROGRAMS` is set. The slow tests get optimised
/// ones with S3, and all others share the build of `cargo xtask cluster`.
///
/// # Panics
/// If the build fails, or that directory lacks a program.
pub fn programs() -> &'static Programs {
    static PROGRAMS: OnceLock<Programs> = OnceLock::new();
    PROGRAMS.get_or_init(|| {
        let names = ["raftd", "raftctl"];
        let built = match std::env::var_os(TESTED_PROGRAMS) {
            Some(directory) => Built::in_directory(&workspace_root().join(directory), &names),
            None if cfg!(feature = "slow") => raftd_local::cargo::build(&mut optimised_build(&names)),
            None => build_as_tested("--bin", &names),
        };
        let built = built.expect("the programs under test exist");
        let [raftd, raftctl] = names.map(|name| built.find(name).expect("it was asked for"));
        Programs { raftd, raftctl }
    })
}

/// The program that `cargo xtask` runs, in the profile of the tests. `cargo test` has not compiled it, so only slow tests use it.
///
/// # Panics
/// If the build fails.
pub fn xtask() -> &'static Path {
    static XTASK: OnceLock<PathBuf> = OnceLock::new();
    XTASK.get_or_init(|| {
        let [xtask] = build("--bin", ["xtask"]);
        xtask
    })
}

/// The small database, in the profile of the tests.
///
/// # Panics
/// If the build fails.
pub fn mini_raftd() -> &'static Path {
    static PROGRAM: OnceLock<PathBuf> = OnceLock::new();
    PROGRAM.get_or_init(|| {
        let [program] = build("--bin", ["mini-raftd"]);
        program
    })
}

/// An example of a crate, in the profile of the tests.
///
/// # Panics
/// If the build fails.
pub fn example(name: &str) -> PathBuf {
    let [example] = build("--example", [name]);
    example
}

fn build<const N: usize>(kind: &str, names: [&str; N]) -> [PathBuf; N] {
    let built = build_as_tested(kind, &names).expect("the programs under test build");
    names.map(|name| built.find(name).expect("cargo was asked to build it"))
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

/// A command for `program`, without the user's settings. `runner` is a command line that executes its further arguments, or empty.
pub(crate) fn command_under(runner: &[impl AsRef<OsStr>], program: &Path) -> Command {
    let mut words = runner.iter().map(AsRef::as_ref).chain([program.as_os_str()]);
    let mut command = Command::new(words.next().unwrap_or_default());
    command.args(words);
    for (name, _) in std::env::vars_os() {
        if ["RAFTD_", "RAFTCTL_", "ETCD_"].iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            command.env_remove(name);
        }
    }
    command
}
