//! `cargo xtask upgrade`: builds each earlier release from git's history and runs the upgrade test with its programs. With `--record` it
//! adds a release to `tests/compat/releases`.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Output, Stdio};

use anyhow::{Context, Result, bail, ensure};
use raftd_local::cargo::{build, cargo, target_directory, workspace_root};
use raftd_local::tools::{remove_folder, succeed};

use crate::program::run_program;

/// The folder of the recorded releases. Each has a folder in it that is named after its version.
const RELEASES: &str = "tests/compat/releases";
/// The file in that folder with a line `VERSION COMMIT` for each release, the oldest first.
const COMMITS: &str = "commits.txt";

/// The programs of a release.
const PROGRAMS: [&str; 2] = ["raftd", "raftctl"];

/// The files that record a release's formats: the fixtures of its tests.
const FORMATS: &str = "crates/*/tests/it/golden/*";

/// The program that records a typed and a durable machine with the `raft-node` of a release.
const MACHINES: &str = "tests/compat/machines";
/// The code that encodes the data of those machines.
const MACHINE_FORMATS: &str = "crates/raft-node/src/machine";

/// A user's program, which is built with the `raft-node` of a release and with this one.
const LIBRARY: &str = "tests/compat/library";
/// The first release with which that program can be built.
const FIRST_WITH_LIBRARY: &str = "0.1.4";

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// The earlier release: a version or a commit, which is built once, or a folder with its raftd and raftctl [default: each in tests/compat/releases]
    #[arg(long, value_name = "VERSION|COMMIT|DIR")]
    from: Option<String>,
    /// Upgrade only from so many of the latest releases
    #[arg(long, value_name = "N", conflicts_with = "from", value_parser = raftd_local::numbers::within(1..=usize::MAX))]
    latest: Option<usize>,
    /// Instead of upgrading, add the release to tests/compat/releases, for the tests of all later ones
    #[arg(long, requires = "from")]
    record: bool,
}

/// A line of [`COMMITS`].
#[derive(Debug)]
struct Release {
    version: String,
    /// The full hash.
    commit: String,
}

