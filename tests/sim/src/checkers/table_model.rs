//! A transaction is one revision, and does what its operations say, in their order.
//!
//! The ledger's reference is the shipped store, so it shows only that servers agree with it. This is a second reading of the
//! operations on [the table](crate::table), and as naive as possible: each revision is a full copy, and there are no drafts, slices or
//! compactions.

use std::collections::BTreeMap;

use bytes::Bytes;
use kv_store::ops::{Compare, Condition, Get, KeyValue, Op, OpResult, Page, Put};
use kv_store::protocol::{ANY_SIZE_LEVEL, Outline};
use kv_store::{Keys, KvStore, Relation, Revision, Test};

use super::Verdict;
use super::writes::WriteId;
use crate::coverage::{Count, Coverage};
use crate::table::is_among;

type State = BTreeMap<Bytes, KeyValue>;

/// The table at every revision.
#[derive(Debug, Default)]
pub(crate) struct TableModel {
    /// The state after each revision that has changed the table.
    states: BTreeMap<Revision, State>,
    /// The keys of those revisions in the order written. Below feature level 4 that order is not kept.
    orders: BTreeMap<Revision, Vec<Bytes>>,
    /// The last of them that snapshots do not keep.
    last_unreplicated_order: Revision,
    results: BTreeMap<WriteId, Vec<OpResult>>,
}

/// An operation that is running.
struct Run<'a> {
    model: &'a TableModel,
    before: Revision,
    state: State,
    /// The keys that it has put or deleted, each at the place of its last change.
    written: Vec<Bytes>,
    /// A read has all its keys here, whatever its limit.
    results: Vec<OpResult>,
}

impl TableModel {
    /// The existing ones of `keys` at `revision`, in order.
    pub(crate) fn within(&self, keys: &Keys, revision: Revision) -> Vec<KeyValue> {
        self.at(revision).map(|state| within(state, keys)).unwrap_or_default()
    }

    /// Whether a server that has `revision` from a snapshot may not know its order.
    pub(crate) fn may_lack_order(&self, revision: Revision) -> bool {
        revision <= self.last_unreplicated_order
    }

    /// The keys that `revision` has changed in the order written, if servers keep that.
    pub(crate) fn order(&self, revision: Revision) -> Option<&[Bytes]> {
        self.orders.get(&revision).map(Vec::as_slice)
    }

    /// The results of a write that was applied. Each read has all the keys that it saw.
    pub(crate) fn results_of(&self, write: &WriteId) -> Option<&[OpResult]> {
        self.results.get(write).map(Vec::as_slice)
    }

    /// The same for an operation that only reads, at `revision`.
    pub(crate) fn read(&self, op: &Op, revision: Revision) -> Vec<OpResult> {
        self.run(op, revision).results
    }

    /// Follows a write that has taken `store` from revision `before` to its present one, with the reply `payload`.
    pub(crate) fn apply(
        &mut self,
        (write, op): (WriteId, &Op),
        before: Revision,
        payload: &[u8],
        store: &KvStore,
        coverage: &mut Coverage,
    ) -> Verdict {
        let Run { state, mut written, results, .. } = self.run(op, before);
        check_reply(op, payload, &results)?;
        // A key that is created and deleted again leaves no trace.
        written.retain(|key| state.contains_key(key) || self.at(before).is_some_and(|old| old.contains_key(key)));
        let after = if written.is_empty() { before } else { before.next() };
        if store.revision() != after {
            return Err(format!("{op:?} leads from revision {before} to {}, not to {after}", store.revision()));
        }
        self.results.insert(write, results);
        if written.is_empty() {
            return Ok(());
        }
        let mut expected: Vec<_> = written.iter().map(|key| (key.clone(), state.get(key).cloned())).collect();
        expected.sort_by(|(one, _), (other, _)| one.cmp(other));
        let changes = store.events(after).map(|event| event.to_change(false));
        let found: Vec<_> = changes.map(|change| (change.key, change.current)).collect();
        if found != expected {
            return Err(format!("{op:?} changes {found:?} instead of {expected:?}"));
        }
        coverage.add(Count::RangeDeleted, (found.iter().filter(|(_, value)| value.is_none()).count() > 1).into());
        self.states.insert(after, state);
        if store.feature_level() >= ANY_SIZE_LEVEL {
            self.orders.insert(after, written);
        }
        if store.feature_level() < kv_store::protocol::EVENT_ORDER_LEVEL {
            self.last_unreplicated_order = after;
        }
        Ok(())
    }

    fn at(&self, revision: Revision) -> Option<&State> {
        self.states.range(..=revision).next_back().map(|(_, state)| state)
    }

    fn run(&self, op: &Op, before: Revision) -> Run<'_> {
        let state = self.at(before).cloned().unwrap_or_default();
        let mut run = Run { model: self, before, state, written: Vec::new(), results: Vec::new() };
        run.step(op);
        run
    }
}

