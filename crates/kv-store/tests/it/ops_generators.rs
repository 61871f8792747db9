//! Random requests over a few keys, so that they collide.

use bytes::Bytes;
use kv_store::ops::{Compare, Condition, Get, Op, Put, PutLease, Txn, Write};
use kv_store::{Command, Keys, LeaseChoice, LeaseId, Operation, Relation, Revision, Test, Transaction};
use proptest::collection::vec;
use proptest::option;
use proptest::prelude::*;
use proptest::sample::select;

use crate::ops::lease;
use crate::ops_twin::drawn_id;
use crate::support::bytes;

pub(crate) fn key() -> impl Strategy<Value = Bytes> {
    select(vec![&b"a"[..], b"a\0", b"ab", b"a\xff", b"b", b"\xff"]).prop_map(Bytes::from_static)
}

fn value() -> impl Strategy<Value = Bytes> {
    select(vec!["1", "2", "-7", "40", "text", ""]).prop_map(bytes)
}

pub(crate) fn keys() -> impl Strategy<Value = Keys> {
    let bound = || prop_oneof![4 => key(), 1 => Just(Bytes::new())];
    let range = (bound(), option::of(bound())).prop_map(|(from, to)| Keys::Range { from, to });
    prop_oneof![key().prop_map(Keys::Key), bound().prop_map(Keys::Prefix), range]
}

/// Also IDs that the store draws, so that a client may choose one before it does.
pub(crate) fn id() -> impl Strategy<Value = LeaseId> {
    prop_oneof![(1..3u64).prop_map(lease), (1..7u64).prop_map(drawn_id)]
}

fn ttl_ms() -> impl Strategy<Value = u64> {
    1..30u64
}

pub(crate) fn revision() -> impl Strategy<Value = Revision> {
    (0..16u64).prop_map(Revision)
}

pub(crate) fn get() -> impl Strategy<Value = Get> {
    (keys(), select(vec![0, 1, 2, u64::MAX]), any::<bool>(), any::<bool>())
        .prop_map(|(keys, limit, keys_only, count)| Get { keys, limit, keys_only, count })
}

fn put() -> impl Strategy<Value = Put> {
    let lease = prop_oneof![
        4 => Just(PutLease::None),
        1 => Just(PutLease::Keep),
        2 => id().prop_map(PutLease::Granted),
        2 => ttl_ms().prop_map(|ttl_ms| PutLease::Own { ttl_ms }),
    ];
    (key(), option::weighted(0.9, value()), lease).prop_map(|(key, value, lease)| Put { key, value, lease })
}

fn compare() -> impl Strategy<Value = Compare> {
    use Relation::*;
    let relation = || select(vec![Equal, NotEqual, Less, LessOrEqual, Greater, GreaterOrEqual]);
    let test = prop_oneof![
        select(vec![Test::Present, Test::Absent]),
        (relation(), value()).prop_map(|(relation, value)| Test::Value(relation, value)),
        (relation(), 0..3u64).prop_map(|(relation, version)| Test::Version(relation, version)),
        (relation(), revision()).prop_map(|(relation, at)| Test::CreateRevision(relation, at)),
        (relation(), revision()).prop_map(|(relation, at)| Test::ModRevision(relation, at)),
    ];
    let of_lease = (relation(), option::of(id())).prop_map(|(relation, id)| Condition::Lease(relation, id));
    (keys(), prop_oneof![3 => test.prop_map(Condition::Test), 1 => of_lease])
        .prop_map(|(keys, condition)| Compare { keys, condition })
}

pub(crate) fn nested(leaf: impl Strategy<Value = Op> + 'static) -> impl Strategy<Value = Op> {
    leaf.prop_recursive(3, 16, 3, |op| {
        (vec(compare(), 0..3), vec(op.clone(), 0..5), vec(op, 0..3))
            .prop_map(|(compares, then, otherwise)| Op::Txn(Txn { compares, then, otherwise }))
    })
}

pub(crate) fn write() -> impl Strategy<Value = Write> {
    let leaf = prop_oneof![
        2 => get().prop_map(Op::Get),
        5 => put().prop_map(Op::Put),
        1 => keys().prop_map(Op::Delete),
        1 => (key(), -3..4i64).prop_map(|(key, by)| Op::Increment { key, by }),
    ];
    prop_oneof![
        12 => nested(leaf).prop_map(Write::Op),
        4 => (option::weighted(0.8, id()), ttl_ms()).prop_map(|(id, ttl_ms)| Write::GrantLease { id, ttl_ms }),
        1 => revision().prop_map(Write::Compact),
    ]
}

pub(crate) fn command() -> impl Strategy<Value = Command> {
    let lease =
        prop_oneof![id().prop_map(LeaseChoice::Granted), ttl_ms().prop_map(|ttl_ms| LeaseChoice::Own { ttl_ms })];
    let operation = prop_oneof![
        (key(), value()).prop_map(|(key, value)| Operation::Set { key, value }),
        key().prop_map(|prefix| Operation::DeletePrefix { prefix }),
    ];
    prop_oneof![
        1 => (key(), value()).prop_map(|(key, value)| Command::Set { key, value, if_absent: false }),
        3 => (key(), value(), lease).prop_map(|(key, value, lease)| Command::SetLeased { key, value, if_absent: false, lease }),
        1 => vec(operation, 0..4).prop_map(|then| Command::Transact(Transaction { then, ..Transaction::default() })),
        1 => id().prop_map(|id| Command::KeepAlive { id }),
        2 => id().prop_map(|id| Command::RevokeLease { id }),
    ]
}
