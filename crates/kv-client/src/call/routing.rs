//! Which server gets the next request.
//!
//! The leader if it is known; else the endpoints in turn, from the one that last responded. A leader that could not be reached
//! is ignored for a while, even if other servers name it: it may have an address that this client cannot reach, and
//! then any follower forwards. A linearizable read goes to a server that is much nearer than the leader, if there is one.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use kv_store::api::Consistency;

use crate::call::distances::Distances;

/// How long a leader that could not be reached is ignored, and a near server that has failed.
const IGNORED_FOR: Duration = Duration::from_secs(5);

/// The most addresses remembered as unreachable.
const MAX_IGNORED: usize = 64;

/// The endpoints, the leader, and the servers that could not be reached.
#[derive(Debug)]
pub(crate) struct Routing {
    endpoints: Vec<Arc<str>>,
    /// The index of the endpoint to try when no leader is known.
    next: usize,
    leader: Option<Arc<str>>,
    ignored_until: BTreeMap<Arc<str>, Instant>,
    pub(crate) distances: Distances,
    /// The client stays with its first endpoint, which grants rights that other addresses do not.
    pub(crate) is_pinned: bool,
}

impl Routing {
    pub(crate) fn new(endpoints: &[String]) -> Self {
        let is_pinned = endpoints.first().is_some_and(|first| raft_net::socket_path(first).is_some());
        let endpoints = endpoints.iter().map(|endpoint| endpoint.as_str().into()).collect();
        let (ignored_until, distances) = Default::default();
        Self { endpoints, next: 0, leader: None, ignored_until, distances, is_pinned }
    }

    /// The server for the next request: the leader if one is known, else the next endpoint.
    pub(crate) fn choose(&self) -> Arc<str> {
        self.leader.clone().unwrap_or_else(|| self.endpoint(self.next))
    }

    /// The server for a read. A local one is about one node: the first endpoint, after `skipped` that have no state to read.
    pub(crate) fn for_read(&self, consistency: Consistency, skipped: usize, now: Instant) -> Arc<str> {
        match consistency {
            Consistency::Local | Consistency::LocalFrom { .. } => {
                self.endpoint(if self.is_pinned { 0 } else { skipped % self.endpoints.len().max(1) })
            }
            Consistency::Linearizable => {
                let nearer = self.leader.as_ref().and_then(|leader| self.distances.nearer_than(leader, now));
                nearer.unwrap_or_else(|| self.choose())
            }
            Consistency::Lease => self.choose(),
        }
    }

    pub(crate) fn first(&self) -> Arc<str> {
        self.endpoint(0)
    }

    /// A server named the leader's address.
    pub(crate) fn learn_leader(&mut self, address: &str, now: Instant) {
        let is_ignored = self.ignored_until.get(address).is_some_and(|until| now < *until);
        if !address.is_empty() && !self.is_pinned && !is_ignored && self.leader.as_deref() != Some(address) {
            self.leader = Some(address.into());
        }
    }

    /// The server at `address` knows no leader: the next attempt uses another one.
    pub(crate) fn move_on(&mut self, address: &str, now: Instant) {
        self.distances.avoid(address, now + IGNORED_FOR);

        if self.leader.as_deref() == Some(address) {
            self.leader = None;
        }
        if self.endpoints.get(self.next).is_some_and(|next| **next == *address) {
            self.next = (self.next + 1) % self.endpoints.len().max(1);
        }
    }

    /// The server at `address` could not be reached, or did not respond in time.
    pub(crate) fn failed(&mut self, address: &Arc<str>, now: Instant) {
        self.move_on(address, now);
        self.ignored_until.retain(|_, until| now < *until);
        if self.ignored_until.len() < MAX_IGNORED {
            self.ignored_until.insert(Arc::clone(address), now + IGNORED_FOR);
        }
    }

    /// The server at `address` responded: it may be named as leader again.
    pub(crate) fn worked(&mut self, address: &str) {
        self.ignored_until.remove(address);
    }

