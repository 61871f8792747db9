//! How many replicas have the writes of a connection, for `WAIT` and `WAITAOF`.
//!
//! A member acknowledges an entry only once it is on disk, so both commands count disks. One of those stands for Redis' master. It need
//! not be the leader's, since a majority of followers commits an entry too.

use std::collections::BTreeMap;

use redis_resp::Reply;
use redis_state::Progress;

/// What a leader knows about the disks of the members.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Replicas {
    /// So many disks have each committed entry, at least.
    pub majority: usize,
    /// The members that are in contact, by their IDs, with the leader and the learners. Each has all batches up to this progress.
    pub disks: BTreeMap<u64, Progress>,
}

impl Replicas {
    /// How many have the batch that `written` is a part of. It holds for a reply that waits for the commit of that batch.
    pub(crate) fn count(&self, written: Progress) -> usize {
        let known = self.disks.values().filter(|progress| **progress >= written).count();
        known.max(self.majority).saturating_sub(1)
    }

    /// Only a leader knows that. It is in contact with itself.
    pub(crate) fn has_lost_contact_with(&self, id: u64) -> bool {
        !self.disks.is_empty() && !self.disks.contains_key(&id)
    }
}

/// What a client waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Demand {
    pub(crate) replicas: usize,
    /// Whether the reply also counts the master, as that of `WAITAOF` does.
    pub(crate) reports_master: bool,
}

impl Demand {
    pub(crate) fn reply(self, replicas: usize) -> Reply {
        if self.reports_master { Reply::Array(vec![Reply::Integer(1), replicas.into()]) } else { replicas.into() }
    }
}
