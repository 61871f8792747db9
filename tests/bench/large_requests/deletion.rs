//! One request deletes very many keys, in a cluster of three nodes with the default timeouts.
//!
//! The deletion must be one revision, and must not keep a node from its heartbeats or from its other clients. The same holds for
//! the compaction that follows, which is when the nodes free the deleted keys. A bystander on each node sends local reads. Those
//! need no other node, so a slow one shows that its own node has paused.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use etcd_api::{
    Client, Code, CompactionRequest, DeleteRangeRequest, DeleteRangeResponse, Empty, HeaderResponse, LeaseId, Method,
    RangeRequest, RangeResponse, StatusResponse,
};
use kv_client::{ClientConfig, Consistency};
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_calls::put_of;

use crate::data::{self, Data, PUTS_PER_TRANSACTION, SMALL_VALUE_BYTES};
use crate::probe::Probe;
use crate::report::{line, line_with_goal, ms};
use crate::usage::Usage;

const BYSTANDER_KEY: &str = "bystander";
/// A long pause is a figure to report, so it must not make the bystander's read fail.
const BYSTANDER_TIMEOUT: Duration = Duration::from_secs(600);
/// How long the idle cluster is observed, to show which pauses are due to the machine.
const IDLE_TIME: Duration = Duration::from_secs(2);
/// A node may free memory in the background or with later writes, so the writes after a compaction last longer for more keys.
const WRITING_TIME_PER_MILLION_KEYS: Duration = Duration::from_secs(4);

/// The request that deletes the keys.
#[derive(Clone, Copy)]
pub(crate) enum Request {
    DeleteRange,
    LeaseRevoke,
}

/// The clients that observe one node.
struct Observer {
    etcd: Client,
    native: kv_client::Client,
}

pub(crate) async fn measure(request: Request, keys: i64) -> Result<()> {
    match request {
        Request::DeleteRange => println!("delete: {keys} keys with one request, on three nodes"),
        Request::LeaseRevoke => println!("revoke: a lease with {keys} keys, on three nodes"),
    }
    let mut cluster = Cluster::start(3);
    let client = connect(&cluster.address(cluster.leader())).await;
    let lease = match request {
        Request::DeleteRange => None,
        Request::LeaseRevoke => Some(data::grant_lease(&client).await?),
    };
    data::put_all(&client, vec![put_of(BYSTANDER_KEY, "v")]).await?;
    let loaded_at = Data { keys, value_bytes: SMALL_VALUE_BYTES }.load(&client, lease).await?;
    let mut observers = Vec::new();
    for id in cluster.ids() {
        observers.push(Observer::connect(cluster.address(id), keys).await?);
        Usage::of(cluster.node(id)).wait_until_idle().await?;
    }

    let idle = async {
        tokio::time::sleep(IDLE_TIME).await;
        Ok(())
    };
    observe("idle", &observers, idle).await?;
    let deleted_at = observe("deletion", &observers, async {
        let started = Instant::now();
        let deleted_at = match lease {
            None => delete_range(&client, keys).await?,
            Some(id) => revoke(&client, id).await?,
        };
        line("deletion: time", ms(started.elapsed()));
        line_with_goal("deletion: revisions", deleted_at - loaded_at, 1, deleted_at - loaded_at == 1);
        // The followers may still be applying the deletion, and their pauses count too.
        for observer in &observers {
            let revision = data::expect_count(&observer.etcd, 0).await?;
            ensure!(revision == deleted_at, "the deletion returned revision {deleted_at}, but a node is at {revision}");
        }
        Ok(deleted_at)
    })
    .await?;
    observe("compaction", &observers, async {
        compact(&client, deleted_at).await?;
        write_for(&client, WRITING_TIME_PER_MILLION_KEYS.mul_f64(keys as f64 / 1e6).max(IDLE_TIME)).await
    })
    .await
}

