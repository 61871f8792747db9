//! The clients that are blocked. Those of one key are served in the order of their arrival.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;

use crate::db::{Key, Kind};
use crate::environment::ClientId;
use crate::replicas::Demand;

/// A request that is run again when one of its keys has changed, or that waits for replicas.
#[derive(Debug)]
pub(crate) struct Waiter {
    pub(crate) request: Vec<Bytes>,
    pub(crate) keys: Vec<Key>,
    pub(crate) kind: Kind,
    pub(crate) wakes_on_removal: bool,
    pub(crate) demand: Option<Demand>,
    /// On the monotonic clock.
    pub(crate) deadline: Option<Duration>,
}

#[derive(Debug, Default)]
pub(crate) struct Waiters {
    /// Each with the number of its arrival.
    all: BTreeMap<ClientId, (u64, Waiter)>,
    queues: BTreeMap<Key, BTreeMap<u64, ClientId>>,
    /// For each key, those among them that its removal wakes.
    removal_queues: BTreeMap<Key, BTreeMap<u64, ClientId>>,
    demands: BTreeMap<ClientId, Demand>,
    deadlines: BTreeSet<(Duration, ClientId)>,
    arrivals: u64,
}

impl Waiters {
    pub(crate) fn len(&self) -> usize {
        self.all.len()
    }

    pub(crate) fn get(&self, client: ClientId) -> Option<&Waiter> {
        self.all.get(&client).map(|(_, waiter)| waiter)
    }

    pub(crate) fn add(&mut self, client: ClientId, waiter: Waiter) {
        self.arrivals += 1;
        for key in &waiter.keys {
            self.queues.entry(key.clone()).or_default().insert(self.arrivals, client);
            if waiter.wakes_on_removal {
                self.removal_queues.entry(key.clone()).or_default().insert(self.arrivals, client);
            }
        }
        self.demands.extend(waiter.demand.map(|demand| (client, demand)));
        self.deadlines.extend(waiter.deadline.map(|deadline| (deadline, client)));
        self.all.insert(client, (self.arrivals, waiter));
    }

    /// Returns whether the client was blocked.
    pub(crate) fn remove(&mut self, client: ClientId) -> bool {
        let Some((arrival, waiter)) = self.all.remove(&client) else { return false };
        for key in &waiter.keys {
            for queues in [&mut self.queues, &mut self.removal_queues] {
                if queues.get_mut(key).is_some_and(|queue| queue.remove(&arrival).is_some() && queue.is_empty()) {
                    queues.remove(key);
                }
            }
        }
        self.demands.remove(&client);
        if let Some(deadline) = waiter.deadline {
            self.deadlines.remove(&(deadline, client));
        }
        true
    }

    /// The first waiter for `key` that has arrived after `arrival`, with its own arrival.
    pub(crate) fn next_after(&self, key: &Key, arrival: u64) -> Option<(u64, ClientId, &Waiter)> {
        let (arrival, client) = self.queues.get(key)?.range(arrival + 1..).next()?;
        Some((*arrival, *client, self.get(*client)?))
    }

    pub(crate) fn is_awaited(&self, key: &Key) -> bool {
        self.queues.contains_key(key)
    }

    pub(crate) fn is_removal_awaited(&self, key: &Key) -> bool {
        self.removal_queues.contains_key(key)
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &Key> {
        self.queues.keys()
    }

    /// The number of keys whose removal wakes a client.
    pub(crate) fn keys_watched_for_removal(&self) -> usize {
        self.removal_queues.len()
    }

    /// Those that wait for replicas.
    pub(crate) fn demands(&self) -> impl Iterator<Item = (ClientId, Demand)> {
        self.demands.iter().map(|(client, demand)| (*client, *demand))
    }

    pub(crate) fn has_demands(&self) -> bool {
        !self.demands.is_empty()
    }

    pub(crate) fn first_deadline(&self) -> Option<(Duration, ClientId)> {
        self.deadlines.first().copied()
    }

    /// The memory for the request of a client.
    pub(crate) fn size_bytes(&self, client: ClientId) -> usize {
        self.get(client).into_iter().flat_map(|waiter| &waiter.request).map(|word| word.len() + 256).sum()
    }
}
