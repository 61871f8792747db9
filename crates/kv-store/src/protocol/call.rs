//! What a client's request really asks for. [`ApiCall::decode`] is the only decoder of requests.

use bytes::Bytes;

use super::envelope::decode_whole;
use super::{
    AnnexListing, AnyEnvelope, AnyRead, AuthRequest, BackupPart, Consistency, EnvelopeError, Inquiry, LogRequest,
    MemberChange, OpRequest, ReadOptions, RequestBody, RequestError, RequestErrorKind, SessionHeader, Token,
    TransferRequest, WatchFormat, auth_request, read_request,
};
use crate::model::{Change, Keys, MAX_KEY_BYTES, Password, Revision, Right, SizeError, SizeLimits};

const EVENTS_MARK: &[u8] = b"\0events";

/// The largest request about users: a permission with two keys, and room to spare.
const MAX_USER_CALL_BYTES: u64 = 16 << 10;

/// The largest request for keys of the annex: a prefix, a cursor, and room to spare.
const MAX_ANNEX_LISTING_BYTES: u64 = 16 << 10;

/// A decoded request, of any version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ApiCall {
    /// Changes the store.
    Write {
        /// The write.
        envelope: AnyEnvelope,
        /// Its bytes, which go to the log unchanged.
        encoded: Bytes,
    },
    /// Reads the store, once the node's state is recent enough.
    Read(AnyRead, Consistency),
    /// Reads the store, once the node has reached this revision.
    ReadAt(AnyRead, Revision),
    /// Lists keys of the annex, once the node's state is recent enough.
    ListAnnex(AnnexListing, Consistency),
    /// Starts a watch.
    Watch {
        /// Whose changes.
        keys: Keys,
        /// The first revision to deliver; `None`: the one after every write acknowledged before.
        from: Option<Revision>,
        /// Whether events include what each key was before.
        previous: bool,
        /// The messages that its client expects.
        format: WatchFormat,
    },
    /// Ends the watch that the request with this ID has started.
    Unwatch(u64),
    /// Returns a revision up to which all watches of the connection have received everything.
    Progress,
    /// Returns what the node knows of itself and its clients.
    Inquiry(Inquiry),
    /// Is about users.
    Users(UserCall),
    /// Returns the node's status.
    Status(ReadOptions),
    /// Returns protocol events. The bytes are a request of `raft-view`.
    Events(Bytes),
    /// Returns the node's state hash, at this revision or at its current one.
    StateHash(Option<Revision>),
    /// Lists the members.
    Members(ReadOptions),
    /// Changes the membership.
    ChangeMembers(MemberChange, ReadOptions),
    /// Transfers the leadership, to this node or to the most up-to-date follower.
    TransferLeadership(Option<u64>),
    /// Returns a piece of a backup.
    Backup(BackupPart),
    /// Returns applied entries of the log.
    CopyLog(LogRequest),
    /// Returns a part of a transfer.
    Transfer {
        /// Which part.
        request: Box<TransferRequest>,
        /// The ordinary call for the first part. It covers all later ones, so its right and its limits apply.
        first: Box<Self>,
    },
    /// Ends the transfer with this ID.
    EndTransfer(u64),
    /// Lets the node push so many more bytes to the connection.
    Credit(u32),
}

/// A decoded [`AuthRequest`]. Unlike that, it can be matched without a catch-all arm.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UserCall {
    /// Logs this user in by a password.
    Password(String, Password),
    /// Logs this user in by a token.
    Token(String, Token),
    /// Returns whether users are enabled, and who asks.
    Status,
    /// Lists users and roles.
    List,
    /// Changes users or roles.
    Change(SessionHeader, Change),
}

impl ApiCall {
    /// Reads a request from the header and the payload of its frame.
    ///
    /// # Errors
    /// The response to a malformed payload.
    #[inline]
    pub fn decode(body: RequestBody, payload: Bytes) -> Result<Self, RequestError> {
        let options = || ReadOptions::from_payload(&payload);
        Ok(match body {
            RequestBody::Write => {
                return Self::of_write(payload).map_err(|error| rejection(RequestErrorKind::Invalid, &error));
            }
            RequestBody::Read { query, consistency } => {
                Self::Read(AnyRead::Plain { query, details: options().details }, consistency)
            }
            RequestBody::ReadAt { query, revision } => Self::ReadAt(AnyRead::PlainAt(query, revision), revision),
            RequestBody::Watch { target, from, previous } => {
                Self::Watch { keys: target.into(), from, previous, format: WatchFormat::Plain }
            }
            RequestBody::Unwatch { id } => Self::Unwatch(id),
            RequestBody::NodeStatus if payload.starts_with(EVENTS_MARK) => Self::Events(payload),
            RequestBody::NodeStatus => Self::Status(options()),
            RequestBody::StateHash { revision } => Self::StateHash(revision),
            RequestBody::Members => Self::Members(options()),
            RequestBody::ChangeMembers { change } => Self::ChangeMembers(change, options()),
            RequestBody::TransferLeadership { to } => Self::TransferLeadership(to),
            RequestBody::Backup { part } => Self::Backup(part),
        })
    }

