//! Which requests are audited, and their words in the log.

use std::fmt;

use bytes::Bytes;
use kv_store::api::{BackupPart, MemberChange, RequestBody};
use kv_store::auth::AuthRequest;
use kv_store::ops::{OpEnvelope, Write};
use kv_store::{Command, Envelope, LeaseChoice, Operation};

use super::parts;
use crate::op_text::WriteText;
use crate::quoted::Quoted;

/// An audited request. Writes are formatted only when their result is known, since their words may take megabytes.
#[derive(Debug)]
pub(super) enum Description {
    Command(Command),
    Op(Write),
    /// A request that writes no key.
    Other(String),
}

impl Description {
    /// Returns `None` for a request that is not audited.
    pub(super) fn of(body: &RequestBody, payload: &Bytes) -> Option<Self> {
        match body {
            RequestBody::Write => Self::of_write(payload),
            RequestBody::TransferLeadership { to: None } => Self::other("op=leader_transfer"),
            RequestBody::TransferLeadership { to: Some(id) } => Self::other(format_args!("op=leader_transfer id={id}")),
            RequestBody::ChangeMembers { change } => match change {
                MemberChange::Add { id, address, .. } => {
                    Self::other(format_args!("op=member_add id={id} peer_address={address:?}"))
                }
                MemberChange::Promote { id } => Self::other(format_args!("op=member_promote id={id}")),
                MemberChange::Remove { id } => Self::other(format_args!("op=member_remove id={id}")),
            },
            RequestBody::Backup { part: BackupPart::Begin { .. } | BackupPart::First { .. } } => {
                Self::other("op=backup")
            }
            RequestBody::Backup { part: BackupPart::Next(_) }
            | RequestBody::Read { .. }
            | RequestBody::ReadAt { .. }
            | RequestBody::NodeStatus
            | RequestBody::StateHash { .. }
            | RequestBody::Members
            | RequestBody::Watch { .. }
            | RequestBody::Unwatch { .. } => None,
        }
    }

    fn of_write(payload: &Bytes) -> Option<Self> {
        match AuthRequest::from_payload(payload) {
            Some(Ok(AuthRequest::Password { user, .. })) => {
                Self::other(format_args!("op=login name={user:?} by=password"))
            }
            Some(Ok(AuthRequest::Token { user, .. })) => Self::other(format_args!("op=login name={user:?} by=token")),
            Some(Ok(AuthRequest::Change { change, .. })) => Self::other(change),
            Some(_) => None,
            None => match OpEnvelope::decode(payload) {
                Some(envelope) => Some(Self::Op(envelope.ok()?.write)),
                None => {
                    let command = Envelope::decode(payload).ok()?.command;
                    // A renewal changes no key, and would drown the rest.
                    (!matches!(command, Command::KeepAlive { .. })).then_some(Self::Command(command))
                }
            },
        }
    }

    fn other(words: impl fmt::Display) -> Option<Self> {
        Some(Self::Other(parts::beginning(&words)))
    }

    /// Whether the request changes keys or leases.
    pub(super) const fn writes_store(&self) -> bool {
        matches!(self, Self::Command(_) | Self::Op(_))
    }
}

impl fmt::Display for Description {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Command(command) => write_command(f, command),
            Self::Op(write) => WriteText(write).fmt(f),
            Self::Other(words) => f.write_str(words),
        }
    }
}

fn write_command(f: &mut fmt::Formatter<'_>, command: &Command) -> fmt::Result {
    match command {
        Command::Set { key, .. } => write!(f, "op=set key={}", Quoted(key)),
        Command::SetLeased { key, lease, .. } => match lease {
            LeaseChoice::Granted(id) => write!(f, "op=set key={} lease={id}", Quoted(key)),
            LeaseChoice::Own { ttl_ms } => write!(f, "op=set key={} ttl_ms={ttl_ms}", Quoted(key)),
        },
        Command::Delete { key } => write!(f, "op=del key={}", Quoted(key)),
        Command::DeletePrefix { prefix } => write!(f, "op=del prefix={}", Quoted(prefix)),
        Command::CompareAndSwap { key, .. } => write!(f, "op=cas key={}", Quoted(key)),
        Command::Increment { key, .. } => write!(f, "op=incr key={}", Quoted(key)),
        Command::GrantLease { ttl_ms } => write!(f, "op=lease_grant ttl_ms={ttl_ms}"),
        Command::KeepAlive { id } => write!(f, "op=lease_keep_alive lease={id}"),
        Command::RevokeLease { id } => write!(f, "op=lease_revoke lease={id}"),
        Command::Transact(transaction) => {
            write!(f, "op=txn")?;
            for (branch, operations) in [("then", &transaction.then), ("else", &transaction.otherwise)] {
                operations.iter().try_for_each(|operation| match operation {
                    Operation::Set { key, .. } => write!(f, " {branch}_set={}", Quoted(key)),
                    Operation::Delete { key } => write!(f, " {branch}_del={}", Quoted(key)),
                    Operation::DeletePrefix { prefix } => write!(f, " {branch}_del_prefix={}", Quoted(prefix)),
                    Operation::Get { .. } | Operation::Scan { .. } => Ok(()),
                })?;
            }
            Ok(())
        }
    }
}
