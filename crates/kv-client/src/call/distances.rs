//! Which server is nearest, for linearizable reads.
//!
//! The leader needs a round trip to a follower to confirm a read, and a follower one to the leader. So a client beside a
//! follower saves its own round trip to a distant leader by reading there.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// A smaller difference between two round trips is no reason to leave the leader, whose state never lags.
const NOTICEABLE: Duration = Duration::from_millis(2);

/// The most servers whose distance is remembered.
const MAX_SERVERS: usize = 64;

/// The servers to which the client has been connected.
#[derive(Debug, Default)]
pub(crate) struct Distances(BTreeMap<Arc<str>, Distance>);

#[derive(Debug)]
struct Distance {
    round_trip: Duration,
    /// Present if the server has failed a request.
    avoided_until: Option<Instant>,
}

impl Distances {
    /// A new connection to `address` has this round trip.
    pub(crate) fn note(&mut self, address: &str, round_trip: Duration) {
        let has_room = self.0.len() < MAX_SERVERS;
        match self.0.get_mut(address) {
            Some(known) => known.round_trip = round_trip,
            None if has_room => _ = self.0.insert(address.into(), Distance { round_trip, avoided_until: None }),
            None => {}
        }
    }

    /// Reads do not prefer `address` to the leader before `until`.
    pub(crate) fn avoid(&mut self, address: &str, until: Instant) {
        if let Some(known) = self.0.get_mut(address) {
            known.avoided_until = Some(until);
        }
    }

    /// The nearest server, if it is less than half as far away as `leader`.
    pub(crate) fn nearer_than(&self, leader: &str, now: Instant) -> Option<Arc<str>> {
        let to_leader = self.0.get(leader)?.round_trip;
        let usable = self.0.iter().filter(|(_, known)| known.avoided_until.is_none_or(|until| now >= until));
        let (address, nearest) = usable.min_by_key(|(_, known)| known.round_trip)?;
        let is_worthwhile = 2 * nearest.round_trip + NOTICEABLE < to_leader;
        is_worthwhile.then(|| Arc::clone(address))
    }
}
