//! What sessions and executors exchange. Nodes of different releases read these in postcard, so they are a format.

use std::collections::BTreeSet;

use bytes::Bytes;
use redis_state::Progress;
use serde::{Deserialize, Serialize};

/// Names a connection in the whole cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SessionId {
    /// A random number for the process that has the socket.
    pub gateway: u64,
    /// The connection's number there.
    pub connection: u64,
}

/// A [`Progress`] that can be sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Point(u64, u64);

impl From<Progress> for Point {
    fn from(Progress { epoch, parts }: Progress) -> Self {
        Self(epoch, parts)
    }
}

/// What a delivery means for a session.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Notice {
    /// It completes the replies up to this point.
    Checkpoint(Checkpoint),
    /// Committed replies are still to come.
    Incomplete,
    /// Nothing more comes from this executor.
    Farewell(Farewell),
}

/// How an executor lets a session go.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Farewell {
    /// The session has got all that the batches up to this one have done for it.
    pub(crate) settled: Point,
    /// Whether this executor has certainly run none of the unanswered input.
    pub(crate) is_clean: bool,
}

/// Where a connection stands after a step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checkpoint {
    pub(crate) step: u64,
    /// Where the last request that is answered ends, in all the input of the connection.
    pub(crate) answered_bytes: u64,
    /// So many bytes before that are the commands of an open transaction, which the next executor must queue again.
    pub(crate) queued_bytes: u64,
    /// Since the previous checkpoint.
    pub(crate) edits: Vec<Edit>,
}

/// A change of a connection's state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Edit {
    /// All its settings, which only executors read.
    Profile(Bytes),
    Blocked(Box<Blocked>),
    /// The kind and the name. A client may have thousands, so they are not in its profile.
    Subscribed(u8, Bytes),
    Unsubscribed(u8, Bytes),
    UnsubscribedAll,
}

/// What a blocked request must keep when it runs again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Blocked {
    /// Where it begins in the input.
    pub(crate) start_bytes: u64,
    /// Since 1970.
    pub(crate) deadline_ms: Option<u64>,
    /// What runs in its place: `XREAD` must remember what `$` has meant.
    pub(crate) request: Option<Vec<Bytes>>,
}

/// The sum of the checkpoints of a connection.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Saved {
    pub(crate) step: u64,
    pub(crate) answered_bytes: u64,
    /// The next executor needs the input from here on.
    pub(crate) needed_from: u64,
    /// Empty before the first reply.
    pub(crate) profile: Bytes,
    pub(crate) blocked: Option<Box<Blocked>>,
    pub(crate) subscriptions: BTreeSet<(u8, Bytes)>,
}

impl Saved {
    pub(crate) fn advance(&mut self, Checkpoint { step, answered_bytes, queued_bytes, edits }: Checkpoint) {
        self.step = step;
        self.answered_bytes = answered_bytes;
        self.needed_from = answered_bytes.saturating_sub(queued_bytes);

        for edit in edits {
            match edit {
                Edit::Profile(profile) => self.profile = profile,
                Edit::Blocked(blocked) => self.blocked = Some(blocked),
                Edit::Subscribed(kind, name) => _ = self.subscriptions.insert((kind, name)),
                Edit::Unsubscribed(kind, name) => _ = self.subscriptions.remove(&(kind, name)),
                Edit::UnsubscribedAll => self.subscriptions.clear(),
            }
        }
        self.blocked.take_if(|blocked| blocked.start_bytes < answered_bytes);
    }
}

/// What an executor needs in order to serve a session.
#[derive(Debug, Serialize, Deserialize)]
pub struct Ticket {
    pub(crate) id: SessionId,
    /// Counts the ways to an executor that the gateway has opened. A later one ends the earlier ones.
    pub(crate) generation: u64,
    pub(crate) saved: Saved,
    /// All its input so far.
    pub(crate) received_bytes: u64,
    /// It has got all that the requests of others up to this batch have meant for it.
    pub(crate) heard: Point,
    /// Unanswered input may have run, but only in batches after this one.
    pub(crate) doubt: Option<Point>,
}
