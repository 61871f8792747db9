//! Recovery in a file that has held another segment: each row of its table, on disks with sectors and with blocks.

use std::ops::Range;

use raft_core::LogIndex;
use raft_storage::{LogReader, MAX_BATCH_BYTES, MemDisk, Recovered, Storage};

use crate::helpers::{SECTOR, append, command, raise_feature_level, recover, small_segments, write};
use crate::reusing::{Reusing, SEGMENT_BYTES, large, same};
use crate::share::stride;
use crate::snapshot_helpers::at;

/// Where a sector's tag begins.
const TAG_AT: usize = 504;
/// The sectors of each batch here.
const BATCH_SECTORS: usize = 4;

/// A log whose last segment has three batches, in a reused file.
struct Reused {
    log: Reusing,
    /// The file while it was a spare.
    old: Vec<u8>,
    image: Vec<u8>,
    /// The offsets of the batches, and the end of the last one's block.
    bounds: [usize; 4],
}

fn on_both_disks() -> [Reused; 2] {
    [(MemDisk::new(), SECTOR), (MemDisk::with_blocks(), 4096)].map(|(disk, unit)| {
        let mut log = Reusing::with_spares(disk, 1);
        let old = log.disk.contents(&log.retired()[0]).unwrap();
        log.begin_segments(1);
        log.append();
        log.append();

        let bounds = [0, 1, 2, 3].map(|batch| unit + batch * (BATCH_SECTORS * SECTOR).next_multiple_of(unit));
        let image = log.image();
        assert_eq!(image[bounds[3]..], old[bounds[3]..], "no filler is written");
        Reused { log, old, image, bounds }
    })
}

impl Reused {
    fn batch(&self, number: usize) -> Range<usize> {
        self.bounds[number]..self.bounds[number] + BATCH_SECTORS * SECTOR
    }

    fn changed(&self, change: impl FnOnce(&mut Vec<u8>)) -> MemDisk {
        let mut image = self.image.clone();
        change(&mut image);

        let disk = self.log.disk.copy();
        disk.set_contents(&self.log.active(), image);
        disk
    }

    fn revert(&self, image: &mut [u8], bytes: Range<usize>) {
        image[bytes.clone()].copy_from_slice(&self.old[bytes]);
    }

    /// Checks that corruption is reported, and that the server knows of each entry that it may have lost.
    #[track_caller]
    fn check_corrupt(&self, disk: &MemDisk) -> Recovered {
        let recovered = recover(disk).unwrap();
        assert!(recovered.damage.is_some(), "{:?}", recovered.torn);

        let floor = recovered.hard_state.floor.map_or(0, |floor| floor.index.0);
        assert!(floor.max(last_index(&recovered)) >= self.log.last_index);
        recovered
    }
}

fn last_index(recovered: &Recovered) -> u64 {
    recovered.entries.last().map_or(recovered.base, |last| last.position).index.0
}

#[test]
fn the_log_ends_where_the_old_segment_shows() {
    for reused in on_both_disks() {
        let recovered = recover(&reused.changed(|_| ())).unwrap();
        assert_eq!((last_index(&recovered), recovered.torn, recovered.damage), (reused.log.last_index, None, None));

        let mut reader = LogReader::new(reused.log.disk.clone(), reused.log.storage.identity());
        for index in recovered.base.index.0 + 1..=reused.log.last_index {
            assert_eq!(reader.read(at(index, 1), LogIndex(index), 1).unwrap(), [same(index)]);
        }
    }
}

#[test]
fn any_sectors_of_the_last_batch_may_be_missing_even_if_their_old_bytes_are_the_same() {
    for reused in on_both_disks() {
        let start = reused.bounds[2];
        let second = start + SECTOR..start + SECTOR + TAG_AT;
        assert_eq!(reused.image[second.clone()], reused.old[second]);

        for lost in 1..1 << BATCH_SECTORS {
            let disk = reused.changed(|image| {
                for sector in (0..BATCH_SECTORS).filter(|sector| lost >> sector & 1 == 1) {
                    reused.revert(image, start + sector * SECTOR..start + (sector + 1) * SECTOR);
                }
            });

            let recovered = recover(&disk).unwrap();
            assert_eq!((last_index(&recovered), &recovered.damage), (reused.log.last_index - 1, &None), "{lost:b}");
            assert_eq!(recovered.torn.is_some(), lost != (1 << BATCH_SECTORS) - 1, "{lost:b}");
            assert_eq!(recover(&disk).unwrap().torn, None, "a torn tail is cut once");
        }
    }
}

