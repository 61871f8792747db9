//! The closed loop: a fixed number of requests is in flight, and each response is followed by the next request.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use clap::ValueEnum;
use hdrhistogram::Histogram;
use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;
use serde::Serialize;
use tokio::task::JoinSet;

use crate::snapshots::Snapshots;
use crate::usage::{Server, Spent, Usage, own_cpu, per};
use crate::{Read, Target};

/// The most writes of [`fill`] in flight, with at most so many keys and bytes: servers reject more.
const FILLERS: usize = 256;
const KEYS_IN_FLIGHT: usize = 2_000;
const BYTES_IN_FLIGHT: usize = 8 << 20;
/// The pause after a failed request, so that a server that rejects requests at once is not flooded.
const PAUSE_AFTER_ERROR: Duration = Duration::from_millis(10);
/// Only to fail instead of hanging.
const PATIENCE: Duration = Duration::from_secs(30);

/// The kind of requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Kind {
    /// Writes
    Put,
    /// Linearizable reads
    Get,
    /// Local reads, possibly stale
    Local,
    /// Nine linearizable reads for each write
    Mix,
    /// Transactions of one comparison and one write; etcd API only
    Txn,
    /// Writes of a key with 1,000 watches, each until all have the event; etcd API only, one in flight
    Watch,
    /// Writes of a key, each until a watch at the second endpoint has the event; etcd API only, one in flight
    Event,
    /// `PING`; Redis only
    Ping,
    /// `MULTI`, eight writes and `EXEC`, each sent after the last reply; Redis only, one in flight
    Multi,
}

/// The keys and their values.
#[derive(Clone, Copy, Debug, Serialize, clap::Args)]
pub(crate) struct Data {
    /// Number of keys
    #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) keys: u64,
    /// Size of a key in bytes
    #[arg(long, default_value_t = 16)]
    pub(crate) key_bytes: usize,
    /// Size of a value in bytes
    #[arg(long, default_value_t = 128)]
    pub(crate) value_bytes: usize,
}

impl Data {
    /// The key with this number: its digits with leading zeros. Written by hand, because `format!` took a tenth of a request's time.
    pub(crate) fn key(self, number: u64) -> Bytes {
        let digits = number.checked_ilog10().map_or(1, |log| log as usize + 1);
        let mut key = vec![b'0'; self.key_bytes.max(digits)];
        let mut rest = number;
        for digit in key.iter_mut().rev().take(digits) {
            *digit += (rest % 10) as u8;
            rest /= 10;
        }
        key.into()
    }

    pub(crate) fn value(self) -> Bytes {
        Bytes::from(vec![b'v'; self.value_bytes])
    }
}

/// The load to measure.
#[derive(Clone, Copy, Debug, Serialize, clap::Args)]
pub(crate) struct Plan {
    /// Kind of requests
    #[arg(long, value_enum)]
    pub(crate) kind: Kind,
    /// Requests in flight
    #[arg(long, default_value_t = 1)]
    pub(crate) in_flight: usize,
    /// Connections, at most one for each request in flight
    #[arg(long, default_value_t = 16)]
    pub(crate) connections: usize,
    #[command(flatten)]
    #[serde(flatten)]
    pub(crate) data: Data,
    /// Pause for a random time of up to this many ms before each request, so that requests do not fall into step with heartbeats
    #[arg(long, default_value_t = 0)]
    pub(crate) pause_ms: u64,
    /// Warm-up before the measurement, in ms
    #[arg(long, default_value_t = 500)]
    pub(crate) warm_up_ms: u64,
    /// Duration of the measurement, in ms
    #[arg(long, default_value_t = 2_000, value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) window_ms: u64,
    /// Measure whole snapshot cycles of the first --server: prolong the warm-up by N snapshots, and the window to the next one
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) after_snapshots: Option<u64>,
}

/// The results.
#[derive(Debug, Serialize)]
pub(crate) struct Measured {
    target: &'static str,
    #[serde(flatten)]
    plan: Plan,
    /// How long the window has lasted.
    measured_ms: u64,
    /// Those that the first server has completed in the window, if it is one of raftd.
    snapshots: u64,
    operations: u64,
    errors: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    first_error: Option<String>,
    ops_per_s: f64,
    p50_us: u64,
    p99_us: u64,
    p999_us: u64,
    max_us: u64,
    client_cpu_us_per_op: f64,
    #[serde(skip_serializing_if = "Option::is_none")]
    servers: Option<Spent>,
}

