//! What becomes of the files of compacted segments.

use std::sync::mpsc;
use std::{fs, io};

use raft_core::LogIndex;
use raft_storage::internal::FileCheck;
use raft_storage::mem_disk::MemFile;
use raft_storage::{Disk, FsDisk, LogReader, MemDisk, ScrubOutcome, Scrubber, Storage, Unsynced};

use crate::helpers::{SECOND_SEGMENT, append, recover, sized, small_segments, write};
use crate::reusing::{Reusing, SEGMENT_BYTES, same};
use crate::snapshot_helpers::at;

fn check_files(log: &mut Reusing, seconds: usize) {
    for _ in 0..seconds {
        assert_eq!(log.storage.check_files().unwrap(), FileCheck::Intact);
    }
}

#[track_caller]
fn check_whole(log: &Reusing) {
    let recovered = recover(&log.disk.copy_after_crash()).unwrap();
    assert_eq!((recovered.damage, recovered.entries.last()), (None, Some(&same(log.last_index))));
}

#[test]
fn a_steady_log_needs_no_new_files() {
    let mut log = Reusing::with_spares(MemDisk::with_blocks(), 3);
    for _ in 0..5 {
        log.begin_segments(3);
        assert_eq!(log.retired().len(), 0);
        check_whole(&log);

        log.compact();
        assert_eq!(log.retired().len(), 3);
    }
}

#[test]
fn the_power_may_fail_at_each_step_from_a_compaction_to_the_reuse_of_its_file() {
    for (calls, kept) in (0..).flat_map(|calls| (0..8).map(move |kept| (calls, kept))) {
        let mut log = Reusing::new(MemDisk::new(), 6 << 10);
        log.append();
        log.compact();
        log.begin_segments(1);
        log.append();
        log.take_snapshot();

        log.disk.fail_after(calls);
        let compacted = log.storage.compact(LogIndex(log.last_index));
        let appended = compacted.and_then(|()| log.storage.append(&[write(1, &[same(log.last_index + 1)])]));
        log.disk.heal();

        // The old names, the new ones and the contents each reach the disk or do not.
        let active = log.active();
        log.disk.crash(|unsynced, versions| {
            let kind = match unsynced {
                Unsynced::Name { name } => u32::from(*name == active),
                Unsynced::Sector { .. } | Unsynced::Size { .. } => 2,
            };
            if kept >> kind & 1 == 1 { versions } else { 0 }
        });

        let recovered = recover(&log.disk).unwrap();
        assert_eq!(recovered.damage, None, "after {calls} calls, {kept:b}");
        if appended.is_ok() {
            assert_eq!((recovered.entries.last(), log.retired().len()), (Some(&same(log.last_index + 1)), 0));
            return;
        }
    }
}

#[test]
fn spares_of_a_peak_are_used_up() {
    let mut log = Reusing::with_spares(MemDisk::new(), 6);
    for left in [4, 2, 2] {
        log.begin_segments(2);
        log.compact();
        assert_eq!(log.retired().len(), left);
    }
}

#[test]
fn spares_are_removed_after_half_a_minute_without_a_new_segment() {
    let mut log = Reusing::with_spares(MemDisk::new(), 3);
    check_files(&mut log, 29);
    log.begin_segments(1);
    check_files(&mut log, 29);
    assert_eq!(log.retired().len(), 2);

    check_files(&mut log, 1);
    assert_eq!(log.retired().len(), 0);
}

#[test]
fn a_spare_that_was_deleted_or_changed_is_passed_over() {
    let mut log = Reusing::with_spares(MemDisk::new(), 4);
    let names = log.retired();
    let contents = |name| log.disk.contents(name).unwrap();
    log.disk.set_contents(&names[1], contents(&names[1])[..512].to_vec());
    log.disk.set_contents(&names[2], contents(&names[0]));
    log.disk.remove_durably(&names[3]);

    for _ in 0..4 {
        log.begin_segments(1);
        check_whole(&log);
    }
    check_files(&mut log, 1);
    assert_eq!(log.retired().len(), 0);
}

