//! How ten thousand watchers at the leader slow down writes: `cargo bench -p raftd-tests --bench watchers`.
//!
//! Many writers, each with one request in flight, write a set of keys, without watchers and with each kind of watcher. A measurement is
//! longer than the interval at which a server sends progress to each watcher. Writers, watchers and the three servers share the machine, so
//! the figures include the work of the watching clients.
//!
//! Prints the memory that a watcher needs at the leader, with a shared and with its own connection; then throughput and latencies of each
//! pair, and the medians of their ratios.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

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

/// The results of a measurement.
struct Load {
    per_second: f64,
    p50: Duration,
    p99: Duration,
    p999: Duration,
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
        println!("{kind:?}, round {round}: without {without}; with {WATCHERS} {with}; they received {seen} events");
        let costs = [
            without.per_second / with.per_second,
            with.p50.as_secs_f64() / without.p50.as_secs_f64(),
            with.p99.as_secs_f64() / without.p99.as_secs_f64(),
            with.p999.as_secs_f64() / without.p999.as_secs_f64(),
        ];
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

/// Writes the keys in turn, and measures that.
async fn write(config: &ClientConfig) -> anyhow::Result<Load> {
    let client = Client::connect(config.clone())?;
    client.set("warm", "up").await?;
    let (next, begun) = (Arc::new(AtomicUsize::new(0)), Instant::now());
    let mut writing = JoinSet::new();
    for _ in 0..WRITERS {
        let (client, next) = (client.clone(), Arc::clone(&next));
        writing.spawn(async move {
            let mut samples = Vec::new();
            loop {
                let number = next.fetch_add(1, Ordering::Relaxed) % WATCHERS;
                let asked = Instant::now();
                client.set(written_key(number), vec![b'v'; 128]).await?;
                samples.push(asked.elapsed());
                if begun.elapsed() >= LOAD {
                    return Ok::<_, Error>(samples);
                }
            }
        });
    }
    let mut samples = Vec::new();
    while let Some(ended) = writing.join_next().await {
        samples.extend(ended??);
    }
    let took = begun.elapsed();
    samples.sort_unstable();
    let at = |share: usize| samples.get(samples.len() * share / 1_000).copied().unwrap_or_default();
    Ok(Load { per_second: samples.len() as f64 / took.as_secs_f64(), p50: at(500), p99: at(990), p999: at(999) })
}

fn written_key(number: usize) -> String {
    format!("written/{number:08}")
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
                Kind::WrittenKeys => WatchTarget::Key(written_key(number).into()),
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

impl std::fmt::Display for Load {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let [p50, p99, p999] = [self.p50, self.p99, self.p999].map(|latency| latency.as_secs_f64() * 1e3);
        write!(f, "{:.0} writes/s, p50 {p50:.1} ms, p99 {p99:.1} ms, p999 {p999:.1} ms", self.per_second)
    }
}
