//! Writes the records of an import or a revert. If the cluster is far away, several transactions are in flight.
//!
//! Those may be applied in any order, and the last record of a key must win. So a transaction starts early only while the keys
//! ascend, as those of an export do.

use std::time::Duration;

use bytes::Bytes;
use kv_client::{Client, Compare, Error, Op, Put, Txn};
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::batches::{Batches, Done, MAX_BYTES, MAX_OPS};

/// The most transactions in flight.
const MAX_IN_FLIGHT: usize = 8;
/// A transaction that takes more round trips than this has waited for the link or the nodes, and not only for the distance.
const QUEUED_AFTER_ROUND_TRIPS: u32 = 4;

pub(crate) struct KeyWrite {
    pub(crate) put: Put,
    /// On the same key.
    pub(crate) condition: Option<Compare>,
}

impl KeyWrite {
    fn size_bytes(&self) -> usize {
        let copies_of_key = 1 + usize::from(self.condition.is_some());
        copies_of_key * self.put.key.len() + self.put.value.as_ref().map_or(0, Bytes::len)
    }

    fn into_op(self) -> Op {
        match self.condition {
            Some(condition) => Op::Txn(Txn::if_all([condition]).then([Op::Put(self.put)])),
            None => Op::Put(self.put),
        }
    }
}

pub(crate) struct Writer {
    client: Client,
    waiting: Vec<KeyWrite>,
    waiting_bytes: usize,
    /// The highest key of the transactions that were started.
    highest: Option<Bytes>,
    in_flight: JoinSet<Written>,
    /// How many may be in flight.
    window: usize,
    /// What the last one has learned of the servers' limits.
    max_ops: usize,
    /// The keys that were written.
    pub(crate) keys: u64,
    /// The keys whose conditions have failed, until the caller takes them.
    pub(crate) unmet: Vec<Bytes>,
    /// The revision of the last write.
    pub(crate) revision: Option<u64>,
}

/// The end of a task that writes some records.
struct Written {
    result: Result<(), Error>,
    done: Done,
    max_ops: usize,
    took: Duration,
}

impl Writer {
    pub(crate) fn new(client: &Client) -> Self {
        Self {
            client: client.clone(),
            waiting: Vec::new(),
            waiting_bytes: 0,
            highest: None,
            in_flight: JoinSet::new(),
            window: 1,
            max_ops: MAX_OPS,
            keys: 0,
            unmet: Vec::new(),
            revision: None,
        }
    }

    pub(crate) async fn push(&mut self, record: KeyWrite) -> Result<(), Error> {
        let is_full = self.waiting.len() >= self.max_ops || self.waiting_bytes + record.size_bytes() > MAX_BYTES;
        if is_full {
            self.start().await?;
        }
        self.waiting_bytes += record.size_bytes();
        self.waiting.push(record);
        Ok(())
    }

    /// Writes the rest.
    pub(crate) async fn flush(&mut self) -> Result<(), Error> {
        self.start().await?;
        self.wait_for_all().await
    }

    /// Waits for the transactions in flight, so that [`Self::keys`] counts them. Returns the first error.
    pub(crate) async fn wait_for_all(&mut self) -> Result<(), Error> {
        let mut result = Ok(());
        while !self.in_flight.is_empty() {
            result = result.and(self.wait_for_one().await);
        }
        result
    }

    async fn start(&mut self) -> Result<(), Error> {
        if !follows(&self.waiting, self.highest.as_ref()) {
            self.wait_for_all().await?;
        }
        while self.in_flight.len() >= self.window {
            self.wait_for_one().await?;
        }
        let records = std::mem::take(&mut self.waiting);
        self.waiting_bytes = 0;
        self.highest = records.iter().map(|record| &record.put.key).chain(&self.highest).max().cloned();
        self.in_flight.spawn(write(self.client.clone(), records, self.max_ops));
        Ok(())
    }

    async fn wait_for_one(&mut self) -> Result<(), Error> {
        let Some(joined) = self.in_flight.join_next().await else { return Ok(()) };
        let Written { result, done, max_ops, took } = joined.expect("writes neither panic nor are they aborted");
        self.keys += done.set;
        self.unmet.extend(done.unmet);
        self.revision = self.revision.max(done.revision);
        self.max_ops = self.max_ops.min(max_ops);

        let was_queued = took > QUEUED_AFTER_ROUND_TRIPS * self.client.round_trip().unwrap_or_default();
        let window = if was_queued { self.window - 1 } else { self.window + 1 };
        self.window = window.clamp(1, MAX_IN_FLIGHT);
        result
    }
}

/// Whether all keys of `records` are above `highest`.
fn follows(records: &[KeyWrite], highest: Option<&Bytes>) -> bool {
    highest.is_none_or(|highest| records.iter().all(|record| record.put.key > highest))
}

async fn write(client: Client, records: Vec<KeyWrite>, max_ops: usize) -> Written {
    let began = Instant::now();
    let mut batches = Batches::new(&client);
    batches.max_ops = max_ops;
    let writing = async {
        for record in records {
            let size_bytes = record.size_bytes();
            batches.push(record.into_op(), size_bytes).await?;
        }
        batches.flush().await
    };
    let result = writing.await;
    Written { result, done: batches.done, max_ops: batches.max_ops, took: began.elapsed() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_transaction_that_may_repeat_a_key_waits_for_the_earlier_ones() {
        let records = ["d", "b"].map(|key| KeyWrite {
            put: Put { key: key.into(), value: None, lease: kv_client::PutLease::None },
            condition: None,
        });
        let starts_early = |highest: &'static str| follows(&records, Some(&highest.into()));
        assert_eq!(["a", "b", "c"].map(starts_early), [true, false, false]);
    }
}
