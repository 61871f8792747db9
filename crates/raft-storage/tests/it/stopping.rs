//! A server that stops cuts the compacted data off its last segment, and the power may fail meanwhile.

use raft_storage::{MemDisk, Unsynced};

use crate::helpers::{append, command, recover};
use crate::reusing::{Reusing, SEGMENT_BYTES, same};

const SECRET: &[u8] = b"a deleted password";

fn has_secret(log: &Reusing) -> bool {
    log.image().windows(SECRET.len()).any(|bytes| bytes == SECRET)
}

fn append_secret(log: &mut Reusing) {
    log.last_index += 1;
    append(&mut log.storage, &[command(1, log.last_index, SECRET)]);
}

/// A log that has just begun to reuse a file full of secrets.
fn over_secrets(disk: MemDisk) -> Reusing {
    let mut log = Reusing::new(disk, SEGMENT_BYTES);
    log.append();
    log.compact();
    while log.segments().len() == 1 {
        append_secret(&mut log);
    }

    log.compact();
    log.begin_segments(1);
    assert!(has_secret(&log));
    log
}

/// Checks that a start finds the whole log, and continues it.
#[track_caller]
fn check_continues(Reusing { disk, last_index, .. }: Reusing) {
    let recovered = recover(&disk.copy()).unwrap();
    assert_eq!((recovered.damage, recovered.entries.last()), (None, Some(&same(last_index))));

    let mut log = Reusing::new(disk, SEGMENT_BYTES);
    log.begin_segments(1);
    let recovered = recover(&log.disk.copy_after_crash()).unwrap();
    assert_eq!((recovered.damage, recovered.entries.last()), (None, Some(&same(log.last_index))));
}

#[test]
fn a_stop_leaves_no_compacted_data_in_the_last_segment() {
    for disk in [MemDisk::new(), MemDisk::with_blocks()] {
        let mut log = over_secrets(disk);
        let size_bytes = log.image().len();

        log.storage.mark_idle().unwrap();
        assert!(has_secret(&log), "a running server frees no blocks");

        log.storage.mark_stopped().unwrap();
        log.disk.crash(|_, _| 0);
        assert!(!has_secret(&log) && log.image().len() < size_bytes);
        check_continues(log);
    }
}

#[test]
fn the_power_may_fail_at_each_step_of_a_stop() {
    for new_disk in [MemDisk::new, MemDisk::with_blocks] {
        for (calls, kept) in (0..).flat_map(|calls| (0..8).map(move |kept| (calls, kept))) {
            let mut log = over_secrets(new_disk());
            log.disk.fail_after(calls);
            let stopped = log.storage.mark_stopped();
            log.disk.heal();

            // The size, the even sectors and the odd ones each reach the disk or do not.
            log.disk.crash(|unsynced, versions| {
                let kind = match unsynced {
                    Unsynced::Sector { sector, .. } => sector % 2,
                    Unsynced::Name { .. } | Unsynced::Size { .. } => 2,
                };
                if kept >> kind & 1 == 1 { versions } else { 0 }
            });

            check_continues(log);
            if stopped.is_ok() {
                break;
            }
        }
    }
}

#[test]
fn the_next_stop_cuts_what_a_crash_has_left() {
    let segment_bytes = 8 << 20;
    let mut log = Reusing::new(MemDisk::new(), segment_bytes);
    log.append();
    log.compact();
    log.append_large_until(2);
    log.compact();
    log.append_large_until(2);

    let mut log = Reusing::new(log.disk.copy_after_crash(), segment_bytes);
    log.append();
    assert!(log.image().len() > 6 << 20);

    log.storage.mark_stopped().unwrap();
    assert!(log.image().len() < 2 << 20);
    assert_eq!(recover(&log.disk).unwrap().entries.last(), Some(&same(log.last_index)));
}

#[test]
fn a_new_file_keeps_its_filler() {
    let mut log = Reusing::new(MemDisk::new(), SEGMENT_BYTES);
    log.append();

    log.storage.mark_stopped().unwrap();
    assert_eq!(log.image().len() as u64, SEGMENT_BYTES);
}
