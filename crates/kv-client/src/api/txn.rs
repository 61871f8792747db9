//! [Operations](kv_store::ops): ranges, nested transactions, chosen lease IDs, compaction. Writes need feature level 3.

use std::time::Duration;

use bytes::Bytes;
use kv_store::api::{Consistency, ResponseBody};
use kv_store::ops::{Get, KeyValue, Op, OpResult, Page, Read, Write};
use kv_store::{Effect, Keys, LeaseId, LeaseInfo, Outcome, Revision};

use crate::api::kv::{Lease, WriteResponse, leased};
use crate::call::request::CallRequest;
use crate::client::{Client, unexpected};
use crate::error::{Error, ErrorKind};

/// The results of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OpResponse {
    /// In the order in which the operations ran; those of a transaction follow its own.
    pub results: Vec<OpResult>,
    /// The store's revision afterwards.
    pub revision: Revision,
}

/// A read of many keys at one revision, page by page.
#[derive(Debug)]
pub struct Range {
    client: Client,
    /// What is left to read; `None` at the end.
    rest: Option<Get>,
    /// The page that was read and not returned yet.
    first: Option<Page>,
    at: Revision,
    current: Revision,
    count: u64,
    /// That of the later pages.
    consistency: Consistency,
}

/// One lease with its keys.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LeaseDetails {
    /// The lease, with the time that it has left.
    pub lease: LeaseInfo,
    /// Its keys, in order, if they were requested.
    pub keys: Vec<Bytes>,
    /// The store's revision at the read.
    pub revision: Revision,
}

/// # Errors
/// Each request ends with an [`Error`] within [`crate::ClientConfig::timeout`] if it has no result by then.
/// [`Error::refusal`] has the store's reason.
impl Client {
    /// Runs an operation atomically, exactly once.
    ///
    /// ```no_run
    /// # async fn example(client: kv_client::Client) -> Result<(), kv_client::Error> {
    /// use kv_client::{Op, Put, Txn};
    ///
    /// let count = Op::Increment { key: "orders".into(), by: 1 };
    /// let both = Txn { then: vec![count, Op::Put(Put::new("last-order", "tea"))], ..Txn::default() };
    /// println!("{:?}", client.execute(Op::Txn(both)).await?.results);
    /// # Ok(())
    /// # }
    /// ```
    pub async fn execute(&self, op: Op) -> Result<OpResponse, Error> {
        op.validate().map_err(|refusal| Error::refused(&refusal))?;
        op_response(self.call(CallRequest::write_op(Write::Op(op)), self.deadline()).await?)
            .map_err(|error| error.in_doubt(true))
    }

    /// Runs an operation that only reads, without an entry in the log.
    pub async fn query(&self, op: Op, consistency: Consistency) -> Result<OpResponse, Error> {
        op.validate().map_err(|refusal| Error::refused(&refusal))?;
        if !op.only_reads() {
            return Err(Error::new(ErrorKind::Invalid, "the operation may write; use `execute`"));
        }
        self.read_op(Read::Op(op), consistency).await
    }

    /// Begins to read keys: in the present state, or in that `at` a revision.
    pub async fn range(&self, get: Get, at: Option<Revision>, consistency: Consistency) -> Result<Range, Error> {
        let read = at.map_or_else(|| Read::Op(Op::Get(get.clone())), |at| Read::Past(get.clone(), at));
        let (page, current) = self.read_page(read, consistency).await?;
        Ok(Range { current, consistency, ..self.resume_range(get, page, at.unwrap_or(current)) })
    }

    /// Continues a read whose `first` page came with a transaction, and shows the state `at` a revision.
    pub fn resume_range(&self, get: Get, first: Page, at: Revision) -> Range {
        let (client, consistency) = (self.clone(), Consistency::Lease);
        Range { client, rest: Some(get), first: Some(first), at, current: at, count: 0, consistency }
    }

    /// Deletes keys; the result is their number. Many are deleted in batches, as with [`Client::delete_prefix`].
    pub async fn delete_keys(&self, keys: Keys) -> Result<WriteResponse<u64>, Error> {
        let mut result = 0;
        loop {
            let batch = self.execute(Op::Delete(keys.clone())).await;
            let OpResponse { results, revision } = batch.map_err(|error| error.in_doubt_if(result > 0))?;
            let [OpResult::Deleted { keys, more }] = *results else { return Err(unexpected(&results).in_doubt(true)) };
            result += keys;
            if !more {
                return Ok(WriteResponse { result, revision });
            }
        }
    }