#[test]
fn a_batch_is_whole_without_the_rest_of_its_block() {
    let [_, reused] = on_both_disks();
    let disk = reused.changed(|image| reused.revert(image, reused.batch(2).end..reused.bounds[3]));

    let recovered = recover(&disk).unwrap();
    assert_eq!((last_index(&recovered), recovered.damage), (reused.log.last_index, None));
}

#[test]
fn any_flipped_bit_of_the_last_batch_is_corruption() {
    for reused in on_both_disks() {
        let batch = reused.batch(2);
        let tags = batch.clone().filter(|at| at % SECTOR >= TAG_AT);

        for at in batch.step_by(8 * stride()).chain(tags) {
            reused.check_corrupt(&reused.changed(|image| image[at] ^= 1 << (at % 8)));
        }
    }
}

#[test]
fn zeros_and_misplaced_old_sectors_in_the_last_batch_are_corruption() {
    for reused in on_both_disks() {
        let other_file = reused.log.disk.contents(&reused.log.segments()[0]).unwrap();

        for at in reused.batch(2).step_by(SECTOR) {
            for wrong in [&[0; SECTOR][..], &other_file[at..][..SECTOR], &reused.old[at + SECTOR..][..SECTOR]] {
                reused.check_corrupt(&reused.changed(|image| image[at..][..SECTOR].copy_from_slice(wrong)));
            }
        }
    }
}

#[test]
fn a_lost_write_before_the_last_batch_is_corruption() {
    for reused in on_both_disks() {
        let sectors = reused.batch(1).step_by(SECTOR).map(|at| at..at + SECTOR);

        for lost in sectors.chain([reused.batch(0), reused.batch(1), 0..reused.bounds[2]]) {
            reused.check_corrupt(&reused.changed(|image| reused.revert(image, lost)));
        }
    }
}

#[test]
fn a_truncated_file_never_looks_complete() {
    for reused in on_both_disks() {
        for size in (0..reused.bounds[3] + SECTOR).step_by(SECTOR / 2) {
            reused.check_corrupt(&reused.changed(|image| image.truncate(size)));
        }
    }
}

#[test]
fn a_corrupt_header_loses_no_entry() {
    for reused in on_both_disks() {
        let flipped = reused.changed(|image| image[41] ^= 1);
        let lost = reused.changed(|image| reused.revert(image, 0..SECTOR));

        for disk in [flipped, lost] {
            let recovered = reused.check_corrupt(&disk);
            assert_eq!((last_index(&recovered), recovered.hard_state.floor), (reused.log.last_index, None));
        }
    }
}

#[test]
fn old_batches_never_pass_for_those_of_a_segment_without_a_header() {
    for disk in [MemDisk::new(), MemDisk::with_blocks()] {
        let mut log = Reusing::new(disk, SEGMENT_BYTES);
        log.last_index = 1;
        append(&mut log.storage, &[command(1, 1, b"small enough for one sector")]);
        log.begin_segments(1);
        log.compact();
        let old = log.disk.contents(&log.retired()[0]).unwrap();

        // All writes to the reused file are lost.
        log.begin_segments(1);
        log.disk.set_contents(&log.active(), old);
        log.disk.remove_durably(&log.segments()[0]);

        let recovered = recover(&log.disk).unwrap();
        assert!(recovered.hard_state.floor >= Some(at(log.last_index, 1)));
        assert_eq!(recovered.remains.concat(), []);
    }
}

