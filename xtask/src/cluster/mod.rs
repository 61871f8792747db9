//! `cargo xtask cluster`: a cluster of real servers on this machine, to try, break and watch.
//!
//! Three kinds of processes take part:
//!
//! - the *front*, which the user started. It builds the programs, waits for a leader, prints, and runs the REPL ([`front`],
//!   [`command`]);
//! - the *supervisor*, in a session of its own, so that Ctrl-C does not reach it. It starts the servers and signals them
//!   ([`supervisor`], [`nodes`], [`server`]), adds and removes members ([`members`]), and records what it did ([`faults`]);
//! - the *servers*, which the kernel kills with the supervisor ([`crate::child`]).
//!
//! The front holds the writing end of a pipe that the supervisor reads: the *lifeline*. However the front ends, the pipe closes and
//! the supervisor stops the servers. Only `--detach` lets them outlive the front.
//!
//! The servers dial proxies in the supervisor instead of each other, one for each directed link, so that links can be cut and delayed
//! ([`links`], [`proxy`]).
//!
//! All files lie in one folder ([`folder`]). The supervisor holds its lock and serves the control socket, through which other terminals
//! reach it ([`control`]). The live view reaches that socket through a gateway ([`http`]).

mod command;
mod control;
mod faults;
mod folder;
mod formation;
mod front;
mod http;
mod lane;
mod links;
mod members;
mod nodes;
mod proxy;
mod server;
mod signals;
mod supervisor;
mod view;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Result, bail};
use clap::Subcommand;

use control::Request;
use links::{MAX_DELAY_MS, Selection};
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
        cut: Selection,
    },
    /// Cut all links of a node; clients still reach it
    Isolate {
        /// Node ID, or `leader`
        node: Target,
    },
    /// Delay the messages between nodes
    Delay {
        /// Milliseconds in each direction; 0 ends the delay
        #[arg(value_parser = clap::value_parser!(u32).range(..=i64::from(MAX_DELAY_MS)))]
        ms: u32,
        /// `A-B` or `'A>B'`, as for `cut` [default: all links]
        #[arg(value_name = "A-B")]
        links: Option<Selection>,
    },
    /// Restore links: end their cuts and delays
    Heal {
        /// `A-B` or `'A>B'`, as for `cut` [default: all links]
        #[arg(value_name = "A-B")]
        links: Option<Selection>,
    },
    /// Start a new node, which joins and becomes a voter
    Add,
    /// Remove a node from the cluster, stop it and delete its data
    Remove {
        /// Node ID
        id: u64,
    },
}

/// The options of `cargo xtask cluster up`.
#[derive(clap::Args, Default, PartialEq)]
struct UpOptions {
    /// Number of nodes [default: 3, or that of the existing cluster]
    #[arg(short, long, value_parser = clap::value_parser!(u64).range(1..=u64::from(formation::MAX_NODES)))]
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
            bail!("-n, --release, --programs, --detach and --tls are flags of `up`, and follow it")
        }
        Some(Action::Up(options)) => front::up(&folder, options),
        Some(Action::Status) => command::status(&folder),
        Some(Action::Kill { node }) => command::kill(&folder, *node),
        Some(Action::Restart { id }) => command::ask_node(&folder, Request::Restart { id: *id }),
        Some(Action::Pause { id }) => command::ask_node(&folder, Request::Pause { id: *id }),
        Some(Action::Resume { id }) => command::ask_node(&folder, Request::Resume { id: *id }),
        Some(Action::Down) => command::ask_node(&folder, Request::Down),
        Some(Action::Rm) => command::remove(&folder),
        Some(Action::Cut { cut }) => command::ask_node(&folder, Request::Cut { cut: cut.clone() }),
        Some(Action::Isolate { node }) => command::isolate(&folder, *node),
        Some(Action::Delay { ms, links }) => {
            command::ask_node(&folder, Request::Delay { ms: *ms, links: links.clone() })
        }
        Some(Action::Heal { links }) => command::ask_node(&folder, Request::Heal { links: links.clone() }),
        Some(Action::Add) => command::ask_node(&folder, Request::Add),
        Some(Action::Remove { id }) => command::ask_node(&folder, Request::Remove { id: *id }),
    }
}
