//! Every order of the steps of four calls on a real store, where each may give up at every step. Three of them are one
//! client's attempts with one lease.

use std::collections::HashSet;
use std::num::NonZeroU64;

use kv_client::Get;
use kv_store::ops::{self, OPS_LEVEL, Read};
use kv_store::{ClientId, KvStore, Limits, Principal, SessionHeader, Stamp};

use super::*;

const NAME: &[u8] = b"lock";
/// The lease of each call.
const LEASES: [u64; 4] = [1, 1, 1, 2];

#[derive(Clone)]
struct World {
    store: KvStore,
    index: u64,
    /// The next step of each call. One that is over has expired.
    calls: [(Step, Contender); LEASES.len()],
}

#[derive(Debug, PartialEq, Eq)]
enum Harm {
    LockTaken,
    KeyLeft,
}

/// How a call gives up.
type Withdrawal = fn(&Contender) -> Option<Op>;

fn lease(number: u64) -> LeaseId {
    LeaseId(NonZeroU64::new(number).unwrap())
}

fn contender(number: u64) -> Contender {
    Contender::new(NAME.into(), lease(number), Bytes::new())
}

impl World {
    fn new() -> Self {
        let calls = LEASES.map(|number| (Step::Write(Write::Entry), contender(number)));
        let mut world = Self { store: KvStore::new(Limits::default()), index: 0, calls };

        world.store.raise_feature_level(OPS_LEVEL);
        for id in [1, 2] {
            world.write(ops::Write::GrantLease { id: Some(lease(id)), ttl_ms: 60_000 });
        }
        world
    }

    fn write(&mut self, write: ops::Write) -> Vec<OpResult> {
        self.index += 1;
        let session = SessionHeader::only(ClientId(self.index), Stamp(0), Stamp(1_000));
        let reply = self.store.apply_with_results(self.index, Stamp(0), &write.seal(&session, &Principal::nobody()));

        reply.outcome.unwrap();
        OpResult::from_payload(&reply.results).unwrap_or_default()
    }

    fn contenders(&self) -> Vec<KeyValue> {
        let payload = self.store.read(&Read::Op(Op::Get(Get::all(keys(NAME)))), Stamp(0)).0.unwrap();
        let Some(OpResult::Got(page)) = OpResult::from_payload(&payload).unwrap().pop() else { panic!("no page") };
        page.items
    }

    fn advance(&mut self, number: usize) {
        let (step, mut call) = self.calls[number].clone();

        let next = match step {
            Step::Write(write) => {
                let results = self.write(ops::Write::Op(call.op(write)));
                call.handle_written(write, &results, self.store.revision())
            }
            Step::List | Step::Wait(_) => call.handle_listed(&self.contenders()),
            Step::Succeed(_) => {
                self.unlock(&call);
                for (step, _) in self.calls.iter_mut().filter(|(step, _)| matches!(step, Step::Succeed(_))) {
                    *step = Step::Expire;
                }
                Step::Expire
            }
            Step::Expire => Step::Expire,
        };
        self.calls[number] = (next, call);
    }

    fn unlock(&mut self, call: &Contender) {
        self.write(ops::Write::Op(Op::Delete(Keys::Key(call.key.clone()))));
    }

    fn give_up(&mut self, number: usize, withdrawal: Withdrawal) {
        let (step, call) = &mut self.calls[number];
        if matches!(step, Step::Succeed(_) | Step::Expire) {
            return;
        }

        *step = Step::Expire;
        let op = withdrawal(call);
        call.place = None;
        if let Some(op) = op {
            self.write(ops::Write::Op(op));
        }
    }

    fn harm(&self) -> Option<Harm> {
        let contenders = self.contenders();
        let first = contenders.iter().map(|contender| contender.create_revision).min();

        if self.calls.iter().any(|(state, _)| matches!(state, Step::Succeed(created) if first != Some(*created))) {
            return Some(Harm::LockTaken);
        }
        let are_all_over = self.calls.iter().all(|(state, _)| *state == Step::Expire);
        (are_all_over && !contenders.is_empty()).then_some(Harm::KeyLeft)
    }

