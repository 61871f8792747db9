//! Writes the records of an import. If the cluster is far away, several transactions are in flight.
//!
//! Those may be applied in any order, and the last record of a key must win. So a transaction starts early only while the keys
//! ascend, as those of an export do.

use std::time::Duration;

use bytes::Bytes;
use kv_client::{Client, Error};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::record::Record;
use crate::batches::{Batches, Done, MAX_BYTES, MAX_OPS};

/// The most transactions in flight.
const MAX_IN_FLIGHT: usize = 8;
/// A transaction that takes more round trips than this has waited for the link or the nodes, and not only for the distance.
const QUEUED_AFTER_ROUND_TRIPS: u32 = 4;

pub(super) struct Writer {
    client: Client,
    waiting: Vec<Record>,
    waiting_bytes: usize,
    /// The highest key of the transactions that were started.
    highest: Option<Bytes>,
    in_flight: JoinSet<Written>,
    /// How many may be in flight.
    window: usize,
    /// What the last one has learned of the servers' limits.
    max_ops: usize,
    /// The keys that were written.
    pub(super) keys: u64,
    /// The revision of the last write.
    pub(super) revision: Option<u64>,
}

/// The end of a task that writes some records.
struct Written {
    result: Result<(), Error>,
    done: Done,
    max_ops: usize,
    took: Duration,
}

impl Writer {
    pub(super) fn new(client: &Client) -> Self {
        Self {
            client: client.clone(),
            waiting: Vec::new(),
            waiting_bytes: 0,
            highest: None,
            in_flight: JoinSet::new(),
            window: 1,
            max_ops: MAX_OPS,
            keys: 0,
            revision: None,
        }
    }

    pub(super) async fn push(&mut self, record: Record) -> Result<(), Error> {
        let is_full = self.waiting.len() >= self.max_ops || self.waiting_bytes + record.size_bytes() > MAX_BYTES;
        if is_full {
            self.start().await?;
        }
        self.waiting_bytes += record.size_bytes();
        self.waiting.push(record);
        Ok(())
    }

    /// Writes the rest.
    pub(super) async fn flush(&mut self) -> Result<(), Error> {
        self.start().await?;
        self.wait_for_all().await
    }

    /// Waits for the transactions in flight, so that [`Self::keys`] counts them. Returns the first error.
    pub(super) async fn wait_for_all(&mut self) -> Result<(), Error> {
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
        self.highest = records.iter().map(|record| &record.key).chain(&self.highest).max().cloned();
        self.in_flight.spawn(write(self.client.clone(), records, self.max_ops));
        Ok(())
    }

    async fn wait_for_one(&mut self) -> Result<(), Error> {
        let Some(joined) = self.in_flight.join_next().await else { return Ok(()) };
        let Written { result, done, max_ops, took } = joined.expect("writes neither panic nor are they aborted");
        self.keys += done.set;
        self.revision = self.revision.max(done.revision);
        self.max_ops = self.max_ops.min(max_ops);

        let was_queued = took > QUEUED_AFTER_ROUND_TRIPS * self.client.round_trip().unwrap_or_default();
        let window = if was_queued { self.window - 1 } else { self.window + 1 };
        self.window = window.clamp(1, MAX_IN_FLIGHT);
        result
    }
}

/// Whether all keys of `records` are above `highest`.
fn follows(records: &[Record], highest: Option<&Bytes>) -> bool {
    highest.is_none_or(|highest| records.iter().all(|record| record.key > highest))
}

async fn write(client: Client, records: Vec<Record>, max_ops: usize) -> Written {
    let began = Instant::now();
    let mut batches = Batches::new(&client);
    batches.max_ops = max_ops;
    let writing = async {
        for record in records {
            batches.push(record.put(), record.size_bytes()).await?;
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
        let records = ["d", "b"].map(|key| Record::new(key.into(), Bytes::new(), None));
        let starts_early = |highest: &'static str| follows(&records, Some(&highest.into()));
        assert_eq!(["a", "b", "c"].map(starts_early), [true, false, false]);
    }
}
