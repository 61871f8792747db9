//! The JSON of the main reports, literally. It is a contract with programs.

use kv_client::{Leadership, LeaseId, LeaseInfo};

use super::{Report, json};
use crate::commands::admin::member::Membership;
use crate::commands::coordination::lease::LeaseReport;
use crate::commands::coordination::watch::{Event, Watching};
use crate::commands::inspection::bench::Measured;
use crate::commands::inspection::hash::{Compared, Hashes};
use crate::commands::inspection::status::{Node, NodeState, Status, StatusReport};
use crate::commands::keys::get::{Got, Value};
use crate::commands::keys::kv::{Incremented, Swapped, Written};
use crate::commands::keys::range::{Deleted, Entry, Page, Scanned};
use crate::commands::keys::txn::{Step, Transacted};
use crate::error::{CommandError, Exit, FailureKind};

#[track_caller]
#[expect(clippy::needless_pass_by_value, reason = "each report is made for its call")]
fn shape(report: impl Report, exit: u8, line: &str) {
    assert_eq!((report.exit(), report.is_negative()), (Exit(exit), exit == 1), "{line}");
    assert_eq!(report.json().to_string(), line);
}

fn failure(op: &str, kind: FailureKind) -> CommandError {
    CommandError { op: op.to_owned(), ..CommandError::new(kind, "..") }
}

fn line_of(error: &CommandError) -> String {
    json::error(error).to_string()
}

fn value(value: &[u8]) -> Option<Value> {
    Some(Value { value: value.into(), create_revision: 3, mod_revision: 7, version: 2 })
}

fn got(key: &[u8], found: Option<Value>) -> Got {
    Got { key: key.into(), found, revision: 11, expiry: None, ..Got::default() }
}

