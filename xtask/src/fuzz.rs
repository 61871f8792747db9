//! `cargo xtask fuzz`: runs the targets of `tests/fuzz` under libFuzzer, one after the other.
//!
//! A run starts from the committed corpora and from the inputs that earlier runs have added to `target/fuzz/corpus`.

#[path = "../../tests/fuzz/corpus_file.rs"]
mod corpus_file;

use std::path::Path;
use std::process::{ExitCode, Stdio};

use anyhow::{Context, Result, bail};
use raftd_local::cargo::{cargo, target_directory, workspace_root};

/// The crate of cargo-fuzz with the targets.
const FUZZ_DIRECTORY: &str = "tests/fuzz/fuzz";
const CORPORA: &str = "tests/fuzz/corpus";
/// The exit status if cargo-fuzz is not installed.
const MISSING_TOOL: u8 = 3;
/// An input that takes longer than this, in seconds, fails.
const INPUT_TIMEOUT_S: u64 = 10;

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// The target [default: all]
    target: Option<String>,
    /// Minutes per target
    #[arg(long, value_name = "M", default_value_t = 30, value_parser = raftd_local::numbers::within(1..=u64::MAX))]
    minutes: u64,
    /// Seconds per target, for a short run
    #[arg(long, value_name = "S", conflicts_with = "minutes", value_parser = raftd_local::numbers::within(1..=u64::MAX))]
    seconds: Option<u64>,
}

/// Runs the targets until an input fails. Exit status: 0 none failed, 1 one failed, 3 cargo-fuzz is not installed.
///
/// # Errors
/// If the target is unknown, or a program cannot be run.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let checked = cargo().args(["fuzz", "--version"]).stdout(Stdio::null()).stderr(Stdio::null()).status();
    if !checked.is_ok_and(|status| status.success()) {
        eprintln!("error: fuzzing needs cargo-fuzz; install it with `cargo install cargo-fuzz`");
        return Ok(ExitCode::from(MISSING_TOOL));
    }

    let all = targets()?;
    let chosen = match &arguments.target {
        Some(name) if !all.contains(name) => bail!("unknown target {name}; the targets are {}", all.join(", ")),
        Some(name) => vec![name.clone()],
        None => all,
    };

    let seconds = arguments.seconds.unwrap_or(arguments.minutes.saturating_mul(60));
    for target in chosen {
        if !fuzz(&target, seconds)? {
            return Ok(ExitCode::FAILURE);
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// The names of all targets; each has a corpus.
fn targets() -> Result<Vec<String>> {
    let directory = workspace_root().join(CORPORA);
    let files = std::fs::read_dir(&directory).with_context(|| format!("cannot read {}", directory.display()))?;
    let paths = files.map(|file| Ok(file?.path())).collect::<Result<Vec<_>>>()?;
    let mut names: Vec<String> =
        paths.iter().filter_map(|path| path.file_stem()?.to_str()).map(str::to_owned).collect();
    names.sort_unstable();
    Ok(names)
}

/// Runs one target. Returns whether no input failed.
fn fuzz(target: &str, seconds: u64) -> Result<bool> {
    let directory = target_directory()?.join("fuzz");
    let (corpus, found) = (directory.join("corpus").join(target), directory.join("found").join(target));
    for folder in [&corpus, &found] {
        std::fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
    }
    unpack(target, &corpus)?;

    eprintln!("{target}: {seconds} s");
    // Without a sanitizer it needs no nightly compiler, and runs several times as many inputs. All but Lua is safe Rust, and Lua
    // checks the use of its API.
    let mut command = cargo();
    command.args(["fuzz", "run", "--fuzz-dir", FUZZ_DIRECTORY, "--sanitizer", "none", "--target-dir"]);
    command.env("FUZZ_TARGET", target);
    command.arg(&directory).arg("any").arg(&corpus);
    command.args(["--", "-print_final_stats=1", "-rss_limit_mb=1024"]);
    command.arg(format!("-timeout={INPUT_TIMEOUT_S}")).arg(format!("-max_total_time={seconds}"));
    command.arg(format!("-artifact_prefix={}/", found.display()));

    let status = command.status().context("cannot run cargo")?;
    if !status.success() {
        eprintln!("{target} failed; the input is in {}", found.display());
        eprintln!("after `xxd -p -c 0 INPUT >> {CORPORA}/{target}.hex`, `cargo test -p raftd-fuzz` runs it");
    }
    Ok(status.success())
}

/// Writes each input of the committed corpus to a file in `folder`, which is how libFuzzer reads them.
fn unpack(target: &str, folder: &Path) -> Result<()> {
    let path = workspace_root().join(CORPORA).join(target).with_extension("hex");
    let inputs = corpus_file::read(&path).with_context(|| format!("cannot read {}", path.display()))?;

    for (line, bytes) in inputs {
        let file = folder.join(format!("line-{line}"));
        std::fs::write(&file, bytes).with_context(|| format!("cannot write {}", file.display()))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fuzzer_gets_the_inputs_of_a_corpus_as_files() {
        assert!(targets().unwrap().contains(&"repl_line".to_owned()));
        let folder = tempfile::tempdir().unwrap();
        unpack("repl_line", folder.path()).unwrap();

        let mut inputs = folder.path().read_dir().unwrap().map(|file| std::fs::read(file.unwrap().path()).unwrap());
        assert!(inputs.any(|input| input == b"role grant app readwrite --from a --to b"));
    }
}
