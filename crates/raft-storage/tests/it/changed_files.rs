//! Files that change under an open storage are noticed, and those of another server are left alone.

use std::fs;
use std::time::{Duration, SystemTime};

use raft_core::LogPosition;
use raft_storage::internal::{FileCheck, Mark};
use raft_storage::{Disk, FsDisk, MemDisk, Storage, WriteError};

use crate::helpers::{FIRST_SEGMENT, append, options, raise_feature_level, reopen, sized, small_segments, write};

#[test]
fn each_deleted_file_is_noticed_and_can_be_written_again() {
    let entries = [sized(1, 10), sized(2, 10)];

    for file in 0.. {
        let disk = MemDisk::new();
        let (mut storage, _) = reopen(&disk, 1);
        raise_feature_level(&mut storage);
        append(&mut storage, &entries);
        assert_eq!(storage.check_files().unwrap(), FileCheck::Intact);

        let Some(name) = disk.list().unwrap().get(file).cloned() else { return assert!(file >= 6) };
        disk.remove_durably(&name);
        let check = storage.check_files().unwrap();
        if check != FileCheck::Restored(disk.describe(&name)) {
            assert_eq!(check, FileCheck::Lost(disk.describe(&name)));
            storage.rewrite_log(LogPosition::ORIGIN, &entries).unwrap();
        }

        assert_eq!(storage.check_files().unwrap(), FileCheck::Intact);
        let (_, recovered) = reopen(&disk.copy_after_crash(), 2);
        assert_eq!((recovered.entries, recovered.damage), (entries.to_vec(), None), "{name}");
    }
}

#[test]
fn an_old_copy_of_a_segment_is_noticed_although_later_batches_arrive_in_it() {
    let disk = MemDisk::new();
    let (mut storage, _) = reopen(&disk, 1);
    let old = disk.contents(FIRST_SEGMENT).unwrap();
    append(&mut storage, &[sized(1, 10)]);
    storage.check_files().unwrap();

    disk.set_contents(FIRST_SEGMENT, old);
    append(&mut storage, &[sized(2, 10)]);
    assert_eq!(storage.check_files().unwrap(), FileCheck::Lost(disk.describe(FIRST_SEGMENT)));
}

#[test]
fn a_copy_that_is_younger_than_the_last_check_is_noticed() {
    for was_checked in [false, true] {
        let folder = tempfile::tempdir().unwrap();
        let open = || Storage::open(FsDisk::open(folder.path()).unwrap(), options(1)).unwrap().0;
        drop(open());

        // The test may be over before the file system's clock has advanced.
        let identity = fs::File::open(folder.path().join("identity")).unwrap();
        identity.set_modified(SystemTime::UNIX_EPOCH).unwrap();

        let mut storage = open();
        storage.append(&[write(1, &[sized(1, 10)])]).unwrap();
        if was_checked {
            assert_eq!(storage.check_files().unwrap(), FileCheck::Intact);
        }

        let paths = fs::read_dir(folder.path()).unwrap().map(|entry| entry.unwrap().path());
        let copies: Vec<_> = paths.map(|path| (fs::read(&path).unwrap(), path)).collect();
        storage.append(&[write(2, &[sized(2, 10)])]).unwrap();
        for (contents, path) in copies {
            fs::write(path, contents).unwrap();
        }
        storage.append(&[write(3, &[sized(3, 10)])]).unwrap();

        assert!(matches!(storage.check_files(), Ok(FileCheck::Lost(_))), "was checked: {was_checked}");
    }
}

#[test]
fn new_times_and_equal_copies_are_no_loss() {
    let folder = tempfile::tempdir().unwrap();
    let (mut storage, _) = Storage::open(FsDisk::open(folder.path()).unwrap(), small_segments(1, 16 << 10)).unwrap();

    for index in 1..10 {
        storage.append(&[write(index, &[sized(index, 4_000)])]).unwrap();

        for path in fs::read_dir(folder.path()).unwrap().map(|entry| entry.unwrap().path()) {
            fs::write(&path, fs::read(&path).unwrap()).unwrap();
            fs::File::open(path).unwrap().set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(index)).unwrap();
        }
        assert_eq!(storage.check_files().unwrap(), FileCheck::Intact);
    }
}

