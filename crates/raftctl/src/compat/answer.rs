//! The released enum of results, and its conversion to the reports that render it.

use std::io::{self, Write};

use kv_client::{Leadership, LeaseId, LeaseInfo, Members};
use serde::{Serialize, Serializer};

use super::failure::{Exit, Failure};
use crate::commands::admin::member::Membership;
use crate::commands::coordination::lease::LeaseReport;
pub use crate::commands::coordination::watch::Event;
use crate::commands::coordination::watch::Watching;
use crate::commands::copies::backup::BackedUp;
use crate::commands::help::HelpText;
pub use crate::commands::inspection::bench::Measured;
use crate::commands::inspection::hash::Compared;
pub use crate::commands::inspection::hash::Hashes;
pub use crate::commands::inspection::status::{Node, NodeState, Status};
use crate::commands::inspection::status::{StatusReport, node_object};
pub use crate::commands::keys::kv::Value;
use crate::commands::keys::kv::{Got, Incremented, Swapped, Written};
use crate::commands::keys::range::{Deleted, Scanned};
pub use crate::commands::keys::range::{Entry, Page};
use crate::commands::keys::txn::{self, Transacted};
use crate::output::json::{self, Json, json};
use crate::output::{Finished, Outcome, Output, Report};

/// The answer to a command.
#[derive(Clone, Debug, PartialEq)]
pub enum Answer {
    /// `get`
    Get {
        /// The requested key.
        key: Vec<u8>,
        /// Its value, if it exists.
        found: Option<Value>,
        /// The revision of the read.
        revision: u64,
        /// Whether only the raw value is to be printed.
        raw: bool,
    },
    /// `set`
    Set {
        /// `false` if the key exists and the write was `--if-absent`.
        set: bool,
        /// The revision after it.
        revision: u64,
    },
    /// `del`
    Deleted {
        /// How many keys were deleted.
        deleted: u64,
        /// The revision after it.
        revision: u64,
    },
    /// `cas`
    Swapped {
        /// Whether the value was the expected one, and was replaced.
        swapped: bool,
        /// The revision after it.
        revision: u64,
    },
    /// `incr`
    Incremented {
        /// The new value.
        value: i64,
        /// The revision after it.
        revision: u64,
    },
    /// `scan`
    Scanned(Page),
    /// `txn`
    Transacted {
        /// Whether the conditions held.
        succeeded: bool,
        /// The results of the operations, in order.
        results: Vec<Step>,
        /// The revision after it.
        revision: u64,
    },
    /// The first line of `watch`.
    Watching {
        /// The revision of the store when the watch began.
        revision: u64,
    },
    /// A further line of `watch`.
    Event(Event),
    /// A command ended successfully, and its answers are already written.
    Told,
    /// `lease grant`, `lease keep-alive`
    Leased {
        /// The lease.
        id: LeaseId,
        /// The time until it expires, in milliseconds.
        ttl_ms: u64,
        /// The store's revision.
        revision: u64,
    },
    /// `lease revoke`
    Revoked {
        /// The lease.
        id: LeaseId,
        /// How many keys were deleted.
        deleted: u64,
        /// The revision after it.
        revision: u64,
    },
    /// `lease list`
    Leases {
        /// By ID.
        leases: Vec<LeaseInfo>,
        /// The revision of the read.
        revision: u64,
    },
    /// `status`
    Status(Status),
    /// `leader`
    Leader {
        /// The ID of the leader.
        leader: u64,
        /// Its term.
        term: u64,
    },
    /// `member`
    Members(Members),
    /// `hash`
    Hashes(Hashes),
    /// `backup`
    BackedUp {
        /// The file.
        file: String,
        /// The revision of the state in it.
        revision: u64,
        /// Its size in bytes.
        bytes: u64,
    },
    /// `bench`
    Bench(Measured),
    /// `help`
    Help(String),
}

/// The result of one operation of a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// `get`
    Get {
        /// The requested key.
        key: Vec<u8>,
        /// Its value, if it exists.
        found: Option<Value>,
    },
    /// `set`
    Set,
    /// `del`
    Deleted {
        /// How many keys were deleted.
        deleted: u64,
        /// Whether keys with the prefix remain: a transaction deletes a limited number.
        more: bool,
    },
    /// `scan`
    Scanned {
        /// The keys, in order.
        items: Vec<Entry>,
        /// The first key that was left out, if any.
        next: Option<Vec<u8>>,
    },
}