#[test]
fn a_file_that_a_copy_shares_is_not_overwritten() {
    let folder = tempfile::tempdir().unwrap();
    let (data, link) = (folder.path().join("data"), folder.path().join("link"));
    let (mut storage, _) = Storage::open(FsDisk::open(&data).unwrap(), small_segments(1, SEGMENT_BYTES)).unwrap();
    storage.reuse_segments_from(0);

    // Each needs a segment of its own.
    let entry = |index| write(index, &[sized(index, 20_000)]);
    storage.append(&[entry(1), entry(2)]).unwrap();
    fs::hard_link(data.join(SECOND_SEGMENT), &link).unwrap();
    let linked = fs::read(&link).unwrap();

    storage.compact(LogIndex(1)).unwrap();
    assert!(data.join(format!("{SECOND_SEGMENT}.tmp")).exists());
    storage.append(&[entry(3)]).unwrap();
    assert!(fs::read(&link).unwrap() == linked);
}

#[test]
fn a_start_leaves_the_spares_of_the_last_process_to_the_remover() {
    let log = Reusing::with_spares(MemDisk::new(), 2);
    let mut log = Reusing::new(log.disk, SEGMENT_BYTES);
    let (sender, names) = mpsc::sync_channel(16);
    log.storage.remove_segments_with(Box::new(move |name| sender.send(name).unwrap()));

    log.begin_segments(1);
    check_files(&mut log, 1);
    assert_eq!(Vec::from_iter(names.try_iter()), log.retired());
    assert_eq!(log.retired().len(), 2);
}

#[test]
fn compaction_removes_no_file_itself_unless_the_disk_is_full() {
    let disk = MemDisk::new();
    let (storage, _) = Storage::open(disk.clone(), small_segments(1, SEGMENT_BYTES)).unwrap();
    let mut log = Reusing { disk, storage, last_index: 0 };
    let (sender, names) = mpsc::sync_channel(16);
    log.storage.remove_segments_with(Box::new(move |name| sender.send(name).unwrap()));

    log.begin_segments(3);
    log.compact();
    assert_eq!(Vec::from_iter(names.try_iter()), log.retired());
    assert_eq!(log.retired().len(), 3);

    // The remover is slow, and their space is needed.
    log.disk.set_capacity(Some(log.disk.used_bytes()));
    log.begin_segments(3);
    assert!(log.storage.has_space() && log.retired().is_empty());

    log.begin_segments(1);
    assert!(!log.storage.has_space());
    log.storage.compact(LogIndex(log.last_index)).unwrap();
    assert_eq!((log.segments().len(), log.retired().len()), (1, 0));
}

#[test]
fn spares_make_way_for_the_ballast() {
    let mut log = Reusing::with_spares(MemDisk::new(), 2);
    log.disk.remove("ballast").unwrap();
    log.disk.set_capacity(Some(log.disk.used_bytes()));

    let log = Reusing::new(log.disk, SEGMENT_BYTES);
    assert!(log.storage.has_space() && log.retired().is_empty());
}

#[test]
fn spares_stay_only_while_the_disk_has_room_for_the_log_once_more() {
    let mut log = Reusing::with_spares(MemDisk::new(), 2);
    for (free_bytes, left) in [(3 * SEGMENT_BYTES, 2), (3 * SEGMENT_BYTES - 1, 0)] {
        log.disk.set_capacity(Some(log.disk.used_bytes() + free_bytes));
        check_files(&mut log, 1);
        assert_eq!(log.retired().len(), left);
    }
}

#[test]
fn spares_make_way_for_a_repair() {
    let mut log = Reusing::with_spares(MemDisk::new(), 2);
    log.append();
    log.disk.flip_bits(&log.active(), 600, 1);
    log.disk.remove("ballast").unwrap();
    log.disk.set_capacity(Some(log.disk.used_bytes()));

    let (_, recovered) = Storage::open(log.disk, small_segments(2, SEGMENT_BYTES)).unwrap();
    assert!(recovered.damage.is_some());
}

