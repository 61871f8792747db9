//! The cost of snapshots: `cargo bench -p raftd-tests --bench snapshots`. Takes some minutes and a few GiB of disk.
//!
//! Three servers store a million keys. Writers change random keys until the servers have taken some more snapshots. While a server takes
//! one, its data directory has an unfinished file. A write that overlaps a snapshot at any server counts as "during a snapshot".
//!
//! Prints the latencies of both kinds of writes.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use kv_client::{Client, ClientConfig};
use raftd_tests::Cluster;
use tokio::task::JoinSet;

const KEYS: u64 = 1_000_000;
const VALUE_BYTES: usize = 128;
/// Enough for batches, without overloading two cores.
const WRITERS: u64 = 16;
/// The number of snapshots to wait for, of all servers.
const SNAPSHOTS: usize = 4;
/// How often the data directories are checked.
const LOOK_INTERVAL: Duration = Duration::from_millis(2);

/// The start and end of a write.
type Write = (Instant, Instant);

fn main() -> anyhow::Result<()> {
    // `cargo test --benches` only checks that a bench starts.
    if std::env::args().any(|argument| argument == "--test") {
        return Ok(());
    }
    let mut cluster = Cluster::start(3);
    let endpoints = cluster.endpoints();
    let folders: Vec<PathBuf> = cluster.ids().into_iter().map(|id| cluster.node(id).data().to_owned()).collect();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(raftd_load::load(&endpoints, &format!("fill --keys {KEYS} --at-once 1")))?;
    runtime.block_on(measure(&endpoints, &folders))
}

async fn measure(endpoints: &[String], folders: &[PathBuf]) -> anyhow::Result<()> {
    let is_over = Arc::new(AtomicBool::new(false));
    let seed = Arc::new(AtomicU64::new(1));
    let mut writing = JoinSet::new();
    for _ in 0..WRITERS {
        let client = Client::connect(ClientConfig::new(endpoints))?;
        writing.spawn(write(client, Arc::clone(&seed), Arc::clone(&is_over)));
    }
    let begun = Instant::now();
    let snapshots = watch(folders).await;
    is_over.store(true, Ordering::Relaxed);
    let mut writes: Vec<Write> = Vec::new();
    while let Some(ended) = writing.join_next().await {
        writes.extend(ended??);
    }
    let overlaps = |&(from, to): &Write| snapshots.iter().any(|&(began, ended)| from < ended && to > began);
    let (with, without): (Vec<Write>, Vec<Write>) = writes.into_iter().partition(overlaps);
    let longest = snapshots.iter().map(|&(began, ended)| ended - began).max().unwrap_or_default();
    println!(
        "{} snapshots, the longest took {:.1} s; {WRITERS} writers, {:.0} s",
        snapshots.len(),
        longest.as_secs_f64(),
        begun.elapsed().as_secs_f64()
    );
    println!("    writes during a snapshot: {}", summary(with));
    println!("    other writes:             {}", summary(without));
    Ok(())
}

/// Waits for [`SNAPSHOTS`] snapshots. Returns the start and end of each.
async fn watch(folders: &[PathBuf]) -> Vec<(Instant, Instant)> {
    let mut in_progress: Vec<Option<Instant>> = vec![None; folders.len()];
    let mut taken = Vec::new();
    // Snapshots that are in progress already belong to the filling of the store.
    let mut has_been_idle = vec![false; folders.len()];
    while taken.len() < SNAPSHOTS {
        for ((folder, since), was_idle) in folders.iter().zip(&mut in_progress).zip(&mut has_been_idle) {
            let now = Instant::now();
            match (is_taking(folder), since.take()) {
                (true, Some(began)) => *since = Some(began),
                (true, None) => *since = Some(now),
                (false, Some(began)) if *was_idle => taken.push((began, now)),
                (false, Some(_) | None) => *was_idle = true,
            }
        }
        tokio::time::sleep(LOOK_INTERVAL).await;
    }
    taken
}

/// Whether the data directory has an unfinished snapshot.
fn is_taking(folder: &Path) -> bool {
    let Ok(entries) = std::fs::read_dir(folder) else { return false };
    entries.filter_map(Result::ok).any(|entry| {
        let name = entry.file_name();
        let name = name.to_string_lossy();
        name.starts_with("snapshot") && name.ends_with(".tmp")
    })
}

/// Changes random keys until it is stopped.
async fn write(client: Client, seed: Arc<AtomicU64>, is_over: Arc<AtomicBool>) -> Result<Vec<Write>, kv_client::Error> {
    let mut writes = Vec::new();
    while !is_over.load(Ordering::Relaxed) {
        // A fixed sequence of keys without a pattern that helps caches (Knuth, TAOCP 3.2.1).
        let step = seed.fetch_add(1, Ordering::Relaxed).wrapping_mul(6_364_136_223_846_793_005) >> 32;
        let begun = Instant::now();
        client.set(key_of(step % KEYS), vec![b'w'; VALUE_BYTES]).await?;
        writes.push((begun, Instant::now()));
    }
    Ok(writes)
}

fn key_of(number: u64) -> String {
    format!("{number:016}")
}

fn summary(writes: Vec<Write>) -> String {
    let mut latencies: Vec<Duration> = writes.into_iter().map(|(began, ended)| ended - began).collect();
    latencies.sort_unstable();
    let at = |per_mille: usize| {
        let place = (latencies.len() * per_mille / 1_000).min(latencies.len().saturating_sub(1));
        latencies.get(place).copied().unwrap_or_default().as_secs_f64() * 1e3
    };
    format!(
        "{} writes, p50 {:.2} ms, p90 {:.2} ms, p99 {:.2} ms, p999 {:.2} ms, longest {:.1} ms",
        latencies.len(),
        at(500),
        at(900),
        at(990),
        at(999),
        at(1_000)
    )
}
