//! The routes through which the data browser reads and deletes Redis keys. `tests/view` has the page.

use raftd_tests::http::{Response, request, scrape};
use raftd_tests::shorthand::done;
use raftd_tests::{Cluster, Redis};
use serde_json::json;

use super::{STEADY, roles};
use crate::security::users::{SECRET, basic, secured, user};

/// Sends `METHOD TARGET`, where the target is relative to `/data/redis/`.
fn call(address: &str, line: &str, headers: &[&str]) -> Response {
    let (method, target) = line.split_once(' ').unwrap();
    request(address, method, &format!("/data/redis/{target}"), headers, b"").unwrap()
}

#[test]
fn mistakes_are_explained_and_no_request_begins_an_epoch() {
    let cluster = Cluster::start(1);
    let address = cluster.address(1);
    for (line, status, wanted) in [
        ("GET keys?db=0", 200, r#""items":[]"#),
        ("GET keys?db=15&search=a&skip=18446744073709551615", 200, r#""items":[]"#),
        ("DELETE keys?db=0&prefix=a:", 200, r#""deleted":0"#),
        ("GET key?db=0&key=a", 404, "does not exist"),
        ("DELETE key?db=0&key=a", 404, "does not exist"),
        ("GET keys", 400, "db is missing"),
        ("GET keys?db=16", 400, "expected 0 to 15"),
        ("GET keys?db=0&limit=101", 400, "expected 1 to 100"),
        ("GET keys?db=0&search=a&prefix=b", 400, "unknown parameter prefix"),
        ("GET key?db=0&key=a&offset=-1", 400, "invalid offset"),
        ("GET key?db=0&key=a&part=all", 400, "invalid part"),
        ("GET key?db=0&key=a&part=pending", 400, "group is missing"),
        ("DELETE key?db=0", 400, "key is missing"),
        ("DELETE keys?db=0&prefix=", 400, "use FLUSHDB"),
        ("PUT key?db=0&key=a", 400, "unknown request"),
        ("GET databases", 200, r#""position":"0.0""#),
    ] {
        let response = call(&address, line, &[]);
        let body = String::from_utf8_lossy(&response.body);
        assert!(response.status == status && body.contains(wanted), "{line}: {} {body}", response.status);
    }
}

#[test]
fn a_deletion_at_a_follower_is_an_ordinary_command_that_no_foreign_page_can_send() {
    let cluster = Cluster::start_with(3, &STEADY);
    let (leader, follower) = roles(&cluster);
    let address = cluster.address(follower);
    let mut redis = Redis::ready(&cluster.address(leader));
    for command in ["SELECT 2", "MSET a:1 v a:2 v b v", "WATCH a:1", "MULTI"] {
        assert_eq!(redis.ask(command), "OK");
    }
    let delete = |headers: &[&str]| call(&address, "DELETE keys?db=2&prefix=a:", headers);
    assert_eq!(delete(&["Origin: http://other.example", "Content-Type: application/json"]).status, 403);
    assert_eq!(delete(&[&format!("Origin: http://{address}")]).status, 415);
    assert_eq!(delete(&[]).json(), json!({"deleted": 2}));
    assert_eq!(redis.ask("EXEC"), "nil");
    assert_eq!(redis.ask("KEYS *"), "b");
}

#[test]
fn a_port_that_refuses_redis_clients_does_not_show_their_data() {
    let mut cluster = Cluster::new(1, &[]);
    let own = cluster.address(7);
    cluster.set_flags(&["--protocols", "kv", "--redis-listen", &own]);
    cluster.start_all();
    let address = cluster.address(1);
    let mut redis = Redis::ready(&own);
    assert_eq!(call(&address, "GET databases", &[]).json(), json!({}));

    assert_eq!(redis.ask("SET a 1"), "OK");
    let reason = "Redis is not among this node's --protocols";
    assert_eq!(call(&address, "GET databases", &[]).json(), json!({"unavailable": reason}));
    for line in ["GET keys?db=0", "GET key?db=0&key=a", "DELETE key?db=0&key=a", "DELETE keys?db=0&prefix=a"] {
        assert_eq!(call(&address, line, &[]).status, 403, "{line}");
    }
}

#[test]
fn each_request_needs_a_user_and_has_its_current_permissions() {
    let mut cluster = secured(1);
    let address = cluster.address(1);
    let root = user(&cluster, "root");
    let mut redis = Redis::ready(&address);
    assert_eq!(redis.ask(&format!("AUTH root {SECRET}-root")), "OK");
    assert_eq!(redis.ask("MSET a:1 v a:2 v"), "OK");
    for headers in [&[][..], &[&*basic("root", "wrong")], &["Authorization: Bearer 1"]] {
        for line in ["GET databases", "DELETE key?db=0&key=a:1"] {
            assert_eq!(call(&address, line, headers).status, 401, "{line} {headers:?}");
        }
    }

    let as_alice = |line| call(&address, line, &[&basic("alice", "alice")]);
    assert_eq!(as_alice("GET keys?db=0").json()["items"], json!([]));
    done(&root, "role grant app readwrite redis/0/a:1");
    assert_eq!(as_alice("GET keys?db=0").json()["items"], json!([{"prefix": "a:", "keys": 1}]));
    for line in
        ["GET key?db=0&key=a:2", "GET key?db=0&key=a:3", "DELETE key?db=0&key=a:2", "DELETE keys?db=0&prefix=a:"]
    {
        assert_eq!(as_alice(line).status, 403, "{line}");
    }
    assert_eq!(as_alice("DELETE key?db=0&key=a:1").json(), json!({"deleted": 1}));
    cluster.node(1).wait_for_log(r#"command=del db=0 key="a:1" user="alice" address="#);
    let log = cluster.log_of(1);
    let refusal = r#"audit: op=redis command=del db=0 prefix="a:" user="alice""#;
    assert!(log.lines().any(|line| line.contains(refusal) && line.contains(r#"result="rejected""#)));
    // The page asks twice per second.
    assert_eq!(log.matches(r#"audit: op=login name="alice""#).count(), 1);
    let denied_reads = r#"raftd_server_request_duration_seconds_count{operation="read",outcome="denied"}"#;
    assert_eq!(scrape(&address)[denied_reads], 5.0);
}
