//! Operations at their limits.

use bytes::Bytes;
use kv_store::ops::{
    Get, MAX_OP_DEPTH, MAX_OP_PARTS, MAX_OP_TTL_MS, MAX_PUT_BYTES, Op, OpRequest, OpResult, Page, Put, PutLease, Read,
    Write,
};
use kv_store::protocol::LogEntry;
use kv_store::protocol::{MAX_LARGE_OP_DEPTH, MAX_LARGE_OP_PARTS};
use kv_store::{
    COMPACTED_KEYS_PER_COMMAND, Effect, Keys, MAX_ENVELOPE_BYTES, MAX_KEY_BYTES, MAX_KEYS_LOOKED_AT,
    MAX_KEYS_PER_COMMAND, Part, Principal, Refusal, Revision, Test,
};
use proptest::prelude::*;

use crate::auth::prefix;
use crate::ops::{Results, all_of, get, lease, leased, only_if, put, restored};
use crate::support::{Shop, bytes, done, header};

fn name(number: usize) -> String {
    format!("k{number:05}")
}

/// Writes so many keys, a thousand per revision.
fn fill(shop: &mut Shop, keys: usize, lease: PutLease) {
    for first in (0..keys).step_by(1_000) {
        shop.op(all_of((first..keys.min(first + 1_000)).map(|number| leased(&name(number), lease)))).unwrap();
    }
}

/// The last page: how many keys it returns and counts, and where it continues.
fn extent(results: Results) -> (usize, usize, Option<Bytes>) {
    let Some(OpResult::Got(Page { items, counted, next })) = results.unwrap().pop() else { panic!("no page") };
    (items.len(), counted as usize, next)
}

fn seal(op: Op) -> Bytes {
    Write::Op(op).seal(&header(1, 1), &Principal::nobody())
}

#[test]
fn the_largest_item_is_written_read_and_restored() {
    let mut shop = Shop::with_ops();
    let key = |letter| Bytes::from(vec![letter; MAX_KEY_BYTES]);
    let large = |letter, size_bytes| Op::Put(Put::new(key(letter), vec![7; size_bytes]));
    assert!(seal(large(b'a', MAX_PUT_BYTES)).len() <= MAX_ENVELOPE_BYTES);
    let limit_bytes = MAX_PUT_BYTES as u64;
    let too_large = Refusal::TooLarge { what: Part::Value, size_bytes: limit_bytes + 1, limit_bytes };
    assert_eq!(shop.op(large(b'a', MAX_PUT_BYTES + 1)), Err(too_large));
    shop.op(large(b'a', MAX_PUT_BYTES)).unwrap();
    shop.op(large(b'b', 1)).unwrap();
    // As a write, so that the snapshot has the reply, too.
    assert_eq!(extent(shop.op(get(prefix("")))), (1, 0, Some(key(b'b'))));
    assert_eq!(extent(shop.op(all_of([get(prefix("b")), get(Keys::Key(key(b'a')))]))), (0, 0, Some(key(b'a'))));
    assert_eq!(extent(shop.op(Op::Get(Get { keys_only: true, ..Get::all(prefix("")) }))), (2, 0, None));
    assert!(restored(&shop.store) == shop.store);

    let only_next = Op::Get(Get { limit: 0, ..Get::all(prefix("")) });
    let pages = all_of([put("c", "1")].into_iter().chain(vec![only_next; 1_000]));
    assert_eq!((shop.op(pages), shop.value("c")), (Err(Refusal::AnswerTooLarge), None));
}

#[test]
fn a_small_entry_cannot_copy_any_number_of_kept_values() {
    let mut shop = Shop::with_ops();
    (0..17).for_each(|number| _ = shop.op(Op::Put(Put::new(name(number), vec![7; 1 << 20]))).unwrap());
    let keep = |number| Op::Put(Put { key: name(number).into(), value: None, lease: PutLease::None });
    let too_large = Refusal::TooLarge { what: Part::Value, size_bytes: 17 << 20, limit_bytes: 16 << 20 };
    assert_eq!(shop.op(all_of((0..17).map(keep))), Err(too_large));
    shop.op(all_of((0..16).map(keep))).unwrap();
}

#[test]
fn invalid_keys_and_ttls_are_refused() {
    let mut shop = Shop::with_ops();
    for op in [put("", "1"), get(Keys::Key(Bytes::new())), only_if(Keys::Key(Bytes::new()), Test::Absent)] {
        assert_eq!(shop.op(all_of([op])), Err(Refusal::EmptyKey));
    }
    assert!(matches!(shop.op(put(&"k".repeat(MAX_KEY_BYTES + 1), "")), Err(Refusal::TooLarge { .. })));
    for (ttl_ms, is_valid) in [(0, false), (MAX_OP_TTL_MS, true), (MAX_OP_TTL_MS + 1, false), (u64::MAX, false)] {
        let expected = (!is_valid).then_some(Refusal::TtlOutOfRange);
        assert_eq!(shop.write(&Write::GrantLease { id: None, ttl_ms }).err(), expected);
        assert_eq!(shop.op(leased("a", PutLease::Own { ttl_ms })).err(), expected);
    }
}

