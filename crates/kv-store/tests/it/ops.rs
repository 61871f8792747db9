//! Operations: their feature level, retries and rights.

use std::num::NonZeroU64;

use bytes::Bytes;
use kv_store::auth::Permission::{self, ReadWrite};
use kv_store::auth::{AUTH_LEVEL, Change, ChangeError, Denial, Identity, ROOT, Right};
use kv_store::ops::{Compare, Get, OPS_LEVEL, Op, OpResult, Put, PutLease, Read, Txn, Write};
use kv_store::{
    ClusterCommand, Command, Effect, Keys, KvStore, LeaseChoice, LeaseId, Principal, Refusal, Revision, Stamp, Test,
};

use crate::auth::prefix;
use crate::support::{Reply, Shop, bytes, done, header, restore, snapshot};

pub(crate) type Results = Result<Vec<OpResult>, Refusal>;

pub(crate) fn lease(id: u64) -> LeaseId {
    LeaseId(NonZeroU64::new(id).unwrap())
}

pub(crate) fn put(key: &str, value: &str) -> Op {
    Op::Put(Put::new(bytes(key), bytes(value)))
}

pub(crate) fn leased(key: &str, lease: PutLease) -> Op {
    Op::Put(Put { lease, ..Put::new(bytes(key), "1") })
}

pub(crate) fn get(keys: Keys) -> Op {
    Op::Get(Get::all(keys))
}

pub(crate) fn all_of(then: impl IntoIterator<Item = Op>) -> Op {
    Op::Txn(Txn { then: then.into_iter().collect(), ..Txn::default() })
}

pub(crate) fn only_if(keys: Keys, test: Test) -> Op {
    Op::Txn(Txn { compares: vec![Compare::new(keys, test)], ..Txn::default() })
}

/// A store from a snapshot of `store`, at the same feature level.
pub(crate) fn restored(store: &KvStore) -> KvStore {
    let mut restored = restore(*store.limits(), [&*snapshot(store)]).unwrap();
    restored.raise_feature_level(store.feature_level());
    restored
}

impl Shop {
    pub(crate) fn with_ops() -> Self {
        let mut shop = Self::new();
        shop.store.raise_feature_level(OPS_LEVEL);
        shop
    }

    fn sealed(&self, write: &Write) -> Bytes {
        write.seal(&self.new_session(), &Principal::nobody())
    }

    pub(crate) fn write(&mut self, write: &Write) -> Reply {
        self.entry(1, &self.sealed(write))
    }

    pub(crate) fn op(&mut self, op: Op) -> Results {
        let reply = self.entry_with_results(1, &self.sealed(&Write::Op(op)));
        reply.outcome.map(|_| OpResult::from_payload(&reply.results).unwrap())
    }

    pub(crate) fn read(&self, read: &Read) -> Results {
        self.store.read(read, Stamp(0)).0.map(|results| OpResult::from_payload(&results).unwrap())
    }

    fn op_as(&mut self, sender: Identity, write: &Write) -> Reply {
        self.entry(1, &sender.attribute(&self.sealed(write)))
    }
}

#[test]
fn below_level_3_an_operation_is_like_any_unreadable_entry() {
    for level in 0..OPS_LEVEL {
        let mut shop = Shop::new();
        shop.store.raise_feature_level(level);
        let mut old = shop.clone();
        let writes = [Write::Op(put("a", "1")), Write::GrantLease { id: None, ttl_ms: 9 }, Write::Compact(Revision(0))];
        for write in &writes {
            assert_eq!(shop.write(write), Err(Refusal::Unreadable));
            assert_eq!(shop.op_as(Identity::OWNER, write), Err(Refusal::Unreadable));
        }
        assert_eq!(shop.change(Change::EnableExisting), Err(Refusal::Unreadable));
        (0..7).for_each(|_| _ = old.entry(1, &bytes("no entry")));
        assert_eq!(shop.store, old.store);
        assert_eq!(snapshot(&shop.store)[0], 1);
    }
}

