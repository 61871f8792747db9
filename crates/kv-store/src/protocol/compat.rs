//! The decoded entries of the releases, one type for each version. They are views of [`LogEntry`], for the programs that name them.

use bytes::Bytes;

use super::entry::{MAINTENANCE_VERSION, SENDER_VERSION};
use super::envelope::{WRITE_VERSION, decode_whole};
use super::{AnyEnvelope, AnyWrite, EnvelopeError, LogEntry, Principal, SessionHeader};
use crate::model::{Change, ClusterCommand, Identity, PasswordHash, Write};
use crate::v1::Command;

/// A command with its session and its principal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Envelope {
    /// The session, and which request of it this is.
    pub session: SessionHeader,
    /// The client's name.
    pub principal: Principal,
    /// The command.
    pub command: Command,
}

impl Envelope {
    /// The bytes of the envelope, on the wire and in the log.
    pub fn encode(&self) -> Bytes {
        self.session.seal(&self.principal, &self.command)
    }

    /// Reads an envelope. Nothing is copied: key, value and principal share the memory of `bytes`.
    ///
    /// # Errors
    /// Whatever the bytes, an [`EnvelopeError`] and never a panic.
    pub fn decode(bytes: &Bytes) -> Result<Self, EnvelopeError> {
        match AnyEnvelope::decode(bytes, bytes).map(Action::of) {
            Ok(Action::Write(envelope)) => Ok(envelope),
            Err(error) if !bytes.starts_with(&[WRITE_VERSION]) => Err(error),
            Ok(_) | Err(_) => Err(EnvelopeError::UnknownVersion { found: WRITE_VERSION }),
        }
    }
}

/// A [`Write`] with its session and principal: version 4 of [`Envelope`](crate::Envelope), with the same header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpEnvelope {
    /// The session, and which request of it this is.
    pub session: SessionHeader,
    /// The client's name.
    pub principal: Principal,
    /// The change.
    pub write: Write,
}

impl OpEnvelope {
    /// Its bytes, on the wire and in the log.
    pub fn encode(&self) -> Bytes {
        self.write.seal(&self.session, &self.principal)
    }

    /// Reads an envelope; `None` if it has another version.
    pub fn decode(bytes: &Bytes) -> Option<Result<Self, EnvelopeError>> {
        match AnyEnvelope::decode(bytes, bytes).map(Action::of) {
            Ok(Action::Op(envelope)) => Some(Ok(envelope)),
            Err(error) if bytes.starts_with(&[WRITE_VERSION]) => Some(Err(error)),
            Ok(_) | Err(_) => None,
        }
    }
}

/// A decoded command entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Entry {
    /// Of a client.
    Client(Envelope),
    /// Of the leader.
    Cluster(ClusterCommand),
}

impl Entry {
    /// Reads an entry, as [`Envelope::decode`] does.
    ///
    /// # Errors
    /// Whatever the bytes, an [`EnvelopeError`] and never a panic.
    pub fn decode(bytes: &Bytes) -> Result<Self, EnvelopeError> {
        match bytes.strip_prefix(&[MAINTENANCE_VERSION]) {
            Some(command) => decode_whole(command).map(Self::Cluster),
            None => Envelope::decode(bytes).map(Self::Client),
        }
    }
}

/// An entry with its sender.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Attributed {
    /// The sender.
    pub identity: Identity,
    /// What it requests.
    pub action: Action,
}

/// What an [`Attributed`] entry requests.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Action {
    /// A command.
    Write(Envelope),
    /// A change of users or roles, applied once like a command.
    Change(SessionHeader, Box<Change<PasswordHash>>),
    /// Enables users with this password for root, unless they were ever enabled.
    Initialize(PasswordHash),
    /// An operation.
    Op(OpEnvelope),
}

impl Action {
    fn of(AnyEnvelope { session, principal, write }: AnyEnvelope) -> Self {
        match write {
            AnyWrite::Model(write) => Self::Op(OpEnvelope { session, principal, write }),
            AnyWrite::V1(command) => Self::Write(Envelope { session, principal, command }),
        }
    }
}

impl Attributed {
    /// An action of this sender.
    pub const fn new(identity: Identity, action: Action) -> Self {
        Self { identity, action }
    }

    /// The bytes of the entry.
    pub fn encode(&self) -> Bytes {
        let sender = self.identity;
        match self.action.clone() {
            Action::Write(envelope) => sender.attribute(&envelope.encode()),
            Action::Op(envelope) => sender.attribute(&envelope.encode()),
            Action::Change(session, change) => LogEntry::ChangeUsers { sender, session, change }.encode(),
            Action::Initialize(hash) => LogEntry::InitialRoot { sender, hash }.encode(),
        }
    }

    /// Reads an entry; `None` if it has another version. Nothing of a write is copied.
    pub fn decode(entry: &Bytes) -> Option<Result<Self, EnvelopeError>> {
        let (identity, action) = match LogEntry::decode(entry) {
            Ok(LogEntry::Write { sender, envelope }) => (sender?, Action::of(envelope)),
            Ok(LogEntry::ChangeUsers { sender, session, change }) => (sender, Action::Change(session, change)),
            Ok(LogEntry::InitialRoot { sender, hash }) => (sender, Action::Initialize(hash)),
            Ok(LogEntry::Maintenance(_) | LogEntry::Roster(_)) => return None,
            Err(error) => return entry.starts_with(&[SENDER_VERSION]).then_some(Err(error)),
        };
        Some(Ok(Self { identity, action }))
    }

    /// Whether an entry may change users or roles. Reads only its first bytes.
    pub fn may_change_auth(entry: &[u8]) -> bool {
        LogEntry::may_change_users(entry)
    }
}