impl Run<'_> {
    fn step(&mut self, op: &Op) {
        let got = |items| OpResult::Got(Page { items, ..Page::default() });
        let result = match op {
            Op::Get(get) => got(within(&self.state, &get.keys)),
            Op::GetAt(get, revision) => got(self.model.within(&get.keys, *revision)),
            Op::Put(Put { key, value: Some(value), .. }) => {
                self.put(key, value);
                OpResult::Put
            }
            Op::Delete(keys) => {
                let deleted: Vec<_> = self.state.extract_if(.., |key, _| is_among(key, keys)).collect();
                deleted.iter().for_each(|(key, _)| self.note_written(key));
                OpResult::Deleted { keys: deleted.len() as u64, more: false }
            }
            Op::Txn(txn) => {
                let succeeded = txn.compares.iter().all(|compare| self.holds(compare));
                self.results.push(OpResult::Txn { succeeded });
                return if succeeded { &txn.then } else { &txn.otherwise }.iter().for_each(|op| self.step(op));
            }
            other => unreachable!("no client sends {other:?}"),
        };
        self.results.push(result);
    }

    /// A key that is put twice is one change, and so one version.
    fn put(&mut self, key: &Bytes, value: &Bytes) {
        let mod_revision = self.before.next();
        let (create_revision, version) = match self.state.get(key) {
            Some(old) => (old.create_revision, old.version + u64::from(old.mod_revision != mod_revision)),
            None => (mod_revision, 1),
        };
        let item =
            KeyValue { key: key.clone(), value: value.clone(), create_revision, mod_revision, version, lease: None };
        self.state.insert(key.clone(), item);
        self.note_written(key);
    }

    fn note_written(&mut self, key: &Bytes) {
        self.written.retain(|earlier| earlier != key);
        self.written.push(key.clone());
    }

    /// If none of the keys exists, the condition is that on an absent key, whose version and revisions are 0.
    fn holds(&self, Compare { keys, condition }: &Compare) -> bool {
        let holds_of = |version, mod_revision| match condition {
            Condition::Test(Test::Version(Relation::NotEqual, other)) => version != *other,
            Condition::Test(Test::ModRevision(Relation::Less, other)) => mod_revision < *other,
            Condition::Test(Test::Present) => version > 0,
            other => unreachable!("no client sends {other:?}"),
        };
        let items = self.model.within(keys, self.before);
        if items.is_empty() {
            return holds_of(0, Revision(0));
        }
        items.iter().all(|item| holds_of(item.version, item.mod_revision))
    }
}

fn within(state: &State, keys: &Keys) -> Vec<KeyValue> {
    state.values().filter(|item| is_among(&item.key, keys)).cloned().collect()
}

/// Checks the reply to `op`, which is an outline or the results themselves, against the model's results.
pub(crate) fn check_reply(op: &Op, payload: &[u8], expected: &[OpResult]) -> Verdict {
    let outline = Outline::from_payload(payload);
    let results = if outline.is_none() { OpResult::from_payload(payload) } else { None };
    let steps = outline.or_else(|| results.as_deref().map(Outline::of_results)).and_then(|outline| outline.steps(op));
    let Some(steps) = steps.filter(|steps| steps.len() == expected.len()) else {
        return Err(format!("{op:?} has the reply {payload:?}, and the model gives {expected:?}"));
    };
    for (place, ((part, outlined), expected)) in steps.iter().zip(expected).enumerate() {
        let found = results.as_ref().and_then(|results| results.get(place));
        let is_right = match (part, found, expected) {
            (Op::Get(get) | Op::GetAt(get, _), Some(OpResult::Got(page)), OpResult::Got(all)) => {
                *page == page_of(get, &all.items)
            }
            // The client lists the keys afterwards.
            (Op::Get(_) | Op::GetAt(..), None, OpResult::Got(_)) => true,
            _ => outlined == expected,
        };
        if !is_right {
            return Err(format!("{part:?} gives {:?}, and the model {expected:?}", found.unwrap_or(outlined)));
        }
    }
    Ok(())
}

/// What `get` returns of the keys that it sees.
fn page_of(get: &Get, all: &[KeyValue]) -> Page {
    let (listed, beyond) = all.split_at(all.len().min(usize::try_from(get.limit).unwrap_or(usize::MAX)));
    Page {
        items: listed.iter().map(|item| as_returned(item, get.keys_only)).collect(),
        counted: if get.count { beyond.len() as u64 } else { 0 },
        next: beyond.first().filter(|_| !get.count).map(|item| item.key.clone()),
    }
}

/// A key as a read returns it.
pub(crate) fn as_returned(item: &KeyValue, keys_only: bool) -> KeyValue {
    KeyValue { value: if keys_only { Bytes::new() } else { item.value.clone() }, ..item.clone() }
}
