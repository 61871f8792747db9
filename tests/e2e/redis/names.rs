//! `raftd log` and the live view name the keys that an entry changes.

use raftd_tests::patience::until;
use raftd_tests::{Cluster, Redis};

use super::storage::tool;
use crate::security::users::{SECRET, password_file, user};

/// Runs the requests, and returns what `raftd log` names in each of their entries.
fn logged(requests: &[&str]) -> Vec<String> {
    let mut cluster = Cluster::start(1);
    let address = cluster.address(1);
    let mut redis = Redis::ready(&address);
    for request in requests {
        assert!(!redis.ask(request).starts_with("ERR"), "{request}");
    }
    until(|| Redis::ready(&address).ask("EXISTS brief"), |reply| reply == "0");
    cluster.node(1).terminate();

    let log = tool(&["log", "--data-dir", cluster.node(1).data().to_str().unwrap()]);
    let names = |line: &str| line.split(' ').filter(|field| field.contains('"')).collect::<Vec<_>>().join(" ");
    log.lines().filter(|line| line.contains("op=redis ")).map(names).collect()
}

#[test]
fn the_log_names_the_keys_of_every_kind_of_change() {
    let steps = [
        ("HSET h a 1", r#"changed="redis/0/h""#),
        ("HSET h b 2 c 3", r#"changed="redis/0/h""#),
        ("RENAME h g", r#"deleted="redis/0/h" changed="redis/0/g""#),
        ("HDEL g a", r#"changed="redis/0/g""#),
        ("MOVE g 12", r#"changed="redis/12/g" deleted="redis/0/g""#),
        ("XADD s 1-1 f v", r#"changed="redis/0/s""#),
        ("XGROUP CREATE s workers 0", r#"changed="redis/0/s""#),
        ("SETRANGE long 20000 x", r#"changed="redis/0/long""#),
        ("SETBIT long 7 1", r#"changed="redis/0/long""#),
        ("SET \x1b[2J\" 1", r#"changed="redis/0/\x1b[2J\"""#),
        ("FLUSHALL", r#"flushed="redis/0/" flushed="redis/12/""#),
    ];
    assert_eq!(logged(&steps.map(|(request, _)| request)), steps.map(|(_, names)| names));
}

#[test]
fn the_log_tells_an_expiry_from_a_deletion_and_cuts_long_names() {
    let long = "n".repeat(300);
    let names = logged(&[&format!("LPUSH {long} 1"), "SET brief 1 PX 1"]).join(" ");
    let start = &long[..256];
    assert_eq!(names, format!(r#"changed_start="redis/0/{start}" changed="redis/0/brief" expired="redis/0/brief""#));
}

#[test]
fn a_command_that_changes_nothing_has_no_entry() {
    assert_eq!(logged(&["FLUSHALL", "SADD s a", "SREM s b", "LPOP none"]).len(), 1);
}

#[test]
fn the_view_names_the_keys_only_to_root() {
    let mut cluster = Cluster::new(1, &[]);
    cluster.set_flags(&["--initial-root-password-file", &password_file(&cluster, "root")]);
    cluster.start_all();
    let file = password_file(&cluster, "alice");
    user(&cluster, "root").run(&["user", "add", "alice", "--new-password-file", &file]).done();
    let mut redis = Redis::ready(&cluster.address(1));
    assert_eq!(redis.ask(&format!("AUTH root {SECRET}-root")), "OK");
    for request in ["MSET secret1 1 secret2 2 secret3 3 secret4 4", "DEL secret1", "FLUSHDB"] {
        redis.ask(request);
    }

    let [of_root, of_alice] = ["root", "alice"].map(|name| {
        let file = cluster.folder().join(format!("{name}.html"));
        // On a busy machine, the login alone may take that second.
        let record = || user(&cluster, name).run(&["record", file.to_str().unwrap(), "--seconds", "1"]);
        until(record, |recorded| recorded.code == 0);
        std::fs::read_to_string(file).unwrap()
    });
    for command in [
        r#"{"operation":"redis","key":"redis/0/secret1","other_keys":["redis/0/secret2","redis/0/secret3"],"more":true}"#,
        r#"{"operation":"redis-del","key":"redis/0/secret1"}"#,
        r#"{"operation":"redis-flush","key":"redis/0/"}"#,
    ] {
        assert!(of_root.contains(command), "{command}");
    }
    assert!(of_alice.contains(r#"{"operation":"redis"}"#));
    assert!(!of_alice.contains("0/secret"));
}
