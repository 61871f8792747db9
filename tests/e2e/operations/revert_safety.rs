//! A revert does not harm a running application: what it selects, in which order it writes, and how it resumes.
//!
//! The quota interrupts a revert at a known place. The slow test `undo_beside_workers` kills processes instead.

use std::process::Stdio;

use raftd_tests::archive::{Archive, field};
use raftd_tests::patience::until;
use raftd_tests::shorthand::{done, text};
use raftd_tests::{Answer, Cluster, Ctl, Redis};
use redis_resp::Reply;

use super::import_redis::{READS, fill_with_every_type, redis};

fn path(cluster: &Cluster, name: &str) -> String {
    cluster.folder().join(name).display().to_string()
}

/// Returns the flag that reverts from the backup.
fn back_up(cluster: &Cluster, ctl: &Ctl) -> String {
    ctl.run(&["backup", &path(cluster, "good")]).done();
    format!("--from-backup {}", path(cluster, "good"))
}

/// Returns the flag that undoes the last deletion.
fn extract_last(cluster: &Cluster, archive: &Archive) -> String {
    archive.wait_for(cluster);
    let log = archive.done("log --deletions");
    let index = field(log.lines().last().unwrap(), "index");
    archive.done(&format!("extract --removed-by {index} undo{index}"));
    format!("--from-backup {}", path(cluster, &format!("undo{index}")))
}

#[track_caller]
fn revert(ctl: &Ctl, source: &str, flags: &str, code: i32) -> Answer {
    let line = format!("revert {source} {flags}");
    let answer = ctl.clone().with("--output", "text").run(&Vec::from_iter(line.split(' ')));
    assert_eq!(answer.code, code, "{answer:?}");
    answer
}

/// Makes a plan on a terminal, runs `meanwhile`, agrees, and expects `result`.
fn revert_after(ctl: &Ctl, source: &str, meanwhile: impl FnOnce(), result: &str) {
    use expectrl::Expect;

    let line = format!("revert --all {source}");
    let mut command = ctl.clone().with("--output", "text").command(&Vec::from_iter(line.split(' ')));
    command.stdin(Stdio::inherit()).stdout(Stdio::inherit()).stderr(Stdio::inherit());
    let mut terminal = expectrl::Session::spawn(command).unwrap();
    terminal.set_expect_timeout(Some(raftd_tests::patience::PATIENCE));
    terminal.expect("warning: ").unwrap();
    terminal.expect("[y/N]").unwrap();

    meanwhile();
    terminal.send_line("y").unwrap();
    terminal.expect(result).unwrap();
}

#[test]
fn only_what_the_named_entry_has_removed_comes_back_and_only_once() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    let archive = Archive::of(&cluster);
    let _archiver = archive.start("--interval 50ms");
    archive.wait_for(&cluster);
    redis(&cluster, "RPUSH lost 1; RPUSH drained 1");
    text(&ctl, "set lost 1 --ttl 1h\nset finished 1\ndel lost");
    let of_store = extract_last(&cluster, &archive);
    redis(&cluster, "DEL lost");
    let of_redis = extract_last(&cluster, &archive);
    redis(&cluster, "LPOP drained");
    done(&ctl, "del finished");

    assert!(revert(&ctl, &of_redis, "--all --dry-run", 0).stderr.contains("requests of other clients"));
    for (source, plan) in [(&of_store, "set lost\nset 1 "), (&of_redis, "set redis/0/lost\nset 1 ")] {
        let colleague = || {
            assert!(revert(&ctl, source, "--all", 0).text().starts_with(plan));
            redis(&cluster, "LPOP lost");
            ctl.run(&["del", "lost"]);
        };
        revert_after(&ctl, source, colleague, "another client is running the same revert");
        for flags in ["--all --merge left", "--all --overwrite", "--all --ttl 1h --with-locks"] {
            assert!(revert(&ctl, source, flags, 0).stderr.contains("left 1 key alone that an earlier run"));
        }
        assert_eq!(redis(&cluster, "EXISTS lost drained"), [0_i64.into()]);
        assert_eq!(ctl.run(&["get", "lost"]).code, 1);
    }

    assert!(revert(&ctl, &of_store, "finished", 2).stderr.contains("has removed none of these keys"));
    assert!(ctl.run(&Vec::from_iter(format!("export {of_store}").split(' '))).stderr.contains("it is an undo file"));
    done(&ctl, "set harmless 1");
    archive.refuses(&format!("extract --removed-by {} no", archive.wait_for(&cluster)), 2, "has removed nothing");
}