#[test]
fn no_file_of_a_log_that_had_to_be_rewritten_is_reused() {
    let mut log = Reusing::with_spares(MemDisk::new(), 2);
    log.storage.rewrite_log(at(log.last_index, 1), &[]).unwrap();

    check_files(&mut log, 1);
    assert_eq!(log.retired().len(), 0);
}

#[test]
fn a_program_that_writes_no_tags_reuses_no_file() {
    let disk = Reusing::with_spares(MemDisk::new(), 1).disk;
    let (storage, recovered) = Storage::open(disk.clone(), small_segments(2, SEGMENT_BYTES)).unwrap();
    let last_index = recovered.entries.last().map_or(recovered.base, |last| last.position).index.0;
    let mut log = Reusing { disk, storage, last_index };

    log.begin_segments(1);
    log.compact();
    log.begin_segments(1);
    append(&mut log.storage, &[same(log.last_index + 1)]);
    log.last_index += 1;
    check_whole(&log);
}

#[test]
fn scrubbing_ignores_a_file_that_is_reused_while_it_is_read() {
    // The fourth step opens the first segment with tags.
    for steps in [4, 5] {
        let mut log = Reusing::new(MemDisk::new(), 3 << 20);
        let begin_segment = |log: &mut Reusing| {
            let active = log.active();
            while log.active() == active {
                let entries = Vec::from_iter((1..=100).map(|number| same(log.last_index + number)));
                append(&mut log.storage, &entries);
                log.last_index += 100;
            }
        };
        begin_segment(&mut log);
        begin_segment(&mut log);

        let mut scrubber = Scrubber::new(log.disk.clone(), log.storage.identity());
        let mut step = || scrubber.step(1).unwrap();
        (0..steps).for_each(|_| drop(step()));
        log.compact();
        begin_segment(&mut log);
        begin_segment(&mut log);

        let end = std::iter::repeat_with(step).find(|outcome| !matches!(outcome, ScrubOutcome::Sound { .. }));
        assert_eq!(end, Some(ScrubOutcome::Round), "after {steps} steps");
    }
}

/// The disk of a reader that the server overtakes: once the reader has opened the oldest segment, its file is reused.
struct Overtaken {
    log: Reusing,
    oldest: String,
}

impl Disk for Overtaken {
    type File = MemFile;

    fn open(&mut self, name: &str) -> io::Result<Option<MemFile>> {
        let file = self.log.disk.open(name)?;
        if name == self.oldest && file.is_some() {
            self.log.compact();
            self.log.begin_segments(1);
        }
        Ok(file)
    }

    fn list(&self) -> io::Result<Vec<String>> {
        self.log.disk.list()
    }

    fn describe(&self, name: &str) -> String {
        name.to_owned()
    }

    fn create(&mut self, _: &str) -> io::Result<MemFile> {
        Err(io::ErrorKind::ReadOnlyFilesystem.into())
    }

    fn rename(&mut self, _: &str, _: &str) -> io::Result<()> {
        Err(io::ErrorKind::ReadOnlyFilesystem.into())
    }

    fn remove(&mut self, _: &str) -> io::Result<()> {
        Err(io::ErrorKind::ReadOnlyFilesystem.into())
    }

    fn sync_directory(&mut self) -> io::Result<()> {
        Err(io::ErrorKind::ReadOnlyFilesystem.into())
    }
}

#[test]
fn an_entry_is_read_while_an_earlier_segment_is_reused() {
    let mut log = Reusing::with_spares(MemDisk::new(), 0);
    log.begin_segments(1);
    let (identity, index, oldest) = (log.storage.identity(), log.last_index, log.segments().remove(0));

    let mut reader = LogReader::new(Overtaken { log, oldest }, identity);
    assert_eq!(reader.read(at(index, 1), LogIndex(index), 1).unwrap(), [same(index)]);
}