#[test]
fn snapshots_have_version_4_only_after_an_operation() {
    let mut shop = Shop::with_ops();
    let lease = LeaseChoice::Own { ttl_ms: 1 };
    shop.apply(Command::SetLeased { key: bytes("a"), value: bytes("1"), if_absent: false, lease }).unwrap();
    shop.entry(2_000_000, &ClusterCommand::Expire.encode()).unwrap();
    shop.read(&Read::Op(get(prefix("")))).unwrap();
    assert_eq!((shop.store.revision(), snapshot(&shop.store)[0]), (Revision(2), 1));
    // Older versions cannot read this refusal, which is kept.
    assert_eq!(shop.op(leased("a", PutLease::Keep)), Err(Refusal::NoSuchKey));
    assert_eq!(snapshot(&shop.store)[0], 4);
    shop.store.begin_new_history();
    assert_eq!(restored(&shop.store), shop.store);
}

#[test]
fn the_first_operation_moves_an_empty_store_to_revision_1_also_during_a_snapshot() {
    let mut shop = Shop::with_ops();
    let (empty, mut cursor) = (snapshot(&shop.store), shop.store.begin_snapshot());
    assert_eq!(shop.write(&Write::Op(all_of([]))).unwrap().revision, Revision(1));
    assert_eq!(shop.store.events(Revision(1)).len(), 0);
    assert_eq!(restored(&shop.store), shop.store);
    assert_eq!(shop.set("a", "1"), done(2, Effect::Set { set: true }));
    let pieces = std::iter::from_fn(|| shop.store.snapshot_chunk(&mut cursor, 100));
    assert_eq!(pieces.flatten().collect::<Vec<_>>(), empty);
}

#[test]
fn a_retry_gets_the_first_reply_and_its_results_also_after_a_snapshot() {
    let count = || Op::Increment { key: bytes("n"), by: 1 };
    for write in [
        Write::Op(all_of([count(), get(prefix(""))])),
        Write::Op(get(prefix(""))),
        Write::Op(leased("later", PutLease::Keep)),
        Write::GrantLease { id: Some(lease(1)), ttl_ms: 9 },
        Write::GrantLease { id: None, ttl_ms: 9 },
        Write::Compact(Revision(2)),
    ] {
        let mut shop = Shop::with_ops();
        shop.op(count()).unwrap();
        let entry = write.seal(&header(1, 1), &Principal::nobody());
        let first = shop.entry_with_results(1, &entry);
        shop.set("later", "1").unwrap();
        let before = (shop.store.state_hash(), shop.store.lease_count());
        assert_eq!(shop.entry_with_results(9, &entry), first, "{write:?}");
        shop.store = restored(&shop.store);
        assert_eq!(shop.entry_with_results(9, &entry), first, "{write:?}");
        assert_eq!((shop.store.state_hash(), shop.store.lease_count()), before);
    }
}

#[test]
fn an_operation_over_the_quota_changes_nothing() {
    let mut shop = Shop::with_ops();
    shop.op(put("a", "1")).unwrap();
    shop.entry(1, &ClusterCommand::SetQuota { quota_bytes: Some(shop.store.live_bytes()) }.encode()).unwrap();
    let another = || leased("b", PutLease::Own { ttl_ms: 9 });
    assert!(matches!(shop.op(another()), Err(Refusal::NoSpace { .. })));
    assert_eq!((shop.store.revision(), shop.store.lease_count()), (Revision(2), 0));
    shop.op(all_of([another(), Op::Delete(prefix("a"))])).unwrap();
}

#[test]
fn enable_existing_needs_a_root_user() {
    let mut shop = Shop::with_ops();
    shop.change(Change::AddUser { user: ROOT.into(), password: Some(crate::auth::hash(1)) }).unwrap();
    assert_eq!(shop.change(Change::EnableExisting), Err(Refusal::AuthChange(ChangeError::RootUser)));
    shop.change(Change::GrantRole { user: ROOT.into(), role: ROOT.into() }).unwrap();
    shop.change(Change::EnableExisting).unwrap();
    assert!(shop.store.is_auth_enabled() && shop.store.auth().password(ROOT).is_some());
    assert_eq!(snapshot(&shop.store)[0], 3, "as at level {AUTH_LEVEL}");
}

fn shop_with_user() -> (Shop, Identity) {
    let permissions = [(Permission::Read, prefix("r")), (Permission::Write, prefix("w")), (ReadWrite, prefix("b"))];
    let (mut shop, app) = Shop::with_user(&permissions);
    shop.store.raise_feature_level(OPS_LEVEL);
    (shop, app)
}

