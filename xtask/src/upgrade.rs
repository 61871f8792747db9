//! `cargo xtask upgrade`: builds each earlier release from git's history and runs the upgrade test with its programs. With `--record` it
//! adds a release to `tests/compat/releases`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Output, Stdio};

use anyhow::{Context, Result, bail, ensure};
use raftd_local::cargo::{build, cargo, target_directory, workspace_root};

use crate::program::{remove_folder, run_program, succeed};

/// The folder of the recorded releases. Each has a folder in it that is named after its commit.
const RELEASES: &str = "tests/compat/releases";
/// The number of a commit's digits in that name.
const NAME_DIGITS: usize = 7;

/// The programs of a release.
const PROGRAMS: [&str; 2] = ["raftd", "raftctl"];

/// The files that record a release's formats: the fixtures of its tests.
const FORMATS: [&str; 1] = ["crates/*/tests/it/golden/*"];

/// The program that records a typed and a durable machine with the `raft-node` of a release.
const MACHINES: &str = "tests/compat/machines";

/// A user's program, which is built with the `raft-node` of a release and with this one.
const LIBRARY: &str = "tests/compat/library";

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// The earlier release: a commit, which is built once, or a folder with its raftd and raftctl [default: each in tests/compat/releases]
    #[arg(long, value_name = "COMMIT|DIR")]
    from: Option<String>,
    /// Instead of upgrading, add the release to tests/compat/releases, for the tests of all later ones
    #[arg(long, requires = "from")]
    record: bool,
}

/// Upgrades a cluster from each release to this tree, under load. Returns the exit status of the first test that fails.
///
/// # Errors
/// If a release cannot be built, or cargo cannot be run.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let releases = match &arguments.from {
        Some(from) if arguments.record => return record(from),
        Some(from) => vec![from.clone()],
        None => recorded_releases()?,
    };
    for from in releases {
        eprintln!("==> upgrade from {from}");
        let programs = if has_programs(&from) { std::path::absolute(&from)? } else { build_release(&resolve(&from)?)? };
        let mut code = run_program("upgrade", &["run".to_owned(), argument(&programs)?])?;

        let has_typed_machines = workspace_root().join(RELEASES).join(&from).join("machines").exists();
        if code == ExitCode::SUCCESS && has_typed_machines {
            code = run_program("library", &["check".to_owned(), argument(&build_library(&resolve(&from)?)?)?])?;
        }
        if code != ExitCode::SUCCESS {
            return Ok(code);
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Adds a release to [`RELEASES`].
fn record(from: &str) -> Result<ExitCode> {
    ensure!(!has_programs(from), "--record needs a commit, which names the folder of the release");
    let commit = resolve(from)?;
    let name: String = commit.chars().take(NAME_DIGITS).collect();
    let folder = workspace_root().join(RELEASES).join(&name);

    let programs = build_release(&commit)?;
    let scratch = document(&commit)?;
    let arguments = ["record".to_owned(), argument(&programs)?, name, argument(&scratch.join("build/doc"))?];
    let code = run_program("upgrade", &arguments)?;
    if code != ExitCode::SUCCESS {
        return Ok(code);
    }

    extract(&commit, &FORMATS, &folder.join("formats"))?;
    record_machines(&commit, &scratch, &folder.join("machines"))?;
    remove_folder(&scratch)?;
    Ok(ExitCode::SUCCESS)
}

/// Lets [`MACHINES`] write `folder`, unless it exists: recorded data never changes.
fn record_machines(commit: &str, scratch: &Path, folder: &Path) -> Result<()> {
    if folder.exists() {
        return Ok(());
    }

    let mut command = cargo_with(MACHINES, commit, scratch)?;

    // An interrupted run must not pass for a recording.
    let unfinished = folder.with_extension("unfinished");
    remove_folder(&unfinished)?;
    succeed(command.args(["run", "--locked", "-p", "raft-node", "--bin", "machines", "--"]).arg(&unfinished))?;
    fs::rename(&unfinished, folder).with_context(|| format!("cannot rename {}", unfinished.display()))
}

/// Builds [`LIBRARY`] with a release. The build stays, so that only a change of the program is compiled again.
fn build_library(commit: &str) -> Result<PathBuf> {
    let scratch = target_directory()?.join("releases").join(commit).with_extension("library");

    let mut command = cargo_with(LIBRARY, commit, &scratch)?;
    build(command.args(["build", "--locked", "-p", "raft-node", "--bin", "library"]))?.find("library")
}

/// Like [`cargo_of`], with a folder of this tree as a program of the release's `raft-node`. So it needs no manifest, and gets the
/// release's locked dependencies.
fn cargo_with(program: &str, commit: &str, scratch: &Path) -> Result<Command> {
    let command = cargo_of(commit, scratch)?;

    let programs = scratch.join("source/crates/raft-node/src/bin");
    fs::create_dir_all(&programs).with_context(|| format!("cannot create {}", programs.display()))?;
    succeed(Command::new("cp").arg("-R").arg(workspace_root().join(program)).arg(programs))?;
    Ok(command)
}

/// The commits of the recorded releases.
fn recorded_releases() -> Result<Vec<String>> {
    let folder = workspace_root().join(RELEASES);
    let entries = folder.read_dir().with_context(|| format!("cannot list {}", folder.display()))?;
    let names = entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()));
    let mut names = names.collect::<Result<Vec<_>>>()?;
    names.sort();
    Ok(names)
}

