//! Clients of both releases that write, read, watch and keep leases alive during the upgrade.
//!
//! Each native client is a `raftctl` that runs a script. A writer increments its key, so each answer verifies all earlier writes: one that was lost or
//! applied twice shows at once. A watcher must see each value once.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;

use serde_json::{Value, json};

use super::redis_writer::RedisWriter;
use crate::patience::eventually;
use crate::{Ctl, Script};

/// The rounds that each client must complete between two steps of an upgrade.
const ROUNDS: u64 = 25;
/// Longer than a round takes on a busy machine, so that a lease that is kept alive never expires.
const TTL: &str = "20s";
/// The key whose change ends the watches.
const LAST: &str = "load/last";

/// The clients.
#[derive(Debug)]
pub(super) struct Load {
    clients: Vec<Client>,
    is_over: Arc<AtomicBool>,
}

#[derive(Debug)]
struct Client {
    name: String,
    rounds: Arc<AtomicU64>,
    thread: JoinHandle<()>,
}

/// With this, the thread of a client reports its rounds.
struct Progress {
    rounds: Arc<AtomicU64>,
    is_over: Arc<AtomicBool>,
}

impl Progress {
    fn advance(&self) {
        self.rounds.fetch_add(1, Ordering::SeqCst);
    }
}

impl Load {
    /// Starts a writer and a watcher for each of these clients.
    pub(super) fn start(ctls: &[(&str, Ctl)]) -> Self {
        let mut load = Self { clients: Vec::new(), is_over: Arc::default() };
        let ctls = ctls.iter().map(|(release, ctl)| (release, ctl.clone().with("--timeout", "60s")));
        let begun = ctls.map(|(release, ctl)| {
            let mut watch = ctl.script();
            let begun = watch.ask("watch --prefix load/");
            assert_eq!(begun.get("ok"), Some(&json!(true)), "{begun}");
            (release, ctl, watch)
        });
        // All watches start before the first write.
        for (release, ctl, mut watch) in begun.collect::<Vec<_>>() {
            load.spawn(format!("the {release} watcher"), move |progress| follow(&mut watch, &progress));
            let key = format!("load/{release}");
            load.spawn(format!("the {release} writer"), move |progress| write(&ctl, &key, &progress));
        }
        load
    }

    /// Adds a Redis client of the nodes at these addresses.
    pub(super) fn add_redis_writer(&mut self, addresses: Vec<String>) {
        self.spawn("the Redis writer".to_owned(), move |progress| {
            let mut writer = RedisWriter::new(addresses);
            while !progress.is_over.load(Ordering::SeqCst) {
                writer.advance();
                progress.advance();
            }
        });
    }

    fn spawn(&mut self, name: String, work: impl FnOnce(Progress) + Send + 'static) {
        let rounds = Arc::<AtomicU64>::default();
        let progress = Progress { rounds: Arc::clone(&rounds), is_over: Arc::clone(&self.is_over) };
        let thread = std::thread::Builder::new().name(name.clone()).spawn(move || work(progress));
        self.clients.push(Client { name, rounds, thread: thread.expect("the system can start threads") });
    }

    /// Waits until each client has completed some more rounds.
    ///
    /// # Panics
    /// If one does not, or got a wrong answer.
    pub(super) fn advance(&self) {
        for Client { name, rounds, thread } in &self.clients {
            let goal = rounds.load(Ordering::SeqCst) + ROUNDS;
            eventually(|| rounds.load(Ordering::SeqCst) >= goal || thread.is_finished());
            assert!(!thread.is_finished(), "{name} got a wrong answer, see above");
        }
    }

    /// Stops the load. Returns how many rounds the clients have completed.
    ///
    /// # Panics
    /// If one got a wrong answer.
    pub(super) fn finish(self, ctl: &Ctl) -> u64 {
        self.is_over.store(true, Ordering::SeqCst);
        let (watchers, writers): (Vec<_>, Vec<_>) =
            self.clients.into_iter().partition(|client| client.name.ends_with("watcher"));
        let mut rounds = 0;
        let mut join = |client: Client| {
            client.thread.join().unwrap_or_else(|_| panic!("{} got a wrong answer, see above", client.name));
            rounds += client.rounds.load(Ordering::SeqCst);
        };
        writers.into_iter().for_each(&mut join);
        ctl.run(&["set", LAST, "1"]).done();
        watchers.into_iter().for_each(&mut join);
        rounds
    }
}

#[track_caller]
fn ask(script: &mut Script, command: &str) -> Value {
    let answer = script.ask(command);
    assert_eq!(answer.get("ok"), Some(&json!(true)), "{command}: {answer}");
    answer
}

/// Increments `key`, reads it back, and keeps a leased key alive.
fn write(ctl: &Ctl, key: &str, progress: &Progress) {
    let mut script = ctl.script();
    let lease = ask(&mut script, &format!("lease grant {TTL}"));
    let lease = lease.get("id").and_then(Value::as_str).expect("a lease has an ID").to_owned();
    let held = key.replace("load/", "held/");
    ask(&mut script, &format!("set {held} 1 --lease {lease}"));
    for round in 1_u64.. {
        let counted = ask(&mut script, &format!("incr {key}"));
        assert_eq!(counted.get("value"), Some(&json!(round)), "increment {round} of {key}: {counted}");
        let read = ask(&mut script, &format!("get {key}"));
        assert_eq!(read.get("value"), Some(&json!(round.to_string())), "{key} was written just before: {read}");
        ask(&mut script, &format!("lease keep-alive {lease}"));
        let kept = ask(&mut script, &format!("get {held}"));
        assert_eq!(kept.get("found"), Some(&json!(true)), "the lease of {held} was kept alive: {kept}");
        progress.advance();
        if progress.is_over.load(Ordering::SeqCst) {
            break;
        }
    }
    ask(&mut script, &format!("lease revoke {lease}"));
    assert_eq!(ask(&mut script, &format!("get {held}")).get("found"), Some(&json!(false)), "its lease was revoked");
    assert_eq!(script.finish(), 0);
}

/// Checks that a watch delivers each value of each key once, in order.
fn follow(watch: &mut Script, progress: &Progress) {
    let mut seen = std::collections::BTreeMap::<String, u64>::new();
    loop {
        let event = watch.next();
        let text = |field| event.get(field).and_then(Value::as_str);
        let (Some(key), Some(value)) = (text("key"), text("value")) else { panic!("unexpected event: {event}") };
        if key == LAST {
            return;
        }
        let last = seen.entry(key.to_owned()).or_default();
        assert_eq!(value, (*last + 1).to_string(), "each value once, in order: {event}");
        *last += 1;
        progress.advance();
    }
}
