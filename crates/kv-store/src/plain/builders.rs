//! Short ways to write a transaction.

use bytes::Bytes;

use super::{Comparison, Operation, Transaction};
use crate::model::{Relation, Test};

/// ```
/// use kv_store::{Comparison, Operation, Transaction};
///
/// let take = Transaction::if_all([Comparison::absent("lock")]).then([Operation::set("lock", "me")]);
/// let look = take.otherwise([Operation::get("lock")]);
/// assert_eq!((look.comparisons.len(), look.then.len(), look.otherwise.len()), (1, 1, 1));
/// ```
impl Transaction {
    /// A transaction whose [`Transaction::then`] runs if all of these hold, or there are none.
    #[must_use]
    pub fn if_all(comparisons: impl IntoIterator<Item = Comparison>) -> Self {
        Self { comparisons: comparisons.into_iter().collect(), ..Self::default() }
    }

    /// The same with the operations that run if the comparisons hold.
    #[must_use]
    pub fn then(self, operations: impl IntoIterator<Item = Operation>) -> Self {
        Self { then: operations.into_iter().collect(), ..self }
    }

    /// The same with the operations that run if they do not.
    #[must_use]
    pub fn otherwise(self, operations: impl IntoIterator<Item = Operation>) -> Self {
        Self { otherwise: operations.into_iter().collect(), ..self }
    }
}

impl Comparison {
    /// `test` holds of `key`.
    #[must_use]
    pub fn new(key: impl Into<Bytes>, test: Test) -> Self {
        Self { key: key.into(), test }
    }

    /// `key` has the value `value`.
    #[must_use]
    pub fn value_is(key: impl Into<Bytes>, value: impl Into<Bytes>) -> Self {
        Self::new(key, Test::Value(Relation::Equal, value.into()))
    }

    /// `key` exists.
    #[must_use]
    pub fn exists(key: impl Into<Bytes>) -> Self {
        Self::new(key, Test::Present)
    }

    /// `key` does not exist.
    #[must_use]
    pub fn absent(key: impl Into<Bytes>) -> Self {
        Self::new(key, Test::Absent)
    }
}

impl Operation {
    /// Reads `key`.
    #[must_use]
    pub fn get(key: impl Into<Bytes>) -> Self {
        Self::Get { key: key.into() }
    }

    /// Sets `key` to `value`.
    #[must_use]
    pub fn set(key: impl Into<Bytes>, value: impl Into<Bytes>) -> Self {
        Self::Set { key: key.into(), value: value.into() }
    }

    /// Deletes `key`.
    #[must_use]
    pub fn delete(key: impl Into<Bytes>) -> Self {
        Self::Delete { key: key.into() }
    }

    /// Deletes the keys with a prefix.
    #[must_use]
    pub fn delete_prefix(prefix: impl Into<Bytes>) -> Self {
        Self::DeletePrefix { prefix: prefix.into() }
    }

    /// Lists up to `limit` keys with a prefix, with their values.
    #[must_use]
    pub fn scan(prefix: impl Into<Bytes>, limit: u32) -> Self {
        Self::Scan { prefix: prefix.into(), limit, keys_only: false }
    }
}