#[test]
fn hash_fields_come_back_with_their_deadlines_and_present_ones_keep_theirs() {
    let cluster = Cluster::start(1);
    let archive = Archive::of(&cluster);
    let _archiver = archive.start("--interval 50ms");
    archive.wait_for(&cluster);
    redis(&cluster, "HSET h a 1 b 2 c 3 d 4; HPEXPIREAT h 9900000000000 FIELDS 3 a b c");
    // A few fields alone do not make the archive list an entry as a deletion.
    redis(&cluster, "MULTI; HDEL h b c d; SET other 1; DEL other; EXEC");
    let undo = extract_last(&cluster, &archive);
    redis(&cluster, "HSET h c new");

    revert(&cluster.ctl(), &undo, "--all --merge left", 0);
    let expected = [Reply::array(["1", "2", "new", "4"]), Reply::array([9_900_000_000_000_i64, -1, -1])];
    assert_eq!(redis(&cluster, "HVALS h; HPEXPIRETIME h FIELDS 3 b c d"), expected);
}

#[test]
fn a_single_field_is_found_in_the_whole_log_and_comes_back() {
    let cluster = Cluster::start(1);
    let archive = Archive::of(&cluster);
    let _archiver = archive.start("--interval 50ms");
    archive.wait_for(&cluster);
    redis(&cluster, "HSET h a 1 b 2");
    redis(&cluster, "HDEL h b");
    archive.wait_for(&cluster);

    assert!(!archive.done("log --deletions").contains("redis/0/h"));
    let log = archive.done("log");
    let index = field(log.lines().rfind(|line| line.contains("redis/0/h")).unwrap(), "index");
    archive.done(&format!("extract --removed-by {index} undo"));

    revert(&cluster.ctl(), &format!("--from-backup {}", path(&cluster, "undo")), "--all --merge left", 0);
    assert_eq!(redis(&cluster, "HVALS h"), [Reply::array(["1", "2"])]);
}

#[test]
fn removed_elements_and_keys_that_the_same_entry_has_created_again_come_back() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    let archive = Archive::of(&cluster);
    let _archiver = archive.start("--interval 50ms");
    archive.wait_for(&cluster);
    fill_with_every_type(&cluster);
    let before = redis(&cluster, READS);
    let mut client = Redis::ready(&cluster.address(1));
    client.ask("FLUSHALL");
    revert(&ctl, &extract_last(&cluster, &archive), "--all", 0);
    let journal = client.ask("KEYS raftctl:reverting:*");
    assert_eq!(client.ask(&format!("DEL {journal}")), "1");
    assert!(redis(&cluster, READS) == before);

    redis(&cluster, "FLUSHALL; RPUSH cut 1 2 3 2; ZADD z 1 a 2 b; RPUSH again old");
    // The long string spreads the batch over several entries.
    client.eval(
        "redis.call('del', 'again') redis.call('rpush', 'again', 'new') redis.call('set', 'long', string.rep(string.rep('x', 1e3), 3e3)) \
         redis.call('ltrim', 'cut', 2, -1) redis.call('zrem', 'z', 'a')",
    );
    let source = extract_last(&cluster, &archive);
    redis(&cluster, "LPOP cut; ZREM z b");

    assert!(revert(&ctl, &source, "redis/0/cut --overwrite", 1).text().starts_with("hold redis/0/cut\n"));
    assert!(
        revert(&ctl, &source, "--all", 1).text().starts_with("hold redis/0/again\nhold redis/0/cut\nset redis/0/z\n")
    );
    revert(&ctl, &source, "--all --merge left", 0);
    let state = ["LRANGE again 0 -1", "LRANGE cut 0 -1", "ZRANGE z 0 -1"].map(|request| client.ask(request));
    assert_eq!(state, ["old new", "1 2 2", "a"]);
}