    /// Grants a lease as [`Client::grant_lease`] does, with this ID, or else with one below 2^63.
    pub async fn grant_lease_with_id(&self, id: Option<LeaseId>, ttl: Duration) -> Result<WriteResponse<Lease>, Error> {
        let ttl_ms = u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX);
        let Outcome { revision, effect } = self.write_op(Write::GrantLease { id, ttl_ms }).await?;
        Ok(WriteResponse { result: leased(effect).map_err(|other| unexpected(&other).in_doubt(true))?, revision })
    }

    /// Reads a lease, and its keys if `with_keys`: that needs the role `root`. Many keys are read in several pages.
    pub async fn lease(&self, id: LeaseId, with_keys: bool) -> Result<LeaseDetails, Error> {
        let (mut keys, mut keys_from) = (Vec::new(), with_keys.then(Bytes::new));
        loop {
            let OpResponse { mut results, revision } =
                self.read_op(Read::Lease { id, keys_from }, Consistency::Linearizable).await?;
            let Some(OpResult::Lease(page)) = results.pop() else { return Err(unexpected(&results)) };
            keys.extend(page.keys);
            keys_from = page.next;
            if keys_from.is_none() {
                return Ok(LeaseDetails { lease: page.lease, keys, revision });
            }
        }
    }

    /// Compacts the history before `revision`, in batches. Returns the store's revision. Needs the role `root`.
    pub async fn compact(&self, revision: Revision) -> Result<Revision, Error> {
        let mut reached = None;
        loop {
            match (self.write_op(Write::Compact(revision)).await, reached) {
                (Ok(Outcome { revision, effect: Effect::Deleted { more: true, .. } }), _) => reached = Some(revision),
                (Ok(outcome), _) => return Ok(outcome.revision),
                // Another compaction has overtaken this one.
                (Err(error), Some(reached)) if error.kind() == ErrorKind::Compacted => return Ok(reached),
                (Err(error), _) => return Err(error.in_doubt_if(reached.is_some())),
            }
        }
    }

    async fn write_op(&self, write: Write) -> Result<Outcome, Error> {
        match self.call(CallRequest::write_op(write), self.deadline()).await? {
            (ResponseBody::Written(Ok(outcome)), _) => Ok(outcome),
            (other, _) => Err(unexpected(&other).in_doubt(true)),
        }
    }

    async fn read_op(&self, read: Read, consistency: Consistency) -> Result<OpResponse, Error> {
        op_response(self.call(CallRequest::ReadOp(read, consistency), self.deadline()).await?)
    }

    async fn read_page(&self, read: Read, consistency: Consistency) -> Result<(Page, Revision), Error> {
        let OpResponse { mut results, revision } = self.read_op(read, consistency).await?;
        match results.pop() {
            Some(OpResult::Got(page)) => Ok((page, revision)),
            other => Err(unexpected(&other)),
        }
    }
}

impl Range {
    /// The store's revision when the read began.
    pub const fn revision(&self) -> Revision {
        self.current
    }

    /// How many keys were returned or counted so far.
    pub const fn count(&self) -> u64 {
        self.count
    }

    /// The keys of the next page, perhaps none; `None` at the end of the keys or of the limit.
    ///
    /// # Errors
    /// As any read; [`ErrorKind::Compacted`] if the revision was compacted meanwhile.
    pub async fn next(&mut self) -> Result<Option<Vec<KeyValue>>, Error> {
        let Some(get) = &mut self.rest else { return Ok(None) };
        let Page { items, counted, next } = match self.first.take() {
            Some(page) => page,
            None => self.client.read_page(Read::Past(get.clone(), self.at), self.consistency).await?.0,
        };
        self.count += items.len() as u64 + counted;
        get.limit = get.limit.saturating_sub(items.len() as u64);
        match next.filter(|_| get.limit > 0 || get.count) {
            Some(next) => get.keys = get.keys.resumed_at(next),
            None => self.rest = None,
        }
        Ok(Some(items))
    }
}

fn op_response((body, payload): (ResponseBody, Bytes)) -> Result<OpResponse, Error> {
    match (body, OpResult::from_payload(&payload)) {
        (ResponseBody::Written(Ok(outcome)), Some(results)) => Ok(OpResponse { results, revision: outcome.revision }),
        other => Err(unexpected(&other)),
    }
}
