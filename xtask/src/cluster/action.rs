//! The commands that break and mend a running cluster. They work alike in another terminal and at the prompt of its REPL.

use anyhow::{Context, Result, bail};
use clap::Subcommand;
use raftd_local::numbers::{node_id, within};

use super::control::{self, Reply, Request};
use super::folder::Folder;
use super::links::{Link, MAX_DELAY_MS, Selection};
use super::sieve::MessageKind;
use super::{command, view};

/// A command for a running cluster.
#[derive(Subcommand)]
pub(crate) enum Action {
    /// Print the address of the live view, with its controls
    View,
    /// Kill a node with SIGKILL
    Kill {
        /// Node ID, or `leader`
        node: Target,
    },
    /// Stop a node if it is running, and start it on its data
    Restart {
        /// Node ID, or `leader`
        node: Target,
    },
    /// Pause a node with SIGSTOP: it keeps its connections and does not respond
    Pause {
        /// Node ID, or `leader`
        node: Target,
    },
    /// Resume a paused node
    Resume {
        /// Node ID
        #[arg(value_parser = node_id)]
        id: u64,
    },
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
        #[arg(value_parser = delay_ms)]
        ms: u32,
        /// `A-B` or `'A>B'`, as for `cut` [default: all links]
        #[arg(value_name = "A-B")]
        links: Option<Selection>,
    },
    /// Drop a single message: the next one of its kind from one node to another
    Drop {
        /// The kind of message
        message: MessageKind,
        /// `'A>B'` (quoted for the shell) for a message that A sends to B
        #[arg(value_name = "A>B")]
        link: Link,
    },
    /// Restore links: end their cuts and delays, and cancel pending drops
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
        #[arg(value_parser = node_id)]
        id: u64,
    },
}

/// Parses `40` or `40ms`.
fn delay_ms(text: &str) -> Result<u32, String> {
    let number = text.strip_suffix("ms").unwrap_or(text);
    within(0..=MAX_DELAY_MS)(number).map_err(|expected| format!("{expected}, in milliseconds"))
}

/// A node, by ID or by role.
#[derive(Clone, Copy)]
pub(crate) enum Target {
    Id(u64),
    Leader,
}

impl std::str::FromStr for Target {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.eq_ignore_ascii_case("leader") {
            return Ok(Self::Leader);
        }
        node_id(text).map(Self::Id).map_err(|expected| format!("{expected}, or `leader`"))
    }
}

impl Target {
    fn find(self, folder: &Folder) -> Result<u64> {
        match self {
            Self::Id(id) => Ok(id),
            Self::Leader => view::look(&control::report(folder)?)?.leader.context("the cluster has no leader"),
        }
    }
}

impl Action {
    /// Carries out the command, and returns what to tell the user.
    ///
    /// # Errors
    /// If the cluster is not running, or the command fails.
    pub(crate) fn execute(&self, folder: &Folder) -> Result<String> {
        let request = match self {
            Self::View => {
                let address = command::live_view(&control::report(folder)?);
                return address.context("no node is running; start one with `restart 1`");
            }
            Self::Kill { node } => Request::Kill { id: node.find(folder)? },
            Self::Restart { node } => Request::Restart { id: node.find(folder)? },
            Self::Pause { node } => Request::Pause { id: node.find(folder)? },
            Self::Resume { id } => Request::Resume { id: *id },
            Self::Cut { cut } => Request::Cut { cut: cut.clone() },
            Self::Isolate { node } => Request::Cut { cut: Selection::Around(node.find(folder)?) },
            Self::Delay { ms, links } => Request::Delay { ms: *ms, links: links.clone() },
            Self::Drop { message, link } => Request::Drop { message: *message, link: *link },
            Self::Heal { links } => Request::Heal { links: links.clone() },
            Self::Add => Request::Add,
            Self::Remove { id } => Request::Remove { id: *id },
        };
        ask(folder, request)
    }
}

/// Sends a request to the supervisor, and returns what was done.
///
/// # Errors
/// As [`control::ask`].
pub(crate) fn ask(folder: &Folder, request: Request) -> Result<String> {
    match control::ask(folder, request)? {
        Reply::Done { message } | Reply::Added { message, .. } => Ok(message),
        Reply::Status(_) | Reply::Failed { .. } => bail!("unexpected response from the supervisor"),
    }
}