#[test]
fn a_worker_finds_the_data_of_each_job_that_it_pops() {
    let cluster = Cluster::start(1);
    let mut worker = Redis::ready(&cluster.address(1));
    // On a busy machine, a single script could exceed its time limit.
    let enqueue = "redis.call('rpush', 'q', i) redis.call('hset', 'q.msgs', i, body)";
    for first in (1..=2000).step_by(100) {
        worker.eval(&format!("local body = string.rep('x', 750) for i = {first}, {first} + 99 do {enqueue} end"));
    }
    let source = back_up(&cluster, &cluster.ctl());

    for flags in ["--all", "--all --merge left", "--all --overwrite"] {
        worker.ask("FLUSHALL");
        worker.send(&["BLMOVE", "q", "taken", "LEFT", "LEFT", "0"]).unwrap();
        worker.send(&["HLEN", "q.msgs"]).unwrap();
        revert(&cluster.ctl(), &source, flags, 0);
        worker.receive().unwrap();
        assert_eq!(worker.receive().unwrap(), "2000", "{flags}");
    }
}

#[test]
fn a_queue_is_held_back_while_its_data_cannot_come_back() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    let mut client = Redis::ready(&cluster.address(1));
    redis(&cluster, "RPUSH q old; HSET q.msgs old body; RPUSH other job");
    let source = back_up(&cluster, &ctl);
    client.ask("FLUSHALL");

    revert_after(&ctl, &source, || _ = client.ask("HSET q.msgs new body"), "incomplete");
    assert_eq!([client.ask("EXISTS q"), client.ask("LPOP other")], ["0", "job"]);
    assert!(revert(&ctl, &source, "--all", 1).text().starts_with("hold redis/0/q\nkeep redis/0/q.msgs\n"));
    revert(&ctl, &source, "--all --merge left", 0);
    assert_eq!([client.ask("KEYS *"), client.ask("HKEYS q.msgs")], ["q q.msgs", "new old"]);
}

#[test]
fn locks_are_neither_restored_nor_taken_from_their_holders() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    let lease = done(&ctl, "lease grant 1h")["id"].as_str().unwrap().to_owned();
    let revision = done(&ctl, &format!("set a/{lease} x --lease {lease}"))["revision"].clone();
    redis(&cluster, "SET report:lock token");
    let source = back_up(&cluster, &ctl);
    redis(&cluster, "FLUSHALL");
    text(&ctl, &format!("del a/{lease}\nset b/{lease} x --lease {lease}"));

    let from_history = revert(&ctl, &format!("--to {revision}"), "--all", 1).text();
    assert!(from_history.starts_with(&format!("lock a/{lease}\nlock b/{lease}\nnothing")), "{from_history}");
    let from_backup = revert(&ctl, &source, "--all --ttl 1h", 1).text();
    assert!(from_backup.starts_with(&format!("lock a/{lease}\nlock redis/0/report:lock\nset 0")), "{from_backup}");
    assert!(revert(&ctl, &source, "--all --with-locks", 0).text().contains("set 2 and"));
}

