//! A file takes memory as long as it can be read, and no longer.

use super::*;

fn disk_with(names: &[&str]) -> MemDisk {
    let disk = MemDisk::new();
    names.iter().for_each(|name| disk.set_contents(name, name.as_bytes().to_vec()));
    disk
}

#[test]
fn removed_and_replaced_files_are_freed() {
    let mut disk = disk_with(&["a", "b", "c", "d"]);
    disk.remove("a").unwrap();
    disk.rename("b", "c").unwrap();
    disk.create("d").unwrap();
    disk.sync_directory().unwrap();
    assert_eq!(disk.lock().files.len(), 2);
    assert_eq!(disk.contents("c").unwrap(), b"b");
}

#[test]
fn a_removed_file_is_kept_while_it_is_open() {
    let mut disk = disk_with(&["a"]);
    let file = disk.open("a").unwrap().unwrap();
    disk.remove("a").unwrap();
    disk.sync_directory().unwrap();
    assert_eq!(file.len().unwrap(), 1);

    drop(file);
    disk.sync_directory().unwrap();
    assert!(disk.lock().files.is_empty());
}

#[test]
fn a_file_that_a_crash_brings_back_is_kept() {
    let mut disk = disk_with(&["a"]);
    disk.remove("a").unwrap();
    disk.crash(|_, _| 0);
    disk.sync_directory().unwrap();
    assert_eq!(disk.contents("a").unwrap(), b"a");
}