/// Runs `work`, and prints the longest pause of a bystander and the number of new terms during it.
async fn observe<T>(phase: &str, observers: &[Observer], work: impl Future<Output = Result<T>>) -> Result<T> {
    let term_before = highest_term(observers).await?;
    let probes: Vec<Probe> = observers.iter().map(Observer::start_probe).collect();
    let result = work.await?;
    let mut longest = Duration::ZERO;
    for probe in probes {
        longest = longest.max(probe.finish().await?.longest);
    }
    let new_terms = highest_term(observers).await? - term_before;
    line(&format!("{phase}: slowest local read"), ms(longest));
    line_with_goal(&format!("{phase}: new terms"), new_terms, 0, new_terms == 0);
    Ok(result)
}

async fn highest_term(observers: &[Observer]) -> Result<u64> {
    let mut term = 0;
    for observer in observers {
        let status: StatusResponse = observer.etcd.call(Method::Status, &Empty {}).await.context("no status")?;
        term = term.max(status.raft_term);
    }
    Ok(term)
}

impl Observer {
    /// Connects to a node, and waits until it has all keys.
    async fn connect(address: String, keys: i64) -> Result<Self> {
        let etcd = connect(&address).await;
        data::expect_count(&etcd, keys).await?;
        let config = ClientConfig { timeout: BYSTANDER_TIMEOUT, ..ClientConfig::new([address]) };
        let native = kv_client::ClientBuilder::from(config).build()?;
        // The first read opens the connection, which is not part of the measurement.
        read_locally(native.clone()).await?;
        Ok(Self { etcd, native })
    }

    fn start_probe(&self) -> Probe {
        let client = self.native.clone();
        Probe::start(move || read_locally(client.clone()))
    }
}

async fn read_locally(client: kv_client::Client) -> Result<()> {
    let response = client.get(BYSTANDER_KEY, Consistency::Local).await.context("a local read failed")?;
    ensure!(response.item.is_some(), "the bystander's key is missing");
    Ok(())
}

/// Deletes all keys, and returns the revision of the response.
async fn delete_range(client: &Client, keys: i64) -> Result<i64> {
    let RangeRequest { key, range_end, .. } = data::range();
    let request = DeleteRangeRequest { key, range_end, ..DeleteRangeRequest::default() };
    let response: DeleteRangeResponse = client.call(Method::DeleteRange, &request).await.context("cannot delete")?;
    ensure!(response.deleted == keys, "expected {keys} deleted keys, but the response reports {}", response.deleted);
    data::revision(response.header)
}

/// Revokes a lease, and returns the revision of the response.
async fn revoke(client: &Client, id: i64) -> Result<i64> {
    let response: HeaderResponse = client.call(Method::LeaseRevoke, &LeaseId { id }).await.context("cannot revoke")?;
    data::revision(response.header)
}

/// Compacts the history, and verifies that the revision before `revision` can no longer be read.
async fn compact(client: &Client, revision: i64) -> Result<()> {
    let (request, started) = (CompactionRequest { revision, ..CompactionRequest::default() }, Instant::now());
    match client.call::<HeaderResponse>(Method::Compact, &request).await {
        Ok(_) => line("compaction: time", ms(started.elapsed())),
        // The deleted keys can exceed the budget of the history, and the cluster then compacts it automatically.
        Err(status) if status.code == Code::OutOfRange => line("compaction: time", "already compacted"),
        Err(status) => return Err(status).context("cannot compact"),
    }
    let request = RangeRequest { revision: revision - 1, limit: 1, ..data::range() };
    let result = client.call::<RangeResponse>(Method::Range, &request).await;
    let is_compacted = result.as_ref().is_err_and(|status| status.code == Code::OutOfRange);
    ensure!(is_compacted, "a read of a compacted revision returned {result:?}");
    Ok(())
}

/// Writes new keys where the deleted ones were, one transaction at a time.
async fn write_for(client: &Client, time: Duration) -> Result<()> {
    let (started, mut keys) = (Instant::now(), 0);
    while started.elapsed() < time {
        let put = |number| put_of(data::key(number), vec![b'w'; SMALL_VALUE_BYTES]);
        data::put_all(client, (keys..).take(PUTS_PER_TRANSACTION).map(put).collect()).await.context("cannot write")?;
        keys += i64::try_from(PUTS_PER_TRANSACTION)?;
    }
    line("compaction: keys written after it", format!("{keys} in {:.0} s", time.as_secs_f64()));
    data::expect_count(client, keys).await.map(drop)
}
