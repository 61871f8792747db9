//! The data of Redis clients, for `raftctl`: its size, its keys and its hashes. The native protocol calls it the annex.

use std::collections::{BTreeMap, BTreeSet};

use kv_store::api::{Consistency, RequestBody};
use kv_store::protocol::{AnnexHash, AnnexListing, AnnexPage, AnnexPosition, Findings, Inquiry};
use kv_store::{Details, StateHash};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout_at};

use super::status::RETRY_PAUSE;
use crate::call::request::CallRequest;
use crate::client::{Client, unexpected};
use crate::error::Error;

/// The hashes of the Redis data of some nodes at one position.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RedisHashes {
    /// The position.
    pub position: AnnexPosition,
    /// By ID: the hash, or `None` if the node did not reach the position in time. Empty if no node reports any use of Redis.
    pub hashes: BTreeMap<u64, Option<StateHash>>,
}

impl Client {
    /// The details of the status of one node; `None` if it sends none. It is not retried.
    pub async fn node_details(&self) -> Option<Details> {
        // The leader knows best, but this client may be unable to reach it, and must not wait to find that out.
        let preferred = self.address();
        let connected = self.shared.pool.connected();
        let addresses = connected.iter().map(|(address, _)| address);
        let address = addresses.max_by_key(|address| **address == preferred).unwrap_or(&preferred);
        self.request_with_details(address, RequestBody::NodeStatus, self.shared.state.config.timeout).await.ok()?.1
    }

    /// Returns a page of Redis keys with their sizes.
    pub async fn redis_keys(&self, listing: AnnexListing, reads: Consistency) -> Result<AnnexPage, Error> {
        let (body, payload) = self.call(CallRequest::ListAnnex(listing, reads), self.deadline()).await?;
        AnnexPage::from_payload(&payload).ok_or_else(|| unexpected(&body))
    }

    /// Returns the hashes of these nodes at the latest position that one of them has reached. Needs the role `root`, but no leader.
    pub async fn redis_hashes(&self, nodes: BTreeSet<u64>) -> Result<RedisHashes, Error> {
        let mut report = RedisHashes::default();
        let mut addresses = BTreeMap::new();
        for (id, view) in self.survey().await?.into_iter().filter(|(id, _)| nodes.contains(id)) {
            if let Some(redis) = view.redis {
                report.position = report.position.max(redis.position);
                addresses.insert(id, view.address);
            }
        }
        if report.position == AnnexPosition::default() {
            return Ok(report);
        }

        let deadline = Instant::from_std(self.deadline());
        loop {
            let answers = self.redis_hashes_at(&addresses, report.position, deadline).await?;
            // A node keeps only recent hashes, and none from before a snapshot that it has restored.
            let passed = answers.values().filter(|answer| answer.hash.is_none()).map(|answer| answer.reached).max();
            if let Some(later) = passed.filter(|_| Instant::now() < deadline) {
                report.position = later;
                continue;
            }
            report.hashes = nodes.iter().map(|id| (*id, answers.get(id).and_then(|answer| answer.hash))).collect();
            return Ok(report);
        }
    }

    /// The answers of the nodes that reach `position` before the deadline.
    async fn redis_hashes_at(
        &self,
        addresses: &BTreeMap<u64, String>,
        position: AnnexPosition,
        deadline: Instant,
    ) -> Result<BTreeMap<u64, AnnexHash>, Error> {
        let mut requests = JoinSet::new();
        for (id, address) in addresses.clone() {
            let client = self.clone();
            requests.spawn(async move { (id, timeout_at(deadline, client.redis_hash_of(&address, position)).await) });
        }
        let mut answers = BTreeMap::new();
        while let Some(response) = requests.join_next().await {
            if let Ok((id, Ok(answer))) = response {
                answers.insert(id, answer?);
            }
        }
        Ok(answers)
    }

    /// Asks one node until it has reached `position`.
    async fn redis_hash_of(&self, address: &str, position: AnnexPosition) -> Result<AnnexHash, Error> {
        loop {
            match self.inquire(address, Inquiry::AnnexHash(position)).await {
                Ok(Findings::AnnexHash(answer)) if answer.reached >= position => return Ok(answer),
                Err(error) if error.is_denied() => return Err(error),
                Ok(_) | Err(_) => sleep(RETRY_PAUSE).await,
            }
        }
    }
}
