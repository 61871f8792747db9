//! The index against the standard library's map.

use std::collections::BTreeMap;

use super::*;

/// For each key, the revision that inserted it, which is also its value.
type Model = BTreeMap<Vec<u8>, u64>;

fn name(number: u64) -> Vec<u8> {
    // Some are too long to be stored inline.
    format!("{number:06}{}", if number.is_multiple_of(5) { "-of-more-than-twenty-two-bytes" } else { "" }).into_bytes()
}

fn entry(key: &[u8], revision: u64) -> Entry<u64> {
    Entry { key: key.into(), since: Revision(revision), value: revision }
}

fn leaves(node: &Node<u64>) -> usize {
    match node {
        Node::Leaf(_) => 1,
        Node::Inner(children) => children.iter().map(|child| leaves(&child.node)).sum(),
    }
}

fn check(index: &Index<u64>, model: &Model, revision: u64) {
    assert_eq!(index.len, model.len());
    assert!(model.iter().all(|(key, value)| index.get(key).is_some_and(|entry| entry.value == *value)));
    let borders: Vec<_> = [0, 5, 777, 8_191, 16_000, 99_999].map(name).into();
    let starts = borders.iter().flat_map(|key| [Bound::Included(&**key), Bound::Excluded(&**key)]);
    for (start, after) in starts.chain([Bound::Unbounded]).flat_map(|start| [(start, 0), (start, revision - 100)]) {
        let found = |direction| {
            index.iter(start, direction).newer_than(Revision(after)).map(|entry| (entry.key.bytes(), entry.value))
        };
        let expected = |range| {
            model.range::<[u8], _>(range).filter(|(_, since)| **since > after).map(|(key, value)| (&**key, *value))
        };
        assert!(found(Direction::Ascending).eq(expected((start, Bound::Unbounded))), "up from {start:?}");
        assert!(found(Direction::Descending).eq(expected((Bound::Unbounded, start)).rev()), "down from {start:?}");
    }
    for (from, to) in borders.iter().flat_map(|from| borders.iter().map(Some).chain([None]).map(move |to| (from, to))) {
        let expected = model.keys().filter(|key| *key >= from && to.is_none_or(|to| *key < to)).count();
        assert_eq!(index.count(from, to.map(|to| &**to)), expected);
    }
}

#[test]
fn keys_are_found_listed_and_counted_while_the_tree_grows_and_shrinks() {
    const STEPS: u64 = 60_000;
    let orders: [fn(u64) -> u64; 3] =
        [|step| step.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 50, |step| step % 16_000, |step| 16_000 - step % 16_000];
    for order in orders {
        let (mut index, mut model) = (Index::default(), Model::new());
        for step in 1..=STEPS {
            let key = name(order(step));
            // First most keys are inserted, then nearly all are removed.
            if step.is_multiple_of(97) == (step < STEPS / 2) {
                assert_eq!(index.remove(&Key::from(&*key)).map(|entry| entry.value), model.remove(&key));
            } else {
                model.entry(key).or_insert_with_key(|key| {
                    index.insert(entry(key, step));
                    step
                });
            }
            if step.is_multiple_of(STEPS / 6) {
                check(&index, &model, step);
            }
            if step == STEPS / 2 {
                check(&Index::from_sorted(model.iter().map(|(key, since)| entry(key, *since))), &model, step);
            }
        }
        assert!(leaves(&index.root) <= 1 + index.len / 8, "leaves that have lost most keys are merged");
    }
}

#[test]
fn keys_in_ascending_order_fill_their_leaves() {
    let mut index = Index::default();
    (0..10_000).for_each(|number| index.insert(entry(&name(number), 1)));
    assert!(leaves(&index.root) <= 10_000 / (MAX_WIDTH / 8 * 7) + 1);
    (0..10_000).for_each(|number| drop(index.remove(&Key::from(&*name(number)))));
    assert_eq!((index.len, index.root.width()), (0, 0));
}
