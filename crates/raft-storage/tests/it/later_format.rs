//! A tool meets a directory that a later release has written.

use raft_storage::internal::stream_log;
use raft_storage::{MemDisk, read_log, survey, verify};

use crate::helpers::raise_feature_level;
use crate::reusing::{Reusing, SEGMENT_BYTES};

const SNAPSHOT: &str = "snapshot-00000000000000000001-00000000000000000001";

/// Gives a file the version 9, with a valid checksum.
fn raise_version(disk: &MemDisk, name: &str) {
    let mut bytes = disk.contents(name).unwrap();
    let checksum_at = bytes.len().min(512) - 4;

    bytes[8] = 9;
    let checksum = crc32c::crc32c(&bytes[..checksum_at]);
    bytes[checksum_at..checksum_at + 4].copy_from_slice(&checksum.to_le_bytes());
    disk.set_contents(name, bytes);
}

#[track_caller]
fn check_refused(disk: &MemDisk, name: &str) {
    let results = [
        read_log(disk.clone()).map(drop),
        stream_log(disk.clone()).map(drop),
        survey(disk.clone()).map(drop),
        verify(disk.clone(), &mut |_| ()).map(drop),
    ];
    for result in results {
        let message = result.expect_err(name).to_string();
        assert!(message.starts_with(&format!("memory/{name} has format version 9,")), "{message}");
    }
}

#[test]
fn every_reader_refuses_any_file_of_a_later_format_even_beside_corruption() {
    let mut log = Reusing::new(MemDisk::new(), SEGMENT_BYTES);
    raise_feature_level(&mut log.storage);
    log.append();
    log.take_snapshot();
    log.begin_segments(2);

    let segments = log.segments();
    let others = ["identity", "identity.copy", "formation", "hard-state", SNAPSHOT];
    for name in segments[1..].iter().map(String::as_str).chain(others) {
        let later = log.disk.copy();
        raise_version(&later, name);
        check_refused(&later, name);

        later.set_contents(&segments[0], vec![1; 4096]);
        check_refused(&later, name);
    }
}
