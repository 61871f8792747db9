//! What each connection has asked of this node, for `raftctl clients`.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt;
use std::panic::RefUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use kv_store::protocol::{ClientInfo, ClientList};
use raft_core::Instant;
use raft_node::{Caller, ConnectionId};

/// The most connections in one answer.
const MAX_LISTED: usize = 1_000;

/// The connections of other protocols. The node sees only the clients that relay their requests.
pub trait ForeignClients: fmt::Debug + Send + Sync + RefUnwindSafe {
    /// Those that are open.
    fn list(&self) -> Vec<ClientInfo>;
}

/// The open connections of this node.
#[derive(Debug, Default)]
pub(crate) struct Clients {
    native: BTreeMap<ConnectionId, Usage>,
    pub(crate) foreign: Option<Arc<dyn ForeignClients>>,
}

/// What a connection has done since its first request.
#[derive(Debug)]
struct Usage {
    first_request: Instant,
    last_request: Instant,
    requests: u64,
    keys_visited: u64,
    written_bytes: u64,
}

impl Clients {
    pub(crate) fn note_request(&mut self, connection: ConnectionId, now: Instant, written_bytes: usize) {
        let new = Usage { first_request: now, last_request: now, requests: 0, keys_visited: 0, written_bytes: 0 };
        let usage = self.native.entry(connection).or_insert(new);
        usage.last_request = now;
        usage.requests += 1;
        usage.written_bytes += written_bytes as u64;
    }

    pub(crate) fn note_read(&mut self, connection: ConnectionId, keys_visited: usize) {
        if let Some(usage) = self.native.get_mut(&connection) {
            usage.keys_visited += keys_visited as u64;
        }
    }

    pub(crate) fn remove(&mut self, connection: ConnectionId) {
        self.native.remove(&connection);
    }

    /// Lists the `open` connections, each with the number of its watches.
    pub(crate) fn list<'a>(
        &self,
        open: impl Iterator<Item = (ConnectionId, &'a Caller, usize)>,
        now: Instant,
    ) -> ClientList {
        let foreign = self.foreign.iter().flat_map(|foreign| foreign.list());
        let mut foreign: BTreeMap<_, _> = foreign.filter_map(|info| Some((info.address.clone()?, info))).collect();

        let mut all = Vec::new();
        for (connection, caller, watches) in open {
            let info = self.info(connection, caller, watches, now);
            // What a relaying client has done belongs to the connection for which it acts.
            match info.address.as_ref().filter(|_| caller.is_relayed).and_then(|address| foreign.get_mut(address)) {
                Some(relayed) => {
                    relayed.user = info.user.or(relayed.user.take());
                    relayed.keys_visited += info.keys_visited;
                    relayed.written_bytes += info.written_bytes;
                    relayed.watches += info.watches;
                }
                None => all.push(info),
            }
        }
        all.extend(foreign.into_values());

        all.sort_by_key(|info| Reverse(info.requests));
        let count = all.len() as u64;
        all.truncate(MAX_LISTED);
        ClientList { busiest: all, count }
    }

    fn info(&self, connection: ConnectionId, caller: &Caller, watches: usize, now: Instant) -> ClientInfo {
        let ms = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
        let silent = ClientInfo {
            address: caller.address.map(|address| address.to_string()),
            protocol: if caller.is_relayed { "gateway" } else { "native" }.to_owned(),
            user: caller.user.clone(),
            is_encrypted: caller.is_encrypted,
            watches: watches as u64,
            ..ClientInfo::default()
        };

        let Some(usage) = self.native.get(&connection) else { return silent };
        let Usage { first_request, last_request, requests, keys_visited, written_bytes } = *usage;
        let (age_ms, idle_ms) = (ms(now.since(first_request)), ms(now.since(last_request)));
        ClientInfo { age_ms, idle_ms, requests, keys_visited, written_bytes, ..silent }
    }
}
