//! Which server gets the next request.
//!
//! The leader if it is known; else the endpoints in turn, from the one that last responded. A leader that could not be reached
//! is ignored for a while, even if other servers name it: it may have an address that this client cannot reach, and
//! then any follower forwards.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// How long a leader that could not be reached is ignored.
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
    /// The client stays with its first endpoint, which grants rights that other addresses do not.
    pub(crate) is_pinned: bool,
}

impl Routing {
    pub(crate) fn new(endpoints: &[String]) -> Self {
        let is_pinned = endpoints.first().is_some_and(|first| raft_net::socket_path(first).is_some());
        let endpoints = endpoints.iter().map(|endpoint| endpoint.as_str().into()).collect();
        Self { endpoints, next: 0, leader: None, ignored_until: BTreeMap::new(), is_pinned }
    }

    /// The server for the next request: the leader if one is known, else the next endpoint.
    pub(crate) fn choose(&self) -> Arc<str> {
        self.leader.clone().unwrap_or_else(|| self.endpoint(self.next))
    }

    pub(crate) fn first(&self) -> Arc<str> {
        self.endpoint(0)
    }

    /// The endpoint for a request about one node: the first, after `skipped` that have no state to read.
    pub(crate) fn local(&self, skipped: usize) -> Arc<str> {
        self.endpoint(if self.is_pinned { 0 } else { skipped % self.endpoints.len().max(1) })
    }

    /// A server named the leader's address.
    pub(crate) fn learn_leader(&mut self, address: &str, now: Instant) {
        let is_ignored = self.ignored_until.get(address).is_some_and(|until| now < *until);
        if !address.is_empty() && !self.is_pinned && !is_ignored && self.leader.as_deref() != Some(address) {
            self.leader = Some(address.into());
        }
    }

    /// The server at `address` knows no leader: the next attempt uses another one.
    pub(crate) fn move_on(&mut self, address: &str) {
        if self.leader.as_deref() == Some(address) {
            self.leader = None;
        }
        if self.endpoints.get(self.next).is_some_and(|next| **next == *address) {
            self.next = (self.next + 1) % self.endpoints.len().max(1);
        }
    }

    /// The server at `address` could not be reached, or did not respond in time.
    pub(crate) fn failed(&mut self, address: &Arc<str>, now: Instant) {
        self.move_on(address);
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
        routing.move_on("a");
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

    #[test]
    fn ignored_addresses_are_bounded() {
        let (mut routing, now) = (routing(), Instant::now());
        for number in 0..1_000 {
            routing.failed(&number.to_string().into(), now);
        }
        assert_eq!(routing.ignored_until.len(), MAX_IGNORED);
    }
}
