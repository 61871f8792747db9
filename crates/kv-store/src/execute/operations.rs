//! Running operations on a draft: each sees the effects of those before it, a refused one changes nothing, and a key
//! that is written twice is one change with the last value.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;

use super::compare::holds;
use super::page::{Budget, Listed, Visit};
use super::rules::{check_lease_count, check_quota, incremented, ttl_ns};
use crate::model::{KeyValue, Keys, LeaseId, MAX_OP_TTL_MS, Op, OpResult, Put, PutLease, Refusal, Stamp, Txn};
use crate::store::{Lease, Present, Store};

/// The store with the writes of the operations so far.
pub(crate) struct Draft<'a> {
    store: &'a Store,
    now: Stamp,
    pub(crate) budget: Budget,
    writes: Writes,
}

/// What a draft changes.
#[derive(Default)]
pub(crate) struct Writes {
    /// In key order, as a change requires. `None`: deleted.
    keys: BTreeMap<Bytes, Option<KeyValue>>,
    /// The TTLs of the leases that keys get for themselves, in nanoseconds.
    own_leases: BTreeMap<LeaseId, u64>,
    /// How many lease IDs were drawn.
    drawn_ids: u64,
}

impl<'a> Draft<'a> {
    pub(crate) fn new(store: &'a Store, now: Stamp, budget: Budget) -> Self {
        Self { store, now, budget, writes: Writes::default() }
    }

    pub(crate) fn into_writes(self) -> Writes {
        self.writes
    }

    /// Runs an operation, and adds its results.
    pub(crate) fn run(&mut self, op: &Op, results: &mut Vec<OpResult>) -> Result<(), Refusal> {
        let result = match op {
            Op::Get(get) => OpResult::Got(self.budget.page(get, self.writes.visit(self.store, &get.keys))),
            Op::Put(put) => self.put(put).map(|()| OpResult::Put)?,
            Op::Delete(keys) => self.delete(keys),
            Op::Increment { key, by } => {
                let old = self.key_value(key);
                let value = incremented(old.as_ref().map(|old| &*old.value), *by)?;
                self.write(key, value.to_string().into(), old.and_then(|old| old.lease));
                OpResult::Incremented(value)
            }
            Op::Txn(Txn { compares, then, otherwise }) => {
                let succeeded = holds(compares, self.store, &mut self.budget)?;
                results.push(OpResult::Txn { succeeded });
                return if succeeded { then } else { otherwise }.iter().try_for_each(|op| self.run(op, results));
            }
        };
        results.push(result);
        Ok(())
    }

    /// The key as the next operation sees it.
    fn key_value(&self, key: &[u8]) -> Option<KeyValue> {
        Some(listed(self.store.present(key), self.writes.keys.get(key))?.key_value(key, false))
    }

    fn put(&mut self, Put { key, value, lease }: &Put) -> Result<(), Refusal> {
        let old = || self.key_value(key).ok_or(Refusal::NoSuchKey);
        let value = value.clone().map_or_else(|| old().map(|old| old.value), Ok)?;
        let lease = match *lease {
            PutLease::None => None,
            PutLease::Keep => old()?.lease,
            PutLease::Granted(id) => {
                // The lease of another key would end if this transaction wrote that key, too.
                let is_usable = |lease: &&Lease| !lease.is_of_key || lease.keys.contains(&**key);
                self.store.leases().live(id, self.now).filter(is_usable).ok_or(Refusal::NoSuchLease { id })?;
                Some(id)
            }
            PutLease::Own { ttl_ms } => {
                let ttl_ns = ttl_ns(ttl_ms, MAX_OP_TTL_MS)?;
                check_lease_count(self.store.leases().len() + self.writes.own_leases.len())?;
                let id = self.store.leases().draw_id(&mut self.writes.drawn_ids);
                self.writes.own_leases.insert(id, ttl_ns);
                Some(id)
            }
        };
        self.write(key, value, lease);
        Ok(())
    }

