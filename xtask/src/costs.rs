//! `cargo xtask costs`: counts the instructions of the servers' main paths, and compares them with those in [`COUNTS`].

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::process::{Command, ExitCode, Stdio};

use anyhow::{Context, Result, ensure};
use raftd_local::cargo::{build, cargo, optimised_build, target_directory, workspace_root};
use raftd_local::tools::succeed;
use serde_json::Value;

const COUNTS: &str = "tests/bench/costs/counts.txt";
const HEADING: &str =
    "# Instructions per request, on all replicas together. `cargo xtask costs --update` writes this file.";

/// That of the library in `Cargo.toml`.
const RUNNER_VERSION: &str = "0.20.2";
/// As many as each path in `tests/bench/costs` serves.
const REQUESTS: u64 = 1_024;
const MAX_RISE_PERCENT: u64 = 2;

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Write the counts to tests/bench/costs/counts.txt
    #[arg(long)]
    update: bool,
}

/// The instructions per request of each path, in the code of one compiler.
#[derive(Debug, PartialEq, Eq)]
struct Counts {
    compiler: String,
    paths: BTreeMap<String, u64>,
}

/// Prints the counts. The exit status is 1 if one has risen, or is not in the file.
///
/// # Errors
/// If valgrind is not installed, or a path fails.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let counted = count()?;
    let file = workspace_root().join(COUNTS);
    if arguments.update {
        fs::write(&file, counted.to_text()).with_context(|| format!("cannot write {COUNTS}"))?;
    }

    let text = fs::read_to_string(&file).with_context(|| format!("cannot read {COUNTS}"))?;
    let recorded =
        Counts::parse(&text).with_context(|| format!("{COUNTS} is invalid; write it again with --update"))?;
    print!("{}", counted.table(&recorded));

    if counted.compiler != recorded.compiler {
        eprintln!(
            "warning: not compared, because {COUNTS} is for {}, and this is {}",
            recorded.compiler, counted.compiler
        );
        return Ok(ExitCode::SUCCESS);
    }

    let risen = counted.risen_above(&recorded);
    if risen.is_empty() {
        return Ok(ExitCode::SUCCESS);
    }
    eprintln!(
        "FAILED: {} rose by more than {MAX_RISE_PERCENT} %. `callgrind_annotate` shows where, from the files in target/gungraun. If \
         that is the price of your change, run `cargo xtask costs --update` and say so in the commit",
        risen.join(", ")
    );
    Ok(ExitCode::FAILURE)
}

fn count() -> Result<Counts> {
    succeed(Command::new("valgrind").arg("--version").stdout(Stdio::null()))?;
    let runner_folder = install_runner()?;
    let program = build(&mut optimised_build(&["costs"]))?.find("costs")?;

    let inherited = std::env::var_os("PATH").unwrap_or_default();
    let path = std::env::join_paths(std::iter::once(runner_folder).chain(std::env::split_paths(&inherited)))?;
    let mut command = Command::new(program);
    command.current_dir(workspace_root()).env("PATH", path);
    command.args(["--bench", "--output-format=json", "--callgrind-args=--cache-sim=no"]);

    let output = command.stderr(Stdio::inherit()).output().context("cannot run the program costs")?;
    ensure!(output.status.success(), "the program costs has failed ({})", output.status);

    let paths = String::from_utf8(output.stdout)?.lines().map(count_in).collect::<Result<_>>()?;
    Ok(Counts { compiler: compiler()?, paths })
}

/// Builds the program with which gungraun runs callgrind, once. Returns its folder.
fn install_runner() -> Result<PathBuf> {
    let root = target_directory()?.join(format!("tools/gungraun-{RUNNER_VERSION}"));
    let folder = root.join("bin");

    if !folder.join("gungraun-runner").exists() {
        let mut install = cargo();
        install.args(["install", "--locked", "--debug", "gungraun-runner", "--version", RUNNER_VERSION, "--root"]);
        succeed(install.arg(root).env("CARGO_PROFILE_DEV_DEBUG", "false").env("CARGO_INCREMENTAL", "0"))?;
    }
    Ok(folder)
}

