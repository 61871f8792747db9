//! What the audit log, `raftctl clients` and the metrics say about Redis clients that come through a follower.

use raftd_tests::http::scrape;
use raftd_tests::patience::until;
use raftd_tests::shorthand::done;
use raftd_tests::{Cluster, Redis};
use serde_json::Value;

use super::{STEADY, roles};
use crate::security::users::{SECRET, password_file, user};

#[test]
fn the_leader_audits_and_counts_a_client_that_its_follower_lists() {
    let mut cluster = Cluster::new(3, &[]);
    cluster.set_flags(&[&STEADY[..], &["--audit-log"]].concat());
    cluster.start_all();
    let (leader, follower) = roles(&cluster);
    let mut redis = Redis::ready(&cluster.address(follower));
    cluster.ctl().run(&["auth", "enable", "--new-password-file", &password_file(&cluster, "root")]).done();
    assert!(redis.ask("SET early 1").starts_with("NOAUTH"));
    // The second login is answered from memory.
    for _ in 0..2 {
        assert_eq!(redis.ask(&format!("AUTH root {SECRET}-root")), "OK");
    }
    let names = (0..3_000).map(|number| format!("many:{number}")).chain(["a\n\u{1b}[2J".into(), "x".repeat(50_000)]);
    let pairs = names.flat_map(|name| [name, SECRET.to_owned()]);
    redis.send(&Vec::from_iter(["MSET".to_owned()].into_iter().chain(pairs))).unwrap();
    assert_eq!(redis.receive().unwrap(), "OK");
    assert_eq!(redis.eval("return redis.call('SET', 'undeclared', 1)"), "OK");
    assert_eq!(redis.ask("FLUSHALL"), "OK");

    let root = user(&cluster, "root");
    let is_it = |client: &&Value| client["protocol"] == "redis" && client["written_bytes"].as_u64() > Some(50_000);
    let listed = || Vec::from_iter(done(&root, "clients")["clients"].as_array().unwrap().iter().filter(is_it).cloned());
    let [client] = &until(listed, |clients| !clients.is_empty())[..] else { panic!("it is listed twice") };
    assert!(client["node"] == follower && client["user"] == "root", "{client}");

    let address = format!("address={} ", client["addr"].as_str().unwrap());
    cluster.node(leader).wait_for_log(&format!(r#"op=redis command=flushall db=0 user="root" {address}result="ok""#));
    let log = cluster.log_of(leader);
    let lines = Vec::from_iter(log.lines().filter(|line| line.contains("audit: ") && line.contains(&address)));
    let count = |words: &str| lines.iter().map(|line| line.matches(words).count()).sum::<usize>();
    assert_eq!(count("op=login"), 2);
    assert_eq!(count(r#" key="many:"#), 3_000);
    for words in [r#"error="NOAUTH""#, r#"key="a\n\x1b[2J""#, "key_bytes=50000", r#"within=eval key="undeclared""#] {
        assert_eq!(count(words), 1, "{words}");
    }
    assert!(lines.iter().all(|line| line.len() < 17 << 10));
    assert!(!log.contains(SECRET));

    let metrics = scrape(&cluster.address(leader));
    assert_eq!(metrics[r#"raftd_redis_request_duration_seconds_count{operation="write"}"#], 3.0);
    assert_eq!(metrics[r#"raftd_redis_requests_total{outcome="denied"}"#], 1.0);
    assert_eq!(metrics[r#"raftd_network_connections{protocol="relay",transport="plaintext"}"#], 1.0);
}

#[test]
fn the_keys_of_each_database_are_counted() {
    let cluster = Cluster::start(1);
    let mut redis = Redis::ready(&cluster.address(1));
    for request in ["SELECT 3", "SET a 1 EX 3600", "RPUSH b 1 2 3"] {
        redis.ask(request);
    }
    let metrics = scrape(&cluster.address(1));
    let series = [r#"keys{db="0"}"#, r#"keys{db="3"}"#, r#"expiring_keys{db="3"}"#];
    assert_eq!(series.map(|series| metrics[&format!("raftd_redis_{series}")]), [0.0, 2.0, 1.0]);
}
