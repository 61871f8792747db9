//! What tools read: names in entries, sizes of keys, and earlier hashes.

use super::begin;
use crate::layout::{Head, Kind, Number, Region, deadline_key};
use crate::names::{Action, PartReader, Signature, Subject};
use crate::usage::{Cursor, KeyCounts, MAX_LISTED_NAME_BYTES};
use crate::{Draft, Entry, Progress};

fn set(draft: &mut Draft, database: u8, name: &[u8], string: &[u8]) {
    let head = Head { kind: Kind::String, deadline_ms: None, number: None };
    draft.put(&Region::Heads.key(database, name), &head.encode(string));
}

/// The keys that these entries name.
fn named(entries: &[bytes::Bytes]) -> Vec<(Action, String)> {
    let mut reader = PartReader::default();
    let mut keys = Vec::new();
    for entry in entries {
        let Some(Entry::Part(part)) = Entry::decode(entry) else { panic!("not a part") };
        for subject in reader.read(&part) {
            let Subject::Key { action, name, .. } = subject else { panic!("not a key") };
            keys.push((action, name.escape_ascii().to_string()));
        }
    }
    keys
}

#[test]
fn a_label_is_a_deletion_of_no_pairs_and_is_written_once() {
    let (_, mut follower, mut draft) = begin();
    draft.put(b"\x45", b"");
    draft.label(Action::Expired, 2, b"k");
    draft.label(Action::Expired, 2, b"k");
    let entries = draft.seal();
    assert_eq!(entries, [&b"\x40\x07\x01\x01\x01\x01\x45\0\x03\x04\x03\x01\x02k\0"[..]]);
    follower.apply(&entries[0]);
    assert_eq!(follower.tree().hash(), draft.tree().hash());
}

#[test]
fn a_label_is_written_again_after_a_rollback_and_in_the_next_batch() {
    let (_, _, mut draft) = begin();
    let mark = draft.mark();
    draft.label(Action::Changed, 0, b"k");
    draft.roll_back(mark);
    for _ in 0..2 {
        draft.label(Action::Changed, 0, b"k");
        assert_eq!(named(&draft.seal()), [(Action::Changed, "k".into())]);
    }
}

#[test]
fn names_are_found_across_parts_and_without_labels() {
    let (_, _, mut draft) = begin();
    set(&mut draft, 0, b"a", &vec![1; 1_200_000]);
    set(&mut draft, 0, b"b", b"");
    draft.delete_ranks(0..2);
    let entries = draft.seal();
    let expected = [(Action::Changed, "a".into()), (Action::Changed, "b".into()), (Action::Flushed, String::new())];
    assert_eq!(named(&entries), expected);
    // The middle of a value is never read as changes.
    assert_eq!(named(&entries[1..]), []);
}

#[test]
fn the_size_of_a_key_is_what_it_has_added_to_the_map() {
    let (_, _, mut draft) = begin();
    let mut expected = Vec::new();
    for (name, elements) in (0..).zip([1, 9_000, 130, 2]) {
        let before_bytes = draft.tree().size_bytes();
        let number = Number(254 + u64::from(name));
        let head = Head { kind: Kind::List, deadline_ms: Some(7), number: Some(number) };
        draft.put(&Region::Heads.key(15, &[name]), &head.encode(&[]));
        draft.put(&deadline_key(15, 7, &[name]), &[]);
        for index in 0..elements {
            draft.put(&number.chunk_key(15, index), &vec![0; index % 900]);
        }
        expected.push(([b"redis/15/", &[name][..]].concat(), draft.tree().size_bytes() - before_bytes));
    }
    assert_eq!(draft.tree().key_sizes(b"", &Cursor::default(), usize::MAX).keys, expected);
    set(&mut draft, 15, b"lasting", b"");
    assert_eq!(draft.tree().key_counts(15), KeyCounts { keys: 5, expiring: 4 });
}

