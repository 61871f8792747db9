//! Sessions, rule by rule: a request is applied at most once.

use bytes::Bytes;
use kv_store::{
    ClientId, Command, EXPIRIES_PER_COMMAND, Effect, Limit, Limits, MAX_AHEAD_NS, MAX_VALUE_BYTES, NotAnInteger,
    ONLY_REQUEST_WINDOW_NS, Part, Refusal, Revision, SESSION_WINDOW_NS, SessionHeader, Stamp,
};

use crate::support::{MINUTE_NS, SECOND_NS, Shop, bytes, counted, done, header, increment, restore, set, snapshot};

/// A request with its own deadline.
fn until(header: SessionHeader, deadline_ns: u64) -> SessionHeader {
    SessionHeader { deadline: Stamp(deadline_ns), ..header }
}

/// A request of a session with a creation time other than 0.
fn born(header: SessionHeader, birth_ns: u64) -> SessionHeader {
    SessionHeader { birth: Stamp(birth_ns), ..header }
}

/// A request that says which others are unanswered.
fn unanswered(header: SessionHeader, lowest_unanswered: u64) -> SessionHeader {
    SessionHeader { lowest_unanswered, ..header }
}

const EXPIRED: Refusal = Refusal::SessionExpired;
const LATE: Refusal = Refusal::DeadlinePassed;

#[test]
fn retry_gets_the_first_reply_and_changes_nothing() {
    let mut shop = Shop::new();
    let first = shop.request(1, header(1, 1), increment("n"));
    shop.request(2, header(2, 1), increment("n")).unwrap();
    let before = shop.store.state_hash();
    assert_eq!(shop.request(3, header(1, 1), increment("n")), first, "with the revision of then");
    assert_eq!((shop.value("n").as_deref(), shop.store.revision()), (Some("2"), Revision(2)));
    assert_eq!(shop.store.state_hash(), before);
}

#[test]
fn reused_sequence_gets_the_first_reply() {
    let mut shop = Shop::new();
    let first = shop.request(1, header(1, 1), increment("n"));
    assert_eq!(shop.request(2, header(1, 1), set("n", "9")), first);
    assert_eq!(shop.value("n").as_deref(), Some("1"));
}

#[test]
fn clients_do_not_share_sequences() {
    let mut shop = Shop::new();
    for client in [1, 2, u64::MAX] {
        shop.request(1, header(client, 1), increment("n")).unwrap();
    }
    assert_eq!((shop.value("n").as_deref(), shop.store.session_count()), (Some("3"), 3));
}

#[test]
fn refusal_of_the_command_is_kept() {
    let mut shop = Shop::new();
    shop.request(1, header(9, 1), set("n", "text")).unwrap();
    let not_integer = Err(Refusal::WrongType(NotAnInteger::Value));
    let lowest_1 = |sequence| unanswered(header(1, sequence), 1);
    assert_eq!(shop.request(1, lowest_1(1), increment("n")), not_integer);
    shop.request(1, header(9, 2), set("n", "1")).unwrap();
    assert_eq!(shop.request(1, lowest_1(1), increment("n")), not_integer, "though it could be done now");
    assert_eq!(shop.request(1, lowest_1(2), increment("")), Err(Refusal::EmptyKey));
    assert_eq!(shop.request(1, lowest_1(2), increment("n")), Err(Refusal::EmptyKey));

    let value = Bytes::from(vec![0; MAX_VALUE_BYTES + 1]);
    let too_large = shop.request(1, lowest_1(3), Command::Set { key: bytes("n"), value, if_absent: false });
    assert!(matches!(too_large, Err(Refusal::TooLarge { what: Part::Value, .. })));
    assert_eq!(shop.request(1, lowest_1(3), set("n", "2")), too_large);
    assert_eq!(shop.value("n").as_deref(), Some("1"));
}

#[test]
fn requests_in_flight_together_have_no_order() {
    let mut shop = Shop::new();
    let request = |sequence| unanswered(header(1, sequence), 1);
    let third = shop.request(1, request(3), increment("n"));
    let first = shop.request(2, request(1), increment("n"));
    let second = shop.request(3, request(2), increment("n"));
    assert_eq!([&first, &second, &third].map(counted), [2, 3, 1]);
    assert_eq!(shop.request(4, request(1), increment("n")), first);
    assert_eq!(shop.request(4, request(3), increment("n")), third);
}

