//! The store for a program of its own: one call for each thing, with values in place of entries and sessions.

use std::time::Duration;

use bytes::Bytes;

use crate::machine::KvStore;
use crate::model::{
    DEFAULT_HISTORY_BYTES, History, HistoryPage, HistoryPlace, KeyChange, KeyValue, Keys, Op, OpResult, Policy, Read,
    Refusal, Revision, Stamp, Survey, Surveyed, Txn, Write,
};
use crate::snapshot::SnapshotError;
use crate::{execute, store};

/// The version of the rules. It is fixed, so that a later release replays a program's log with the same results.
const LEVEL: u32 = 8;
/// 292 years, after which the longest TTL still fits into a stamp.
const LATEST_TIME_NS: u64 = u64::MAX / 2;
/// The history is limited by its size alone.
const POLICY: Policy = Policy { history_bytes: DEFAULT_HISTORY_BYTES, quota_bytes: None };

/// An ordered key-value store in memory, with transactions, expiry and history.
///
/// Each change is a new [`Revision`]. The store is deterministic: two stores that get the same calls are equal, so a log of
/// [operations](Op) replicates it. Every call is applied, and none is taken for a retry.
///
/// A key and a value may each have 1.5 MiB. The oldest revisions are compacted once the history exceeds 256 MiB.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Store(KvStore);

/// What a transaction has done.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transacted {
    /// Whether all comparisons held, so that `then` ran instead of `otherwise`.
    pub succeeded: bool,
    /// The results of that branch, in order.
    pub results: Vec<OpResult>,
}

impl Default for Store {
    fn default() -> Self {
        Self::new()
    }
}

impl Store {
    /// Creates an empty store, at time zero and at revision 1. As in etcd, the first change is revision 2.
    #[must_use]
    pub fn new() -> Self {
        let mut machine = KvStore::default();
        machine.raise_feature_level(LEVEL);

        // The first operation moves a store to revision 1, even if it changes nothing.
        machine.apply_without_session(Write::Op(Op::Txn(Txn::default())));
        Self(machine)
    }

    // --- keys ----------------------------------------------------------------------------------------------------

    /// Sets `key` to `value`, and removes its expiry. Returns the revision of that change.
    ///
    /// # Errors
    /// If the key is empty, or the key or the value is too large.
    pub fn put(&mut self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Result<Revision, Refusal> {
        self.run(Op::set(copy(key), copy(value)))?;
        Ok(self.revision())
    }

    /// Like [`Store::put`]. The key is deleted when [the store's time](Store::set_time) has advanced by `ttl`.
    ///
    /// # Errors
    /// Like [`Store::put`], and if `ttl` is zero or above 285 years.
    pub fn put_with_ttl(
        &mut self,
        key: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
        ttl: Duration,
    ) -> Result<Revision, Refusal> {
        self.run(Op::set_with_ttl(copy(key), copy(value), ttl))?;
        Ok(self.revision())
    }

    /// Returns the value of `key`; `None` if it is absent.
    #[must_use]
    pub fn get(&self, key: impl AsRef<[u8]>) -> Option<Bytes> {
        self.item(key).map(|item| item.value)
    }

    /// Like [`Store::get`], with the key's revisions and version.
    #[must_use]
    pub fn item(&self, key: impl AsRef<[u8]>) -> Option<KeyValue> {
        self.item_at(key.as_ref(), self.revision())
    }

    /// Deletes `key`, and returns whether it existed.
    ///
    /// # Errors
    /// If the key is empty or too large.
    pub fn delete(&mut self, key: impl AsRef<[u8]>) -> Result<bool, Refusal> {
        Ok(matches!(self.run(Op::delete(copy(key)))?[..], [OpResult::Deleted { keys: 1.., .. }]))
    }

    /// Returns all keys that begin with `prefix`, in order.
    pub fn scan<P: AsRef<[u8]>>(&self, prefix: P) -> impl Iterator<Item = KeyValue> + use<'_, P> {
        self.range(&Keys::Prefix(copy(prefix)))
    }

