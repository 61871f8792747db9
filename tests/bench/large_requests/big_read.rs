//! One client reads a very large range, while another sends small writes and lease renewals through the same node.
//!
//! That node is the leader of three, since every write and renewal in the cluster depends on it. The speed of a machine drifts, so
//! rounds without and with the read alternate, and the result is the median ratio of neighbouring rounds.

use std::cmp::Ordering;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use etcd_api::{Client, LeaseId, LeaseResponse, Method, PutResponse};
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_calls::put_of;

use crate::data::{self, Data, SMALL_VALUE_BYTES};
use crate::download::{Protocol, read_all};
use crate::on_own_thread;
use crate::probe::{Latency, Probe};
use crate::report::{line, line_with_goal, mib, ms};
use crate::usage::{Memory, Usage};

/// The least length of a round. A read that ends sooner is repeated, so that both kinds of rounds have enough samples.
const ROUND: Duration = Duration::from_secs(2);
/// Snapshots are kept out of the measurement. They would slow down the loading, and would free the log's memory, which the node
/// could then reuse for the read without growing.
const FLAGS: [&str; 2] = ["--snapshot-threshold", "8GiB"];
const GOAL_P99_RATIO: f64 = 3.0;
const GOAL_GROWTH_BYTES: u64 = 64 << 20;

/// What the bystander has measured in one round.
struct Round {
    writes: Latency,
    renewals: Latency,
}

/// Two neighbouring rounds.
struct Pair {
    usual: Round,
    reading: Round,
    read_time: Duration,
    memory: Memory,
}

pub(crate) async fn measure(read_mib: u16, value_kib: u16, rounds: u32) -> Result<()> {
    let data =
        Data { keys: (i64::from(read_mib) << 10) / i64::from(value_kib), value_bytes: usize::from(value_kib) << 10 };
    println!("big-read: {read_mib} MiB in {} values of {value_kib} KiB, from the leader of three nodes", data.keys);
    let mut cluster = Cluster::start_with(3, &FLAGS);
    let revision = data.load(&connect(&cluster.address(cluster.leader())).await, None).await?;
    for id in cluster.ids() {
        Usage::of(cluster.node(id)).wait_until_idle().await?;
    }
    let leader = cluster.leader();
    let (address, usage) = (cluster.address(leader), Usage::of(cluster.node(leader)));
    let bystander = connect(&address).await;
    let lease = data::grant_lease(&bystander).await?;

    let mut pairs = Vec::new();
    for _ in 0..rounds {
        // What the node still has to do for the previous read must not raise the usual latency.
        usage.wait_until_idle().await?;
        let pause = async {
            tokio::time::sleep(ROUND).await;
            Ok(())
        };
        // The memory is sampled in both rounds, so that the cost of sampling does not count against the read.
        let (_, usual) = probe_during(&bystander, lease, usage.memory_during(pause)).await?;
        let read = on_own_thread(read_for_a_round(address.clone(), data, revision));
        let ((read_time, memory), reading) = probe_during(&bystander, lease, usage.memory_during(read)).await?;
        pairs.push(Pair { usual, reading, read_time, memory });
    }
    report(&pairs)
}

/// Reads the range until the round is over. Returns the mean time of a read.
async fn read_for_a_round(address: String, data: Data, revision: i64) -> Result<Duration> {
    let (started, mut reads) = (Instant::now(), 0);
    while reads == 0 || started.elapsed() < ROUND {
        read_all(&address, Protocol::Grpc, data, revision).await.context("the read failed")?;
        reads += 1;
    }
    Ok(started.elapsed() / reads)
}

async fn probe_during<T>(client: &Client, lease: i64, work: impl Future<Output = Result<T>>) -> Result<(T, Round)> {
    let (writer, renewer) = (client.clone(), client.clone());
    let writes = Probe::start(move || write(writer.clone()));
    let renewals = Probe::start(move || renew(renewer.clone(), lease));
    let result = work.await?;
    let (writes, renewals) = tokio::try_join!(writes.finish(), renewals.finish())?;
    Ok((result, Round { writes, renewals }))
}

async fn write(client: Client) -> Result<()> {
    let request = put_of("bystander", vec![b'v'; SMALL_VALUE_BYTES]);
    client.call::<PutResponse>(Method::Put, &request).await.context("a small write failed")?;
    Ok(())
}

/// Renews the lease on a stream of its own, as `KeepAliveOnce` does in etcd's client.
async fn renew(client: Client, id: i64) -> Result<()> {
    let renewed: LeaseResponse =
        client.call(Method::LeaseKeepAlive, &LeaseId { id }).await.context("a renewal failed")?;
    ensure!(renewed.ttl > 0, "the bystander's lease has expired");
    Ok(())
}

fn report(pairs: &[Pair]) -> Result<()> {
    line("time of a read", ms(median(pairs.iter().map(|pair| pair.read_time), Duration::cmp)));
    report_latency("small writes", pairs, |round| round.writes);
    report_latency("lease renewals", pairs, |round| round.renewals);
    // A median would hide the growth, because later reads reuse the memory that the first one has obtained.
    let memory = pairs.iter().map(|pair| pair.memory).max_by_key(|memory| memory.growth_bytes()).context("no round")?;
    line_with_goal(
        "growth of resident memory",
        format!("{} from {}", mib(memory.growth_bytes()), mib(memory.before_bytes)),
        format!("less than {}", mib(GOAL_GROWTH_BYTES)),
        memory.growth_bytes() < GOAL_GROWTH_BYTES,
    );
    Ok(())
}

fn report_latency(name: &str, pairs: &[Pair], of: fn(&Round) -> Latency) {
    let latencies = || pairs.iter().map(|pair| (of(&pair.usual), of(&pair.reading)));
    let usual = ms(median(latencies().map(|(usual, _)| usual.p99), Duration::cmp));
    let reading = ms(median(latencies().map(|(_, reading)| reading.p99), Duration::cmp));
    let ratio = median(latencies().map(|(usual, reading)| reading.p99.div_duration_f64(usual.p99)), f64::total_cmp);
    line_with_goal(
        &format!("p99 of {name}"),
        format!("usually {usual}, during the read {reading}, ratio {ratio:.1}"),
        format!("at most {GOAL_P99_RATIO}"),
        ratio <= GOAL_P99_RATIO,
    );
    let usual = ms(latencies().map(|(usual, _)| usual.longest).max().unwrap_or_default());
    let reading = ms(latencies().map(|(_, reading)| reading.longest).max().unwrap_or_default());
    line(&format!("slowest of all {name}"), format!("usually {usual}, during the read {reading}"));
}

fn median<T: Copy>(values: impl Iterator<Item = T>, compare: fn(&T, &T) -> Ordering) -> T {
    let mut values: Vec<T> = values.collect();
    values.sort_by(compare);
    *values.get(values.len() / 2).expect("there is a round")
}
