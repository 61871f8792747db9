//! The released enum of commands, and its conversion from a parsed command.

use std::path::PathBuf;
use std::time::Duration;

use kv_client::{Keys, LeaseChoice, LeaseId, MemberChange, Transaction, WatchRequest};

use super::failure::{Failure, FailureKind};
use crate::commands::admin::member::{Member, TransferLeadership};
use crate::commands::completions::Completions;
pub use crate::commands::completions::Shell;
use crate::commands::coordination::lease::Lease;
use crate::commands::coordination::watch::Watch;
use crate::commands::copies::backup::Backup;
use crate::commands::help::Help;
use crate::commands::inspection::bench::Plan;
use crate::commands::inspection::hash::CompareHashes;
use crate::commands::inspection::health::CheckHealth;
use crate::commands::inspection::status::ShowStatus;
use crate::commands::inspection::top::Top;
pub use crate::commands::keys::kv::ValueSource;
use crate::commands::keys::kv::{CompareAndSwap, Get, Increment, RAW_RUNS_ALONE, STANDARD_INPUT_RUNS_ALONE, Set};
use crate::commands::keys::range::{Delete, Scan};
use crate::commands::keys::txn::Transact;
pub use crate::commands::repl::ShellCommand;
use crate::spec::{self, Invocation};

/// A valid command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// `get KEY`
    Get {
        /// The key.
        key: Vec<u8>,
        /// The revision to read at; `None` for the current one.
        revision: Option<u64>,
        /// Whether to print only the raw value.
        raw: bool,
    },
    /// `set KEY VALUE`
    Set {
        /// The key.
        key: Vec<u8>,
        /// Its new value.
        value: ValueSource,
        /// Whether to write only if the key does not exist.
        if_absent: bool,
        /// The lease that the key is attached to.
        lease: Option<LeaseChoice>,
    },
    /// `del KEY`
    Delete {
        /// The key.
        key: Vec<u8>,
    },
    /// `del --prefix P`
    DeletePrefix {
        /// The prefix of the keys.
        prefix: Vec<u8>,
    },
    /// `cas KEY EXPECTED NEW`
    CompareAndSwap {
        /// The key.
        key: Vec<u8>,
        /// The value that is replaced.
        expected: Vec<u8>,
        /// The new value.
        new: Vec<u8>,
    },
    /// `incr KEY [BY]`
    Increment {
        /// The key.
        key: Vec<u8>,
        /// The number to add.
        by: i64,
    },
    /// `scan [PREFIX]`
    Scan {
        /// The prefix of the keys.
        prefix: Vec<u8>,
        /// The first key, inclusive.
        from: Option<Vec<u8>>,
        /// The maximum number of keys.
        limit: u32,
        /// Whether to leave the values out.
        keys_only: bool,
        /// The revision to read at; `None` for the current one.
        revision: Option<u64>,
    },
    /// `txn TEXT`
    Transact(Transaction),
    /// `watch KEY`, `watch --prefix P`
    Watch {
        /// The keys to watch, and the first revision.
        request: WatchRequest,
        /// The number of events after which it ends.
        count: Option<u64>,
    },
    /// `lease grant TTL`
    GrantLease {
        /// The time until it expires unless kept alive.
        ttl: Duration,
    },
    /// `lease keep-alive ID`
    KeepAlive {
        /// The lease.
        id: LeaseId,
    },
    /// `lease revoke ID`
    RevokeLease {
        /// The lease.
        id: LeaseId,
    },
    /// `lease list`
    Leases,
    /// `status`
    Status,
    /// `leader transfer [ID]`
    TransferLeadership {
        /// The new leader; `None` for the most up-to-date follower.
        to: Option<u64>,
    },
    /// `member list`
    Members,
    /// `member add`, `member promote`, `member remove`
    ChangeMembers {
        /// The change.
        change: MemberChange,
    },
    /// `hash [--rev R]`
    Hash {
        /// The revision to compare at; `None` for the current one.
        revision: Option<u64>,
    },
    /// `backup FILE`
    Backup {
        /// The file to create.
        file: PathBuf,
    },
    /// `bench`
    Bench(Plan),
    /// `help [COMMAND]`
    Help {
        /// The command to explain, or all.
        topic: Option<String>,
    },
    /// `completions SHELL`
    Completions {
        /// The shell that reads the script.
        shell: Shell,
    },
    /// A command of the REPL alone.
    Shell(ShellCommand),
}

