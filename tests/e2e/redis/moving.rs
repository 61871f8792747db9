//! Moving in from a real Redis, and out again. Redis' own digest of its data is the judge.

use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};

use raftd_local::System;
use raftd_local::skips::has_or_skips;
use raftd_tests::shorthand::{done, ended};
use raftd_tests::{Cluster, Ctl, Node, Redis};
use serde_json::{Value, json};

use crate::security::users::{SECRET, password_file, user};

const PROGRAM: &str = "redis-server";

const EVERY_TYPE: &str = "
    for number = 1, 2500 do
        local text = 'value:' .. number
        redis.call('SET', 'string:' .. number, text, 'PXAT', 99000000000123)
        redis.call('RPUSH', 'list', text)
        redis.call('HSET', 'hash', text, number)
        redis.call('SADD', 'set', text)
        redis.call('ZADD', 'sorted', number / 7, text)
        redis.call('XADD', 'stream', number, 'field', text)
        redis.call('PFADD', 'dense', text)
    end
    redis.call('XGROUP', 'CREATE', 'stream', 'group', 0)
    redis.call('XREADGROUP', 'GROUP', 'group', 'worker', 'COUNT', 1200, 'STREAMS', 'stream', '>')
    -- Both servers refuse this alike if they are older than 7.4.
    redis.pcall('HPEXPIREAT', 'hash', 9900000000123, 'FIELDS', 1, 'value:7')
    redis.call('XDEL', 'stream', 5)
    redis.call('SELECT', 15)
    return redis.call('PFADD', 'sparse', 'a', 'b')";

struct RealRedis {
    _node: Node,
    address: String,
    client: Redis,
}

impl RealRedis {
    /// It listens at the address of an unused node.
    fn start(cluster: &Cluster, id: u64) -> Option<Self> {
        if !has_or_skips(PROGRAM) {
            return None;
        }
        let address = cluster.address(id);
        let mut node = Node::of(System::Redis, cluster.folder(), id)
            .with(&System::Redis.flags(id, &address, &[(id, address.clone())].into()))
            .with(&["--save", "", "--databases", "20", "--enable-debug-command", "yes"]);
        node.set_program(PROGRAM);
        node.spawn();
        Some(Self { _node: node, client: Redis::ready(&address), address })
    }

    #[track_caller]
    fn run(&mut self, requests: &str) {
        for request in requests.split("; ") {
            let reply = self.client.ask(request);
            assert!(!reply.starts_with("ERR"), "{request}: {reply}");
        }
    }
}

fn patient(cluster: &Cluster) -> Ctl {
    cluster.ctl().with("--timeout", "60s")
}

fn kinds(report: &Value) -> Vec<&str> {
    report["warnings"].as_array().unwrap().iter().map(|warning| warning["kind"].as_str().unwrap()).collect()
}

#[track_caller]
fn assert_says(report: &Value, parts: &[&str]) {
    assert!(parts.iter().all(|part| report.to_string().contains(part)), "{report}");
}

#[test]
fn every_type_goes_in_and_out_again_and_counters_go_on() {
    let cluster = Cluster::start(1);
    let Some((mut old, mut new)) = RealRedis::start(&cluster, 2).zip(RealRedis::start(&cluster, 3)) else { return };
    let ctl = patient(&cluster);
    assert_eq!(old.client.eval(EVERY_TYPE), "1");
    let checked = done(&ctl, &format!("import redis redis://{} --dry-run", old.address));
    let mut ours = Redis::ready(&cluster.address(1));
    assert_eq!(ours.ask("DBSIZE"), "0");

    assert_eq!(done(&ctl, &format!("import redis redis://{}", old.address))["keys"], checked["keys"]);
    let info = ours.ask("INFO memory");
    let used_bytes: u64 = info.lines().find_map(|line| line.strip_prefix("used_memory:")).unwrap().parse().unwrap();
    assert!(
        checked["estimated_bytes"].as_u64().unwrap().abs_diff(used_bytes) < used_bytes / 10,
        "{checked} {used_bytes}"
    );
    for request in
        ["SELECT 15", "PFADD sparse a c", "SELECT 0", "PFADD dense value:7", "PFADD dense x", "PFCOUNT dense"]
    {
        assert_eq!(ours.ask(request), old.client.ask(request), "{request}");
    }

    assert_eq!(done(&ctl, &format!("export redis redis://{}", new.address))["keys"], checked["keys"]);
    for request in [
        "DEBUG DIGEST",
        "PEXPIRETIME string:9",
        "HPEXPIRETIME hash FIELDS 2 value:7 value:8",
        "XINFO GROUPS stream",
        "XPENDING stream group",
    ] {
        assert_eq!(new.client.ask(request), old.client.ask(request), "{request}");
    }
}

