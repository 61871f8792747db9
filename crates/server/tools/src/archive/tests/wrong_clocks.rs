//! Times in an archive whose clock was wrong for a while.

use std::ops::Range;

use proptest::prelude::*;

use super::{Fixture, Target, WallTime, mark, second};

const LAST: u64 = 50;
/// The first entry of term 2.
const ELECTION: u64 = 30;

fn true_time(index: u64, leaderless: u64) -> WallTime {
    second(index + if index >= ELECTION { leaderless } else { 0 })
}

fn archive(leaderless: u64, wrong: &Range<u64>, error_seconds: i64) -> Fixture {
    let term = |index| 1 + u64::from(index >= ELECTION);
    let archive = Fixture::new(&[1], &[]);
    for index in 2..=LAST {
        let error_ms = if wrong.contains(&index) { 1_000 * error_seconds } else { 0 };
        archive.add_dated(index..=index, 0, |dated| {
            dated.page.previous.term = term(index - 1);
            dated.page.entries[0].term = term(index);
            dated.cluster_time = mark(index).stamp + 100_000_000;
            dated.received_at = WallTime(true_time(index, leaderless).0 + 100 + error_ms);
        });
    }
    archive
}

#[test]
fn a_clock_that_is_briefly_wrong_is_outvoted() {
    for error_seconds in [-31_536_000, -5, 5, 31_536_000] {
        let archive = archive(600, &(10..13), error_seconds);
        for index in [5, 10, 12, 13, ELECTION, 40] {
            assert_eq!(archive.extract(Target::Before(true_time(index, 600))), Ok(index - 1), "{error_seconds}");
        }
    }
}

#[test]
fn after_a_lasting_step_a_time_is_refused_with_both_candidates() {
    archive(0, &(40..LAST + 1), -5).refuses(Target::Before(second(38)), "means --index 37, or --index 42");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    #[test]
    fn a_time_gives_the_right_state_or_an_error(
        leaderless in prop::sample::select(vec![0, 600]),
        wrong in (0..LAST, 1..18_u64).prop_map(|(first, count)| first..first + count),
        error_seconds in prop::sample::select(vec![-86_400, -20, -3, 3, 20, 86_400]),
    ) {
        let archive = archive(leaderless, &wrong, error_seconds);
        for index in (2..=LAST).step_by(6) {
            match archive.extract(Target::Before(true_time(index, leaderless))) {
                Ok(revision) => prop_assert_eq!(revision, index - 1),
                Err(error) => prop_assert!(error.contains("ambiguous"), "{}", error),
            }
        }
    }
}
