//! Building the workspace's programs with cargo.

use std::ffi::OsString;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, anyhow, ensure};

/// The root of the workspace.
///
/// # Panics
/// Never: this crate lies in `tests/harness/local`.
pub fn workspace_root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(3).expect("this crate lies in tests/harness/local")
}

/// The directory for what cargo builds, and for the data of local clusters.
///
/// # Errors
/// If the current directory has been removed.
pub fn target_directory() -> Result<PathBuf> {
    match std::env::var_os("CARGO_TARGET_DIR") {
        Some(directory) => std::path::absolute(directory).context("cannot make CARGO_TARGET_DIR absolute"),
        None => Ok(workspace_root().join("target")),
    }
}

/// The cargo that runs this program, or the one on the path, working in the workspace.
pub fn cargo() -> Command {
    let program = std::env::var_os("CARGO").unwrap_or_else(|| OsString::from("cargo"));
    let mut command = Command::new(program);
    command.current_dir(workspace_root());
    // Cargo has set these for this program. The build script of `ring` watches them, and would run again.
    for (name, _) in std::env::vars_os() {
        if name.to_str().is_some_and(|name| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_")) {
            command.env_remove(name);
        }
    }
    command
}

/// How programs are built.
#[derive(Clone, Copy, Debug)]
pub enum Profile {
    /// As quickly as possible: unoptimised, and without optional features.
    Dev,
    /// As [`build_as_tested`].
    Test,
    /// As users build a release.
    Release,
}

/// Builds programs of the workspace.
///
/// # Errors
/// If the build fails; cargo has printed why.
pub fn build_programs(names: &[&str], profile: Profile) -> Result<Built> {
    let each_with = |flag| names.iter().flat_map(move |name| [flag, *name]);
    let mut command = cargo();
    command.arg("build");
    match profile {
        // With the features of xtask, so that its dependencies are not compiled again.
        Profile::Dev => command.args(each_with("-p")).args(["-p", "xtask"]),
        Profile::Test => return build_as_tested("--bin", names),
        Profile::Release => command.arg("--release").args(each_with("-p")),
    };
    if crate::IS_PORTABLE {
        command.args(["--features", "portable"]);
    }
    build(&mut command)
}

/// Builds targets of a kind, such as `--bin`, with the profile and the features of the tests. So neither this build nor `cargo test`
/// compiles again what the other has built.
pub fn build_as_tested(kind: &str, names: &[&str]) -> Result<Built> {
    // A benchmark measures the programs as users build them.
    let this = std::env::current_exe()?;
    let folder = this.ancestors().skip(1).find(|folder| !folder.ends_with("deps"));
    if kind == "--bin" && folder.is_some_and(|folder| folder.ends_with("release")) {
        return build_programs(names, Profile::Release);
    }

    let mut command = cargo();
    // Cargo adds the features of the tests only if a test is among the targets.
    command.args(["build", "--profile=test", "--workspace", "--test", "process"]);
    // How a macro's dependencies are built depends on whether the server uses them too.
    command.args(["--bin", "raftd"]).args(names.iter().flat_map(|name| [kind, name]));
    build(command.args(crate::IS_PORTABLE.then_some("--features=portable")))
}

/// The `cargo build` of optimised programs, such as `raftd`, `sim` or `costs`. It selects the same packages and features whichever
/// is asked for, so that all of them share their dependencies.
#[must_use]
pub fn optimised_build(names: &[&str]) -> Command {
    let packages = ["raftd", "raftctl", "raftd-sim", "raftd-model", "raftd-differential", "raftd-costs"];

    let mut command = cargo();
    command.args(["build", "--profile=sim", "--features=raftd/s3,raftd-costs/callgrind"]);
    command.args(crate::IS_PORTABLE.then_some("--features=raftd/portable,raftctl/portable"));
    command.args(packages.into_iter().flat_map(|package| ["-p", package]));
    command.args(names.iter().flat_map(|name| ["--bin", name]));
    command
}

/// Runs a `cargo build`, which prints its progress on standard error.
///
/// # Errors
/// If the build fails; cargo has printed why.
///
/// # Panics
/// Never: the output of the command is piped.
pub fn build(command: &mut Command) -> Result<Built> {
    // Huge pages save about 4% of a first build. The allocator of rustc, jemalloc, asks for them only with this setting.
    let has_huge_pages = cfg!(target_os = "linux") && !crate::IS_PORTABLE;
    if has_huge_pages && std::env::var_os("MALLOC_CONF").is_none() {
        command.env("MALLOC_CONF", "thp:always");
    }

    command.arg("--message-format=json-render-diagnostics").stdout(Stdio::piped());
    let mut build = command.spawn().context("cannot run cargo")?;
    let messages = BufReader::new(build.stdout.take().expect("standard output is piped"));

    let mut executables = Vec::new();
    for line in messages.lines() {
        executables.extend(executable_in(&line.context("cannot read the messages of cargo")?));
    }

    let status = build.wait().context("cannot wait for cargo")?;
    ensure!(status.success(), "the build failed ({status}); nothing was started");
    Ok(Built(executables))
}

/// The programs that a build has made.
#[derive(Debug)]
pub struct Built(Vec<PathBuf>);

impl Built {
    /// The programs with these names that an earlier build has left in `directory`.
    ///
    /// # Errors
    /// If one of them does not exist.
    pub fn in_directory(directory: &Path, names: &[&str]) -> Result<Self> {
        let find = |name: &&str| {
            let path = std::path::absolute(directory.join(name)).context("cannot make a path absolute")?;
            ensure!(path.is_file(), "{} does not exist; build it first", path.display());
            Ok(path)
        };
        names.iter().map(find).collect::<Result<_>>().map(Self)
    }

    /// The path of the program with this name.
    ///
    /// # Errors
    /// If the build has no such program.
    pub fn find(&self, name: &str) -> Result<PathBuf> {
        let found = self.0.iter().find(|path| path.file_stem().is_some_and(|stem| stem == name));
        found.cloned().ok_or_else(|| anyhow!("cargo built no program named {name}"))
    }
}

/// The executable that one of cargo's messages announces, if any.
fn executable_in(message: &str) -> Option<PathBuf> {
    let message: serde_json::Value = serde_json::from_str(message).ok()?;
    message.get("executable")?.as_str().map(PathBuf::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn executables_are_found_in_artifact_messages_only() {
        let artifact = r#"{"reason":"compiler-artifact","target":{"name":"raftd"},"executable":"/t/debug/raftd"}"#;
        assert_eq!(executable_in(artifact), Some(PathBuf::from("/t/debug/raftd")));
        assert_eq!(executable_in(r#"{"reason":"compiler-artifact","executable":null}"#), None);
        assert_eq!(executable_in("not json"), None);
    }
}
