//! `cargo xtask sim`, `model`, `differential`, `disks` and `bench`: build a test program and run it with the given arguments.
//! `sim --mutants` shows that the simulator finds bugs.

use std::os::unix::process::CommandExt;
use std::process::{Command, ExitCode};

use anyhow::{Context, Result};
use clap::Parser;
use raftd_local::cargo::{build, cargo};

use crate::mutants;
use crate::program::{run_optimised, run_program};

/// The package in `tests/bench/compare`, and its program.
const BENCH: &str = "raftd-bench";

/// The arguments of a test program, which has its own `--help`.
#[derive(clap::Args)]
#[command(disable_help_flag = true)]
pub(crate) struct Forwarded {
    /// The program's own arguments, which its `--help` lists
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    rest: Vec<String>,
}

/// The arguments of the simulator, which has its own `--help`, or `--mutants`.
#[derive(clap::Args)]
#[command(disable_help_flag = true)]
pub(crate) struct Arguments {
    /// `--seed S`, `--seeds N`, `--ops N`, .. ; or `--mutants [NAME ..] [--seeds N]`
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    rest: Vec<String>,
}

/// Plant known bugs in a copy of the tree, one at a time, and report which seed finds each
#[derive(Parser)]
#[command(name = "cargo xtask sim --mutants")]
struct MutantArguments {
    /// The bugs to plant [default: all]
    names: Vec<String>,
    /// Plant only so many, spread over the catalogue; each commit chooses others
    #[arg(long, value_name = "N", conflicts_with = "names", value_parser = raftd_local::numbers::within(1..=u16::MAX))]
    sample: Option<u16>,
    /// Maximum number of seeds per bug; the run fails if a bug survives them all
    #[arg(long, default_value_t = 20_000, value_parser = raftd_local::numbers::within(0..=u64::MAX))]
    seeds: u64,
    /// Also print a table in Markdown
    #[arg(long)]
    markdown: bool,
}

/// Runs the simulator. Exit status: 0 passed, 1 failed, 3 UNKNOWN.
///
/// # Errors
/// If cargo or the mutants cannot be run.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let rest = &arguments.rest;
    if let Some(("--mutants", names)) = rest.split_first().map(|(first, names)| (first.as_str(), names)) {
        let program = "cargo xtask sim --mutants".to_owned();
        let chosen = MutantArguments::parse_from(std::iter::once(&program).chain(names));
        return mutants::run(&chosen.names, chosen.sample, chosen.seeds, chosen.markdown);
    }
    run_optimised("sim", rest)
}

/// Runs the model checker. Exit status: 0 passed, 1 failed, 3 UNKNOWN.
///
/// # Errors
/// If cargo cannot be run.
pub(crate) fn run_model(arguments: &Forwarded) -> Result<ExitCode> {
    run_optimised("model", &arguments.rest)
}

/// Runs the comparison with the crate `raft`. Exit status: 0 no difference, 1 a difference.
///
/// # Errors
/// If cargo cannot be run.
pub(crate) fn run_differential(arguments: &Forwarded) -> Result<ExitCode> {
    run_optimised("differential", &arguments.rest)
}

/// Runs real servers on failing disks. Exit status: 0 nothing lost, 3 not supported by this system.
///
/// # Errors
/// If cargo cannot be run.
pub(crate) fn run_disks(arguments: &Forwarded) -> Result<ExitCode> {
    run_program("disks", &arguments.rest)
}

/// Becomes the benchmark, so that its servers end with this process. Exit status: 0 measured, 1 failed, 3 a program is not installed.
///
/// # Errors
/// If it cannot be built or run.
pub(crate) fn run_bench(arguments: &Forwarded) -> Result<ExitCode> {
    // It only waits for other programs, so it needs no optimisation. With the features of xtask, it shares its dependencies.
    let built = build(cargo().args(["build", "--quiet", "-p", BENCH, "-p", "xtask", "--bin", BENCH]))?;

    let error = Command::new(built.find(BENCH)?).args(&arguments.rest).exec();
    Err(error).with_context(|| format!("cannot run {BENCH}"))
}