/// How far the measurement is.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    WarmUp,
    /// Only the responses of this phase count.
    Window,
    Over,
}

/// The latencies and errors of all requests. They share one histogram, because many would not fit into the caches.
struct Samples {
    phase: Phase,
    /// The requests that have ended in this phase.
    ended: usize,
    latency_us: Histogram<u64>,
    errors: u64,
    first_error: Option<String>,
}

impl Samples {
    fn new() -> Self {
        let latency_us = Histogram::new_with_bounds(1, 86_400_000_000, 3).expect("a day has so many µs");
        Self { phase: Phase::WarmUp, ended: 0, latency_us, errors: 0, first_error: None }
    }

    fn enter(&mut self, phase: Phase) {
        self.phase = phase;
        self.ended = 0;
    }

    /// Adds the result of a request that has just ended.
    fn add(&mut self, result: Result<()>, took: Duration) {
        self.ended += 1;
        let counts = self.phase == Phase::Window;
        match result {
            Ok(()) if counts => {
                self.latency_us.saturating_record(u64::try_from(took.as_micros()).unwrap_or(u64::MAX));
            }
            Ok(()) => {}
            Err(error) => {
                self.errors += u64::from(counts);
                self.first_error.get_or_insert_with(|| format!("{error:#}"));
            }
        }
    }
}

/// Measures `plan`, and what the `servers` spend during the window.
pub(crate) async fn run<T: Target>(endpoints: &[String], plan: Plan, servers: &[Server]) -> Result<Measured> {
    let is_sequential = matches!(plan.kind, Kind::Watch | Kind::Event | Kind::Multi);
    ensure!(!is_sequential || plan.in_flight == 1, "this --kind needs --in-flight 1");
    let mut connections = Vec::new();
    for _ in 0..plan.connections.min(plan.in_flight).max(1) {
        let target = T::connect(endpoints).await?;
        // Opens the connection before the measurement, and fails early if the server is unreachable.
        target.get(plan.data.key(0), Read::Local).await?;
        connections.push(target);
    }
    let samples = Arc::new(Mutex::new(Samples::new()));
    let mut working = JoinSet::new();
    for (number, target) in (0..plan.in_flight as u64).zip(connections.iter().cycle()) {
        working.spawn(repeat(target.clone(), plan, number, Arc::clone(&samples)));
    }

    // The first requests can outlast the warm-up: they create watches, or wait for Valkey's new replicas.
    until_ended(&samples, plan.in_flight).await?;
    let mut snapshots = Snapshots::in_folder(servers.first().map(|server| server.folder.as_path()))?;
    snapshots.count_for(Duration::from_millis(plan.warm_up_ms)).await?;
    for _ in 0..plan.after_snapshots.unwrap_or(0) {
        snapshots.next().await?;
    }

    let before = (Usage::of(servers)?, own_cpu()?);
    let begun = Instant::now();
    lock(&samples).enter(Phase::Window);
    let mut snapshot_count = snapshots.count_for(Duration::from_millis(plan.window_ms)).await?;
    if plan.after_snapshots.is_some() {
        snapshots.next().await?;
        snapshot_count += 1;
    }
    // A stall that outlasts the window prolongs it, and so shows as a low rate.
    until_ended(&samples, plan.in_flight).await?;
    lock(&samples).enter(Phase::Over);
    let measured_ms = u64::try_from(begun.elapsed().as_millis())?;
    let after = (Usage::of(servers)?, own_cpu()?);

    while let Some(ended) = working.join_next().await {
        ended.context("a request panicked")?;
    }
    let samples = lock(&samples);
    let operations = samples.latency_us.len();
    if operations == 0 {
        bail!("no request succeeded in time; first error: {:?}", samples.first_error);
    }
    let latency = |quantile| samples.latency_us.value_at_quantile(quantile);
    Ok(Measured {
        target: T::NAME,
        plan,
        measured_ms,
        snapshots: snapshot_count,
        operations,
        errors: samples.errors,
        first_error: samples.first_error.clone(),
        ops_per_s: per(operations * 1_000, measured_ms),
        p50_us: latency(0.5),
        p99_us: latency(0.99),
        p999_us: latency(0.999),
        max_us: samples.latency_us.max(),
        client_cpu_us_per_op: per(after.1 - before.1, operations),
        servers: (!servers.is_empty()).then(|| after.0.since(&before.0, operations)),
    })
}

