//! Keys and leases of another store, which keep their metadata; and the roster in snapshots.

use std::collections::BTreeMap;

use bytes::Bytes;
use kv_store::ops::{Compare, Condition, Get, KeyValue, Op, OpResult, Read, Txn, Write};
use kv_store::protocol::{At, Direction, Import, ImportedLease, ImportedValue, LogEntry, RosterChange, Span, Wanted};
use kv_store::{
    ClusterCommand, Command, Effect, FEATURE_LEVEL, Keys, KvStore, NEW_HISTORY_DISTANCE, Refusal, Relation, Revision,
    SNAPSHOT_VERSION, Stamp, Test,
};
use proptest::prelude::*;

use crate::listings::list;
use crate::ops::{lease, put, restored};
use crate::support::{Shop, bytes, snapshot};

fn shop() -> Shop {
    let mut shop = Shop::new();
    shop.store.raise_feature_level(FEATURE_LEVEL);
    shop
}

fn value(create_revision: u64, mod_revision: u64, version: u64) -> ImportedValue {
    let (create_revision, mod_revision) = (Revision(create_revision), Revision(mod_revision));
    ImportedValue { bytes: bytes("theirs"), create_revision, mod_revision, version, lease: None }
}

fn part(source_revision: u64, keys: impl IntoIterator<Item = (&'static str, Option<ImportedValue>)>) -> Import {
    let keys = keys.into_iter().map(|(key, value)| (bytes(key), value)).collect();
    Import { source_revision: Revision(source_revision), keys, leases: BTreeMap::new() }
}

fn write(import: Import) -> Write {
    Write::Import(Box::new(import))
}

/// All keys at a revision, and their count.
fn listed(store: &KvStore, revision: Revision) -> (Vec<KeyValue>, u64) {
    let page = |limit| {
        let get = Get { count: true, limit, ..Get::all(Keys::Prefix(Bytes::new())) };
        let results = OpResult::from_payload(&store.read(&Read::Past(get, revision), Stamp(0)).0.unwrap()).unwrap();
        let [OpResult::Got(page)] = &*results else { panic!("{results:?}") };
        page.clone()
    };
    // A listing counts with the index, and visits only the keys that have come or gone since.
    let wanted = Wanted { limit: 0, count: true, direction: Direction::Ascending, value_part: Wanted::NO_VALUES };
    let counted = list(store, vec![Span::Stored(Keys::Prefix(Bytes::new()), At::Named(revision))], wanted).unwrap();
    assert_eq!(counted.page.counted, page(0).counted, "at {revision}");
    (page(u64::MAX).items, counted.page.counted)
}

fn numbers(item: &KeyValue) -> (u64, u64, u64) {
    (item.create_revision.0, item.mod_revision.0, item.version)
}

#[test]
fn keys_keep_their_numbers_until_they_are_written_above_all_revisions_of_the_source() {
    let mut shop = shop();
    let arrived = shop.write(&write(part(90, [("a", Some(value(3, 70, 5)))]))).unwrap().revision;
    assert_eq!((arrived.0, shop.store.oldest_revision().next()), (91 + NEW_HISTORY_DISTANCE, arrived));
    assert_eq!(numbers(&listed(&shop.store, arrived).0[0]), (3, 70, 5));
    let event = shop.store.events(arrived).next().unwrap().to_change(false);
    assert_eq!(event.current.unwrap().mod_revision, arrived, "a watch resumes from there");

    let condition = Condition::Test(Test::ModRevision(Relation::Equal, Revision(70)));
    let compares = vec![Compare { keys: Keys::Key(bytes("a")), condition }];
    shop.op(Op::Txn(Txn { compares, then: vec![put("a", "ours")], otherwise: Vec::new() })).unwrap();
    assert_eq!(numbers(&listed(&shop.store, arrived.next()).0[0]), (3, arrived.0 + 1, 6));
    assert_eq!(snapshot(&shop.store)[0], SNAPSHOT_VERSION);
}

#[test]
fn a_lease_keeps_its_id_its_ttl_and_the_time_that_it_has_left() {
    let (mut shop, id) = (shop(), lease(7));
    let times = |left_ms| [(id, ImportedLease { ttl_ms: 5_000, left_ms, is_of_key: false })].into();
    let attached = part(9, [("a", Some(ImportedValue { lease: Some(id), ..value(2, 2, 1) }))]);
    assert_eq!(shop.write(&write(attached.clone())), Err(Refusal::NoSuchLease { id }));
    shop.write(&write(Import { leases: times(1 << 40), ..attached })).unwrap();
    shop.write(&write(Import { leases: times(20), ..Import::default() })).unwrap();
    assert_eq!(restored(&shop.store), shop.store);
    assert_eq!(shop.clone().apply(Command::KeepAlive { id }).unwrap().effect, Effect::Leased { id, ttl_ms: 5_000 });
    for (stamp, keys) in [(19_000_000, 1), (21_000_000, 0)] {
        shop.entry(stamp, &ClusterCommand::Expire.encode()).unwrap();
        assert_eq!(shop.store.key_count(), keys);
    }
}

#[test]
fn a_part_that_is_refused_changes_nothing() {
    let mut shop = shop();
    shop.op(put("mine", "1")).unwrap();
    shop.entry(1, &ClusterCommand::SetQuota { quota_bytes: Some(300) }.encode()).unwrap();
    let before = (shop.store.revision(), shop.store.state_hash());
    for impossible in [value(0, 0, 1), value(5, 4, 1), value(4, 4, 2), value(4, 5, 1), value(4, 5, 3), value(10, 10, 1)]
    {
        let refused = shop.write(&write(part(9, [("a", Some(value(2, 2, 1))), ("b", Some(impossible))])));
        assert_eq!(refused, Err(Refusal::ImpossibleRevisions));
    }
    assert_eq!(shop.write(&write(part(u64::MAX, []))), Err(Refusal::ImpossibleRevisions));
    assert!(!shop.store.is_full());
    let too_much = shop.write(&write(part(9, ["a", "b"].map(|key| (key, Some(value(2, 2, 1)))))));
    assert!(matches!(too_much, Err(Refusal::NoSpace { .. })) && shop.store.is_full());
    assert_eq!((shop.store.revision(), shop.store.state_hash()), before);
    shop.delete("mine").unwrap();
    assert!(!shop.store.is_full());
}

#[test]
fn the_roster_is_in_snapshots_and_stays_behind_when_a_new_cluster_begins() {
    let (mut shop, entry) = (shop(), LogEntry::Roster(Box::new(RosterChange::Alarm(3, true))).encode());
    assert_eq!(Shop::with_ops().entry(1, &entry), Err(Refusal::Unreadable));
    shop.entry(1, &entry).unwrap();
    assert!(restored(&shop.store).roster().alarms.contains(&3) && snapshot(&shop.store)[0] == SNAPSHOT_VERSION);
    shop.store.begin_new_history();
    assert!(shop.store.roster().alarms.is_empty() && snapshot(&shop.store)[0] < SNAPSHOT_VERSION);
}

#[derive(Clone, Debug)]
enum Step {
    Set(&'static str),
    Delete(&'static str),
    /// With a jump of the revision, or without.
    Import(bool, Vec<(&'static str, bool)>),
    Compact,
    BeginSnapshot,
    EndSnapshot,
}

fn step() -> impl Strategy<Value = Step> {
    let key = || prop::sample::select(&["a", "b", "c", "d"][..]);
    prop_oneof![
        3 => key().prop_map(Step::Set),
        2 => key().prop_map(Step::Delete),
        3 => (prop::bool::weighted(0.3), prop::collection::vec((key(), any::<bool>()), 0..3)).prop_map(|(jumps, keys)| Step::Import(jumps, keys)),
        1 => Just(Step::Compact),
        1 => Just(Step::BeginSnapshot),
        1 => Just(Step::EndSnapshot),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(40), ..ProptestConfig::with_cases(crate::share::share(256)) })]

    /// A jump renumbers the changes that wait to be swept, also while a snapshot holds them.
    #[test]
    fn imports_disturb_neither_snapshots_nor_the_past(steps in prop::collection::vec(step(), 1..30)) {
        let (mut shop, mut open, mut past) = (shop(), None, BTreeMap::new());
        for step in steps {
            match step {
                Step::Set(key) => _ = shop.set(key, "ours").unwrap(),
                Step::Delete(key) => _ = shop.delete(key).unwrap(),
                Step::Import(jumps, keys) => {
                    let source_revision = if jumps { shop.store.revision().0.max(9) } else { 9 };
                    let keys = keys.into_iter().map(|(key, exists)| (key, exists.then(|| value(2, 7, 3))));
                    shop.write(&write(part(source_revision, keys))).unwrap();
                }
                Step::Compact => {
                    let aged = shop.store.revision().previous();
                    shop.entry(1, &ClusterCommand::Compact { aged, history_bytes: u64::MAX }.encode()).unwrap();
                }
                Step::BeginSnapshot => open = Some((shop.store.begin_snapshot(), snapshot(&shop.store))),
                Step::EndSnapshot => {
                    let Some((mut cursor, expected)) = open.take() else { continue };
                    let taken: Vec<u8> = std::iter::from_fn(|| shop.store.snapshot_chunk(&mut cursor, 9)).flatten().collect();
                    prop_assert_eq!(taken, expected);
                }
            }
            let (store, twin) = (&shop.store, restored(&shop.store));
            prop_assert!(twin == *store && store.recompute_hash() == store.state_hash());
            past.insert(store.revision(), listed(store, store.revision()).0);
            for (revision, items) in past.range(store.oldest_revision()..) {
                let expected = (items.clone(), items.len() as u64);
                prop_assert_eq!((&listed(store, *revision), &listed(&twin, *revision)), (&expected, &expected));
                prop_assert_eq!(store.events(*revision).len(), twin.events(*revision).len());
            }
        }
        drop(open);
        let (revision, keys) = (shop.store.revision().0, ["a", "b", "c", "d"].map(|key| (key, None)));
        shop.write(&write(part(revision, keys))).unwrap();
        shop.write(&write(part(shop.store.revision().0, []))).unwrap();
        shop.store.sweep(usize::MAX);
        prop_assert!(!shop.store.has_garbage() && shop.store.memory_use().key_bytes <= 64, "only the hints of four keys are left");
    }
}