impl Command {
    /// Its name: the `"op"` of its answer.
    #[must_use]
    pub const fn op(&self) -> &'static str {
        match self {
            Self::Get { .. } => "get",
            Self::Set { .. } => "set",
            Self::Delete { .. } | Self::DeletePrefix { .. } => "del",
            Self::CompareAndSwap { .. } => "cas",
            Self::Increment { .. } => "incr",
            Self::Scan { .. } => "scan",
            Self::Transact(_) => "txn",
            Self::Watch { .. } => "watch",
            Self::GrantLease { .. } | Self::KeepAlive { .. } | Self::RevokeLease { .. } | Self::Leases => "lease",
            Self::Status => "status",
            Self::TransferLeadership { .. } => "leader",
            Self::Members | Self::ChangeMembers { .. } => "member",
            Self::Hash { .. } => "hash",
            Self::Backup { .. } => "backup",
            Self::Bench(_) => "bench",
            Self::Help { .. } => "help",
            Self::Completions { .. } => "completions",
            Self::Shell(ShellCommand::Exit) => "exit",
            Self::Shell(ShellCommand::Timing { .. }) => "timing",
            Self::Shell(ShellCommand::Unwatch) => "unwatch",
        }
    }

    /// Whether its failures have the field `maybe_applied`.
    #[must_use]
    pub const fn writes(&self) -> bool {
        matches!(
            self,
            Self::Set { .. }
                | Self::Delete { .. }
                | Self::DeletePrefix { .. }
                | Self::CompareAndSwap { .. }
                | Self::Increment { .. }
                | Self::Transact(_)
                | Self::GrantLease { .. }
                | Self::KeepAlive { .. }
                | Self::RevokeLease { .. }
                | Self::Leases
                | Self::TransferLeadership { .. }
                | Self::Members
                | Self::ChangeMembers { .. }
        )
    }

    /// Why it is not allowed in a script or the REPL, if it is not: there, standard input and output carry the commands and
    /// their answers.
    #[must_use]
    pub const fn one_shot_only(&self) -> Option<&'static str> {
        if matches!(self, Self::Set { value: ValueSource::StandardInput, .. }) {
            Some(STANDARD_INPUT_RUNS_ALONE)
        } else if matches!(self, Self::Get { raw: true, .. }) {
            Some(RAW_RUNS_ALONE)
        } else {
            None
        }
    }
}

impl Command {
    /// Converts to the nearest released command, if there is one.
    pub(super) fn of(invocation: &Invocation) -> Result<Self, Failure> {
        Self::on_keys(invocation).or_else(|| Self::other(invocation)).ok_or_else(|| {
            let message = "only `raftctl::run` executes this command; programs can use `kv_client::Client`";
            Failure::unsent(invocation.spec.name, invocation.spec.writes, FailureKind::Usage, message)
        })
    }

    fn on_keys(invocation: &Invocation) -> Option<Self> {
        Some(if let Some(Get { key, revision, raw }) = cloned(invocation) {
            Self::Get { key, revision, raw }
        } else if let Some(Set { key, value, if_absent, lease, keeps_lease: false }) = cloned(invocation) {
            Self::Set { key, value, if_absent, lease }
        } else if let Some(CompareAndSwap { key, expected, new }) = cloned(invocation) {
            Self::CompareAndSwap { key, expected, new }
        } else if let Some(Increment { key, by }) = cloned(invocation) {
            Self::Increment { key, by }
        } else if let Some(Delete { keys: Keys::Key(key) }) = cloned(invocation) {
            Self::Delete { key: key.into() }
        } else if let Some(Delete { keys: Keys::Prefix(prefix) }) = cloned(invocation) {
            Self::DeletePrefix { prefix: prefix.into() }
        } else if let Some(Scan { prefix, from, to: None, limit, keys_only, revision }) = cloned(invocation) {
            Self::Scan { prefix, from, limit: limit.unwrap_or(u32::MAX), keys_only, revision }
        } else if let Some(transact) = invocation.downcast::<Transact>() {
            Self::Transact(transact.txn.to_v1()?)
        } else if let Some(watch) = invocation.downcast::<Watch>() {
            Self::Watch { request: watch.first_form()?, count: watch.count }
        } else {
            match *invocation.downcast()? {
                Lease::Grant { ttl, id: None } => Self::GrantLease { ttl },
                Lease::KeepAlive(id) => Self::KeepAlive { id },
                Lease::Revoke(id) => Self::RevokeLease { id },
                Lease::List => Self::Leases,
                Lease::Grant { id: Some(_), .. } | Lease::Show { .. } => return None,
            }
        })
    }

    fn other(invocation: &Invocation) -> Option<Self> {
        Some(if invocation.downcast::<ShowStatus>().is_some() || invocation.downcast::<Top>().is_some() {
            Self::Status
        } else if let Some(CheckHealth { without: None }) = invocation.downcast() {
            Self::Scan { prefix: Vec::new(), from: None, limit: 1, keys_only: true, revision: None }
        } else if let Some(&CompareHashes { revision }) = invocation.downcast() {
            Self::Hash { revision }
        } else if let Some(&TransferLeadership { to }) = invocation.downcast() {
            Self::TransferLeadership { to }
        } else if let Some(Member::List) = invocation.downcast() {
            Self::Members
        } else if let Some(Member::Change(change)) = invocation.downcast() {
            Self::ChangeMembers { change: change.clone() }
        } else if let Some(Backup { file }) = invocation.downcast() {
            Self::Backup { file: file.clone().unwrap_or_else(|| "-".into()) }
        } else if let Some(plan) = cloned(invocation) {
            Self::Bench(plan)
        } else if let Some(Help { topic }) = invocation.downcast() {
            Self::Help { topic: topic.clone() }
        } else if let Some(&Completions(shell)) = invocation.downcast() {
            Self::Completions { shell }
        } else {
            Self::Shell(cloned(invocation)?)
        })
    }
}

fn cloned<C: spec::Command + Clone>(invocation: &Invocation) -> Option<C> {
    invocation.downcast().cloned()
}
