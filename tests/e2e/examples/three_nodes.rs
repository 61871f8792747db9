//! Three nodes of the key-value database in one program. The leader is stopped; what was acknowledged is still there.

use std::collections::BTreeMap;
use std::error::Error;

use kv_client::{Client, Consistency};
use raftd::Server;

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    lose_the_leader("data", ["127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"]).await
}

/// Writes a value, stops the leader, and reads the value.
pub async fn lose_the_leader(folder: &str, addresses: [&str; 3]) -> Result<(), Box<dyn Error>> {
    let cluster = format!("1={},2={},3={}", addresses[0], addresses[1], addresses[2]);
    let mut servers = BTreeMap::new();
    for (id, address) in (1..).zip(addresses) {
        let builder = Server::builder().set("id", id).set("listen", address).set("cluster", &cluster);
        servers.insert(id, builder.set("data-dir", format!("{folder}/{id}")).start().await?);
    }
    let client = Client::builder(addresses).build()?;
    let written = client.set("color", "green").await?;

    let leader = loop {
        if let Some(leader) = client.status().await?.leader {
            break leader;
        }
    };
    servers.remove(&leader).ok_or("the leader is one of the three")?.shutdown().await?;

    let read = client.get("color", Consistency::Linearizable).await?; // the other two elect a leader
    assert_eq!(read.item.map(|item| item.value), Some("green".into()));
    assert_eq!(read.revision, written.revision);
    for server in servers.into_values() {
        server.shutdown().await?; // works without a majority, too
    }
    Ok(())
}
