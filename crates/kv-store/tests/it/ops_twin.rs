//! A naive store: a whole map for each revision. It shares no logic with the real one, and has none of its limits.
#![expect(clippy::wildcard_enum_match_arm, reason = "the types of operations are non-exhaustive")]

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;

use bytes::Bytes;
use kv_store::ops::{
    Compare, Condition, Get, KeyChange, KeyValue, LeaseEnd, LeasePage, Op, OpResult, Page, Put, PutLease, Read, Write,
};
use kv_store::{
    Command, Effect, Keys, LeaseChoice, LeaseId, LeaseInfo, NotAnInteger, Refusal, Relation, Revision, Test,
};

type State = BTreeMap<Bytes, KeyValue>;

#[derive(Clone, Copy)]
struct Lease {
    ttl_ms: u64,
    ends_ms: u64,
    is_own: bool,
}

#[derive(Clone, Default)]
pub(crate) struct Twin {
    /// The states before the present one, by revision.
    past: Vec<State>,
    /// With the changes of the running command.
    state: State,
    /// Without them.
    before: State,
    leases: BTreeMap<LeaseId, Lease>,
    drawn_ids: u64,
    lease_ends: BTreeMap<Revision, LeaseEnd>,
    has_ops: bool,
    pub(crate) oldest: Revision,
    pub(crate) now_ms: u64,
}

