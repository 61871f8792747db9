//! Three nodes with little memory under a mixed, excessive load: `cargo bench -p raftd-tests --bench memory_limit`.
//!
//! Clients fill the store past its quota with small and large values, read all of it, and delete parts, while a follower is killed
//! and restarted. The run fails if a node ends or exceeds its memory, or if an acknowledged write is missing afterwards.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use clap::Parser;
use kv_client::{Client, Consistency, ErrorKind, Get, Keys};
use raftd_tests::{Cluster, bench};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::sleep;

/// The size of the values of each writer, and how many such writers there are.
const WRITERS: [(usize, u64); 4] = [(100, 64), (1_100, 32), (20_000, 16), (1 << 20, 16)];
const READERS: usize = 8;

#[derive(Parser)]
struct Plan {
    /// Duration of the load, in seconds
    #[arg(long, default_value_t = 600)]
    seconds: u64,
    /// Memory of each node, in MiB
    #[arg(long, default_value_t = 512)]
    memory_mib: u64,
    /// A writable cgroup with the memory controller: each node gets a limited group in it instead of --memory
    #[arg(long, value_name = "FOLDER")]
    cgroup: Option<PathBuf>,
}

#[derive(Debug, Default)]
struct Counts {
    written_bytes: AtomicU64,
    refused_writes: AtomicU64,
    read_bytes: AtomicU64,
    /// The keys `kept/0` to this one, exclusive, were acknowledged.
    kept: AtomicU64,
}

fn main() -> Result<()> {
    let plan: Plan = bench::arguments("--seconds 1 --memory-mib 256");
    let mut cluster = start(&plan)?;
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    let counts = Arc::default();
    let mut load = runtime.block_on(async { begin_load(&cluster.endpoints(), &counts) })?;

    let end = Instant::now() + Duration::from_secs(plan.seconds);
    let mut peak_bytes = 0;
    let mut observe = |cluster: &mut Cluster| {
        for id in cluster.ids() {
            ensure!(cluster.node(id).is_running(), "node {id} has ended");
            peak_bytes = peak_bytes.max(cluster.node(id).peak_resident_bytes());
        }
        Ok(())
    };
    let run_load_for = |seconds| runtime.block_on(async { sleep(Duration::from_secs(seconds)).await });

    // After a short absence the follower is served from the log, and after a long one it gets a snapshot.
    for absence_s in [1, 15].into_iter().cycle().take_while(|_| Instant::now() < end) {
        run_load_for(15);
        observe(&mut cluster)?;
        let follower = cluster.leader() % 3 + 1;
        cluster.node(follower).kill();
        run_load_for(absence_s);
        cluster.node(follower).start();
    }

    ensure!(load.try_join_next().is_none(), "a client has panicked");
    runtime.block_on(load.shutdown());
    runtime.block_on(check_kept(&cluster.endpoints(), counts.kept.load(Ordering::Relaxed)))?;
    cluster.common_hash();
    observe(&mut cluster)?;

    println!("{counts:?}; the largest node had {} of {} MiB at its peak", peak_bytes >> 20, plan.memory_mib);
    ensure!(peak_bytes <= plan.memory_mib << 20, "a node has exceeded its memory");
    ensure!(counts.refused_writes.load(Ordering::Relaxed) > 0, "the store was never full");
    Ok(())
}

