//! Running the workspace's own test programs, and the system's tools.

use std::fs;
use std::path::Path;
use std::process::{Command, ExitCode, ExitStatus};

use anyhow::{Context, Result, ensure};
use raftd_local::cargo::cargo;

/// Builds a program in `profile` and runs it with `arguments`. Returns its exit status.
///
/// # Errors
/// If cargo cannot be run.
pub(crate) fn run_program(profile: &str, package: &str, program: &str, arguments: &[String]) -> Result<ExitCode> {
    let mut command = cargo();
    command.args(["run", "--quiet", "--profile", profile, "-p", package, "--bin", program, "--"]).args(arguments);
    Ok(exit_code(command.status().context("cannot run cargo")?))
}

/// The exit status to end with after a program that ended so; 1 if a signal killed it.
pub(crate) fn exit_code(status: ExitStatus) -> ExitCode {
    ExitCode::from(status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1))
}

/// Runs a tool.
///
/// # Errors
/// If it is not installed, or fails.
pub(crate) fn succeed(command: &mut Command) -> Result<()> {
    let tool = command.get_program().display().to_string();
    let status = command.status().with_context(|| format!("cannot run {tool}; is it installed?"))?;
    ensure!(status.success(), "{tool} failed ({status})");
    Ok(())
}

/// Removes a folder with all that is in it, if it exists.
pub(crate) fn remove_folder(folder: &Path) -> Result<()> {
    match fs::remove_dir_all(folder) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(error).with_context(|| format!("cannot remove {}", folder.display()))
        }
        Ok(()) | Err(_) => Ok(()),
    }
}