#[test]
fn get() {
    shape(
        got(b"k", value(b"v")),
        0,
        r#"{"ok":true,"op":"get","found":true,"key":"k","value":"v","create_revision":3,"mod_revision":7,"version":2,"revision":11}"#,
    );
    shape(got(b"k", None), 1, r#"{"ok":true,"op":"get","found":false,"key":"k","revision":11}"#);
}

#[test]
fn invalid_utf_8_is_base64_under_its_own_name() {
    shape(
        got(b"\xff", value(b"\x00\xff")),
        0,
        r#"{"ok":true,"op":"get","found":true,"key_b64":"/w==","value_b64":"AP8=","create_revision":3,"mod_revision":7,"version":2,"revision":11}"#,
    );
    let item = Entry { key: b"a\xff".into(), value: Some(b"\xfe".into()), mod_revision: 3 };
    shape(
        Scanned { page: Page { items: vec![item], next: Some(b"\xfd".into()), revision: 11 }, expiries: Vec::new() },
        0,
        r#"{"ok":true,"op":"scan","items":[{"key_b64":"Yf8=","value_b64":"/g==","mod_revision":3}],"more":true,"next_b64":"/Q==","revision":11}"#,
    );
}

#[test]
fn control_characters_stay_on_one_line() {
    let line = got(b"a\nb", value("\u{1b}[31m\u{2028}".as_bytes())).json().to_string();
    assert!(line.starts_with(r#"{"ok":true,"op":"get","found":true,"key":"a\nb","value":"\u001b[31m"#), "{line}");
    assert!(!line.contains('\n'));
}

#[test]
fn writes() {
    shape(
        Written { op: "set", needs_key: false, set: true, revision: 8 },
        0,
        r#"{"ok":true,"op":"set","set":true,"revision":8}"#,
    );
    shape(
        Written { op: "set", needs_key: false, set: false, revision: 8 },
        1,
        r#"{"ok":true,"op":"set","set":false,"revision":8}"#,
    );
    shape(Deleted { deleted: 1, revision: 9 }, 0, r#"{"ok":true,"op":"del","deleted":1,"revision":9}"#);
    shape(Deleted { deleted: 0, revision: 9 }, 1, r#"{"ok":true,"op":"del","deleted":0,"revision":9}"#);
    shape(Swapped { swapped: true, revision: 10 }, 0, r#"{"ok":true,"op":"cas","swapped":true,"revision":10}"#);
    shape(Swapped { swapped: false, revision: 10 }, 1, r#"{"ok":true,"op":"cas","swapped":false,"revision":10}"#);
    shape(
        Incremented { value: 42, revision: 11 },
        0,
        r#"{"ok":true,"op":"incr","value":42,"value_str":"42","revision":11}"#,
    );
    shape(
        Incremented { value: i64::MIN, revision: 11 },
        0,
        r#"{"ok":true,"op":"incr","value":-9223372036854775808,"value_str":"-9223372036854775808","revision":11}"#,
    );
}

#[test]
fn scan() {
    let item = |value: Option<&[u8]>| Entry { key: b"a".into(), value: value.map(Into::into), mod_revision: 3 };
    shape(
        Scanned {
            page: Page { items: vec![item(Some(b"1"))], next: Some(b"b".into()), revision: 11 },
            expiries: Vec::new(),
        },
        0,
        r#"{"ok":true,"op":"scan","items":[{"key":"a","value":"1","mod_revision":3}],"more":true,"next":"b","revision":11}"#,
    );
    shape(
        Scanned { page: Page { items: vec![item(None)], next: None, revision: 11 }, expiries: Vec::new() },
        0,
        r#"{"ok":true,"op":"scan","items":[{"key":"a","mod_revision":3}],"more":false,"revision":11}"#,
    );
}

#[test]
fn status() {
    let state = NodeState { role: "follower".into(), term: 7, commit_index: 90, applied_index: 90, revision: 80 };
    let nodes = vec![
        Node { id: 1, address: Some("127.0.0.1:7001".into()), state: Some(state) },
        Node { id: 2, address: Some("127.0.0.1:7002".into()), state: None },
        Node { id: 3, address: None, state: None },
    ];
    let status = Status {
        cluster: Some("ab".into()),
        leader: Some(2),
        term: 7,
        last_change: Some((7, "no leader for 204 ms".into())),
        nodes,
    };
    shape(
        StatusReport::from(status),
        0,
        concat!(
            r#"{"ok":true,"op":"status","cluster":"ab","leader":2,"term":7,"#,
            r#""last_change":{"term":7,"reason":"no leader for 204 ms"},"nodes":["#,
            r#"{"id":1,"addr":"127.0.0.1:7001","reachable":true,"role":"follower","term":7,"commit_index":90,"applied_index":90,"revision":80},"#,
            r#"{"id":2,"addr":"127.0.0.1:7002","reachable":false},{"id":3,"addr":null,"reachable":false}]}"#
        ),
    );
    let forming = Status { cluster: None, leader: None, term: 0, last_change: None, nodes: vec![] };
    shape(
        StatusReport::from(forming),
        0,
        r#"{"ok":true,"op":"status","cluster":null,"leader":null,"term":0,"last_change":null,"nodes":[]}"#,
    );
}

#[test]
fn member() {
    let members = kv_client::Members { voters: vec![1, 2, 3], learners: vec![4], revision: kv_store::Revision(12) };
    shape(
        Membership { members, addresses: Vec::new() },
        0,
        r#"{"ok":true,"op":"member","voters":[1,2,3],"learners":[4],"revision":12}"#,
    );
}

#[test]
fn leader() {
    shape(Leadership { leader: 3, term: 8 }, 0, r#"{"ok":true,"op":"leader","leader":3,"term":8}"#);
}

#[test]
fn hash() {
    let equal = Hashes { revision: 80, hashes: vec![(1, Some("0a".into()))], equal: true };
    shape(
        Compared { all: equal, redis: None },
        0,
        r#"{"ok":true,"op":"hash","revision":80,"hashes":{"1":"0a"},"equal":true}"#,
    );
    let hashes = vec![(1, Some("0a".into())), (2, Some("0a".into())), (10, None)];
    shape(
        Compared { all: Hashes { revision: 80, hashes, equal: false }, redis: None },
        1,
        r#"{"ok":true,"op":"hash","revision":80,"hashes":{"1":"0a","2":"0a","10":null},"equal":false}"#,
    );
}

#[test]
fn bench() {
    let measured = Measured {
        ops_per_s: 1234.5,
        p50_us: 1,
        p90_us: 2,
        p99_us: 3,
        p999_us: 4,
        max_us: 5,
        errors: 0,
        first_error: None,
    };
    shape(
        measured,
        0,
        r#"{"ok":true,"op":"bench","ops_per_s":1234.5,"p50_us":1,"p90_us":2,"p99_us":3,"p999_us":4,"max_us":5,"errors":0,"durability":"fdatasync on a majority"}"#,
    );
}

#[test]
fn failures() {
    assert_eq!(
        line_of(&CommandError { writes: true, maybe_applied: true, ..failure("set", FailureKind::Timeout) }),
        r#"{"ok":false,"op":"set","error":"timeout","message":"..","maybe_applied":true}"#
    );
    assert_eq!(
        line_of(&failure("get", FailureKind::Unavailable)),
        r#"{"ok":false,"op":"get","error":"unavailable","message":".."}"#
    );
    let unsent = CommandError { writes: true, ..failure("incr", FailureKind::Usage) };
    assert_eq!(line_of(&unsent), r#"{"ok":false,"op":"incr","error":"usage","message":"..","maybe_applied":false}"#);
}

#[test]
fn every_failure_kind_has_its_name_and_exit_code() {
    let table = [
        (FailureKind::WrongType, "wrong_type", 1),
        (FailureKind::Usage, "usage", 2),
        (FailureKind::TooLarge, "too_large", 2),
        (FailureKind::Unavailable, "unavailable", 3),
        (FailureKind::Timeout, "timeout", 4),
        (FailureKind::NoLeader, "no_leader", 4),
        (FailureKind::Overloaded, "overloaded", 6),
        (FailureKind::NoSpace, "no_space", 6),
        (FailureKind::SessionExpired, "session_expired", 6),
        (FailureKind::Server, "server", 6),
    ];
    for (kind, name, exit) in table {
        assert_eq!((kind.name(), kind.exit()), (name, Exit(exit)));
    }
}

#[test]
fn txn() {
    let results = vec![
        Step::Set,
        Step::Get { key: b"c".into(), found: value(b"v") },
        Step::Get { key: b"\xff".into(), found: None },
        Step::Deleted { deleted: 1, more: false },
        Step::Deleted { deleted: 10_000, more: true },
        Step::Scanned { items: vec![], next: Some(b"k".into()), is_cut: false },
    ];
    shape(
        Transacted { succeeded: true, results, revision: 12 },
        6,
        r#"{"ok":true,"op":"txn","succeeded":true,"results":[{"op":"set","set":true},{"op":"get","found":true,"key":"c","value":"v","create_revision":3,"mod_revision":7,"version":2},{"op":"get","found":false,"key_b64":"/w=="},{"op":"del","deleted":1},{"op":"del","deleted":10000,"more":true},{"op":"scan","items":[],"more":true,"next":"k"}],"revision":12}"#,
    );
    shape(
        Transacted { succeeded: false, results: vec![], revision: 12 },
        1,
        r#"{"ok":true,"op":"txn","succeeded":false,"results":[],"revision":12}"#,
    );
}

#[test]
fn watch() {
    shape(Watching { revision: 12 }, 0, r#"{"ok":true,"op":"watch","revision":12}"#);
    let event = Event { key: b"a".into(), value: Some(b"1".into()), previous: None, revision: 13, last: true };
    shape(event.clone(), 0, r#"{"event":"set","key":"a","value":"1","revision":13,"last":true}"#);
    let gone = Event { value: None, previous: Some(b"\xff".into()), last: false, ..event };
    shape(gone, 0, r#"{"event":"del","key":"a","prev_b64":"/w==","revision":13,"last":false}"#);
    let ended = CommandError { resume: Some(14), ..failure("watch", FailureKind::NoLeader) };
    assert_eq!(line_of(&ended), r#"{"ok":false,"op":"watch","error":"no_leader","message":"..","resume":14}"#);
}

#[test]
fn lease() {
    let id = LeaseId(std::num::NonZeroU64::new(0x7f).unwrap());
    shape(
        LeaseReport::Alive { id, ttl_ms: 10_000, revision: 12 },
        0,
        r#"{"ok":true,"op":"lease","id":"000000000000007f","ttl_ms":10000,"revision":12}"#,
    );
    shape(
        LeaseReport::Revoked { id, deleted: 2, revision: 13 },
        0,
        r#"{"ok":true,"op":"lease","id":"000000000000007f","deleted":2,"revision":13}"#,
    );
    let leases = vec![LeaseInfo { id, ttl_ms: 10_000, left_ms: 300, keys: 2 }];
    shape(
        LeaseReport::Listed { leases, keys: Vec::new(), revision: 13 },
        0,
        r#"{"ok":true,"op":"lease","leases":[{"id":"000000000000007f","ttl_ms":10000,"left_ms":300,"keys":2}],"revision":13}"#,
    );
}

#[test]
fn a_compacted_revision_names_the_oldest_one() {
    let compacted = CommandError { oldest: Some(7), ..failure("get", FailureKind::Compacted) };
    assert_eq!(compacted.kind.exit(), Exit(6));
    assert_eq!(line_of(&compacted), r#"{"ok":false,"op":"get","error":"compacted","message":"..","oldest":7}"#);
}
