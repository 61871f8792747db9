//! The steps of the gate.

use std::process::Command;

use anyhow::Result;
use raftd_local::cargo::{cargo, target_directory, workspace_root};
use raftd_local::skips::is_installed;

/// A `rustc` that has the target of the playground. `.ci/run` provides it.
const WASM_COMPILER: &str = "rustc-wasm";

/// The steps that fail most often come first. Those that leave a core idle run beside the simulator.
pub(super) const STEPS: &[(&str, Step)] = &[
    ("format", Step::Cargo("fmt --all --check")),
    ("lints", Step::Cargo("clippy --workspace --all-targets --features raftd/s3,porcupine -- -D warnings")),
    ("docs", Step::Cargo("doc --workspace --no-deps --features raftd/s3")),
    (
        "lints without redis, of the portable forms",
        Step::Cargo("clippy --no-default-features --features portable -- -D warnings"),
    ),
    // In the workspace, the server's crates enable these features for all others.
    ("lints without peer and settings", Step::Cargo("clippy -p raft-net -p raftd-syntax -- -D warnings")),
    ("lints of raft-net with peer", Step::Cargo("clippy -p raft-net --features peer -- -D warnings")),
    ("build of the simulator", Step::Cargo("build --profile sim -p raftd-sim -p raftd-model --bin sim --bin model")),
    // Shares of `cargo xtask sim` and `cargo xtask model`.
    ("simulator", Step::Background("sim", "--seeds 1500 --twice 50 --quiet")),
    ("model checker", Step::Background("model", "--states 400000")),
    ("tools for the page", Step::Npm("ci --no-audit --no-fund")),
    ("lints and types of the page", Step::Npm("run check")),
    ("tests", Step::Cargo("test --workspace")),
    ("slow tests", Step::Cargo("test-slow")),
    ("build of the playground", Step::Playground),
    ("tests of the page", Step::Npm("test")),
];

/// The program of a step, with its arguments.
pub(super) enum Step {
    Cargo(&'static str),
    /// A program that an earlier step has built. It runs beside the next steps at the lowest priority, and so takes the time in which
    /// tests wait for their servers.
    Background(&'static str, &'static str),
    /// In the folder of the live view's tests. Skipped without npm, which nothing else needs.
    Npm(&'static str),
    /// Builds the playground for the tests of the page. Without [`WASM_COMPILER`], they take the committed file.
    Playground,
}

impl Step {
    /// The program without which the step is skipped, if it is not installed.
    pub(super) fn missing_program(&self) -> Option<&'static str> {
        let program = match self {
            Self::Npm(_) => "npm",
            Self::Playground => WASM_COMPILER,
            Self::Cargo(_) | Self::Background(..) => return None,
        };
        (!is_installed(program)).then_some(program)
    }

    pub(super) fn command(&self) -> Result<Command> {
        let playground = target_directory()?.join("playground.html");
        let (mut command, arguments) = match self {
            Self::Cargo(arguments) => {
                let mut command = cargo();
                command.env("RUSTDOCFLAGS", "-D warnings");
                (command, arguments)
            }
            Self::Background(program, arguments) => {
                let program = target_directory()?.join("sim").join(program);
                let mut command = Command::new("nice");
                command.args(["-n", "19"]).arg(program);
                // Each run would otherwise get its memory from the kernel again.
                command.env("MIMALLOC_PURGE_DELAY", "-1");
                (command, arguments)
            }
            Self::Npm(arguments) => {
                let mut command = Command::new("npm");
                command.current_dir(workspace_root().join("tests/view"));
                if Self::Playground.missing_program().is_none() {
                    command.env("PLAYGROUND", playground);
                }
                (command, arguments)
            }
            Self::Playground => {
                let mut command = cargo();
                command.args(["xtask", "playground", "--rustc", WASM_COMPILER, "--output"]).arg(playground);
                return Ok(command);
            }
        };
        command.args(arguments.split(' '));
        Ok(command)
    }
}
