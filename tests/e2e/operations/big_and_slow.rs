//! Who and what is big or slow: `du`, `clients`, and the log of slow requests.

use std::cell::RefCell;

use raftd_tests::http::{request_streaming, scrape};
use raftd_tests::patience::until;
use raftd_tests::shorthand::{done, ended, text};
use raftd_tests::{Cluster, Ctl};
use serde_json::{Value, json};

use crate::security::users::{basic, password_file, secured, user};

fn fill(ctl: &Ctl, count: usize) {
    let lines: String =
        (0..count).map(|number| format!("{{\"key\":\"app/{number:05}\",\"value\":\"hidden\"}}")).collect();
    ctl.run_with_input(&["import", "file", "-"], lines.as_bytes()).done();
}

#[test]
fn du_sums_up_each_next_part_and_lists_the_largest_first() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    fill(&ctl, 2_500);
    text(&ctl, &format!("set /registry/pods/a 1\nset app 1\nset blob {}\nset $'\\e[2J/x' ''", "v".repeat(500)));
    let shown = "SIZE   KEYS  NAME\n37KiB  2500  app/\n504B   1     blob\n17B    1     /registry/\n6B     1     \\u{1b}[2J/\n37KiB  2504  (total, with 1 more)\n";
    assert_eq!(text(&ctl, "du --limit 4"), shown);
    let of_app = done(&ctl, "du app/ --limit 1");
    assert_eq!(
        [&of_app["items"], &of_app["more"], &of_app["bytes"]],
        [&json!([{"key": "app/00000", "keys": 1, "bytes": 15}]), &json!(true), &json!(37_500)]
    );
}

#[test]
fn clients_of_every_protocol_are_listed_with_their_users_and_their_work() {
    let mut cluster = secured(3);
    let (root, alice) = (user(&cluster, "root"), user(&cluster, "alice"));
    fill(&root, 2_500);
    let mut script = alice.script();
    assert_eq!([&script.ask("du app/")["keys"], &script.ask("set app/a 1")["ok"]], [&json!(2_500), &json!(true)]);
    let _watch =
        request_streaming(&cluster.address(2), "GET", "/kv/app/?watch", &[&basic("alice", "alice")], b"").unwrap();
    let listed = done(&root, "clients");
    let of_alice = |protocol: &str, field: &str| -> u64 {
        let is_wanted =
            |client: &&Value| client["user"] == "alice" && client["protocol"] == protocol && client["addr"].is_string();
        listed["clients"]
            .as_array()
            .unwrap()
            .iter()
            .filter(is_wanted)
            .map(|client| client[field].as_u64().unwrap())
            .sum()
    };
    assert!(of_alice("native", "keys_read") >= 2_500 && of_alice("native", "written_bytes") > 0, "{listed}");
    assert_eq!(["node", "watches", "requests"].map(|field| of_alice("http", field)), [2, 1, 1], "{listed}");
    assert_eq!(ended(&alice, "clients", 5)["error"], "denied");
    cluster.node(3).kill();
    until(|| root.run(&["clients"]).json()["missing"].clone(), |missing| *missing == json!([3]));
}

/// Repeats `cause` until node 1 logs a slow request that begins with these words. Returns its line.
fn slow_line(cluster: &mut Cluster, words: &str, cause: impl Fn()) -> Value {
    let node = &*cluster.node(1);
    let find = || {
        cause();
        node.log_text().lines().find(|line| line.contains(&format!("slow request: {words}"))).map(str::to_owned)
    };
    serde_json::from_str(&until(find, Option::is_some).unwrap()).unwrap()
}

#[test]
fn a_slow_request_is_logged_with_its_user_its_keys_and_no_value() {
    let mut cluster = Cluster::new(1, &[]);
    let password = password_file(&cluster, "root");
    cluster.set_flags(&[
        "--initial-root-password-file",
        &password,
        "--slow-request-threshold",
        "1ms",
        "--log-format",
        "json",
    ]);
    cluster.start_all();
    let root = user(&cluster, "root");
    fill(&root, 5_000);
    let read = slow_line(&mut cluster, "op=get prefix=", || _ = done(&root, "du app/"));
    assert!(
        read["user"] == "root" && read["keys"].as_u64() >= Some(5_000) && read["pages"].as_u64() >= Some(5),
        "{read}"
    );
    let deletion = slow_line(&mut cluster, "op=del", || {
        fill(&root, 5_000);
        done(&root, "del --prefix app/");
    });
    assert!(deletion["keys"] == 5_000 && deletion["address"].is_string(), "{deletion}");
    assert!(!cluster.node(1).log_text().contains("hidden"));
}

/// Which of the disk and the peers has taken more of the time of the slow writes in a log.
fn main_waits(log: &str) -> Vec<&'static str> {
    let lines = log
        .lines()
        .filter(|line| line.contains("slow request: op=set"))
        .filter_map(|line| serde_json::from_str::<Value>(line).ok());
    lines.map(|line| if line["disk_ms"].as_u64() > line["peers_ms"].as_u64() { "disk" } else { "peers" }).collect()
}

#[test]
fn a_slow_write_says_what_it_has_waited_for() {
    let flags = ["--log-format", "json", "--election-timeout", "1s..2s"];
    let mut cluster = Cluster::start_with(1, &flags);
    let ctl = cluster.ctl().with("--timeout", "1s");
    let Some(disk) = cluster.node(1).stall_disk() else { return };
    let node = &*cluster.node(1);
    until(|| (ctl.run(&["set", "late", "1"]), main_waits(&node.log_text())), |(_, waits)| waits.contains(&"disk"));
    // The client may have left before its request ended.
    assert!(node.log_text().lines().all(|line| !line.contains("slow request") || line.contains("address")));
    drop(disk);

    let cluster = RefCell::new(Cluster::start_with(2, &flags));
    let without_the_follower = || {
        let mut cluster = cluster.borrow_mut();
        let leader = cluster.leader();
        cluster.node(3 - leader).pause();
        cluster.ctl_of(leader).with("--timeout", "1s").run(&["set", "late", "1"]);
        cluster.node(3 - leader).resume();
        main_waits(&cluster.node(leader).log_text())
    };
    until(without_the_follower, |waits| waits.contains(&"peers"));
}

#[test]
fn complete_backups_are_counted() {
    let cluster = Cluster::start(1);
    let backups = || scrape(&cluster.address(1))["raftd_server_backups_total"];
    assert_eq!(backups(), 0.0);
    cluster.ctl().run(&["backup", cluster.folder().join("monday.raftd").to_str().unwrap()]).done();
    assert_eq!(backups(), 1.0);
}
