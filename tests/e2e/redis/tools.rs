//! `raftctl` covers the data of Redis clients, or says that it does not.

use std::path::Path;

use raft_core::{Payload, Write, WriteNumber};
use raft_storage::{FsDisk, Options, Storage, read_log};
use raftd_tests::patience::until;
use raftd_tests::redis::insist;
use raftd_tests::{Cluster, Redis};
use serde_json::{Value, json};

use super::{STEADY, roles};
use crate::security::users::{password_file, user};

/// One node with four Redis keys in two databases.
fn filled() -> Cluster {
    let cluster = Cluster::start(1);
    let mut redis = Redis::ready(&cluster.address(1));
    for request in ["SET app:a 1 EX 1000", "RPUSH app:jobs:1 x y z", "SETRANGE big 50000 x", "SELECT 11", "SET app:a 1"]
    {
        assert!(!redis.ask(request).starts_with("ERR"));
    }
    cluster
}

/// The names of the Redis groups in the result of `du`.
fn groups(usage: &Value) -> Vec<&str> {
    let items = usage["redis"]["items"].as_array().unwrap();
    items.iter().map(|item| item.get("prefix").unwrap_or(&item["key"]).as_str().unwrap()).collect()
}

#[test]
fn status_top_and_du_show_the_data_on_a_node_that_serves_no_redis_clients() {
    let mut cluster = filled();
    cluster.kill_all();
    cluster.set_flags(&["--protocols", "etcd"]);
    cluster.start_all();
    let ctl = cluster.ctl();
    ctl.run(&["set", "native", "1"]).done();

    // The new leader begins an epoch, which may move the position between the two commands.
    let in_status = || ctl.run(&["status"]).done()["redis"]["1"].clone();
    let in_top = || ctl.run(&["top", "--interval", "500ms"]).done()["nodes"][0]["redis"].clone();
    let (status, _) = until(|| (in_status(), in_top()), |(status, top)| status == top);
    assert_eq!(status["keys"], 4);

    let usage = ctl.run(&["du"]).done();
    assert_eq!([&usage["keys"], &usage["redis"]["keys"]], [1, 4]);
    assert_eq!(groups(&usage), ["redis/0/big", "redis/0/app:", "redis/11/app:"]);
    // The rest is the pair that marks a map with long strings.
    assert_eq!(usage["redis"]["bytes"], status["bytes"].as_u64().unwrap() - 17);
    assert_eq!(groups(&ctl.run(&["du", "redis/0/app:"]).done()), ["redis/0/app:jobs:", "redis/0/app:a"]);
    assert_eq!(groups(&ctl.run(&["du", "redis/1", "--separator", "/"]).done()), ["redis/11/app:a"]);
    assert_eq!(ctl.run(&["du", "nat"]).done().get("redis"), None);
}

#[test]
fn du_and_hash_need_the_rights() {
    let mut cluster = filled();
    cluster.kill_all();
    cluster.set_flags(&["--initial-root-password-file", &password_file(&cluster, "root")]);
    cluster.start_all();
    let root = user(&cluster, "root");
    root.run(&["user", "add", "alice", "--new-password-file", &password_file(&cluster, "alice")]).done();
    let grants = b"role add app\nrole grant app read --prefix redis/0/app:\nuser grant alice app\n";
    assert_eq!(root.run_with_input(&[], grants).code, 0);

    let alice = user(&cluster, "alice");
    assert_eq!(alice.run(&["du", "redis/0/app:"]).done()["redis"]["keys"], 2);
    for words in [&["du"][..], &["du", "redis/11/app:"], &["hash"]] {
        assert_eq!(alice.run(words).json()["error"], "denied", "{words:?}");
    }
    assert!(root.run(&["hash"]).done()["redis"]["hashes"]["1"].is_string());
}

#[test]
fn a_busy_writer_disturbs_neither_hash_nor_the_pages_of_du() {
    let cluster = Cluster::start_with(3, &STEADY);
    let (leader, follower) = roles(&cluster);
    let address = cluster.address(leader);
    let mut redis = Redis::ready(&address);
    redis.eval("for i = 1, 9000 do redis.call('SET', 'n:' .. i, 0) end");
    let ctl = cluster.ctl_of(follower);
    std::thread::scope(|scope| {
        let checks = scope.spawn(|| {
            for _ in 0..10 {
                assert_eq!(ctl.run(&["hash"]).done()["redis"]["hashes"].as_object().unwrap().len(), 3);
            }
            assert_eq!(ctl.clone().with("--read", "local").run(&["du"]).done()["redis"]["keys"], 9_000);
        });
        while !checks.is_finished() {
            insist(&mut redis, &address, "INCR n:1");
        }
    });
}

