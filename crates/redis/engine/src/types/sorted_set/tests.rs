use std::collections::BTreeMap;

use proptest::prelude::*;
use redis_state::{Entry, State};

use super::*;
use crate::time_limit::TimeLimit;

fn empty_set() -> (Db, SortedSet) {
    let mut state = State::default();
    let epoch = state.apply(&Entry::Begin.encode()).epoch;
    let mut db = Db::new(state.draft(epoch).unwrap(), TimeLimit::endless(), 0);
    let set = SortedSet::find(&mut db, &"key".into()).unwrap();
    (db, set)
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Stored data has these bytes. The hashes are those of `b2sum --length 128`.
#[test]
fn the_layout_is_frozen() {
    let (mut db, mut set) = empty_set();
    let (short, long, tied) = ([b'a'; 32], [b'b'; 33], [b'c'; 33]);
    for (member, score) in [(&b""[..], -0.0), (&short, -1.5), (&long, 2.0), (&tied, 2.0)] {
        set.put(&mut db, member, None, score);
    }
    let (short, long, tied) = (hex(&short), hex(&long), hex(&tied));
    let stored: Vec<_> =
        db.pairs(&set.0, 0..usize::MAX).map(|(key, value)| format!("{}:{}", hex(key), hex(value))).collect();
    let expected = [
        format!("004007ffffffffffff{short}:"),
        "008000000000000000:".to_owned(),
        format!("00c000000000000000{long}:"),
        format!("00c000000000000000{tied}:"),
        "01:8000000000000000".to_owned(),
        format!("01{short}:4007ffffffffffff"),
        "02e1225e96612d5942658b4e38a14b50c0:c000000000000000".to_owned(),
        format!("02f1c49901686baec68753d1867d60c01f:c000000000000000{tied}"),
    ];
    assert_eq!(stored, expected);
}

#[derive(Clone, Debug)]
enum Step {
    Put(Vec<u8>, f64),
    Remove(Vec<u8>),
    RemoveRanks(usize, usize),
}

fn member() -> impl Strategy<Value = Vec<u8>> {
    (0..3_u8, prop::sample::select(&[0, 1, 2, 16, 32, 33, 100])).prop_map(|(byte, len)| vec![byte; len])
}

fn score() -> impl Strategy<Value = f64> {
    prop::sample::select(&[f64::NEG_INFINITY, f64::MIN, -1.0, -5e-324, -0.0, 0.0, 5e-324, 1.0, f64::MAX, f64::INFINITY])
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        6 => (member(), score()).prop_map(|(member, score)| Step::Put(member, score)),
        2 => member().prop_map(Step::Remove),
        1 => (0..8_usize, 0..4_usize).prop_map(|(start, count)| Step::RemoveRanks(start, count)),
    ]
}

fn in_order(model: &BTreeMap<Vec<u8>, f64>) -> Vec<(&[u8], f64)> {
    let mut members: Vec<_> = model.iter().map(|(member, score)| (&member[..], *score)).collect();
    members.sort_by(|(_, left), (_, right)| left.partial_cmp(right).unwrap());
    members
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_sorted_set_is_a_map_sorted_by_score(steps in prop::collection::vec((step(), score()), 0..50)) {
        let ((mut db, mut set), mut model) = (empty_set(), BTreeMap::new());
        for (step, bound) in steps {
            match step {
                Step::Put(member, score) => set.put(&mut db, &member, model.insert(member.clone(), score), score),
                Step::Remove(member) => assert_eq!(set.remove(&mut db, &member), model.remove(&member).is_some()),
                Step::RemoveRanks(start, count) => {
                    let ranks = start.min(model.len())..(start + count).min(model.len());
                    let before = model.clone();
                    in_order(&before)[ranks.clone()].iter().for_each(|(member, _)| _ = model.remove(*member));
                    set.remove_ranks(&mut db, ranks);
                }
            }
            let expected = in_order(&model);
            assert_eq!(set.members(&db, 0..usize::MAX).collect::<Vec<_>>(), expected);
            for (rank, (member, score)) in expected.iter().enumerate() {
                assert_eq!((set.score(&db, member), set.rank(&db, member, *score)), (Some(*score), rank));
            }
            assert_eq!(set.count_below_score(&db, bound, false), model.values().filter(|score| **score < bound).count());
            assert_eq!(set.count_below_score(&db, bound, true), model.values().filter(|score| **score <= bound).count());
            let indexed = set.resolve(&db, set.index(&db)).map(|(member, score)| (member.to_vec(), score));
            assert_eq!(indexed.collect::<BTreeMap<_, _>>(), model);
        }
    }

    #[test]
    fn members_are_counted_if_scores_are_equal_or_rise_with_them(
        members in prop::collection::btree_set(member(), 0..10),
        bound in member(),
        slope in 0..2_usize,
    ) {
        let (mut db, mut set) = empty_set();
        members.iter().enumerate().for_each(|(rank, member)| set.put(&mut db, member, None, (rank * slope) as f64));
        assert_eq!(set.count_below_member(&db, &bound, false), members.iter().filter(|member| **member < bound).count());
        assert_eq!(set.count_below_member(&db, &bound, true), members.iter().filter(|member| **member <= bound).count());
    }
}
