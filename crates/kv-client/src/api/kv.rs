//! Reads, writes and leases: one method per operation, each within the configured time.

#![expect(clippy::wildcard_enum_match_arm, reason = "other responses are unexpected, in later versions too")]

use std::time::Duration;

use bytes::Bytes;
use kv_store::api::Consistency;
use kv_store::{
    Command, Details, Effect, Found, Item, LeaseChoice, LeaseId, LeaseInfo, OperationResult, Outcome, Query,
    ReadOptions, Revision, Transaction,
};

use crate::call::request::When;
use crate::client::{Client, unexpected};
use crate::error::Error;
#[cfg(doc)]
use crate::error::ErrorKind;

/// The result of a write, with the store's revision after it (the current one if it changed nothing).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WriteResponse<T> {
    /// What the write did.
    pub result: T,
    /// The revision after it.
    pub revision: Revision,
}

/// A key as [`Client::get`] found it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GetResponse {
    /// The key's value and metadata, or `None` if the key does not exist.
    pub item: Option<Item>,
    /// The store's revision at the read; of [`Client::get_at`], the requested one.
    pub revision: Revision,
}

/// How [`Client::set_with`] sets a key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SetOptions {
    /// Only if the key does not exist.
    pub if_absent: bool,
    /// The lease that the key is attached to.
    pub lease: Option<LeaseChoice>,
}

/// The result of a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionResponse {
    /// Whether all comparisons held, so that `then` ran; else `otherwise` did.
    pub succeeded: bool,
    /// The results of its operations, in order.
    pub results: Vec<OperationResult>,
}

/// A lease, granted or kept alive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lease {
    /// Its ID.
    pub id: LeaseId,
    /// Its TTL from then on.
    pub ttl: Duration,
}

/// All leases.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leases {
    /// By ID.
    pub leases: Vec<LeaseInfo>,
    /// The store's revision at the read.
    pub revision: Revision,
}

/// What [`Client::scan`] lists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScanRequest {
    /// The prefix of the keys; empty for all.
    pub prefix: Bytes,
    /// The first key, inclusive; the `next` of the page before.
    pub from: Option<Bytes>,
    /// The most keys in the page. The servers also end a page after 10,000 keys or 1 MiB (rule 13).
    pub limit: u32,
    /// Omit the values.
    pub keys_only: bool,
    /// The consistency of the read. Ignored with a revision.
    pub consistency: Consistency,
    /// The revision to read at: that of the first page, if all pages are to show one state. `None`: the present state.
    pub revision: Option<Revision>,
}

/// A page of keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Page {
    /// The keys, in order.
    pub items: Vec<Item>,
    /// The first key of the next page, if there is one. At a revision a page may end early, even without a key.
    pub next: Option<Bytes>,
    /// The store's revision at the read, or the requested one. Pages are separate reads: without
    /// [`ScanRequest::revision`] the next one may have another revision.
    pub revision: Revision,
}

/// A result with its details: see [`Client::get_with_expiry`], [`Client::members_with_addresses`] and
/// [`Client::status_with_feature_level`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Detailed<T> {
    /// The result.
    pub found: T,
    /// Its details; `None` from a server of the first release.
    pub details: Option<Details>,
}

/// # Errors
/// Every operation ends with an [`Error`] within [`crate::ClientConfig::timeout`] if it has no result by then.
impl Client {
    /// Reads one key. [`Consistency::Local`] reads from the first endpoint only, and shows at least what this client and
    /// its clones have seen.
    pub async fn get(&self, key: impl Into<Bytes>, consistency: Consistency) -> Result<GetResponse, Error> {
        self.get_when(key.into(), When::Now(consistency)).await
    }

    /// Reads one key at `revision`. Any node that has reached it responds, without the others.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a future revision, [`ErrorKind::Compacted`] for a compacted one.
    pub async fn get_at(&self, key: impl Into<Bytes>, revision: Revision) -> Result<GetResponse, Error> {
        self.get_when(key.into(), When::At(revision)).await
    }

    /// Reads one key as [`Client::get`] does, with its expiry: the only one of [`Details::expiries`].
    pub async fn get_with_expiry(
        &self,
        key: impl Into<Bytes>,
        consistency: Consistency,
    ) -> Result<Detailed<GetResponse>, Error> {
        let (query, when) = (Query::Get { key: key.into() }, When::Now(consistency));
        let (answer, details) = self.read_with(query, when, ReadOptions::with_details()).await?;
        match answer.found {
            Found::Value(item) => Ok(Detailed { found: GetResponse { item, revision: answer.revision }, details }),
            other => Err(unexpected(&other)),
        }
    }

