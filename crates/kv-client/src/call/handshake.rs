//! What the client learns from handshakes: which cluster it is, its leader, and cluster time.
//!
//! A server names its cluster time in the handshake. From there on the client adds the time of its own clock. Cluster time
//! stops while there is no leader, and a follower's may lag, so the estimate can be wrong either way:
//!
//! - a little ahead: a deadline is later than intended. Harmless: the caller has given up by then, with `maybe_applied`.
//! - far ahead, or behind: a session begins too early or too late, or a deadline has passed too soon. The store rejects all of
//!   these without applying anything, and the client shakes hands again to correct its estimate.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use kv_store::Stamp;
use raft_net::{Hello, Role, Welcome};

/// What a client knows about its cluster.
#[derive(Debug, Default)]
pub struct KnownCluster(Mutex<Known>);

#[derive(Debug, Default)]
struct Known {
    /// That of the first server that named one. Other clusters are rejected: a session means nothing there, and neither do
    /// the responses.
    id: Option<u128>,
    /// The best estimate of cluster time, and when it was made.
    time: Option<(Stamp, Instant)>,
    /// The cluster that each endpoint has named in its latest handshake.
    endpoints: BTreeMap<String, Option<u128>>,
    /// Why the latest handshake has failed, for each address at which a server has answered it.
    rejections: BTreeMap<String, String>,
}

/// The server's part of a handshake, beside the time. Empty for a connection that was open already.
#[derive(Clone, Debug, Default)]
pub struct Greeting {
    /// The leader's address, if the server knows one.
    pub leader: Option<String>,
    /// The server belongs to no cluster, and this client does: its future state is of no use to the client.
    pub is_outside: bool,
}

impl KnownCluster {
    /// The first message of the client.
    pub fn hello(&self) -> Hello {
        Hello { versions: raft_net::PROTOCOL_VERSIONS, cluster: self.known().id, role: Role::Client }
    }

    /// Learns from the server at `address`, which has accepted the client.
    ///
    /// # Errors
    /// It belongs to another cluster than the servers before it.
    pub fn handle_welcome(&self, address: &str, welcome: &Welcome, now: Instant) -> Result<Greeting, String> {
        let mut known = self.known();
        match (known.id, welcome.cluster) {
            (Some(ours), Some(theirs)) if ours != theirs => {
                return Err(format!(
                    "{address} belongs to cluster {theirs:032x}, the endpoints before it to {ours:032x}; \
                     name nodes of one cluster only"
                ));
            }
            (None, Some(theirs)) => known.id = Some(theirs),
            (Some(_), Some(_)) | (_, None) => {}
        }

        let is_outside = welcome.cluster.is_none() && known.id.is_some();
        if !is_outside {
            known.observe(Stamp(welcome.cluster_time_ns), now);
        }

        Ok(Greeting { leader: welcome.leader.as_ref().map(|(_, address)| address.clone()), is_outside })
    }

    /// Notes the result of a handshake with an endpoint, even of a rejected one.
    pub(crate) fn note_endpoint(&self, address: &str, cluster: Option<u128>) {
        self.known().endpoints.insert(address.to_owned(), cluster);
    }

    /// Notes whether a server has answered the latest handshake at `address` with an error.
    pub(crate) fn note_rejection(&self, address: &str, rejection: Option<String>) {
        match rejection {
            Some(rejection) => self.known().rejections.insert(address.to_owned(), rejection),
            None => self.known().rejections.remove(address),
        };
    }

    pub(crate) fn rejection_at(&self, address: &str) -> Option<String> {
        self.known().rejections.get(address).cloned()
    }

    /// The endpoints that belong to other clusters, by the IDs of those.
    pub(crate) fn foreign_endpoints(&self) -> BTreeMap<String, Vec<String>> {
        let known = self.known();

        let mut foreign: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (address, cluster) in &known.endpoints {
            if let Some(cluster) = cluster.filter(|cluster| known.id != Some(*cluster)) {
                foreign.entry(format!("{cluster:032x}")).or_default().push(address.clone());
            }
        }
        foreign
    }

    /// Cluster time at `now`, as far as it is known. It is known once there was a handshake.
    pub(crate) fn time(&self, now: Instant) -> Stamp {
        self.known().time_at(now).unwrap_or_default()
    }

    /// Forgets the time: the next handshake counts, even if it names an earlier one. After a change of leader, time continues
    /// from the last stamp in the log, and an estimate made hours ago is too far ahead.
    pub(crate) fn forget_time(&self) {
        self.known().time = None;
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Known {
    /// A server's time is `stamp`. Cluster time never decreases, so the later of two estimates is closer.
    fn observe(&mut self, stamp: Stamp, now: Instant) {
        if self.time_at(now).is_none_or(|estimate| estimate < stamp) {
            self.time = Some((stamp, now));
        }
    }

    fn time_at(&self, now: Instant) -> Option<Stamp> {
        let (stamp, observed) = self.time?;
        Some(later(stamp, now.saturating_duration_since(observed)))
    }
}

/// `stamp` and `by` more.
pub(crate) fn later(stamp: Stamp, by: Duration) -> Stamp {
    Stamp(stamp.0.saturating_add(u64::try_from(by.as_nanos()).unwrap_or(u64::MAX)))
}

/// The message about a server that has not joined the client's cluster.
pub(crate) fn outside(address: &str) -> String {
    format!("{address} has not joined this client's cluster yet")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_continues_from_the_latest_estimate() {
        let start = Instant::now();
        let mut known = Known::default();
        assert_eq!(known.time_at(start), None);
        known.observe(Stamp(1_000), start);
        assert_eq!(known.time_at(start + Duration::from_nanos(5)), Some(Stamp(1_005)));
        // A lagging follower does not turn it back, a leader that is ahead advances it.
        known.observe(Stamp(500), start + Duration::from_nanos(5));
        assert_eq!(known.time_at(start + Duration::from_nanos(5)), Some(Stamp(1_005)));
        known.observe(Stamp(2_000), start + Duration::from_nanos(10));
        assert_eq!(known.time_at(start + Duration::from_nanos(10)), Some(Stamp(2_000)));
        let cluster = KnownCluster(Mutex::new(known));
        cluster.forget_time();
        cluster.known().observe(Stamp(1), start);
        assert_eq!(cluster.time(start), Stamp(1));
    }
}
