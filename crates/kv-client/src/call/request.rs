//! What an operation requests, and the message for it.

use std::time::Instant;

use bytes::Bytes;
use kv_store::api::{Consistency, MemberChange, RequestBody};
use kv_store::auth::{AuthRequest, Change};
use kv_store::ops::{self, OpRequest};
use kv_store::protocol::{AnnexListing, Intent, LogRequest, disguise};
use kv_store::{Command, MAX_ENVELOPE_BYTES, Query, ReadOptions, Revision};

use crate::call::handshake::later;
use crate::call::session::{MAX_SESSIONS, SequenceTicket};
use crate::call::state::ClientState;
use crate::error::{Error, ErrorKind};
use crate::net::slots::Kind;

/// What a call requests. Each attempt encodes it as a [`kv_store::api::Request`] for the wire.
#[derive(Debug)]
pub enum CallRequest {
    /// A read.
    Read {
        /// What to read.
        query: Query,
        /// Of which state.
        when: When,
        /// What to return beside it.
        options: ReadOptions,
    },
    /// A write.
    Write(SessionWrite),
    /// Another leader: this node, or the most up-to-date follower.
    TransferLeadership {
        /// Its ID.
        to: Option<u64>,
    },
    /// The list of members.
    Members,
    /// A change of the members.
    ChangeMembers {
        /// Which one.
        change: MemberChange,
    },
    /// A read of users and roles.
    ReadAuth(Box<AuthRequest>),
    /// A change of users or roles.
    ChangeAuth(Box<AuthChange>),
    /// A read of [`kv_store::ops`].
    ReadOp(ops::Read, Consistency),
    /// A page of the keys of Redis clients.
    ListAnnex(AnnexListing, Consistency),
    /// Applied entries of the log.
    CopyLog(LogRequest),
    /// The state hash of one node.
    StateHash {
        /// `None`: at its current revision.
        revision: Option<Revision>,
    },
}

/// Which state a read is about.
#[derive(Clone, Copy, Debug)]
pub enum When {
    /// The present one.
    Now(Consistency),
    /// The one right after a revision.
    At(Revision),
}

/// A command, and its envelope from the first attempt on.
#[derive(Debug)]
pub struct SessionWrite {
    content: WriteForm,
    sealed: Option<(SequenceTicket, Bytes)>,
}

#[derive(Debug)]
enum WriteForm {
    Command(Command),
    Op(ops::Write),
}

/// A change of users or roles, and its sequence from the first attempt on.
#[derive(Debug)]
pub struct AuthChange {
    change: Change,
    ticket: Option<SequenceTicket>,
}

impl CallRequest {
    pub(crate) fn change_auth(change: Change) -> Self {
        Self::ChangeAuth(Box::new(AuthChange { change, ticket: None }))
    }

    /// Whether it needs a confidential connection.
    pub(crate) fn has_password(&self) -> bool {
        matches!(self, Self::ChangeAuth(auth) if auth.change.password().is_some())
    }

    /// Whether a server that is alive gets all of its time, because a retry would only find it in progress.
    pub const fn is_lengthy(&self) -> bool {
        self.is_change()
    }

    /// What it may wait for on a connection that is full.
    pub(crate) fn kind(&self) -> Kind {
        match self {
            Self::Write(write) => write.content.kind(),
            Self::Read { .. } | Self::ReadOp(..) | Self::ListAnnex(..) | Self::CopyLog(_) | Self::StateHash { .. } => {
                if self.is_local() {
                    Kind::LocalRead
                } else {
                    Kind::Read
                }
            }
            Self::TransferLeadership { .. }
            | Self::Members
            | Self::ChangeMembers { .. }
            | Self::ReadAuth(_)
            | Self::ChangeAuth(_) => Kind::Control,
        }
    }

    /// About how many bytes a write has; 0 for other requests.
    pub(crate) fn write_bytes(&self) -> usize {
        let Self::Write(write) = self else { return 0 };
        let size_bytes = match &write.content {
            WriteForm::Command(command) => postcard::serialized_size(command),
            WriteForm::Op(write) => postcard::serialized_size(write),
        };
        size_bytes.unwrap_or(0)
    }

    /// A write of `command`.
    pub const fn write(command: Command) -> Self {
        Self::Write(SessionWrite { content: WriteForm::Command(command), sealed: None })
    }

    /// A write of [`kv_store::ops`].
    pub const fn write_op(write: ops::Write) -> Self {
        Self::Write(SessionWrite { content: WriteForm::Op(write), sealed: None })
    }

    /// Whether it changes something, so that it is in doubt until there is a response.
    pub(crate) const fn is_change(&self) -> bool {
        match self {
            Self::Write(_) | Self::TransferLeadership { .. } | Self::ChangeMembers { .. } | Self::ChangeAuth(_) => true,
            Self::Read { .. }
            | Self::ReadOp(..)
            | Self::ListAnnex(..)
            | Self::CopyLog(_)
            | Self::StateHash { .. }
            | Self::Members
            | Self::ReadAuth(_) => false,
        }
    }

    /// Whether followers reject it instead of forwarding it.
    pub(crate) const fn needs_leader(&self) -> bool {
        matches!(self, Self::ChangeMembers { .. })
    }

    /// Whether it may be retried although it may have been done. Writes are applied once; a node that is the leader
    /// already, or a member that is already what was requested, is no further change. Only a leader of the cluster's choice
    /// would be chosen twice.
    pub(crate) const fn is_idempotent(&self) -> bool {
        match self {
            Self::TransferLeadership { to } => to.is_some(),
            Self::Read { .. }
            | Self::Write(_)
            | Self::Members
            | Self::ChangeMembers { .. }
            | Self::ReadAuth(_)
            | Self::ChangeAuth(_)
            | Self::ReadOp(..)
            | Self::ListAnnex(..)
            | Self::CopyLog(_)
            | Self::StateHash { .. } => true,
        }
    }

