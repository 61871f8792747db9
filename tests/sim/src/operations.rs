//! Requests as operations ([`kv_store::ops`]). Most are those of [`crate::workload`] in another form: their results are
//! converted back, and the same checkers judge them.

use std::num::NonZeroU64;

use bytes::Bytes;
use kv_store::ops::{Compare, Condition, Get, Op, OpResult, Put, PutLease, Read, Txn, Write};
use kv_store::{
    Command, Effect, Found, Item, Keys, LeaseChoice, LeaseId, OperationResult, Query, Relation, Revision, Test,
};

use crate::random::Random;
use crate::workload::{self, ACCOUNTS, Request};

/// Draws a request that only operations need. `lease` is the one that the client has requested last.
pub(crate) fn draw(random: &mut Random, unique: u64, lease: &mut Option<LeaseId>, newest: Revision) -> Request {
    match (random.below(10), *lease) {
        (0, _) => Request::Op(Write::Compact(workload::revision_before(newest, random.pick(&[0, 10, 100])))),
        // As a range, it ends at the next account, which exists.
        (1..4, _) => {
            let prefix = random.pick(&ACCOUNTS).into();
            Request::Read(Query::Scan { prefix, from: None, limit: 10, keys_only: false })
        }
        (4..7, Some(id)) => {
            let put = |number| {
                Op::Put(Put { lease: PutLease::Granted(id), ..Put::new(format!("e{unique}.{number}"), "fleeting") })
            };
            Request::Op(Write::Op(match random.pick(&[1, 1, 2, 4]) {
                1 => put(0),
                keys => Op::Txn(Txn { then: (0..keys).map(put).collect(), ..Txn::default() }),
            }))
        }
        (7, Some(id)) => Request::Revoke(id),
        _ => {
            *lease = NonZeroU64::new(unique).map(LeaseId);
            Request::Op(Write::GrantLease { id: *lease, ttl_ms: random.pick(&[50, 2_000, 10_000]) })
        }
    }
}

/// The keys with `prefix`, as a range. No key of the workload has the highest byte.
pub(crate) fn range_of(prefix: &Bytes) -> Keys {
    let to = prefix.split_last().map(|(last, rest)| [rest, &[last + 1]].concat().into());
    Keys::Range { from: prefix.clone(), to }
}

fn only_if(compare: Compare, op: Op) -> Op {
    Op::Txn(Txn { compares: vec![compare], then: vec![op], otherwise: Vec::new() })
}

/// The operation that does the same as a command of the workload.
pub(crate) fn write_of(command: Command) -> Write {
    let test = |key: &Bytes, test| Compare::new(Keys::Key(key.clone()), test);
    let set = |key, value, if_absent, lease| {
        let (is_absent, put) = (test(&key, Test::Absent), Op::Put(Put { key, value: Some(value), lease }));
        if if_absent { only_if(is_absent, put) } else { put }
    };
    Write::Op(match command {
        Command::Set { key, value, if_absent } => set(key, value, if_absent, PutLease::None),
        Command::SetLeased { key, value, if_absent, lease: LeaseChoice::Own { ttl_ms } } => {
            set(key, value, if_absent, PutLease::Own { ttl_ms })
        }
        Command::Delete { key } => Op::Delete(Keys::Key(key)),
        Command::DeletePrefix { prefix } => Op::Delete(range_of(&prefix)),
        Command::Increment { key, by } => Op::Increment { key, by },
        Command::CompareAndSwap { key, expected, new } => {
            let (exists, is_expected) = (test(&key, Test::Present), test(&key, Test::Value(Relation::Equal, expected)));
            only_if(exists, only_if(is_expected, set(key, new, false, PutLease::Keep)))
        }
        Command::Transact(transfer) => {
            let has_no_lease =
                Compare { keys: range_of(&"b".into()), condition: Condition::Lease(Relation::Equal, None) };
            only_if(has_no_lease, Op::Txn(transfer.into()))
        }
        other => unreachable!("no client sends {other:?}"),
    })
}

/// The effect that the results of [`write_of`] stand for; `None` if they are those of another operation.
pub(crate) fn effect_of(command: &Command, results: &[u8]) -> Option<Effect> {
    let results = OpResult::from_payload(results)?;
    let was_put = results.last() == Some(&OpResult::Put);
    Some(match (command, results.as_slice()) {
        (Command::Set { .. } | Command::SetLeased { .. }, _) => Effect::Set { set: was_put },
        (Command::CompareAndSwap { .. }, _) => Effect::Swapped { swapped: was_put },
        (Command::Delete { .. } | Command::DeletePrefix { .. }, &[OpResult::Deleted { keys, more }]) => {
            Effect::Deleted { keys, more }
        }
        (Command::Increment { .. }, &[OpResult::Incremented(value)]) => Effect::Incremented { value },
        (Command::Transact(_), [_, OpResult::Txn { succeeded }, .., OpResult::Got(accounts)]) => {
            let items = accounts.items.iter().cloned().map(Item::from).collect();
            Effect::Transacted { succeeded: *succeeded, results: vec![OperationResult::Scanned { items, next: None }] }
        }
        _ => return None,
    })
}

/// The read that does the same as a query, now or `at` a revision.
pub(crate) fn read_of(query: &Query, at: Option<Revision>) -> Read {
    let get = match query {
        Query::Get { key } => Get::all(Keys::Key(key.clone())),
        Query::Scan { prefix, from: None, limit, .. } => Get { limit: (*limit).into(), ..Get::all(range_of(prefix)) },
        other => unreachable!("no client sends {other:?}"),
    };
    match at {
        Some(revision) => Read::Past(get, revision),
        None => Read::Op(Op::Get(get)),
    }
}

/// What the results of [`read_of`] have found; `None` if they are those of another operation.
pub(crate) fn found_by(query: &Query, results: &[u8]) -> Option<Found> {
    let Ok([OpResult::Got(page)]) = <[_; 1]>::try_from(OpResult::from_payload(results)?) else { return None };
    let mut items = page.items.into_iter().map(Item::from);
    Some(match query {
        Query::Get { .. } => Found::Value(items.next()),
        _ => Found::Items { items: items.collect(), next: page.next },
    })
}
