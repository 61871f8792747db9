//! Leases, rule by rule: they expire by stamps, at an entry of the leader, in batches.

use bytes::Bytes;
use kv_store::protocol::AnyRead;
use kv_store::{
    ClusterCommand, Command, Details, EXPIRED_KEYS_PER_COMMAND, Effect, Expiry, Found, LeaseChoice, LeaseId, LeaseInfo,
    MAX_TTL_MS, Outcome, Policy, Query, ReadOptions, Refusal, Revision, Stamp,
};

use crate::support::{Reply, Shop, bytes, restore, set, snapshot};

const MS: u64 = 1_000_000;

fn grant(shop: &mut Shop, stamp: u64, ttl_ms: u64) -> LeaseId {
    let granted = shop.at(stamp, Command::GrantLease { ttl_ms }).unwrap();
    let Effect::Leased { id, ttl_ms: ttl } = granted.effect else { panic!("not granted: {granted:?}") };
    assert_eq!(ttl, ttl_ms);
    id
}

fn put(key: &str, lease: LeaseChoice) -> Command {
    Command::SetLeased { key: bytes(key), value: bytes("v"), if_absent: false, lease }
}

fn leases(shop: &Shop) -> Vec<LeaseInfo> {
    let found = shop.store.query(&Query::Leases { from: None }).found;
    let Found::Leases { leases, next: None } = found else { panic!("not all leases: {found:?}") };
    leases
}

/// The maintenance of the leader at `now`.
fn upkeep(shop: &mut Shop, now: u64) -> Option<Reply> {
    let command = shop.store.due_maintenance(Stamp(now), &Policy { quota_bytes: None, ..Policy::default() })?;
    Some(shop.entry(now, &command.encode()))
}

#[test]
fn keys_expire_when_their_lease_is_due_and_not_before() {
    let mut shop = Shop::new();
    let id = grant(&mut shop, 1, 10);
    for key in ["b", "a"] {
        shop.at(2, put(key, LeaseChoice::Granted(id))).unwrap();
    }
    shop.at(3, set("c", "stays")).unwrap();
    assert_eq!(upkeep(&mut shop, 10 * MS), None, "it was granted at 1");
    let due = 10 * MS + 1;
    assert_eq!(upkeep(&mut shop, due), Some(Ok(Outcome { revision: Revision(4), effect: Effect::Kept })));
    assert_eq!((shop.value("a"), shop.value("b"), shop.value("c").as_deref()), (None, None, Some("stays")));
    let gone: Vec<_> = shop.store.events(Revision(4)).map(|event| (event.key().to_vec(), event.value())).collect();
    assert_eq!(gone, [(b"a".to_vec(), None), (b"b".to_vec(), None)], "one revision, in key order");
    assert_eq!(upkeep(&mut shop, due), None);
    assert_eq!(shop.at(due, Command::KeepAlive { id }), Err(Refusal::NoSuchLease { id }));
    assert_eq!(shop.store.state_hash(), shop.store.recompute_hash());
}

#[test]
fn keep_alive_starts_the_ttl_again() {
    let mut shop = Shop::new();
    let id = grant(&mut shop, 0, 10);
    shop.at(1, put("k", LeaseChoice::Granted(id))).unwrap();
    let kept = shop.at(9 * MS, Command::KeepAlive { id }).unwrap();
    assert_eq!(kept, Outcome { revision: Revision(1), effect: Effect::Leased { id, ttl_ms: 10 } });
    assert_eq!(upkeep(&mut shop, 19 * MS - 1), None);
    assert_eq!(leases(&shop), [LeaseInfo { id, ttl_ms: 10, left_ms: 10, keys: 1 }]);
    upkeep(&mut shop, 19 * MS).unwrap().unwrap();
    assert_eq!((shop.value("k"), leases(&shop)), (None, vec![]));
}

/// Whatever the order of a late keep-alive and the expiry: an expired lease does not come back.
#[test]
fn expired_lease_is_unknown_before_its_keys_are_deleted() {
    let mut shop = Shop::new();
    let id = grant(&mut shop, 0, 10);
    shop.at(1, put("k", LeaseChoice::Granted(id))).unwrap();
    let gone = Err(Refusal::NoSuchLease { id });
    assert_eq!(shop.at(10 * MS, Command::KeepAlive { id }), gone);
    assert_eq!(shop.at(10 * MS, put("other", LeaseChoice::Granted(id))), gone);
    assert_eq!(shop.value("k").as_deref(), Some("v"), "its keys go when the leader says so");
    upkeep(&mut shop, 10 * MS).unwrap().unwrap();
    assert_eq!(shop.value("k"), None);
}

