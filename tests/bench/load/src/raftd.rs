//! raftd as a target, through `kv-client` like any program.

use std::time::Duration;

use anyhow::Result;
use bytes::Bytes;
use kv_client::{Client, Consistency, ErrorKind, Keys, LeaseId, Operation, Transaction};
use tokio::time::timeout;

use crate::{DEADLINE, Outcome, Read, Renewal, Target};

/// How long after its deadline the client may take to say whether a write can be applied.
const VERDICT_LIMIT: Duration = Duration::from_millis(250);

/// A connection to raftd.
#[derive(Clone, Debug)]
pub struct Raftd(Client);

impl Target for Raftd {
    const NAME: &'static str = "raftd";

    async fn connect(endpoints: &[String]) -> Result<Self> {
        Ok(Self(Client::builder(endpoints).timeout(DEADLINE).build()?))
    }

    async fn put(&self, key: Bytes, value: Bytes) -> Result<()> {
        self.0.set(key, value).await?;
        Ok(())
    }

    async fn put_all(&self, pairs: Vec<(Bytes, Bytes)>) -> Result<()> {
        let then = pairs.into_iter().map(|(key, value)| Operation::Set { key, value }).collect();
        self.0.transact(Transaction { then, ..Transaction::default() }).await?;
        Ok(())
    }

    async fn put_with_deadline(&self, key: Bytes, value: Bytes) -> Outcome {
        // The client would wait longer for a large write that is still being sent.
        match timeout(DEADLINE + VERDICT_LIMIT, self.0.set(key, value)).await {
            Ok(Ok(_)) => Outcome::Applied,
            Ok(Err(error)) if !error.maybe_applied() => Outcome::Refused,
            Ok(Err(_)) | Err(_) => Outcome::Unknown,
        }
    }

    async fn grant_lease(&self, ttl: Duration) -> Result<u64> {
        let lease = self.0.grant_lease(ttl).await?.result;
        Ok(lease.id.0.get())
    }

    async fn renew_lease(&self, id: u64) -> Result<Renewal> {
        match self.0.keep_alive(LeaseId(id.try_into()?)).await {
            Ok(_) => Ok(Renewal::Renewed),
            Err(error) if error.kind() == ErrorKind::NoSuchLease => Ok(Renewal::Expired),
            Err(error) => Err(error.into()),
        }
    }

    async fn term(&self) -> Result<u64> {
        Ok(self.0.status().await?.term)
    }

    async fn get(&self, key: Bytes, read: Read) -> Result<Option<Bytes>> {
        let consistency = match read {
            Read::Linearizable => Consistency::Linearizable,
            Read::Local => Consistency::Local,
        };
        Ok(self.0.get(key, consistency).await?.item.map(|item| item.value))
    }

    async fn put_with_retries(&self, key: Bytes, value: Bytes) -> Result<()> {
        // The client finds the leader.
        self.put(key, value).await
    }

    async fn leader(endpoints: &[String]) -> Result<Option<String>> {
        let status = kv_client::Client::builder(endpoints).build()?.status().await?;
        let leader = status.nodes.into_iter().find(|node| Some(node.id) == status.leader);
        Ok(leader.and_then(|node| node.address))
    }

    async fn back_up(&self) -> Result<u64> {
        let mut backup = self.0.backup(Consistency::Linearizable).await?;
        let mut bytes = 0;
        while let Some(piece) = backup.next().await? {
            bytes += piece.data.len() as u64;
        }
        Ok(bytes)
    }

    async fn delete_all(&self) -> Result<()> {
        self.0.delete_keys(Keys::Prefix(Bytes::new())).await?;
        Ok(())
    }

    async fn compact(&self) -> Result<()> {
        // The latest revision is never compacted, and may be a large one.
        let latest = self.0.set("compacted", "").await?.revision;
        self.0.compact(latest).await?;
        Ok(())
    }
}
