//! What each operation does. Operations run on a draft: each sees the effects of those before it, a refused one changes nothing,
//! and a key that is written twice is one change with the last value.

use super::compare;
use super::draft::Draft;
use super::old_levels;
use super::page::{Budget, stored};
use super::rules::{check_lease_count, check_revision, incremented, ttl_ns};
use crate::model::EVENT_ORDER_LEVEL;
use crate::model::{
    ANY_SIZE_LEVEL, Direction, Get, Keys, MAX_OP_TTL_MS, Op, OpResult, Page, Piece, Put, PutLease, Refusal, Revision,
    Stamp, Txn,
};
use crate::store::KeptBy;
use crate::store::{Lease, Store};

/// How an operation runs. That depends on its form and on the feature level.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Rules {
    pub(super) origin: Origin,
    /// Whether deletions and comparisons take any number of keys. If not, they share the budget with the reads.
    pub(super) is_whole: bool,
    /// Whether the client reads from the history afterwards, so that reads return nothing here.
    pub(super) defers_reads: bool,
    /// Who remembers the order of its writes; `None` if watches get them in key order.
    pub(super) order_kept_by: Option<KeptBy>,
    pub(super) budget: Budget,
}

/// Who has asked for an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// A write of the model.
    Model,
    /// A plain command.
    Command,
}

impl Rules {
    /// The rules of a write at this feature level.
    pub(crate) const fn of(origin: Origin, level: u32) -> Self {
        let budget = match origin {
            Origin::Model => Budget::OF_OP,
            Origin::Command => Budget::OF_PLAIN_TRANSACTION,
        };
        let order_kept_by = match (origin, level) {
            (Origin::Model, EVENT_ORDER_LEVEL..) => Some(KeptBy::Snapshots),
            (Origin::Model, ANY_SIZE_LEVEL..) => Some(KeptBy::Process),
            (Origin::Model | Origin::Command, _) => None,
        };

        Self { origin, is_whole: !old_levels::apply_at(level), defers_reads: false, order_kept_by, budget }
    }
}

/// An operation that is running. It does not change the store, and can stop after any key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Evaluation {
    /// The operations that are left, the next one last.
    rest: Vec<Op>,
    pub(super) rules: Rules,
    pub(super) draft: Draft,
    pub(super) results: Vec<OpResult>,
    /// Why the first read of the past is impossible. As in etcd, the refusal of any write goes before it.
    unreadable_past: Option<Refusal>,
}

impl Evaluation {
    pub(super) fn new(op: Op, rules: Rules) -> Self {
        Self { rest: vec![op], rules, draft: Draft::default(), results: Vec::new(), unreadable_past: None }
    }

    /// Runs operations until `slice` is used up. Returns whether all have run.
    pub(super) fn advance(&mut self, store: &Store, now: Stamp, slice: &mut Budget) -> Result<bool, Refusal> {
        while slice.visits_left() > 0
            && let Some(op) = self.rest.pop()
        {
            let visited = self.rules.budget.visited;
            let result = self.run(op, store, now, slice);
            slice.visit(1 + self.rules.budget.visited - visited);
            self.results.extend(result?);
        }

        self.unreadable_past.take_if(|_| self.rest.is_empty()).map_or(Ok(self.rest.is_empty()), Err)
    }

    /// `None` if the operation is not finished, and is the next one again.
    fn run(&mut self, op: Op, store: &Store, now: Stamp, slice: &mut Budget) -> Result<Option<OpResult>, Refusal> {
        let place = self.results.len();
        Ok(Some(match op {
            Op::Get(_) if self.rules.defers_reads => {
                self.draft.note_deferred_read(place);
                OpResult::Got(Page::default())
            }
            Op::Get(get) => self.get(store, &get).map(OpResult::Got)?,
            Op::GetAt(get, revision) => OpResult::Got(self.get_at(store, &get, revision)),
            Op::Put(put) => self.put(store, put, now).map(|()| OpResult::Put)?,
            Op::Delete(keys) if self.rules.is_whole => self.delete(store, &keys, slice),
            Op::Delete(keys) => old_levels::delete(store, &mut self.draft, place, &keys, &mut self.rules.budget),
            Op::Increment { key, by } => {
                let old = self.draft.key_value(store, &key);
                let value = incremented(old.as_ref().map(|old| &*old.value), by)?;
                self.draft.put(store, place, key, value.to_string().into(), old.and_then(|old| old.lease));
                OpResult::Incremented(value)
            }
            Op::Txn(txn) => return self.txn(store, txn, slice),
        }))
    }