/// A new leader's cluster time may be behind its estimate: only stamps expire a lease.
#[test]
fn expiry_before_the_lease_is_due_deletes_nothing() {
    let mut shop = Shop::new();
    let id = grant(&mut shop, 0, 10);
    shop.at(1, put("k", LeaseChoice::Granted(id))).unwrap();
    shop.entry(10 * MS - 1, &ClusterCommand::Expire.encode()).unwrap();
    assert_eq!(shop.value("k").as_deref(), Some("v"));
    assert_eq!(shop.store.revision(), Revision(1));
}

#[test]
fn key_with_ttl_expires_together_with_its_lease() {
    let mut shop = Shop::new();
    let own = LeaseChoice::Own { ttl_ms: 10 };
    shop.at(0, put("a", own)).unwrap();
    shop.at(0, put("b", own)).unwrap();
    shop.at(0, put("c", own)).unwrap();
    assert_eq!(leases(&shop), [], "nobody has granted one");
    shop.at(5 * MS, put("a", own)).unwrap();
    shop.at(5 * MS, set("b", "for good")).unwrap();
    upkeep(&mut shop, 10 * MS).unwrap().unwrap();
    let values = |shop: &Shop| ["a", "b", "c"].map(|key| shop.value(key).is_some());
    assert_eq!(values(&shop), [true, true, false]);
    upkeep(&mut shop, 15 * MS).unwrap().unwrap();
    assert_eq!(values(&shop), [false, true, false]);
    assert_eq!(upkeep(&mut shop, 1_000 * MS), None, "and nothing is left to end");
}

#[test]
fn key_is_attached_to_the_lease_of_its_last_write() {
    let mut shop = Shop::new();
    let (one, other) = (grant(&mut shop, 0, 10), grant(&mut shop, 0, 20));
    assert!(one != other);
    for (key, lease) in [("moved", one), ("moved", other), ("kept", one), ("counted", one), ("freed", one)] {
        shop.at(1, put(key, LeaseChoice::Granted(lease))).unwrap();
    }
    shop.at(2, set("freed", "v")).unwrap();
    let swap = Command::CompareAndSwap { key: bytes("kept"), expected: bytes("v"), new: bytes("5") };
    shop.at(2, swap).unwrap();
    shop.at(3, Command::Increment { key: bytes("kept"), by: 1 }).unwrap();
    upkeep(&mut shop, 10 * MS).unwrap().unwrap();
    let left: Vec<_> =
        ["moved", "kept", "counted", "freed"].into_iter().filter(|key| shop.value(key).is_some()).collect();
    assert_eq!(left, ["moved", "freed"], "cas and incr change a value, not its lease");
}

#[test]
fn revoking_a_lease_deletes_its_keys() {
    let mut shop = Shop::new();
    let id = grant(&mut shop, 0, 10);
    shop.at(1, put("k", LeaseChoice::Granted(id))).unwrap();
    let revoked = shop.at(2, Command::RevokeLease { id }).unwrap();
    assert_eq!(revoked, Outcome { revision: Revision(2), effect: Effect::Revoked { keys: 1, more: false } });
    assert_eq!(shop.value("k"), None);
    assert_eq!(shop.at(3, Command::RevokeLease { id }), Err(Refusal::NoSuchLease { id }));
}

#[test]
fn mass_expiry_is_split_into_batches() {
    let mut shop = Shop::new();
    let id = grant(&mut shop, 0, 10);
    let count = 2 * EXPIRED_KEYS_PER_COMMAND + 10;
    for number in 0..count {
        shop.at(1, put(&format!("{number:05}"), LeaseChoice::Granted(id))).unwrap();
    }
    for number in 0..10 {
        shop.at(1, put(&format!("own{number}"), LeaseChoice::Own { ttl_ms: 10 })).unwrap();
    }
    let mut left = vec![shop.store.key_count()];
    while let Some(reply) = upkeep(&mut shop, 20 * MS) {
        reply.unwrap();
        left.push(shop.store.key_count());
    }
    assert_eq!(left, [count + 10, count + 10 - EXPIRED_KEYS_PER_COMMAND, 20, 0]);
}