/// Upgrades a cluster from each release to this tree. Returns the exit status of the first test that fails.
///
/// # Errors
/// If a release cannot be built, or cargo cannot be run.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let releases = match &arguments.from {
        Some(from) if arguments.record => return record(from),
        Some(from) => vec![from.clone()],
        None => recorded_releases()?.into_iter().map(|release| release.version).collect(),
    };
    let left_out = arguments.latest.map_or(0, |count| releases.len().saturating_sub(count));

    for from in releases.into_iter().skip(left_out) {
        eprintln!("==> upgrade from {from}");
        let code = upgrade(&from)?;
        if code != ExitCode::SUCCESS {
            return Ok(code);
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Upgrades from a version, a commit or a folder with programs. Only the releases before the last one need not do so node by node.
fn upgrade(from: &str) -> Result<ExitCode> {
    let commit = (!has_programs(from)).then(|| resolve(from)).transpose()?;
    let programs = match &commit {
        Some(commit) => build_release(commit)?,
        None => std::path::absolute(from)?,
    };
    let is_superseded =
        recorded_releases()?.iter().rev().skip(1).any(|release| Some(&release.commit) == commit.as_ref());

    let mut checks = vec![("upgrade", "all-at-once", programs.clone())];
    if !is_superseded {
        checks.push(("upgrade", "run", programs));
    }
    if let Some(commit) = commit
        && has_library(&commit)?
    {
        checks.push(("library", if is_superseded { "check-data" } else { "check" }, build_library(&commit)?));
    }

    for (program, check, old) in checks {
        let code = run_program(program, &[check.to_owned(), argument(&old)?])?;
        if code != ExitCode::SUCCESS {
            return Ok(code);
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Whether the commit is a release with which [`LIBRARY`] can be built.
fn has_library(commit: &str) -> Result<bool> {
    let mut releases = recorded_releases()?.into_iter().skip_while(|release| release.version != FIRST_WITH_LIBRARY);
    Ok(releases.any(|release| release.commit == commit))
}

/// Adds to [`RELEASES`] what is new in a release. An interrupted run can be repeated.
fn record(from: &str) -> Result<ExitCode> {
    ensure!(!has_programs(from), "--record needs a commit, because it also reads the sources of the release");
    let commit = resolve(from)?;
    let version = enter_release(&commit)?;
    let folder = workspace_root().join(RELEASES).join(&version);

    let programs = build_release(&commit)?;
    let arguments = ["record".to_owned(), argument(&programs)?, version];
    let code = run_program("upgrade", &arguments)?;
    if code != ExitCode::SUCCESS {
        return Ok(code);
    }

    let fixtures = changed_files(&commit, FORMATS)?;
    if !fixtures.is_empty() {
        extract(&commit, &fixtures, &folder.join("formats"))?;
    }
    if !changed_files(&commit, MACHINE_FORMATS)?.is_empty() {
        record_machines(&commit, &folder.join("machines"))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Appends a release to [`COMMITS`], unless it is there. Returns its version.
fn enter_release(commit: &str) -> Result<String> {
    let releases = recorded_releases()?;
    if let Some(release) = releases.iter().find(|release| release.commit == commit) {
        return Ok(release.version.clone());
    }

    let version = version_of(commit)?;
    if let Some(other) = releases.iter().find(|release| release.version == version) {
        bail!("commit {commit} has version {version}, but that release is commit {}", other.commit);
    }

    let path = workspace_root().join(RELEASES).join(COMMITS);
    let appended =
        fs::File::options().append(true).open(&path).and_then(|mut file| writeln!(file, "{version} {commit}"));
    appended.with_context(|| format!("cannot write {}", path.display()))?;
    Ok(version)
}

/// The version of the workspace in a commit.
fn version_of(commit: &str) -> Result<String> {
    let manifest: toml::Table = text(&git(&["show", &format!("{commit}:Cargo.toml")])?.stdout).parse()?;
    let version = manifest.get("workspace").and_then(|workspace| workspace.get("package")?.get("version")?.as_str());
    version.map(str::to_owned).with_context(|| format!("the workspace of {commit} has no version"))
}

/// The files that match `paths`, and that a recorded release has added or changed since the one before it.
fn changed_files(commit: &str, paths: &str) -> Result<Vec<String>> {
    let earlier = recorded_releases()?.into_iter().take_while(|release| release.commit != commit);
    let previous = earlier.last().context("the first release is recorded already")?.commit;

    let changed = git(&["diff", "--name-only", "--no-renames", "--diff-filter=AM", &previous, commit, "--", paths])?;
    ensure!(changed.status.success(), "cannot compare {previous} with {commit}: {}", text(&changed.stderr));
    Ok(text(&changed.stdout).lines().map(str::to_owned).collect())
}

/// Lets [`MACHINES`] write `folder`, unless it exists: recorded data never changes.
fn record_machines(commit: &str, folder: &Path) -> Result<()> {
    if folder.exists() {
        return Ok(());
    }

    let mut command = cargo_with(MACHINES, commit)?;

    // An interrupted run must not pass for a recording.
    let unfinished = folder.with_extension("unfinished");
    remove_folder(&unfinished)?;
    succeed(command.args(["run", "--locked", "-p", "raft-node", "--bin", "machines", "--"]).arg(&unfinished))?;
    fs::rename(&unfinished, folder).with_context(|| format!("cannot rename {}", unfinished.display()))
}

/// Builds [`LIBRARY`] with a release.
fn build_library(commit: &str) -> Result<PathBuf> {
    let mut command = cargo_with(LIBRARY, commit)?;
    build(command.args(["build", "--locked", "-p", "raft-node", "--bin", "library"]))?.find("library")
}

/// Like [`cargo_of`], with a folder of this tree as a program of the release's `raft-node`. So it needs no manifest, and gets the
/// release's locked dependencies. The build stays, so that only a change of the program is compiled again.
fn cargo_with(program: &str, commit: &str) -> Result<Command> {
    let scratch = target_directory()?.join("releases").join(commit).with_extension("library");
    let command = cargo_of(commit, &scratch)?;

    let programs = scratch.join("source/crates/raft-node/src/bin");
    fs::create_dir_all(&programs).with_context(|| format!("cannot create {}", programs.display()))?;
    succeed(Command::new("cp").arg("-R").arg(workspace_root().join(program)).arg(programs))?;
    Ok(command)
}

/// The recorded releases, the oldest first.
fn recorded_releases() -> Result<Vec<Release>> {
    let path = workspace_root().join(RELEASES).join(COMMITS);
    let lines = fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;

    let parse = |line: &str| {
        let (version, commit) = line.split_once(' ').with_context(|| format!("invalid line in {COMMITS}: {line}"))?;
        Ok(Release { version: version.to_owned(), commit: commit.to_owned() })
    };
    lines.lines().map(parse).collect()
}

fn has_programs(folder: &str) -> bool {
    PROGRAMS.iter().all(|program| Path::new(folder).join(program).is_file())
}

fn argument(path: &Path) -> Result<String> {
    path.to_str().map(str::to_owned).with_context(|| format!("the path {} is not UTF-8", path.display()))
}

/// The full hash of a commit, or of the recorded release with this version.
fn resolve(name: &str) -> Result<String> {
    let release = recorded_releases()?.into_iter().find(|release| release.version == name);
    let commit = release.as_ref().map_or(name, |release| &release.commit);

    let found = git(&["rev-parse", "--verify", "--quiet", &format!("{commit}^{{commit}}")])?;
    if found.status.success() {
        return Ok(text(&found.stdout));
    }
    let is_shallow = git(&["rev-parse", "--is-shallow-repository"])?;
    match text(&is_shallow.stdout).as_str() {
        "true" => bail!("commit {commit} is not in this shallow clone; fetch the history with `git fetch --unshallow`"),
        "false" => {
            bail!("{commit} is not a recorded version, a commit of this repository, or a folder with raftd and raftctl")
        }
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
fn extract(commit: &str, paths: &[String], folder: &Path) -> Result<()> {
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
        let versions = Vec::from_iter(recorded_releases().unwrap().into_iter().map(|release| release.version));
        assert_eq!(versions[..6], ["0.1.0", "0.1.1", "0.1.2", "0.1.3", "0.1.4", "0.1.5"]);

        let entries = workspace_root().join(RELEASES).read_dir().unwrap().map(Result::unwrap);
        for folder in entries.filter(|entry| entry.path().is_dir()) {
            let name = folder.file_name().into_string().unwrap();
            assert!(versions.contains(&name), "{name} is not in {COMMITS}");
        }
    }

    #[test]
    fn the_library_is_upgraded_from_every_release_that_has_typed_machines() {
        let releases = recorded_releases().unwrap();
        let (without, with) = releases.split_at(4);

        assert!(without.iter().all(|release| !has_library(&release.commit).unwrap()));
        assert!(with.iter().all(|release| has_library(&release.commit).unwrap()));
    }
}
