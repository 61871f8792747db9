//! A cluster that begins with the state of another: its history begins with a revision that has changed no key.

use kv_store::{
    ClusterCommand, Command, Effect, KvStore, Limits, NEW_HISTORY_DISTANCE, Query, Revision, RevisionError,
};

use crate::support::{Shop, bytes, done, restore, snapshot};

/// The version of snapshots that the first release reads, too.
const FIRST_VERSION: u8 = 1;

/// The snapshot does not contain the feature level.
fn restored(store: &KvStore) -> KvStore {
    let mut restored = restore(Limits::default(), [&*snapshot(store)]).unwrap();
    restored.raise_feature_level(store.feature_level());
    restored
}

#[test]
fn raised_level_alone_keeps_the_first_snapshot_version() {
    let mut shop = Shop::new();
    for revision in 0..3 {
        let before = snapshot(&shop.store);
        assert_eq!(before[0], FIRST_VERSION);
        let mut raised = shop.store.clone();
        raised.raise_feature_level(1);
        assert_eq!((snapshot(&raised), raised.revision()), (before, Revision(revision)));
        shop.set("a", "1").unwrap();
    }
}

#[test]
fn histories_that_begin_from_one_state_at_different_times_share_no_number() {
    let mut shop = Shop::new();
    shop.set("a", "1").unwrap();
    let begin = |clock| {
        let mut shop = shop.clone();
        shop.store.begin_new_history_at(clock);
        let lease = shop.apply(Command::GrantLease { ttl_ms: 10_000 }).unwrap().effect;
        let Effect::Leased { id, .. } = lease else { panic!("{lease:?}") };
        (shop.store.revision().0, id)
    };
    let [early, late, stopped] = [5_000, 9_000, 1].map(begin);
    assert_eq!([early.0, late.0, stopped.0], [5_000, 9_000, 1 + NEW_HISTORY_DISTANCE]);
    assert_ne!(early.1, late.1);
}

/// The result of `raftd restore`: clients of the old cluster cannot mistake new changes for lost ones.
#[test]
fn new_history_begins_above_all_earlier_revisions() {
    let mut shop = Shop::new();
    for key in ["a", "b", "gone"] {
        shop.set(key, "1").unwrap();
    }
    shop.set("a", "2").unwrap();
    shop.delete("gone").unwrap();
    shop.store.raise_feature_level(1);
    let before = shop.store.clone();
    let lease_before = shop.apply(Command::GrantLease { ttl_ms: 10_000 }).unwrap().effect;
    shop.store = before.clone();

    shop.store.begin_new_history();
    let begun = Revision(5 + NEW_HISTORY_DISTANCE);
    assert_eq!((shop.store.revision(), shop.store.oldest_revision()), (begun, begun));
    let hash = before.state_hash();
    assert_eq!((shop.store.state_hash(), shop.store.hash_at(begun)), (hash, Some(hash)), "the keys are the same");
    assert_eq!(shop.store.get_at(b"a", begun), before.get_at(b"a", Revision(5)));
    assert_eq!((shop.store.history_bytes(), shop.store.events(begun).len()), (0, 0));
    for asked in [Revision(0), Revision(5), begun.previous()] {
        let compacted = Err(RevisionError::Compacted { asked, oldest: begun });
        assert_eq!(shop.store.query_at(&Query::Get { key: bytes("a") }, asked), compacted);
    }
    let lease = shop.apply(Command::GrantLease { ttl_ms: 10_000 }).unwrap().effect;
    assert_ne!(lease, lease_before, "a client that renews the old lease does not renew this one");

    // Restored, it continues in the same way: also over the first compaction, after which its snapshots are like those of any store.
    let mut twin = shop.clone();
    twin.store = restored(&shop.store);
    let compact = ClusterCommand::Compact { aged: Revision(u64::MAX), history_bytes: 0 }.encode();
    for shop in [&mut shop, &mut twin] {
        assert_eq!(shop.set("gone", "is back"), done(begun.next().0, Effect::Set { set: true }));
        assert_eq!(shop.store.events(begun.next()).len(), 1);
        assert!(snapshot(&shop.store)[0] > FIRST_VERSION);
        shop.entry(200, &compact).unwrap();
        assert_eq!(shop.store.oldest_revision(), begun.next());
    }
    assert_eq!(shop.store, twin.store);
    assert_eq!((snapshot(&shop.store)[0], restored(&shop.store)), (FIRST_VERSION, shop.store));
}
