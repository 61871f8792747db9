//! Every order of the steps of four calls on a real store, where each may give up at every step. Three of them are one
//! client's attempts with one lease.

use std::collections::HashSet;
use std::num::NonZeroU64;

use kv_client::{Get, OpResult};
use kv_store::ops::{OPS_LEVEL, Read, Write};
use kv_store::{ClientId, KvStore, Limits, Principal, SessionHeader, Stamp};

use super::*;

const NAME: &[u8] = b"lock";
/// The lease of each call.
const LEASES: [u64; 4] = [1, 1, 1, 2];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Joining,
    Listing,
    Claiming(Revision),
    Won(Revision),
    Over,
}

#[derive(Clone)]
struct World {
    store: KvStore,
    index: u64,
    calls: [(State, Contender); LEASES.len()],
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
        let calls = LEASES.map(|number| (State::Joining, contender(number)));
        let mut world = Self { store: KvStore::new(Limits::default()), index: 0, calls };

        world.store.raise_feature_level(OPS_LEVEL);
        for id in [1, 2] {
            world.write(Write::GrantLease { id: Some(lease(id)), ttl_ms: 60_000 });
        }
        world
    }

    /// Returns whether it was a transaction that has succeeded.
    fn write(&mut self, write: Write) -> bool {
        self.index += 1;
        let session = SessionHeader::only(ClientId(self.index), Stamp(0), Stamp(1_000));
        let reply = self.store.apply_with_results(self.index, Stamp(0), &write.seal(&session, &Principal::nobody()));

        reply.outcome.unwrap();
        OpResult::from_payload(&reply.results).unwrap_or_default().first() == Some(&OpResult::Txn { succeeded: true })
    }

    fn contenders(&self) -> Vec<KeyValue> {
        let payload = self.store.read(&Read::Op(Op::Get(Get::all(keys(NAME)))), Stamp(0)).0.unwrap();
        let Some(OpResult::Got(page)) = OpResult::from_payload(&payload).unwrap().pop() else { panic!("no page") };
        page.items
    }

    fn advance(&mut self, number: usize) {
        let (state, mut call) = self.calls[number].clone();

        let next = match state {
            State::Joining => {
                if self.write(Write::Op(call.entry())) {
                    call.note_created(self.store.revision());
                }
                State::Listing
            }
            State::Listing => match call.advance(&self.contenders()) {
                Step::Wait { .. } => State::Listing,
                Step::Succeed(created) => State::Won(created),
                Step::Claim(created) => State::Claiming(created),
                Step::Rejoin => State::Joining,
                Step::Expire => State::Over,
            },
            State::Claiming(created) if self.write(Write::Op(call.claim(created))) => State::Won(created),
            State::Claiming(_) => State::Listing,
            State::Won(_) => {
                self.write(Write::Op(Op::Delete(Keys::Key(call.key.clone()))));
                for (state, _) in self.calls.iter_mut().filter(|(state, _)| matches!(state, State::Won(_))) {
                    *state = State::Over;
                }
                State::Over
            }
            State::Over => State::Over,
        };
        self.calls[number] = (next, call);
    }

    fn give_up(&mut self, number: usize, withdrawal: Withdrawal) {
        let (state, call) = &mut self.calls[number];
        if matches!(state, State::Won(_) | State::Over) {
            return;
        }

        *state = State::Over;
        let op = withdrawal(call);
        call.role = Role::Outside;
        if let Some(op) = op {
            self.write(Write::Op(op));
        }
    }

    fn harm(&self) -> Option<Harm> {
        let contenders = self.contenders();
        let first = contenders.iter().map(|contender| contender.create_revision).min();

        if self.calls.iter().any(|(state, _)| matches!(state, State::Won(created) if first != Some(*created))) {
            return Some(Harm::LockTaken);
        }
        let are_all_over = self.calls.iter().all(|(state, _)| *state == State::Over);
        (are_all_over && !contenders.is_empty()).then_some(Harm::KeyLeft)
    }

    /// The same for worlds that differ only in the order of the calls with one lease.
    fn fingerprint(&self) -> String {
        let mut calls =
            self.calls.each_ref().map(|(state, call)| format!("{:?} {state:?} {:?}", call.lease, call.role));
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
    fn delete_if(call: &Contender, test: fn(Revision) -> Test) -> Option<Op> {
        let (Role::Creator(created) | Role::Guest(created)) = call.role else { return None };
        Some(only_if(vec![call.own(test(created))], Op::Delete(Keys::Key(call.key.clone()))))
    }

    assert_eq!(find_harm(|_| None), Some(Harm::KeyLeft));
    assert_eq!(find_harm(|call| delete_if(call, |_| Test::Present)), Some(Harm::LockTaken));
    assert_eq!(
        find_harm(|call| delete_if(call, |at| Test::CreateRevision(Relation::Equal, at))),
        Some(Harm::LockTaken)
    );
    assert_eq!(find_harm(|call| delete_if(call, |at| Test::ModRevision(Relation::Equal, at))), Some(Harm::LockTaken));
}

#[test]
fn a_guest_that_gives_up_removes_the_key_of_a_creator_that_has_crashed() {
    let mut world = World::new();
    for number in [3, 0, 1, 1] {
        world.advance(number);
    }

    world.give_up(1, Contender::withdrawal);
    assert_eq!(world.contenders().into_iter().map(|left| left.key).collect::<Vec<_>>(), [contender(2).key]);
}

#[test]
fn keys_are_named_as_in_go() {
    for (number, key) in [(255, "lock/ff"), (-255, "lock/-ff"), (i64::MIN, "lock/-8000000000000000")] {
        assert_eq!(contender(number.cast_unsigned()).key, key);
    }
}