#[test]
fn ttl_is_limited() {
    let mut shop = Shop::new();
    for ttl_ms in [0, MAX_TTL_MS + 1, u64::MAX] {
        assert_eq!(shop.at(0, Command::GrantLease { ttl_ms }), Err(Refusal::TtlOutOfRange));
        assert_eq!(shop.at(0, put("k", LeaseChoice::Own { ttl_ms })), Err(Refusal::TtlOutOfRange));
    }
    grant(&mut shop, 0, MAX_TTL_MS);
    assert_eq!(shop.store.revision(), Revision(0));
}

#[test]
fn restored_store_expires_leases_like_the_original() {
    let mut shop = Shop::new();
    let id = grant(&mut shop, 0, 10);
    shop.at(1, put("granted", LeaseChoice::Granted(id))).unwrap();
    shop.at(1, put("own", LeaseChoice::Own { ttl_ms: 20 })).unwrap();
    let mut restored = Shop::new();
    restored.store = restore(kv_store::Limits::default(), [&*snapshot(&shop.store)]).unwrap();
    assert_eq!(restored.store, shop.store);
    let entry = |command: ClusterCommand| command.encode();
    for stamp in [10 * MS, 20 * MS + 1] {
        let index = shop.store.applied_index() + 1;
        let expire: Bytes = entry(ClusterCommand::Expire);
        let one = shop.store.apply(index, Stamp(stamp), &expire);
        assert_eq!(restored.store.apply(index, Stamp(stamp), &expire), one);
        assert_eq!(restored.store, shop.store);
    }
    assert_eq!(restored.store.key_count(), 0);
}

/// Replicas that expire leases must agree on the next ID.
#[test]
fn lease_ids_depend_on_the_log_alone() {
    let ids = || {
        let mut shop = Shop::new();
        (0..3).map(|_| grant(&mut shop, 0, 10)).collect::<Vec<_>>()
    };
    assert_eq!(ids(), ids());
    let first = ids()[0];
    assert_eq!(first.to_string().len(), 16);
}

#[test]
fn details_contain_expiries_and_keys_of_leases() {
    let mut shop = Shop::new();
    let id = grant(&mut shop, 0, 10);
    shop.at(0, put("granted", LeaseChoice::Granted(id))).unwrap();
    shop.at(0, put("own", LeaseChoice::Own { ttl_ms: 20 })).unwrap();
    shop.at(4 * MS, set("stays", "v")).unwrap();
    let details = |query: &Query| shop.store.details(&shop.store.query(query).found);

    let all = details(&Query::Scan { prefix: bytes(""), from: None, limit: 9, keys_only: true });
    assert_eq!(all.expiries, [Some(Expiry::new(6, Some(id))), Some(Expiry::new(16, None)), None]);
    assert_eq!(details(&Query::Get { key: bytes("own") }).expiries, [Some(Expiry::new(16, None))]);
    assert_eq!(details(&Query::Get { key: bytes("absent") }), Details::default());
    assert_eq!(details(&Query::Leases { from: None }).lease_keys, [[bytes("granted")]]);

    // Encoded, also from and to versions without this variant.
    assert_eq!(Details::from_payload(&all.to_payload()), Some(all));
    assert_eq!(Details::from_payload(&[]), None);
    for options in [ReadOptions::default(), ReadOptions::with_details()] {
        assert_eq!(ReadOptions::from_payload(&options.to_payload()), options);
    }
}

#[test]
fn a_read_reports_the_time_that_is_left_now_and_not_at_the_last_entry() {
    let mut shop = Shop::new();
    shop.at(4 * MS, put("own", LeaseChoice::Own { ttl_ms: 20 })).unwrap();
    let read = AnyRead::Plain { query: Query::Get { key: bytes("own") }, details: true };
    let expiries = |now| Details::from_payload(&shop.store.respond(&read, Stamp(now)).payload).unwrap().expiries;
    assert_eq!(expiries(9 * MS), [Some(Expiry::new(15, None))]);
    assert_eq!(expiries(0), [Some(Expiry::new(20, None))], "the clock of a follower may lag");
}

#[test]
fn listed_keys_of_a_lease_are_bounded() {
    let mut shop = Shop::new();
    let many = grant(&mut shop, 0, MAX_TTL_MS);
    for number in 0..101 {
        shop.at(0, put(&format!("{number:03}"), LeaseChoice::Granted(many))).unwrap();
    }
    let found = shop.store.query(&Query::Leases { from: None }).found;
    assert_eq!(shop.store.details(&found).lease_keys[0].len(), 100);
}
