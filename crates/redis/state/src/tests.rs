//! A writer, its node and a follower, against a `BTreeMap`.

mod tools;

use std::collections::BTreeMap;

use bytes::Bytes;
use proptest::collection::vec;
use proptest::prelude::*;

use crate::*;

type Model = BTreeMap<Vec<u8>, Vec<u8>>;

fn contents(tree: &Tree) -> Model {
    tree.pairs(0..usize::MAX).map(|(key, value)| (key.to_vec(), value.to_vec())).collect()
}

/// The writer's node and a follower in a new epoch, and the writer.
fn begin() -> (State, State, Draft) {
    let (mut leader, mut follower) = (State::default(), State::default());
    follower.apply(&Entry::Begin.encode());
    let epoch = leader.apply(&Entry::Begin.encode()).epoch;
    let draft = leader.draft(epoch).unwrap();
    (leader, follower, draft)
}

fn blocks(state: &State, budget_bytes: usize) -> Vec<Vec<u8>> {
    let mut snapshot = Snapshot::of(state);
    std::iter::from_fn(|| snapshot.next_block(budget_bytes)).collect()
}

fn restore(mut restoring: Restoring, blocks: &[Vec<u8>]) -> Result<State, SnapshotError> {
    blocks.iter().try_for_each(|block| restoring.push(block))?;
    restoring.finish()
}

#[derive(Clone, Debug)]
enum Step {
    /// The first key, the distance between keys, their number, and the size of the values.
    Put(u16, u16, u16, usize),
    Delete(u16),
    DeleteRanks(usize, usize),
    Mark,
    RollBack,
    Seal,
}

/// Some keys are long and alike, so that separators are long too.
fn key(number: u16) -> Vec<u8> {
    [&vec![7; if number.is_multiple_of(16) { 800 } else { 0 }][..], &number.to_be_bytes()].concat()
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let (distance, size) =
        (prop_oneof![Just(1), Just(u16::MAX), any::<u16>()], prop_oneof![0..9_usize, 0..1_200_usize]);
    let step = prop_oneof![
        4 => (0..900_u16, distance, 0..400_u16, size).prop_map(|(first, by, count, size)| Step::Put(first, by, count, size)),
        2 => (0..900_u16).prop_map(Step::Delete),
        3 => (0..600_usize, 0..900_usize).prop_map(|(first, count)| Step::DeleteRanks(first, count)),
        1 => Just(Step::Mark),
        1 => Just(Step::RollBack),
        2 => Just(Step::Seal),
    ];
    vec(step, 0..30)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn writer_and_replicas_agree_with_a_map(steps in steps()) {
        let (mut leader, mut follower, mut draft) = begin();
        let (mut model, mut marked, mut clones) = (Model::new(), (draft.mark(), Model::new()), Vec::new());
        for (step, round) in steps.into_iter().chain([Step::Seal]).zip(0..) {
            match step {
                Step::Put(first, distance, count, size) => for index in 0..count {
                    let (key, mut value) = (key(first.wrapping_add(index.wrapping_mul(distance))), vec![0; size]);
                    value.iter_mut().skip(size / 2).take(3).for_each(|byte| *byte = round);
                    assert_eq!(draft.put(&key, &value), model.insert(key, value).is_none());
                },
                Step::Delete(number) => assert_eq!(draft.delete(&key(number)), model.remove(&key(number)).is_some()),
                Step::DeleteRanks(first, count) => {
                    draft.delete_ranks(first..first + count);
                    let mut ranks = 0..;
                    model.retain(|_, _| !(first..first + count).contains(&ranks.next().unwrap()));
                }
                Step::Mark => marked = (draft.mark(), model.clone()),
                Step::RollBack => {
                    draft.roll_back(marked.0);
                    model = marked.1.clone();
                }
                Step::Seal => {
                    for entry in draft.seal() {
                        assert_eq!(leader.apply(&entry), follower.apply(&entry));
                        assert_eq!(leader.hash(), follower.hash());
                    }
                    assert_eq!(contents(follower.tree()), model);
                    follower = restore(Restoring::default(), &blocks(&follower, 5_000)).unwrap();
                    assert_eq!(follower.tree().size_bytes(), leader.tree().size_bytes());
                    marked = (draft.mark(), model.clone());
                    clones.push((leader.tree().clone(), model.clone()));
                }
            }
        }
        for (tree, model) in clones {
            assert!(tree.pairs(0..tree.len()).rev().eq(model.iter().rev().map(|(key, value)| (&**key, &**value))));
            for (rank, (key, value)) in model.iter().enumerate() {
                assert_eq!((tree.rank(key), tree.get(key)), (rank, Some(&**value)));
            }
        }
    }

    #[test]
    fn no_entry_panics(changes in vec(0..6_u8, 0..40), is_last: bool) {
        let (_, mut state, _) = begin();
        let entry = Entry::Part(Part { epoch: 1, number: 1, is_first: true, is_last, changes: &changes });
        assert_eq!(state.apply(&entry.encode()), Progress { epoch: 1, parts: 1 });
        assert_eq!(restore(Restoring::default(), &blocks(&state, 1)).unwrap().hash(), state.hash());
    }
}

