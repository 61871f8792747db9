//! The etcd API of raftd beside etcd: `cargo bench -p raftd-tests --bench etcd [-- LOAD ..]`.
//!
//! Both clusters have three nodes on this machine, and get the same requests from the same gRPC client, at their leader.
//! Their rounds alternate, each on a new cluster. `tests/etcd/speed.sh` does the same with etcd's own Go client.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context, Result};
use bytes::Bytes;
use clap::{Parser, ValueEnum};
use etcd_api::{
    Client, Compare, Method, PutRequest, PutResponse, RangeRequest, RangeResponse, RequestOp, TxnRequest, TxnResponse,
    WatchCreateRequest, WatchRequest, WatchResponse, compare_result, compare_target,
};
use raftd_tests::Cluster;
use raftd_tests::etcd::{Etcd, connect, leader};
use tokio::task::JoinSet;

const CONNECTIONS: usize = 4;
const KEYS_PER_CLIENT: usize = 100;
const VALUE: Bytes = Bytes::from_static(&[b'v'; 128]);
/// All watches have the same key, and each connection has a stream of so many.
const WATCHES_PER_STREAM: usize = 250;

#[derive(Parser)]
struct Plan {
    /// The loads to run
    #[arg(default_values = ["put", "range", "txn", "watch"])]
    loads: Vec<Load>,
    /// Rounds of each system
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// Length of a round, in ms
    #[arg(long, default_value_t = 3_000)]
    window_ms: u64,
    /// Requests in flight
    #[arg(long, default_value_t = 256)]
    in_flight: usize,
    /// Set by `cargo bench`. `cargo test --benches` only checks that a bench starts.
    #[arg(long, hide = true)]
    bench: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Load {
    Put,
    /// Linearizable reads of one key.
    Range,
    /// A comparison and a put.
    Txn,
    /// Events: a thousand watches of one key, which is written again when all have its last value.
    Watch,
}

/// Operations a second; microseconds of CPU for each in the three servers, and in this process.
type Round = [f64; 3];

fn main() -> Result<()> {
    let plan = Plan::parse();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    for &load in plan.loads.iter().filter(|_| plan.bench) {
        let (mut of_etcd, mut of_raftd) = (Vec::new(), Vec::new());
        for _ in 0..plan.rounds {
            let etcd = Etcd::start(3).context("etcd is not installed; on Debian: apt install etcd-server")?;
            let pids: Vec<_> = etcd.members.iter().map(|member| member.pid().to_string()).collect();
            of_etcd.push(runtime.block_on(measure(&plan, load, &etcd.endpoints(), &pids))?);
            drop(etcd);
            let mut cluster = Cluster::start(3);
            cluster.leader();
            let pids: Vec<_> = cluster.ids().into_iter().map(|id| cluster.node(id).pid().to_string()).collect();
            of_raftd.push(runtime.block_on(measure(&plan, load, &cluster.endpoints(), &pids))?);
        }
        let [etcd, raftd] = [of_etcd, of_raftd].map(medians);
        for (name, [rate, servers, client]) in [("etcd", etcd), ("raftd", raftd)] {
            println!("{load:?}\t{name}\t{rate:.0}/s\tCPU: servers {servers:.1} µs, client {client:.1} µs");
        }
        println!("{load:?}\tratio\t{:.1}\tCPU: servers 1/{:.1}", raftd[0] / etcd[0], etcd[1] / raftd[1]);
    }
    Ok(())
}

fn medians(rounds: Vec<Round>) -> Round {
    [0, 1, 2].map(|figure| {
        let mut values: Vec<f64> = rounds.iter().filter_map(|round| round.get(figure).copied()).collect();
        values.sort_by(f64::total_cmp);
        values.get(values.len() / 2).copied().unwrap_or(f64::NAN)
    })
}

async fn measure(plan: &Plan, load: Load, endpoints: &[String], pids: &[String]) -> Result<Round> {
    let (address, mut clients) = (leader(endpoints).await.context("there is no leader")?, Vec::new());
    for _ in 0..CONNECTIONS {
        clients.push(connect(address).await);
    }
    let (done, mut tasks) = (Arc::new(AtomicU64::new(0)), JoinSet::new());
    let mut fill = JoinSet::new();
    for (number, client) in clients.iter().cycle().take(plan.in_flight).cloned().enumerate() {
        fill.spawn(async move { request(&client, Load::Put, key(number, 0)).await });
    }
    fill.join_all().await.into_iter().collect::<Result<()>>()?;
    if load == Load::Watch {
        tasks.spawn(fan_out(clients, Arc::clone(&done)));
    } else {
        for (number, client) in clients.iter().cycle().take(plan.in_flight).cloned().enumerate() {
            let (done, keys) = (Arc::clone(&done), if load == Load::Range { 1 } else { KEYS_PER_CLIENT });
            tasks.spawn(async move {
                for key in (0..keys).map(|place| key(number, place)).collect::<Vec<_>>().into_iter().cycle() {
                    request(&client, load, key).await?;
                    done.fetch_add(1, Ordering::Relaxed);
                }
                Ok(())
            });
        }
    }
    let sample = async |after| -> Result<[f64; 3]> {
        tokio::time::sleep(after).await;
        let servers = pids.iter().map(|pid| cpu_us(pid)).sum::<Result<f64>>()?;
        Ok([done.load(Ordering::Relaxed) as f64, servers, cpu_us("self")?])
    };
    let before = sample(Duration::from_secs(1)).await?;
    let began = std::time::Instant::now();
    let after = sample(Duration::from_millis(plan.window_ms)).await?;
    tasks.try_join_next().transpose()?.transpose()?;
    let operations = after[0] - before[0];
    Ok([
        operations / began.elapsed().as_secs_f64(),
        (after[1] - before[1]) / operations,
        (after[2] - before[2]) / operations,
    ])
}

fn key(client: usize, place: usize) -> Bytes {
    format!("{client:08}{place:08}").into()
}

async fn request(client: &Client, load: Load, key: Bytes) -> Result<()> {
    let put = PutRequest { key: key.clone(), value: VALUE, ..PutRequest::default() };
    match load {
        Load::Put | Load::Watch => _ = client.call::<PutResponse>(Method::Put, &put).await?,
        Load::Range => {
            let found: RangeResponse =
                client.call(Method::Range, &RangeRequest { key, ..RangeRequest::default() }).await?;
            anyhow::ensure!(found.count == 1, "the key is missing");
        }
        Load::Txn => {
            let (result, target) = (compare_result::LESS, compare_target::MOD);
            let compare = vec![Compare { result, target, key, mod_revision: i64::MAX, ..Compare::default() }];
            let success = vec![RequestOp { request_put: Some(Box::new(put)), ..RequestOp::default() }];
            let done: TxnResponse =
                client.call(Method::Txn, &TxnRequest { compare, success, failure: Vec::new() }).await?;
            anyhow::ensure!(done.succeeded, "the comparison has failed");
        }
    }
    Ok(())
}

async fn fan_out(clients: Vec<Client>, done: Arc<AtomicU64>) -> Result<()> {
    let mut streams = Vec::new();
    for client in &clients {
        let (requests, receiver) = tokio::sync::mpsc::channel(WATCHES_PER_STREAM);
        let create = WatchCreateRequest { key: key(0, 0), ..WatchCreateRequest::default() };
        for _ in 0..WATCHES_PER_STREAM {
            requests.try_send(WatchRequest { create_request: Some(create.clone()), ..WatchRequest::default() })?;
        }
        streams.push((requests, client.stream::<WatchResponse>(Method::Watch, receiver).await?));
    }
    loop {
        // First the responses that the watches were created.
        for (_, responses) in &mut streams {
            for _ in 0..WATCHES_PER_STREAM {
                let response = responses.next().await?.context("the stream has ended")?;
                done.fetch_add(response.events.len() as u64, Ordering::Relaxed);
            }
        }
        request(clients.first().context("there is a client")?, Load::Put, key(0, 0)).await?;
    }
}

/// The user and system time of a process. A tick of `/proc` is 10 ms.
fn cpu_us(pid: &str) -> Result<f64> {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat"))?;
    let ticks = stat.rsplit(") ").next().unwrap_or_default().split(' ').skip(11).take(2);
    ticks.map(|ticks| Ok(ticks.parse::<f64>()? * 10_000.0)).sum()
}
