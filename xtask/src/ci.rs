//! The CI gate (`.ci/run`): runs its steps until one fails, and exits with the status of that one. Its last lines list the
//! tests that were skipped.

mod skipped;

use std::fs;
use std::path::Path;
use std::process::{Command, ExitCode, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use raftd_local::cargo::{cargo, target_directory, workspace_root};
use raftd_local::process::Process;
use raftd_local::skips::{self, Skip};
use rustix::process::setpriority_process;

use self::skipped::Skipped;
use crate::program::exit_code;

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Allow tests to be skipped for lack of NEED, such as chromium or ptrace; any other skip fails the gate
    #[arg(long, value_name = "NEED")]
    unavailable: Vec<String>,
}

/// One step of the gate.
struct Step {
    name: &'static str,
    runs: Runs,
    /// Additional environment variables.
    environment: &'static [(&'static str, &'static str)],
}

/// The program of a step, with its arguments.
enum Runs {
    Cargo(&'static [&'static str]),
    /// The same at the lowest priority, beside the next steps: it takes the time in which tests wait for their servers.
    Background(&'static [&'static str]),
    /// A program that an earlier step has built in the profile `sim`.
    Simulation(&'static str, &'static [&'static str]),
    /// In the folder of the live view's tests. Skipped without npm, which nothing else needs.
    Npm(&'static [&'static str]),
}

impl Step {
    const fn cargo(name: &'static str, arguments: &'static [&'static str]) -> Self {
        Self { name, runs: Runs::Cargo(arguments), environment: &[] }
    }

    const fn simulation(program: &'static str, arguments: &'static [&'static str]) -> Self {
        Self { name: program, runs: Runs::Simulation(program, arguments), environment: &[] }
    }

    const fn npm(name: &'static str, arguments: &'static [&'static str]) -> Self {
        Self { name, runs: Runs::Npm(arguments), environment: &[] }
    }

    fn command(&self) -> Result<Command> {
        let mut command = match self.runs {
            Runs::Cargo(arguments) | Runs::Background(arguments) => {
                let mut command = cargo();
                command.args(arguments);
                command
            }
            Runs::Simulation(program, arguments) => {
                let mut command = Command::new(target_directory()?.join("sim").join(program));
                command.current_dir(workspace_root()).args(arguments);
                command
            }
            Runs::Npm(arguments) => {
                let mut command = Command::new("npm");
                command.current_dir(workspace_root().join("tests/view")).args(arguments);
                command
            }
        };
        command.envs(self.environment.iter().copied());
        Ok(command)
    }
}

/// In one build, so that common dependencies are compiled once.
const BUILD_SIMULATIONS: &[&str] = &["build", "--profile", "sim", "-p", "raftd-sim", "-p", "raftd-model", "--bins"];

/// Cheap steps come first.
const STEPS: &[Step] = &[
    Step::cargo("format", &["fmt", "--all", "--check"]),
    Step::npm("tools for the page", &["ci", "--no-audit", "--no-fund"]),
    Step::npm("lints and types of the page", &["run", "check"]),
    Step::cargo("lints", &["clippy", "--workspace", "--all-targets", "--", "-D", "warnings"]),
    // In the workspace, raft-node enables the feature `peer` of raft-net for all crates. The library must also compile without it.
    Step::cargo("lints of raft-net without peer", &["clippy", "-p", "raft-net", "--lib", "--", "-D", "warnings"]),
    Step::cargo(
        "lints of raft-net with peer",
        &["clippy", "-p", "raft-net", "--lib", "--features", "peer", "--", "-D", "warnings"],
    ),
    Step::cargo(
        "lints without redis, of the portable forms",
        &["clippy", "--no-default-features", "--features", "portable", "--", "-D", "warnings"],
    ),
    Step {
        name: "docs",
        runs: Runs::Cargo(&["doc", "--workspace", "--no-deps"]),
        environment: &[("RUSTDOCFLAGS", "-D warnings")],
    },
    Step { name: "simulations, begun", runs: Runs::Background(BUILD_SIMULATIONS), environment: &[] },
    Step::cargo("tests", &["test", "--workspace"]),
    Step::cargo("slow tests", &["test-slow"]),
    // With the programs that the slow tests have built.
    Step::npm("tests of the page", &["test"]),
    // Waits for the build that was begun, and reports its errors.
    Step::cargo("simulations", BUILD_SIMULATIONS),
    // A share of `cargo xtask sim`.
    Step::simulation("sim", &["--seeds", "1500", "--twice", "50", "--quiet"]),
    // A share of `cargo xtask model`.
    Step::simulation("model", &["--states", "400000"]),
];

/// Runs the steps. Returns the exit status of the first that fails, or a failure if a test was skipped without an excuse.
///
/// # Errors
/// If a program cannot be started.
pub(crate) fn run(Arguments { unavailable }: &Arguments) -> Result<ExitCode> {
    let folder = target_directory()?;
    let record = folder.join("skipped-tests");
    let emptied = fs::create_dir_all(&folder).and_then(|()| fs::write(&record, ""));
    emptied.with_context(|| format!("cannot write {}", record.display()))?;
    let mut times = Vec::new();
    let failure = run_steps(&record, &mut times)?;
    eprintln!();
    for (name, time) in times {
        eprintln!("{:>8.1} s  {name}", time.as_secs_f64());
    }
    match failure {
        Some((name, status)) => eprintln!("\nFAILED at {name}: {status}"),
        None => eprintln!("\nall steps passed"),
    }
    let skips = Skip::read_all(&record).with_context(|| format!("cannot read {}", record.display()))?;
    let skipped = Skipped::classify(skips, unavailable);
    eprint!("{skipped}");
    Ok(match failure {
        Some((_, status)) => exit_code(status),
        None if skipped.are_excused() => ExitCode::SUCCESS,
        None => ExitCode::FAILURE,
    })
}

/// Runs the steps until one fails, and returns its name and status. Skipped tests are appended to the file `record`.
fn run_steps(record: &Path, times: &mut Vec<(&str, Duration)>) -> Result<Option<(&'static str, ExitStatus)>> {
    let mut background = Vec::new();
    for step in STEPS {
        let mut command = step.command()?;
        command.env(skips::RECORD, record);
        let words: Vec<_> = command.get_args().map(|word| word.to_string_lossy()).collect();
        eprintln!("\n==> {}: {} {}", step.name, command.get_program().display(), words.join(" "));
        let cannot_start = || format!("cannot start step {}", step.name);
        match step.runs {
            Runs::Background(_) => {
                let process = Process::start(command.stderr(Stdio::null())).with_context(cannot_start)?;
                // Where that is not allowed, it only slows the tests.
                let _ = setpriority_process(Some(process.pid()), 19);
                background.push(process);
            }
            Runs::Npm(_) if !skips::is_installed("npm") => {
                let skip = Skip { need: "npm".into(), test: step.name.into(), reason: skips::NOT_INSTALLED.into() };
                skip.append_to(record).with_context(|| format!("cannot write {}", record.display()))?;
            }
            Runs::Cargo(_) | Runs::Simulation(..) | Runs::Npm(_) => {
                let begin = Instant::now();
                let status = command.status().with_context(cannot_start)?;
                times.push((step.name, begin.elapsed()));
                if !status.success() {
                    return Ok(Some((step.name, status)));
                }
            }
        }
    }
    Ok(None)
}
