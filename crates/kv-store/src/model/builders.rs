//! Short ways to write a transaction, its comparisons and its operations.

use std::time::Duration;

use bytes::Bytes;

use super::{Compare, Get, Keys, Op, Put, PutLease, Relation, Revision, Test, Txn};

/// ```
/// use kv_store::ops::{Compare, Op, Txn};
///
/// let claim = Txn::if_all([Compare::absent("owner")]).then([Op::set("owner", "me")]).otherwise([Op::get("owner")]);
/// assert_eq!((claim.compares.len(), claim.then.len(), claim.otherwise.len()), (1, 1, 1));
///
/// let unconditional = Txn::default().then([Op::increment("orders", 1), Op::delete("cart")]);
/// assert!(unconditional.compares.is_empty());
/// ```
impl Txn {
    /// Starts a transaction whose [`then`](Self::then()) branch runs if all of these comparisons hold.
    #[must_use]
    pub fn if_all(compares: impl IntoIterator<Item = impl Into<Compare>>) -> Self {
        Self { compares: compares.into_iter().map(Into::into).collect(), ..Self::default() }
    }

    /// Adds operations that run if all comparisons hold.
    #[must_use]
    pub fn then(mut self, ops: impl IntoIterator<Item = Op>) -> Self {
        self.then.extend(ops);
        self
    }

    /// Adds operations that run if a comparison fails.
    #[must_use]
    pub fn otherwise(mut self, ops: impl IntoIterator<Item = Op>) -> Self {
        self.otherwise.extend(ops);
        self
    }
}

impl Compare {
    /// Holds if `key` has this value.
    #[must_use]
    pub fn value_is(key: impl Into<Bytes>, value: impl Into<Bytes>) -> Self {
        Self::new(Keys::Key(key.into()), Test::Value(Relation::Equal, value.into()))
    }

    /// Holds if `key` was last changed at `revision`, that is, if it has not changed since a read that returned this
    /// `mod_revision`.
    #[must_use]
    pub fn mod_revision_is(key: impl Into<Bytes>, revision: Revision) -> Self {
        Self::new(Keys::Key(key.into()), Test::ModRevision(Relation::Equal, revision))
    }

    /// Holds if `key` exists.
    #[must_use]
    pub fn exists(key: impl Into<Bytes>) -> Self {
        Self::new(Keys::Key(key.into()), Test::Present)
    }

    /// Holds if `key` does not exist.
    #[must_use]
    pub fn absent(key: impl Into<Bytes>) -> Self {
        Self::new(Keys::Key(key.into()), Test::Absent)
    }
}

impl Op {
    /// Reads `key`.
    #[must_use]
    pub fn get(key: impl Into<Bytes>) -> Self {
        Self::Get(Get::all(Keys::Key(key.into())))
    }

    /// Sets `key` to `value`, and removes its expiry or lease. A [`Put`] with [`PutLease::Keep`] keeps that.
    #[must_use]
    pub fn set(key: impl Into<Bytes>, value: impl Into<Bytes>) -> Self {
        Self::Put(Put::new(key, value))
    }

    /// Sets `key` to `value`, and deletes it after `ttl`, which is rounded up to milliseconds.
    #[must_use]
    pub fn set_with_ttl(key: impl Into<Bytes>, value: impl Into<Bytes>, ttl: Duration) -> Self {
        let ttl_ms = ttl.as_nanos().div_ceil(1_000_000).try_into().unwrap_or(u64::MAX);
        Self::Put(Put { lease: PutLease::Own { ttl_ms }, ..Put::new(key, value) })
    }

    /// Deletes `key`.
    #[must_use]
    pub fn delete(key: impl Into<Bytes>) -> Self {
        Self::Delete(Keys::Key(key.into()))
    }

    /// Deletes the keys that start with `prefix`.
    #[must_use]
    pub fn delete_prefix(prefix: impl Into<Bytes>) -> Self {
        Self::Delete(Keys::Prefix(prefix.into()))
    }

    /// Adds `by` to the decimal integer at `key`. A missing key counts as 0.
    #[must_use]
    pub fn increment(key: impl Into<Bytes>, by: i64) -> Self {
        Self::Increment { key: key.into(), by }
    }
}
