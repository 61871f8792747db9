//! The log file is truncated at each offset, as by an incomplete copy or a failing file system.
//!
//! A crash never does this, since batches only overwrite durable filler, of which a sector always follows the last one.
//! So if a part of a batch or that sector is missing, the log is corrupt. If only later filler is missing, its write
//! was interrupted.

use crate::helpers::{FIRST_SEGMENT, SECTOR, check_accepts_entries, corruption, recover, three_batches};
use crate::share::stride;

#[test]
fn a_truncated_file_never_loses_entries_silently() {
    let log = three_batches();
    let needed = log.bounds[3] + SECTOR;
    for size in (0..=log.image.len()).step_by(stride()) {
        let disk = log.with_image(&log.image[..size]);
        if size < needed {
            let (path, offset) = corruption(&disk);
            assert_eq!(path, format!("memory/{FIRST_SEGMENT}"), "cut at {size}");
            assert!(offset <= size as u64, "cut at {size}, reported at {offset}");
        } else {
            let recovered = recover(&disk).unwrap();
            assert_eq!(recovered.entries, log.entries, "cut at {size}");
            assert_eq!(recovered.torn, None, "cut at {size}");
        }
    }
}

#[test]
fn truncated_filler_is_rewritten() {
    let log = three_batches();
    for size in [log.bounds[3] + SECTOR, log.bounds[3] + SECTOR + 1, log.image.len() - 1] {
        let disk = log.with_image(&log.image[..size]);
        check_accepts_entries(&disk, &log.entries);
    }
}

/// The power fails while filler is appended: the file has a part of its new size, some of the new sectors are zeros,
/// and one is incomplete.
#[test]
fn an_interrupted_step_of_filler_is_rewritten() {
    let log = three_batches();
    let first_new = log.bounds[3] / SECTOR + 1;
    for written in 0..1_usize << 4 {
        let mut image = log.image[..(first_new + 4) * SECTOR].to_vec();
        for sector in (0..4).filter(|at| written >> at & 1 == 0) {
            image[(first_new + sector) * SECTOR..(first_new + sector + 1) * SECTOR].fill(0);
        }
        image.resize(image.len() + written * 7, 0);
        let disk = log.with_image(&image);
        let recovered = recover(&disk).unwrap();
        assert_eq!(recovered.entries, log.entries, "written {written:b}");
        assert_eq!(recovered.torn, None, "written {written:b}");
        check_accepts_entries(&disk, &log.entries);
    }
}