    #[inline]
    fn of_write(payload: Bytes) -> Result<Self, EnvelopeError> {
        Ok(match *payload {
            [auth_request::MARK, ref rest @ ..] => Self::Users(match decode_whole(rest)? {
                AuthRequest::Password { user, password } => UserCall::Password(user, password),
                AuthRequest::Token { user, token } => UserCall::Token(user, token),
                AuthRequest::Status => UserCall::Status,
                AuthRequest::List => UserCall::List,
                AuthRequest::Change { session, change } => UserCall::Change(session, change),
            }),
            [read_request::MARK, ref rest @ ..] => match OpRequest::decode(&payload, rest)? {
                OpRequest::Read(read, consistency) => match (read.continues_at(), consistency) {
                    (Some(revision), Consistency::Linearizable | Consistency::Lease) => {
                        Self::ReadAt(AnyRead::Model(Box::new(read)), revision)
                    }
                    (_, _) => Self::Read(AnyRead::Model(Box::new(read)), consistency),
                },
                OpRequest::RelayedWatch { keys, from, previous, previews } => {
                    Self::Watch { keys, from, previous, format: WatchFormat::Relayed { previews, progress: true } }
                }
                OpRequest::QuietWatch { keys, from, previous, previews } => {
                    Self::Watch { keys, from, previous, format: WatchFormat::Relayed { previews, progress: false } }
                }
                OpRequest::Watch { keys, from, previous } => {
                    Self::Watch { keys, from, previous, format: WatchFormat::Model }
                }
                OpRequest::ListAnnex(listing, consistency) => Self::ListAnnex(listing, consistency),
                OpRequest::CopyLog(request) => Self::CopyLog(request),
                OpRequest::Transfer(request) => {
                    let first = Box::new(request.first.to_call());
                    Self::Transfer { request, first }
                }
                OpRequest::EndTransfer(id) => Self::EndTransfer(id),
                OpRequest::Credit(size_bytes) => Self::Credit(size_bytes),
                OpRequest::Progress => Self::Progress,
                OpRequest::Inquiry(inquiry) => Self::Inquiry(inquiry),
            },
            _ => Self::Write { envelope: AnyEnvelope::decode(&payload, &payload)?, encoded: payload },
        })
    }

    /// The right that its sender needs. The permissions for a write are checked when it is applied.
    pub fn right(&self) -> Right<'_> {
        match self {
            Self::Read(read, _) | Self::ReadAt(read, _) => read.right(),
            Self::Watch { keys, .. } => Right::ReadKeys(keys),
            Self::ListAnnex(listing, _) => listing.right(),
            Self::Users(call) => call.right(),
            Self::Transfer { first, .. } => first.right(),
            // They reveal no more than the revision.
            Self::Unwatch(_) | Self::EndTransfer(_) | Self::Credit(_) | Self::Progress | Self::Status(_) => Right::None,
            Self::Write { .. } | Self::Events(_) | Self::Inquiry(Inquiry::Readable) => Right::User,
            Self::StateHash(_)
            | Self::Inquiry(Inquiry::Clients | Inquiry::AnnexHash(_))
            | Self::Members(_)
            | Self::ChangeMembers(..)
            | Self::TransferLeadership(_)
            | Self::Backup(_)
            | Self::CopyLog(_) => Right::Root,
        }
    }

    /// Checks it against a node's limits. It was decoded from a payload of `payload_bytes`.
    ///
    /// # Errors
    /// The response that names the limit.
    pub fn check_sizes(&self, payload_bytes: usize, limits: &SizeLimits) -> Result<(), RequestError> {
        match self {
            Self::Write { envelope, .. } => {
                limits.check_entry(payload_bytes)?;
                envelope.write.check_sizes(limits)
            }
            Self::Read(read, _) | Self::ReadAt(read, _) => read.check_sizes(limits),
            Self::Watch { keys, format: WatchFormat::Relayed { .. }, .. } => {
                limits.of_operations().check_keys(keys.borrowed())
            }
            Self::Watch { keys, .. } => limits.check_keys(keys.borrowed()),
            Self::ListAnnex(listing, _) => {
                SizeError::check_bytes("the prefix", listing.prefix.len(), MAX_KEY_BYTES as u64)
                    .and_then(|()| SizeError::check_bytes("the request", payload_bytes, MAX_ANNEX_LISTING_BYTES))
            }
            Self::Users(_) => SizeError::check_bytes("the request", payload_bytes, MAX_USER_CALL_BYTES),
            Self::Transfer { first, .. } => return first.check_sizes(payload_bytes, limits),
            Self::Unwatch(_)
            | Self::EndTransfer(_)
            | Self::Credit(_)
            | Self::Progress
            | Self::Inquiry(_)
            | Self::Status(_)
            | Self::Events(_)
            | Self::StateHash(_)
            | Self::Members(_)
            | Self::ChangeMembers(..)
            | Self::TransferLeadership(_)
            | Self::Backup(_)
            | Self::CopyLog(_) => Ok(()),
        }
        .map_err(oversized)
    }
}

impl UserCall {
    /// The right that its sender needs.
    pub fn right(&self) -> Right<'_> {
        match self {
            Self::Password(..) | Self::Token(..) | Self::Status => Right::None,
            Self::List => Right::Root,
            // The store decides about a change. But a password is hashed only for a sender that may set it.
            Self::Change(_, change) if change.password().is_some() => Right::to_change(change),
            Self::Change(..) => Right::User,
        }
    }
}

impl SizeLimits {
    /// Checks the size of a write as an entry of the log.
    ///
    /// # Errors
    /// The response that names the limit.
    pub fn check_entry(&self, size_bytes: usize) -> Result<(), RequestError> {
        SizeError::check_bytes("the request", size_bytes, self.request_bytes).map_err(oversized)
    }
}

fn oversized(error: SizeError) -> RequestError {
    let kind = match error {
        SizeError::EmptyKey => RequestErrorKind::Invalid,
        SizeError::TooLarge { .. } | SizeError::TooMany { .. } => RequestErrorKind::TooLarge,
    };
    rejection(kind, &error)
}

pub(super) fn rejection(kind: RequestErrorKind, reason: &impl ToString) -> RequestError {
    RequestError { kind, message: reason.to_string(), maybe_applied: false }
}
