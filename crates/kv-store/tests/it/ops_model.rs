//! Random operations among commands of the first release, against the naive twin. A second store is restored from
//! snapshots at random points, and must stay equal.

use bytes::Bytes;
use kv_store::ops::{Get, Op, OpResult, Read, Write};
use kv_store::{ClusterCommand, Command, Keys, KvStore, Outcome, Principal, Revision, Stamp};
use proptest::collection::vec;
use proptest::option;
use proptest::prelude::*;

use crate::ops::restored;
use crate::ops_generators::{command, get, id, key, nested, revision, write};
use crate::ops_twin::Twin;
use crate::support::{Shop, envelope, header};

const MILLISECOND_NS: u64 = 1_000_000;

#[derive(Clone, Debug)]
enum Step {
    Write(Write),
    Command(Command),
    Read(Read),
    Expire,
    Restore,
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
    #![proptest_config(ProptestConfig::with_cases(crate::share::share(500)))]

    #[test]
    fn the_store_does_what_its_twin_does(steps in vec(step(), 1..60)) {
        play(&steps);
    }
}