#[test]
fn one_request_returns_visits_and_deletes_a_limited_number_of_keys() {
    let (mut shop, id) = (Shop::with_ops(), lease(1));
    shop.write(&Write::GrantLease { id: Some(id), ttl_ms: 9 }).unwrap();
    fill(&mut shop, MAX_KEYS_LOOKED_AT + 5, PutLease::Granted(id));
    let (full, at) = (shop.store.revision(), |number| Some(Bytes::from(name(number))));
    let count = |keys| Get { limit: 3, count: true, ..Get::all(keys) };

    let first_page = (MAX_KEYS_PER_COMMAND, 0, at(MAX_KEYS_PER_COMMAND));
    assert_eq!(extent(shop.read(&Read::Op(get(prefix("k"))))), first_page);
    assert_eq!(extent(shop.read(&Read::Past(Get::all(prefix("k")), full))), first_page);
    assert_eq!(extent(shop.op(all_of([get(prefix("k")), get(prefix("k"))]))), (0, 0, at(0)));
    assert_eq!(extent(shop.op(Op::Get(count(prefix("k"))))), (3, MAX_KEYS_LOOKED_AT - 3, at(MAX_KEYS_LOOKED_AT)));
    let rest = prefix("k").resumed_at(name(MAX_KEYS_LOOKED_AT).into());
    assert_eq!(extent(shop.op(Op::Get(count(rest)))), (3, 2, None));
    // Keys that did not exist yet are visited, too.
    assert_eq!(extent(shop.read(&Read::Past(count(prefix("k")), Revision(1)))), (0, 0, at(MAX_KEYS_LOOKED_AT)));

    assert_eq!(shop.op(only_if(prefix("k"), Test::Present)), Err(Refusal::TooManyKeys));
    let most = Keys::Range { from: Bytes::new(), to: at(MAX_KEYS_LOOKED_AT) };
    assert_eq!(shop.op(only_if(most, Test::Present)), Ok(vec![OpResult::Txn { succeeded: true }]));

    let of_lease = shop.read(&Read::Lease { id, keys_from: at(1) }).unwrap();
    let [OpResult::Lease(page)] = &*of_lease else { panic!("no lease") };
    assert_eq!((page.keys.len(), &page.next), (MAX_KEYS_PER_COMMAND, &at(MAX_KEYS_PER_COMMAND + 1)));

    let deleted = |keys: usize, more| OpResult::Deleted { keys: keys as u64, more };
    let deletes = [prefix("k"), prefix("k"), Keys::Key(bytes("k20000"))].map(Op::Delete);
    let results = shop.op(all_of(deletes)).unwrap();
    assert_eq!(results[1..], [deleted(MAX_KEYS_PER_COMMAND, true), deleted(0, true), deleted(1, false)]);
}

#[test]
fn a_compaction_is_repeated_until_it_is_complete() {
    let mut shop = Shop::with_ops();
    fill(&mut shop, 3_000, PutLease::None);
    let compact = Write::Compact(Revision(4));
    assert_eq!(shop.write(&compact), done(4, Effect::Deleted { keys: 2, more: true }));
    assert!(shop.store.touched_keys() <= 2 * COMPACTED_KEYS_PER_COMMAND, "compacted and swept");
    assert_eq!(shop.write(&compact), done(4, Effect::Deleted { keys: 1, more: false }));
    assert_eq!(shop.write(&compact), Err(Refusal::Compacted { oldest: Revision(4) }));
}

#[test]
fn validation_and_decoding_have_the_same_limits() {
    let deep = |depth| (0..depth).fold(put("a", "1"), |op, _| all_of([op]));
    let wide =
        |parts: usize| all_of(vec![put("a", "1"); parts - 3].into_iter().chain([only_if(prefix(""), Test::Absent)]));
    let levels =
        [(Shop::with_ops(), MAX_OP_DEPTH, MAX_OP_PARTS), (Shop::of_any_size(), MAX_LARGE_OP_DEPTH, MAX_LARGE_OP_PARTS)];
    for (mut shop, depth, parts) in levels {
        for op in [deep(depth), wide(parts), all_of(vec![deep(depth - 1); 2])] {
            assert_eq!(op.validate(), Ok(()));
            shop.op(op).unwrap();
        }
        for op in [deep(depth + 1), wide(parts + 1)] {
            assert_eq!(op.validate().err(), (depth == MAX_LARGE_OP_DEPTH).then_some(Refusal::TooManyParts));
            assert_eq!(shop.op(op), Err(Refusal::Unreadable));
        }
    }
}

#[test]
fn a_megabyte_of_nested_transactions_does_not_overflow_the_stack() {
    let empty = seal(all_of([]));
    let nested = [4, 0, 1].repeat(350_000);
    let entry = Bytes::from([&empty[..empty.len() - 4], &nested].concat());
    let mut shop = Shop::with_ops();
    assert_eq!(shop.store.expected_keys(&entry), 1);
    assert_eq!(shop.entry(1, &entry), Err(Refusal::Unreadable));
    assert!(OpRequest::from_payload(&[&[0x81, 0, 0][..], &nested].concat().into()).unwrap().is_err());
}

proptest! {
    /// Small numbers are variants and lengths, so many of these decode.
    #[test]
    fn no_bytes_cause_a_panic(body in proptest::collection::vec(prop_oneof![9 => 0..6u8, 1 => any::<u8>()], 0..24)) {
        let (mut shop, empty) = (Shop::of_any_size(), seal(all_of([])));
        for length in 0..=body.len() {
            let entry = Bytes::from([&empty[..empty.len() - 5], &body[..length]].concat());
            let is_unreadable = LogEntry::decode(&entry).is_err();
            prop_assert_eq!(shop.entry(1, &entry) == Err(Refusal::Unreadable), is_unreadable);
            if let Some(Ok(OpRequest::Read(read, _))) = OpRequest::from_payload(&[&[0x81], &body[..length]].concat().into()) {
                let _ = shop.read(&read);
            }
        }
    }
}
