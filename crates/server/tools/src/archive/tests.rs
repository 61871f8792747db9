#![expect(clippy::single_range_in_vec_init, reason = "each range is one object of the log")]

mod formats;
mod wrong_clocks;

use std::fs::{self};
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

use kv_service::KvMachine;
use kv_store::protocol::{BackupLabel, CopiedEntry, EntryContent, EntryMark, LogPage};
use kv_store::{ClientId, Command, FEATURE_LEVEL, Principal, SessionHeader, Stamp};
use proptest::prelude::*;
use raft_core::{ClusterId, ClusterTime, LogIndex};
use raft_node::StateMachine;

use super::catalog::Catalog;
use super::extract::{Target, replay_to};
use super::flags::Location;
use super::name::{BaseName, LogName, Name};
use super::objects::{Archive, Base, DatedPage, Timeline, encode};
use super::prune::Pruning;
use super::time::WallTime;

const SECOND_NS: u64 = 1_000_000_000;

/// Entry `index` is written in that second since 1970, and makes that revision.
fn mark(index: u64) -> EntryMark {
    EntryMark { index, term: 1, stamp: index * SECOND_NS }
}

fn second(number: u64) -> WallTime {
    WallTime(1_000 * number as i64)
}

fn command(index: u64) -> bytes::Bytes {
    let session = SessionHeader {
        client: ClientId(1),
        birth: Stamp(0),
        sequence: index,
        lowest_unanswered: index,
        deadline: Stamp(mark(index + 1).stamp),
    };
    session.seal(&Principal::nobody(), &Command::Increment { key: "n".into(), by: 1 })
}

fn state(index: u64) -> KvMachine {
    let mut machine = KvMachine::new();
    (1..=index).for_each(|index| drop(machine.apply(LogIndex(index), ClusterTime(mark(index).stamp), &command(index))));
    machine
}

struct Fixture {
    timeline: Timeline,
    folder: tempfile::TempDir,
    _runtime: tokio::runtime::Runtime,
}

impl Fixture {
    fn new(bases: &[u64], logs: &[RangeInclusive<u64>]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let location = Location { archive: Some(folder.path().to_owned()), ..Location::default() };
        let timeline = Archive::open(&location, runtime.handle()).unwrap().timeline(ClusterId(7));
        super::run::create_folders(&timeline).unwrap();
        let fixture = Self { timeline, folder, _runtime: runtime };
        bases.iter().for_each(|index| fixture.add_base(*index));
        logs.iter().for_each(|log| fixture.add_log(log.clone(), |_| {}));
        fixture
    }

    fn add_base(&self, index: u64) {
        let name = BaseName { index, random: 0 };
        let mut machine = state(index);
        let mut cursor = machine.begin_snapshot();
        let content: Vec<u8> = std::iter::from_fn(|| machine.snapshot_chunk(&mut cursor, 1 << 20)).flatten().collect();
        let label = BackupLabel { last: mark(index), feature_level: 0 };
        let base = Base { label, taken_at: second(index), pieces: 1, size_bytes: content.len() as u64 };
        self.timeline.write(Name::Piece(name, 0), &content).unwrap();
        self.timeline.write(Name::Base(name), &encode(&base)).unwrap();
    }

    fn add_log(&self, indices: RangeInclusive<u64>, alter: impl FnOnce(&mut LogPage)) {
        self.add_dated(indices, 0, |dated| alter(&mut dated.page));
    }

    fn add_dated(&self, indices: RangeInclusive<u64>, random: u64, alter: impl FnOnce(&mut DatedPage)) {
        let (first, last) = indices.clone().into_inner();
        let entry =
            |index| CopiedEntry { term: 1, stamp: mark(index).stamp, content: EntryContent::Command(command(index)) };
        let page = LogPage {
            previous: mark(first - 1),
            entries: indices.map(entry).collect(),
            state_hash: state(last).state_hash(),
        };
        let mut dated = DatedPage { received_at: second(100), cluster_time: 100 * SECOND_NS, page };
        alter(&mut dated);
        self.timeline.write(Name::Log(LogName { first, last, random }), &encode(&dated)).unwrap();
    }

    fn path(&self, name: Name) -> PathBuf {
        self.folder.path().join(self.timeline.full_name(name))
    }

    fn prune(&self, now: u64, keep: u64) {
        let catalog = Catalog::read(&self.timeline).unwrap();
        let plan = Pruning::plan(&self.timeline, &catalog, now * SECOND_NS, Duration::from_secs(keep));
        plan.unwrap().carry_out(&self.timeline).unwrap();
    }

    /// The revision there.
    fn extract(&self, target: Target) -> Result<u64, String> {
        let replayed = replay_to(&self.timeline, target);
        replayed.map(|(replay, _)| replay.machine.revision()).map_err(|error| error.to_string())
    }

