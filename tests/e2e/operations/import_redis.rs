//! `import redis`, with another raftd as the source. `tests/clients/redis/import.sh` imports from a real Redis.

use std::io::{Read, Write};
use std::net::TcpStream;

use raftd_tests::shorthand::{done, ended, text};
use raftd_tests::{Cluster, Redis};
use redis_resp::{Reply, encode_request};
use serde_json::json;

use crate::redis::STEADY;
use crate::security::users::{password_file, user};

/// Sends the commands in one pipeline, and returns their replies, of which none may be an error.
#[track_caller]
pub(super) fn redis(cluster: &Cluster, commands: &str) -> Vec<Reply> {
    let address = cluster.address(cluster.leader());
    Redis::ready(&address);
    let (mut stream, mut bytes) = (TcpStream::connect(address).unwrap(), Vec::new());
    commands.split(';').for_each(|line| encode_request(&line.split_whitespace().collect::<Vec<_>>(), &mut bytes));
    encode_request(&["QUIT"], &mut bytes);
    stream.write_all(&std::mem::take(&mut bytes)).unwrap();
    stream.read_to_end(&mut bytes).unwrap();
    let mut rest = &bytes[..];
    let mut next = |line| {
        let (reply, length) = Reply::decode(rest).unwrap().unwrap();
        assert!(!matches!(reply, Reply::Error(_)), "{line}: {reply:?}");
        rest = &rest[length..];
        reply
    };
    commands.split(';').map(&mut next).collect()
}

pub(super) fn fill_with_every_type(cluster: &Cluster) {
    let pairs: String = (0..1_200).map(|number| format!(" {number} v{number}")).collect();
    redis(cluster, &format!("RPUSH list{pairs}; HSET hash{pairs}; SADD set{pairs}; ZADD sorted -inf low{pairs}"));
    redis(
        cluster,
        "SET text a PXAT 99000000000123; PEXPIREAT list 99000000000456; XGROUP CREATE empty waiting $ MKSTREAM;
        XADD stream 1-1 a 1; XADD stream 2-1 b 2; XADD stream 3-1 c 3; XGROUP CREATE stream group 0;
        XREADGROUP GROUP group ada COUNT 2 STREAMS stream >; XGROUP CREATECONSUMER stream group bob; XDEL stream 1-1 3-1;
        HPEXPIREAT hash 9900000000789 FIELDS 2 1 999; SELECT 15; SET text b",
    );
}

/// Shows all of that data.
pub(super) const READS: &str =
    "GET text; PEXPIRETIME text; PEXPIRETIME list; LRANGE list 0 -1; HGETALL hash; SMEMBERS set;
    ZRANGE sorted 0 -1 WITHSCORES; XINFO GROUPS empty; XINFO GROUPS stream; XINFO STREAM stream;
    HPEXPIRETIME hash FIELDS 3 0 1 999; XPENDING stream group; XRANGE stream - +; DBSIZE; SELECT 15; GET text; DBSIZE";

#[test]
fn every_type_is_copied_with_its_deadline_and_only_into_empty_databases() {
    let (source, target) = (Cluster::start(1), Cluster::start_with(3, &STEADY));
    let ctl = target.ctl().with("--timeout", "60s");
    let import = format!("import redis redis://{}", source.address(1));
    fill_with_every_type(&source);

    done(&ctl, "set native stays");
    let report = done(&ctl, &import);
    assert_eq!(report["databases"], json!([{"database": 0, "keys": 7}, {"database": 15, "keys": 1}]));
    assert!(redis(&target, READS) == redis(&source, READS));

    redis(&target, "SET surplus x; SELECT 15; SET surplus x");
    assert_eq!(ended(&ctl, &import, 6)["maybe_applied"], false);
    assert_eq!(done(&ctl, &format!("{import}/15 --replace"))["keys"], 1);
    assert_eq!(redis(&target, "EXISTS surplus; SELECT 15; EXISTS surplus"), [true.into(), Reply::OK, false.into()]);
    redis(&target, "SELECT 4; SET foreign x");
    assert!(done(&ctl, &format!("{import} --replace")).to_string().contains("database 4 has keys only in the cluster"));
    assert_eq!(redis(&target, "SELECT 4; EXISTS foreign")[1], true.into());
    assert!(redis(&target, READS) == redis(&source, READS));
    done(&ctl, "get native");

    for (url, wanted) in [(target.address(2), "the cluster itself"), (source.address(1) + "/3", "only delete")] {
        let refusal = ended(&ctl, &format!("import redis redis://{url} --replace"), 2);
        assert!(refusal["message"].as_str().unwrap().contains(wanted), "{refusal}");
    }
    assert_eq!(redis(&target, "DBSIZE"), [Reply::Integer(7)]);
}

