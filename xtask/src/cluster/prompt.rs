//! The cluster's commands at the prompt of its REPL.
//!
//! `raftctl` knows nothing of local clusters. The front offers it extra commands in a variable ([`offer`]), and `raftctl` passes each
//! line that begins with one of them to the hidden subcommand [`PROMPT`].

use std::process::ExitCode;

use anyhow::Result;
use clap::{CommandFactory, Parser};
use serde_json::json;

use super::action::Action;
use super::folder::Folder;

/// The hidden subcommand that executes a line.
pub(crate) const PROMPT: &str = "prompt";

/// The arguments of [`PROMPT`].
#[derive(clap::Args)]
pub(crate) struct PromptArguments {
    /// The cluster's name.
    #[arg(long)]
    name: String,
    /// The words of the line.
    #[arg(last = true, required = true)]
    words: Vec<String>,
}

/// A line at the prompt. Its first word takes the place of a program's name, so that usage messages begin with it.
#[derive(Parser)]
#[command(multicall = true, disable_help_subcommand = true)]
struct Line {
    #[command(subcommand)]
    action: Action,
}

/// Returns the variable that offers the commands to `raftctl`, and its value.
pub(crate) fn offer(folder: &Folder) -> (&'static str, String) {
    let describe = |command: &clap::Command| {
        let summary = command.get_about().map(ToString::to_string).unwrap_or_default();
        // The summaries of `raftctl` begin in lower case.
        let (first, rest) = summary.split_at(1);
        json!({ "name": command.get_name(), "summary": first.to_lowercase() + rest })
    };
    let offer = json!({
        "title": "In this local cluster",
        "program": crate::platform::this_executable().to_string_lossy(),
        "arguments": [PROMPT, "--name", folder.name(), "--"],
        "commands": Line::command().get_subcommands().map(describe).collect::<Vec<_>>(),
    });
    ("RAFTCTL_EXTRA_COMMANDS", offer.to_string())
}

/// Executes a line.
///
/// # Errors
/// If the command fails.
pub(crate) fn run_line(arguments: &PromptArguments) -> Result<ExitCode> {
    let folder = Folder::new(&arguments.name)?;
    let message = Line::parse_from(&arguments.words).action.execute(&folder)?;
    // The supervisor suggests the next command as it is typed in another terminal.
    println!("{}", message.replace("`cargo xtask cluster ", "`").replace(&format!("{}`", folder.name_flag()), "`"));
    Ok(ExitCode::SUCCESS)
}