    async fn get_when(&self, key: Bytes, when: When) -> Result<GetResponse, Error> {
        let answer = self.read(Query::Get { key }, when).await?;
        match answer.found {
            Found::Value(item) => Ok(GetResponse { item, revision: answer.revision }),
            other => Err(unexpected(&other)),
        }
    }

    /// Sets the value of `key`; the result is always `true`.
    pub async fn set(&self, key: impl Into<Bytes>, value: impl Into<Bytes>) -> Result<WriteResponse<bool>, Error> {
        self.set_with(key, value, SetOptions::default()).await
    }

    /// Sets the value of `key` if the key does not exist, and returns whether it did.
    pub async fn set_if_absent(
        &self,
        key: impl Into<Bytes>,
        value: impl Into<Bytes>,
    ) -> Result<WriteResponse<bool>, Error> {
        self.set_with(key, value, SetOptions { if_absent: true, lease: None }).await
    }

    /// Sets the value of `key` with options, and returns whether it did. A key that is set without a lease has none, even if it
    /// had one before.
    ///
    /// # Errors
    /// [`ErrorKind::NoSuchLease`] for an unknown lease.
    pub async fn set_with(
        &self,
        key: impl Into<Bytes>,
        value: impl Into<Bytes>,
        options: SetOptions,
    ) -> Result<WriteResponse<bool>, Error> {
        let (key, value, SetOptions { if_absent, lease }) = (key.into(), value.into(), options);
        let command = match lease {
            None => Command::Set { key, value, if_absent },
            Some(lease) => Command::SetLeased { key, value, if_absent, lease },
        };
        self.write_for(command, |effect| match effect {
            Effect::Set { set } => Ok(set),
            other => Err(other),
        })
        .await
    }

    /// Deletes `key`; the result is the number of deleted keys, 1 or 0.
    pub async fn delete(&self, key: impl Into<Bytes>) -> Result<WriteResponse<u64>, Error> {
        self.write_for(Command::Delete { key: key.into() }, |effect| deleted(effect).map(|(keys, _)| keys)).await
    }

    /// Deletes every key with a prefix; the result is the number of deleted keys.
    ///
    /// A command touches a bounded number of keys (rule 13), so many keys are deleted in batches. Each batch is atomic, and all
    /// share one timeout. An error in a later batch has `maybe_applied`, since the earlier ones were applied.
    pub async fn delete_prefix(&self, prefix: impl Into<Bytes>) -> Result<WriteResponse<u64>, Error> {
        self.delete_in_batches(Command::DeletePrefix { prefix: prefix.into() }).await
    }

    /// Repeats `command`, all within one timeout, until no keys are left.
    async fn delete_in_batches(&self, command: Command) -> Result<WriteResponse<u64>, Error> {
        let deadline = self.deadline();
        let mut result = 0;
        loop {
            let batch = self.write(command.clone(), deadline).await;
            let Outcome { revision, effect } = batch.map_err(|error| error.in_doubt_if(result > 0))?;
            let (keys, more) = deleted(effect).map_err(|other| unexpected(&other).in_doubt(true))?;
            result += keys;
            if !more {
                return Ok(WriteResponse { result, revision });
            }
        }
    }

    /// Sets the value of `key` to `new` if it is `expected`, and returns whether it did.
    pub async fn compare_and_swap(
        &self,
        key: impl Into<Bytes>,
        expected: impl Into<Bytes>,
        new: impl Into<Bytes>,
    ) -> Result<WriteResponse<bool>, Error> {
        let command = Command::CompareAndSwap { key: key.into(), expected: expected.into(), new: new.into() };
        self.write_for(command, |effect| match effect {
            Effect::Swapped { swapped } => Ok(swapped),
            other => Err(other),
        })
        .await
    }

    /// Adds `by` to the decimal integer at `key` (a missing key counts as 0); the result is the new value.
    pub async fn increment(&self, key: impl Into<Bytes>, by: i64) -> Result<WriteResponse<i64>, Error> {
        self.write_for(Command::Increment { key: key.into(), by }, |effect| match effect {
            Effect::Incremented { value } => Ok(value),
            other => Err(other),
        })
        .await
    }

    /// Compares keys, then runs one of two lists of operations, atomically.
    ///
    /// # Errors
    /// [`ErrorKind::TooLarge`] if the transaction has too many operations, or reads too much.
    pub async fn transact(&self, transaction: Transaction) -> Result<WriteResponse<TransactionResponse>, Error> {
        self.write_for(Command::Transact(transaction), |effect| match effect {
            Effect::Transacted { succeeded, results } => Ok(TransactionResponse { succeeded, results }),
            other => Err(other),
        })
        .await
    }

