//! Which requests are audited, and their words in the log.

use std::fmt;

use kv_store::api::{BackupPart, MemberChange};
use kv_store::protocol::{AnyWrite, ApiCall, LogRequest, UserCall};

use super::parts;

/// An audited request. Writes are formatted only when their result is known, since their words may take megabytes.
#[derive(Debug)]
pub(super) enum Description {
    Write(AnyWrite),
    /// A request that writes no key.
    Other(String),
}

impl Description {
    /// Returns `None` for a request that is not audited.
    pub(super) fn of(call: &ApiCall) -> Option<Self> {
        match call {
            // A renewal changes no key, and would drown the rest.
            ApiCall::Write { envelope, .. } if envelope.write.is_renewal() => None,
            ApiCall::Write { envelope, .. } => Some(Self::Write(envelope.write.clone())),
            ApiCall::Users(call) => match call {
                UserCall::Password(user, _) => Self::other(format_args!("op=login name={user:?} by=password")),
                UserCall::Token(user, _) => Self::other(format_args!("op=login name={user:?} by=token")),
                UserCall::Change(_, change) => Self::other(change),
                UserCall::Status | UserCall::List => None,
            },
            ApiCall::TransferLeadership(None) => Self::other("op=leader_transfer"),
            ApiCall::TransferLeadership(Some(id)) => Self::other(format_args!("op=leader_transfer id={id}")),
            ApiCall::ChangeMembers(change, _) => match change {
                MemberChange::Add { id, address, .. } => {
                    Self::other(format_args!("op=member_add id={id} peer_address={address:?}"))
                }
                MemberChange::Promote { id } => Self::other(format_args!("op=member_promote id={id}")),
                MemberChange::Remove { id } => Self::other(format_args!("op=member_remove id={id}")),
            },
            ApiCall::Backup(BackupPart::Begin { .. } | BackupPart::First { .. }) => Self::other("op=backup"),
            // An archiver asks for the end of the log when it starts.
            ApiCall::CopyLog(LogRequest { after: None, .. }) => Self::other("op=archive"),
            ApiCall::Transfer { first, .. } => Self::of(first),
            ApiCall::Backup(BackupPart::Next(_))
            | ApiCall::CopyLog(_)
            | ApiCall::EndTransfer(_)
            | ApiCall::Credit(_)
            | ApiCall::Read(..)
            | ApiCall::ReadAt(..)
            | ApiCall::ListAnnex(..)
            | ApiCall::Watch { .. }
            | ApiCall::Unwatch(_)
            | ApiCall::Progress
            | ApiCall::Inquiry(_)
            | ApiCall::Status(_)
            | ApiCall::Events(_)
            | ApiCall::StateHash(_)
            | ApiCall::Members(_) => None,
        }
    }

    fn other(words: impl fmt::Display) -> Option<Self> {
        Some(Self::Other(parts::beginning(&words, parts::MAX_PART_BYTES)))
    }

    /// Whether the request changes keys or leases.
    pub(super) const fn writes_store(&self) -> bool {
        matches!(self, Self::Write(_))
    }
}

impl fmt::Display for Description {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Write(write) => write.audit_words().fmt(f),
            Self::Other(words) => f.write_str(words),
        }
    }
}