/// Waits until `count` requests have ended in the current phase.
async fn until_ended(samples: &Mutex<Samples>, count: usize) -> Result<()> {
    let begun = Instant::now();
    while lock(samples).ended < count {
        ensure!(begun.elapsed() < PATIENCE, "the server has not answered in {PATIENCE:?}");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    Ok(())
}

/// Keeps one request in flight until the window ends.
async fn repeat<T: Target>(target: T, plan: Plan, number: u64, samples: Arc<Mutex<Samples>>) {
    // Every run requests the same keys.
    let mut random = Pcg64Mcg::seed_from_u64(number);
    let value = plan.data.value();
    while lock(&samples).phase != Phase::Over {
        if plan.pause_ms > 0 {
            tokio::time::sleep(Duration::from_millis(random.next_u64() % plan.pause_ms)).await;
        }
        let key = plan.data.key(random.next_u64() % plan.data.keys);
        let begun = Instant::now();
        let result = match plan.kind {
            Kind::Put => target.put(key, value.clone()).await,
            Kind::Mix if random.next_u64().is_multiple_of(10) => target.put(key, value.clone()).await,
            Kind::Get | Kind::Mix => target.get(key, Read::Linearizable).await.map(drop),
            Kind::Local => target.get(key, Read::Local).await.map(drop),
            Kind::Txn => target.compare_and_put(key, value.clone()).await,
            Kind::Watch => target.put_watched(value.clone()).await,
            Kind::Event => target.put_watched_elsewhere(value.clone()).await,
            Kind::Ping => target.ping().await,
            Kind::Multi => target.put_in_multi(key, value.clone()).await,
        };
        let has_failed = result.is_err();
        lock(&samples).add(result, begun.elapsed());
        if has_failed {
            tokio::time::sleep(PAUSE_AFTER_ERROR).await;
        }
    }
}

fn lock(samples: &Mutex<Samples>) -> MutexGuard<'_, Samples> {
    samples.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Writes every key once, `at_once` of them in a transaction.
pub(crate) async fn fill<T: Target>(endpoints: &[String], data: Data, at_once: u64) -> Result<()> {
    let target = T::connect(endpoints).await?;
    let value = data.value();
    let next = Arc::new(std::sync::atomic::AtomicU64::new(0));
    // Large values are written one by one, because the size of a transaction is limited.
    let at_once = if data.value_bytes > 4_096 { 1 } else { at_once };
    let keys_in_flight = KEYS_IN_FLIGHT.min(BYTES_IN_FLIGHT / data.value_bytes.max(1));
    let mut working = JoinSet::new();
    for _ in 0..FILLERS.min(keys_in_flight / usize::try_from(at_once)?).max(1) {
        let (target, next, value) = (target.clone(), Arc::clone(&next), value.clone());
        working.spawn(async move {
            loop {
                let from = next.fetch_add(at_once, std::sync::atomic::Ordering::Relaxed);
                let mut pairs: Vec<(Bytes, Bytes)> =
                    (from..data.keys.min(from + at_once)).map(|number| (data.key(number), value.clone())).collect();
                match pairs.pop() {
                    None => return anyhow::Ok(()),
                    Some((key, value)) if pairs.is_empty() => target.put(key, value).await?,
                    Some(last) => {
                        pairs.push(last);
                        target.put_all(pairs).await?;
                    }
                }
            }
        });
    }
    while let Some(ended) = working.join_next().await {
        ended.context("a writer panicked")??;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_has_the_digits_of_its_number() {
        let data = Data { keys: 1, key_bytes: 4, value_bytes: 0 };
        for number in [0, 7, 10, 9_999, 10_000, u64::MAX] {
            assert_eq!(data.key(number), format!("{number:04}"));
        }
    }
}
