//! How ten thousand watchers at the leader slow down writes: `cargo bench -p raftd-tests --bench watchers`.
//!
//! Many writers, each with one request in flight, write a set of keys, without watchers and with each kind of watcher. A measurement is
//! longer than the interval at which a server sends progress to each watcher. Writers, watchers and the three servers share the machine, so
//! the figures include the work of the watching clients.
//!
//! Prints the memory that a watcher needs at the leader, with a shared and with its own connection; then the time per write and the latencies of each
//! pair, and the medians of their ratios.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use kv_client::{Client, ClientConfig, Error, Notice, WatchRequest};
use kv_store::api::WatchTarget;
use raftd_tests::Cluster;
use tokio::task::JoinSet;

/// The number of watchers.
const WATCHERS: usize = 10_000;
/// The number of watchers with their own connections.
const LONE_WATCHERS: usize = 500;
/// How often each kind is measured.
const ROUNDS: usize = 3;
/// The duration of a measurement: a server sends progress to each watcher every 10 s.
const LOAD: Duration = Duration::from_secs(11);
/// The number of writers.
const WRITERS: usize = 64;

/// What the watchers watch.
#[derive(Clone, Copy, Debug)]
enum Kind {
    OtherKeys,
    OtherPrefixes,
    /// One watcher sees each write.
    WrittenKeys,
}

fn main() -> anyhow::Result<()> {
    // `cargo test --benches` only checks that a bench starts.
    if std::env::args().any(|argument| argument == "--test") {
        return Ok(());
    }
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader();
    let config = ClientConfig { timeout: Duration::from_secs(60), ..ClientConfig::new([cluster.address(leader)]) };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        // Warms up, and creates all keys.
        write(&config).await?;
        // The first watchers stay, so that the others cannot reuse their memory.
        let mut watching = Vec::new();
        for (watchers, clients) in [(WATCHERS, 1), (LONE_WATCHERS, LONE_WATCHERS)] {
            let before = cluster.node(leader).resident_bytes();
            watching.push(Watchers::begin(&config, Kind::OtherKeys, watchers, clients).await?);
            let after = cluster.node(leader).resident_bytes();
            let each = after.saturating_sub(before) / watchers as u64;
            let (before, after) = (before >> 10, after >> 10);
            println!(
                "the leader has {before} KiB, with {watchers} watchers of {clients} clients {after}: {each} bytes each"
            );
        }
        drop(watching);
        for kind in [Kind::OtherKeys, Kind::OtherPrefixes, Kind::WrittenKeys] {
            compare(&config, kind).await?;
        }
        Ok(())
    })
}

/// Measures without and with watchers of one kind, alternately.
async fn compare(config: &ClientConfig, kind: Kind) -> anyhow::Result<()> {
    let mut ratios = [const { Vec::new() }; 4];
    for round in 1..=ROUNDS {
        let without = write(config).await?;
        let watchers = Watchers::begin(config, kind, WATCHERS, 1).await?;
        let with = write(config).await?;
        let seen = watchers.seen.load(Ordering::Relaxed);
        println!("{kind:?}, round {round}: without {without:.0?} µs; with {with:.0?} µs; they received {seen} events");
        let costs = with.iter().zip(without).map(|(with, without)| with / without);
        ratios.iter_mut().zip(costs).for_each(|(ratios, cost)| ratios.push(cost));
    }
    let [time, p50, p99, p999] = ratios.map(median);
    println!(
        "{kind:?}, medians: a write costs {time:.2} times the time; p50 {p50:.2}, p99 {p99:.2}, p999 {p999:.2} times"
    );
    Ok(())
}

fn median(mut ratios: Vec<f64>) -> f64 {
    ratios.sort_unstable_by(f64::total_cmp);
    ratios.get(ratios.len() / 2).copied().unwrap_or_default()
}

/// Writes the keys, and returns the time per write and the latencies p50, p99 and p999, all in µs.
async fn write(config: &ClientConfig) -> anyhow::Result<[f64; 4]> {
    let line = format!(
        "run --kind put --keys {WATCHERS} --in-flight {WRITERS} --connections 1 --window-ms {}",
        LOAD.as_millis()
    );
    let measured = raftd_load::load(&config.endpoints, &line).await?;
    let figure = |name| measured.get(name).and_then(serde_json::Value::as_f64).unwrap_or(f64::NAN);
    anyhow::ensure!(figure("errors") == 0.0, "{measured}");
    Ok([1e6 / figure("ops_per_s"), figure("p50_us"), figure("p99_us"), figure("p999_us")])
}

/// The watchers, each a task. Dropping this ends them.
struct Watchers {
    _watching: JoinSet<Result<(), Error>>,
    seen: Arc<AtomicUsize>,
}

impl Watchers {
    /// Starts watchers that share some clients, and waits until all have started.
    async fn begin(config: &ClientConfig, kind: Kind, watchers: usize, clients: usize) -> anyhow::Result<Self> {
        let clients = (0..clients).map(|_| Client::connect(config.clone())).collect::<Result<Vec<_>, _>>()?;
        let mut beginning = JoinSet::new();
        for (number, client) in (0..watchers).zip(clients.iter().cycle()) {
            let target = match kind {
                Kind::OtherKeys => WatchTarget::Key(format!("other/{number:08}").into()),
                Kind::OtherPrefixes => WatchTarget::Prefix(format!("other/{number}/").into()),
                Kind::WrittenKeys => WatchTarget::Key(format!("{number:016}").into()),
            };
            let client = client.clone();
            beginning.spawn(async move { client.watch(WatchRequest { target, from: None, previous: false }).await });
        }
        let (mut watching, seen) = (JoinSet::new(), Arc::new(AtomicUsize::new(0)));
        while let Some(begun) = beginning.join_next().await {
            let (mut watch, seen) = (begun??, Arc::clone(&seen));
            watching.spawn(async move {
                loop {
                    if let Notice::Event(_) = watch.next().await? {
                        seen.fetch_add(1, Ordering::Relaxed);
                    }
                }
            });
        }
        Ok(Self { _watching: watching, seen })
    }
}
