//! Random requests at feature level 4. One store applies each whole, with its reads. Another applies it a few keys at a time,
//! returns only its outline, and is restored from snapshots. They must agree, and in between the second must show the state before.

use bytes::Bytes;
use kv_store::ops::{Get, Op, OpResult, Read, Write};
use kv_store::protocol::{At, Direction, Outline, PinId, Span, Trail, Wanted};
use kv_store::{ClusterCommand, Command, Keys, KvStore, Principal, Query, Reply, Revision, Stamp};
use proptest::collection::vec;
use proptest::prelude::*;

use crate::listings::list;
use crate::ops::restored;
use crate::ops_generators::{command, keys, write};
use crate::ops_twin::Twin;
use crate::support::{Shop, envelope, header};

const MILLISECOND_NS: u64 = 1_000_000;

#[derive(Clone, Debug)]
enum Step {
    Write(Write),
    Command(Command),
    Expire,
    Restore,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        10 => write().prop_map(Step::Write),
        4 => command().prop_map(Step::Command),
        1 => Just(Step::Expire),
        1 => Just(Step::Restore),
    ]
}

/// All that a reader can see of the keys, in each of its ways.
fn seen(store: &KvStore) -> impl PartialEq + std::fmt::Debug + use<> {
    let all = || Keys::Prefix(Bytes::new());
    let counted = Wanted { limit: 1, count: true, direction: Direction::Descending, value_part: Wanted::WHOLE_VALUES };
    (
        store.state_hash(),
        store.query(&Query::Scan { prefix: Bytes::new(), from: None, limit: 99, keys_only: false }),
        store.query(&Query::Get { key: "a".into() }),
        store.read(&Read::Op(Op::Get(Get::all(all()))), Stamp(0)).0,
        list(store, vec![Span::Stored(all(), At::Now)], counted).unwrap().page,
        store.events(store.revision().next()).count(),
    )
}

fn apply_in_slices(store: &mut KvStore, now_ms: u64, entry: &Bytes, keys: usize) -> Reply {
    let (mut revision, mut before) = (store.revision(), seen(store));
    loop {
        if let Some(reply) = store.apply_slice(now_ms, Stamp(now_ms * MILLISECOND_NS), entry, keys) {
            return reply;
        }
        // An expiry makes a revision for each lease, and the first operation one without a change.
        if std::mem::replace(&mut revision, store.revision()) == store.revision() {
            assert_eq!(seen(store), before);
        }
        before = seen(store);
    }
}

/// The results of `op` as a client puts them together.
fn results_from_the_history(store: &KvStore, op: &Op, outline: Outline) -> Vec<OpResult> {
    let steps = outline.steps(op).unwrap();
    let trail = Trail::new(&steps, outline, store.revision());
    let complete = |(place, (op, result)): (usize, (&Op, OpResult))| {
        let Op::Get(get) = op else { return result };
        OpResult::Got(list(store, trail.spans(place, &get.keys), Wanted::of(get)).unwrap().page)
    };
    steps.into_iter().enumerate().map(complete).collect()
}

/// The keys that the steps have changed, in the order of the operation that had the last word on each.
fn order_written(store: &KvStore, steps: &[(&Op, OpResult)]) -> Vec<Bytes> {
    let mut changed: Vec<_> = store.events(store.revision()).map(|event| Bytes::copy_from_slice(event.key())).collect();
    changed.sort_by_cached_key(|key| {
        let writes = steps.iter().enumerate().filter_map(|(place, (op, _))| Some((place, op.keys_written()?)));
        let writes = writes.filter(|(_, (keys, _))| keys.contains(key)).map(|(place, (_, is_put))| (place, is_put));
        // Deleting a deleted key changes nothing.
        writes.reduce(|last, next| if last.1 || next.1 { next } else { last })
    });
    changed
}

fn assert_order(store: &KvStore, revision: Revision, expected: &[Bytes], watched: &Keys) {
    let expected: Vec<_> = expected.iter().map(|key| &**key).filter(|key| watched.contains(key)).collect();
    for skipped in 0..=expected.len() {
        let written = store.order_written(revision);
        let events: Vec<_> = store.events_of(revision, watched, &written, skipped).collect();
        assert_eq!(events.iter().map(|event| event.key()).collect::<Vec<_>>(), expected[skipped..]);
        assert_eq!(events.iter().position(|event| event.is_last()), events.len().checked_sub(1));
    }
}

fn play(steps: &[(Step, usize)], watched: &Keys) {
    let (mut whole, mut sliced) = (Shop::of_any_size().store, Shop::of_any_size().store);
    // It follows the rules below level 4, so it is right only until a lease expires.
    let mut twin = Some(Twin::default());
    let mut orders = Vec::new();
    for (now_ms, (step, keys)) in (1..).zip(steps) {
        let seal = |write: &Write| write.seal(&header(7, now_ms), &Principal::nobody());
        let entry = match step {
            Step::Write(write) => seal(write),
            Step::Command(command) => envelope(header(7, now_ms), command.clone()),
            Step::Expire => ClusterCommand::Expire.encode(),
            Step::Restore => {
                sliced = restored(&sliced);
                continue;
            }
        };
        let (mut outlined, before) = (sliced.clone(), whole.revision());
        let reply = whole.apply_with_results(now_ms, Stamp(now_ms * MILLISECOND_NS), &entry);
        assert_eq!(apply_in_slices(&mut sliced, now_ms, &entry, *keys), reply);
        assert_eq!(sliced, whole);
        let latest = whole.revision();
        assert!(latest == before || sliced.order_written(latest) == whole.order_written(latest));
        twin.iter_mut().for_each(|twin| twin.now_ms = now_ms);
        match (step, &mut twin) {
            (Step::Write(write), Some(twin)) => {
                let results = reply.outcome.clone().map(|_| OpResult::from_payload(&reply.results).unwrap_or_default());
                assert_eq!(
                    (results, whole.revision()),
                    (twin.write(write).map(|(_, results)| results), twin.revision())
                );
            }
            (Step::Command(command), Some(twin)) => assert_eq!(reply.outcome.clone().map(drop), twin.command(command)),
            (_, twin) => *twin = None,
        }

        let Step::Write(Write::Op(op)) = step else { continue };
        let small = apply_in_slices(&mut outlined, now_ms, &seal(&Write::Outlined(op.clone(), PinId(1))), *keys);
        assert_eq!((&small.outcome, outlined.state_hash()), (&reply.outcome, whole.state_hash()));
        if let Some(outline) = Outline::from_payload(&small.results) {
            if outline.has_changed {
                orders.push((whole.revision(), order_written(&whole, &outline.steps(op).unwrap())));
            }
            assert_eq!(Some(results_from_the_history(&outlined, op, outline)), OpResult::from_payload(&reply.results));
        }
    }
    for (revision, order) in orders.iter().filter(|(revision, _)| *revision >= sliced.oldest_revision()) {
        assert_order(&whole, *revision, order, watched);
    }
    assert_eq!(sliced.recompute_hash(), sliced.state_hash());
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(crate::share::share(400)))]

    #[test]
    fn neither_slices_nor_outlines_change_a_result(steps in vec((step(), 1..4_usize), 1..50), watched in keys()) {
        play(&steps, &watched);
    }
}
