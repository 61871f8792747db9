//! One connection.

use std::sync::Arc;

use bytes::Bytes;
use redis_resp::Protocol;
use serde::{Deserialize, Serialize};

use super::incoming::{Incoming, request_bytes};
use super::outgoing::Outgoing;
use crate::environment::{Peer, User};
use crate::error::Result;
use crate::limits::CONNECTION_BYTES;
use crate::sessions::{Edit, SessionTrail, Step};
use crate::topology::Entrance;

#[derive(Debug)]
pub(crate) struct Client {
    /// What `CLIENT ID` reports. Unlike its [`ClientId`](crate::ClientId), it stays the same at the next executor.
    pub(crate) number: u64,
    /// Present if it has a session.
    pub(crate) trail: Option<SessionTrail>,
    pub(crate) peer: Peer,
    /// A follower of release 0.1.2 does not report it.
    pub(crate) entrance: Option<Entrance>,
    /// The user that has logged in, or else the peer's.
    pub(crate) user: Arc<dyn User>,
    pub(crate) database: u8,
    pub(crate) protocol: Protocol,
    pub(crate) replies: Replies,
    /// Present after `MULTI`.
    pub(crate) transaction: Option<Transaction>,
    /// The request that waits for its password to be verified.
    pub(crate) logging_in: Option<Vec<Bytes>>,
    /// The result of that, for the second run of the request.
    pub(crate) login: Option<Result<Arc<dyn User>>>,
    /// The request that was undone or waits for a turn. It runs before any later one.
    pub(crate) postponed: Option<Vec<Bytes>>,
    /// Whether its latest request has blocked. Monitors were shown it then, however often it runs again.
    pub(crate) has_blocked: bool,

    pub(crate) incoming: Incoming,
    pub(crate) outgoing: Outgoing,
    /// Whether the client has closed its half of the connection.
    pub(crate) has_ended: bool,
    /// Whether it has done so while its requests had to wait. Redis would have ended its wait then, so it gets no job.
    pub(crate) has_given_up: bool,
    /// Whether the connection is about to be closed. It executes and receives nothing more.
    pub(crate) is_closing: bool,

    pub(crate) name: Bytes,
    pub(crate) library_name: Bytes,
    pub(crate) library_version: Bytes,
    pub(crate) connected_at_ms: i64,
    pub(crate) active_at_ms: i64,
    pub(crate) last_command: &'static str,
    pub(crate) requests: u64,
    /// The size of the arguments of its writes.
    pub(crate) written_bytes: u64,
    /// The first part of the batch with its last write; 0 if it has made none in this epoch.
    pub(crate) written_part: u64,
    /// Whether it has done something since its usage was last reported.
    pub(crate) has_new_usage: bool,
}

/// What `CLIENT REPLY` has chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Replies {
    On,
    Off,
    /// This many are not sent.
    Skip(u8),
}

/// The requests since `MULTI`.
#[derive(Debug, Default)]
pub(crate) struct Transaction {
    pub(crate) requests: Vec<Vec<Bytes>>,
    /// Where they begin in the input; `None` if they are dropped.
    pub(crate) queued_from: Option<u64>,
    /// As its limit counts it.
    pub(crate) size_bytes: usize,
    /// The memory, which includes the framing.
    pub(crate) held_bytes: usize,
    /// Whether one was refused, so that none will run.
    pub(crate) has_failed: bool,
}

impl Client {
    pub(crate) fn new(number: u64, peer: Peer, now_ms: i64) -> Self {
        Self {
            number,
            trail: None,
            user: Arc::clone(&peer.user),
            peer,
            entrance: None,
            database: 0,
            protocol: Protocol::default(),
            replies: Replies::On,
            transaction: None,
            logging_in: None,
            login: None,
            postponed: None,
            has_blocked: false,
            incoming: Incoming::default(),
            outgoing: Outgoing::default(),
            has_ended: false,
            has_given_up: false,
            is_closing: false,
            name: Bytes::new(),
            library_name: Bytes::new(),
            library_version: Bytes::new(),
            connected_at_ms: now_ms,
            active_at_ms: now_ms,
            last_command: "NULL",
            requests: 0,
            written_bytes: 0,
            written_part: 0,
            has_new_usage: false,
        }
    }

    /// Passes a change on to its session, with the next reply.
    pub(crate) fn note_edit(&mut self, edit: Edit) {
        if let Some(trail) = &mut self.trail {
            trail.edits.push(edit);
        }
    }

    pub(super) fn take_step(&mut self) -> Option<Step> {
        let queued_from = self.transaction.as_ref().and_then(|transaction| transaction.queued_from);
        Some(self.trail.as_mut()?.take_step(queued_from))
    }

    /// Whether it must read before its next request runs. So it keeps the listings of one request at most.
    pub(crate) const fn is_behind(&self, max_unread_bytes: usize) -> bool {
        self.outgoing.listings > 0 || self.outgoing.unread_bytes() > max_unread_bytes
    }

    /// The memory that it holds while it is idle.
    pub(crate) const fn own_bytes(&self) -> usize {
        CONNECTION_BYTES + self.name.len() + self.library_name.len() + self.library_version.len()
    }

    /// The memory for its requests that have not run.
    pub(crate) fn request_bytes(&self) -> usize {
        let queued_bytes = self.transaction.as_ref().map_or(0, |transaction| transaction.held_bytes);
        let kept_bytes = self.postponed.as_deref().or(self.logging_in.as_deref()).map_or(0, request_bytes);
        self.incoming.undecoded_bytes() + self.incoming.argument_bytes() + queued_bytes + kept_bytes
    }
}
