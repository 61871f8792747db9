//! One connection.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use redis_resp::{Protocol, RequestDecoder};

use crate::environment::{Peer, User};
use crate::error::Result;
use crate::limits::MAX_UNREAD_BYTES;

#[derive(Debug)]
pub(crate) struct Client {
    pub(crate) peer: Peer,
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

    /// Received, and not executed yet.
    pub(crate) input: BytesMut,
    /// Received since the last credit.
    pub(crate) uncredited_bytes: usize,
    pub(crate) decoder: RequestDecoder,
    /// Whether the client has closed its half of the connection.
    pub(crate) has_ended: bool,
    /// Whether the connection is about to be closed. It executes and receives nothing more.
    pub(crate) is_closing: bool,
    /// Counts the bytes of all replies.
    pub(crate) sent_bytes: u64,
    /// How many of them had been sent when a report was last asked for.
    pub(super) asked_at_bytes: u64,
    /// How many of them are known to be written to the socket.
    pub(crate) written_bytes: u64,

    pub(crate) name: Bytes,
    pub(crate) library_name: Bytes,
    pub(crate) library_version: Bytes,
    pub(crate) connected_at_ms: i64,
    pub(crate) active_at_ms: i64,
    pub(crate) last_command: &'static str,
}

/// What `CLIENT REPLY` has chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
    pub(crate) size_bytes: usize,
    /// Whether one was refused, so that none will run.
    pub(crate) has_failed: bool,
}

impl Client {
    pub(crate) fn new(peer: Peer, now_ms: i64) -> Self {
        Self {
            user: Arc::clone(&peer.user),
            peer,
            database: 0,
            protocol: Protocol::default(),
            replies: Replies::On,
            transaction: None,
            logging_in: None,
            login: None,
            input: BytesMut::new(),
            uncredited_bytes: 0,
            decoder: RequestDecoder::default(),
            has_ended: false,
            is_closing: false,
            sent_bytes: 0,
            asked_at_bytes: 0,
            written_bytes: 0,
            name: Bytes::new(),
            library_name: Bytes::new(),
            library_version: Bytes::new(),
            connected_at_ms: now_ms,
            active_at_ms: now_ms,
            last_command: "NULL",
        }
    }

    pub(crate) const fn unread_bytes(&self) -> u64 {
        self.sent_bytes.saturating_sub(self.written_bytes)
    }

    /// Whether it must read before it gets more.
    pub(crate) const fn is_behind(&self) -> bool {
        self.unread_bytes() > MAX_UNREAD_BYTES
    }

    /// The memory for its requests and replies.
    pub(crate) fn buffer_bytes(&self) -> usize {
        let queued_bytes = self.transaction.as_ref().map_or(0, |transaction| transaction.size_bytes);
        self.input.len() + self.decoder.held_bytes() + queued_bytes + self.unread_bytes() as usize
    }
}