#[test]
fn a_cluster_without_users_ignores_the_user() {
    let (source, target) = (Cluster::start(1), Cluster::start(1));
    redis(&source, "SET a 1");
    assert_eq!(done(&user(&target, "root"), &format!("import redis redis://{}", source.address(1)))["keys"], 1);
}

#[test]
fn an_endpoint_relays_if_the_leader_refuses_redis_clients() {
    let (source, mut target) = (Cluster::start(1), Cluster::new(3, &STEADY));
    target.node(1).start();
    target.set_flags(&[STEADY, ["--protocols", "none"]].concat());
    target.start_all();
    target.leader();
    target.ctl().transfer_leadership(Some(2));
    redis(&source, "SET a 1");
    let ctl = target.ctl_of(1).with("--timeout", "60s");
    assert_eq!(done(&ctl, &format!("import redis redis://{}", source.address(1)))["keys"], 1);
}

#[test]
fn a_refused_connection_is_not_blamed_on_the_password() {
    let cluster = Cluster::start_with(1, &["--protocols", "none"]);
    let refusal = ended(&cluster.ctl(), &format!("import redis redis://:secret@{}", cluster.address(1)), 5);
    assert!(refusal["message"].as_str().unwrap().contains("--protocols"), "{refusal}");
}

#[test]
fn data_that_cannot_fit_deletes_nothing_and_what_is_deleted_makes_room() {
    let source = Cluster::start(1);
    let target = Cluster::start_with(1, &["--redis-quota", "1MiB"]);
    let import = format!("import redis redis://{} --replace", source.address(1));
    redis(&target, "SETRANGE old 600000 x; SELECT 1; SETRANGE other 200000 x");

    redis(&source, "SETRANGE new 900000 x");
    let refusal = ended(&target.ctl(), &import, 6);
    assert_eq!([&refusal["error"], &refusal["maybe_applied"]], [&json!("no_space"), &json!(false)]);
    assert_eq!(redis(&target, "EXISTS old"), [true.into()]);

    redis(&source, "DEL new; SETRANGE new 600000 x");
    assert_eq!(done(&target.ctl(), &format!("{import} --dry-run"))["deleted"], 1);
    assert_eq!(done(&target.ctl(), &import)["deleted"], 1);
}

#[test]
fn a_user_who_cannot_fill_every_database_deletes_nothing() {
    let (source, target) = (Cluster::start(1), Cluster::start(1));
    redis(&source, "SET new 1; SELECT 1; SET new 1");
    redis(&target, "SET old 1");
    let [alice, root] = ["alice", "root"].map(|name| format!("--new-password-file {}", password_file(&target, name)));
    text(&target.ctl(), &format!("user add alice {alice} --readwrite redis/0/\nauth enable {root}"));

    let import = format!("import redis redis://{} --replace", source.address(1));
    assert_eq!(ended(&user(&target, "alice"), &import, 5)["maybe_applied"], false);
}

/// Another raftd stands in for etcd. The slow tests have the real one.
#[test]
fn an_import_from_etcd_checks_its_source_before_it_deletes() {
    let source = Cluster::start(1);
    let target = Cluster::start_with(1, &["--quota-bytes", "100KiB", "--max-value-bytes", "40KiB"]);
    let ctl = target.ctl();
    let revision = done(&ctl, "set old 1")["revision"].clone();

    let import = |cluster: &Cluster| format!("import etcd {} --once --replace", cluster.address(1));
    let assert_refused = |line: String, code, wanted: &str| {
        let refusal = ended(&ctl, &line, code);
        assert!(
            refusal["message"].as_str().unwrap().contains(wanted) && refusal["maybe_applied"] == false,
            "{refusal}"
        );
        assert_eq!(done(&ctl, "get old")["revision"], revision);
    };
    let set = |key, size_bytes| source.ctl().run_with_input(&["set", key, "-"], &vec![b'v'; size_bytes]).done();

    assert_refused(import(&target), 2, "the cluster itself");
    assert_refused(import(&source), 2, "only delete");
    set("a", 50_000);
    assert_refused(import(&source), 2, "the limit is 40960");
    for key in ["a", "b", "c"] {
        set(key, 40_000);
    }
    assert_refused(import(&source), 6, "the quota leaves");

    done(&source.ctl(), "del c");
    let report = done(&ctl, &import(&source));
    assert_eq!([&report["deleted"], &report["keys"]], [1, 2]);
}
