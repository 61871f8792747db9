//! `cargo xtask cluster`: a cluster of real servers on this machine, to try, break and watch.
//!
//! Three kinds of processes take part:
//!
//! - the *front*, which the user started. It builds the programs, waits for a leader, prints, and runs the REPL ([`front`],
//!   [`command`]);
//! - the *supervisor*, in a session of its own, so that Ctrl-C does not reach it. It starts the servers and signals them
//!   ([`supervisor`], [`server`]);
//! - the *servers*, which the kernel kills with the supervisor ([`crate::child`]).
//!
//! The front holds the writing end of a pipe that the supervisor reads: the *lifeline*. However the front ends, the pipe closes and
//! the supervisor stops the servers. Only `--detach` lets them outlive the front.
//!
//! The servers dial proxies in the supervisor instead of each other, one for each directed link, so that links can be cut ([`links`],
//! [`proxy`]).
//!
//! All files lie in one folder ([`folder`]). The supervisor holds its lock and serves the control socket, through which other terminals
//! reach it ([`control`]).

mod command;
mod control;
mod folder;
mod front;
mod links;
mod proxy;
mod server;
mod signals;
mod supervisor;
mod view;

use std::process::ExitCode;

use anyhow::{Result, bail};
use clap::Subcommand;

use links::Cut;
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
    action: Option<Action>,
}

/// The subcommands of `cargo xtask cluster`.
#[derive(Subcommand)]
enum Action {
    /// Build, start, wait for a leader, open the REPL; leaving it stops the servers
    Up(UpOptions),
    /// Show each node: its address, process, role, log position and files
    Status,
    /// Kill a node with SIGKILL
    Kill {
        /// Node ID, or `leader`
        node: Target,
    },
    /// Stop a node if it is running, and start it on its data
    Restart {
        /// Node ID
        id: u64,
    },
    /// Pause a node with SIGSTOP: it keeps its connections and does not respond
    Pause {
        /// Node ID
        id: u64,
    },
    /// Resume a paused node
    Resume {
        /// Node ID
        id: u64,
    },
    /// Stop all nodes and keep their data
    Down,
    /// Delete a stopped cluster and its data
    Rm,
    /// Cut the link between two nodes: packets are dropped silently
    Cut {
        /// `A-B` for both directions, `'A>B'` (quoted for the shell) for what A sends to B
        #[arg(value_name = "A-B")]
        cut: Cut,
    },
    /// Cut all links of a node; clients still reach it
    Isolate {
        /// Node ID, or `leader`
        node: Target,
    },
    /// Restore all links
    Heal,
}

/// The options of `cargo xtask cluster up`.
#[derive(clap::Args, Default, PartialEq)]
struct UpOptions {
    /// Number of nodes [default: 3, or that of the existing cluster]
    #[arg(short, long, value_parser = clap::value_parser!(u64).range(1..=9))]
    nodes: Option<u64>,
    /// Build with optimisations
    #[arg(long)]
    release: bool,
    /// Leave the servers running until `cargo xtask cluster down`
    #[arg(long)]
    detach: bool,
    /// Create certificates and require TLS, from now on for this cluster
    #[arg(long)]
    tls: bool,
}

/// A node, by ID or by role.
#[derive(Clone, Copy)]
enum Target {
    Id(u64),
    Leader,
}

impl std::str::FromStr for Target {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "leader" => Ok(Self::Leader),
            id => id.parse().map(Self::Id).map_err(|_| "expected a node ID or `leader`".to_owned()),
        }
    }
}

/// Runs `cargo xtask cluster`.
///
/// # Errors
/// If the command fails. The message says what to do next.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let folder = folder::Folder::new(&arguments.name)?;
    match &arguments.action {
        None => front::up(&folder, &arguments.up),
        Some(_) if arguments.up != UpOptions::default() => {
            bail!("-n, --release, --detach and --tls are flags of `up`, and follow it")
        }
        Some(Action::Up(options)) => front::up(&folder, options),
        Some(Action::Status) => command::status(&folder),
        Some(Action::Kill { node }) => command::kill(&folder, *node),
        Some(Action::Restart { id }) => command::ask_node(&folder, control::Request::Restart { id: *id }),
        Some(Action::Pause { id }) => command::ask_node(&folder, control::Request::Pause { id: *id }),
        Some(Action::Resume { id }) => command::ask_node(&folder, control::Request::Resume { id: *id }),
        Some(Action::Down) => command::ask_node(&folder, control::Request::Down),
        Some(Action::Rm) => command::remove(&folder),
        Some(Action::Cut { cut }) => command::ask_node(&folder, control::Request::Cut { cut: *cut }),
        Some(Action::Isolate { node }) => command::isolate(&folder, *node),
        Some(Action::Heal) => command::ask_node(&folder, control::Request::Heal),
    }
}