#[test]
fn lowest_unanswered_request_can_be_retried_and_none_below() {
    let mut shop = Shop::new();
    let request = |sequence| unanswered(header(1, sequence), 1);
    for sequence in [1, 2, 3] {
        shop.request(1, request(sequence), increment("n")).unwrap();
    }
    shop.request(1, unanswered(header(1, 4), 3), increment("n")).unwrap();
    let answered = |sequence| Err(Refusal::AlreadyAnswered { sequence });
    assert_eq!(shop.request(1, request(1), increment("n")), answered(1));
    assert_eq!(shop.request(1, request(2), increment("n")), answered(2), "the last one below");
    assert_eq!(counted(&shop.request(1, request(3), increment("n"))), 3, "the lowest itself");
    assert_eq!(shop.value("n").as_deref(), Some("4"));
}

#[test]
fn lowest_unanswered_sequence_never_decreases() {
    let mut shop = Shop::new();
    shop.request(1, unanswered(header(1, 5), 5), increment("n")).unwrap();
    // A late one, sent before the client knew; it was not applied, and never will be.
    assert_eq!(
        shop.request(1, unanswered(header(1, 4), 2), set("n", "9")),
        Err(Refusal::AlreadyAnswered { sequence: 4 })
    );
    assert_eq!(
        shop.request(1, unanswered(header(1, 3), 0), set("n", "9")),
        Err(Refusal::AlreadyAnswered { sequence: 3 })
    );
    assert_eq!(shop.value("n").as_deref(), Some("1"));
}

#[test]
fn header_that_acknowledges_its_own_reply_is_refused() {
    let mut shop = Shop::new();
    let answered = Err(Refusal::AlreadyAnswered { sequence: 1 });
    assert_eq!(shop.request(1, unanswered(header(1, 1), 2), increment("n")), answered);
    assert_eq!(shop.store.session_count(), 0);
}

#[test]
fn unknown_session_may_be_as_old_as_the_window() {
    let mut shop = Shop::new();
    let birth = 5 * SECOND_NS;
    let end = birth + SESSION_WINDOW_NS;
    shop.request(end, born(header(1, 1), birth), increment("n")).unwrap();
    assert_eq!(shop.request(end + 1, born(header(2, 1), birth), increment("n")), Err(EXPIRED));
    assert_eq!((shop.value("n").as_deref(), shop.store.session_count()), (Some("1"), 1));
}

#[test]
fn session_outlives_its_last_deadline_by_the_window() {
    let deadline = 3 * MINUTE_NS;
    let end = deadline + SESSION_WINDOW_NS;
    let run = |retry_at| {
        let mut shop = Shop::new();
        let first = shop.request(0, until(header(1, 1), deadline), increment("n"));
        // A shorter deadline afterwards does not shorten the session.
        shop.request(0, unanswered(until(header(1, 2), 1), 1), increment("n")).unwrap();
        let retry = shop.request(retry_at, until(header(1, 1), deadline), increment("n"));
        assert_eq!(shop.value("n").as_deref(), Some("2"), "applied once each, whenever the retry comes");
        (first, retry, shop.store.session_count())
    };
    let (first, retry, sessions) = run(end);
    assert_eq!((retry, sessions), (first, 1), "long after its deadline: the reply is known, so it is given");
    let (_, retry, sessions) = run(end + 1);
    assert_eq!((retry, sessions), (Err(EXPIRED), 0));
}

#[test]
fn each_request_extends_its_session() {
    let mut shop = Shop::new();
    // Created at 0 and busy for an hour: known, so its age does not matter.
    for (sequence, minute) in (1..).zip(0..60) {
        let now = minute * MINUTE_NS;
        shop.request(now, until(header(1, sequence), now + SECOND_NS), increment("n")).unwrap();
    }
    assert_eq!(shop.value("n").as_deref(), Some("60"));
}

/// Each is in the table until a second after its deadline, and not for ten more minutes.
#[test]
fn session_of_an_only_request_expires_with_its_deadline() {
    let goes_on = |feature_level, clients_a_second: u64| {
        let mut shop = Shop::with(Limits { sessions: 100, ..Limits::default() });
        shop.store.raise_feature_level(feature_level);
        (0..15 * 60 * clients_a_second).all(|client| {
            let now = client * SECOND_NS / clients_a_second;
            let only = SessionHeader::only(ClientId(client), Stamp(now), Stamp(now + 5 * SECOND_NS));
            shop.request(now, only, increment("n")).is_ok()
        })
    };
    let most = 100 / (5 + 1);
    assert!(goes_on(1, most) && !goes_on(1, most + 1));
    assert!(!goes_on(0, 1), "the first release remembers each for ten minutes");
}