#[test]
fn an_old_copy_of_a_complete_segment_is_noticed() {
    let folder = tempfile::tempdir().unwrap();
    let (mut storage, _) = Storage::open(FsDisk::open(folder.path()).unwrap(), small_segments(1, 16 << 10)).unwrap();
    let path = folder.path().join(FIRST_SEGMENT);
    let old = fs::read(&path).unwrap();
    for index in 1..10 {
        storage.append(&[write(index, &[sized(index, 4_000)])]).unwrap();
    }
    assert_eq!(storage.check_files().unwrap(), FileCheck::Intact);

    fs::write(&path, old).unwrap();
    fs::File::open(path).unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();
    assert!(matches!(storage.check_files(), Ok(FileCheck::Lost(path)) if path.ends_with(FIRST_SEGMENT)));
}

#[test]
fn a_directory_that_cannot_be_created_again_counts_as_full_until_it_can() {
    let root = tempfile::tempdir().unwrap();
    let parent = root.path().join("volume");
    let (mut storage, _) = Storage::open(FsDisk::open(parent.join("data")).unwrap(), options(1)).unwrap();

    fs::remove_dir_all(&parent).unwrap();
    assert!(matches!(storage.check_files(), Ok(FileCheck::NoDirectory(_))));
    assert!(!storage.recreate_ballast().unwrap());
    assert!(matches!(storage.rewrite_log(LogPosition::ORIGIN, &[]), Err(WriteError::NoSpace { .. })));

    fs::create_dir(&parent).unwrap();
    assert!(storage.recreate_ballast().unwrap());
    assert!(matches!(storage.check_files(), Ok(FileCheck::Lost(_))));
    storage.rewrite_log(LogPosition::ORIGIN, &[]).unwrap();
    assert_eq!(storage.check_files().unwrap(), FileCheck::Intact);
}

#[test]
fn a_complete_segment_or_a_small_file_that_is_truncated_is_noticed() {
    let folder = tempfile::tempdir().unwrap();
    let (mut storage, _) = Storage::open(FsDisk::open(folder.path()).unwrap(), small_segments(1, 16 << 10)).unwrap();
    for index in 1..10 {
        storage.append(&[write(index, &[sized(index, 4_000)])]).unwrap();
        assert_eq!(storage.check_files().unwrap(), FileCheck::Intact);
    }

    fs::write(folder.path().join("identity.copy"), "").unwrap();
    assert!(matches!(storage.check_files(), Ok(FileCheck::Restored(_))));
    assert_eq!(storage.check_files().unwrap(), FileCheck::Intact);

    fs::write(folder.path().join(FIRST_SEGMENT), "").unwrap();
    assert!(matches!(storage.check_files(), Ok(FileCheck::Lost(path)) if path.ends_with(FIRST_SEGMENT)));
}

/// That is also how a copy over all files begins, so the log counts as lost too.
#[test]
fn a_truncated_identity_is_noticed_and_written_again() {
    let folder = tempfile::tempdir().unwrap();
    let (mut storage, _) = Storage::open(FsDisk::open(folder.path()).unwrap(), options(1)).unwrap();
    let path = folder.path().join("identity");
    let contents = fs::read(&path).unwrap();

    fs::write(&path, "").unwrap();
    assert!(matches!(storage.check_files(), Ok(FileCheck::Lost(lost)) if lost.ends_with("identity")));
    assert_eq!(fs::read(&path).unwrap(), contents);

    storage.rewrite_log(LogPosition::ORIGIN, &[]).unwrap();
    assert_eq!(storage.check_files().unwrap(), FileCheck::Intact);
}

#[test]
fn a_server_stops_if_another_has_started_on_its_disk() {
    let disk = MemDisk::new();
    let (mut first, _) = reopen(&disk, 1);
    let (mut second, _) = reopen(&disk, 2);

    assert!(first.check_files().unwrap_err().to_string().contains("another process has started on it"));
    assert_eq!(second.check_files().unwrap(), FileCheck::Intact);
}

#[test]
fn a_directory_that_takes_the_place_of_a_deleted_one_is_not_touched() {
    let parent = tempfile::tempdir().unwrap();
    let path = parent.path().join("data");
    let (mut storage, _) = Storage::open(FsDisk::open(&path).unwrap(), options(1)).unwrap();

    fs::remove_dir_all(&path).unwrap();
    fs::create_dir(&path).unwrap();
    fs::write(path.join("hard-state"), "restored").unwrap();

    assert!(matches!(storage.check_files(), Err(WriteError::Replaced { .. })));
    assert_eq!(fs::read_dir(&path).unwrap().count(), 1);
}