    fn write(&mut self, key: &Bytes, value: Bytes, lease: Option<LeaseId>) {
        let mod_revision = self.store.revision().next();
        let (create_revision, version) = match listed(self.store.present(key), self.writes.keys.get(key)) {
            Some(Listed::Written(written)) => (written.create_revision, written.version),
            Some(Listed::Stored(Present { value, .. })) => (value.create_revision, value.version + 1),
            None => (mod_revision, 1),
        };
        let written = KeyValue { key: key.clone(), value, create_revision, mod_revision, version, lease };
        self.writes.keys.insert(key.clone(), Some(written));
    }

    fn delete(&mut self, keys: &Keys) -> OpResult {
        let (mut deleted, mut more) = (Vec::new(), false);
        let is_single = matches!(keys, Keys::Key(_));
        for (key, listed, cost) in self.writes.visit(self.store, keys) {
            more = !is_single && (!self.budget.visit(cost) || (listed.is_some() && !self.budget.take(1, 0)));
            if more {
                break;
            }
            deleted.extend(listed.map(|_| Bytes::copy_from_slice(key)));
        }
        let keys = deleted.len() as u64;
        self.writes.keys.extend(deleted.into_iter().map(|key| (key, None)));
        OpResult::Deleted { keys, more }
    }
}

impl Writes {
    /// The stored and the written ones of `keys`, in order.
    fn visit<'k>(&'k self, store: &'k Store, keys: &'k Keys) -> impl Iterator<Item = Visit<'k>> {
        let written = self.keys.range::<[u8], _>((Bound::Included(&**keys.start()), Bound::Unbounded));
        let mut written = written.take_while(|(key, _)| keys.contains(key)).peekable();
        let mut stored = store.within(keys).peekable();
        std::iter::from_fn(move || {
            let order = match (stored.peek(), written.peek()) {
                (Some((stored, _)), Some((written, _))) => Ord::cmp(*stored, &***written),
                (Some(_), None) => Ordering::Less,
                (None, Some(_)) => Ordering::Greater,
                (None, None) => return None,
            };
            let below = if order.is_le() { stored.next() } else { None };
            let over = if order.is_ge() { written.next() } else { None };
            let key = below.map(|(key, _)| key).or_else(|| over.map(|(key, _)| &**key))?;
            Some((key, listed(below.map(|(_, present)| present), over.map(|(_, written)| written)), 1))
        })
    }

    /// The size of all written values.
    pub(super) fn value_bytes(&self) -> usize {
        self.keys.values().flatten().map(|written| written.value.len()).sum()
    }

    /// Makes them the next revision, if there is room.
    pub(crate) fn commit(self, store: &mut Store, now: Stamp) -> Result<(), Refusal> {
        let growth = |(key, written): (&Bytes, &Option<KeyValue>)| match written {
            Some(written) => store.growth(key, written.value.len()),
            None => store.shrinkage(key),
        };
        check_quota(store, self.keys.iter().map(growth).sum())?;
        store.leases_mut().skip(self.drawn_ids);
        for id in self.keys.values().flatten().filter_map(|written| written.lease) {
            if let Some(ttl_ns) = self.own_leases.get(&id) {
                store.leases_mut().insert(id, *ttl_ns, now, true);
            }
        }
        store.change(|change| {
            for (key, written) in self.keys {
                match written {
                    Some(KeyValue { value, lease, version, .. }) => change.put(&key, &value, lease, version == 1),
                    // The key may have been created within the draft.
                    None => _ = change.remove(&key),
                }
            }
        });
        Ok(())
    }
}

/// A key by the store and by what was written since; `None` if it does not exist.
fn listed<'k>(stored: Option<Present<'k>>, written: Option<&'k Option<KeyValue>>) -> Option<Listed<'k>> {
    match written {
        Some(written) => written.as_ref().map(Listed::Written),
        None => stored.map(Listed::Stored),
    }
}
