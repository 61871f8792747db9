//! The load generator for etcd, through the crate `etcd-client`.

use std::sync::{Arc};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration};

use anyhow::{Context, Result};
use bytes::{Bytes};
use etcd_client::{Client, DeleteOptions, GetOptions, Txn, TxnOp};
use raftd_load::{Read, Target};
use tokio::time::{sleep, timeout};

/// How long [`Target::put_with_retries`] waits for one node before it tries the next.
const NODE_LIMIT: Duration = Duration::from_millis(100);
/// Its pause after an error.
const PAUSE: Duration = Duration::from_millis(2);

#[derive(Clone)]
struct Etcd {
    /// One for each endpoint. Connections are opened by the first request.
    nodes: Arc<[Client]>,
    /// The index of the one that acknowledged the last write of [`Target::put_with_retries`].
    last: Arc<AtomicUsize>,
}

impl Etcd {
    fn first(&self) -> Client {
        self.nodes[0].clone()
    }
}

impl Target for Etcd {
    const NAME: &'static str = "etcd";

    async fn connect(endpoints: &[String]) -> Result<Self> {
        let mut nodes = Vec::new();
        for endpoint in endpoints {
            nodes.push(Client::connect([endpoint], None).await?);
        }
        anyhow::ensure!(!nodes.is_empty(), "no endpoints given");
        Ok(Self { nodes: nodes.into(), last: Arc::default() })
    }

    async fn put(&self, key: Bytes, value: Bytes) -> Result<()> {
        self.first().put(key, value, None).await?;
        Ok(())
    }

    async fn put_all(&self, pairs: Vec<(Bytes, Bytes)>) -> Result<()> {
        let puts: Vec<TxnOp> = pairs.into_iter().map(|(key, value)| TxnOp::put(key, value, None)).collect();
        self.first().txn(Txn::new().and_then(puts)).await?;
        Ok(())
    }

    async fn get(&self, key: Bytes, read: Read) -> Result<Option<Bytes>> {
        let options = match read {
            Read::Linearizable => None,
            Read::Local => Some(GetOptions::new().with_serializable()),
        };
        let found = self.first().get(key, options).await?;
        Ok(found.kvs().first().map(|pair| Bytes::copy_from_slice(pair.value())))
    }

    async fn put_with_retries(&self, key: Bytes, value: Bytes) -> Result<()> {
        loop {
            let index = self.last.load(Ordering::Relaxed);
            let mut node = self.nodes[index % self.nodes.len()].clone();
            match timeout(NODE_LIMIT, node.put(key.clone(), value.clone(), None)).await {
                Ok(Ok(_)) => return Ok(()),
                Ok(Err(_)) => sleep(PAUSE).await,
                Err(_) => {}
            }
            self.last.store(index + 1, Ordering::Relaxed);
        }
    }

    async fn leader(endpoints: &[String]) -> Result<Option<String>> {
        for endpoint in endpoints {
            let mut node = Client::connect([endpoint], None).await?;
            // An unreachable node is not the leader.
            let Ok(Ok(status)) = timeout(Duration::from_secs(1), node.status()).await else { continue };
            let own = status.header().context("a status has a header")?.member_id();
            if status.leader() == own {
                return Ok(Some(endpoint.clone()));
            }
        }
        Ok(None)
    }

    async fn back_up(&self) -> Result<u64> {
        let mut stream = self.first().snapshot().await?;
        let mut bytes = 0;
        while let Some(piece) = stream.message().await? {
            bytes += piece.blob().len() as u64;
        }
        Ok(bytes)
    }

    async fn delete_all(&self) -> Result<()> {
        self.first().delete("", Some(DeleteOptions::new().with_all_keys())).await?;
        Ok(())
    }

    async fn compact(&self) -> Result<()> {
        let written = self.first().put("compacted", "", None).await?;
        self.first().compact(written.header().context("a response has a header")?.revision(), None).await?;
        Ok(())
    }
}

fn main() -> Result<()> {
    raftd_load::main::<Etcd>()
}
