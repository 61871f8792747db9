//! Surveys: the history of keys, the age of revisions, and many leases at once.

use kv_store::api::Consistency;
use kv_store::auth::{Identity, Permission};
use kv_store::ops::{KeyChange, Op, OpRequest, PutLease, Read, Write};
use kv_store::protocol::{
    ClientInfo, ClientList, Findings, History, HistoryPage, HistoryPlace, Inquiry, Survey, Surveyed,
};
use kv_store::{Keys, KvStore, Revision, Stamp};

use crate::auth::prefix;
use crate::golden::Golden;
use crate::ops::{all_of, lease, leased, put, restored};
use crate::support::{Shop, bytes, set};

const SECOND: u64 = 1_000_000_000;

fn survey(store: &KvStore, survey: Survey, now: u64) -> (Surveyed, usize) {
    let (payload, visited) = store.read(&Read::Survey(survey), Stamp(now));
    (Surveyed::from_payload(&payload.unwrap()).unwrap(), visited)
}

/// All pages, and the most keys that one has visited.
fn history(store: &KvStore, keys: &Keys, limit: u64, now: u64) -> (Vec<(KeyChange, Option<u64>)>, usize) {
    let (mut all, mut most_visited, mut place) = (Vec::new(), 0, Some(HistoryPlace::LATEST));
    while let Some(start) = place {
        let (page, visited) = survey(store, Survey::History(History { keys: keys.clone(), start, limit }), now);
        let Surveyed::History(HistoryPage { changes, next, .. }) = page else { panic!("{page:?}") };
        all.extend(changes.into_iter().map(|aged| (aged.change, aged.age_ms)));
        (place, most_visited) = (next, most_visited.max(visited));
    }
    (all, most_visited)
}

#[test]
fn the_history_has_the_events_of_each_revision_in_pages_of_any_size() {
    let mut shop = Shop::of_any_size();
    for round in 0..60_u64 {
        let puts = (0..round % 5).map(|step| put(&format!("k/{}", (round * 3 + step) % 7), &round.to_string()));
        let deletion = (round % 11 == 0).then(|| Op::delete_prefix("k/"));
        shop.op(all_of(deletion.into_iter().chain(puts).chain([put("other", "")]))).unwrap();
    }
    for oldest in [1, 24, 58] {
        let _ = shop.write(&Write::Compact(Revision(oldest)));
        let store = &shop.store;
        let single = (0..8).map(|number| Keys::Key(bytes(&format!("k/{number}"))));
        for keys in single.chain([prefix(""), prefix("k/"), Keys::range(bytes("k/2"), Some(bytes("k/5")))]) {
            let events = (oldest..=store.revision().0).rev().flat_map(|revision| store.events(Revision(revision)));
            let mut wanted: Vec<_> = events
                .filter(|event| keys.contains(event.key()))
                .map(|event| (event.revision(), event.value()))
                .collect();
            if let Keys::Key(key) = &keys {
                let first = (oldest..=store.revision().0).flat_map(|revision| store.events(Revision(revision)));
                let before = match first.filter(|event| event.key() == key).map(|event| event.to_change(true)).next() {
                    Some(change) => change.previous.map(|item| (item.mod_revision, Some(item.value))),
                    None => store.get_at(key, store.revision()).map(|item| (item.mod_revision, Some(item.value))),
                };
                wanted.extend(before);
            }
            for (store, limit) in [(store, 1), (store, 3), (store, u64::MAX), (&restored(store), 2)] {
                let found = history(store, &keys, limit, 0).0.into_iter();
                let found: Vec<_> =
                    found.map(|(change, _)| (change.revision, change.current.map(|item| item.value))).collect();
                assert_eq!(found, wanted, "{keys} since {oldest}");
            }
        }
    }
}

