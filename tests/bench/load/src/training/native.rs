//! Requests in raftd's own protocol.

use std::time::Duration;

use anyhow::Result;
use kv_client::{Client, Compare, Consistency, KeysWatchRequest, Op, ScanRequest, SetOptions, Txn};

use super::data::{Data, WATCHED_PREFIX};

pub(super) async fn send(client: Client, mut data: Data, count: u64) -> Result<()> {
    for _ in 0..count {
        let key = data.key();
        match data.below(100) {
            0..60 => _ = client.set(key, data.value()).await?,
            60..80 => _ = client.get(key, Consistency::Linearizable).await?,
            80..89 => _ = client.get(key, Consistency::Local).await?,
            89..92 => _ = client.delete(key).await?,
            92..96 => {
                let update = [Op::set(key.clone(), data.value()), Op::increment("/shop/updates", 1)];
                client.txn(Txn::if_all([Compare::exists(key)]).then(update).otherwise([Op::get(data.key())])).await?;
            }
            96 => _ = client.compare_and_swap(key, data.value(), data.value()).await?,
            97 => _ = client.increment("/shop/visits", 1).await?,
            98 => _ = client.set_with(key, data.value(), SetOptions::expiring_after(Duration::from_secs(1))).await?,
            _ => _ = client.scan(ScanRequest::new(data.folder())).await?,
        }
    }
    Ok(())
}

pub(super) async fn watch(client: Client) -> Result<()> {
    let mut watch = client.watch_keys(KeysWatchRequest::prefix(WATCHED_PREFIX)).await?;
    loop {
        watch.next().await?;
    }
}