fn range(from: &str, to: &str) -> Keys {
    Keys::Range { from: format!("{from}1").into(), to: Some(format!("{to}2").into()) }
}

#[test]
fn an_operation_needs_the_rights_for_all_that_it_may_read_or_write() {
    let (mut shop, app) = shop_with_user();
    type Build = fn(&str) -> Op;
    let table: [(&str, Build); 12] = [
        ("wb", |key| put(key, "1")),
        ("wb", |key| leased(key, PutLease::Own { ttl_ms: 9 })),
        ("wb", |key| Op::Delete(Keys::Key(bytes(key)))),
        ("wb", |key| Op::Delete(range(key, key))),
        ("", |key| Op::Delete(range(key, "z"))),
        ("b", |key| Op::Increment { key: bytes(key), by: 1 }),
        ("rb", |key| get(Keys::Key(bytes(key)))),
        ("rb", |key| get(prefix(key))),
        ("", |key| get(Keys::Range { from: bytes(key), to: None })),
        ("rb", |key| Op::Get(Get { limit: 0, count: true, ..Get::all(range(key, key)) })),
        ("rb", |key| only_if(range(key, key), Test::Absent)),
        ("", |key| only_if(range(key, "z"), Test::Absent)),
    ];
    for (allowed, build) in table {
        for key in ["r", "w", "b", "x"] {
            let untaken = all_of([Op::Txn(Txn { otherwise: vec![build(key)], ..Txn::default() })]);
            for op in [build(key), untaken] {
                if op.only_reads() {
                    let verdict = shop.store.auth().check(app, Right::for_read(&Read::Op(op.clone())));
                    assert_eq!(verdict.is_ok(), allowed.contains(key), "{op:?}");
                }
                let (write, before) = (Write::Op(op), shop.store.revision());
                assert_eq!(shop.write(&write), Err(Refusal::Denied(Denial::Unauthenticated)));
                let reply = shop.op_as(app, &write);
                assert_eq!(reply.is_ok(), allowed.contains(key), "{write:?}: {reply:?}");
                assert!(reply.is_ok() || (matches!(reply, Err(Refusal::Denied(_))) && shop.store.revision() == before));
            }
        }
    }
}

#[test]
fn leases_compaction_and_the_past_need_their_rights() {
    let (mut shop, app) = shop_with_user();
    let (id, compact) = (lease(1), Write::Compact(Revision(1)));
    let attach = |key| Write::Op(leased(key, PutLease::Granted(id)));
    shop.op_as(app, &Write::GrantLease { id: Some(id), ttl_ms: 9 }).unwrap();
    shop.op_as(app, &attach("w")).unwrap();
    assert_eq!(shop.op_as(app, &attach("r")), Err(Refusal::Denied(Denial::Write)));
    shop.op_as(Identity::OWNER, &attach("x")).unwrap();
    assert_eq!(shop.op_as(app, &attach("b")), Err(Refusal::Denied(Denial::Lease)));
    assert_eq!(shop.op_as(app, &compact), Err(Refusal::Denied(Denial::Root)));
    shop.op_as(Identity::OWNER, &compact).unwrap();

    let check = |read| shop.store.auth().check(app, Right::for_read(&read));
    assert_eq!(check(Read::Past(Get::all(range("r", "r")), Revision(1))), Ok(()));
    assert_eq!(check(Read::Past(Get::all(range("r", "w")), Revision(1))), Err(Denial::Read));
    assert_eq!(check(Read::Lease { id, keys_from: None }), Ok(()));
    assert_eq!(check(Read::Lease { id, keys_from: Some(Bytes::new()) }), Err(Denial::Root));
    assert_eq!(shop.read(&Read::Op(put("w", "1"))), Err(Refusal::Unreadable), "a read has no right to write");
}

#[test]
fn a_retry_gets_its_reply_after_a_revocation() {
    let (mut shop, app) = shop_with_user();
    let entry = app.attribute(&shop.sealed(&Write::Op(put("w", "1"))));
    let first = shop.entry_with_results(1, &entry);
    shop.change(Change::DeleteRole { role: "app".into() }).unwrap();
    assert!(first.outcome.is_ok());
    assert_eq!(shop.entry_with_results(1, &entry), first);
}