    /// Whether it is about one node, and not about the cluster.
    pub(crate) const fn is_local(&self) -> bool {
        matches!(self.consistency(), Some(Consistency::Local | Consistency::LocalFrom { .. }))
    }

    /// If it reads the present state: how recent that must be.
    pub(crate) const fn consistency(&self) -> Option<Consistency> {
        match self {
            Self::Read { when: When::Now(consistency), .. }
            | Self::ListAnnex(_, consistency)
            | Self::ReadOp(_, consistency) => Some(*consistency),
            Self::StateHash { .. } => Some(Consistency::Local),
            Self::Read { when: When::At(_), .. }
            | Self::CopyLog(_)
            | Self::Write(_)
            | Self::TransferLeadership { .. }
            | Self::Members
            | Self::ChangeMembers { .. }
            | Self::ReadAuth(_)
            | Self::ChangeAuth(_) => None,
        }
    }

    /// The message, and its payload. A write is sealed once, at its first attempt: a retry sends the same bytes.
    pub(crate) fn encode(
        &mut self,
        client: &ClientState,
        deadline: Instant,
        now: Instant,
    ) -> Result<(RequestBody, Bytes), Error> {
        Ok(match self {
            Self::Read { query, when, options } => {
                let query = query.clone();
                let body = match *when {
                    When::Now(consistency) => RequestBody::Read { query, consistency: client.not_behind(consistency) },
                    When::At(revision) => RequestBody::ReadAt { query, revision },
                };
                (body, options.to_payload())
            }
            Self::ReadOp(read, consistency) => {
                disguise::op_request(&OpRequest::Read(read.clone(), client.not_behind(*consistency)))
            }
            Self::ListAnnex(listing, consistency) => {
                disguise::op_request(&OpRequest::ListAnnex(listing.clone(), client.not_behind(*consistency)))
            }
            Self::CopyLog(request) => disguise::op_request(&OpRequest::CopyLog(*request)),
            Self::StateHash { revision } => (RequestBody::StateHash { revision: *revision }, Bytes::new()),
            Self::Write(write) => (RequestBody::Write, write.envelope(client, deadline, now)?),
            Self::TransferLeadership { to } => (RequestBody::TransferLeadership { to: *to }, Bytes::new()),
            Self::ReadAuth(request) => disguise::auth_request(request),
            Self::ChangeAuth(auth) => {
                let ticket =
                    auth.ticket.take().map_or_else(|| take_ticket(client, Kind::Control, deadline, now), Ok)?;
                let session = *auth.ticket.insert(ticket).header();
                disguise::auth_request(&AuthRequest::Change { session, change: auth.change.clone() })
            }
            Self::Members => (RequestBody::Members, ReadOptions::with_details().to_payload()),
            Self::ChangeMembers { change } => {
                let body = RequestBody::ChangeMembers { change: change.clone() };
                (body, ReadOptions::with_details().to_payload())
            }
        })
    }

    /// Lets the next attempt of a write make a new envelope. Returns the sequence that the store has refused.
    pub(crate) fn unseal(&mut self) -> Option<SequenceTicket> {
        match self {
            Self::Write(write) => write.sealed.take().map(|(ticket, _)| ticket),
            Self::Read { .. }
            | Self::TransferLeadership { .. }
            | Self::Members
            | Self::ChangeMembers { .. }
            | Self::ReadOp(..)
            | Self::ListAnnex(..)
            | Self::CopyLog(_)
            | Self::StateHash { .. }
            | Self::ReadAuth(_) => None,
            Self::ChangeAuth(auth) => auth.ticket.take(),
        }
    }
}

impl WriteForm {
    fn kind(&self) -> Kind {
        let intent = match self {
            Self::Command(Command::RevokeLease { .. }) => return Kind::Control,
            Self::Command(command) => Intent::of_command(command),
            Self::Op(write) => Intent::of_write(write),
        };

        match intent {
            Intent::Renew => Kind::Control,
            Intent::Release => Kind::Deletion,
            Intent::Change => Kind::Write,
        }
    }
}

impl SessionWrite {
    fn envelope(&mut self, client: &ClientState, deadline: Instant, now: Instant) -> Result<Bytes, Error> {
        if let Some((_, envelope)) = &self.sealed {
            return Ok(envelope.clone());
        }

        let ticket = take_ticket(client, self.content.kind(), deadline, now)?;
        let envelope = match &self.content {
            WriteForm::Command(command) => ticket.header().seal(&client.principal, command),
            WriteForm::Op(write) => write.seal(ticket.header(), &client.principal),
        };

        if envelope.len() > MAX_ENVELOPE_BYTES {
            let message = format!("the request has {} bytes, the limit is {MAX_ENVELOPE_BYTES}", envelope.len());
            return Err(Error::new(ErrorKind::TooLarge, message));
        }

        self.sealed = Some((ticket, envelope.clone()));
        Ok(envelope)
    }
}

/// The next sequence of one of the client's sessions.
fn take_ticket(client: &ClientState, kind: Kind, deadline: Instant, now: Instant) -> Result<SequenceTicket, Error> {
    let time = client.cluster().time(now);
    let deadline = later(time, deadline.saturating_duration_since(now));

    // The limit is for a program's own flood of writes, and must stop neither its renewals nor the other clients of a gateway.
    let max_sessions = if kind == Kind::Write && !client.is_relayed { MAX_SESSIONS } else { usize::MAX };
    client.sessions.begin(time, deadline, max_sessions, || client.draw_client_id())
}
