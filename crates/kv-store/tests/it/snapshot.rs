//! Snapshots, rule by rule: how they are split into pieces, and what a piece costs.

use bytes::Bytes;
use kv_store::{
    Command, KEPT_HASHES, KvStore, Limits, MAX_ANSWER_BYTES, MAX_KEY_BYTES, MAX_KEYS_PER_COMMAND,
    MAX_TRANSACTION_OPERATIONS, Operation, RestoringStore, Revision, SessionHeader, SnapshotError, Transaction,
};

use crate::support::{Shop, bytes, header, increment, restore, set, snapshot};

fn pieces(store: &KvStore, budget_bytes: usize) -> Vec<Bytes> {
    let mut cursor = store.begin_snapshot();
    std::iter::from_fn(|| store.snapshot_chunk(&mut cursor, budget_bytes)).collect()
}

fn restored(store: &KvStore) -> KvStore {
    restore(Limits::default(), [&*snapshot(store)]).unwrap()
}

#[test]
fn empty_store_has_a_snapshot() {
    let store = KvStore::default();
    assert_eq!(restored(&store), store);
    assert_eq!(pieces(&store, usize::MAX).len(), 2, "what was captured, then the checksum");
}

#[test]
fn retry_after_restoration_gets_the_earlier_reply() {
    let mut shop = Shop::new();
    let open = SessionHeader { lowest_unanswered: 1, ..header(1, 2) };
    let first = shop.request(1, header(1, 1), increment("n"));
    let second = shop.request(2, open, increment(""));
    shop.store = restored(&shop.store);
    assert_eq!(shop.request(3, header(1, 1), increment("n")), first);
    assert_eq!(shop.request(4, open, increment("n")), second, "refusals of the command are kept too");
    assert_eq!(shop.value("n").as_deref(), Some("1"));
}

/// The largest one: as much as a result may have in keys and values, with the metadata.
#[test]
fn largest_kept_reply_can_be_restored() {
    let mut shop = Shop::new();
    for number in 0..MAX_KEYS_PER_COMMAND {
        shop.set(&format!("k{number:05}"), &"v".repeat(98)).unwrap();
    }
    shop.set(&"l".repeat(MAX_KEY_BYTES), "").unwrap();
    let scan = |prefix, limit| Operation::Scan { prefix: bytes(prefix), limit, keys_only: false };
    let mut then = vec![scan("k", u32::MAX), Operation::Set { key: bytes("written"), value: bytes("") }];
    then.resize(MAX_TRANSACTION_OPERATIONS, scan("l", 0));
    let transaction = Command::Transact(Transaction { then, ..Transaction::default() });
    let reply = shop.request(1, header(1, 1), transaction.clone());
    assert!(
        snapshot(&shop.store).len() > 2 * MAX_ANSWER_BYTES,
        "the keys, and a reply that is longer than an answer's limit"
    );
    shop.store = restored(&shop.store);
    assert_eq!(shop.request(1, header(1, 1), transaction), reply);
}

#[test]
fn deleted_keys_stay_readable_and_are_created_again() {
    let mut shop = Shop::new();
    shop.set("k", "1").unwrap();
    shop.delete("k").unwrap();
    shop.store = restored(&shop.store);
    assert_eq!((shop.store.key_count(), shop.value("k")), (0, None));
    assert_eq!(shop.store.get_at(b"k", Revision(1)).unwrap().value, bytes("1"));
    shop.set("k", "3").unwrap();
    let item = shop.store.get_at(b"k", Revision(3)).unwrap();
    assert_eq!((item.create_revision, item.version), (Revision(3), 1));
}

#[test]
fn snapshot_has_all_kept_hashes_and_no_more() {
    let mut shop = Shop::new();
    for number in 0..KEPT_HASHES + 10 {
        shop.set("k", &number.to_string()).unwrap();
    }
    let restored = restored(&shop.store);
    assert_eq!(restored, shop.store);
    assert_eq!(restored.hash_at(Revision(10)), None);
    assert!(restored.hash_at(Revision(11)).is_some());
}

/// A piece exceeds its budget by less than one item, and falls short of it only at the end of a part.
#[test]
fn long_chain_of_versions_is_split_into_pieces() {
    // A version with the value `younger`, and one with a number of four digits.
    const LARGEST_BYTES: usize = 29 + 7;
    const SMALLEST_BYTES: usize = 29 + 4;
    let mut shop = Shop::new();
    shop.set("a", "").unwrap();
    let versions = crate::share::share(10_000) as usize;
    for number in 0..versions {
        shop.set("k", &format!("{number:04}")).unwrap();
    }
    shop.set("z", "").unwrap();
    for budget in [0, 1, 100, 4_096] {
        let mut cursor = shop.store.begin_snapshot();
        let mut sizes = Vec::new();
        while let Some(piece) = shop.store.snapshot_chunk(&mut cursor, budget) {
            sizes.push(piece.len());
            shop.set("k", "younger").unwrap();
        }
        let (last, rest) = sizes.split_last().unwrap();
        let limit = budget.max(1) + LARGEST_BYTES;
        assert!(rest.iter().all(|size| *size > 0 && *size < limit), "{budget}: {:?}", rest.iter().max());
        assert!(*last < limit + 16, "the checksum too");
        assert!(sizes.len() >= versions * SMALLEST_BYTES / limit, "{budget}: {}", sizes.len());
    }
}