    fn endpoint(&self, index: usize) -> Arc<str> {
        // A configuration without endpoints is rejected before a routing is created.
        self.endpoints.get(index).cloned().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn routing() -> Routing {
        Routing::new(&["a", "b", "c"].map(String::from))
    }

    #[test]
    fn endpoints_are_tried_in_turn_until_one_responds() {
        let (mut routing, now) = (routing(), Instant::now());
        assert_eq!(&*routing.choose(), "a");
        routing.failed(&"a".into(), now);
        assert_eq!(&*routing.choose(), "b");
        // A second request that failed at `a` too changes nothing.
        routing.failed(&"a".into(), now);
        assert_eq!(&*routing.choose(), "b");
        routing.failed(&"b".into(), now);
        routing.failed(&"c".into(), now);
        assert_eq!(&*routing.choose(), "a");
        assert_eq!(&*routing.first(), "a");
    }

    #[test]
    fn leader_is_preferred_until_it_fails() {
        let (mut routing, now) = (routing(), Instant::now());
        routing.learn_leader("d", now);
        assert_eq!(&*routing.choose(), "d");
        routing.failed(&"d".into(), now);
        assert_eq!(&*routing.choose(), "a");
        // Other servers may still name it.
        routing.learn_leader("d", now + IGNORED_FOR / 2);
        assert_eq!(&*routing.choose(), "a");
        routing.learn_leader("d", now + IGNORED_FOR);
        assert_eq!(&*routing.choose(), "d");
    }

    #[test]
    fn server_without_a_leader_is_skipped_but_not_ignored() {
        let (mut routing, now) = (routing(), Instant::now());
        routing.learn_leader("a", now);
        routing.move_on("a", now);
        assert_eq!(&*routing.choose(), "b");
        routing.learn_leader("a", now);
        assert_eq!(&*routing.choose(), "a");
    }

    #[test]
    fn server_that_responds_is_no_longer_ignored() {
        let (mut routing, now) = (routing(), Instant::now());
        routing.failed(&"a".into(), now);
        routing.worked("a");
        routing.learn_leader("a", now);
        assert_eq!(&*routing.choose(), "a");
    }

    /// The leader is `c`.
    fn with_round_trips(round_trips_ms: [u64; 3]) -> Routing {
        let mut routing = routing();
        routing.learn_leader("c", Instant::now());
        for (address, round_trip_ms) in ["a", "b", "c"].into_iter().zip(round_trips_ms) {
            routing.distances.note(address, Duration::from_millis(round_trip_ms));
        }
        routing
    }

    #[test]
    fn only_linearizable_reads_leave_a_distant_leader() {
        let read_at = |round_trips_ms, consistency| {
            with_round_trips(round_trips_ms).for_read(consistency, 0, Instant::now()).to_string()
        };
        assert_eq!(read_at([30, 1, 120], Consistency::Linearizable), "b");
        assert_eq!(read_at([30, 1, 120], Consistency::Lease), "c");
        assert_eq!(read_at([30, 1, 120], Consistency::Local), "a");
        assert_eq!(&*with_round_trips([30, 1, 120]).choose(), "c");
        assert_eq!(read_at([0, 0, 1], Consistency::Linearizable), "c", "all are in one site");
        assert_eq!(read_at([100, 110, 120], Consistency::Linearizable), "c", "all are far away");
    }

    #[test]
    fn near_server_that_has_failed_is_avoided_for_a_while() {
        let (mut routing, now) = (with_round_trips([1, 100, 120]), Instant::now());
        routing.move_on("a", now);
        // Its responses prove nothing: it may have lost its leader.
        routing.worked("a");
        assert_eq!(&*routing.for_read(Consistency::Linearizable, 0, now), "c");
        assert_eq!(&*routing.for_read(Consistency::Linearizable, 0, now + IGNORED_FOR), "a");
    }

    #[test]
    fn ignored_addresses_are_bounded() {
        let (mut routing, now) = (routing(), Instant::now());
        for number in 0..1_000 {
            routing.failed(&number.to_string().into(), now);
        }
        assert_eq!(routing.ignored_until.len(), MAX_IGNORED);
    }
}
