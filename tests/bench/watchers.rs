//! The memory that a watch needs at its node, with a shared connection and with its own: `cargo bench -p raftd-tests --bench watchers`.

use std::time::Duration;

use anyhow::Result;
use kv_client::{Client, KeysWatch, KeysWatchRequest};
use raftd_tests::Cluster;
use tokio::task::JoinSet;

/// The number of watches in each measurement, and of the clients that they share. The first one warms up: it also grows the buffers
/// for a burst of requests.
const MEASUREMENTS: [(u64, u64); 3] = [(10_000, 1), (10_000, 1), (500, 500)];

fn main() -> Result<()> {
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader();
    let address = cluster.address(leader);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;

    // The first watches stay, so that the others cannot reuse their memory.
    let mut open = Vec::new();
    for (watches, clients) in MEASUREMENTS {
        let before = cluster.node(leader).resident_bytes();
        open.push(runtime.block_on(watch(&address, watches, clients))?);
        let growth = cluster.node(leader).resident_bytes().saturating_sub(before);

        println!("{watches} watches of {clients} clients: {} bytes each", growth / watches);
    }
    Ok(())
}

/// Starts watches of different keys, and waits until all have started.
async fn watch(address: &str, watches: u64, clients: u64) -> Result<Vec<KeysWatch>> {
    let connect = |_| Client::builder([address]).timeout(Duration::from_secs(60)).build();
    let clients = (0..clients).map(connect).collect::<Result<Vec<_>, _>>()?;

    let mut starting = JoinSet::new();
    for (number, client) in (0..watches).zip(clients.into_iter().cycle()) {
        let request = KeysWatchRequest::key(format!("other/{number:08}"));
        starting.spawn(async move { Ok(client.watch_keys(request).await?) });
    }
    starting.join_all().await.into_iter().collect()
}