fn batch(draft: &mut Draft, value: &[u8]) -> Bytes {
    draft.put(b"key", value);
    draft.seal().pop().unwrap()
}

#[test]
fn only_the_next_entry_of_the_present_epoch_is_applied() {
    let (_, mut state, mut draft) = begin();
    let [first, second, third] = [b"1", b"2", b"3"].map(|value| batch(&mut draft, value));
    let mut apply = |entry: &Bytes| (state.apply(entry).parts, state.tree().get(b"key").map(<[u8]>::to_vec));
    assert_eq!(apply(&second), (0, None));
    assert_eq!(apply(&first), (1, Some(b"1".into())));
    assert_eq!(apply(&second), (2, Some(b"2".into())));
    assert_eq!(apply(&first), (2, Some(b"2".into())));
    apply(&Entry::Begin.encode());
    for stale in [first, third] {
        assert_eq!(apply(&stale), (0, Some(b"2".into())));
    }
    assert!(state.draft(1).is_none());
}

#[test]
fn a_large_batch_takes_effect_with_its_last_part_or_never() {
    let (_, mut state, mut draft) = begin();
    (0..5_000_u32).for_each(|number| _ = draft.put(&number.to_be_bytes(), b""));
    draft.put(b"long", &vec![1; 2 << 20]);
    let mut entries = draft.seal();
    let last = entries.pop().unwrap();
    for entry in &entries {
        state.apply(entry);
        assert!(entry.len() < 1 << 20 && state.last_effort() < 2_100 && state.tree().is_empty());
        state = restore(Restoring::default(), &blocks(&state, 100)).unwrap();
    }
    let mut fenced = restore(Restoring::default(), &blocks(&state, 100)).unwrap();
    state.apply(&last);
    assert_eq!((state.tree().len(), state.tree().hash()), (5_001, draft.tree().hash()));

    fenced.apply(&Entry::Begin.encode());
    fenced.apply(&last);
    let entry = batch(&mut fenced.draft(2).unwrap(), b"new");
    let mut follower = restore(Restoring::default(), &blocks(&fenced, 100)).unwrap();
    follower.apply(&entry);
    assert_eq!(follower.tree().len(), 1);
}

#[test]
fn deleting_any_range_takes_one_cheap_entry_and_frees_it_gradually() {
    let (_, mut follower, mut draft) = begin();
    (0..60_000_u32).for_each(|number| _ = draft.put(&number.to_be_bytes(), &[0; 300]));
    draft.seal().iter().for_each(|entry| _ = follower.apply(entry));
    for ranks in [1..20_000, 9_000..25_000, 0..8_999, 7_000..usize::MAX, 0..usize::MAX] {
        let left = draft.tree().len() - draft.tree().pairs(ranks.clone()).len();
        draft.delete_ranks(ranks);
        let [entry] = draft.seal().try_into().unwrap();
        follower.apply(&entry);
        assert!(entry.len() < 20 && follower.last_effort() < 150 && follower.has_garbage());
        while follower.has_garbage() {
            assert!(follower.sweep(10) <= 40_000);
        }
        // Restoring computes the hash and the size from the pairs.
        let restored = restore(Restoring::default(), &blocks(&follower, 5_000)).unwrap();
        assert_eq!(restored.tree().len(), left);
        assert_eq!(restored.tree().size_bytes(), follower.tree().size_bytes());
    }
}

#[test]
fn a_range_of_merged_nodes_is_deleted_with_its_hash_and_size() {
    let (_, _, mut draft) = begin();
    draft.put(b"", b"stays");
    let expected = draft.tree().clone();
    (0..20_000_u32).for_each(|number| _ = draft.put(&number.to_be_bytes(), &[0; 300]));
    // Nine in ten pairs are deleted, so nodes merge on every level.
    (1..=2_000).for_each(|rank| draft.delete_ranks(rank..rank + 9));
    draft.delete_ranks(1..usize::MAX);
    assert_eq!(draft.tree().hash(), expected.hash());
    assert_eq!(draft.tree().size_bytes(), expected.size_bytes());
}

