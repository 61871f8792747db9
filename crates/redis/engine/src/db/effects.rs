//! What a command causes beside its changes and its reply. It takes effect when the whole request has succeeded.

use std::time::Duration;

use bytes::Bytes;
use redis_resp::Reply;

use super::layout::Kind;
use crate::environment::ClientId;
use crate::replicas::Demand;

/// A key with its database.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    pub(crate) database: u8,
    pub(crate) name: Bytes,
}

#[derive(Debug)]
pub(crate) enum Effect {
    /// Fails the transactions that watch the key, and wakes the clients that wait for it unless it is a stream.
    Changed(Key),
    /// The same for a key whose deadline has passed. That is no change for a client that began to watch it afterwards.
    Expired(Key),
    /// The same for so many fields of a hash.
    FieldsExpired(Key, u64),
    /// The same for all keys of a database.
    Flushed(u8),
    /// Only wakes the clients that wait for the key.
    Woken(Key),
    /// A read has not found the key. This only serves to publish its `keymiss` again after a rollback.
    Missed(Key),
    /// The client may keep a copy of what it has read of the key.
    Cached { client: ClientId, name: Bytes },
    /// All clients must drop all their copies.
    CachesOutdated,
    Published {
        is_shard: bool,
        channel: Bytes,
        message: Bytes,
        /// Its forms with their receivers, if those were fixed before the request's end.
        receivers: Option<Vec<(Reply, Vec<ClientId>)>>,
    },
}

/// The wish of a blocking command to be run again when one of its keys has changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Wait {
    pub(crate) keys: Vec<Bytes>,
    /// A key of another type wakes nobody.
    pub(crate) kind: Kind,
    pub(crate) timeout: Option<Duration>,
    /// The request to run then, if it is not the same: `XREAD` must remember what `$` has meant.
    pub(crate) request: Option<Vec<Bytes>>,
    /// Whether it is also run again when a key is deleted or replaced, to report that.
    pub(crate) wakes_on_removal: bool,
    /// Present if it waits for replicas, and for no key.
    pub(crate) demand: Option<Demand>,
}

impl Wait {
    pub(crate) fn new(keys: &[Bytes], kind: Kind, timeout: Option<Duration>) -> Self {
        Self { keys: keys.to_vec(), kind, timeout, request: None, wakes_on_removal: false, demand: None }
    }

    pub(crate) fn for_replicas(demand: Demand, timeout: Option<Duration>) -> Self {
        Self { demand: Some(demand), ..Self::new(&[], Kind::String, timeout) }
    }
}

/// An end of a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum End {
    Left,
    Right,
}

/// What a blocking pop has taken from a list, in that order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Popped {
    pub(crate) key: Bytes,
    pub(crate) end: End,
    pub(crate) elements: Vec<Bytes>,
    /// That of the list, which the pop may have emptied.
    pub(crate) deadline_ms: Option<i64>,
}
