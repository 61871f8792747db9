//! The open connections of all protocols. A gateway gets a connection only from here, so none goes uncounted.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use kv_service::ForeignClients;
use kv_store::protocol::ClientInfo;
use raft_node::{Caller, ClientSlot, ClientSlots};

use super::admission::{Arrival, Restriction};
use super::protocol::Protocol;

/// How many of the slots for clients other protocols may take. The rest is kept for native clients.
pub(super) const fn max_foreign_connections(max_clients: usize) -> usize {
    max_clients * 3 / 4
}

#[derive(Debug, Default)]
pub(crate) struct Registry(Mutex<Open>);

#[derive(Debug, Default)]
struct Open {
    /// By a number that is never used again.
    entries: BTreeMap<u64, Arc<Entry>>,
    last_number: u64,
    /// How many of them have a slot.
    foreign: usize,
    /// How many may have one.
    max_foreign: Option<usize>,
}

#[derive(Debug)]
struct Entry {
    caller: Caller,
    arrival: Arrival,
    opened: Instant,
    /// Only the connection's own thread writes it, so its requests do not contend.
    usage: Mutex<Usage>,
}

/// What a connection has done since it was opened.
#[derive(Debug)]
pub(crate) struct Usage {
    protocol: Protocol,
    pub(crate) user: Option<String>,
    pub(crate) last_request: Instant,
    pub(crate) requests: u64,
    /// The node adds to these two what local clients have done for the connection.
    pub(crate) written_bytes: u64,
    pub(crate) watches: u64,
}

/// One connection, which is counted and listed until this is dropped.
pub(crate) struct Connection {
    registry: Arc<Registry>,
    number: u64,
    entry: Arc<Entry>,
    slot: Option<ClientSlot>,
}

impl Registry {
    /// Enters a client of a gateway. If there is no slot for it, it is restricted.
    pub(crate) fn open_foreign(
        self: &Arc<Self>,
        protocol: Protocol,
        caller: Caller,
        mut arrival: Arrival,
        slots: &ClientSlots,
    ) -> Connection {
        let has_room = self.foreign() < max_foreign_connections(slots.limit());
        let slot = if has_room && arrival.restriction.is_none() { slots.take() } else { None };
        if slot.is_none() {
            arrival.restriction.get_or_insert(Restriction::TooManyConnections);
        }
        let mut connection = self.open(protocol, caller, arrival);
        lock(&self.0).foreign += usize::from(slot.is_some());
        connection.slot = slot;
        connection
    }

    /// Enters a connection that has a limit of its own.
    pub(crate) fn open(self: &Arc<Self>, protocol: Protocol, caller: Caller, arrival: Arrival) -> Connection {
        let opened = Instant::now();
        let usage = Usage {
            protocol,
            user: caller.user.clone(),
            last_request: opened,
            requests: 0,
            written_bytes: 0,
            watches: 0,
        };
        let entry = Arc::new(Entry { caller, arrival, opened, usage: Mutex::new(usage) });
        let mut open = lock(&self.0);
        open.last_number += 1;
        let number = open.last_number;
        open.entries.insert(number, Arc::clone(&entry));
        Connection { registry: Arc::clone(self), number, entry, slot: None }
    }

    /// The clients of gateways, which share a limit.
    pub(crate) fn foreign(&self) -> usize {
        lock(&self.0).foreign
    }

    /// That limit, once the node has started.
    pub(crate) fn max_foreign(&self) -> Option<usize> {
        lock(&self.0).max_foreign
    }

    pub(super) fn note_slots(&self, max_clients: usize) {
        lock(&self.0).max_foreign = Some(max_foreign_connections(max_clients));
    }

    /// Counts the connections, except those that are restricted.
    pub(crate) fn census(&self) -> Census {
        let mut counts = BTreeMap::new();
        for entry in lock(&self.0).entries.values().filter(|entry| entry.arrival.restriction.is_none()) {
            let protocol = lock(&entry.usage).protocol;
            *counts.entry((protocol, entry.caller.is_encrypted)).or_default() += 1;
        }
        Census(counts)
    }
}

impl ForeignClients for Registry {
    fn list(&self) -> Vec<ClientInfo> {
        lock(&self.0).entries.values().filter_map(|entry| entry.info()).collect()
    }
}

/// The numbers of connections, by their protocol and by whether they are encrypted.
pub(crate) struct Census(BTreeMap<(Protocol, bool), usize>);

impl Census {
    pub(crate) fn plaintext(&self, protocol: Protocol) -> usize {
        self.0.get(&(protocol, false)).copied().unwrap_or(0)
    }

    pub(crate) fn encrypted(&self, protocol: Protocol) -> usize {
        self.0.get(&(protocol, true)).copied().unwrap_or(0)
    }

    pub(crate) fn total(&self, protocol: Protocol) -> usize {
        self.plaintext(protocol) + self.encrypted(protocol)
    }
}

impl Entry {
    fn info(&self) -> Option<ClientInfo> {
        let ms = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        let usage = lock(&self.usage);
        Some(ClientInfo {
            protocol: usage.protocol.listed_as()?.to_owned(),
            address: self.caller.address.map(|address| address.to_string()),
            user: usage.user.clone(),
            is_encrypted: self.caller.is_encrypted,
            idle_ms: ms(usage.last_request.elapsed()),
            age_ms: ms(self.opened.elapsed()),
            requests: usage.requests,
            written_bytes: usage.written_bytes,
            watches: usage.watches,
            ..ClientInfo::default()
        })
    }
}

impl Connection {
    pub(crate) fn caller(&self) -> &Caller {
        &self.entry.caller
    }

    pub(crate) fn arrival(&self) -> Arrival {
        self.entry.arrival
    }

    pub(crate) fn usage(&self) -> MutexGuard<'_, Usage> {
        lock(&self.entry.usage)
    }

    pub(crate) fn note_request(&self) {
        let mut usage = self.usage();
        usage.requests += 1;
        usage.last_request = Instant::now();
    }

    pub(super) fn set_protocol(&self, protocol: Protocol) {
        self.usage().protocol = protocol;
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        let mut open = lock(&self.registry.0);
        open.entries.remove(&self.number);
        open.foreign -= usize::from(self.slot.is_some());
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