    /// Grants a lease: its keys expire unless it is kept alive every `ttl`, counted in milliseconds of cluster time. The TTL
    /// does not run while there is no leader.
    pub async fn grant_lease(&self, ttl: Duration) -> Result<WriteResponse<Lease>, Error> {
        let ttl_ms = u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX);
        self.write_for(Command::GrantLease { ttl_ms }, leased).await
    }

    /// Starts the TTL of a lease again.
    ///
    /// # Errors
    /// [`ErrorKind::NoSuchLease`] for an unknown lease.
    pub async fn keep_alive(&self, id: LeaseId) -> Result<WriteResponse<Lease>, Error> {
        self.write_for(Command::KeepAlive { id }, leased).await
    }

    /// Revokes a lease and deletes its keys; the result is their number. Many keys are deleted in batches, as with
    /// [`Client::delete_prefix`].
    ///
    /// # Errors
    /// [`ErrorKind::NoSuchLease`] for an unknown lease.
    pub async fn revoke_lease(&self, id: LeaseId) -> Result<WriteResponse<u64>, Error> {
        self.delete_in_batches(Command::RevokeLease { id }).await
    }

    /// All granted leases, by ID.
    pub async fn leases(&self) -> Result<Leases, Error> {
        Ok(self.leases_with(ReadOptions::default()).await?.found)
    }

    /// All granted leases, by ID, with their first keys: [`Details::lease_keys`].
    pub async fn leases_with_keys(&self) -> Result<Detailed<Leases>, Error> {
        self.leases_with(ReadOptions::with_details()).await
    }

    async fn leases_with(&self, options: ReadOptions) -> Result<Detailed<Leases>, Error> {
        let (mut all, mut from, mut all_details) = (Vec::new(), None, Some(Details::default()));
        loop {
            let when = When::Now(Consistency::Linearizable);
            let (answer, details) = self.read_with(Query::Leases { from }, when, options).await?;
            match answer.found {
                Found::Leases { leases, next } => {
                    all.extend(leases);
                    from = next;
                }
                other => return Err(unexpected(&other)),
            }
            // One for each lease, or none at all.
            all_details = all_details.zip(details).map(|(mut all, more)| {
                all.lease_keys.extend(more.lease_keys);
                all
            });
            if from.is_none() {
                let found = Leases { leases: all, revision: answer.revision };
                return Ok(Detailed { found, details: all_details });
            }
        }
    }

    /// Lists one page of keys. The next one begins at [`Page::next`].
    pub async fn scan(&self, request: ScanRequest) -> Result<Page, Error> {
        let ScanRequest { prefix, from, limit, keys_only, consistency, revision } = request;
        let when = revision.map_or(When::Now(consistency), When::At);
        let answer = self.read(Query::Scan { prefix, from, limit, keys_only }, when).await?;
        match answer.found {
            Found::Items { items, next } => Ok(Page { items, next, revision: answer.revision }),
            other => Err(unexpected(&other)),
        }
    }

    /// Lists one page of present keys with their expiries: [`Details::expiries`], in the same order.
    /// [`ScanRequest::revision`] is ignored.
    pub async fn scan_with_expiries(&self, request: ScanRequest) -> Result<Detailed<Page>, Error> {
        let ScanRequest { prefix, from, limit, keys_only, consistency, revision: _ } = request;
        let query = Query::Scan { prefix, from, limit, keys_only };
        let (answer, details) = self.read_with(query, When::Now(consistency), ReadOptions::with_details()).await?;
        match answer.found {
            Found::Items { items, next } => {
                Ok(Detailed { found: Page { items, next, revision: answer.revision }, details })
            }
            other => Err(unexpected(&other)),
        }
    }

    async fn write_for<T>(
        &self,
        command: Command,
        result: impl FnOnce(Effect) -> Result<T, Effect>,
    ) -> Result<WriteResponse<T>, Error> {
        let outcome = self.write(command, self.deadline()).await?;
        // The effect belongs to another command only if client and server do not understand each other.
        let result = result(outcome.effect).map_err(|other| unexpected(&other).in_doubt(true))?;
        Ok(WriteResponse { result, revision: outcome.revision })
    }
}

pub(crate) fn leased(effect: Effect) -> Result<Lease, Effect> {
    match effect {
        Effect::Leased { id, ttl_ms } => Ok(Lease { id, ttl: Duration::from_millis(ttl_ms) }),
        other => Err(other),
    }
}

/// How many keys were deleted, and whether there are more.
fn deleted(effect: Effect) -> Result<(u64, bool), Effect> {
    match effect {
        Effect::Deleted { keys, more } | Effect::Revoked { keys, more } => Ok((keys, more)),
        other => Err(other),
    }
}
