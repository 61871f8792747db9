//! A log that is read as a stream equals one that is loaded whole.

use proptest::prelude::*;
use raft_core::{LogIndex, Write};
use raft_storage::internal::{stream_log, survey_from};
use raft_storage::{MemDisk, read_log, verify};

use crate::helpers::{command, reopen, write};

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(crate::share::share(24)) })]

    /// Each term truncates some entries, and appends more than the stream keeps in memory.
    #[test]
    fn truncated_entries_are_left_out(terms in prop::collection::vec((0..6_u64, 1..7_u64), 1..6), from in 0..9_u64) {
        let disk = MemDisk::new();
        let (mut storage, _) = reopen(&disk, 1);
        let mut last = 0_u64;
        for ((truncated, appended), term) in terms.into_iter().zip(1..) {
            let first = last.saturating_sub(truncated) + 1;
            let entries = Vec::from_iter((first..first + appended).map(|index| command(term, index, &vec![1; 300_000])));
            storage.append(&[Write { truncate_from: (first <= last).then_some(LogIndex(first)), ..write(term, &entries) }]).unwrap();
            last = first + appended - 1;
        }
        drop(storage);

        let mut expected = read_log(disk.clone()).unwrap().entries;
        prop_assert_eq!(verify(disk.clone(), &mut |_| {}).unwrap().log.entries, expected.len());
        expected.retain(|entry| entry.position.index.0 >= from);
        let (survey, readable) = survey_from(disk.clone(), LogIndex(from)).unwrap();
        prop_assert!(survey.stretches.iter().flat_map(|stretch| &stretch.entries).eq(&expected));
        prop_assert_eq!(readable, [LogIndex(1)..=LogIndex(last)]);
        let (_, mut stream) = stream_log(disk).unwrap();
        prop_assert!(stream.entries(LogIndex(from)..=LogIndex(u64::MAX)).map(Result::unwrap).eq(expected));
    }
}
