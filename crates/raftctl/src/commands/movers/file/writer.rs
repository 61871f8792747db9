//! Writes the records of an import. If the cluster is far away, several transactions are in flight.
//!
//! Those may be applied in any order, and the last record of a key must win. So a transaction starts early only while the keys
//! ascend, as those of an export do.

use std::time::Duration;

use bytes::Bytes;
use kv_client::{Client, Compare, Error, Keys, Op, Put, Test, Txn};
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::commands::movers::batches::{Batches, Done, MAX_BYTES, MAX_OPS};

/// The most transactions in flight.
const MAX_IN_FLIGHT: usize = 8;
/// A transaction that takes more round trips than this has waited for the link or the nodes, and not only for the distance.
const QUEUED_AFTER_ROUND_TRIPS: u32 = 4;

pub(super) struct Writer {
    client: Client,
    /// A key is written only if it passes this test, which an absent key must pass.
    condition: Option<Test>,
    waiting: Vec<Put>,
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
    pub(super) fn new(client: &Client, condition: Option<Test>) -> Self {
        Self {
            client: client.clone(),
            condition,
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

    pub(super) async fn push(&mut self, record: Put) -> Result<(), Error> {
        let is_full = self.waiting.len() >= self.max_ops || self.waiting_bytes + size_bytes(&record) > MAX_BYTES;
        if is_full {
            self.start().await?;
        }
        self.waiting_bytes += size_bytes(&record);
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
        self.in_flight.spawn(write(self.client.clone(), records, self.condition.clone(), self.max_ops));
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
fn follows(records: &[Put], highest: Option<&Bytes>) -> bool {
    highest.is_none_or(|highest| records.iter().all(|record| record.key > highest))
}

fn size_bytes(record: &Put) -> usize {
    record.key.len() + record.value.as_ref().map_or(0, Bytes::len)
}

async fn write(client: Client, records: Vec<Put>, condition: Option<Test>, max_ops: usize) -> Written {
    let began = Instant::now();
    let mut batches = Batches::new(&client);
    batches.max_ops = max_ops;
    let result = write_batches(&mut batches, records, condition).await;
    Written { result, done: batches.done, max_ops: batches.max_ops, took: began.elapsed() }
}

async fn write_batches(batches: &mut Batches<'_>, records: Vec<Put>, condition: Option<Test>) -> Result<(), Error> {
    // One comparison of the whole range costs the servers less than one for each key.
    if let Some((range, test)) = range_of(&records).zip(condition.clone())
        && batches.try_together(Compare::new(range, test), &records).await?
    {
        return Ok(());
    }
    for record in records {
        let record_bytes = size_bytes(&record);
        let Some(test) = condition.clone() else {
            batches.push(Op::Put(record), record_bytes).await?;
            continue;
        };
        let key_bytes = record.key.len();
        let compare = Compare::new(Keys::Key(record.key.clone()), test);
        batches.push(Op::Txn(Txn::if_all([compare]).then([Op::Put(record)])), record_bytes + key_bytes).await?;
    }
    batches.flush().await
}

/// The range from the first key to the last, if there are several keys and they ascend.
fn range_of(records: &[Put]) -> Option<Keys> {
    let [first, .., last] = records else { return None };
    let ascends = records.is_sorted_by(|earlier, later| earlier.key < later.key);
    ascends.then(|| Keys::Range { from: first.key.clone(), to: Keys::Key(last.key.clone()).end() })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn put(key: &'static str) -> Put {
        Put { key: key.into(), value: None, lease: kv_client::PutLease::None }
    }

    #[test]
    fn a_range_stands_only_for_ascending_keys_and_includes_the_last() {
        let range = range_of(&["b", "d"].map(put)).unwrap();
        assert_eq!(["a", "b", "d", "d\0"].map(|key| range.contains(key.as_bytes())), [false, true, true, false]);
        assert_eq!(range_of(&["b", "e", "d"].map(put)), None);
        assert_eq!(range_of(&["b", "b"].map(put)), None);
    }

    #[test]
    fn a_transaction_that_may_repeat_a_key_waits_for_the_earlier_ones() {
        let records = ["d", "b"].map(put);
        let starts_early = |highest: &'static str| follows(&records, Some(&highest.into()));
        assert_eq!(["a", "b", "c"].map(starts_early), [true, false, false]);
    }
}
