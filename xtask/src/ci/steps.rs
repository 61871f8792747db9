//! The steps of the gate.

use std::process::Command;

use anyhow::Result;
use raftd_local::cargo::{cargo, target_directory, workspace_root};

/// The steps that fail most often come first. Those that leave a core idle run beside the simulator.
pub(super) const STEPS: &[(&str, Step)] = &[
    ("format", Step::Cargo("fmt --all --check")),
    ("lints and docs", Step::LintWithDocs("--workspace --all-targets")),
    ("build", Step::Cargo("build --profile test --workspace --tests --bin sim --bin model --bin xtask")),
    // Shares of `cargo xtask sim` and `cargo xtask model`.
    ("simulator", Step::Background("sim", "--seeds 1500 --twice 50 --quiet")),
    ("model checker", Step::Background("model", "--states 400000")),
    ("tools for the page", Step::Npm("ci --no-audit --no-fund")),
    ("lints and types of the page", Step::Npm("run check")),
    // With the features that these dependencies have in the whole workspace, what depends on them is not compiled again.
    (
        "lints without redis, of the portable forms",
        Step::LintVariant("--no-default-features --features portable,memchr/use_std,syn/visit-mut,thiserror/default"),
    ),
    // In the workspace, raft-node enables the feature `peer` of raft-net for all crates. The library must also compile without it.
    // xtask has no library, and only lets these steps name syn.
    ("lints of raft-net without peer", Step::LintVariant("-p raft-net -p xtask --lib --features syn/visit-mut")),
    ("lints of raft-net with peer", Step::LintVariant("-p raft-net -p xtask --lib --features syn/visit-mut,peer")),
    ("tests", Step::Cargo("test --workspace")),
    ("slow tests", Step::Cargo("test-slow")),
    ("tests of the page", Step::Npm("test")),
];

/// The program of a step, with its arguments.
pub(super) enum Step {
    /// Cargo, with the simulator and its libraries optimised.
    Cargo(&'static str),
    /// Clippy and rustdoc on the targets that the arguments select. Every warning is an error.
    LintWithDocs(&'static str),
    /// Clippy alone, with other features than those of the tests.
    LintVariant(&'static str),
    /// A program that an earlier step has built. It runs beside the next steps at the lowest priority, and so takes the time in which
    /// tests wait for their servers.
    Background(&'static str, &'static str),
    /// In the folder of the live view's tests. Skipped without npm, which nothing else needs.
    Npm(&'static str),
}

impl Step {
    pub(super) fn command(&self) -> Result<Command> {
        let (mut command, arguments) = match self {
            Self::Cargo(arguments) => (cargo_with_wrapper(".ci/optimise"), arguments),
            Self::LintWithDocs(arguments) => {
                let mut command = lint();
                command.env("LINT_DOCS", "1");
                (command, arguments)
            }
            Self::LintVariant(arguments) => {
                let mut command = lint();
                // Without the features of the tests, tokio is compiled again, but never run.
                command.args(["--config", "profile.test.package.tokio.opt-level=0"]);
                (command, arguments)
            }
            Self::Background(program, arguments) => {
                let program = target_directory()?.join("debug").join(program);
                let mut command = Command::new("nice");
                command.args(["-n", "19"]).arg(program);
                // Each run would otherwise get its memory from the kernel again.
                command.env("MIMALLOC_PURGE_DELAY", "-1");
                (command, arguments)
            }
            Self::Npm(arguments) => {
                let mut command = Command::new("npm");
                command.current_dir(workspace_root().join("tests/view"));
                (command, arguments)
            }
        };
        command.args(arguments.split(' '));
        Ok(command)
    }
}

/// Builds the dependencies as the tests need them, and lints the crates of the workspace against them.
fn lint() -> Command {
    let mut command = cargo_with_wrapper(".ci/lint");
    command.args(["build", "--profile", "test"]);
    // With debug assertions, its build script would spend time on optimising Lua.
    command.args(["--config", "profile.test.package.redis-script.debug-assertions=false"]);
    command
}

/// Tests that run cargo inherit the wrapper, and so find their programs built.
fn cargo_with_wrapper(script: &str) -> Command {
    let mut command = cargo();
    command.env("RUSTC_WORKSPACE_WRAPPER", workspace_root().join(script));
    command
}