#[test]
fn writes_free_what_was_deleted_faster_than_they_replace_it() {
    for (count, value_bytes) in [(20_000_u32, 300), (1_000, 8_000)] {
        let (mut leader, mut follower, mut draft) = begin();
        for written in [count, count / 4] {
            draft.delete_ranks(0..usize::MAX);
            for number in 0..written {
                draft.put(&number.to_be_bytes(), &vec![0; value_bytes]);
                if draft.is_large() {
                    draft.seal().iter().for_each(|entry| assert_eq!(leader.apply(entry), follower.apply(entry)));
                }
            }
        }
        assert!(!leader.has_garbage() && !follower.has_garbage());
    }
}

/// Release 0.1.2 refuses every version but the first.
#[test]
fn a_snapshot_has_the_second_version_once_the_map_has_the_second_layouts() {
    let (_, mut follower, mut draft) = begin();
    follower.apply(&batch(&mut draft, b"1"));
    assert_eq!(blocks(&follower, 1)[0][0], 1);

    draft.use_second_layouts();
    follower.apply(&batch(&mut draft, b"2"));
    let restored = restore(Restoring::default(), &blocks(&follower, 1)).unwrap();
    assert_eq!(blocks(&restored, 1)[0][0], 2);
}

#[test]
fn a_small_change_of_a_long_value_makes_a_short_entry() {
    let (_, _, mut draft) = begin();
    let mut value = vec![0; 100_000];
    batch(&mut draft, &value);
    value[50_000] = 1;
    assert!(batch(&mut draft, &value).len() < 200);
}

#[test]
fn the_writers_node_shares_its_memory_with_the_writer() {
    let (mut leader, _, mut draft) = begin();
    leader.apply(&batch(&mut draft, b"value"));
    assert!(std::ptr::eq(leader.tree().get(b"key").unwrap(), draft.tree().get(b"key").unwrap()));
}

#[test]
fn a_state_without_an_epoch_has_no_hash_and_no_snapshot() {
    assert_eq!((State::default().hash(), blocks(&State::default(), 1).len()), (0, 0));
}

/// These bytes are in logs and backups.
#[test]
fn the_formats_are_frozen() {
    let (_, mut state, mut draft) = begin();
    draft.put(b"a", b"1");
    draft.put(b"b", b"2");
    draft.delete(b"a");
    let entry = draft.seal().pop().unwrap();
    assert_eq!(entry, b"\x40\x07\x01\x01\x01\x01a\x011\x01\x01b\x012\x03\x01a\x01"[..]);
    assert_eq!(Entry::decode(&entry).unwrap().to_string(), "op=redis epoch=1 part=1 bytes=14 puts=2 deletes=1");
    state.apply(&entry);
    state.apply(&Bytes::from_static(b"\x40\x07\x01\x02\x02\x01b\x01\x00\x013"));
    let hash = 248_347_941_063_851_152_486_777_392_715_968_049_175_u128;
    let head = [&[1, 1, 2, 1, 0][..], &hash.to_le_bytes()].concat();
    assert_eq!(blocks(&state, 1), [head, b"\x01b\x0223".to_vec()]);
}

#[test]
fn a_snapshot_with_a_wrong_pair_or_without_a_block_is_refused() {
    let (_, mut state, mut draft) = begin();
    draft.put(b"other", b"1");
    state.apply(&batch(&mut draft, b"2"));
    let good = blocks(&state, 1);
    assert!(restore(Restoring::checking(), &good).is_ok());
    let edits: [fn(&mut Vec<Vec<u8>>); 6] = [
        |blocks| blocks[0][0] = 4,
        |blocks| blocks[0].truncate(9),
        |blocks| *blocks[1].last_mut().unwrap() ^= 1,
        |blocks| blocks.swap(1, 2),
        |blocks| drop(blocks.pop()),
        |blocks| blocks.push(vec![0, 0]),
    ];
    for edit in edits {
        let mut blocks = good.clone();
        edit(&mut blocks);
        assert!(restore(Restoring::default(), &blocks).is_err() && restore(Restoring::checking(), &blocks).is_err());
    }
}