/// Reads the summary of one path.
fn count_in(line: &str) -> Result<(String, u64)> {
    let summary: Value = serde_json::from_str(line)?;
    let name = summary.get("function_name").and_then(Value::as_str).context("a summary has no name")?;
    let total = summary.pointer("/profiles/0/data/total/metrics/Ir/values/new").and_then(Value::as_u64);

    Ok((name.to_owned(), total.with_context(|| format!("the summary of {name} has no count"))? / REQUESTS))
}

/// Its version and its target, such as `1.100.1 x86_64-unknown-linux-gnu`.
fn compiler() -> Result<String> {
    let output = Command::new("rustc").arg("-vV").output().context("cannot run rustc")?;
    let text = String::from_utf8_lossy(&output.stdout);
    let field = |name| text.lines().find_map(|line| line.strip_prefix(name)).unwrap_or("unknown");

    Ok(format!("{} {}", field("release: "), field("host: ")))
}

impl Counts {
    fn parse(text: &str) -> Option<Self> {
        let mut lines = text.lines().filter(|line| !line.starts_with('#') && !line.trim().is_empty());
        let compiler = lines.next()?.strip_prefix("rustc ")?.trim().to_owned();

        let path = |line: &str| {
            let (name, count) = line.split_once(' ')?;
            Some((name.to_owned(), count.trim().parse().ok()?))
        };
        Some(Self { compiler, paths: lines.map(path).collect::<Option<_>>()? })
    }

    fn to_text(&self) -> String {
        let paths: String = self.paths.iter().map(|(name, count)| format!("{name:<20} {count:>7}\n")).collect();
        format!("{HEADING}\nrustc {}\n\n{paths}", self.compiler)
    }

    /// The paths that cost too much more than in `recorded`, or that only one of the two has.
    fn risen_above<'a>(&'a self, recorded: &'a Self) -> Vec<&'a str> {
        let is_within = |name: &String| {
            let both = self.paths.get(name).zip(recorded.paths.get(name));
            both.is_some_and(|(now, before)| now * 100 <= before * (100 + MAX_RISE_PERCENT))
        };
        let dropped = recorded.paths.keys().filter(|name| !self.paths.contains_key(*name));

        self.paths.keys().chain(dropped).filter(|name| !is_within(name)).map(String::as_str).collect()
    }

    fn table(&self, recorded: &Self) -> String {
        let mut table = format!("{:<20} {:>9} {:>9} {:>9}\n", "per request", "recorded", "now", "change");

        for (name, now) in &self.paths {
            let before = recorded.paths.get(name).copied().unwrap_or_default();
            let percent = (*now as f64 / before as f64 - 1.0) * 100.0;
            table += &format!("{name:<20} {before:>9} {now:>9} {percent:>+7.1} %\n");
        }
        table
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn counts(paths: &str) -> Counts {
        Counts::parse(&format!("rustc 1\n{paths}")).unwrap()
    }

    #[test]
    fn a_rise_of_more_than_two_percent_fails() {
        let recorded = counts("get 1000\nset 5000");

        assert_eq!(counts("get 1020\nset 10").risen_above(&recorded), [""; 0]);
        assert_eq!(counts("get 1021\nset 5000").risen_above(&recorded), ["get"]);
    }

    #[test]
    fn a_path_cannot_come_or_go_unnoticed() {
        assert_eq!(counts("put 1").risen_above(&counts("get 1")), ["put", "get"]);
    }

    #[test]
    fn the_file_is_as_it_would_be_written() {
        let text = fs::read_to_string(workspace_root().join(COUNTS)).unwrap();
        assert_eq!(Counts::parse(&text).unwrap().to_text(), text);
    }
}