#[test]
fn an_interrupted_merge_repeats_no_job_for_a_user_with_one_prefix() {
    let cluster = Cluster::start_with(1, &["--redis-quota", "2MiB"]);
    let mut client = Redis::ready(&cluster.address(1));
    client.eval(
        "redis.call('select', 3) redis.call('set', 'one', 1) local jobs = {} \
         for i = 1, 100 do jobs[i] = string.rep('x', 300) end \
         for _ = 1, 50 do redis.call('rpush', 'app:q', unpack(jobs)) end",
    );
    let source = back_up(&cluster, &cluster.ctl());
    client.ask("FLUSHALL");
    client.eval("redis.call('select', 3) redis.call('set', 'app:ballast', string.rep(string.rep('x', 1e3), 1500))");

    let password = path(&cluster, "password");
    std::fs::write(&password, "a-long-secret").unwrap();
    let grants = "role add app\nrole grant app readwrite --prefix redis/3/app:\nrole grant app readwrite redis/3/one";
    let new = format!("--new-password-file {password}");
    text(&cluster.ctl(), &format!("{grants}\nuser add alice {new}\nuser grant alice app\nauth enable {new}"));
    let alice = cluster.ctl().with("--user", "alice").with("--password-file", &password);
    let mut worker = Redis::connect(&cluster.address(1)).unwrap();
    assert_eq!([worker.ask("AUTH alice a-long-secret"), worker.ask("SELECT 3")], ["OK"; 2]);

    let flags = "--prefix redis/3/app: --merge left";
    assert!(revert(&alice, &source, flags, 6).stderr.contains("repeat the command"));
    assert_eq!(worker.ask("LPOP app:q 100").split(' ').count(), 100);
    worker.ask("DEL app:ballast");
    revert(&alice, &source, flags, 0);
    assert_eq!([worker.ask("LLEN app:q"), worker.ask("KEYS *")], ["4900", "app:q"]);

    assert!(revert(&alice, &source, "redis/3/one", 0).stderr.contains("no journal can be kept"));
    assert_eq!(worker.ask("GET one"), "1");
}

#[test]
fn an_interrupted_revert_of_the_store_repeats_no_key() {
    let cluster = Cluster::start_with(1, &["--quota-bytes", "2MiB"]);
    let ctl = cluster.ctl();
    let set = |key| ctl.run_with_input(&["set", key, "-"], &vec![b'v'; 600_000]).done()["revision"].clone();
    let [.., revision] = ["job/1", "job/2", "job/3"].map(set);

    for source in [back_up(&cluster, &ctl), format!("--to {revision}")] {
        done(&ctl, "del --all");
        set("ballast");
        assert!(revert(&ctl, &source, "--prefix job/", 6).stderr.contains("in several revisions"));
        done(&ctl, "del job/1");
        done(&ctl, "del ballast");
        revert(&ctl, &source, "--prefix job/", 0);
        assert_eq!(text(&ctl, "scan --keys"), "job/2\njob/3\n");
    }
}

#[test]
fn an_expiry_that_was_added_or_removed_is_a_difference_and_a_renewal_is_none() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    let mut redis = Redis::ready(&cluster.address(1));
    until(|| redis.ask("HEXPIRE none 1 FIELDS 1 a"), |reply| reply == "-2");
    let mut ask = |requests: &str| Vec::from_iter(requests.split("; ").map(|request| redis.ask(request))).join(" ");

    ask("RPUSH queue job; HSET lasting a 1; HSET brief a 1; HEXPIREAT brief 9999999999 FIELDS 1 a");
    ask("SET token 1 EXAT 9999999999; SET session 1 EX 1000");
    done(&ctl, "set config 1");
    let source = back_up(&cluster, &ctl);

    ask("EXPIRE queue 1000; HEXPIRE lasting 1000 FIELDS 1 a; HPERSIST brief FIELDS 1 a; PERSIST token");
    ask("EXPIREAT session 8888888888");
    done(&ctl, "set config 1 --ttl 1h");

    let report = revert(&ctl, &source, "--all --merge left", 1).text();
    let kept = Vec::from_iter(report.lines().filter_map(|line| line.strip_prefix("keep ")));
    assert_eq!(kept, ["config", "redis/0/brief", "redis/0/lasting", "redis/0/queue", "redis/0/token"]);

    revert(&ctl, &source, "--all --overwrite", 0);
    assert_eq!(ask("LRANGE queue 0 -1; TTL queue; HTTL lasting FIELDS 1 a"), "job -1 -1");
    let deadlines = "HEXPIRETIME brief FIELDS 1 a; EXPIRETIME token; EXPIRETIME session";
    assert_eq!(ask(deadlines), "9999999999 9999999999 8888888888");
    assert_eq!(done(&ctl, &format!("revert --all {source}"))["unchanged"], 6);
}