    fn txn(&mut self, store: &Store, mut txn: Txn, slice: &mut Budget) -> Result<Option<OpResult>, Refusal> {
        let budget = if self.rules.is_whole { slice } else { &mut self.rules.budget };
        match compare::hold(&mut txn.compares, store, budget) {
            Some(succeeded) => {
                self.rest.extend(if succeeded { txn.then } else { txn.otherwise }.into_iter().rev());
                Ok(Some(OpResult::Txn { succeeded }))
            }
            None if self.rules.is_whole => {
                self.rest.push(Op::Txn(txn));
                Ok(None)
            }
            None => Err(Refusal::TooManyKeys),
        }
    }

    fn get(&mut self, store: &Store, get: &Get) -> Result<Page, Refusal> {
        let page = self.rules.budget.page(get, self.draft.visit(store, &get.keys));
        // The result of a command cannot say that a single key is left to read.
        let is_lost = self.rules.origin == Origin::Command && matches!(get.keys, Keys::Key(_)) && page.next.is_some();
        if is_lost { Err(Refusal::AnswerTooLarge) } else { Ok(page) }
    }

    fn get_at(&mut self, store: &Store, get: &Get, revision: Revision) -> Page {
        self.unreadable_past = self.unreadable_past.take().or(check_revision(store, revision).err());
        if self.rules.defers_reads || self.unreadable_past.is_some() {
            return Page::default();
        }
        self.rules.budget.page(get, store.visit(&get.keys, revision, Direction::Ascending).map(stored))
    }

    fn put(&mut self, store: &Store, Put { key, value, lease }: Put, now: Stamp) -> Result<(), Refusal> {
        let old = || self.draft.key_value(store, &key).ok_or(Refusal::NoSuchKey);
        let value = value.map_or_else(|| old().map(|old| old.value), Ok)?;

        let lease = match lease {
            PutLease::None => None,
            PutLease::Keep => old()?.lease,
            PutLease::Granted(id) => {
                // The lease of another key would end if this transaction wrote that key, too.
                let is_usable = |lease: &&Lease| !lease.is_of_key || lease.keys.contains(&*key);
                store.leases().live(id, now).filter(is_usable).ok_or(Refusal::NoSuchLease { id })?;
                Some(id)
            }
            PutLease::Own { ttl_ms } => {
                let ttl_ns = ttl_ns(ttl_ms, MAX_OP_TTL_MS)?;
                check_lease_count(store.leases().len() + self.draft.own_leases.len())?;
                let id = store.leases().draw_id(&mut self.draft.drawn_ids);
                self.draft.own_leases.insert(id, ttl_ns);
                Some(id)
            }
        };

        self.draft.put(store, self.results.len(), key, value, lease);
        Ok(())
    }

    /// The index counts the keys, so none is visited until the draft is applied.
    fn delete(&mut self, store: &Store, keys: &Keys, slice: &mut Budget) -> OpResult {
        let existing = |piece: Piece<'_, _>| {
            slice.visit(1);
            match piece {
                Piece::Untouched(keys) => store.count_latest(&keys),
                Piece::Edited(edit) => usize::from(Option::is_some(&edit.written)),
            }
        };
        let count: usize = self.draft.edits.pieces(keys).map(existing).sum();

        self.draft.delete(self.results.len(), keys);
        OpResult::Deleted { keys: count as u64, more: false }
    }
}