#[test]
fn a_dry_run_names_all_that_would_not_work_and_the_import_warns_alike() {
    let cluster = Cluster::start_with(1, &["--redis-quota", "1MiB"]);
    let Some(mut old) = RealRedis::start(&cluster, 2) else { return };
    let import = format!("import redis redis://{}", old.address);
    old.client.send(&["FUNCTION", "LOAD", "#!lua name=app\nredis.register_function('f', function() end)"]).unwrap();
    assert_eq!(old.client.receive().unwrap(), "app");
    old.run("CONFIG RESETSTAT; GEOADD places 1 2 a; CONFIG SET maxmemory-policy allkeys-lru notify-keyspace-events Ex");
    old.run("SETRANGE long-string 16777216 x; SELECT 17; SET far 1; SELECT 0");
    old.client.eval("redis.call('RPUSH', 'long-element', 1, 2, 3, 4, 5, 6, redis.call('GET', 'long-string'))");

    let checked = ended(&patient(&cluster), &format!("{import} --dry-run"), 1);
    assert_eq!(kinds(&checked), ["obstacle", "obstacle", "command", "functions", "eviction", "notifications", "quota"]);
    assert_says(&checked, &["database 17", "long-string", "long-element", "GEOADD", "1 function", "allkeys-lru"]);
    assert_says(&ended(&patient(&cluster), &import, 2), &["database 17"]);
    old.run("DEL long-string");
    assert_eq!(ended(&patient(&cluster), &format!("{import}/0"), 2)["maybe_applied"], false);

    let imported = done(&patient(&cluster), &format!("{import}/17 --into-database 3"));
    assert_eq!(imported["databases"], json!([{"database": 3, "keys": 1}]));
    assert_eq!(kinds(&imported), ["command", "functions", "eviction", "notifications"]);
    assert_says(&ended(&patient(&cluster), &format!("{import} --into-database 4"), 2), &["[0, 17]"]);
}

#[test]
fn the_right_to_read_is_enough_and_a_lone_word_is_the_password() {
    let cluster = Cluster::start(1);
    let Some(mut old) = RealRedis::start(&cluster, 2) else { return };
    old.client.eval(EVERY_TYPE);
    old.run(&format!("CONFIG SET requirepass secret; ACL SETUSER reader on >{SECRET}-reader %R~* +@read"));
    let ctl = patient(&cluster);
    let file = password_file(&cluster, "reader");
    let import = format!("import --replace --redis-password-file {file} redis redis://reader@{}", old.address);
    assert_says(&ended(&ctl, &import, 1), &["only database 0", "\"keys\":2506"]);
    assert_says(&ended(&ctl, &format!("{import}/15"), 5), &["select"]);
    old.run("ACL SETUSER reader +select");
    assert_says(&done(&ctl, &import), &["grant +info", "\"keys\":2507"]);
    assert_eq!(done(&ctl, &format!("import redis redis://secret@{}/15 --replace", old.address))["keys"], 1);
}

#[test]
fn a_target_that_is_not_empty_or_fails_midway_gets_a_clear_error() {
    let cluster = Cluster::start(1);
    let Some(mut new) = RealRedis::start(&cluster, 2) else { return };
    let ctl = patient(&cluster);
    let export = format!("export redis redis://{}", new.address);
    Redis::ready(&cluster.address(1)).eval("for key = 1, 8 do redis.call('SETRANGE', key, 1500000, 'x') end");
    new.run("SET theirs 1");
    assert_says(&ended(&ctl, &export, 6), &["the target has Redis keys", "\"maybe_applied\":false"]);
    assert_says(
        &ended(&ctl, &format!("export redis redis://{} --replace", cluster.address(1)), 2),
        &["the cluster itself"],
    );

    let export = format!("{export} --replace");
    new.run("CONFIG SET maxmemory 8mb");
    assert_says(&ended(&ctl, &export, 6), &["the target's maxmemory", "\"maybe_applied\":false"]);
    assert_eq!(new.client.ask("GET theirs"), "1");
    // An attempt loses nothing if the target is empty, and Redis may store the data in less space than the cluster.
    new.run("FLUSHALL");
    assert_says(&ended(&ctl, &export, 6), &["the target refuses SET", "OOM", "incomplete"]);
    new.run("FLUSHALL; CONFIG SET maxmemory-policy allkeys-lru");
    assert_says(&ended(&ctl, &export, 6), &["the copy differs"]);
    // Redis closes the connection at a longer request.
    new.run("CONFIG SET maxmemory 0 client-query-buffer-limit 1mb");
    assert_says(&ended(&ctl, &export, 3), &["no connection to the target", "incomplete"]);
    new.run("CONFIG SET client-query-buffer-limit 1gb");
    assert_eq!(done(&ctl, &export)["keys"], 8);
}

