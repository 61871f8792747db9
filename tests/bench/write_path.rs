//! The latency of one durable write and its lower bound: `cargo bench -p raftd-tests --bench write_path`.
//!
//! Both are measured in alternation, with the same layout of threads (`raftd_load::floor`).
//!
//! Prints medians in microseconds and their ratio. Machines drift, so only figures of one run compare.

use std::time::{Duration, Instant};

use kv_client::{Client, ClientConfig};
use raftd_load::floor::{Echoes, median};
use raftd_tests::{Cluster, programs};
use tokio::runtime::{Builder, Runtime};

/// The number of rounds.
const ROUNDS: usize = 5;
/// Writes per round.
const OPERATIONS: usize = 2_000;

fn main() -> anyhow::Result<()> {
    // `cargo test --benches` only checks that a bench starts.
    if std::env::args().any(|argument| argument == "--test") {
        return Ok(());
    }
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader();
    let endpoint = cluster.node(leader).address().to_owned();
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let client = runtime.block_on(async { Client::connect(ClientConfig::new([endpoint])) })?;
    let echoes = Echoes::start()?;
    let folder = programs::folder();

    let mut rows = Vec::new();
    for round in 0..=ROUNDS {
        let parts = echoes.measure(folder.path())?;
        let write = median(measure_writes(&runtime, &client)?);
        // The first round is the warm-up.
        if round > 0 {
            let floor = parts.total();
            println!(
                "round {round}: round trip {} us (one core {} us), fdatasync (3 at once) {} us, floor {} us; set p50 {} us, {:.2} x floor",
                parts.round_trip.as_micros(),
                parts.on_one_core.as_micros(),
                parts.sync.as_micros(),
                floor.as_micros(),
                write.as_micros(),
                write.as_secs_f64() / floor.as_secs_f64(),
            );
            rows.push((floor, write));
        }
    }
    let floor = median(rows.iter().map(|(floor, _)| *floor).collect());
    let write = median(rows.iter().map(|(_, write)| *write).collect());
    let ratio = write.as_secs_f64() / floor.as_secs_f64();
    println!(
        "median: floor {} us, set p50 {} us, {ratio:.2} x floor (durability: fdatasync on a majority)",
        floor.as_micros(),
        write.as_micros()
    );
    Ok(())
}

fn measure_writes(runtime: &Runtime, client: &Client) -> anyhow::Result<Vec<Duration>> {
    runtime.block_on(async {
        let value = vec![b'v'; 128];
        let mut samples = Vec::with_capacity(OPERATIONS);
        for operation in 0..OPERATIONS {
            let key = format!("{:016}", operation * 7919 % 100_000);
            let began = Instant::now();
            client.set(key, value.clone()).await?;
            samples.push(began.elapsed());
        }
        Ok(samples)
    })
}
