//! The live view's requests and `raftctl record`, with real servers. `tests/view` has the page in a browser.

use std::os::unix::fs::PermissionsExt;

use raft_view::{Detail, Event, Header, Kind, Role};
use raftd_tests::http::{get, post, scrape};
use raftd_tests::patience::until;
use raftd_tests::{Cluster, Redis};
use serde_json::{Value, json};

use crate::security::users::{SECRET, basic, password_file, secured, user};

const VALUES: &str = r#"{"detail":"values"}"#;

fn header(lines: &str) -> Header {
    let Kind::Header(header) = raft_view::from_lines(lines.as_bytes()).unwrap().remove(0).kind else {
        panic!("{lines}")
    };
    *header
}

fn call(address: &str, name: &str, headers: &[&str], body: &Value) -> (u16, Value) {
    let (status, text) = post(address, &format!("/view/{name}"), headers, &body.to_string()).unwrap();
    (status, serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error}: {text}")))
}

#[test]
fn a_page_writes_through_any_node_and_sees_a_minority_without_a_leader() {
    let mut cluster = Cluster::start(3);
    for id in cluster.ids() {
        let (address, value) = (cluster.address(id), format!("through {id}"));
        let write = json!({"key": "color", "value": value, "timeout_ms": 30_000});
        assert_eq!(call(&address, "write", &[], &write), (200, json!({"revision": id})));
        let read = json!({"key": "color", "timeout_ms": 30_000});
        assert_eq!(call(&address, "read", &[], &read), (200, json!({"value": value})));
    }
    let address = cluster.address(3);
    let lines = post(&address, "/view/events", &[], VALUES).unwrap().1;
    assert!(lines.contains(r#"{"operation":"set","key":"color","value":"through 3"}"#), "{lines}");
    assert_eq!(header(&lines).addresses.into_values().collect::<Vec<_>>(), cluster.endpoints());

    cluster.node(1).kill();
    cluster.node(2).kill();
    let (status, failure) = call(&address, "write", &[], &json!({"key": "color", "value": "", "timeout_ms": 300}));
    assert!(status == 503 && failure["maybe_applied"].is_boolean(), "{failure}");
    let local = call(&address, "read", &[], &json!({"key": "color", "local": true}));
    assert_eq!(local, (200, json!({"value": "through 3"})));
    let events = || raft_view::from_lines(post(&address, "/view/events", &[], "{}").unwrap().1.as_bytes()).unwrap();
    let has_no_leader = |event: &Event| matches!(&event.kind, Kind::State(state) if state.leader.is_none() && state.role != Role::Leader);
    until(events, |events| events.iter().any(has_no_leader));
}

#[test]
fn the_entries_of_redis_clients_show_keys_and_no_values() {
    let cluster = Cluster::start(1);
    let address = cluster.address(1);
    assert_eq!(Redis::ready(&address).ask("SET password hunter2"), "OK");
    let lines = post(&address, "/view/events", &[], VALUES).unwrap().1;
    assert!(
        lines.contains(r#"{"operation":"redis-begin"}"#)
            && lines.contains(r#"{"operation":"redis","key":"redis/0/password"}"#),
        "{lines}"
    );
    assert!(!lines.contains("hunter2"), "{lines}");
}

#[test]
fn the_recorder_stops_when_nobody_watches() {
    let cluster = Cluster::start(1);
    let address = cluster.address(1);
    let recorded = || scrape(&address)[r#"raftd_limit_used{limit="recorded_events"}"#];
    until(recorded, |events| *events == 0.0);
    let while_watching = || (post(&address, "/view/events", &[], "{}").unwrap().0, recorded());
    until(while_watching, |(status, events)| *status == 200 && *events > 0.0);
    until(recorded, |events| *events == 0.0);
}

#[test]
fn invalid_requests_and_foreign_pages_are_rejected_with_a_reason() {
    let cluster = Cluster::start(1);
    let (address, write) = (cluster.address(1), r#"{"key":"a","value":"1"}"#);
    let own = format!("Origin: http://{address}");
    let large = format!(r#"{{"key":"a","value":"{}"}}"#, "v".repeat(4_096));
    let cases: [(&str, &[&str], &str, u16, &str); 8] = [
        ("events", &[], "", 400, "expected a JSON object"),
        ("events", &[], r#"{"after":"7"}"#, 400, "invalid cursor"),
        ("events", &[], "\u{feff}{}", 200, r#""type":"state""#),
        ("events", &["Authorization: Bearer 7"], "{}", 401, "expected Basic"),
        ("write", &[], r#"{"key":"a"}"#, 400, "missing field `value`"),
        ("write", &[], &large, 400, "4096 bytes at most"),
        ("write", &["Origin: http://other.example", "Content-Type: application/json"], write, 403, "foreign Origin"),
        ("write", &[&own, "Content-Type: text/plain"], write, 415, "application/json"),
    ];
    for (name, headers, body, status, part) in cases {
        let response = post(&address, &format!("/view/{name}"), headers, body).unwrap();
        assert!(response.0 == status && response.1.contains(part), "{name} {headers:?}: {response:?}");
    }
    assert_eq!(get(&address, "/view/write").unwrap().0, 405);
    assert_eq!(cluster.ctl().run(&["get", "a"]).code, 1, "nothing was written");
}

#[test]
fn a_node_that_other_machines_reach_serves_the_view_only_on_request() {
    let mut cluster = Cluster::new(1, &[]);
    let (address, for_http) = (cluster.address(1), cluster.address(2));
    for (flags, asked, reason) in [
        (vec!["--trusted-proxies", "127.0.0.9"], &address, Some("or --protocols view")),
        (vec!["--trusted-proxies", "127.0.0.9", "--protocols", "view"], &address, None),
        (vec!["--protocols", "none"], &address, Some("not among this node's --protocols")),
        (vec!["--http-listen", &for_http], &for_http, Some("on the address for clients only")),
    ] {
        cluster.set_flags(&flags);
        cluster.start_all();
        let (page, events) = (get(asked, "/").unwrap().1, post(asked, "/view/events", &[], "{}").unwrap());
        match reason {
            Some(reason) => assert!(page.contains(reason) && events.0 == 403, "{flags:?}: {page} {events:?}"),
            None => assert!(page.contains("<title>") && events.0 == 200, "{flags:?}: {events:?}"),
        }
        cluster.kill_all();
    }
}

#[test]
fn users_see_the_protocol_and_only_root_sees_keys() {
    let cluster = secured(1);
    let (address, root) = (cluster.address(1), user(&cluster, "root"));
    root.run(&["user", "add", "guest", "--new-password-file", &password_file(&cluster, "guest")]).done();
    root.run(&["set", "private", "matter"]).done();
    let events = |headers: &[&str]| post(&address, "/view/events", headers, VALUES).unwrap();
    assert_eq!(events(&[]).0, 401);
    assert_eq!(events(&[&basic("root", "alice")]).0, 401);
    for (name, detail, may_write) in
        [("root", Detail::Values, true), ("alice", Detail::Protocol, true), ("guest", Detail::Protocol, false)]
    {
        let (_, lines) = until(|| events(&[&basic(name, name)]), |(status, _)| *status != 503);
        let header = header(&lines);
        assert_eq!((header.detail, header.may_write), (detail, may_write), "{name}");
        assert_eq!([lines.contains("private"), lines.contains("matter")], [name == "root"; 2], "{name}: {lines}");
        assert!(!lines.contains("alice") && !lines.contains(SECRET), "{lines}");
    }
    let write = |key| json!({"key": key, "value": "1", "timeout_ms": 30_000});
    assert_eq!(call(&address, "write", &[&basic("alice", "alice")], &write("app/a")).0, 200);
    assert_eq!(call(&address, "write", &[&basic("alice", "alice")], &write("private")).0, 403);
    assert_eq!(call(&address, "write", &[], &write("app/a")).0, 403);
    assert_eq!(call(&address, "read", &[&basic("guest", "guest")], &json!({"key": "private"})).0, 403);
}

#[test]
fn a_node_relays_the_events_of_a_member_to_its_own_users_and_without_keys() {
    let cluster = secured(3);
    let (address, root) = (cluster.address(1), basic("root", "root"));
    user(&cluster, "root").run(&["set", "private", "matter"]).done();
    let relay = |node: u64, headers: &[&str]| {
        post(&address, "/view/relay", headers, &json!({"node": node}).to_string()).unwrap()
    };

    let (_, lines) = until(|| relay(2, &[&root]), |(status, _)| *status == 200);
    assert!(lines.contains(r#""node":2"#) && header(&lines).detail == Detail::Protocol, "{lines}");
    assert!(!lines.contains("private") && !lines.contains("matter"), "{lines}");

    assert_eq!(relay(2, &[]).0, 401);
    assert_ne!(relay(9, &[&root]).0, 200);
    for headers in [&[][..], &["raftd-disk: 1"]] {
        assert_eq!(post(&address, "/view/member-events", headers, "null").unwrap().0, 403);
    }
}

#[test]
fn a_recording_is_private_omits_values_and_names_missing_nodes() {
    let mut cluster = Cluster::start(3);
    cluster.node(3).kill();
    let ctl = cluster.ctl().with("--timeout", "60s");
    ctl.run(&["set", "a-key", "a-value"]).done();
    let file = cluster.folder().join("two nodes.html");
    let record = |flags: &[&str]| ctl.run(&[&["record", file.to_str().unwrap(), "--seconds", "1"], flags].concat());
    for flags in [&[][..], &["--values"]] {
        let anew = || (std::fs::remove_file(&file).is_ok(), record(flags).json()).1;
        let recorded = until(anew, |recorded| recorded["nodes"] == json!([1, 2]));
        assert_eq!(recorded["missing"], json!([3]));
        let page = std::fs::read_to_string(&file).unwrap();
        assert_eq!([page.contains("a-key"), page.contains("a-value")], [true, !flags.is_empty()]);
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    }
    assert!(record(&[]).text().contains("already exists"));
    for words in [&["record", "-"][..], &["record", "a.html", "--seconds", "0"], &["record", "/no/such/folder/a.html"]]
    {
        assert_eq!(ctl.run(words).code, 2, "{words:?}");
    }
    let unreachable = cluster.folder().join("none.html");
    assert_eq!(cluster.ctl_of(3).run(&["record", unreachable.to_str().unwrap()]).code, 3);
    assert!(!unreachable.exists() && !unreachable.with_extension("html.part").exists());
}
