//! The entries of the log. [`LogEntry::decode`] is their only decoder, and their first byte says what follows:
//!
//! | first byte | what follows |
//! |---|---|
//! | 1, 4 | the rest of a client's envelope (`envelope`) |
//! | 2 | a [`ClusterCommand`] in postcard; it has no session, and is never retried |
//! | 3 | the sender, as two varints: the ID of the user, and the number of the password that it gave or 0. Then an action |
//! | 5 | a [`RosterChange`] that a node proposes, in postcard; it has no session either |
//! | 64 and above | never an entry of the store: these are left to the rest of a larger state machine |
//!
//! | first byte of an action | what follows |
//! |---|---|
//! | 1, 4 | the rest of a client's envelope, unchanged |
//! | 2 | the session and a change of users or roles, in postcard |
//! | 3 | the hash of root's initial password, in postcard |
//!
//! A server accepts only envelopes from clients, and adds the sender itself. So a client cannot claim an identity.

use bytes::Bytes;

use super::envelope::decode_whole;
use super::{AnyEnvelope, EnvelopeError, SessionHeader};
use crate::encoding::encoded;
use crate::model::{ANY_SIZE_LEVEL, AUTH_LEVEL, Change, ClusterCommand, Identity, PasswordHash, RosterChange};

const MAINTENANCE_VERSION: u8 = 2;
pub(super) const SENDER_VERSION: u8 = 3;
const ROSTER_VERSION: u8 = 5;

const CHANGE: u8 = 2;
const INITIAL_ROOT: u8 = 3;

/// The version and two varints.
const MAX_PREFIX_BYTES: usize = 21;

/// A decoded entry, of any version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LogEntry {
    /// A client's write.
    Write {
        /// `None` if users were not enabled at the node that proposed it.
        sender: Option<Identity>,
        /// What the client sent.
        envelope: AnyEnvelope,
    },
    /// A change of users or roles, applied once like a write.
    ChangeUsers {
        /// Who requests it.
        sender: Identity,
        /// As in an envelope.
        session: SessionHeader,
        /// The change.
        change: Box<Change<PasswordHash>>,
    },
    /// Enables users with a password for root, unless they were ever enabled.
    InitialRoot {
        /// Who requests it.
        sender: Identity,
        /// The hash of the password.
        hash: PasswordHash,
    },
    /// What the leader proposes for the cluster.
    Maintenance(ClusterCommand),
    /// What a node reports about itself, or as the leader about an order.
    Roster(Box<RosterChange>),
}

impl LogEntry {
    /// Reads an entry. The keys and values of a write share the memory of `bytes`.
    ///
    /// # Errors
    /// Whatever the bytes, an [`EnvelopeError`] and never a panic.
    #[inline(always)]
    pub fn decode(bytes: &Bytes) -> Result<Self, EnvelopeError> {
        let (sender, envelope) = match **bytes {
            [MAINTENANCE_VERSION, ref rest @ ..] => return decode_whole(rest).map(Self::Maintenance),
            [ROSTER_VERSION, ref rest @ ..] => return decode_whole(rest).map(Self::Roster),
            [SENDER_VERSION, ..] => match split_sender(bytes) {
                Some((sender, [CHANGE, rest @ ..])) => {
                    return decode_whole(rest).map(|(session, change)| Self::ChangeUsers { sender, session, change });
                }
                Some((sender, [INITIAL_ROOT, rest @ ..])) => {
                    return decode_whole(rest).map(|hash| Self::InitialRoot { sender, hash });
                }
                Some((sender, envelope)) => (Some(sender), envelope),
                None => return Err(EnvelopeError::Truncated { size_bytes: bytes.len() }),
            },
            ref envelope => (None, envelope),
        };

        Ok(Self::Write { sender, envelope: AnyEnvelope::decode(bytes, envelope)? })
    }

    /// Its bytes.
    pub fn encode(&self) -> Bytes {
        match self {
            Self::Write { sender: None, envelope } => envelope.encode(),
            Self::Write { sender: Some(sender), envelope } => sender.attribute(&envelope.encode()),
            Self::ChangeUsers { sender, session, change } => sender.attribute(&encoded(&(CHANGE, session, change))),
            Self::InitialRoot { sender, hash } => sender.attribute(&encoded(&(INITIAL_ROOT, hash))),
            Self::Maintenance(command) => command.encode(),
            Self::Roster(change) => encoded(&(ROSTER_VERSION, change)),
        }
    }

    /// The feature level from which it can be applied. Below it, a store refuses it as an earlier release would: as unreadable.
    pub(crate) fn level(&self) -> u32 {
        match self {
            Self::Write { sender: None, envelope } => envelope.write.level(),
            Self::Write { sender: Some(_), envelope } => envelope.write.level().max(AUTH_LEVEL),
            Self::ChangeUsers { change, .. } => change.level(),
            Self::InitialRoot { .. } => AUTH_LEVEL,
            Self::Maintenance(
                ClusterCommand::Compact { .. } | ClusterCommand::Expire | ClusterCommand::SetQuota { .. },
            ) => 0,
            Self::Roster(_) => ANY_SIZE_LEVEL,
        }
    }

    /// Whether an entry may change users or roles. Reads only its first bytes.
    pub fn may_change_users(entry: &[u8]) -> bool {
        matches!(split_sender(entry), Some((_, [CHANGE | INITIAL_ROOT, ..])))
    }
}

/// The sender of an entry and the bytes of its action; `None` if it names no sender.
pub(super) fn split_sender(entry: &[u8]) -> Option<(Identity, &[u8])> {
    postcard::take_from_bytes(entry.strip_prefix(&[SENDER_VERSION])?).ok()
}

impl Identity {
    /// Returns the entry for an encoded [`Envelope`](crate::Envelope) of this sender.
    pub fn attribute(self, envelope: &[u8]) -> Bytes {
        let mut prefix = [0; MAX_PREFIX_BYTES];
        let prefix = postcard::to_slice(&(SENDER_VERSION, self), &mut prefix).expect("the longest prefix fits");
        [prefix, envelope].concat().into()
    }
}

impl ClusterCommand {
    /// The bytes of its entry.
    pub fn encode(&self) -> Bytes {
        encoded(&(MAINTENANCE_VERSION, self))
    }
}