#[test]
fn late_copy_of_an_only_request_is_never_reported_as_not_applied() {
    let deadline = 5 * SECOND_NS;
    let only = SessionHeader::only(ClientId(1), Stamp(0), Stamp(deadline));
    for (level, window_ns) in [(0, SESSION_WINDOW_NS), (1, ONLY_REQUEST_WINDOW_NS)] {
        let mut shop = Shop::new();
        shop.store.raise_feature_level(level);
        let first = shop.request(0, only, increment("n"));
        assert_eq!(shop.request(deadline + window_ns, only, increment("n")), first);
        // `DeadlinePassed` would say that it was not applied, and its client would write again.
        assert_eq!(shop.request(deadline + window_ns + 1, only, increment("n")), Err(EXPIRED));
        assert_eq!((shop.value("n").as_deref(), shop.store.session_count()), (Some("1"), 0));
    }
}

/// When the level is raised there are sessions of only requests, also in snapshots.
#[test]
fn raised_level_also_shortens_existing_sessions() {
    let only = SessionHeader::only(ClientId(1), Stamp(0), Stamp(SECOND_NS));
    let mut shop = Shop::new();
    shop.request(0, only, increment("n")).unwrap();
    let mut restored = shop.clone();
    restored.store = restore(Limits::default(), [&*snapshot(&shop.store)]).unwrap();
    for shop in [&mut shop, &mut restored] {
        shop.store.raise_feature_level(1);
        shop.request(SECOND_NS + ONLY_REQUEST_WINDOW_NS + 1, header(2, 1), increment("n")).unwrap();
        assert_eq!(shop.store.session_count(), 1);
    }
    assert_eq!(shop.store, restored.store);
}

#[test]
fn last_request_does_not_shorten_its_session() {
    let mut shop = Shop::new();
    shop.store.raise_feature_level(1);
    let last = SessionHeader::only(ClientId(1), Stamp(0), Stamp(SECOND_NS));
    let before = SessionHeader { sequence: 1, lowest_unanswered: 1, deadline: Stamp(MINUTE_NS), ..last };
    shop.request(0, before, increment("n")).unwrap();
    shop.request(0, last, increment("n")).unwrap();
    assert_eq!(shop.request(MINUTE_NS, before, increment("n")), Err(Refusal::AlreadyAnswered { sequence: 1 }));
}

/// Further ahead than the creation time of a session may be.
#[test]
fn only_request_with_a_distant_deadline_has_an_ordinary_session() {
    let deadline = 100 * MINUTE_NS;
    let only = SessionHeader::only(ClientId(1), Stamp(0), Stamp(deadline));
    let mut shop = Shop::new();
    shop.store.raise_feature_level(1);
    let first = shop.request(0, only, increment("n"));
    assert_eq!(shop.request(MAX_AHEAD_NS + SESSION_WINDOW_NS, only, increment("n")), first);
}

#[test]
fn request_is_in_time_at_its_deadline_and_late_afterwards() {
    let mut shop = Shop::new();
    let request = |sequence| unanswered(until(header(1, sequence), 10), 1);
    assert!(shop.request(10, request(1), increment("n")).is_ok());
    assert_eq!(shop.request(11, request(2), increment("n")), Err(LATE));
    assert_eq!(counted(&shop.request(11, request(1), increment("n"))), 1, "applied in time, asked late");
    assert_eq!(shop.value("n").as_deref(), Some("1"));
}

#[test]
fn late_request_opens_no_session_and_leaves_no_reply() {
    let mut shop = Shop::new();
    assert_eq!(shop.request(11, until(header(1, 1), 10), increment("n")), Err(LATE));
    assert_eq!(shop.store.session_count(), 0);
    // Not a retry of the same bytes, which stay late for ever; it shows that no reply was kept for the sequence.
    assert_eq!(counted(&shop.request(11, until(header(1, 1), 11), increment("n"))), 1);
}

