//! The table of commands. Each folder is a group of `help`, and each file holds a few related commands, from their rows to
//! their output. The commands about `raftctl` itself are beside the folders.
//!
//! To add a command, write three things in one of these files, or in a new one that `GROUPS` lists;
//! `revisions/compact.rs` is the shortest example:
//!
//! 1. a row in `COMMANDS`, from which parsing, help, completion and the command reference are derived,
//! 2. a type for its arguments that implements [`Command`](crate::spec::Command), and
//! 3. a type for its result that implements [`Report`](crate::output::Report).
//!
//! A command sends the plain form of a request whenever that form can express it, because mini-raftd knows no other.

/// Start here: `get`, `set`, `scan`, `del` and `txn`.
pub(crate) mod keys {
    pub(super) mod edit;
    pub(crate) mod get;
    pub(crate) mod kv;
    pub(crate) mod range;
    pub(crate) mod txn;
}

pub(crate) mod coordination {
    pub(crate) mod lease;
    pub(crate) mod lock;
    pub(crate) mod watch;
}

mod revisions {
    pub(super) mod compact;
    pub(super) mod history;
}

pub(crate) mod inspection {
    pub(crate) mod bench;
    pub(super) mod clients;
    pub(super) mod du;
    mod feed;
    pub(crate) mod hash;
    pub(crate) mod health;
    pub(super) mod log;
    pub(super) mod record;
    mod replication;
    pub(crate) mod status;
    pub(crate) mod top;
}

pub(crate) mod admin {
    pub(crate) mod member;
    pub(super) mod user;
}

/// The data movers, which are a third of this crate.
mod movers;

pub(crate) mod completions;
pub(crate) mod help;
pub(crate) mod repl;

use self::admin::{member, user};
use self::coordination::{lease, lock, watch};
use self::inspection::{bench, clients, du, hash, health, log, record, status, top};
use self::keys::{edit, get, kv, range, txn};
use self::movers::{backup, export, import, revert};
use self::revisions::{compact, history};
use crate::spec::Spec;

/// The commands that `help` lists under one heading.
pub(crate) struct Group {
    pub(crate) heading: &'static str,
    /// The rows of each of its files.
    pub(crate) files: &'static [&'static [Spec]],
}

impl Group {
    fn commands(&self) -> impl Iterator<Item = &'static Spec> {
        self.files.iter().copied().flatten()
    }
}

/// All commands, in the order of `help`.
pub(crate) const GROUPS: &[Group] = &[
    Group {
        heading: "Keys",
        files: &[kv::COMMANDS, get::COMMANDS, edit::COMMANDS, kv::UPDATES, range::COMMANDS, txn::COMMANDS],
    },
    Group { heading: "Watches, leases and locks", files: &[watch::COMMANDS, lease::COMMANDS, lock::COMMANDS] },
    Group { heading: "History", files: &[history::COMMANDS, revert::COMMANDS, compact::COMMANDS] },
    Group {
        heading: "Inspecting the cluster",
        files: &[
            status::COMMANDS,
            log::COMMANDS,
            health::COMMANDS,
            hash::COMMANDS,
            top::COMMANDS,
            du::COMMANDS,
            clients::COMMANDS,
            record::COMMANDS,
            bench::COMMANDS,
        ],
    },
    Group { heading: "Members and users", files: &[member::COMMANDS, user::COMMANDS] },
    Group { heading: "Backups and copies", files: &[backup::COMMANDS, export::COMMANDS, import::COMMANDS] },
    Group { heading: "Help and the REPL", files: &[help::COMMANDS, completions::COMMANDS, repl::COMMANDS] },
];

pub(crate) fn all() -> impl Iterator<Item = &'static Spec> {
    GROUPS.iter().flat_map(Group::commands)
}

/// Returns the command with this name or alias, in any letter case.
pub(crate) fn find(name: &str) -> Option<&'static Spec> {
    // It is no alias, as those are completed in shells, where it is a pattern.
    let name = if name == "?" { "help" } else { name };
    all().find(|spec| [spec.name].iter().chain(spec.aliases).any(|known| known.eq_ignore_ascii_case(name)))
}