/// The ID that a store draws as its `number`th. Replicas of all versions must agree on it.
pub(crate) fn drawn_id(number: u64) -> LeaseId {
    let bits = (number ^ (number >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    LeaseId(NonZeroU64::new(bits ^ (bits >> 31)).unwrap())
}

impl Twin {
    pub(crate) fn revision(&self) -> Revision {
        Revision(self.past.len() as u64)
    }

    pub(crate) fn lease_count(&self) -> usize {
        self.leases.len()
    }

    pub(crate) fn write(&mut self, write: &Write) -> Result<(Effect, Vec<OpResult>), Refusal> {
        self.has_ops = true;
        if self.past.is_empty() {
            (self.past, self.oldest) = (vec![State::new()], Revision(1));
        }
        self.atomically(|twin| match *write {
            Write::Op(ref op) => {
                let results = twin.run(op)?;
                let succeeded = results[0] != OpResult::Txn { succeeded: false };
                Ok((Effect::Transacted { succeeded, results: Vec::new() }, results))
            }
            Write::GrantLease { id: Some(id), .. } if twin.leases.contains_key(&id) => Err(Refusal::LeaseExists { id }),
            Write::GrantLease { id, ttl_ms } => {
                let id = id.unwrap_or(twin.draw_id(i64::MAX as u64));
                twin.grant(id, ttl_ms, false);
                Ok((Effect::Leased { id, ttl_ms }, Vec::new()))
            }
            Write::Compact(revision) => Ok((twin.compact(revision)?, Vec::new())),
            _ => unreachable!("{write:?} is not drawn"),
        })
    }

    /// A plain command. Other tests have its effect.
    pub(crate) fn command(&mut self, command: &Command) -> Result<(), Refusal> {
        self.atomically(|twin| {
            match *command {
                Command::Transact(ref transaction) => _ = twin.run(&Op::Txn(transaction.clone().into()))?,
                Command::Set { ref key, ref value, .. } => twin.set(key, value.clone(), None),
                Command::SetLeased { ref key, ref value, lease: LeaseChoice::Granted(id), .. } => {
                    twin.live(id)?;
                    twin.set(key, value.clone(), Some(id));
                }
                Command::SetLeased { ref key, ref value, lease: LeaseChoice::Own { ttl_ms }, .. } => {
                    let id = twin.draw_id(u64::MAX);
                    twin.grant(id, ttl_ms, true);
                    twin.set(key, value.clone(), Some(id));
                }
                Command::KeepAlive { id } => {
                    let Lease { ttl_ms, is_own, .. } = twin.live(id)?;
                    twin.grant(id, ttl_ms, is_own);
                }
                Command::RevokeLease { id } if twin.leases.contains_key(&id) => twin.end(id, LeaseEnd::Revoked),
                Command::RevokeLease { id } => return Err(Refusal::NoSuchLease { id }),
                Command::Delete { .. }
                | Command::DeletePrefix { .. }
                | Command::CompareAndSwap { .. }
                | Command::Increment { .. }
                | Command::GrantLease { .. } => unreachable!("{command:?} is not drawn"),
            }
            Ok(())
        })
    }

    pub(crate) fn expire(&mut self) {
        let due: Vec<_> = self.leases.keys().copied().filter(|id| self.live(*id).is_err()).collect();
        due.into_iter().for_each(|id| self.end(id, LeaseEnd::Expired));
        self.commit();
    }

    pub(crate) fn read(&self, read: &Read) -> Result<Vec<OpResult>, Refusal> {
        match *read {
            Read::Op(ref op) => self.clone().run(op),
            Read::Past(_, revision) if revision < self.oldest => Err(Refusal::Compacted { oldest: self.oldest }),
            Read::Past(_, revision) if revision > self.revision() => {
                Err(Refusal::FutureRevision { current: self.revision() })
            }
            Read::Past(ref get, revision) => Ok(vec![page(self.at(revision), get)]),
            Read::Lease { id, ref keys_from } => {
                let Lease { ttl_ms, ends_ms, .. } = *self.leases.get(&id).ok_or(Refusal::NoSuchLease { id })?;
                let all = self.state.values().filter(|item| item.lease == Some(id)).map(|item| item.key.clone());
                let left_ms = ends_ms.saturating_sub(self.now_ms);
                let lease = LeaseInfo { id, ttl_ms, left_ms, keys: all.clone().count() as u64 };
                let keys = all.filter(|key| keys_from.as_ref().is_some_and(|from| key >= from)).collect();
                Ok(vec![OpResult::Lease(LeasePage { lease, keys, next: None })])
            }
            _ => unreachable!("{read:?} is not drawn"),
        }
    }

    /// The differences between `revision` and the one before.
    pub(crate) fn changes(&self, revision: Revision) -> Vec<KeyChange> {
        let (old, new) = (self.at(revision.previous()), self.at(revision));
        let keys: BTreeSet<_> = old.keys().chain(new.keys()).filter(|key| old.get(*key) != new.get(*key)).collect();
        let change = |key: &Bytes| KeyChange {
            key: key.clone(),
            revision,
            current: new.get(key).cloned(),
            previous: old.get(key).cloned(),
            lease_end: self.lease_ends.get(&revision).copied(),
            last: true,
        };
        keys.into_iter().filter(|_| revision >= self.oldest).map(change).collect()
    }

    fn at(&self, revision: Revision) -> &State {
        self.past.get(revision.0 as usize).unwrap_or(&self.state)
    }

    fn atomically<T>(&mut self, work: impl FnOnce(&mut Self) -> Result<T, Refusal>) -> Result<T, Refusal> {
        let mut copy = self.clone();
        let result = work(&mut copy)?;
        copy.commit();
        *self = copy;
        Ok(result)
    }

    fn commit(&mut self) {
        if self.state != self.before {
            self.past.push(std::mem::replace(&mut self.before, self.state.clone()));
        }
        self.leases.retain(|id, lease| !lease.is_own || self.state.values().any(|item| item.lease == Some(*id)));
    }

    fn run(&mut self, op: &Op) -> Result<Vec<OpResult>, Refusal> {
        Ok(vec![match op {
            Op::Get(get) => page(&self.state, get),
            Op::Put(put) => self.put(put).map(|()| OpResult::Put)?,
            Op::Delete(keys) => {
                let keys = self.state.extract_if(.., |key, _| has(keys, key)).count() as u64;
                OpResult::Deleted { keys, more: false }
            }
            Op::Increment { key, by } => {
                let (old, lease) = self.state.get(key).map_or(("0".into(), None), |old| (old.value.clone(), old.lease));
                let old: Result<i64, _> = std::str::from_utf8(&old).unwrap().parse();
                let new = old.map_err(|_| Refusal::WrongType(NotAnInteger::Value))? + by;
                self.set(key, new.to_string().into(), lease);
                OpResult::Incremented(new)
            }
            Op::Txn(txn) => {
                let succeeded = txn.compares.iter().all(|compare| holds(&self.before, compare));
                let mut results = vec![OpResult::Txn { succeeded }];
                for op in if succeeded { &txn.then } else { &txn.otherwise } {
                    results.extend(self.run(op)?);
                }
                return Ok(results);
            }
            _ => unreachable!("{op:?} is not drawn"),
        }])
    }

    fn put(&mut self, Put { key, value, lease }: &Put) -> Result<(), Refusal> {
        let old = self.state.get(key).cloned().ok_or(Refusal::NoSuchKey);
        let value = value.clone().map_or(old.clone().map(|old| old.value), Ok)?;
        let lease = match *lease {
            PutLease::None => None,
            PutLease::Keep => old?.lease,
            PutLease::Granted(id) if self.live(id)?.is_own => {
                let had_it = self.before.get(key).is_some_and(|old| old.lease == Some(id));
                Some(had_it.then_some(id).ok_or(Refusal::NoSuchLease { id })?)
            }
            PutLease::Granted(id) => Some(id),
            PutLease::Own { ttl_ms } => {
                let id = self.draw_id(i64::MAX as u64);
                self.grant(id, ttl_ms, true);
                Some(id)
            }
        };
        self.set(key, value, lease);
        Ok(())
    }

    fn set(&mut self, key: &Bytes, value: Bytes, lease: Option<LeaseId>) {
        let mod_revision = self.revision().next();
        let (create_revision, version) = self.state.get(key).map_or((mod_revision, 1), |old| {
            (old.create_revision, old.version + u64::from(old.mod_revision < mod_revision))
        });
        let item = KeyValue { key: key.clone(), value, create_revision, mod_revision, version, lease };
        self.state.insert(key.clone(), item);
    }

    fn compact(&mut self, revision: Revision) -> Result<Effect, Refusal> {
        let (oldest, current) = (self.oldest, self.revision());
        if revision <= oldest && oldest > Revision(1) {
            return Err(Refusal::Compacted { oldest });
        }
        if revision > current {
            return Err(Refusal::FutureRevision { current });
        }
        self.oldest = oldest.max(revision);
        Ok(Effect::Deleted { keys: self.oldest.0 - oldest.0, more: false })
    }

    fn draw_id(&mut self, highest: u64) -> LeaseId {
        let is_free = |id: LeaseId| id.0.get() <= highest && !self.leases.contains_key(&id);
        self.drawn_ids = (self.drawn_ids + 1..).find(|number| is_free(drawn_id(*number))).unwrap();
        drawn_id(self.drawn_ids)
    }

    fn grant(&mut self, id: LeaseId, ttl_ms: u64, is_own: bool) {
        self.leases.insert(id, Lease { ttl_ms, ends_ms: self.now_ms + ttl_ms, is_own });
    }

    fn live(&self, id: LeaseId) -> Result<Lease, Refusal> {
        self.leases.get(&id).copied().filter(|lease| lease.ends_ms > self.now_ms).ok_or(Refusal::NoSuchLease { id })
    }

    fn end(&mut self, id: LeaseId, end: LeaseEnd) {
        self.leases.remove(&id);
        if self.state.extract_if(.., |_, item| item.lease == Some(id)).count() > 0 && self.has_ops {
            self.lease_ends.insert(self.revision().next(), end);
        }
    }
}

fn has(keys: &Keys, key: &Bytes) -> bool {
    match keys {
        Keys::Key(only) => key == only,
        Keys::Prefix(prefix) => key.starts_with(prefix),
        Keys::Range { from, to: None } => key >= from,
        Keys::Range { from, to: Some(to) } => (from..to).contains(&key),
        _ => unreachable!("{keys:?} is not drawn"),
    }
}

fn page(state: &State, get: &Get) -> OpResult {
    let mut items: Vec<_> = state.values().filter(|item| has(&get.keys, &item.key)).cloned().collect();
    let rest = items.split_off(items.len().min(get.limit as usize));
    items.iter_mut().filter(|_| get.keys_only).for_each(|item| item.value.clear());
    let (counted, next) = if get.count { (rest.len(), None) } else { (0, rest.first().map(|item| item.key.clone())) };
    OpResult::Got(Page { items, counted: counted as u64, next })
}

fn holds(state: &State, Compare { keys, condition }: &Compare) -> bool {
    let holds_of = |item: Option<&KeyValue>| {
        let number = |field: fn(&KeyValue) -> u64| item.map_or(0, field);
        let (relation, order) = match condition {
            Condition::Test(Test::Present) => return item.is_some(),
            Condition::Test(Test::Absent) => return item.is_none(),
            Condition::Test(Test::Value(relation, _)) if item.is_none() => return *relation == Relation::NotEqual,
            Condition::Test(Test::Value(relation, value)) => (relation, item.unwrap().value.cmp(value)),
            Condition::Test(Test::Version(relation, version)) => (relation, number(|item| item.version).cmp(version)),
            Condition::Test(Test::CreateRevision(relation, at)) => {
                (relation, number(|item| item.create_revision.0).cmp(&at.0))
            }
            Condition::Test(Test::ModRevision(relation, at)) => {
                (relation, number(|item| item.mod_revision.0).cmp(&at.0))
            }
            Condition::Lease(relation, id) => (relation, item.and_then(|item| item.lease).cmp(id)),
            _ => unreachable!("{condition:?} is not drawn"),
        };
        match relation {
            Relation::Equal => order.is_eq(),
            Relation::NotEqual => order.is_ne(),
            Relation::Less => order.is_lt(),
            Relation::LessOrEqual => order.is_le(),
            Relation::Greater => order.is_gt(),
            Relation::GreaterOrEqual => order.is_ge(),
        }
    };
    let items: Vec<_> = state.values().filter(|item| has(keys, &item.key)).collect();
    if items.is_empty() { holds_of(None) } else { items.into_iter().map(Some).all(holds_of) }
}