#[test]
fn distant_deadline_does_not_keep_its_session() {
    let mut shop = Shop::new();
    let forever = header(1, 1);
    assert_eq!(forever.deadline, Stamp(u64::MAX));
    let first = shop.request(0, forever, increment("n"));
    let end = MAX_AHEAD_NS + SESSION_WINDOW_NS;
    let bystander = |sequence| born(header(2, sequence), end);
    shop.request(end, bystander(1), increment("m")).unwrap();
    assert_eq!(shop.store.session_count(), 2);
    shop.request(end + 1, bystander(2), increment("m")).unwrap();
    assert_eq!(shop.store.session_count(), 1, "gone an hour and the window later");
    assert_eq!(shop.request(end + 1, forever, increment("n")), Err(EXPIRED), "in time, but its session is forgotten");
    assert_eq!((first, shop.value("n").as_deref()), (done(1, Effect::Incremented { value: 1 }), Some("1")));
}

#[test]
fn creation_time_may_be_ahead_of_the_stamp_up_to_a_limit() {
    let mut shop = Shop::new();
    let ahead = |client| born(until(header(client, 1), SECOND_NS), SECOND_NS + MAX_AHEAD_NS);
    assert_eq!(shop.request(SECOND_NS - 1, ahead(1), increment("n")), Err(EXPIRED));
    let first = shop.request(SECOND_NS, ahead(1), increment("n"));
    assert_eq!(counted(&first), 1);

    // It must not look young after it has expired: it stays until its creation time is older than the window.
    let end = SECOND_NS + MAX_AHEAD_NS + SESSION_WINDOW_NS;
    assert_eq!(shop.request(end, ahead(1), increment("n")), first);
    assert_eq!(shop.request(end + 1, ahead(1), increment("n")), Err(EXPIRED));
    assert_eq!((shop.value("n").as_deref(), shop.store.session_count()), (Some("1"), 0));
}

/// A client that is back under its old ID must not turn late copies of its first session into new requests.
#[test]
fn client_with_another_creation_time_is_another_session() {
    let mut shop = Shop::new();
    let (old, comeback) = (until(header(1, 5), 0), SESSION_WINDOW_NS + 1);
    let new = born(unanswered(header(1, 1), 1), comeback);
    shop.request(0, old, increment("n")).unwrap();
    assert_eq!(shop.request(0, born(old, 1), increment("n")), Err(EXPIRED), "one birth a session");
    shop.request(comeback, new, increment("n")).unwrap();
    let retry = SessionHeader { deadline: Stamp(u64::MAX), ..old };
    assert_eq!(shop.request(comeback, retry, increment("n")), Err(EXPIRED));
    assert_eq!(shop.value("n").as_deref(), Some("2"));
}

#[test]
fn full_table_refuses_new_clients_and_serves_known_ones() {
    let mut shop = Shop::with(Limits { sessions: 2, ..Limits::default() });
    let request = |client, sequence| unanswered(until(header(client, sequence), 0), 1);
    shop.request(0, request(1, 1), increment("n")).unwrap();
    shop.request(0, request(2, 1), increment("n")).unwrap();
    let overloaded = Err(Refusal::Overloaded { what: Limit::Sessions });
    assert_eq!(shop.request(0, request(3, 1), increment("n")), overloaded);
    assert_eq!(counted(&shop.request(0, request(1, 2), increment("n"))), 3);
    assert_eq!(counted(&shop.request(0, request(2, 1), increment("n"))), 2, "no live session was evicted");
    assert_eq!(shop.store.session_count(), 2);

    let newcomer = |now| born(until(header(3, 1), now), now);
    assert_eq!(shop.request(SESSION_WINDOW_NS, newcomer(SESSION_WINDOW_NS), increment("n")), overloaded);
    let now = SESSION_WINDOW_NS + 1;
    assert_eq!(counted(&shop.request(now, newcomer(now), increment("n"))), 4, "the dead make room");
    assert_eq!(shop.store.session_count(), 1);
}

#[test]
fn expired_sessions_are_removed_in_batches_oldest_first() {
    let mut shop = Shop::new();
    let crowd = 2 * EXPIRIES_PER_COMMAND as u64 + 3;
    for client in 0..crowd {
        shop.request(0, until(header(client, 1), client), increment("n")).unwrap();
    }
    let now = SESSION_WINDOW_NS + crowd;
    let mut sessions = Vec::new();
    for _ in 0..4 {
        assert_eq!(shop.entry(now, &Bytes::new()), Err(Refusal::Unreadable), "any entry moves time on");
        sessions.push(shop.store.session_count());
    }
    assert_eq!(sessions, [EXPIRIES_PER_COMMAND + 3, 3, 0, 0]);
}

