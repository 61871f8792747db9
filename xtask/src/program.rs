//! Running the workspace's own test programs.

use std::process::{Command, ExitCode, ExitStatus};

use anyhow::{Context, Result};
use raftd_local::cargo::{Built, build, build_as_tested, optimised_build, workspace_root};

/// Runs a test program with `arguments`, from the build of `cargo test --workspace`. Returns its exit status.
///
/// # Errors
/// If it cannot be built or run.
pub(crate) fn run_program(program: &str, arguments: &[String]) -> Result<ExitCode> {
    run(&build_as_tested("--bin", &[program])?, program, arguments)
}

/// The same for a program of the optimised build.
///
/// # Errors
/// If it cannot be built or run.
pub(crate) fn run_optimised(program: &str, arguments: &[String]) -> Result<ExitCode> {
    run(&build(optimised_build(&[program]).arg("--quiet"))?, program, arguments)
}

fn run(built: &Built, program: &str, arguments: &[String]) -> Result<ExitCode> {
    let status = Command::new(built.find(program)?).current_dir(workspace_root()).args(arguments).status();
    Ok(exit_code(status.with_context(|| format!("cannot run {program}"))?))
}

/// The exit status to end with after a program that ended so; 1 if a signal killed it.
pub(crate) fn exit_code(status: ExitStatus) -> ExitCode {
    ExitCode::from(status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1))
}