#[test]
fn pages_list_each_key_once_even_if_names_differ_only_after_the_cut() {
    let (_, _, mut draft) = begin();
    for database in [1, 2, 10] {
        for length in [0, 1, MAX_LISTED_NAME_BYTES, MAX_LISTED_NAME_BYTES + 1, MAX_LISTED_NAME_BYTES + 2] {
            set(&mut draft, database, &vec![0xff; length], b"");
        }
    }
    for (prefix, count) in [(&b"red"[..], 15), (b"redis/1", 10), (b"redis/2/\xff", 4), (b"redis/02/", 0)] {
        let mut keys = Vec::new();
        let mut next = Some(Cursor::default());
        while let Some(cursor) = next {
            let page = draft.tree().key_sizes(prefix, &cursor, 1);
            assert!(page.keys.len() <= 1);
            keys.extend(page.keys);
            next = page.next;
        }
        assert_eq!(keys.len(), count);
        assert_eq!(keys, draft.tree().key_sizes(prefix, &Cursor::default(), usize::MAX).keys);
    }
}

#[test]
fn no_cursor_leads_out_of_the_prefix() {
    let (_, _, mut draft) = begin();
    [b"a", b"b", b"c"].into_iter().for_each(|name| set(&mut draft, 0, name, b""));
    for (from, skipped, count) in [(b"a", 0, 1), (b"a", 2, 1), (b"b", 1, 0), (b"c", 0, 0), (b"b", usize::MAX, 0)] {
        let cursor = Cursor { from: Region::Heads.key(0, from), skipped };
        assert_eq!(draft.tree().key_sizes(b"redis/0/b", &cursor, 9).keys.len(), count);
    }
}

#[test]
fn replicas_keep_the_same_recent_hashes() {
    let (mut leader, mut follower, mut draft) = begin();
    let mut hashes = Vec::new();
    for number in 0..5_000_u32 {
        draft.put(b"key", &number.to_be_bytes());
        let entry = draft.seal().remove(0);
        leader.apply(&entry);
        hashes.push((follower.apply(&entry), draft.tree().hash()));
    }
    follower.apply(&Entry::Begin.encode());
    for state in [leader, follower] {
        assert!(hashes[1_000..].iter().all(|(at, hash)| state.tree_hash_at(*at) == Some(*hash)));
        assert_eq!(state.tree_hash_at(hashes[0].0), None);
        assert_eq!(state.tree_hash_at(Progress { epoch: 1, parts: 5_001 }), None);
    }
}

#[test]
fn a_signed_request_begins_a_batch_after_the_writes_before_it() {
    let signature = Signature { command: "del".into(), address: "10.0.0.7:1".into(), user: "two words".into() };
    // The request begins within a part, at the end of one, and in a later one; it ends in the same or in another.
    for count in [1_u32, 2_048, 5_000] {
        let (mut leader, mut follower, mut draft) = begin();
        (0..count).for_each(|number| set(&mut draft, 0, &number.to_be_bytes(), b""));
        let before = draft.tree().hash();
        let mark = draft.mark();
        (0..count).for_each(|number| _ = draft.delete(&Region::Heads.key(0, &number.to_be_bytes())));
        assert_eq!(draft.deleted_since(mark), count.into());
        draft.sign(mark, &signature);
        let later = draft.mark();
        set(&mut draft, 0, b"undone", b"");
        draft.roll_back(later);

        let mut signed = Vec::new();
        for entry in draft.seal() {
            let Some(Entry::Part(part)) = Entry::decode(&entry) else { panic!("not a part") };
            for state in [&mut leader, &mut follower] {
                signed.extend(Signature::of(&part).map(|found| (found == signature, state.tree().hash())));
                state.apply(&entry);
            }
        }
        assert_eq!(signed, [(true, before); 2]);
        assert_eq!([leader.tree().len(), follower.tree().len()], [0; 2]);
    }
}

#[test]
fn a_signed_request_shares_its_batch_with_no_later_one() {
    let (_, mut follower, mut draft) = begin();
    let signature = Signature { command: "del".into(), address: "10.0.0.7:1".into(), user: "root".into() };
    let mut hashes = Vec::new();
    for (key, is_signed) in [(b"a", true), (b"b", true), (b"c", false)] {
        let mark = draft.mark();
        set(&mut draft, 0, key, b"");
        if is_signed {
            draft.sign(mark, &signature);
        }
        hashes.push(draft.tree().hash());
    }

    let entries = draft.seal();
    assert_eq!(entries.len(), hashes.len());
    for (entry, hash) in entries.iter().zip(hashes) {
        follower.apply(entry);
        assert_eq!(follower.tree().hash(), hash);
    }
}
