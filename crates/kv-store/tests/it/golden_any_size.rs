//! The formats of feature level 4, byte for byte, by the rules of `golden`.

use kv_store::api::Consistency;
use kv_store::ops::{Get, KeyChange, Op, OpEnvelope, OpRequest, Read, WatchPush, Write};
use kv_store::protocol::{ANY_SIZE_LEVEL, At, Direction, Listed, Listing, Outline, PinId, Span, Wanted};
use kv_store::{Limits, MAX_KEY_BYTES, Principal, Revision, Stamp};

use crate::auth::prefix;
use crate::golden::{Golden, assert_variants};
use crate::golden_ops::{item, range};
use crate::ops::{all_of, get, put};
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
    let envelope =
        OpEnvelope { session: header(1, 2), principal: Principal::nobody(), write: Write::Outlined(all_of(ops), pin) };
    let entry = golden.check_bytes("outlined", &envelope.encode());
    assert_eq!(OpEnvelope::decode(&entry), Some(Ok(envelope)));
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
    golden.end();
}
