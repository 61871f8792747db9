//! From feature level 4 on, a request is one revision however many keys it has.

use bytes::Bytes;
use kv_store::ops::{Compare, Get, LeaseEnd, MAX_OP_PARTS, MAX_PUT_BYTES, Op, Put, PutLease, Txn, Write};
use kv_store::protocol::{ANY_SIZE_LEVEL, AnyRead, MAX_LONG_KEY_BYTES, Outline, PinId};
use kv_store::{
    ClusterCommand, Command, Effect, Keys, MAX_KEY_BYTES, Operation, OperationResult, Policy, Principal, Query,
    Refusal, Relation, Revision, Stamp, Test, Transaction,
};

use crate::ops::{all_of, get, lease, leased, put, restored};
use crate::support::{SECOND_NS, Shop, bytes, envelope, header, set, snapshot};

/// More than any limit of a command below feature level 4.
const MANY: usize = 45_000;

impl Shop {
    pub(crate) fn of_any_size() -> Self {
        let mut shop = Self::new();
        shop.store.raise_feature_level(ANY_SIZE_LEVEL);
        shop
    }

    pub(crate) fn fill(&mut self, prefix: &str, keys: usize) {
        self.fill_leased(prefix, keys, PutLease::None);
    }

    fn fill_leased(&mut self, prefix: &str, keys: usize, lease: PutLease) {
        let puts = (0..keys).map(|number| leased(&format!("{prefix}{number:07}"), lease));
        self.write(&Write::Op(all_of(puts))).unwrap();
    }

    fn grant(&mut self, id: u64) -> PutLease {
        self.write(&Write::GrantLease { id: Some(lease(id)), ttl_ms: id }).unwrap();
        PutLease::Granted(lease(id))
    }
}

fn prefix(prefix: &str) -> Keys {
    Keys::Prefix(bytes(prefix))
}

#[test]
fn every_way_to_delete_many_keys_is_one_revision_in_bounded_slices() {
    let mut full = Shop::of_any_size();
    let own = full.grant(1);
    full.fill_leased("k/", MANY, own);
    let (keys, more, session) = (MANY as u64, false, header(8, 1));
    let then = vec![Operation::DeletePrefix { prefix: "k/".into() }];
    let guarded =
        Txn::if_all([Compare::new(prefix("k/"), Test::Version(Relation::Equal, 1))]).then([Op::delete_prefix("k/")]);
    for (entry, effect) in [
        (envelope(session, Command::DeletePrefix { prefix: "k/".into() }), Effect::Deleted { keys, more }),
        (envelope(session, Command::RevokeLease { id: lease(1) }), Effect::Revoked { keys, more }),
        (
            envelope(session, Command::Transact(Transaction { then, ..Transaction::default() })),
            Effect::Transacted { succeeded: true, results: vec![OperationResult::Deleted { keys, more }] },
        ),
        (
            Write::Op(Op::Txn(guarded)).seal(&session, &Principal::nobody()),
            Effect::Transacted { succeeded: true, results: Vec::new() },
        ),
        (ClusterCommand::Expire.encode(), Effect::Kept),
    ] {
        let (mut store, before) = (full.store.clone(), full.store.revision());
        let reply = loop {
            let reply = store.apply_slice(99, Stamp(SECOND_NS), &entry, 1_000);
            assert!(store.touched_keys() <= 1_010, "{} keys in one slice of {effect:?}", store.touched_keys());
            match reply {
                Some(reply) => break reply.outcome.unwrap(),
                None => assert_eq!(store.revision(), before),
            }
        };
        assert_eq!((reply.effect, reply.revision), (effect, before.next()));
        assert_eq!((store.key_count(), store.events(reply.revision).len()), (0, MANY));
    }
}

#[test]
fn compacting_and_freeing_a_large_revision_are_bounded_too() {
    let mut shop = Shop::of_any_size();
    shop.fill("k/", MANY);
    shop.apply(Command::DeletePrefix { prefix: "k/".into() }).unwrap();
    let last = shop.set("a", "").unwrap().revision;
    while shop.store.oldest_retained() < last.previous() {
        shop.entry(0, &ClusterCommand::Compact { aged: last, history_bytes: u64::MAX }.encode()).unwrap();
        assert!(shop.store.touched_keys() < 2_500, "{} keys", shop.store.touched_keys());
    }
    assert_eq!(restored(&shop.store), shop.store);
}

