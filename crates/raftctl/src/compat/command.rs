//! A parsed command, from the process's arguments, a script or the REPL.

use std::path::PathBuf;
use std::time::Duration;

use kv_client::{LeaseChoice, LeaseId, MemberChange, Transaction, WatchRequest};

use crate::bench::Plan;

/// Why `set KEY -` runs only as a single command.
pub(crate) const READS_STANDARD_INPUT: &str =
    "`set KEY -` reads standard input, which carries the commands here; run `raftctl set KEY -` on its own";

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

/// A command that controls the REPL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShellCommand {
    /// `exit`
    Exit,
    /// `timing on|off`
    Timing {
        /// Whether to print how long each command took.
        on: bool,
    },
    /// `unwatch`
    Unwatch,
}

/// The source of the value of a `set`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ValueSource {
    /// The command line.
    Given(Vec<u8>),
    /// Standard input, to its end: `set KEY -`.
    StandardInput,
}

/// A shell that can complete commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shell {
    /// GNU bash.
    Bash,
    /// zsh.
    Zsh,
    /// fish.
    Fish,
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
            Some(READS_STANDARD_INPUT)
        } else if matches!(self, Self::Get { raw: true, .. }) {
            Some("--raw prints no newline before the next result; run `raftctl get KEY --raw` on its own")
        } else {
            None
        }
    }
}
