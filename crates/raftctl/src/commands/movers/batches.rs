//! Writes any number of operations in order, in transactions as large as the cluster accepts.

use bytes::Bytes;
use kv_client::{Client, Compare, Error, ErrorKind, Op, OpResponse, OpResult, Put, PutLease, Revision, Txn};

use super::overload;

/// The most operations in one transaction.
pub(crate) const MAX_OPS: usize = 10_000;
/// The most bytes of keys and values in one transaction, unless one operation has more.
pub(crate) const MAX_BYTES: usize = 1 << 20;

/// The operations that wait for their transaction, and what the earlier ones have done.
pub(crate) struct Batches<'a> {
    client: &'a Client,
    waiting: Vec<Op>,
    waiting_bytes: usize,
    /// It is halved whenever a transaction is too large, as only the servers know their limits.
    pub(crate) max_ops: usize,
    pub(crate) checkpoint: Option<Checkpoint>,
    pub(crate) done: Done,
}

/// A key in which each transaction stores the key of its last operation. The operations must be conditional, and ascend.
#[derive(Clone, Debug)]
pub(crate) struct Checkpoint {
    pub(crate) key: Bytes,
    /// That of its last change. If somebody else changes it, no further transaction is applied.
    pub(crate) revision: Revision,
    /// Its value when it was read; empty if it was absent.
    pub(crate) last_key: Bytes,
    pub(crate) ttl_ms: u64,
}

impl Checkpoint {
    pub(crate) fn put(&self, last_key: Bytes) -> Op {
        Op::Put(Put { key: self.key.clone(), value: Some(last_key), lease: PutLease::Own { ttl_ms: self.ttl_ms } })
    }
}

/// What the transactions so far have done.
#[derive(Clone, Debug, Default)]
pub(crate) struct Done {
    pub(crate) set: u64,
    pub(crate) deleted: u64,
    /// The keys of the conditional operations whose comparison failed.
    pub(crate) unmet: Vec<Bytes>,
    /// The store's revision after the last one.
    pub(crate) revision: Option<u64>,
    /// Whether operations were dropped because somebody else has changed the checkpoint.
    pub(crate) is_overtaken: bool,
}

impl<'a> Batches<'a> {
    pub(crate) fn new(client: &'a Client) -> Self {
        Self {
            client,
            waiting: Vec::new(),
            waiting_bytes: 0,
            max_ops: MAX_OPS,
            checkpoint: None,
            done: Done::default(),
        }
    }

    /// Adds a put, a deletion, or a transaction around one of them, whose keys and values have this size.
    pub(crate) async fn push(&mut self, op: Op, size_bytes: usize) -> Result<(), Error> {
        let ops = self.waiting.len() + usize::from(self.checkpoint.is_some());
        if ops >= self.max_ops || self.waiting_bytes + size_bytes > MAX_BYTES {
            self.flush().await?;
        }
        self.waiting.push(op);
        self.waiting_bytes += size_bytes;
        Ok(())
    }

    /// Writes `puts` in one transaction, if `condition` holds and the cluster accepts that transaction. Returns whether it did.
    pub(crate) async fn try_together(&mut self, condition: Compare, puts: &[Put]) -> Result<bool, Error> {
        // The condition is first tried alone, so that the values are rarely sent in vain.
        let trial = Txn::if_all([condition]);
        let write = trial.clone().then(puts.iter().cloned().map(Op::Put));
        let mut revision = None;
        for txn in [trial, write].map(Op::Txn) {
            let response = match overload::outlast(|| self.client.execute(txn.clone())).await {
                Ok(response) => response,
                // A user may have rights to these keys, but not to those between them.
                Err(error) if error.is_denied() || is_too_large(&error) => return Ok(false),
                Err(error) => return Err(error),
            };
            if response.results.first() != Some(&OpResult::Txn { succeeded: true }) {
                return Ok(false);
            }
            revision = Some(response.revision.0);
        }
        self.done.set += puts.len() as u64;
        self.done.revision = revision;
        Ok(true)
    }

    /// Writes all that are waiting.
    pub(crate) async fn flush(&mut self) -> Result<(), Error> {
        while !self.waiting.is_empty() && !self.done.is_overtaken {
            let count = self.waiting.len().min(self.max_ops);
            let txn = Op::Txn(self.transaction(count));
            match overload::outlast(|| self.client.execute(txn.clone())).await {
                Ok(response) => self.finish(count, &response),
                Err(error) if count > 1 && is_too_large(&error) => self.max_ops = count / 2,
                Err(error) => return Err(error),
            }
        }
        self.waiting.clear();
        self.waiting_bytes = 0;
        Ok(())
    }

    fn transaction(&self, count: usize) -> Txn {
        let ops = self.waiting.iter().take(count);
        let Some(checkpoint) = &self.checkpoint else { return Txn::default().then(ops.cloned()) };

        let last_key = ops.clone().next_back().and_then(compared_key).unwrap_or_default();
        let is_ours = Compare::mod_revision_is(checkpoint.key.clone(), checkpoint.revision);
        Txn::if_all([is_ours]).then(ops.cloned().chain([checkpoint.put(last_key)]))
    }

    fn finish(&mut self, count: usize, response: &OpResponse) {
        self.done.is_overtaken = response.results.first() == Some(&OpResult::Txn { succeeded: false });
        self.done.add(self.waiting.drain(..count), response);
        if let Some(checkpoint) = self.checkpoint.as_mut().filter(|_| !self.done.is_overtaken) {
            checkpoint.revision = response.revision;
            // Its own put is none of the caller's.
            self.done.set -= 1;
        }
    }
}

fn compared_key(op: &Op) -> Option<Bytes> {
    Some(op.compares().first()?.keys.start().clone())
}

fn is_too_large(error: &Error) -> bool {
    error.kind() == ErrorKind::TooLarge && !error.maybe_applied()
}

impl Done {
    fn add(&mut self, ops: impl Iterator<Item = Op>, OpResponse { results, revision, .. }: &OpResponse) {
        let mut compared = ops.filter_map(|op| compared_key(&op));
        // The first result is that of the transaction around all.
        for result in results.iter().skip(1) {
            if let OpResult::Txn { succeeded } = result {
                self.unmet.extend(compared.next().filter(|_| !succeeded));
            }
            self.set += u64::from(*result == OpResult::Put);
            self.deleted += if let OpResult::Deleted { keys, .. } = result { *keys } else { 0 };
        }
        self.revision = Some(revision.0);
    }
}