    #[track_caller]
    fn refuses(&self, target: Target, words: &str) {
        let error = self.extract(target).unwrap_err();
        assert!(error.contains(words), "{error}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn an_index_is_extracted_exactly_if_a_base_and_all_entries_since_are_there(
        bases in prop::collection::vec(1..16_u64, 0..3),
        logs in prop::collection::vec((1..16_u64, 0..5_u64).prop_map(|(first, more)| first..=first + more), 0..9),
    ) {
        let archive = Fixture::new(&bases, &logs);
        let is_logged = |index| logs.iter().any(|log| log.contains(&index));
        for index in 0..21 {
            let is_covered = bases.iter().any(|base| *base <= index && (base + 1..=index).all(is_logged));
            prop_assert_eq!(archive.extract(Target::After(index)).ok(), is_covered.then_some(index));
        }
    }
}

#[test]
fn a_time_excludes_its_own_entry_and_is_refused_outside_the_periods() {
    let archive = Fixture::new(&[2, 10], &[3..=6, 11..=12]);
    let before = |ms| Target::Before(WallTime(ms));
    assert_eq!([2_000, 5_000, 5_001, 6_000, 11_500].map(|ms| archive.extract(before(ms))), [2, 4, 5, 5, 11].map(Ok));
    archive.refuses(before(1_999), "before the first complete base of the archive; the nearest is --index 2 (");
    archive.refuses(
        before(6_001),
        "in a gap of the archive; the nearest is --index 6 (1970-01-01T00:00:06.000Z) or --index 10 (",
    );
    archive.refuses(before(12_001), "after the last entry of the archive; the nearest is --index 12 (");
}

#[test]
fn entries_of_a_clone_are_refused_whichever_object_is_read_first() {
    for overlap in [2..=4, 2..=6] {
        let archive = Fixture::new(&[1], &[2..=5]);
        archive.add_log(overlap, |page| page.entries[1].stamp += 1);
        archive.refuses(Target::After(3), "a clone of the cluster");
    }
    let archive = Fixture::new(&[1], &[2..=5]);
    archive.add_log(6..=7, |page| page.previous.stamp += 1);
    archive.refuses(Target::After(6), "a clone of the cluster");
}

#[test]
fn a_replay_that_differs_or_meets_an_unknown_level_fails() {
    let unknown = EntryContent::FeatureLevel(FEATURE_LEVEL + 1);
    for (content, words) in
        [(EntryContent::Noop, "differs from the cluster's state at index 4"), (unknown, "upgrade it")]
    {
        let archive = Fixture::new(&[1], &[]);
        archive.add_log(2..=4, |page| page.entries[1].content = content);
        archive.refuses(Target::After(4), words);
    }
}

#[test]
fn a_base_without_its_piece_is_named_and_an_earlier_one_replaces_it() {
    let archive = Fixture::new(&[1, 3], &[2..=5]);
    let base = BaseName { index: 3, random: 0 };
    fs::remove_file(archive.path(Name::Piece(base, 0))).unwrap();
    archive.refuses(
        Target::After(4),
        &format!("it is missing; put a sound copy there, or move {} away", Name::Base(base)),
    );
    fs::remove_file(archive.path(Name::Base(base))).unwrap();
    assert_eq!(archive.extract(Target::After(4)), Ok(4));
}

#[test]
fn pruning_keeps_the_newest_old_base_that_is_sound_whatever_the_dates() {
    let name = |index| BaseName { index, random: 0 };
    for (is_damaged, first) in [(false, 8), (true, 4)] {
        let archive = Fixture::new(&[1, 4, 8, 15, 20], &[2..=4, 5..=7, 8..=20]);
        for (index, taken_at) in [(15, WallTime(-1 << 40)), (20, WallTime(1 << 40))] {
            let base = Base { taken_at, ..archive.timeline.base(name(index)).unwrap() };
            archive.timeline.write(Name::Base(name(index)), &encode(&base)).unwrap();
        }
        if is_damaged {
            fs::write(archive.path(Name::Piece(name(8), 0)), "").unwrap();
            let catalog = Catalog::read(&archive.timeline).unwrap();
            let refusal =
                Pruning::plan(&archive.timeline, &catalog, 20 * SECOND_NS, Duration::from_secs(10)).unwrap_err();
            assert!(refusal.to_string().contains(&format!("move {} away", Name::Base(name(8)))));
            for object in [Name::Base(name(8)), Name::Piece(name(8), 0)] {
                fs::remove_file(archive.path(object)).unwrap();
            }
        }
        // Another archiver is taking this base.
        archive.timeline.write(Name::Piece(name(19), 0), b"").unwrap();
        archive.prune(20, 10);

        let left = Catalog::read(&archive.timeline).unwrap();
        assert!(left.logs.iter().all(|log| log.last > first));
        assert_eq!(left.pieces.len(), left.bases.len() + 1);
        assert!((1..=20).filter_map(|index| archive.extract(Target::After(index)).ok()).eq(first..=20));
    }
}

#[test]
fn a_reader_goes_on_with_what_pruning_has_left() {
    let archive = Fixture::new(&[1, 4], &[2..=4, 5..=7]);
    let first_base = Catalog::with_current(&archive.timeline, |catalog| {
        archive.prune(7, 1);
        archive.timeline.base(catalog.bases[0])
    });
    assert_eq!(first_base.unwrap().label.last, mark(4));
}

#[test]
fn a_later_base_of_a_clone_does_not_hide_the_fork() {
    for shorter_history in [5..=5, 5..=6] {
        let archive = Fixture::new(&[1, 9], &[2..=4, 5..=6, 7..=9]);
        archive.add_dated(shorter_history, 1 << 32, |dated| {
            dated.page.entries.iter_mut().for_each(|entry| entry.stamp += 1)
        });
        archive.refuses(Target::Latest, "-00000001");
        assert_eq!(archive.extract(Target::After(4)), Ok(4));
    }
}
