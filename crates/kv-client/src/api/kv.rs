//! Reading, writing and deleting keys.

#![expect(clippy::wildcard_enum_match_arm, reason = "any other response is unexpected, in later versions too")]

use std::pin::Pin;
use std::time::Duration;

use bytes::Bytes;
use kv_store::api::Consistency;
use kv_store::ops::{Compare, Op, OpResult, Put, PutLease, Txn};
use kv_store::{
    Command, Effect, Found, Item, Keys, LeaseChoice, LeaseId, MAX_VALUE_BYTES, Query, ReadOptions, Revision,
};

use super::lease::ttl_ms;
use super::txn::{OpResponse, TxnResponse};
use super::{Detailed, WriteResponse};
use crate::call::request::When;
use crate::client::{Client, unexpected};
use crate::error::Error;
#[cfg(doc)]
use crate::{Details, ErrorKind};

/// A key as [`Client::get`] found it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GetResponse {
    /// The key's value and metadata, or `None` if the key does not exist.
    pub item: Option<Item>,
    /// The store's revision at the read, or the one that [`Client::get_at`] requested.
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

impl SetOptions {
    /// Lets the key expire after `ttl`, which is rounded down to milliseconds.
    #[must_use]
    pub fn expiring_after(ttl: Duration) -> Self {
        Self { lease: Some(LeaseChoice::Own { ttl_ms: ttl_ms(ttl) }), ..Self::default() }
    }

    /// Attaches the key to a lease ([`Client::grant_lease`]).
    #[must_use]
    pub fn on_lease(id: LeaseId) -> Self {
        Self { lease: Some(LeaseChoice::Granted(id)), ..Self::default() }
    }

    /// Sets the key only if it does not exist.
    #[must_use]
    pub fn only_if_absent(self) -> Self {
        Self { if_absent: true, ..self }
    }
}

/// # Keys
impl Client {
    /// Reads one key. A [`Consistency::Local`] read goes to the first endpoint, and never returns an older state than this
    /// client and its clones have seen.
    pub async fn get(&self, key: impl Into<Bytes>, consistency: Consistency) -> Result<GetResponse, Error> {
        self.get_when(key.into(), When::Now(consistency)).await
    }

    /// Reads one key at `revision`. Any node that has reached that revision responds without asking the others.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a future revision, [`ErrorKind::Compacted`] for a compacted one.
    pub async fn get_at(&self, key: impl Into<Bytes>, revision: Revision) -> Result<GetResponse, Error> {
        self.get_when(key.into(), When::At(revision)).await
    }

    /// Reads one key as [`Client::get`] does, together with its expiry, which is the only entry of [`Details::expiries`].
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

    /// Sets the value of `key`. The result is always `true`.
    ///
    /// A value may have up to [`MAX_PUT_BYTES`](kv_store::ops::MAX_PUT_BYTES) (1.5 MiB), here and in every other call that sets one.
    /// Values of more than 1 MiB need feature level 3.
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
        if value.len() > MAX_VALUE_BYTES {
            let lease = match lease {
                None => PutLease::None,
                Some(LeaseChoice::Granted(id)) => PutLease::Granted(id),
                Some(LeaseChoice::Own { ttl_ms }) => PutLease::Own { ttl_ms },
            };
            return self.put_large(if_absent.then(|| Compare::absent(key.clone())), key, value, lease).await;
        }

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

    /// Sets the value of `key` to `new` if it is `expected`, and returns whether it did. The key keeps its lease. Both values
    /// together must fit in one request, which has at most 2 MiB.
    pub async fn compare_and_swap(
        &self,
        key: impl Into<Bytes>,
        expected: impl Into<Bytes>,
        new: impl Into<Bytes>,
    ) -> Result<WriteResponse<bool>, Error> {
        let (key, expected, new) = (key.into(), expected.into(), new.into());
        if expected.len().max(new.len()) > MAX_VALUE_BYTES {
            return self.put_large(Some(Compare::value_is(key.clone(), expected)), key, new, PutLease::Keep).await;
        }

        self.write_for(Command::CompareAndSwap { key, expected, new }, |effect| match effect {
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

    /// Deletes `key`. The result is the number of deleted keys, 1 or 0.
    pub async fn delete(&self, key: impl Into<Bytes>) -> Result<WriteResponse<u64>, Error> {
        self.write_for(Command::Delete { key: key.into() }, |effect| match effect {
            Effect::Deleted { keys, .. } => Ok(keys),
            other => Err(other),
        })
        .await
    }

    /// Deletes every key with a prefix; the result is the number of deleted keys.
    ///
    /// That is one revision, however many keys there are. Below feature level 4 they are deleted in batches of 10,000, each of
    /// which is atomic. An error in a later batch has `maybe_applied`, since the earlier ones were applied.
    pub async fn delete_prefix(&self, prefix: impl Into<Bytes>) -> Result<WriteResponse<u64>, Error> {
        self.delete_in_batches(Command::DeletePrefix { prefix: prefix.into() }).await
    }

    /// Deletes a range of keys, as [`Client::delete_prefix`] does. The result is the number of deleted keys. This needs
    /// feature level 3.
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

    /// Writes a value if `condition` holds, for a call whose values are too large for a plain command.
    ///
    /// The future is boxed, so that this rare case does not enlarge the future of every `set`.
    fn put_large(
        &self,
        condition: Option<Compare>,
        key: Bytes,
        value: Bytes,
        lease: PutLease,
    ) -> Pin<Box<impl Future<Output = Result<WriteResponse<bool>, Error>>>> {
        let txn = Txn::if_all(condition).then([Op::Put(Put { key, value: Some(value), lease })]);
        Box::pin(async move {
            let TxnResponse { succeeded, revision, .. } = self.txn(txn).await?;
            Ok(WriteResponse { result: succeeded, revision })
        })
    }
}
