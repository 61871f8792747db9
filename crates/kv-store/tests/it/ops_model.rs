//! Random operations among commands of the first release, against the naive twin. A second store is restored from
//! snapshots at random points, and must stay equal.

use bytes::Bytes;
use kv_store::ops::{Compare, Condition, Get, Op, OpResult, Put, PutLease, Read, Txn, Write};
use kv_store::{
    ClusterCommand, Command, Keys, KvStore, LeaseChoice, LeaseId, Operation, Outcome, Principal, Relation, Revision,
    Stamp, Test, Transaction,
};
use proptest::collection::vec;
use proptest::option;
use proptest::prelude::*;
use proptest::sample::select;

use crate::ops::{lease, restored};
use crate::ops_twin::{Twin, drawn_id};
use crate::support::{Shop, bytes, envelope, header};

const MILLISECOND_NS: u64 = 1_000_000;

#[derive(Clone, Debug)]
enum Step {
    Write(Write),
    Command(Command),
    Read(Read),
    Expire,
    Restore,
}

fn key() -> impl Strategy<Value = Bytes> {
    select(vec![&b"a"[..], b"a\0", b"ab", b"a\xff", b"b", b"\xff"]).prop_map(Bytes::from_static)
}

fn value() -> impl Strategy<Value = Bytes> {
    select(vec!["1", "2", "-7", "40", "text", ""]).prop_map(bytes)
}

fn keys() -> impl Strategy<Value = Keys> {
    let bound = || prop_oneof![4 => key(), 1 => Just(Bytes::new())];
    let range = (bound(), option::of(bound())).prop_map(|(from, to)| Keys::Range { from, to });
    prop_oneof![key().prop_map(Keys::Key), bound().prop_map(Keys::Prefix), range]
}

/// Also IDs that the store draws, so that a client may choose one before it does.
fn id() -> impl Strategy<Value = LeaseId> {
    prop_oneof![(1..3u64).prop_map(lease), (1..7u64).prop_map(drawn_id)]
}

fn ttl_ms() -> impl Strategy<Value = u64> {
    1..30u64
}

fn revision() -> impl Strategy<Value = Revision> {
    (0..16u64).prop_map(Revision)
}

fn get() -> impl Strategy<Value = Get> {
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

fn nested(leaf: impl Strategy<Value = Op> + 'static) -> impl Strategy<Value = Op> {
    leaf.prop_recursive(3, 16, 3, |op| {
        (vec(compare(), 0..3), vec(op.clone(), 0..5), vec(op, 0..3))
            .prop_map(|(compares, then, otherwise)| Op::Txn(Txn { compares, then, otherwise }))
    })
}

fn write() -> impl Strategy<Value = Write> {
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

fn command() -> impl Strategy<Value = Command> {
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

fn step() -> impl Strategy<Value = Step> {
    let read = prop_oneof![
        nested(get().prop_map(Op::Get)).prop_map(Read::Op),
        (get(), revision()).prop_map(|(get, revision)| Read::Past(get, revision)),
        (id(), option::of(key())).prop_map(|(id, keys_from)| Read::Lease { id, keys_from }),
    ];
    prop_oneof![
        8 => write().prop_map(Step::Write),
        4 => command().prop_map(Step::Command),
        3 => read.prop_map(Step::Read),
        1 => Just(Step::Expire),
        1 => Just(Step::Restore),
    ]
}

fn assert_read(store: &KvStore, twin: &Twin, read: &Read) {
    let (results, _) = store.read(read, Stamp(twin.now_ms * MILLISECOND_NS));
    assert_eq!(results.map(|payload| OpResult::from_payload(&payload).unwrap()), twin.read(read), "{read:?}");
}

fn assert_revision(store: &KvStore, twin: &Twin, revision: Revision) {
    assert_read(store, twin, &Read::Past(Get::all(Keys::Prefix(Bytes::new())), revision));
    let changes = |previous| store.events(revision).map(|event| event.to_change(previous)).collect::<Vec<_>>();
    let mut expected = twin.changes(revision);
    assert_eq!(changes(true), expected);
    expected.iter_mut().for_each(|change| change.previous = None);
    assert_eq!(changes(false), expected);
}

fn play(steps: &[Step]) {
    let (mut twin, mut shop, mut other) = (Twin::default(), Shop::with_ops(), Shop::with_ops());
    for (now_ms, step) in (1..).zip(steps) {
        twin.now_ms = now_ms;
        let mut apply = |entry: Bytes| {
            let reply = shop.entry_with_results(now_ms * MILLISECOND_NS, &entry);
            assert_eq!(other.entry_with_results(now_ms * MILLISECOND_NS, &entry), reply);
            reply
        };
        match step {
            Step::Write(write) => {
                let reply = apply(write.seal(&header(7, now_ms), &Principal::nobody()));
                let results = OpResult::from_payload(&reply.results).unwrap_or_default();
                let expected = twin.write(write);
                let revision = twin.revision();
                let expected = expected.map(|(effect, results)| (Outcome { revision, effect }, results));
                assert_eq!(reply.outcome.map(|outcome| (outcome, results)), expected, "{write:?}");
            }
            Step::Command(command) => {
                let reply = apply(envelope(header(7, now_ms), command.clone()));
                assert_eq!((reply.outcome.map(drop), reply.results), (twin.command(command), Bytes::new()));
            }
            Step::Expire => {
                apply(ClusterCommand::Expire.encode());
                twin.expire();
            }
            Step::Read(read) => assert_read(&other.store, &twin, read),
            Step::Restore => {
                other.store = restored(&other.store);
                assert_eq!(other.store, shop.store);
            }
        }
        let store = &shop.store;
        let expected = (twin.revision(), twin.oldest, twin.lease_count());
        assert_eq!((store.revision(), store.oldest_revision(), store.lease_count()), expected);
        assert_revision(store, &twin, twin.revision());
    }
    assert_eq!(other.store, shop.store);
    assert_eq!(shop.store.recompute_hash(), shop.store.state_hash());
    (0..=twin.revision().0).for_each(|revision| assert_revision(&other.store, &twin, Revision(revision)));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]

    #[test]
    fn the_store_does_what_its_twin_does(steps in vec(step(), 1..60)) {
        play(&steps);
    }
}
