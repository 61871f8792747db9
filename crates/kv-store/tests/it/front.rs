//! `Store`, the front for a program of its own.

use std::time::Duration;

use bytes::Bytes;
use kv_store::{Compare, Op, OpResult, Refusal, Revision, Store, Txn};

const SECOND: Duration = Duration::from_secs(1);

#[test]
fn equal_writes_are_all_applied() {
    let mut store = Store::new();
    store.run(Op::get("visits")).unwrap();
    assert_eq!(store.revision(), Store::new().revision(), "a read is no change");

    for count in 1..=3 {
        assert_eq!(store.run(Op::increment("visits", 1)), Ok(vec![OpResult::Incremented(count)]));
    }
    store.put("a", "1").unwrap();
    store.put("a", "1").unwrap();

    assert_eq!(store.item("a").unwrap().version, 2);
    assert_eq!([store.delete("a"), store.delete("a")], [Ok(true), Ok(false)]);
}

#[test]
fn absent_compacted_and_future_differ() {
    let mut store = Store::new();
    let before = store.put("other", "").unwrap();
    let first = store.put("a", "1").unwrap();
    let second = store.put("a", "2").unwrap();
    assert_eq!([before, first].map(|revision| store.get_at("a", revision)), [Ok(None), Ok(Some("1".into()))]);

    store.compact(second).unwrap();

    assert_eq!(store.get_at("a", first), Err(Refusal::Compacted { oldest: second }));
    assert_eq!(store.get_at("a", second), Ok(Some("2".into())));
    assert_eq!(store.get_at("a", Revision(second.0 + 1)), Err(Refusal::FutureRevision { current: second }));
}

#[test]
fn scans_histories_and_deletions_are_whole() {
    const COUNT: usize = 12_000;
    let mut store = Store::new();
    for number in 0..COUNT {
        store.put(format!("k/{number:05}"), "").unwrap();
        store.put("l", number.to_string()).unwrap();
    }
    store.delete("l").unwrap();

    assert!(store.scan("k/").map(|item| item.key).eq((0..COUNT).map(|number| format!("k/{number:05}"))));

    let written = (0..COUNT).rev().map(|number| Some(Bytes::from(number.to_string())));
    let history = store.history("l").map(|change| change.current.map(|item| item.value));
    assert!(history.eq([None].into_iter().chain(written)));
    assert_eq!(store.history("never").count(), 0);

    assert_eq!(store.run(Op::delete_prefix("k/")), Ok(vec![OpResult::Deleted { keys: COUNT as u64, more: false }]));
}

#[test]
fn a_refused_transaction_changes_nothing() {
    let mut store = Store::new();
    store.put("name", "text").unwrap();

    let txn = Txn::if_all([Compare::absent("a")]).then([Op::set("a", "1"), Op::increment("name", 1)]);
    assert!(matches!(store.txn(txn), Err(Refusal::WrongType(_))));
    assert_eq!(store.get("a"), None);

    let other = store.txn(Txn::if_all([Compare::exists("a")]).otherwise([Op::set("a", "1")])).unwrap();
    assert_eq!((other.succeeded, other.results), (false, vec![OpResult::Put]));
    assert_eq!(store.put("", "1"), Err(Refusal::EmptyKey));
}

#[test]
fn keys_expire_by_the_given_time_also_after_a_snapshot() {
    let start = 1_800_000_000 * SECOND;
    let mut original = Store::new();
    original.set_time(start);
    let written = original.put_with_ttl("lock", "mine", 5 * SECOND).unwrap();
    original.set_time(start + 4 * SECOND);

    let mut store = Store::from_snapshot(&original.snapshot()).unwrap();
    assert_eq!(store, original);

    store.set_time(Duration::ZERO);
    assert_eq!(store.get("lock").unwrap(), "mine");
    store.set_time(start + 5 * SECOND);
    assert_eq!(store.get("lock"), None);

    store.set_time(2 * start);
    assert_eq!(store.get_at("lock", written), Ok(Some("mine".into())), "age alone compacts nothing");
    assert!(Store::from_snapshot(&original.snapshot()[1..]).is_err());
}

#[test]
fn an_operation_keeps_its_bytes() {
    let op = Op::Txn(Txn::if_all([Compare::absent("a")]).then([Op::set_with_ttl("a", "1", SECOND)]));
    let bytes = op.encode();

    assert_eq!(*bytes, [4, 1, 0, 1, b'a', 0, 5, 1, 1, 1, b'a', 1, 1, b'1', 3, 0xE8, 7, 0]);
    assert_eq!(Op::decode(&bytes), Ok(op));
    for length in 0..bytes.len() {
        assert_eq!(Op::decode(&bytes.slice(..length)), Err(Refusal::Unreadable));
    }
}

#[test]
fn the_latest_time_leaves_a_working_store() {
    let mut store = Store::new();
    store.put_with_ttl("lock", "mine", 1_000_000 * SECOND).unwrap();

    store.set_time(Duration::MAX);
    for _ in 0..1_000 {
        store.put("a", "1").unwrap();
    }

    assert_eq!(store.get("lock"), None);
    assert_eq!(Store::from_snapshot(&store.snapshot()).unwrap(), store);
}