fn has_programs(folder: &str) -> bool {
    PROGRAMS.iter().all(|program| Path::new(folder).join(program).is_file())
}

fn argument(path: &Path) -> Result<String> {
    path.to_str().map(str::to_owned).with_context(|| format!("the path {} is not UTF-8", path.display()))
}

/// The full hash of a commit.
fn resolve(commit: &str) -> Result<String> {
    let found = git(&["rev-parse", "--verify", "--quiet", &format!("{commit}^{{commit}}")])?;
    if found.status.success() {
        return Ok(text(&found.stdout));
    }
    let is_shallow = git(&["rev-parse", "--is-shallow-repository"])?;
    match text(&is_shallow.stdout).as_str() {
        "true" => bail!("commit {commit} is not in this shallow clone; fetch the history with `git fetch --unshallow`"),
        "false" => bail!("{commit} is neither a commit of this repository nor a folder with raftd and raftctl"),
        _ => bail!(
            "an earlier release is built from git's history, which is not available ({}); pass a folder with its raftd and \
             raftctl: --from DIR",
            text(&is_shallow.stderr)
        ),
    }
}

/// The folder with a release's programs, which are built once.
fn build_release(commit: &str) -> Result<PathBuf> {
    let folder = target_directory()?.join("releases").join(commit);
    if folder.exists() {
        return Ok(folder);
    }
    eprintln!("building {commit}; this takes some minutes, once");
    let scratch = folder.with_extension("tmp");
    let done = scratch.join("done");
    let mut command = cargo_of(commit, &scratch)?;
    command.env("CARGO_PROFILE_DEV_DEBUG", "false").env("CARGO_INCREMENTAL", "0");
    command.args(["build", "--locked", "-p", "raftd", "-p", "raftctl"]);
    let built = build(&mut command)?;
    fs::create_dir_all(&done)?;
    for name in PROGRAMS {
        fs::copy(built.find(name)?, done.join(name)).with_context(|| format!("cannot copy {name}"))?;
    }
    fs::rename(&done, &folder).with_context(|| format!("cannot rename {}", done.display()))?;
    remove_folder(&scratch)?;
    Ok(folder)
}

/// Builds rustdoc's JSON for the libraries of a release, in `build/doc` of the returned folder.
fn document(commit: &str) -> Result<PathBuf> {
    let scratch = target_directory()?.join("releases").join(commit).with_extension("doc");
    let mut command = cargo_of(commit, &scratch)?;
    // Rustdoc's JSON is unstable: a stable toolchain needs this to write it.
    command.env("RUSTC_BOOTSTRAP", "1").env("RUSTDOCFLAGS", "-Z unstable-options --output-format json");
    let status = command.args(["doc", "--locked", "--no-deps", "--lib"]).status().context("cannot run cargo")?;
    ensure!(status.success(), "cannot build the documentation of {commit}");
    Ok(scratch)
}

/// Extracts the sources of a release to `source` in `scratch`. Returns a cargo command that works there and builds in `build`.
fn cargo_of(commit: &str, scratch: &Path) -> Result<Command> {
    let source = scratch.join("source");
    // An interrupted build leaves its sources.
    remove_folder(&source)?;
    extract(commit, &[], &source)?;
    let mut command = cargo();
    command.current_dir(&source).env("CARGO_TARGET_DIR", scratch.join("build"));
    Ok(command)
}

/// Writes the files of a commit that match `paths`, or all of them, to `folder`.
fn extract(commit: &str, paths: &[&str], folder: &Path) -> Result<()> {
    fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
    let mut archive = git_command(&["archive", "--format=tar", commit, "--"]);
    let mut archive = archive.args(paths).stdout(Stdio::piped()).spawn().context("cannot run git")?;
    let files = archive.stdout.take().context("standard output is piped")?;
    let mut tar = Command::new("tar");
    let unpacked = tar.arg("-x").current_dir(folder).stdin(files).status().context("cannot run tar")?;
    let archived = archive.wait()?;
    ensure!(archived.success() && unpacked.success(), "cannot read the files of {commit} from git's history");
    Ok(())
}

fn git_command(arguments: &[&str]) -> Command {
    let mut git = Command::new("git");
    git.current_dir(workspace_root()).args(arguments);
    git
}

fn git(arguments: &[&str]) -> Result<Output> {
    git_command(arguments).output().context("cannot run git")
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).trim().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn upgrades_start_from_every_release() {
        let releases = recorded_releases().unwrap();
        for commit in ["6d72e9b", "ed48b78", "8fe6092", "87efcc7", "aa91de5", "b4c9c83"] {
            assert!(releases.iter().any(|name| name == commit), "{commit} is not among {releases:?}");
        }
    }
}
