//! The index against the standard library's map.

use std::collections::BTreeMap;

use super::*;
use crate::store::block::Record;
use crate::store::version::Version;

/// Each key's row is its number.
const KEYS: u32 = 1 << 14;

type Model = BTreeMap<Vec<u8>, Entry>;

fn name(number: u32) -> Vec<u8> {
    // Some are too long to be stored inline.
    format!("{number:06}{}", if number.is_multiple_of(5) { "-of-more-than-twenty-two-bytes" } else { "" }).into_bytes()
}

fn rows() -> Vec<Block> {
    let block = |row| Record::unlinked(&name(row), Version::tombstone(Revision(0))).to_block(&mut Vec::new());
    (0..KEYS).map(block).collect()
}

fn leaves(node: &Node) -> usize {
    match node {
        Node::Leaf(_) => 1,
        Node::Inner(children) => children.iter().map(|child| leaves(&child.node)).sum(),
    }
}

type Filter<'a> = &'a dyn Fn(&Entry) -> bool;

fn check(index: &Index, rows: &[Block], model: &Model, recent: Revision) {
    assert!(model.iter().all(|(key, entry)| index.find(rows, key) == Some(entry.row)));
    let borders: Vec<_> = [0, 5, 777, 8_191, 16_000, 99_999].map(name).into();
    let starts = borders.iter().flat_map(|key| [Bound::Included(&**key), Bound::Excluded(&**key)]);
    let filters: [(Wanted, Filter<'_>); 3] = [
        (Wanted::ExistingSince(Revision(0)), &|_| true),
        (Wanted::ExistingSince(recent), &|entry| entry.exists || entry.since > recent),
        (Wanted::NewerThan(recent), &|entry| entry.since > recent),
    ];
    for (start, (wanted, is_wanted)) in starts.chain([Bound::Unbounded]).flat_map(|start| filters.map(|of| (start, of)))
    {
        let found = |direction| index.iter(rows, start, direction, wanted);
        let expected = |range| model.range::<[u8], _>(range).map(|(_, entry)| *entry).filter(is_wanted);
        assert!(found(Direction::Ascending).eq(expected((start, Bound::Unbounded))), "up from {start:?}");
        assert!(found(Direction::Descending).eq(expected((Bound::Unbounded, start)).rev()), "down from {start:?}");
    }
    for (from, to) in borders.iter().flat_map(|from| borders.iter().map(Some).chain([None]).map(move |to| (from, to))) {
        let expected =
            model.iter().filter(|(key, entry)| entry.exists && *key >= from && to.is_none_or(|to| *key < to));
        assert_eq!(index.count(rows, from, to.map(|to| &**to)), expected.count());
    }
}

#[test]
fn keys_are_found_listed_and_counted_while_the_tree_grows_and_shrinks() {
    const STEPS: u32 = 60_000;
    let orders: [fn(u32) -> u32; 3] =
        [|step| step.wrapping_mul(0x9E37_79B9) >> 18, |step| step % 16_000, |step| 16_000 - step % 16_000];
    let rows = rows();
    for order in orders {
        let (mut index, mut model) = (Index::from_sorted(&rows, std::iter::empty()), Model::new());
        for step in 1..=STEPS {
            let (row, key) = (order(step), name(order(step)));
            let entry = Entry { row, exists: !step.is_multiple_of(3) && row / 500 != 3, since: Revision(step.into()) };
            // First most keys are inserted, then nearly all are removed.
            if step.is_multiple_of(97) == (step < STEPS / 2) {
                model.remove(&key).into_iter().for_each(|_| index.remove(&rows, &key));
            } else if model.insert(key.clone(), entry).is_some() {
                index.update(&rows, &key, |_| entry);
            } else {
                index.insert(&rows, entry);
            }
            let recent = Revision(step.saturating_sub(100).into());
            if step.is_multiple_of(STEPS / 6) {
                check(&index, &rows, &model, recent);
            }
            if step == STEPS / 2 {
                check(&Index::from_sorted(&rows, model.values().copied()), &rows, &model, recent);
            }
        }
        assert!(leaves(&index.0) <= 1 + model.len() / 8, "leaves that have lost most keys are merged");
    }
}

#[test]
fn keys_in_ascending_order_fill_their_leaves() {
    let rows = rows();
    let mut index = Index::from_sorted(&rows, std::iter::empty());
    (0..10_000).for_each(|row| index.insert(&rows, Entry { row, exists: true, since: Revision(1) }));
    assert!(leaves(&index.0) <= 10_000 / (MAX_WIDTH / 8 * 7) + 1);
    (0..10_000).for_each(|row| index.remove(&rows, &name(row)));
    assert_eq!((index.existing(), index.0.width()), (0, 0));
}
