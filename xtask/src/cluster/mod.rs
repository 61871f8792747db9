//! `cargo xtask cluster`: a cluster of real servers on this machine, to try, break and watch.
//!
//! Three kinds of processes take part:
//!
//! - the *front*, which the user started. It builds the programs, waits for a leader, prints, and runs the REPL ([`front`],
//!   [`command`]). Faults are commands in another terminal, or at the prompt of that REPL ([`action`], [`prompt`]);
//! - the *supervisor*, in a session of its own, so that Ctrl-C does not reach it. It starts the servers and signals them
//!   ([`supervisor`], [`nodes`]), adds and removes members ([`members`]), and records what it did ([`faults`]);
//! - the *servers*, which end with the supervisor.
//!
//! The front holds the writing end of a pipe that the supervisor reads: the *lifeline*. However the front ends, the pipe closes and
//! the supervisor stops the servers. Only `--detach` lets them outlive the front.
//!
//! The servers dial proxies in the supervisor instead of each other, one for each directed link, so that links can be cut and delayed
//! ([`links`], [`proxy`]), or lose a single message ([`sieve`]).
//!
//! All files lie in one folder ([`folder`]). The supervisor holds its lock and serves the control socket, through which other terminals
//! reach it ([`control`]). The live view reaches it over HTTP ([`http`]).

mod accept;
mod action;
mod command;
mod control;
mod faults;
mod folder;
mod formation;
mod front;
mod http;
mod links;
mod members;
mod nodes;
mod prompt;
mod proxy;
mod sieve;
mod supervisor;
mod view;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Result, bail};
use clap::Subcommand;

use action::Action;
use control::Request;
pub(crate) use prompt::{PROMPT, PromptArguments, run_line};
pub(crate) use supervisor::{SuperviseArguments, supervise};

/// The hidden subcommand that runs the supervisor.
pub(crate) const SUPERVISE: &str = "supervise";

/// The arguments of `cargo xtask cluster`.
#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Name of the cluster; each has its own ports and data
    #[arg(long, global = true, default_value = "default")]
    name: String,
    #[command(flatten)]
    up: UpOptions,
    #[command(subcommand)]
    task: Option<Task>,
}

/// The subcommands of `cargo xtask cluster`.
#[derive(Subcommand)]
enum Task {
    /// Build, start, wait for a leader, open the REPL; leaving it stops the servers
    Up(UpOptions),
    /// Show each node: its address, process, role, log position and files
    Status,
    /// Stop all nodes and keep their data
    Down,
    /// Delete a stopped cluster and its data
    Rm,
    #[command(flatten)]
    Action(Action),
}

/// The options of `cargo xtask cluster up`.
#[derive(clap::Args, Default, PartialEq)]
struct UpOptions {
    /// Number of nodes [default: 3, or that of the existing cluster]
    #[arg(short, long, value_parser = raftd_local::numbers::within(1..=u64::from(formation::MAX_NODES)))]
    nodes: Option<u64>,
    /// Build with optimisations
    #[arg(long)]
    release: bool,
    /// Build nothing: run the raftd and raftctl in this directory
    #[arg(long, value_name = "DIR", conflicts_with = "release")]
    programs: Option<PathBuf>,
    /// Leave the servers running until `cargo xtask cluster down`
    #[arg(long)]
    detach: bool,
    /// Create certificates and require TLS, from now on for this cluster
    #[arg(long)]
    tls: bool,
}

/// Runs `cargo xtask cluster`.
///
/// # Errors
/// If the command fails. The message says what to do next.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let folder = folder::Folder::new(&arguments.name)?;
    match &arguments.task {
        None => front::up(&folder, &arguments.up),
        Some(_) if arguments.up != UpOptions::default() => {
            bail!("-n, --release, --programs, --detach and --tls are flags of `up`, and follow it")
        }
        Some(Task::Up(options)) => front::up(&folder, options),
        Some(Task::Status) => command::status(&folder),
        Some(Task::Down) => action::ask(&folder, Request::Down).map(print_done),
        Some(Task::Rm) => command::remove(&folder),
        Some(Task::Action(action)) => action.execute(&folder).map(print_done),
    }
}

fn print_done(message: String) -> ExitCode {
    println!("{message}");
    ExitCode::SUCCESS
}