#[test]
fn a_clients_compaction_is_one_entry() {
    let mut shop = Shop::of_any_size();
    (0..5).for_each(|_| shop.fill("k/", 2_000));
    let last = shop.store.revision();
    assert_eq!(shop.write(&Write::Compact(last)).unwrap().effect, Effect::Deleted { keys: 5, more: false });
    assert_eq!(shop.store.oldest_revision(), last);
}

#[test]
fn leases_that_expire_together_have_a_revision_each() {
    let mut shop = Shop::of_any_size();
    for (id, prefix) in [(2, "a/"), (1, "b/")] {
        let own = shop.grant(id);
        shop.fill_leased(prefix, 3, own);
    }
    shop.grant(3);
    let before = shop.store.revision().0;
    assert_eq!(shop.entry(SECOND_NS, &ClusterCommand::Expire.encode()).unwrap().revision.0, before + 2);
    for (revision, start) in [(before + 1, b"b/"), (before + 2, b"a/")] {
        let changes: Vec<_> = shop.store.events(Revision(revision)).map(|event| event.to_change(false)).collect();
        assert_eq!(changes.len(), 3);
        assert!(
            changes.iter().all(|change| change.key.starts_with(start) && change.lease_end == Some(LeaseEnd::Expired))
        );
    }
    assert_eq!(shop.store.lease_count(), 0);
}

#[test]
fn a_read_of_leases_waits_for_a_half_written_revision() {
    let mut shop = Shop::of_any_size();
    let own = shop.grant(1);
    shop.fill_leased("k/", 5, own);
    let awaited = |shop: &Shop, query, details| shop.store.awaited_revision(&AnyRead::Plain { query, details });
    let (key, leases) = (|| Query::Get { key: "k/0000000".into() }, || Query::Leases { from: None });
    assert_eq!(awaited(&shop, leases(), false), None);
    assert_eq!(shop.store.apply_slice(99, Stamp(SECOND_NS), &ClusterCommand::Expire.encode(), 2), None);
    let next = Some(shop.store.revision().next());
    assert_eq!(
        [awaited(&shop, leases(), false), awaited(&shop, key(), true), awaited(&shop, key(), false)],
        [next, next, None]
    );
}

#[test]
fn a_session_keeps_a_few_bytes_whatever_a_transaction_reads() {
    let mut shop = Shop::of_any_size();
    shop.set("large", &"v".repeat(1 << 20)).unwrap();
    let steps = (0..128).flat_map(|number| [get(prefix("")), put(&format!("k/{number}"), "1")]);
    let entry = Write::Outlined(all_of(steps), PinId(1)).seal(&header(8, 1), &Principal::nobody());
    let (before, reply) = (shop.store.kept_bytes(), shop.entry_with_results(0, &entry));
    assert!(Outline::from_payload(&reply.results).unwrap().has_reads);
    assert!(shop.store.kept_bytes() - before < 16, "{} bytes", shop.store.kept_bytes() - before);
    assert_eq!(shop.entry_with_results(0, &entry), reply, "a retry gets the same");
}

#[test]
fn a_deletion_makes_room_for_the_puts_of_its_transaction_and_a_refusal_leaves_nothing() {
    let mut shop = Shop::of_any_size();
    shop.fill("k/", 100);
    let (quota_bytes, before) = (shop.store.live_bytes(), shop.store.revision());
    shop.entry(0, &ClusterCommand::SetQuota { quota_bytes: Some(quota_bytes) }.encode()).unwrap();
    let replace = |value_bytes| Write::Op(all_of([Op::delete_prefix("k/"), put("a", &"v".repeat(value_bytes))]));
    let fitting = quota_bytes as usize - kv_store::VERSION_OVERHEAD_BYTES - 1;
    assert_eq!(shop.write(&replace(fitting + 1)), Err(Refusal::NoSpace { live_bytes: quota_bytes + 1, quota_bytes }));
    assert_eq!((shop.store.revision(), shop.store.key_count()), (before, 100));
    shop.write(&replace(fitting)).unwrap();
    assert_eq!(shop.store.live_bytes(), quota_bytes);
}

#[test]
fn a_read_of_the_past_fails_only_the_branch_that_runs() {
    let mut shop = Shop::of_any_size();
    shop.fill("k/", 1);
    let (current, future) = (shop.store.revision(), |at| Op::GetAt(Get::all(prefix("")), at));
    let txn = |compare| {
        Write::Op(Op::Txn(
            Txn::if_all([compare]).then([put("a", "1"), future(current.next())]).otherwise([put("b", "1")]),
        ))
    };
    assert_eq!(shop.write(&txn(Compare::absent("a"))), Err(Refusal::FutureRevision { current }));
    assert_eq!(shop.write(&txn(Compare::exists("a"))).unwrap().revision, current.next());
    assert_eq!((shop.value("a"), shop.value("b").as_deref()), (None, Some("1")));
}

