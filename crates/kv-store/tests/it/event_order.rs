//! The order in which a revision wrote its keys: every replica has it, also from a snapshot, and no backup does.

use kv_store::protocol::ANY_SIZE_LEVEL;
use kv_store::protocol::{EVENT_ORDER_LEVEL, preface_bytes};
use kv_store::{Damage, KvStore, Limits, Revision, SnapshotError};
use xxhash_rust::xxh3::xxh3_128;

use crate::ops::{all_of, put, restored};
use crate::support::{Shop, restore, snapshot};

/// The preface of [`shop`] without its checksum: revision 2, its first, wrote the third of its keys, and then the first two.
const PREFACE: [u8; 37] = [
    0x81, 28, 0, 0, 0, 0, 0, 0, 0, // size
    2, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, // revision, runs
    2, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, // 2..3, 0..2
];
const CHECKSUM_BYTES: usize = 16;

fn shop(level: u32) -> Shop {
    let mut shop = Shop::new();
    shop.store.raise_feature_level(level);
    write(&mut shop, "cab");
    write(&mut shop, "abc");
    shop
}

fn write(shop: &mut Shop, keys: &str) {
    shop.op(all_of(keys.chars().map(|key| put(&key.to_string(), "1")))).unwrap();
}

fn restore_whole(bytes: &[u8]) -> Result<KvStore, SnapshotError> {
    restore(Limits::default(), [bytes])
}

#[test]
fn a_restored_store_knows_the_order_however_its_snapshot_is_split() {
    let mut shop = shop(EVENT_ORDER_LEVEL);
    ["ba", "dbca", "zy"].into_iter().for_each(|keys| write(&mut shop, keys));
    let whole = snapshot(&shop.store);

    let mut cursor = shop.store.begin_snapshot();
    let mut pieces = Vec::new();
    while let Some(piece) = shop.store.snapshot_chunk(&mut cursor, 1) {
        pieces.extend(piece);
        // Later revisions are not in it.
        write(&mut shop, "yx");
    }
    assert_eq!(pieces, whole);

    let twin = restore(Limits::default(), whole.chunks(1)).unwrap();
    for revision in (2..=6).map(Revision) {
        assert_eq!(twin.order_written(revision), shop.store.order_written(revision));
    }
    assert_ne!(twin.order_written(Revision(2)), twin.order_written(Revision(3)));
}

#[test]
fn without_its_preface_a_snapshot_is_what_earlier_releases_read() {
    let (earlier, now) = (snapshot(&shop(ANY_SIZE_LEVEL).store), snapshot(&shop(EVENT_ORDER_LEVEL).store));
    assert_eq!(now, [&PREFACE[..], &xxh3_128(&PREFACE).to_le_bytes(), &earlier].concat());
    assert_eq!([preface_bytes(&earlier), preface_bytes(&now)], [0, (PREFACE.len() + CHECKSUM_BYTES) as u64]);
}

/// Replicas that have applied those revisions and replicas that have not must write the same snapshot.
#[test]
fn orders_from_before_the_level_rose_are_in_no_snapshot() {
    let mut shop = shop(ANY_SIZE_LEVEL);
    let mut twin = shop.clone();
    twin.store = restored(&shop.store);
    for shop in [&mut shop, &mut twin] {
        shop.store.raise_feature_level(EVENT_ORDER_LEVEL);
        write(shop, "ba");
    }
    assert!(preface_bytes(&snapshot(&shop.store)) > 0);
    assert_eq!(snapshot(&shop.store), snapshot(&twin.store));
}

#[test]
fn a_damaged_preface_is_refused_even_with_a_matching_checksum() {
    let sound = snapshot(&shop(EVENT_ORDER_LEVEL).store);
    let rest = &sound[PREFACE.len() + CHECKSUM_BYTES..];
    for place in 0..PREFACE.len() + CHECKSUM_BYTES {
        let mut flipped = sound.clone();
        flipped[place] ^= 4;
        assert!(restore_whole(&flipped).is_err(), "byte {place}");
    }
    for place in 9..PREFACE.len() {
        let mut preface = PREFACE;
        preface[place] ^= 4;
        let refused = restore_whole(&[&preface[..], &xxh3_128(&preface).to_le_bytes(), rest].concat()).unwrap_err();
        assert!(matches!(refused, SnapshotError::Damaged { what: Damage::EventOrders, .. }), "byte {place}: {refused}");
    }
}