#[test]
fn value_larger_than_the_budget_is_one_item() {
    let mut shop = Shop::new();
    let large = "v".repeat(100_000);
    for key in ["a", "b"] {
        shop.set(key, &large).unwrap();
    }
    let sizes: Vec<_> = pieces(&shop.store, 1_000).iter().map(Bytes::len).collect();
    let is_large = |size: &&usize| **size > 100_000;
    assert_eq!(sizes.iter().filter(is_large).count(), 2, "{sizes:?}");
    assert!(sizes.iter().all(|size| *size < 101_100));
    assert_eq!(restored(&shop.store), shop.store);
}

/// To skip a newer key takes time, and thus budget: else one call could visit all that was written since.
#[test]
fn newer_keys_are_skipped_within_the_budget() {
    let mut shop = Shop::new();
    for key in ["a", "z"] {
        shop.set(key, "old").unwrap();
    }
    let view = shop.store.clone();
    let mut cursor = shop.store.begin_snapshot();
    for number in 0..1_000 {
        shop.set(&format!("m{number:04}"), "young").unwrap();
        shop.set(&format!("zz{number:04}"), "young").unwrap();
    }
    let mut pulled = Vec::new();
    while let Some(piece) = shop.store.snapshot_chunk(&mut cursor, 150) {
        pulled.push(piece);
    }
    assert_eq!(pulled.concat(), snapshot(&view));
    let passing = pulled.iter().filter(|piece| piece.is_empty()).count();
    assert!((99..=101).contains(&passing), "1,000 keys of 15 bytes, 10 a pull: {passing}");
}

#[test]
fn snapshot_has_keys_as_they_were_when_it_began() {
    let mut shop = Shop::new();
    for key in ["a", "b", "c", "d"] {
        shop.set(key, "old").unwrap();
    }
    shop.delete("b").unwrap();
    let view = shop.store.clone();
    let mut cursor = shop.store.begin_snapshot();
    let mut pulled = Vec::new();
    while let Some(piece) = shop.store.snapshot_chunk(&mut cursor, 1) {
        pulled.extend(piece);
        shop.apply(Command::DeletePrefix { prefix: Bytes::new() }).unwrap();
        for key in ["0", "b", "bb", "d", "e"] {
            shop.set(key, "new").unwrap();
        }
    }
    assert_eq!(pulled, snapshot(&view));
    assert_eq!(restore(Limits::default(), [&*pulled]), Ok(view));
}

#[test]
fn concurrent_snapshots_are_independent() {
    let mut shop = Shop::new();
    shop.set("k", "1").unwrap();
    let (first_view, mut first) = (shop.store.clone(), shop.store.begin_snapshot());
    let mut early = shop.store.snapshot_chunk(&mut first, 10).unwrap().to_vec();
    shop.apply(set("k", "2")).unwrap();
    let second = snapshot(&shop.store);
    early.extend(std::iter::from_fn(|| shop.store.snapshot_chunk(&mut first, 10)).flatten());
    assert_eq!(early, snapshot(&first_view));
    assert_eq!(restore(Limits::default(), [&*second]).as_ref(), Ok(&shop.store));
}

#[test]
#[should_panic(expected = "no key leaves while a snapshot is in progress")]
fn cursor_belongs_to_the_store_that_began_it() {
    let mut shop = Shop::new();
    shop.set("k", "1").unwrap();
    let mut cursor = shop.store.begin_snapshot();
    while KvStore::default().snapshot_chunk(&mut cursor, 1_000).is_some() {}
}

#[test]
fn restored_values_do_not_keep_pieces_in_memory() {
    let mut shop = Shop::new();
    shop.set("key", "value").unwrap();
    let mut stream = snapshot(&shop.store);
    let mut restoring = RestoringStore::new(Limits::default());
    restoring.push(&stream).unwrap();
    stream.fill(0);
    assert_eq!(restoring.finish().as_ref(), Ok(&shop.store));
}

#[test]
fn failed_restoration_stays_failed() {
    let mut restoring = RestoringStore::new(Limits::default());
    let error = SnapshotError::UnknownVersion { found: 0 };
    assert_eq!(restoring.push(&[0]), Err(error.clone()));
    assert_eq!(restoring.push(&snapshot(&KvStore::default())), Err(error.clone()));
    assert_eq!(restoring.finish(), Err(error));
}

#[test]
fn restoring_a_whole_snapshot_keeps_the_level_and_the_limits() {
    let limits = Limits { sessions: 5, ..Limits::default() };
    let mut original = Shop::with(limits);
    original.store.raise_feature_level(kv_store::FEATURE_LEVEL);
    original.apply(set("a", "1")).unwrap();

    let mut copy = Shop::with(limits);
    copy.store.raise_feature_level(kv_store::FEATURE_LEVEL);
    copy.apply(set("replaced", "2")).unwrap();
    let before = copy.store.clone();

    let whole = original.store.snapshot();
    assert_eq!(whole, pieces(&original.store, 1).concat());
    assert!(matches!(copy.store.restore(&whole[..whole.len() - 1]), Err(SnapshotError::Incomplete { .. })));
    assert_eq!(copy.store, before);

    copy.store.restore(&whole).unwrap();
    assert_eq!(copy.store, original.store);
}