#[test]
fn expired_session_is_known_until_it_is_removed() {
    let mut shop = Shop::new();
    let crowd = EXPIRIES_PER_COMMAND as u64 + 1;
    for client in 1..=crowd {
        // Nearly the same deadline; the last client's is the latest, so that it is the one left.
        shop.request(0, until(header(client, 1), client), increment("n")).unwrap();
    }
    let now = SESSION_WINDOW_NS + 2 * crowd;
    let retry = shop.request(now, until(header(crowd, 1), crowd), increment("n"));
    assert_eq!(counted(&retry), crowd as i64, "the reply of then");
    assert_eq!(shop.store.session_count(), 1);
}

#[test]
fn session_with_too_many_kept_replies_is_refused() {
    let mut shop = Shop::with(Limits { kept_replies_per_session: 2, ..Limits::default() });
    let request = |sequence, lowest| unanswered(header(1, sequence), lowest);
    let overloaded = Err(Refusal::Overloaded { what: Limit::KeptReplies });
    shop.request(1, request(1, 1), increment("n")).unwrap();
    shop.request(1, request(2, 1), increment("n")).unwrap();
    assert_eq!(shop.request(1, request(3, 1), increment("n")), overloaded);
    assert_eq!(counted(&shop.request(1, request(2, 1), increment("n"))), 2, "a retry needs no room");
    assert_eq!(counted(&shop.request(1, header(2, 1), increment("n"))), 3, "other sessions do not suffer");
    assert_eq!(counted(&shop.request(1, request(3, 2), increment("n"))), 4, "an answer received makes room for one");
    assert_eq!(shop.request(1, request(4, 2), increment("n")), overloaded);
}

#[test]
fn acknowledged_replies_free_the_limit_of_bytes() {
    // An increment's reply takes 4 bytes: ok, revision, variant, value.
    let mut shop = Shop::with(Limits { kept_bytes_per_session: 8, ..Limits::default() });
    let request = |sequence, lowest| unanswered(header(1, sequence), lowest);
    let overloaded = Err(Refusal::Overloaded { what: Limit::KeptReplies });
    for round in 0..20 {
        let base = round * 2;
        shop.request(1, request(base + 1, base + 1), increment("n")).unwrap();
        shop.request(1, request(base + 2, base + 1), increment("n")).unwrap();
        assert_eq!(shop.request(1, request(base + 3, base + 1), increment("n")), overloaded, "in round {round}");
    }
    assert_eq!(shop.value("n").as_deref(), Some("40"));
}

#[test]
fn refused_request_still_acknowledges_replies() {
    let mut shop = Shop::with(Limits { kept_replies_per_session: 1, ..Limits::default() });
    shop.request(5, unanswered(header(1, 1), 1), increment("n")).unwrap();
    assert_eq!(shop.request(5, unanswered(until(header(1, 2), 4), 2), increment("n")), Err(LATE));
    let answered = Err(Refusal::AlreadyAnswered { sequence: 1 });
    assert_eq!(shop.request(5, unanswered(header(1, 1), 1), increment("n")), answered);
    assert_eq!(counted(&shop.request(5, unanswered(header(1, 3), 2), increment("n"))), 2);
}

#[test]
fn decreasing_stamp_does_not_turn_time_back() {
    let mut shop = Shop::new();
    shop.request(100, header(1, 1), increment("n")).unwrap();
    assert_eq!(shop.request(50, until(header(1, 2), 99), increment("n")), Err(LATE));
    assert_eq!(shop.store.latest_stamp(), Stamp(100));
}

#[test]
#[should_panic(expected = "entry 5 is applied after entry 5")]
fn entry_is_applied_once() {
    let mut shop = Shop::new();
    let _ = shop.store.apply(5, Stamp(1), &Bytes::new());
    let _ = shop.store.apply(5, Stamp(1), &Bytes::new());
}

#[test]
fn indexes_may_skip_entries_of_the_protocol() {
    let mut shop = Shop::new();
    let _ = shop.store.apply(5, Stamp(1), &Bytes::new());
    let _ = shop.store.apply(9, Stamp(1), &Bytes::new());
    assert_eq!(shop.store.applied_index(), 9);
}
