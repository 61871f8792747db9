//! Writes any number of operations in order, in transactions as large as the cluster accepts.

use bytes::Bytes;
use kv_client::{Client, Compare, Error, ErrorKind, Op, OpResponse, OpResult, Put, Txn};
use kv_store::ops::MAX_OP_PARTS;

use crate::overload;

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
    pub(crate) done: Done,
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
}

impl<'a> Batches<'a> {
    pub(crate) fn new(client: &'a Client) -> Self {
        Self { client, waiting: Vec::new(), waiting_bytes: 0, max_ops: MAX_OPS, done: Done::default() }
    }

    /// Adds a put, a deletion, or a transaction around one of them, whose keys and values have this size.
    pub(crate) async fn push(&mut self, op: Op, size_bytes: usize) -> Result<(), Error> {
        if self.waiting.len() >= self.max_ops || self.waiting_bytes + size_bytes > MAX_BYTES {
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
            let needs_level_4 = txn.part_count() > MAX_OP_PARTS;
            let response = match overload::outlast(|| self.client.execute(txn.clone())).await {
                Ok(response) => response,
                // A user may have rights to these keys, but not to those between them.
                Err(error) if error.is_denied() || is_too_large(&error, needs_level_4) => return Ok(false),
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
        while !self.waiting.is_empty() {
            let count = self.waiting.len().min(self.max_ops);
            let txn = Op::Txn(Txn::default().then(self.waiting.iter().take(count).cloned()));
            let needs_level_4 = txn.part_count() > MAX_OP_PARTS;
            match overload::outlast(|| self.client.execute(txn.clone())).await {
                Ok(response) => self.done.add(self.waiting.drain(..count), &response),
                Err(error) if count > 1 && is_too_large(&error, needs_level_4) => self.max_ops = count / 2,
                Err(error) => return Err(error),
            }
        }
        self.waiting_bytes = 0;
        Ok(())
    }
}

fn is_too_large(error: &Error, needs_level_4: bool) -> bool {
    // Servers below that level call the request invalid, or themselves not ready.
    let is_above_level =
        needs_level_4 && matches!(error.kind(), ErrorKind::Invalid | ErrorKind::Server) && !error.is_denied();
    (error.kind() == ErrorKind::TooLarge || is_above_level) && !error.maybe_applied()
}

impl Done {
    fn add(&mut self, ops: impl Iterator<Item = Op>, OpResponse { results, revision, .. }: &OpResponse) {
        let mut compared = ops.filter_map(|op| Some(op.compares().first()?.keys.start().clone()));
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
