//! The open HTTP connections, for `raftctl clients`.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use kv_service::ForeignClients;
use kv_store::protocol::ClientInfo;
use raft_node::Caller;

/// All of them, by a number that is never used again.
#[derive(Debug, Default)]
pub(crate) struct HttpClients {
    open: Mutex<BTreeMap<u64, Arc<Usage>>>,
    opened: AtomicU64,
}

#[derive(Debug)]
struct Usage {
    caller: Caller,
    opened: Instant,
    /// Since it was opened.
    last_request_ms: AtomicU64,
    requests: AtomicU64,
    is_etcd: AtomicBool,
}

/// One connection, which is listed until this is dropped.
pub(super) struct HttpClient {
    all: Arc<HttpClients>,
    number: u64,
    usage: Arc<Usage>,
}

impl HttpClients {
    pub(super) fn add(self: &Arc<Self>, caller: Caller) -> HttpClient {
        let (last_request_ms, requests, is_etcd) = Default::default();
        let usage = Arc::new(Usage { caller, opened: Instant::now(), last_request_ms, requests, is_etcd });
        let number = self.opened.fetch_add(1, Ordering::Relaxed);
        self.open().insert(number, Arc::clone(&usage));
        HttpClient { all: Arc::clone(self), number, usage }
    }

    fn open(&self) -> MutexGuard<'_, BTreeMap<u64, Arc<Usage>>> {
        self.open.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ForeignClients for HttpClients {
    fn list(&self) -> Vec<ClientInfo> {
        self.open().values().map(|usage| usage.info()).collect()
    }
}

impl Usage {
    fn age_ms(&self) -> u64 {
        u64::try_from(self.opened.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    fn info(&self) -> ClientInfo {
        let age_ms = self.age_ms();
        ClientInfo {
            address: self.caller.address.map(|address| address.to_string()),
            protocol: if self.is_etcd.load(Ordering::Relaxed) { "etcd" } else { "http" }.to_owned(),
            user: self.caller.user.clone(),
            is_encrypted: self.caller.is_encrypted,
            age_ms,
            idle_ms: age_ms.saturating_sub(self.last_request_ms.load(Ordering::Relaxed)),
            requests: self.requests.load(Ordering::Relaxed),
            ..ClientInfo::default()
        }
    }
}

impl HttpClient {
    pub(super) fn note_request(&self, is_etcd: bool) {
        self.usage.requests.fetch_add(1, Ordering::Relaxed);
        self.usage.last_request_ms.store(self.usage.age_ms(), Ordering::Relaxed);
        self.usage.is_etcd.store(is_etcd, Ordering::Relaxed);
    }
}

impl Drop for HttpClient {
    fn drop(&mut self) {
        self.all.open().remove(&self.number);
    }
}
