//! The formats of operations, byte for byte, by the rules of `golden`.

use kv_store::api::{Consistency, RequestError, RequestErrorKind};
use kv_store::auth::{Change, Identity};
use kv_store::ops::{
    Compare, Condition, Get, KeyChange, KeyValue, LeaseEnd, LeasePage, OPS_LEVEL, Op, OpRequest, OpResult, Page, Put,
    PutLease, Read, Txn, WatchPush, Write,
};
use kv_store::protocol::{AnyEnvelope, AnyWrite, LogEntry};
use kv_store::{
    ClusterCommand, Command, Envelope, Keys, LeaseInfo, Limits, Principal, Refusal, Relation, Reply, Revision, Test,
};

use crate::auth::prefix;
use crate::golden::{Golden, assert_variants};
use crate::ops::{all_of, get, lease, leased, put};
use crate::support::{Shop, bytes, header, restore, snapshot};

#[test]
fn operations() {
    let mut golden = Golden::new("ops.txt", include_str!("golden/ops.txt"));
    entries(&mut golden);
    requests(&mut golden);
    results(&mut golden);
    pushes(&mut golden);
    state(&mut golden);
    golden.end();
}

pub(crate) fn range() -> Keys {
    Keys::Range { from: bytes("a"), to: Some(bytes("c")) }
}

pub(crate) fn item() -> KeyValue {
    let (create_revision, mod_revision) = (Revision(3), Revision(300));
    KeyValue { key: bytes("k"), value: bytes("v"), create_revision, mod_revision, version: 2, lease: Some(lease(5)) }
}

fn entries(golden: &mut Golden) {
    let of_lease = Compare { keys: range(), condition: Condition::Lease(Relation::Less, Some(lease(300))) };
    let compares = vec![Compare::new(prefix("p"), Test::Absent), of_lease];
    let txn = Txn { compares, then: vec![all_of([put("k", "v")])], otherwise: vec![get(Keys::Key(bytes("k")))] };
    let sealed = |sender, write| {
        let (principal, write) = (Principal::new(bytes("u")).unwrap(), AnyWrite::Model(write));
        LogEntry::Write { sender, envelope: AnyEnvelope { session: header(1, 2), principal, write } }
    };
    for (name, write) in [
        ("get", Write::Op(Op::Get(Get { keys: range(), limit: 300, keys_only: false, count: true }))),
        ("put", Write::Op(put("k", "v"))),
        ("put_keep", Write::Op(Op::Put(Put { key: bytes("k"), value: None, lease: PutLease::Keep }))),
        ("put_granted", Write::Op(leased("k", PutLease::Granted(lease(300))))),
        ("put_own", Write::Op(leased("k", PutLease::Own { ttl_ms: 300 }))),
        ("delete", Write::Op(Op::Delete(Keys::Range { from: bytes("a"), to: None }))),
        ("increment", Write::Op(Op::Increment { key: bytes("k"), by: -300 })),
        ("txn", Write::Op(Op::Txn(txn))),
        ("grant", Write::GrantLease { id: None, ttl_ms: 300 }),
        ("grant_chosen", Write::GrantLease { id: Some(lease(5)), ttl_ms: 300 }),
        ("compact", Write::Compact(Revision(300))),
    ] {
        let envelope = sealed(None, write);
        let fixture = golden.check_bytes(name, &envelope.encode());
        assert!(Envelope::decode(&fixture).is_err(), "it is no plain command");
        assert_eq!(LogEntry::decode(&fixture), Ok(envelope));
    }
    let (sender, change) = (Identity::OWNER, Box::new(Change::EnableExisting));
    for (name, entry) in [
        ("attributed", sealed(Some(sender), Write::Op(put("k", "v")))),
        ("enable_existing", LogEntry::ChangeUsers { sender, session: header(1, 2), change }),
    ] {
        let fixture = golden.check_bytes(name, &entry.encode());
        assert_eq!(LogEntry::may_change_users(&fixture), name != "attributed");
        assert_eq!(LogEntry::decode(&fixture), Ok(entry));
    }
    assert_variants::<PutLease>(4);
    assert_variants::<Condition>(2);
}

