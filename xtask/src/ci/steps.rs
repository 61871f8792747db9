//! A step of the gate, and the command that it runs.

use std::collections::BTreeSet;
use std::process::Command;

use anyhow::{Context, Result};
use raftd_local::cargo::{cargo, optimised_build, target_directory, workspace_root};
use serde_json::Value;

/// A `rustc` that has the target of the playground. `.ci/run` provides it.
const WASM_COMPILER: &str = "rustc-wasm";

#[derive(Clone, Copy)]
pub(super) struct Step {
    pub(super) name: &'static str,
    action: Action,
    /// Assignments of environment variables, separated by spaces.
    variables: &'static str,
    /// The program without which it is skipped.
    pub(super) need: Option<&'static str>,
    /// What it needs of the machine, and checks itself.
    pub(super) checked_need: Option<&'static str>,
    /// Whether it runs beside the next steps at the lowest priority, and so takes the time in which tests wait for their servers.
    pub(super) is_background: bool,
    /// The step whose result it needs. That runs too if only this one is chosen, and has ended before this one begins.
    pub(super) after: Option<&'static str>,
}

#[derive(Clone, Copy)]
pub(super) enum Action {
    Cargo(&'static str),
    /// The tests of `cargo test --workspace` without the examples in the documentation, and without this test program.
    TestsExcept(&'static str),
    /// Builds these programs.
    Optimise(&'static [&'static str]),
    /// Runs one of them.
    Optimised(&'static str, &'static str),
    /// A task of this program.
    Xtask(&'static str),
    /// A script of the repository.
    Script(&'static str),
    /// In the folder of the pages' tests.
    Npm(&'static str),
    /// Builds the playground, in place of the committed file.
    BuildPlayground,
    /// Runs these tests of the pages on that build.
    TestPlayground(&'static str),
}

impl Step {
    pub(super) const fn new(name: &'static str, action: Action) -> Self {
        let need = match action {
            Action::Npm(_) => Some("npm"),
            Action::BuildPlayground | Action::TestPlayground(_) => Some(WASM_COMPILER),
            Action::Cargo(_)
            | Action::TestsExcept(_)
            | Action::Optimise(_)
            | Action::Optimised(..)
            | Action::Xtask(_)
            | Action::Script(_) => None,
        };
        Self { name, action, variables: "", need, checked_need: None, is_background: false, after: None }
    }

    pub(super) const fn with(self, variables: &'static str) -> Self {
        Self { variables, ..self }
    }

    pub(super) const fn needing(self, program: &'static str) -> Self {
        Self { need: Some(program), ..self }
    }

    pub(super) const fn checking_for(self, need: &'static str) -> Self {
        Self { checked_need: Some(need), ..self }
    }

    pub(super) const fn in_background(self) -> Self {
        Self { is_background: true, ..self }
    }

    pub(super) const fn after(self, step: &'static str) -> Self {
        Self { after: Some(step), ..self }
    }

    pub(super) fn command(&self) -> Result<Command> {
        let mut command = self.action.command()?;
        if self.is_background {
            command = at_lowest_priority(&command);
        }

        command.envs(self.variables.split_whitespace().filter_map(|assignment| assignment.split_once('=')));
        Ok(command)
    }

    /// The command as one would type it.
    pub(super) fn line(&self, command: &Command) -> String {
        let words = std::iter::once(command.get_program()).chain(command.get_args());
        let words: Vec<_> = words.map(|word| word.to_string_lossy()).collect();

        format!("{} {}", self.variables, words.join(" ")).trim().to_owned()
    }
}

impl Action {
    fn command(self) -> Result<Command> {
        let target = target_directory()?;
        let playground = target.join("playground.html");

        let mut command = match self {
            Self::Cargo(_) | Self::TestsExcept(_) => cargo(),
            Self::Optimise(programs) => optimised_build(programs),
            Self::Optimised(program, _) => Command::new(target.join("sim").join(program)),
            Self::Xtask(_) | Self::BuildPlayground => Command::new(this_program()?),
            Self::Script(path) => Command::new(workspace_root().join(path)),
            Self::Npm(_) => Command::new("npm"),
            Self::TestPlayground(_) => Command::new("node"),
        };

        let pages = workspace_root().join("tests/view");
        match self {
            Self::Cargo(words) | Self::Optimised(_, words) | Self::Xtask(words) => {
                command.args(words.split_whitespace())
            }
            Self::TestsExcept(program) => command.args(tests_except(program)?),
            Self::Optimise(_) | Self::Script(_) => &mut command,
            Self::Npm(words) => command.current_dir(pages).args(words.split_whitespace()),
            Self::BuildPlayground => command.args(["playground", "--rustc", WASM_COMPILER, "--output"]).arg(playground),
            Self::TestPlayground(files) => {
                command.current_dir(pages).env("PLAYGROUND", playground);
                command.args(["--test", "--test-concurrency=1"]).args(files.split_whitespace())
            }
        };
        Ok(command)
    }
}

/// Cargo replaces the file of this program when a test builds it, and the kernel then reports the old one as deleted.
fn this_program() -> Result<std::path::PathBuf> {
    Ok(target_directory()?.join("debug/xtask"))
}

fn at_lowest_priority(command: &Command) -> Command {
    let mut nice = Command::new("nice");
    nice.args(["-n", "19"]).arg(command.get_program()).args(command.get_args());
    nice.current_dir(workspace_root());

    for (name, value) in command.get_envs() {
        match value {
            Some(value) => nice.env(name, value),
            None => nice.env_remove(name),
        };
    }
    nice
}

/// Cargo can leave out a package, but that changes the features of the others and compiles them again. So this names the rest.
fn tests_except(program: &str) -> Result<Vec<String>> {
    let metadata =
        cargo().args(["metadata", "--no-deps", "--format-version=1"]).output().context("cannot run cargo")?;
    let metadata: Value = serde_json::from_slice(&metadata.stdout).context("cargo cannot read the workspace")?;

    let list = |value: &Value, field| value.get(field).and_then(Value::as_array).cloned().unwrap_or_default();
    let targets = list(&metadata, "packages").into_iter().flat_map(|package| list(&package, "targets"));
    let is_tested =
        |target: &Value| target.get("test") == Some(&Value::Bool(true)) && list(target, "required-features").is_empty();
    let flag = |target: Value| {
        let kind = ["test", "bin"].into_iter().find(|kind| list(&target, "kind") == [*kind])?;
        Some(format!("--{kind}={}", target.get("name")?.as_str()?))
    };

    let mut flags: BTreeSet<String> = targets.filter(is_tested).filter_map(flag).collect();
    flags.remove(&format!("--test={program}"));

    Ok(["test", "--workspace", "--lib"].map(str::to_owned).into_iter().chain(flags).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_named_test_program_is_left_out() {
        let words = tests_except("e2e").unwrap();
        let has = |flag: &str| words.iter().any(|word| word == flag);

        assert!(["--test=it", "--test=executor", "--test=repo", "--bin=xtask"].into_iter().all(has), "{words:?}");
        assert!(!["--test=e2e", "--test=slow", "--bin=model"].into_iter().any(has), "{words:?}");
    }
}
