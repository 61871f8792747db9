//! What the node has been waiting for, as running totals.
//!
//! The requests of a node share their batches, syncs and round trips, so what holds up the node holds up each of them. A request
//! notes the totals when it arrives, and their growth says where its time went. That takes no clock read and no hook in the node.

use std::net::SocketAddr;
use std::time::Duration;

use raft_core::{Instant, LogIndex};
use raft_node::ConnectionId;

/// What keeps the node's requests from their responses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Wait {
    /// No leader is known.
    #[default]
    Election,
    /// The next entry to be committed is not on this node's disk yet.
    Disk,
    /// The other nodes must acknowledge an entry, confirm a read or answer a forwarded request.
    Peers,
    /// Committed entries are still being applied.
    Apply,
    /// Long reads take turns.
    Reads,
}

impl Wait {
    /// What a node with a leader waits for, by how far its log has come.
    pub(crate) fn of_log(applied: LogIndex, committed: LogIndex, durable: LogIndex, last: LogIndex) -> Self {
        if applied < committed {
            Self::Apply
        } else if durable <= committed && committed < last {
            Self::Disk
        } else {
            Self::Peers
        }
    }
}

/// A time for each [`Wait`], in microseconds. Each request has a copy, so they are small and wrap around after an hour, which is
/// longer than any request takes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Waited([u32; 5]);

impl Waited {
    pub(crate) fn since(self, earlier: Self) -> Self {
        self.zip(earlier, u32::wrapping_sub)
    }

    pub(crate) fn plus(self, more: Self) -> Self {
        self.zip(more, u32::saturating_add)
    }

    pub(crate) fn of(self, wait: Wait) -> Duration {
        Duration::from_micros(self.0.get(wait as usize).copied().unwrap_or_default().into())
    }

    pub(crate) fn total(self) -> Duration {
        Duration::from_micros(self.0.into_iter().map(u64::from).sum())
    }

    fn zip(mut self, other: Self, join: fn(u32, u32) -> u32) -> Self {
        self.0.iter_mut().zip(other.0).for_each(|(own, other)| *own = join(*own, other));
        self
    }
}

/// Where and when a request has arrived.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Arrival {
    pub(crate) connection: ConnectionId,
    /// The address of the sender, if many share the connection.
    pub(crate) origin: Option<SocketAddr>,
    pub(crate) at: Instant,
    pub(crate) waited: Waited,
}

/// The totals, and what the node is waiting for now.
#[derive(Debug, Default)]
pub(crate) struct Waits {
    totals: Waited,
    current: Wait,
    since: Instant,
}

impl Waits {
    pub(crate) fn at(&self, now: Instant) -> Waited {
        let mut totals = self.totals;
        if let Some(total) = totals.0.get_mut(self.current as usize) {
            // It wraps around as the total does.
            *total = total.wrapping_add((now.0 / 1_000).saturating_sub(self.since.0 / 1_000) as u32);
        }
        totals
    }

    pub(crate) fn begin(&mut self, wait: Wait, now: Instant) {
        *self = Self { totals: self.at(now), current: wait, since: now };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_of_a_request_is_divided_among_the_waits_also_when_the_totals_wrap_around() {
        for start in [Duration::ZERO, Duration::from_micros(u32::MAX.into()) - Duration::from_millis(2)] {
            let at = |ms| Instant::default().after(start + Duration::from_millis(ms));
            let mut waits = Waits::default();
            let received = waits.at(at(1));
            waits.begin(Wait::Disk, at(5));
            waits.begin(Wait::Peers, at(25));
            let waited = waits.at(at(28)).since(received);
            let ms = [Wait::Election, Wait::Disk, Wait::Peers, Wait::Apply].map(|wait| waited.of(wait).as_millis());
            assert_eq!((ms, waited.total().as_millis()), ([4, 20, 3, 0], 27));
        }
    }

    #[test]
    fn the_disk_is_blamed_only_if_it_lacks_the_next_entry() {
        let wait = |indices: [u64; 4]| {
            let [applied, committed, durable, last] = indices.map(LogIndex);
            Wait::of_log(applied, committed, durable, last)
        };
        assert_eq!(wait([5, 5, 5, 9]), Wait::Disk);
        assert_eq!(wait([5, 5, 6, 9]), Wait::Peers);
        assert_eq!(wait([5, 5, 5, 5]), Wait::Peers);
        assert_eq!(wait([4, 5, 5, 9]), Wait::Apply);
    }
}
