//! The formats of feature level 4, byte for byte, by the rules of `golden`.

use kv_store::api::Consistency;
use kv_store::ops::{Get, KeyChange, Op, OpRequest, Read, WatchPush, Write};
use kv_store::protocol::{
    ANY_SIZE_LEVEL, At, Direction, Import, ImportedLease, ImportedValue, Listed, Listing, Order, Outline, PinId,
    Profile, Rejection, RosterChange, Span, Wanted,
};
use kv_store::protocol::{AnyEnvelope, AnyWrite, LogEntry};
use kv_store::{Limits, MAX_KEY_BYTES, Principal, Refusal, Revision, Stamp};

use crate::auth::prefix;
use crate::golden::{Golden, assert_variants};
use crate::golden_ops::{item, range};
use crate::ops::{all_of, get, lease, put};
use crate::support::{Shop, bytes, header, restore, snapshot};

#[test]
fn requests_of_any_size() {
    let mut golden = Golden::new("any_size.txt", include_str!("golden/any_size.txt"));
    let (pin, revision, mut shop) = (PinId(300), Revision(300), Shop::of_any_size());
    let ops = [
        put("b", "1"),
        get(range()),
        put("b", "2"),
        Op::increment("a", 3),
        Op::GetAt(Get::all(prefix("p")), Revision(1)),
    ];
    let envelope = entry_of(2, Write::Outlined(all_of(ops), pin));
    let entry = golden.check_bytes("outlined", &envelope.encode());
    assert_eq!(LogEntry::decode(&entry), Ok(envelope));
    let outline = golden.check_bytes("outline", &shop.entry_with_results(1, &entry).results);
    assert!(Outline::from_payload(&outline).is_some_and(|outline| outline.has_reads && outline.has_changed));

    let stored = [At::Pinned(Revision(2)), At::Now, At::Named(Revision(2))].map(|at| Span::Stored(range(), at));
    let spans = [Span::Known(item())].into_iter().chain(stored).collect();
    let wanted = Wanted { limit: 2, count: true, direction: Direction::Descending, value_part: 0..300 };
    let list = Read::List { listings: vec![Listing { spans, wanted }], pin, keeps_pin: true };
    for (name, request) in [
        ("read_outlined", OpRequest::Read(Read::Outlined(get(range()), pin), Consistency::Local)),
        ("list", OpRequest::Read(list.clone(), Consistency::Lease)),
        (
            "relayed_watch",
            OpRequest::RelayedWatch { keys: range(), from: Some(revision), previous: false, previews: true },
        ),
    ] {
        assert_eq!(OpRequest::from_payload(&golden.check_bytes(name, &request.to_payload())), Some(Ok(request)));
    }
    let listed =
        Listed::from_payload(&golden.check_bytes("listed", &shop.store.read(&list, Stamp(0)).0.unwrap())).unwrap();
    assert_eq!((listed[0].items.len(), listed[0].counted, listed[0].spans), (2, 5, 4));
    let change = KeyChange { key: bytes("k"), revision, current: None, previous: None, lease_end: None, last: true };
    golden.check("preview", &WatchPush::Preview(vec![change]));
    assert_variants::<WatchPush>(3);
    assert_variants::<Span>(2);
    assert_variants::<At>(3);
    assert_variants::<Direction>(2);

    shop.op(put(&"k".repeat(MAX_KEY_BYTES + 1), "v")).unwrap();
    let mut restored =
        restore(Limits::default(), golden.check_bytes("snapshot", &snapshot(&shop.store)).chunks(1)).unwrap();
    restored.raise_feature_level(ANY_SIZE_LEVEL);
    assert_eq!(restored, shop.store);

    let quiet = OpRequest::QuietWatch { keys: range(), from: Some(revision), previous: false, previews: true };
    assert_eq!(OpRequest::from_payload(&golden.check_bytes("quiet_watch", &quiet.to_payload())), Some(Ok(quiet)));
    golden.end();
}

#[test]
fn imports_and_the_roster() {
    let (mut golden, mut shop) = (Golden::new("import.txt", include_str!("golden/import.txt")), Shop::of_any_size());
    let (create_revision, mod_revision) = (Revision(2), Revision(9));
    let value = ImportedValue { bytes: bytes("v"), create_revision, mod_revision, version: 3, lease: Some(lease(7)) };
    let import = Import {
        source_revision: Revision(300),
        leases: [(lease(7), ImportedLease { ttl_ms: 5_000, left_ms: 20, is_of_key: false })].into(),
        keys: [(bytes("a"), Some(value)), (bytes("b"), None)].into(),
    };
    let (address, urls) = (|| "b:1".to_owned(), vec!["http://b:1".to_owned()]);
    let join = RosterChange::Order(2, Order::Join { address: address(), becomes_voter: true }, urls.clone());
    for (sequence, (name, write)) in
        (1..).zip([("import", Write::Import(Box::new(import))), ("join", Write::Roster(Box::new(join)))])
    {
        let envelope = entry_of(sequence, write);
        let entry = golden.check_bytes(name, &envelope.encode());
        assert_eq!(LogEntry::decode(&entry), Ok(envelope));
        shop.entry(1, &entry).unwrap();
    }
    let profile = Profile { name: "a".to_owned(), peer_urls: urls, client_urls: vec!["http://a:2".to_owned()] };
    for (name, change) in [
        ("describe", RosterChange::Describe(1, profile)),
        ("promote", RosterChange::Order(1, Order::Promote, Vec::new())),
        ("settle", RosterChange::Settle(1, Order::Promote, Some(Rejection::NotCaughtUp))),
        ("move", RosterChange::Order(3, Order::Move { address: address() }, Vec::new())),
        ("leave", RosterChange::Order(3, Order::Leave, Vec::new())),
        ("forget", RosterChange::Forget(4)),
        ("alarm", RosterChange::Alarm(5, true)),
    ] {
        let entry = LogEntry::Roster(Box::new(change));
        let fixture = golden.check_bytes(name, &entry.encode());
        assert_eq!(LogEntry::decode(&fixture), Ok(entry));
        shop.entry(1, &fixture).unwrap();
    }
    golden.check("impossible_revisions", &Refusal::ImpossibleRevisions);
    assert_variants::<RosterChange>(5);
    assert_variants::<Order>(4);
    assert_variants::<Rejection>(4);

    let mut restored =
        restore(Limits::default(), golden.check_bytes("snapshot", &snapshot(&shop.store)).chunks(1)).unwrap();
    restored.raise_feature_level(ANY_SIZE_LEVEL);
    assert_eq!(restored, shop.store);
    golden.end();
}

fn entry_of(sequence: u64, write: Write) -> LogEntry {
    let (session, write) = (header(1, sequence), AnyWrite::Model(write));
    LogEntry::Write { sender: None, envelope: AnyEnvelope { session, principal: Principal::nobody(), write } }
}