    /// The same for worlds that differ only in the order of the calls with one lease.
    fn fingerprint(&self) -> String {
        let mut calls =
            self.calls.each_ref().map(|(state, call)| format!("{:?} {state:?} {:?}", call.lease, call.place));
        calls.sort();
        format!("{calls:?} {:?} {:?}", self.contenders(), self.store.revision())
    }
}

/// Searches all orders of steps.
fn find_harm(withdrawal: Withdrawal) -> Option<Harm> {
    let mut seen = HashSet::new();
    let mut open = vec![World::new()];

    while let Some(world) = open.pop() {
        if let Some(harm) = world.harm() {
            return Some(harm);
        }

        for number in 0..LEASES.len() {
            let [mut advanced, mut given_up] = [world.clone(), world.clone()];
            advanced.advance(number);
            given_up.give_up(number, withdrawal);
            open.extend([advanced, given_up].into_iter().filter(|next| seen.insert(next.fingerprint())));
        }
    }
    None
}

#[test]
fn calls_that_give_up_at_any_step_leave_no_key_and_take_no_lock() {
    assert_eq!(find_harm(Contender::withdrawal), None);
}

#[test]
fn the_search_finds_each_other_clean_up() {
    fn delete_if(call: &Contender, test: fn(Place) -> Test) -> Option<Op> {
        Some(call.only_if(test(call.place?), Op::Delete(Keys::Key(call.key.clone()))))
    }

    assert_eq!(find_harm(|_| None), Some(Harm::KeyLeft));
    assert_eq!(find_harm(|call| delete_if(call, |_| Test::Present)), Some(Harm::LockTaken));

    let if_same_key: Withdrawal = |call| delete_if(call, |place| Test::CreateRevision(Relation::Equal, place.created));
    assert_eq!(find_harm(if_same_key), Some(Harm::LockTaken));
}

/// Call 3 holds the lock. Calls 0 and 1 wait with one key, and the second has another value.
fn with_two_waiting_calls() -> World {
    let mut world = World::new();
    world.calls[1].1.value = "new".into();

    for number in [3, 3, 0, 0, 1, 1, 1, 1] {
        world.advance(number);
    }
    assert!(world.calls[..2].iter().all(|(step, _)| matches!(step, Step::Wait(_))));
    world
}

#[test]
fn the_value_of_the_later_call_counts_at_once_and_stays() {
    let mut world = with_two_waiting_calls();
    assert_eq!(world.contenders()[0].value, "new");

    for number in [3, 0, 0] {
        world.advance(number);
    }
    assert!(matches!(world.calls[0].0, Step::Succeed(_)));
    assert_eq!(world.contenders()[0].value, "new");
}

#[test]
fn all_waiting_calls_fail_when_their_key_is_deleted() {
    let mut world = with_two_waiting_calls();
    world.unlock(&contender(1));

    for number in [0, 1] {
        world.advance(number);
        assert_eq!(world.calls[number].0, Step::Expire);
    }
}

#[test]
fn a_retry_keeps_the_place_of_the_first_call_and_gives_it_up_for_both() {
    let mut world = with_two_waiting_calls();
    let waiting = world.contenders();

    world.give_up(0, Contender::withdrawal);
    assert_eq!(world.contenders(), waiting);

    world.give_up(1, Contender::withdrawal);
    assert_eq!(world.contenders(), waiting[1..]);
}

#[test]
fn keys_are_named_as_in_go() {
    for (number, key) in [(255, "lock/ff"), (-255, "lock/-ff"), (i64::MIN, "lock/-8000000000000000")] {
        assert_eq!(contender(number.cast_unsigned()).key, key);
    }
}