fn start(plan: &Plan) -> Result<Cluster> {
    let Some(parent) = &plan.cgroup else {
        return Ok(Cluster::start_with(3, &["--memory", &format!("{}MiB", plan.memory_mib)]));
    };
    let mut cluster = Cluster::new(3, &[]);
    for id in cluster.ids() {
        let group = parent.join(format!("raftd-{id}"));
        std::fs::create_dir_all(&group)?;
        let limit =
            ["memory.max", "memory.limit_in_bytes"].map(|name| group.join(name)).into_iter().find(|file| file.exists());
        std::fs::write(limit.context("the cgroup has no memory controller")?, (plan.memory_mib << 20).to_string())?;
        let members = group.join("cgroup.procs");
        cluster.node(id).run_under(&["sh", "-c", r#"echo $$ > "$0" && exec "$@""#, &members.to_string_lossy()]);
    }
    cluster.start_all();
    Ok(cluster)
}

fn begin_load(endpoints: &[String], counts: &Arc<Counts>) -> Result<JoinSet<()>> {
    let mut load = JoinSet::new();
    let client = |first: usize| Client::builder(endpoints.iter().cycle().skip(first).take(endpoints.len())).build();

    for (kind, (value_bytes, writers)) in WRITERS.into_iter().enumerate() {
        let (client, value) = (client(kind)?, Bytes::from(vec![b'v'; value_bytes]));
        for writer in 0..writers {
            load.spawn(fill(
                client.clone(),
                format!("data/{}/{kind}/{writer}/", writer % 4),
                value.clone(),
                Arc::clone(counts),
            ));
        }
    }

    for (reader, address) in endpoints.iter().cycle().take(READERS).enumerate() {
        load.spawn(read_all(client(reader)?, address.clone(), Arc::clone(counts)));
    }
    load.spawn(keep(client(0)?, Arc::clone(counts)));

    let client = client(1)?;
    load.spawn(async move {
        for part in (0..4).cycle() {
            sleep(Duration::from_secs(2)).await;
            // It may fail while a node restarts.
            let _ = client.delete_keys(Keys::Prefix(format!("data/{part}/").into())).await;
        }
    });
    Ok(load)
}

/// Writes new keys. Once the store is full it overwrites them, which the quota allows.
async fn fill(client: Client, prefix: String, value: Bytes, counts: Arc<Counts>) {
    let mut number = 0_u64;
    loop {
        match client.set(format!("{prefix}{number}"), value.clone()).await {
            Ok(_) => {
                counts.written_bytes.fetch_add(value.len() as u64, Ordering::Relaxed);
                number += 1;
            }
            Err(error) => {
                counts.refused_writes.fetch_add(u64::from(error.kind() == ErrorKind::NoSpace), Ordering::Relaxed);
                number = 0;
                sleep(Duration::from_millis(50)).await;
            }
        }
    }
}

/// Reads the whole store, in turns natively and through the etcd API. A read fails when its node is killed.
async fn read_all(client: Client, address: String, counts: Arc<Counts>) {
    let natively = async || -> Result<usize> {
        let mut range = client.range(Get::all(Keys::Prefix("data/".into())), None, Consistency::Local).await?;
        let mut size_bytes = 0;
        while let Some(page) = range.next().await? {
            size_bytes += page.iter().map(|item| item.value.len()).sum::<usize>();
        }
        Ok(size_bytes)
    };
    let as_etcd = async || -> Result<usize> {
        let request = etcd_api::RangeRequest { key: "data/".into(), range_end: "data0".into(), ..Default::default() };
        let stream = TcpStream::connect(&address).await?;
        let client = etcd_api::Client::over(stream, &address, false).await?;
        let found: etcd_api::RangeResponse = client.call(etcd_api::Method::Range, &request).await?;
        Ok(found.kvs.iter().map(|item| item.value.len()).sum())
    };
    loop {
        let size_bytes = natively().await.unwrap_or(0) + as_etcd().await.unwrap_or(0);
        counts.read_bytes.fetch_add(size_bytes as u64, Ordering::Relaxed);
        sleep(Duration::from_secs(3)).await;
    }
}

/// Writes keys that nobody deletes, each until it is acknowledged.
async fn keep(client: Client, counts: Arc<Counts>) {
    loop {
        let number = counts.kept.load(Ordering::Relaxed);
        if client.set(format!("kept/{number}"), number.to_string()).await.is_ok() {
            counts.kept.store(number + 1, Ordering::Relaxed);
        }
        sleep(Duration::from_millis(10)).await;
    }
}

async fn check_kept(endpoints: &[String], count: u64) -> Result<()> {
    let client = Client::builder(endpoints).timeout(Duration::from_secs(60)).build()?;
    ensure!(count > 0, "no write was acknowledged");
    for number in 0..count {
        let found = client.get(format!("kept/{number}"), Consistency::Linearizable).await?.item;
        ensure!(
            found.is_some_and(|item| item.value == number.to_string()),
            "kept/{number} was acknowledged and is lost"
        );
    }
    Ok(())
}