#[test]
fn a_page_visits_few_revisions_and_those_of_one_key_only_its_own() {
    let mut shop = Shop::of_any_size();
    shop.set("rare", "1").unwrap();
    (0..3_000).for_each(|_| _ = shop.set("busy", "").unwrap());
    let ((of_prefix, most_visited), (of_key, visited)) =
        (history(&shop.store, &prefix("r"), 9, 0), history(&shop.store, &Keys::Key(bytes("rare")), 9, 0));
    assert!(of_prefix.len() == 1 && of_prefix == of_key);
    assert_eq!((most_visited, visited), (1_001, 1));
}

/// Only the first revision of a burst has a mark of its own.
#[test]
fn a_time_in_the_past_includes_the_whole_burst_before_it() {
    let mut shop = Shop::of_any_size();
    for stamp in [100 * SECOND, 100 * SECOND + 1, 100 * SECOND + 2, 700 * SECOND, 700 * SECOND + SECOND / 2] {
        shop.at(stamp, set("a", "")).unwrap();
    }
    let now = 760 * SECOND;
    let ages: Vec<_> =
        history(&shop.store, &prefix(""), 9, now).0.into_iter().map(|(_, age_ms)| age_ms.unwrap()).collect();
    assert_eq!(ages, [59_500, 60_000, 660_000, 660_000, 660_000]);
    for (ago_ms, revision) in
        [(0, Some(5)), (59_500, Some(5)), (59_501, Some(4)), (600_000, Some(3)), (660_001, None), (u64::MAX, None)]
    {
        assert_eq!(
            survey(&shop.store, Survey::RevisionAgo(ago_ms), now).0,
            Surveyed::RevisionAgo(revision.map(Revision)),
            "{ago_ms}"
        );
    }
}

#[test]
fn a_user_learns_the_ranges_that_it_may_read() {
    let grants = [
        (Permission::Read, prefix("b")),
        (Permission::Write, prefix("a")),
        (Permission::ReadWrite, prefix("c")),
        (Permission::Read, prefix("x")),
    ];
    let (shop, user) = Shop::with_user(&grants);
    let readable = |identity| shop.store.auth().readable(identity);
    assert_eq!(readable(user), [Keys::range(bytes("b"), Some(bytes("d"))), prefix("x")]);
    assert_eq!((readable(Identity::OWNER), readable(Identity::ANONYMOUS)), (vec![prefix("")], vec![]));
}

#[test]
fn formats() {
    let mut golden = Golden::new("surveys.txt", include_str!("golden/surveys.txt"));
    let mut shop = Shop::of_any_size();
    shop.write(&Write::GrantLease { id: Some(lease(300)), ttl_ms: 5_000 }).unwrap();
    shop.op(all_of([leased("a", PutLease::Granted(lease(300))), put("b", "1")])).unwrap();
    let wanted = History { keys: prefix(""), start: HistoryPlace::at(Revision(300)), limit: 1 };
    for (name, survey) in [
        ("history", Survey::History(wanted)),
        ("revision_ago", Survey::RevisionAgo(300)),
        ("leases", Survey::Leases(vec![lease(300), lease(1)])),
    ] {
        let read = Read::Survey(survey);
        let request = OpRequest::Read(read.clone(), Consistency::Lease);
        assert_eq!(OpRequest::from_payload(&golden.check_bytes(name, &request.to_payload())), Some(Ok(request)));
        golden.check_bytes(&format!("{name}_result"), &shop.store.read(&read, Stamp(SECOND)).0.unwrap());
    }
    let client = ClientInfo {
        address: Some("a:1".into()),
        protocol: "native".into(),
        user: Some("u".into()),
        is_encrypted: true,
        age_ms: 2,
        idle_ms: 3,
        requests: 4,
        keys_visited: 5,
        written_bytes: 6,
        watches: 7,
    };
    for (name, inquiry, findings) in [
        ("clients", Inquiry::Clients, Findings::Clients(ClientList { busiest: vec![client], count: 8 })),
        ("readable", Inquiry::Readable, Findings::Readable(vec![prefix("p")])),
    ] {
        let request = OpRequest::Inquiry(inquiry);
        assert_eq!(OpRequest::from_payload(&golden.check_bytes(name, &request.to_payload())), Some(Ok(request)));
        golden.check(&format!("{name}_result"), &findings);
    }
    golden.end();
}
