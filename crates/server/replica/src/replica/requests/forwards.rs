//! Commands and transfers that this server has forwarded to the leader and that are not answered yet.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{Incarnation, NodeId};

use super::window::Sent;
use crate::replica::shared::pending::RequestId;

/// How many request numbers an incarnation has, as a power of two: enough for four months at 100,000 requests a second.
/// After that they overlap with those of the next incarnation, which no leader remembers by then.
const FORWARDS_PER_INCARNATION_BITS: u32 = 40;

#[derive(Clone, Copy, Debug)]
pub(super) struct Forwarded {
    pub(super) leader: NodeId,
    pub(super) request: RequestId,
    /// `None` for a transfer.
    pub(super) command: Option<Sent>,
}

/// The forwarded requests by number.
#[derive(Debug)]
pub(super) struct Forwards {
    sent: BTreeMap<u64, Forwarded>,
    last: u64,
}

impl Forwards {
    /// The numbers begin with the incarnation and a random `seed`: a late response to a command of an earlier start,
    /// or of the disk that this one replaced, must not be taken for the response to another command.
    pub(super) const fn new(seed: u64, incarnation: Incarnation) -> Self {
        let last = seed.wrapping_add(incarnation.0 << FORWARDS_PER_INCARNATION_BITS);
        Self { sent: BTreeMap::new(), last }
    }

    /// Notes that a request is forwarded to `leader`, and returns its number.
    pub(super) fn note(&mut self, leader: NodeId, request: RequestId, command: Option<Sent>) -> u64 {
        self.last = self.last.wrapping_add(1);
        self.sent.insert(self.last, Forwarded { leader, request, command });
        self.last
    }

    /// The request that was forwarded to `leader` under this number, if it is not answered.
    pub(super) fn get(&self, leader: NodeId, id: u64) -> Option<Forwarded> {
        self.sent.get(&id).copied().filter(|forwarded| forwarded.leader == leader)
    }

    pub(super) fn remove(&mut self, id: u64) {
        self.sent.remove(&id);
    }

    /// Removes and returns the requests for which `is_over` holds.
    pub(super) fn take_if(&mut self, is_over: impl Fn(&Forwarded) -> bool) -> Vec<Forwarded> {
        self.sent.extract_if(.., |_, forwarded| is_over(forwarded)).map(|(_, forwarded)| forwarded).collect()
    }
}

/// Converts a timeout for a message.
pub(super) fn milliseconds(duration: Duration) -> u32 {
    u32::try_from(duration.as_millis()).unwrap_or(u32::MAX)
}
