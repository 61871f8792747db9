//! `Restored::replay` and `Restored::add_snapshot`, case by case. The test disk also compares them with its own rules.

use raft_core::{
    ClusterTime, Configuration, Entry, LogIndex, LogPosition, Payload, Restored, Snapshot, Term, Write, WriteNumber,
};

const fn at(index: u64, term: u64) -> LogPosition {
    LogPosition::new(Term(term), LogIndex(index))
}

/// A write of entries with these terms, from index `first` on.
fn append(first: u64, terms: &[u64]) -> Write {
    let entry = |(index, term): (u64, &u64)| Entry {
        position: at(index, *term),
        stamp: ClusterTime(0),
        payload: Payload::Noop,
    };
    let entries = (first..).zip(terms).map(entry).collect();
    Write { number: WriteNumber(1), hard_state: None, restart_after: None, truncate_from: None, entries }
}

fn snapshot(last: LogPosition) -> Snapshot {
    Snapshot { last, stamp: ClusterTime(0), configuration: Configuration::default(), configuration_index: LogIndex(0) }
}

fn log_of(terms: &[u64]) -> Restored {
    let mut restored = Restored::default();
    restored.replay(append(1, terms));
    restored
}

/// The base, and the entries after it.
fn shown(restored: &Restored) -> String {
    format!("{} {:?}", restored.base, Vec::from_iter(restored.entries.iter().map(|entry| entry.position)))
}

#[test]
fn a_snapshot_keeps_later_entries_only_if_the_log_has_its_last_one() {
    for (last, expected) in [(at(2, 1), "2@1 [3@2]"), (at(3, 2), "3@2 []"), (at(2, 3), "2@3 []"), (at(9, 3), "9@3 []")]
    {
        let mut restored = log_of(&[1, 1, 2]);
        restored.add_snapshot(snapshot(last));

        assert_eq!(shown(&restored), expected);
        assert_eq!(restored.snapshot, Some(snapshot(last)));
    }
}

#[test]
fn an_earlier_snapshot_changes_nothing() {
    let mut restored = log_of(&[1, 1, 2]);
    restored.add_snapshot(snapshot(at(2, 1)));
    restored.add_snapshot(snapshot(at(1, 1)));

    assert_eq!(shown(&restored), "2@1 [3@2]");
    assert_eq!(restored.snapshot, Some(snapshot(at(2, 1))));
}

#[test]
fn a_snapshot_that_is_added_after_all_writes_keeps_what_followed_it() {
    let mut restored = log_of(&[1]);
    restored.replay(Write { restart_after: Some(at(5, 2)), ..append(6, &[2]) });
    restored.add_snapshot(snapshot(at(5, 2)));

    assert_eq!(shown(&restored), "5@2 [6@2]");
    assert_eq!(restored.snapshot, Some(snapshot(at(5, 2))));
}

#[test]
fn writes_that_a_snapshot_has_overtaken_do_not_undo_it() {
    let mut restored = log_of(&[1]);
    restored.add_snapshot(snapshot(at(4, 2)));
    restored.replay(Write { restart_after: Some(at(2, 2)), ..append(3, &[2, 2, 2]) });

    assert_eq!(shown(&restored), "4@2 [5@2]");
}

#[test]
fn a_truncation_replaces_the_entries_from_its_index_on() {
    let mut restored = log_of(&[1, 1, 1]);
    restored.replay(Write { truncate_from: Some(LogIndex(2)), ..append(2, &[2]) });

    assert_eq!(shown(&restored), "0@0 [1@1, 2@2]");
}