#[test]
fn what_level_4_adds_is_refused_below_it_as_release_0_1_1_does() {
    type IsExpected<'a> = &'a dyn Fn(&Refusal) -> bool;
    let long_key = |size_bytes| Op::Put(Put::new(vec![b'k'; size_bytes], "v"));
    let kept = |number| Op::Put(Put { value: None, ..Put::new(format!("v/{number}"), "") });
    let too_large = |refusal: &Refusal| matches!(refusal, Refusal::TooLarge { .. });
    let unreadable = |refusal: &Refusal| *refusal == Refusal::Unreadable;
    let cases: [(Write, IsExpected<'_>); 5] = [
        (Write::Outlined(put("a", "1"), PinId(1)), &unreadable),
        (Write::Op(Op::GetAt(Get::all(prefix("x")), Revision(2))), &unreadable),
        (Write::Op(all_of(vec![put("a", "1"); MAX_OP_PARTS])), &unreadable),
        (Write::Op(long_key(MAX_KEY_BYTES + 1)), &too_large),
        (Write::Op(all_of((0..11).map(kept))), &too_large),
    ];
    let (mut old, value) = (Shop::with_ops(), "v".repeat(MAX_PUT_BYTES));
    (0..11).for_each(|number| drop(old.write(&Write::Op(put(&format!("v/{number}"), &value))).unwrap()));
    let mut new = old.clone();
    new.store.raise_feature_level(ANY_SIZE_LEVEL);
    for (write, is_expected) in cases {
        assert!(is_expected(&old.write(&write).unwrap_err()));
        new.write(&write).unwrap();
    }
    new.write(&Write::Op(long_key(MAX_LONG_KEY_BYTES))).unwrap();
    assert!(too_large(&new.write(&Write::Op(long_key(MAX_LONG_KEY_BYTES + 1))).unwrap_err()));
    assert_eq!(restored(&new.store), new.store);
}

/// Nodes of 0.1.1 apply the same entry, and stop at their limit.
#[test]
fn below_the_level_a_deletion_stops_at_the_limit_of_a_command() {
    let mut shop = Shop::with_ops();
    (0..101).for_each(|folder| shop.fill(&format!("k/{folder}/"), 100));
    let keys_before = shop.store.key_count();
    shop.write(&Write::Op(Op::Delete(prefix("k/")))).unwrap();
    assert_eq!(keys_before - shop.store.key_count(), kv_store::MAX_KEYS_PER_COMMAND);
}

/// `raftctl` 0.1.1 verifies each backup, and knows version 4.
#[test]
fn only_a_long_key_makes_a_snapshot_of_version_5() {
    let mut shop = Shop::of_any_size();
    shop.write(&Write::Op(all_of([put("b", "2"), put("a", "2")]))).unwrap();
    assert_eq!(snapshot(&shop.store)[0], 4);
    shop.write(&Write::Op(Op::set(Bytes::from(vec![1; MAX_KEY_BYTES + 1]), ""))).unwrap();
    assert_eq!(snapshot(&shop.store)[..2], [5, 4]);
    assert_eq!(restored(&shop.store), shop.store);
}

#[test]
fn a_long_history_is_compacted_within_a_few_percent_of_its_age() {
    const AGE_SECONDS: u64 = 24 * 3_600;
    let (mut shop, policy) = (Shop::of_any_size(), Policy { history_bytes: u64::MAX, quota_bytes: None });
    for second in (10..2 * AGE_SECONDS).step_by(10) {
        let now = Stamp(second * SECOND_NS);
        shop.request(now.0, kv_store::SessionHeader::only(kv_store::ClientId(second), now, now), set("k", "v"))
            .unwrap();
        while let Some(command) = shop.store.due_maintenance_within(now, &policy, AGE_SECONDS * SECOND_NS) {
            shop.entry(now.0, &command.encode()).unwrap();
        }
        let kept_seconds = 10 * (shop.store.revision().0 - shop.store.oldest_revision().0);
        assert!(
            (second.min(AGE_SECONDS)..AGE_SECONDS / 100 * 106).contains(&kept_seconds),
            "{kept_seconds} s at {second} s"
        );
    }
    assert_eq!(restored(&shop.store), shop.store);
    assert_eq!(shop.store.due_maintenance_within(Stamp(u64::MAX - 1), &policy, u64::MAX), None);
}