fn requests(golden: &mut Golden) {
    let of_lease = Read::Lease { id: lease(300), keys_from: Some(bytes("k")) };
    for (name, request) in [
        ("read", OpRequest::Read(Read::Op(get(range())), Consistency::Linearizable)),
        ("read_past", OpRequest::Read(Read::Past(Get::all(prefix("p")), Revision(300)), Consistency::Local)),
        ("read_lease", OpRequest::Read(of_lease, Consistency::Lease)),
        ("watch", OpRequest::Watch { keys: range(), from: Some(Revision(300)), previous: true }),
        ("progress", OpRequest::Progress),
    ] {
        let fixture = golden.check_bytes(name, &request.to_payload());
        assert!(Envelope::decode(&fixture).is_err(), "it is no plain command");
        assert_eq!(OpRequest::from_payload(&fixture), Some(Ok(request)));
    }
}

fn results(golden: &mut Golden) {
    let info = LeaseInfo { id: lease(5), ttl_ms: 300, left_ms: 200, keys: 2 };
    let results = vec![
        OpResult::Txn { succeeded: true },
        OpResult::Got(Page { items: vec![item()], counted: 300, next: Some(bytes("l")) }),
        OpResult::Put,
        OpResult::Deleted { keys: 300, more: true },
        OpResult::Incremented(-300),
        OpResult::Lease(LeasePage { lease: info, keys: vec![bytes("k")], next: Some(bytes("l")) }),
    ];
    assert_eq!(OpResult::from_payload(&golden.check_bytes("results", &OpResult::to_payload(&results))), Some(results));
    assert_variants::<OpResult>(6);
    let refusals = [
        Refusal::NoSuchKey,
        Refusal::LeaseExists { id: lease(300) },
        Refusal::TooManyParts,
        Refusal::TooManyKeys,
        Refusal::Compacted { oldest: Revision(300) },
        Refusal::FutureRevision { current: Revision(300) },
    ];
    golden.check("refusals", &refusals);

    let entry = Write::Op(put("k", "v")).seal(&header(1, 2), &Principal::nobody());
    let (reply, mut encoded) = (Shop::with_ops().entry_with_results(1, &entry), Vec::new());
    reply.encode(&mut encoded);
    assert_eq!(Reply::decode(&golden.check_bytes("reply", &encoded)), Ok(reply));
}

fn pushes(golden: &mut Golden) {
    let (key, revision) = (bytes("k"), Revision(300));
    let written = KeyChange { key, revision, current: Some(item()), previous: None, lease_end: None, last: false };
    let ended =
        |end| KeyChange { current: None, previous: Some(item()), lease_end: Some(end), last: true, ..written.clone() };
    golden.check(
        "changes",
        &WatchPush::Changes(vec![written.clone(), ended(LeaseEnd::Expired), ended(LeaseEnd::Revoked)]),
    );
    let kind = RequestErrorKind::Compacted { oldest: revision };
    golden.check("ended", &WatchPush::Ended(RequestError { kind, message: "no".into(), maybe_applied: false }));
    assert_variants::<LeaseEnd>(2);
}

fn state(golden: &mut Golden) {
    let (mut shop, id) = (Shop::with_ops(), lease(5));
    shop.write(&Write::GrantLease { id: Some(id), ttl_ms: 300 }).unwrap();
    let own = |key, ttl_ms| leased(key, PutLease::Own { ttl_ms });
    shop.op(all_of([leased("a", PutLease::Granted(id)), own("b", 1), own("c", 300), get(prefix("c"))])).unwrap();
    shop.apply(Command::RevokeLease { id }).unwrap();
    shop.entry(2_000_000, &ClusterCommand::Expire.encode()).unwrap();
    shop.change(Change::AddRole { role: "r".into() }).unwrap();
    let fixture = golden.check_bytes("snapshot", &snapshot(&shop.store));
    // Byte by byte: an incomplete head is no error.
    let mut restored = restore(Limits::default(), fixture.chunks(1)).unwrap();
    restored.raise_feature_level(OPS_LEVEL);
    assert_eq!(restored, shop.store);
}