#[test]
fn a_flipped_bit_after_the_end_of_the_log_loses_nothing() {
    for reused in on_both_disks() {
        for at in [0, 41, TAG_AT, TAG_AT + 7, SECTOR + TAG_AT] {
            let recovered = recover(&reused.changed(|image| image[reused.bounds[3] + at] ^= 1)).unwrap();
            assert_eq!((last_index(&recovered), recovered.hard_state.floor), (reused.log.last_index, None), "{at}");
        }
    }
}

#[test]
fn damage_that_a_reused_file_brings_along_is_harmless() {
    for (disk, byte) in [(MemDisk::new(), 0), (MemDisk::with_blocks(), 0x5a)] {
        let mut log = Reusing::new(disk, 6 << 20);
        log.append();
        log.append_large_until(3);
        log.compact();

        let spare = &log.retired()[0];
        let mut damaged = log.disk.contents(spare).unwrap();
        damaged[SECTOR..].fill(byte);
        log.disk.set_contents(spare, damaged);

        log.append_large_until(2);
        log.storage.mark_idle().unwrap();
        assert!(log.image().ends_with(&[byte; SECTOR]));

        let recovered = recover(&log.disk).unwrap();
        assert_eq!((last_index(&recovered), recovered.damage, recovered.torn), (log.last_index, None, None));
    }
}

#[test]
fn a_later_batch_counts_even_if_its_tags_are_corrupt() {
    for reused in on_both_disks() {
        reused.check_corrupt(&reused.changed(|image| {
            reused.revert(image, reused.batch(1));
            reused.batch(2).step_by(SECTOR).for_each(|at| image[at + TAG_AT] ^= 0xff);
        }));
    }
}

#[test]
fn other_bytes_after_a_torn_batch_are_corruption() {
    for reused in on_both_disks() {
        reused.check_corrupt(&reused.changed(|image| {
            reused.revert(image, reused.bounds[1] + SECTOR..reused.bounds[1] + 2 * SECTOR);
            image[reused.batch(2)].fill(0x5a);
        }));
    }
}

#[test]
fn a_start_rewrites_only_as_far_as_a_torn_batch_reaches() {
    let mut log = Reusing::new(MemDisk::new(), 6 << 20);
    for count in [3, 2] {
        log.append_large_until(count);
        log.compact();
    }
    let before = log.image();
    let reach = SECTOR + ((1 << 20) + MAX_BATCH_BYTES) / TAG_AT * SECTOR + 4 * SECTOR;
    assert!(before[reach..].contains(&7), "the old segment is longer");

    let mut log = Reusing::new(log.disk, 6 << 20);
    assert!(log.image()[reach..] == before[reach..]);
    assert!(!log.image()[reach - 8 * SECTOR..][..TAG_AT].contains(&7));

    log.append_large_until(2);
    assert_eq!(recover(&log.disk).unwrap().entries.last(), Some(&large(log.last_index)));
}

#[test]
fn tags_begin_with_a_new_segment_at_their_level_whenever_the_power_fails() {
    let versions = |disk: &MemDisk| -> Vec<u8> {
        (1..).map_while(|number| Some(disk.contents(&format!("log-{number:020}"))?[8])).collect()
    };

    for (calls, keeps) in (0..).flat_map(|calls| [(calls, false), (calls, true)]) {
        let disk = MemDisk::new();
        let (mut storage, _) = Storage::open(disk.clone(), small_segments(1, SEGMENT_BYTES)).unwrap();
        storage.reuse_segments_from(1);
        append(&mut storage, &[same(1)]);
        assert_eq!(versions(&disk), [1]);

        raise_feature_level(&mut storage);
        disk.fail_after(calls);
        let is_durable = storage.append(&[write(2, &[same(2)])]).is_ok();
        disk.heal();
        disk.crash(|_, versions| if keeps { versions } else { 0 });

        let recovered = recover(&disk).unwrap();
        assert_eq!(recovered.damage, None);
        assert!(recovered.entries == [same(1), same(2)] || (!is_durable && recovered.entries == [same(1)]));
        if is_durable {
            assert_eq!(versions(&disk), [1, 3]);
            return;
        }
    }
}
