//! The CI gate (`.ci/run`): runs its steps until one fails, and exits with the status of that one.

use std::io::ErrorKind;
use std::process::{Command, ExitCode, Stdio};
use std::time::Instant;

use anyhow::{Context, Result};
use raftd_local::cargo::{cargo, target_directory, workspace_root};
use raftd_local::process::Process;
use rustix::process::setpriority_process;

use crate::program::exit_code;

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
    Step {
        name: "docs",
        runs: Runs::Cargo(&["doc", "--workspace", "--no-deps"]),
        environment: &[("RUSTDOCFLAGS", "-D warnings")],
    },
    Step { name: "simulations, begun", runs: Runs::Background(BUILD_SIMULATIONS), environment: &[] },
    Step::cargo("tests", &["test", "--workspace"]),
    // With the programs that the tests have built.
    Step::npm("tests of the page", &["test"]),
    // Waits for the build that was begun, and reports its errors.
    Step::cargo("simulations", BUILD_SIMULATIONS),
    // A share of `cargo xtask sim`.
    Step::simulation("sim", &["--seeds", "1500", "--twice", "50", "--quiet"]),
    // A share of `cargo xtask model`.
    Step::simulation("model", &["--states", "400000"]),
];

/// Runs the steps. Returns the exit status of the first that fails.
///
/// # Errors
/// If a program cannot be started.
pub(crate) fn run() -> Result<ExitCode> {
    let (mut times, mut background) = (Vec::new(), Vec::new());
    for step in STEPS {
        let mut command = step.command()?;
        let words: Vec<_> = command.get_args().map(|word| word.to_string_lossy()).collect();
        eprintln!("\n==> {}: {} {}", step.name, command.get_program().display(), words.join(" "));
        if matches!(step.runs, Runs::Background(_)) {
            let process = Process::start(command.stderr(Stdio::null()))
                .with_context(|| format!("cannot start step {}", step.name))?;
            // Where that is not allowed, it only slows the tests.
            let _ = setpriority_process(Some(process.pid()), 19);
            background.push(process);
            continue;
        }
        let begin = Instant::now();
        let status = match command.status() {
            Err(error) if error.kind() == ErrorKind::NotFound && matches!(step.runs, Runs::Npm(_)) => {
                eprintln!("SKIPPED: npm is not installed");
                continue;
            }
            status => status.with_context(|| format!("cannot start step {}", step.name))?,
        };
        times.push((step.name, begin.elapsed()));
        if !status.success() {
            eprintln!("\nFAILED at {}: {status}", step.name);
            print_times(&times);
            return Ok(exit_code(status));
        }
    }
    eprintln!("\nall steps passed");
    print_times(&times);
    Ok(ExitCode::SUCCESS)
}

fn print_times(times: &[(&str, std::time::Duration)]) {
    for (name, time) in times {
        eprintln!("{:>8.1} s  {name}", time.as_secs_f64());
    }
}
