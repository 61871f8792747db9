//! A log that is not loaded: its outline at the start, and its entries when they are read back.

use raft_core::{Entry, HardState, LogIndex, Term, Write};
use raft_storage::{LogReader, MemDisk, OpenError, Storage};

use crate::helpers::{command, small_segments, write};

/// A log in many segments, of which each term has replaced the end of the one before. Returns its entries.
fn write_log(storage: &mut Storage<MemDisk>, seed: u64) -> Vec<Entry> {
    let mut log: Vec<Entry> = Vec::new();
    for term in 1..=12 {
        let number = (seed * 12 + term).wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 32;
        let kept = log.len().saturating_sub(number as usize % 30);
        let truncate_from = (kept < log.len()).then_some(LogIndex(kept as u64 + 1));
        log.truncate(kept);
        let hard_state = Some(HardState { term: Term(term), ..HardState::default() });
        storage.append(&[Write { hard_state, truncate_from, ..write(1, &[]) }]).unwrap();
        for _ in 0..number / 32 % 9 {
            let first = log.len() as u64 + 1;
            let batch: Vec<Entry> = (first..first + 4).map(|index| command(term, index, &[term as u8; 200])).collect();
            storage.append(&[write(1, &batch)]).unwrap();
            log.extend(batch);
        }
    }
    log
}

fn open(disk: &MemDisk, seed: u64) -> Storage<MemDisk> {
    Storage::open(disk.clone(), small_segments(seed, 8 << 10)).unwrap().0
}

#[test]
fn every_entry_is_read_back_in_any_order_and_none_that_was_replaced() {
    for seed in 0..20 {
        let disk = MemDisk::new();
        let mut storage = open(&disk, seed);
        let (log, mut reader) = (write_log(&mut storage, seed), LogReader::new(disk, storage.identity()));
        for first in (0..log.len()).rev().chain(0..log.len()) {
            let of_term: Vec<_> = log[first..]
                .iter()
                .take_while(|entry| entry.position.term == log[first].position.term)
                .cloned()
                .collect();
            let last = of_term.last().unwrap().position.index;
            assert_eq!(reader.read(log[first].position, last, usize::MAX).unwrap(), of_term, "seed {seed}");
            let batch = reader.read(log[first].position, last, 1).unwrap();
            assert!((1..=4).contains(&batch.len()) && of_term.starts_with(&batch), "seed {seed}");
        }
    }
}

#[test]
fn a_start_keeps_the_last_entries_and_an_outline_of_each_term_before_them() {
    let (mut outlines, mut ends) = (0, 0);
    for (seed, max_bytes) in (0..20).flat_map(|seed| [(seed, 0), (seed, 3_000)]) {
        let disk = MemDisk::new();
        let log = write_log(&mut open(&disk, seed), seed);
        let (_, recovered, outline) =
            Storage::open_keeping(disk, small_segments(99, 8 << 10), Some(max_bytes)).unwrap();
        let mut evicted = log.strip_suffix(&*recovered.entries).unwrap().to_vec();
        assert_eq!(recovered.entries.is_empty(), log.is_empty(), "the last entry is loaded, for its stamp");

        // An entry that has become the last of its term by a truncation may have been dropped before.
        let terms = log.chunk_by(|first, next| first.position.term == next.position.term);
        let known_ends = Vec::from_iter(terms.filter_map(<[Entry]>::last).filter(|end| outline.contains(end)));
        let mut term = None;
        evicted.retain(|entry| {
            let begins_term = term.replace(entry.position.term) != Some(entry.position.term);
            ends += usize::from(!begins_term && known_ends.contains(&entry));
            begins_term || known_ends.contains(&entry)
        });

        assert_eq!(outline, evicted, "seed {seed}");
        assert!(outline.is_empty() || recovered.entries.len() <= 1 + max_bytes / 200);
        outlines += usize::from(!outline.is_empty());
    }
    assert!(outlines > 20 && ends > 0, "{outlines}, {ends}");
}

#[test]
fn a_compacted_entry_is_an_error_and_later_ones_are_still_found() {
    let disk = MemDisk::new();
    let mut storage = open(&disk, 1);
    let mut reader = LogReader::new(disk, storage.identity());
    let log: Vec<Entry> = (1..=40).map(|index| command(1, index, &[0; 900])).collect();
    log.chunks(1).for_each(|entry| storage.append(&[write(1, entry)]).unwrap());
    let mut read = |place: usize| reader.read(log[place].position, LogIndex(40), usize::MAX);
    assert_eq!(read(0).unwrap(), log);
    storage.compact(LogIndex(30)).unwrap();
    assert!(matches!(read(0), Err(OpenError::Damaged { .. })));
    assert_eq!(read(30).unwrap(), log[30..]);
}
