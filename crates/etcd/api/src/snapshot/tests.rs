//! The end-to-end tests exchange files with a real etcd.

#![allow(clippy::unwrap_used, clippy::indexing_slicing)]

use ring::digest::{SHA256, digest};

use super::*;
use crate::KeyValue;

fn item(number: i64, value_bytes: usize) -> KeyValue {
    let (key, mod_revision) = (format!("key-{number}").into(), 2 + number / 3);
    KeyValue {
        key,
        create_revision: 2,
        mod_revision,
        version: 1,
        value: vec![7; value_bytes].into(),
        lease: number % 2,
    }
}

fn file(items: &[KeyValue], contents: &Contents) -> Vec<u8> {
    let (mut writer, mut file, mut announced) = (SnapshotWriter::new(tempfile::tempfile().unwrap()), Vec::new(), 0);
    items.iter().for_each(|item| writer.put(item).unwrap());
    let checksum = writer.finish(contents, |size_bytes| {
        announced = size_bytes;
        &mut file
    });
    let checksum = checksum.unwrap();
    assert_eq!(file.len() as u64, announced);
    [file, checksum].concat()
}

fn read(file: &Vec<u8>) -> Result<(Vec<KeyValue>, Contents), String> {
    let (snapshot, mut items) = (Snapshot::open(file).map_err(|error| error.to_string())?, Vec::new());
    let collect = |item| {
        items.push(item);
        Ok(())
    };
    snapshot.for_each_key(collect).map_err(|error| error.to_string())?;
    Ok((items, snapshot.contents().clone()))
}

fn sealed(database: &[u8]) -> Vec<u8> {
    [database, digest(&SHA256, database).as_ref()].concat()
}

#[test]
fn what_is_written_is_read_with_trees_of_every_depth() {
    let contents = Contents {
        revision: 1 << 40,
        leases: vec![Lease { id: 1, ttl: 5, milliseconds: vec![4_500, 20], ..Lease::default() }],
        is_auth_enabled: true,
        users: vec![User { name: "root".to_owned(), roles: vec!["root".to_owned()], ..User::default() }],
        roles: vec![Role { name: "root".to_owned(), permissions: Vec::new() }],
    };
    for (count, value_bytes) in [(0, 0), (1, 0), (2, 9_000), (3, 1 << 20), (245, 3_000), (247, 3_000), (20_000, 300)] {
        let items: Vec<KeyValue> = (0..count).map(|number| item(number, value_bytes)).collect();
        let mut shuffled = items.clone();
        shuffled.sort_by_key(|item| -item.mod_revision);
        assert!(read(&file(&shuffled, &contents)) == Ok((items, contents.clone())), "{count} of {value_bytes} bytes");
    }
}

#[test]
fn blocks_of_redis_data_come_back_in_order() {
    let blocks = Vec::from_iter((0..600).map(|number| vec![number as u8; 1 + number * 37]));
    let mut writer = SnapshotWriter::new(tempfile::tempfile().unwrap());
    for block in &blocks {
        writer.put_redis_block(block).unwrap();
    }
    writer.put(&item(1, 5)).unwrap();
    let mut file = Vec::new();
    let checksum = writer.finish(&Contents { revision: 2, ..Contents::default() }, |_| &mut file).unwrap();
    file.extend(checksum);

    let mut found = Vec::new();
    let collect = |block: &[u8]| {
        found.push(block.to_vec());
        Ok(())
    };
    Snapshot::open(&file).unwrap().for_each_redis_block(collect).unwrap();
    assert!(found == blocks);
    assert_eq!(read(&file).unwrap().0, [item(1, 5)]);
}

#[test]
fn a_damaged_or_foreign_file_is_refused_with_the_reason() {
    let sound = file(&[item(1, 1), item(2, 1)], &Contents { revision: 2, ..Contents::default() });
    let database = &sound[..sound.len() - 32];
    let mut flipped = sound.clone();
    flipped[20_000] ^= 1;
    let mut foreign = Vec::new();
    bolt::write(&[("blocks", &Vec::new())], &mut foreign).unwrap();
    for (file, reason) in [
        (Vec::new(), "no checksum"),
        (database.to_vec(), "no checksum"),
        (flipped, "checksum is not that of its bytes"),
        (sealed(&[]), "first page is damaged"),
        (sealed(&database[..8_192]), "ends before its last page"),
        (sealed(&foreign), "another program than etcd"),
    ] {
        assert!(read(&file).is_err_and(|error| error.contains(reason)), "{reason}");
    }
}

#[test]
fn a_branch_that_leads_to_itself_is_refused() {
    let items: Vec<KeyValue> = (0..9).map(|number| item(number, 3_000)).collect();
    let mut file = file(&items, &Contents { revision: 4, ..Contents::default() });
    file.truncate(file.len() - 32);
    let is_branch = |(number, page): &(usize, &mut [u8])| page[..10] == [&number.to_le_bytes()[..], &[1, 0]].concat();
    let (_, branch) = file.chunks_mut(4_096).enumerate().find(is_branch).unwrap();
    branch.copy_within(..8, 24);
    assert_eq!(read(&sealed(&file)), Err("a page of its database is damaged".to_owned()));
}