impl Answer {
    /// The exit code of a command that ends with this answer.
    #[must_use]
    pub const fn exit(&self) -> Exit {
        let is_negative = matches!(
            self,
            Self::Get { found: None, .. }
                | Self::Set { set: false, .. }
                | Self::Deleted { deleted: 0, .. }
                | Self::Swapped { swapped: false, .. }
                | Self::Transacted { succeeded: false, .. }
                | Self::Hashes(Hashes { equal: false, .. })
        );
        if is_negative { Exit::NEGATIVE } else { Exit::DONE }
    }
}

impl Answer {
    pub(super) fn into_report(self) -> Box<dyn Report> {
        match self {
            Self::Get { key, found, revision, raw } => Box::new(Got { key, found, expiry: None, revision, raw }),
            Self::Set { set, revision } => Box::new(Written { op: "set", set, needs_key: false, revision }),
            Self::Deleted { deleted, revision } => Box::new(Deleted { deleted, revision }),
            Self::Swapped { swapped, revision } => Box::new(Swapped { swapped, revision }),
            Self::Incremented { value, revision } => Box::new(Incremented { value, revision }),
            Self::Scanned(page) => Box::new(Scanned { page, expiries: Vec::new() }),
            Self::Transacted { succeeded, results, revision } => Box::new(Transacted {
                succeeded,
                results: results.into_iter().map(Step::into_step).collect(),
                revision,
            }),
            Self::Watching { revision } => Box::new(Watching { revision }),
            Self::Event(event) => Box::new(event),
            Self::Told => Box::new(Finished),
            Self::Leased { id, ttl_ms, revision } => Box::new(LeaseReport::Alive { id, ttl_ms, revision }),
            Self::Revoked { id, deleted, revision } => Box::new(LeaseReport::Revoked { id, deleted, revision }),
            Self::Leases { leases, revision } => Box::new(LeaseReport::Listed { leases, keys: Vec::new(), revision }),
            Self::Status(status) => Box::new(StatusReport::from(status)),
            Self::Leader { leader, term } => Box::new(Leadership { leader, term }),
            Self::Members(members) => Box::new(Membership { members, addresses: Vec::new() }),
            Self::Hashes(all) => Box::new(Compared { all, redis: None, not_covered: Vec::new() }),
            Self::BackedUp { file, revision, bytes } => {
                Box::new(BackedUp { file, revision: Some(revision), bytes, index: None, redis: None })
            }
            Self::Bench(measured) => Box::new(measured),
            Self::Help(text) => Box::new(HelpText(text)),
        }
    }

    fn json(&self) -> Json {
        if *self == Self::Told { json!({"ok": true, "op": "watch"}) } else { self.clone().into_report().json() }
    }
}

impl Step {
    fn into_step(self) -> txn::Step {
        match self {
            Self::Get { key, found } => txn::Step::Get { key, found },
            Self::Set => txn::Step::Set,
            Self::Deleted { deleted, more } => txn::Step::Deleted { deleted, more },
            Self::Scanned { items, next } => txn::Step::Scanned { items, next, is_cut: false },
        }
    }
}

/// Returns the line of JSON for an answer or a failure, without its newline.
#[must_use]
pub fn json_line(result: &Result<Answer, Failure>) -> String {
    match result {
        Ok(answer) => answer.json().to_string(),
        Err(failure) => json::error(&failure.clone().into_error()).to_string(),
    }
}

pub(super) fn outcome(result: Result<Answer, Failure>) -> Outcome {
    result.map(Answer::into_report).map_err(Failure::into_error)
}

#[doc(hidden)]
impl<Out: Write, Notes: Write> Output<Out, Notes> {
    /// Writes and flushes one answer, and returns its exit code.
    ///
    /// # Errors
    /// If it cannot be written; [`io::ErrorKind::BrokenPipe`] if the reader is gone.
    pub fn write(&mut self, result: &Result<Answer, Failure>) -> io::Result<Exit> {
        self.write_outcome(&outcome(result.clone()))
    }
}

macro_rules! serialize {
    ($($type:ty => $object:expr;)*) => { $(
        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                $object(self).serialize(serializer)
            }
        }
    )* };
}

serialize! {
    Answer => Answer::json;
    Node => node_object;
    Step => |step: &Step| step.clone().into_step().json();
    Entry => |entry: &Entry| entry.json(None);
}