/// Changes the value `right` to `wrong` in the log of a stopped node, with valid checksums.
fn falsify(data: &Path) {
    let disk = FsDisk::open(data).unwrap();
    let contents = read_log(disk.clone()).unwrap();
    let mut entries = contents.entries;
    for entry in &mut entries {
        if let Payload::Command(command) = &mut entry.payload
            && let Some(start) = command.windows(5).position(|bytes| bytes == b"right")
        {
            *command = [&command[..start], b"wrong", &command[start + 5..]].concat().into();
        }
    }
    let truncate_from = Some(entries[0].position.index);
    let write = Write { number: WriteNumber(1), hard_state: None, restart_after: None, truncate_from, entries };
    let (mut storage, _) = Storage::open(disk, Options::new(contents.identity.node)).unwrap();
    storage.append(&[write]).unwrap();
}

/// With two nodes no majority is against either of them, so neither repairs itself.
#[test]
fn hash_finds_replicas_that_differ_only_in_a_redis_value() {
    let mut cluster = Cluster::start_with(2, &STEADY);
    assert_eq!(Redis::ready(&cluster.address(1)).ask("SET a right"), "OK");
    assert_eq!(cluster.ctl().run(&["hash"]).done()["equal"], true);
    cluster.kill_all();
    falsify(cluster.node(2).data());
    cluster.start_all();
    cluster.leader();

    let answer = cluster.ctl().run(&["hash"]);
    let report = answer.json();
    assert_eq!((answer.code, &report["equal"]), (1, &json!(false)), "{report}");
    assert_eq!(report["hashes"]["1"], report["hashes"]["2"]);
    assert!(cluster.ctl().with("--output", "text").run(&["hash"]).text().contains("NOT EQUAL"));
}

#[test]
fn the_index_of_a_backup_rises_with_redis_writes() {
    let cluster = filled();
    let back_up = |name| cluster.ctl().run(&["backup", cluster.folder().join(name).to_str().unwrap()]).done();
    let first = back_up("first");
    Redis::ready(&cluster.address(1)).ask("SET more 1");
    let second = back_up("second");

    assert_eq!(first["revision"], second["revision"]);
    assert!(first["index"].as_u64().unwrap() < second["index"].as_u64().unwrap());
    assert_eq!(second["redis"], cluster.ctl().run(&["status"]).done()["redis"]["1"]);
}

#[test]
fn commands_for_the_key_value_store_mention_the_redis_keys_where_they_would_mislead() {
    let cluster = filled();
    let ctl = cluster.ctl().with("--output", "text");
    let notes = |line: &str| ctl.run(&line.split(' ').collect::<Vec<_>>()).stderr;
    let backup = cluster.folder().join("backup").display().to_string();
    assert_eq!(notes(&format!("backup {backup}")), "");
    for line in ["set k 1", "get k", "scan", "count k", "du k", "export --prefix k", "history k", "del k"] {
        assert!(!notes(line).contains("Redis"), "{line}");
    }

    let from_backup = format!("export --from-backup {backup}");
    ctl.run(&["set", "redis/native", "1"]);
    ctl.run(&["del", "redis/native"]);
    let reads = ["scan", "get big", "count", "du app:", "du --rev 1", "history big", "export", &from_backup];
    let others = ["watch --prefix redis/ --from 1 --count 1", "revert --all --to 1", "del --all", "del big"];
    for line in reads.into_iter().chain(others) {
        assert!(notes(line).contains("covers only the key-value store, not the 4 Redis keys"), "{line}");
    }
    assert_eq!(ctl.run_with_input(&[], b"scan\nscan\n").stderr.lines().count(), 1);
    let report: Value = serde_json::from_str(&cluster.ctl().run(&["export"]).stderr).unwrap();
    assert_eq!(report["redis_keys_omitted"], 4);

    Redis::ready(&cluster.address(1)).ask("FLUSHALL");
    assert_eq!(notes("scan"), "");
    for line in ["revert --prefix redis/0/ --to 1", "revert --all --to 1 --dry-run", "history --prefix redis/0/"] {
        assert!(notes(line).contains("covers only the key-value store, not any Redis keys"), "{line}");
    }
}
