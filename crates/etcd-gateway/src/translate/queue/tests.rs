//! Every order of the steps of four calls on a real store. Three of them are one client's attempts with one lease.

use std::num::NonZeroU64;

use kv_store::ops::{OPS_LEVEL, Read, Write};
use kv_store::{ClientId, KvStore, Limits, Principal, SessionHeader, Stamp};

use super::*;

const NAME: &[u8] = b"lock";
/// The lease of each call.
const LEASES: [u64; 4] = [1, 1, 1, 2];

#[derive(Clone)]
enum Call {
    New,
    Waiting(Place),
    Won(Place),
    Over,
}

#[derive(Clone)]
struct World {
    store: KvStore,
    index: u64,
    calls: [Call; LEASES.len()],
}

fn lease(number: u64) -> LeaseId {
    LeaseId(NonZeroU64::new(number).unwrap())
}

impl World {
    fn new() -> Self {
        let mut world = Self { store: KvStore::new(Limits::default()), index: 0, calls: LEASES.map(|_| Call::New) };
        world.store.raise_feature_level(OPS_LEVEL);
        [1, 2].into_iter().for_each(|id| drop(world.write(Write::GrantLease { id: Some(lease(id)), ttl_ms: 60_000 })));
        world
    }

    fn write(&mut self, write: Write) -> Vec<OpResult> {
        self.index += 1;
        let session = SessionHeader::only(ClientId(self.index), Stamp(0), Stamp(1_000));
        let reply = self.store.apply_with_results(self.index, Stamp(0), &write.seal(&session, &Principal::nobody()));
        reply.outcome.unwrap();
        OpResult::from_payload(&reply.results).unwrap_or_default()
    }

    fn join(&mut self, number: u64) -> Place {
        Place::of(&self.write(Write::Op(entry(NAME, lease(number), Bytes::new())))).unwrap()
    }

    fn contenders(&self) -> Vec<KeyValue> {
        let payload = self.store.read(&Read::Op(Op::Get(Get::all(keys(NAME)))), Stamp(0)).0.unwrap();
        let Some(OpResult::Got(page)) = OpResult::from_payload(&payload).unwrap().pop() else { panic!("no page") };
        page.items
    }

    /// Whether some order of further steps takes the lock from a call that has won it.
    fn can_lose_a_lock(&self, withdrawal: fn(&Place) -> Op) -> bool {
        let contenders = self.contenders();
        let is_first = |place: &Place| place.predecessor(&contenders) == Ok(None);
        let after = |number: usize, step: &dyn Fn(&mut Self) -> Call| {
            let mut next = self.clone();
            next.calls[number] = step(&mut next);
            next.can_lose_a_lock(withdrawal)
        };
        self.calls.iter().enumerate().any(|(number, call)| match call {
            // Calls of one lease are alike, so they begin in turn.
            Call::New
                if number > 0
                    && LEASES[number - 1] == LEASES[number]
                    && matches!(self.calls[number - 1], Call::New) =>
            {
                false
            }
            Call::New => after(number, &|next| Call::Waiting(next.join(LEASES[number]))),
            Call::Waiting(place) => {
                let withdraw = |next: &mut Self| {
                    next.write(Write::Op(withdrawal(place)));
                    Call::Over
                };
                after(number, &withdraw) || (is_first(place) && after(number, &|_| Call::Won(place.clone())))
            }
            Call::Won(place) => {
                let unlock = |next: &mut Self| {
                    next.write(Write::Op(Op::Delete(Keys::Key(place.key.clone()))));
                    next.calls
                        .iter_mut()
                        .filter(|call| matches!(call, Call::Won(_)))
                        .for_each(|call| *call = Call::Over);
                    Call::Over
                };
                !is_first(place) || after(number, &unlock)
            }
            Call::Over => false,
        })
    }
}

#[test]
fn no_clean_up_takes_a_lock_from_its_holder() {
    assert!(!World::new().can_lose_a_lock(|place| place.withdrawal(NAME)));
}

#[test]
fn the_search_finds_each_weaker_clean_up() {
    fn delete_if(place: &Place, test: Test) -> Op {
        let own = Keys::Key(place.key.clone());
        Op::Txn(Txn { compares: vec![Compare::new(own.clone(), test)], then: vec![Op::Delete(own)], ..Txn::default() })
    }
    let world = World::new();
    assert!(world.can_lose_a_lock(|place| delete_if(place, Test::Present)));
    assert!(world.can_lose_a_lock(|place| delete_if(place, Test::CreateRevision(Relation::Equal, place.created))));
    assert!(world.can_lose_a_lock(|place| delete_if(place, Test::ModRevision(Relation::Equal, place.written))));
}

#[test]
fn a_client_that_gives_up_all_its_attempts_leaves_the_queue() {
    let mut world = World::new();
    let alone = world.join(1);
    world.write(Write::Op(alone.withdrawal(NAME)));
    assert_eq!(world.contenders(), []);
    let (holder, attempts) = (world.join(2), [world.join(1), world.join(1)]);
    attempts.iter().for_each(|attempt| drop(world.write(Write::Op(attempt.withdrawal(NAME)))));
    assert_eq!(world.contenders().into_iter().map(|left| left.key).collect::<Vec<_>>(), [holder.key]);
}

#[test]
fn keys_are_named_as_in_go() {
    for (number, key) in [(255, "lock/ff"), (-255, "lock/-ff"), (i64::MIN, "lock/-8000000000000000")] {
        let entry = entry(NAME, lease(number.cast_unsigned()), Bytes::new());
        assert!(entry.parts().any(|op| matches!(op, Op::Put(put) if put.key == key)), "{entry:?}");
    }
}