#[test]
fn a_write_that_needs_a_new_file_does_not_wait_for_the_next_check() {
    let parent = tempfile::tempdir().unwrap();
    let path = parent.path().join("data");
    let (mut storage, _) = Storage::open(FsDisk::open(&path).unwrap(), options(1)).unwrap();

    assert_eq!(storage.lost_file(), None);
    fs::remove_dir_all(&path).unwrap();
    assert!(storage.lost_file().is_some());
    storage.rewrite_log(LogPosition::ORIGIN, &[]).unwrap();
    assert!(matches!(storage.check_files(), Ok(FileCheck::Lost(_))));

    fs::rename(&path, parent.path().join("aside")).unwrap();
    fs::create_dir(&path).unwrap();
    assert!(matches!(storage.rewrite_log(LogPosition::ORIGIN, &[]), Err(WriteError::Replaced { .. })));
    assert_eq!(fs::read_dir(&path).unwrap().count(), 0);
}

#[test]
fn a_disk_is_outdated_until_it_has_a_new_id() {
    let disk = MemDisk::new();
    let (mut storage, _) = reopen(&disk, 1);
    raise_feature_level(&mut storage);

    Mark::Outdated.put_on(disk.clone()).unwrap();
    assert_eq!(reopen(&disk.copy_after_crash(), 2).0.mark(), Some(Mark::Outdated));
    let survey = raft_storage::survey(disk.clone()).unwrap();
    assert_eq!((survey.is_whole, survey.may_end), (false, None));
    let damage = || raft_storage::verify(disk.clone(), &mut |_| {}).unwrap().damage;
    assert!(matches!(&damage()[..], [found] if found.what.contains("rolled back")));

    raft_storage::internal::discard_identity(disk.clone()).unwrap();
    assert!(!damage().is_empty());
    let mut disk = disk.copy_after_crash();
    let (renewed, recovered) = reopen(&disk, 3);
    assert_eq!((renewed.mark(), recovered.damage), (None, None));
    assert_ne!(renewed.identity(), storage.identity());

    disk.remove("hard-state").unwrap();
    assert!(reopen(&disk, 4).1.damage.is_some(), "a later loss is a fault");
}

#[test]
fn what_a_disk_gives_up_stays_readable_and_only_an_operator_makes_room_for_more() {
    let folder = tempfile::tempdir().unwrap();
    let disk = FsDisk::open(folder.path()).unwrap();
    let entries = |count| Vec::from_iter((1..=count).map(|index| sized(index, 10)));

    for count in 1..=4 {
        let (mut storage, _) = Storage::open(disk.clone(), options(1)).unwrap();
        raise_feature_level(&mut storage);
        storage.append(&[write(1, &entries(count))]).unwrap();
        raft_storage::internal::discard_identity(disk.clone()).unwrap();
    }

    let refusal = Storage::open(disk.clone(), options(1)).unwrap_err().to_string();
    assert!(refusal.contains("has 3 such folders already"), "{refusal}");
    fs::remove_dir_all(folder.path().join("set-aside-1-1")).unwrap();

    let (storage, recovered) = Storage::open(disk, options(1)).unwrap();
    assert_eq!(recovered.entries, []);
    assert!(recovered.remains.is_empty() && recovered.hard_state.floor.is_none(), "they may be of another history");
    assert_eq!(storage.notices().folders_set_aside(), ["set-aside-2-1", "set-aside-3-1", "set-aside-4-1"]);

    for count in 2..=4 {
        let kept = FsDisk::open_read_only(folder.path().join(format!("set-aside-{count}-1"))).unwrap();
        assert_eq!(raft_storage::read_log(kept).unwrap().entries, entries(count));
    }
}

#[test]
fn the_recorded_commit_belongs_to_one_disk_id() {
    let disk = MemDisk::new();
    let (mut storage, _) = reopen(&disk, 1);
    raise_feature_level(&mut storage);
    let committed = sized(1, 10).position;

    storage.notices().set_committed(committed);
    storage.check_files().unwrap();
    assert_eq!(reopen(&disk, 2).0.notices().committed(), committed);

    raft_storage::internal::discard_identity(disk.clone()).unwrap();
    assert_eq!(reopen(&disk, 3).0.notices().committed(), LogPosition::ORIGIN);
}