#[test]
fn a_source_that_is_cut_off_or_unreadable_replaces_nothing() {
    let cluster = Cluster::start(1);
    let Some(mut old) = RealRedis::start(&cluster, 2) else { return };
    let ctl = patient(&cluster);
    let import = format!("import redis redis://{} --replace", old.address);

    // Nothing listens at the address of this unused node.
    old.run(&format!("SET a 1; REPLICAOF {}", cluster.address(3).replace(':', " ")));
    let copied = ended(&ctl, &import, 1);
    assert!(copied["keys"] == 1 && kinds(&copied).contains(&"replica"), "{copied}");
    assert_says(&ended(&ctl, &import, 2), &["without a link to its primary", "\"maybe_applied\":false"]);

    old.run("REPLICAOF NO ONE; ACL SETUSER default -get");
    assert_says(&ended(&ctl, &import, 5), &["\"maybe_applied\":false"]);
    assert_eq!(Redis::ready(&cluster.address(1)).ask("GET a"), "1");
}

/// Passes one connection on to `address`, and runs `script` there just before the comparison asks its first question.
fn meddle(address: &str, script: &'static str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let own = listener.local_addr().unwrap().to_string();
    let mut meddler = Some(Redis::ready(address));
    let mut server = TcpStream::connect(address).unwrap();
    std::thread::spawn(move || {
        let (mut client, _) = listener.accept().unwrap();
        let [mut from, mut to] = [&server, &client].map(|stream| stream.try_clone().unwrap());
        std::thread::spawn(move || io::copy(&mut from, &mut to));
        let mut buffer = vec![0; 1 << 16];
        while let Ok(count @ 1..) = client.read(&mut buffer) {
            if let Some(mut meddler) = meddler.take_if(|_| buffer.starts_with(b"*2\r\n$11\r\nPEXPIRETIME")) {
                assert_eq!(meddler.eval(script), "nil");
            }
            server.write_all(&buffer[..count]).unwrap();
        }
    });
    own
}

#[test]
fn the_comparison_finds_each_kind_of_difference() {
    let cluster = Cluster::start(1);
    let Some(new) = RealRedis::start(&cluster, 2) else { return };
    Redis::ready(&cluster.address(1)).eval(
        "for n = 1, 1500 do redis.call('RPUSH', 'list', n) end
        redis.call('HSET', 'hash', 'a', 1)
        redis.call('SET', 'text', 1)",
    );
    for (script, finding) in [
        ("redis.call('DEL', 'text')", "text in database 0 is only in the source;"),
        ("redis.call('SET', 'more', 1)", "more in database 0 is only in the copy;"),
        ("redis.call('SET', 'hash', 1)", "hash in database 0 has another type;"),
        ("redis.call('EXPIRE', 'text', 9999)", "text in database 0 has another deadline;"),
        ("redis.call('HSET', 'hash', 'b', 1)", "hash in database 0 has another length;"),
        ("redis.call('HSET', 'hash', 'a', 2)", "hash in database 0 has other contents;"),
        ("redis.call('LSET', 'list', -1, 0)", "list in database 0 has other contents;"),
    ] {
        let export = format!("export redis redis://{} --replace", meddle(&new.address, script));
        assert_says(&ended(&patient(&cluster), &export, 6), &[&format!("the source: {finding}")]);
    }
}

#[test]
fn an_export_fails_if_its_user_cannot_see_every_key() {
    let cluster = Cluster::start(1);
    let Some(new) = RealRedis::start(&cluster, 2) else { return };
    Redis::ready(&cluster.address(1)).ask("MSET app:a 1 other 2");
    let adding = format!("user add alice --new-password-file {}", password_file(&cluster, "alice"));
    let enabling = format!("auth enable --new-password-file {}", password_file(&cluster, "root"));
    for line in
        [&*adding, "role add app", "role grant app read --prefix redis/0/app:", "user grant alice app", &enabling]
    {
        done(&cluster.ctl(), line);
    }
    let export = format!("export redis redis://{}", new.address);
    assert_says(&ended(&user(&cluster, "alice"), &export, 5), &["all keys under redis/0/"]);
    done(&user(&cluster, "root"), "role grant app read --prefix redis/");
    assert_eq!(done(&user(&cluster, "alice"), &export)["keys"], 2);
}