    /// Returns all of `keys` that exist, in order.
    pub fn range(&self, keys: &Keys) -> impl Iterator<Item = KeyValue> + use<'_> {
        self.0.store().within(keys).map(|(key, present)| store::key_value(key, &present, false))
    }

    // --- transactions --------------------------------------------------------------------------------------------

    /// Runs a transaction. All its changes are one revision.
    ///
    /// # Errors
    /// Like [`Store::run`].
    pub fn txn(&mut self, txn: Txn) -> Result<Transacted, Refusal> {
        let mut results = self.run(Op::Txn(txn))?;
        let succeeded = results.remove(0) == OpResult::Txn { succeeded: true };
        Ok(Transacted { succeeded, results })
    }

    /// Runs any operation, and returns the results of it and its parts. The other writes are short forms of this one.
    ///
    /// # Errors
    /// If a part is invalid, such as an increment of a value that is no number. Then nothing has changed.
    pub fn run(&mut self, op: Op) -> Result<Vec<OpResult>, Refusal> {
        let reply = self.0.apply_without_session(Write::Op(op));
        self.maintain();

        reply.outcome?;
        Ok(OpResult::from_payload(&reply.results).expect("the store has just encoded them"))
    }

    // --- time ----------------------------------------------------------------------------------------------------

    /// Tells the store the time, and deletes the keys that have expired by then. It reads no clock, so nothing expires without
    /// this call. Any origin will do, such as 1970, if it stays the same across snapshots. An earlier time changes nothing,
    /// and time stops 292 years after the origin.
    ///
    /// Call it before each write with a TTL, which counts from the time that the store knows.
    pub fn set_time(&mut self, now: Duration) {
        self.0.advance_time(Stamp(now.as_nanos().min(LATEST_TIME_NS.into()) as u64));
        self.maintain();
    }

    fn maintain(&mut self) {
        while let Some(command) = self.0.due_maintenance_within(self.0.latest_stamp(), &POLICY, u64::MAX) {
            let applied = self.0.apply(self.0.applied_index() + 1, self.0.latest_stamp(), &command.encode());
            applied.expect("the store has asked for this command");
        }
    }

    // --- history -------------------------------------------------------------------------------------------------

    /// Returns the revision of the latest change.
    #[must_use]
    pub fn revision(&self) -> Revision {
        self.0.revision()
    }

    /// Returns the value that `key` had at `revision`; `None` if it was absent then.
    ///
    /// # Errors
    /// [`Refusal::Compacted`] if the store has dropped that revision, and [`Refusal::FutureRevision`] if it has not reached it.
    pub fn get_at(&self, key: impl AsRef<[u8]>, revision: Revision) -> Result<Option<Bytes>, Refusal> {
        execute::check_revision(self.0.store(), revision)?;
        Ok(self.item_at(key.as_ref(), revision).map(|item| item.value))
    }

    fn item_at(&self, key: &[u8], revision: Revision) -> Option<KeyValue> {
        Some(store::key_value(key, &self.0.store().history(key)?.at(revision)?, false))
    }

    /// Returns the changes of `key` that are not compacted, the latest first. They have no `previous`, which is the next one.
    pub fn history<K: AsRef<[u8]>>(&self, key: K) -> impl Iterator<Item = KeyChange> + use<'_, K> {
        let keys = Keys::Key(copy(key));
        let mut next = Some(HistoryPlace::at(self.revision()));

        let pages = std::iter::from_fn(move || {
            let page = self.history_page(History { keys: keys.clone(), start: next?, limit: u64::MAX });
            next = page.next;
            Some(page.changes)
        });
        pages.flatten().map(|aged| aged.change)
    }

    fn history_page(&self, wanted: History) -> HistoryPage {
        let (payload, _) = self.0.read(&Read::Survey(Survey::History(wanted)), self.0.latest_stamp());
        match payload.ok().and_then(|payload| Surveyed::from_payload(&payload)) {
            Some(Surveyed::History(page)) => page,
            other => unreachable!("a listing of changes has returned {other:?}"),
        }
    }

    /// Drops the revisions before `oldest`, to free their memory.
    ///
    /// # Errors
    /// If `oldest` is compacted already, or not reached.
    pub fn compact(&mut self, oldest: Revision) -> Result<(), Refusal> {
        self.0.apply_without_session(Write::Compact(oldest)).outcome.map(drop)
    }

    // --- snapshots -----------------------------------------------------------------------------------------------

    /// Returns the whole store as bytes: its keys, their expiry and history, and its time. Every later release can read them.
    #[must_use]
    pub fn snapshot(&self) -> Bytes {
        self.0.snapshot()
    }

    /// Restores a store from its [snapshot](Store::snapshot).
    ///
    /// # Errors
    /// If the bytes are corrupt or cut off, or come from a later release.
    pub fn from_snapshot(snapshot: &[u8]) -> Result<Self, SnapshotError> {
        let mut store = Self::new();
        store.0.restore(snapshot)?;
        Ok(store)
    }
}

fn copy(bytes: impl AsRef<[u8]>) -> Bytes {
    Bytes::copy_from_slice(bytes.as_ref())
}
