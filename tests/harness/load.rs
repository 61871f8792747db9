//! Writers and readers that detect every lost or repeated write and every stale read.
//!
//! Every writer increments its own keys in turn. A key's version counts its writes, so one read verifies all acknowledged writes, also
//! those that were overwritten.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use kv_client::{Client, ClientBuilder, Consistency, Item, ScanRequest};
use tokio::runtime::Runtime;
use tokio::sync::watch;
use tokio::task::JoinSet;

const WRITERS: usize = 16;
const READERS: usize = 2;
const KEYS_OF_EACH: usize = 24;
/// Added to each value, for a larger log.
const PADDING: &str =
    "................................................................................................";

/// Running clients.
#[derive(Debug)]
pub struct Load {
    runtime: Runtime,
    client: Client,
    timeout: Duration,
    tasks: JoinSet<()>,
    state: Arc<State>,
}

#[derive(Debug)]
struct State {
    keys: Mutex<Vec<Written>>,
    /// The number of acknowledged writes of all keys.
    acknowledged: watch::Sender<u64>,
    is_over: AtomicBool,
}

/// The writes of a key. Their number is also its value.
#[derive(Clone, Copy, Debug, Default)]
struct Written {
    begun: u64,
    acknowledged: u64,
}

impl Load {
    /// Starts the clients. A request that takes longer than `timeout` is a failure.
    ///
    /// # Panics
    /// If the endpoints are invalid.
    pub fn start(endpoints: &[String], timeout: Duration) -> Self {
        Self::start_with(endpoints, timeout, |builder| builder)
    }

    /// As [`Load::start`], with further settings for the clients.
    ///
    /// # Panics
    /// As [`Load::start`].
    pub fn start_with(
        endpoints: &[String],
        timeout: Duration,
        configure: impl Fn(ClientBuilder) -> ClientBuilder,
    ) -> Self {
        let runtime = Runtime::new().expect("the system can start threads");
        let keys = Mutex::new(vec![Written::default(); WRITERS * KEYS_OF_EACH]);
        let state = Arc::new(State { keys, acknowledged: watch::Sender::new(0), is_over: AtomicBool::new(false) });
        let connect = |number: usize| {
            // The clients start at different nodes.
            let (mut endpoints, first) = (endpoints.to_vec(), number % endpoints.len());
            endpoints.rotate_left(first);
            configure(Client::builder(endpoints).timeout(timeout)).build().expect("the endpoints are valid")
        };
        let mut tasks = JoinSet::new();
        for writer in 0..WRITERS {
            tasks.spawn_on(write(connect(writer), Arc::clone(&state), writer * KEYS_OF_EACH), runtime.handle());
        }
        for reader in 0..READERS {
            tasks.spawn_on(read(connect(reader), Arc::clone(&state)), runtime.handle());
        }
        Self { client: connect(0), timeout, runtime, tasks, state }
    }

    /// Waits until `more` writes are acknowledged.
    ///
    /// # Panics
    /// If the cluster accepts no writes.
    pub fn wait_for(&self, more: u64) {
        let mut acknowledged = self.state.acknowledged.subscribe();
        let goal = *acknowledged.borrow() + more;
        let reached = acknowledged.wait_for(|count| *count >= goal);
        let reached = self.runtime.block_on(async { tokio::time::timeout(self.timeout, reached).await.is_ok() });
        assert!(reached, "the cluster accepts no writes");
    }

    /// Runs requests to the cluster.
    pub(crate) fn ask<T>(&self, request: impl AsyncFnOnce(&Client) -> T) -> T {
        self.runtime.block_on(request(&self.client))
    }

    /// Compares the store with the acknowledged writes, while writing continues.
    ///
    /// # Panics
    /// If a write was lost or repeated.
    pub fn check(&self) {
        let before = self.state.keys();
        let found = self.ask(read_all);
        let after = self.state.keys();
        for (key, (before, after)) in before.iter().zip(&after).enumerate() {
            check(key, before, found.iter().find(|item| item.key == name(key)), after);
        }
    }

    /// Stops the clients and compares once more. Returns how many writes were acknowledged.
    ///
    /// # Panics
    /// If a write was lost or repeated, or a read was stale.
    pub fn finish(mut self) -> u64 {
        self.state.is_over.store(true, Ordering::Relaxed);
        let ended = std::mem::take(&mut self.tasks).join_all();
        self.runtime.block_on(ended);
        self.check();
        *self.state.acknowledged.borrow()
    }
}

impl State {
    fn keys(&self) -> Vec<Written> {
        self.keys.lock().expect("the lock is not poisoned").clone()
    }

    fn key(&self, key: usize) -> Written {
        self.keys.lock().expect("the lock is not poisoned").get(key).copied().unwrap_or_default()
    }

    fn note(&self, key: usize, change: impl FnMut(&mut Written)) {
        self.keys.lock().expect("the lock is not poisoned").get_mut(key).into_iter().for_each(change);
    }
}

/// Checks what a read has found, with the writes of the key before and after it.
fn check(key: usize, before: &Written, found: Option<&Item>, after: &Written) {
    let (version, value) = found.map_or((0, 0), |item| (item.version, number_in(item)));
    assert!(
        version == value && (before.acknowledged..=after.begun).contains(&version),
        "{} was written {version} times and is {value}; before the read {before:?}, after it {after:?}",
        name(key)
    );
}

fn name(key: usize) -> String {
    format!("load/{key:04}")
}

fn number_in(item: &Item) -> u64 {
    let text = String::from_utf8_lossy(&item.value);
    text.trim_end_matches('.').parse().unwrap_or_else(|_| panic!("unknown value {text:?}"))
}

async fn write(client: Client, state: Arc<State>, first_key: usize) {
    for round in 1.. {
        for key in first_key..first_key + KEYS_OF_EACH {
            if state.is_over.load(Ordering::Relaxed) {
                return;
            }
            state.note(key, |written| written.begun = round);
            let written = client.set(name(key), format!("{round}{PADDING}")).await;
            written.unwrap_or_else(|error| panic!("cannot write {}: {error}", name(key)));
            state.note(key, |written| written.acknowledged = round);
            state.acknowledged.send_modify(|count| *count += 1);
        }
    }
}

async fn read(client: Client, state: Arc<State>) {
    for key in (0..WRITERS * KEYS_OF_EACH).cycle() {
        if state.is_over.load(Ordering::Relaxed) {
            return;
        }
        let before = state.key(key);
        let found = client.get(name(key), Consistency::Linearizable).await;
        let found = found.unwrap_or_else(|error| panic!("cannot read {}: {error}", name(key)));
        check(key, &before, found.item.as_ref(), &state.key(key));
    }
}

async fn read_all(client: &Client) -> Vec<Item> {
    let all = ScanRequest {
        prefix: "load/".into(),
        from: None,
        limit: 10_000,
        keys_only: false,
        consistency: Consistency::Linearizable,
        revision: None,
    };
    let page = client.scan(all).await.unwrap_or_else(|error| panic!("cannot read the cluster: {error}"));
    assert_eq!(page.next, None, "the keys of the load fit on a page");
    page.items
}
