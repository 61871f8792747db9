//! `revert --from-backup`.

use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};

use raftd_tests::archive::{Archive, field};
use raftd_tests::patience::until;
use raftd_tests::shorthand::{done, ended, text};
use raftd_tests::workspace::document;
use raftd_tests::{Cluster, Redis};

use super::import_redis::{READS, fill_with_every_type, redis};

fn file(cluster: &Cluster) -> String {
    cluster.folder().join("good.raftd").display().to_string()
}

fn back_up(cluster: &Cluster) {
    cluster.ctl().run(&["backup", &file(cluster)]).done();
}

fn revert(cluster: &Cluster, flags: &str) -> String {
    text(&cluster.ctl(), &format!("revert --from-backup '{}' {flags}", file(cluster)))
}

/// The same for one that leaves keys alone, as its exit status must say.
#[track_caller]
fn revert_partly(cluster: &Cluster, flags: &str) -> String {
    let file = file(cluster);
    let words = Vec::from_iter(["revert", "--from-backup", &file].into_iter().chain(flags.split(' ')));
    let answer = cluster.ctl().with("--output", "text").run(&words);
    assert_eq!(answer.code, 1, "{answer:?}");
    answer.text()
}

#[test]
fn every_type_comes_back_and_a_second_revert_finds_nothing_to_do() {
    let cluster = Cluster::start(1);
    fill_with_every_type(&cluster);
    let mut client = Redis::ready(&cluster.address(1));
    client.eval("redis.call('setrange', 'chunks', 40000, 'x') for i = 1, 3 do redis.call('rpush', 'long', string.rep(i, 6e5)) end");
    let reads = format!("GET chunks; LRANGE long 0 -1; TTL long; {READS}");
    let before = redis(&cluster, &reads);
    done(&cluster.ctl(), "set native 1");
    back_up(&cluster);
    client.ask("FLUSHALL");
    done(&cluster.ctl(), "del native");

    assert!(
        revert(&cluster, "--all --dry-run")
            .ends_with("set redis/15/text\nwould set 11 and merge 0 from the backup; 0 unchanged\n")
    );
    assert!(revert(&cluster, "--all").ends_with("set 11 and merged 0 from the backup; 0 unchanged\n"));
    assert!(redis(&cluster, &reads) == before);
    assert_eq!(revert(&cluster, "--all"), "set 0 and merged 0 from the backup; 11 unchanged\n");
    assert!(revert(&cluster, "--prefix redis/15/ --into-database 9").starts_with("set redis/9/text\n"));
    assert_eq!(redis(&cluster, "SELECT 9; GET text")[1], "b".into());

    let mut bytes = std::fs::read(file(&cluster)).unwrap();
    bytes.pop();
    std::fs::write(file(&cluster), bytes).unwrap();
    client.ask("FLUSHALL");
    ended(&cluster.ctl(), &format!("revert --all --from-backup {}", file(&cluster)), 2);
    assert_eq!(client.ask("DBSIZE"), "0", "nothing of a truncated backup is written");
}

#[test]
fn newer_keys_are_named_and_stay_unless_they_are_merged_or_overwritten() {
    let cluster = Cluster::start(1);
    let mut client = Redis::ready(&cluster.address(1));
    redis(&cluster, "RPUSH l 1 2 2 3; HSET h a old b old; ZADD z 1 a 1 b; SET s old; SADD t old");
    done(&cluster.ctl(), "set native old");
    back_up(&cluster);
    redis(&cluster, "FLUSHALL; RPUSH l 3 new; HSET h a new c new; ZADD z 2 a; SET s new; SET t new");
    done(&cluster.ctl(), "set native new");

    let kept = "keep native\nkeep redis/0/h\nkeep redis/0/l\nkeep redis/0/s\nkeep redis/0/t\nkeep redis/0/z\nset 0 ";
    assert!(revert_partly(&cluster, "--all").starts_with(kept));
    let mut state =
        || ["LRANGE l 0 -1", "HVALS h", "ZMSCORE z a b", "GET s", "TYPE t"].map(|request| client.ask(request));
    for _ in 0..2 {
        revert_partly(&cluster, "--all --merge left");
        assert_eq!(state(), ["1 2 2 3 new", "new old new", "2 1", "new", "string"]);
    }
    assert_eq!(text(&cluster.ctl(), "get native"), "new\n");
    revert(&cluster, "--all --overwrite");
    assert_eq!(state(), ["1 2 2 3", "old old", "1 1", "old", "set"]);
    assert_eq!(text(&cluster.ctl(), "get native"), "old\n");
}

#[test]
fn a_key_that_is_written_after_the_plan_stays() {
    use expectrl::Expect;

    let cluster = Cluster::start(1);
    let write = |value: &str| {
        redis(&cluster, &format!("RPUSH list {value}; SET string {value}"));
        done(&cluster.ctl(), &format!("set native {value}"));
    };
    write("old");
    done(&cluster.ctl(), "set lost old");
    back_up(&cluster);
    redis(&cluster, "FLUSHALL");
    done(&cluster.ctl(), "del --all");

    let mut command =
        cluster.ctl().with("--output", "text").command(&["revert", "--all", "--from-backup", &file(&cluster)]);
    command.stdin(Stdio::inherit()).stdout(Stdio::inherit()).stderr(Stdio::inherit());
    let mut terminal = expectrl::Session::spawn(command).unwrap();
    terminal.set_expect_timeout(Some(raftd_tests::patience::PATIENCE));
    terminal.expect("Set 4 and merge 0 from the backup?").unwrap();
    write("new");
    terminal.send_line("y").unwrap();
    for line in ["keep native", "keep redis/0/string", "keep redis/0/list", "set 1 and merged 0"] {
        terminal.expect(line).unwrap();
    }
    assert_eq!(redis(&cluster, "LPOP list; GET string; DBSIZE"), ["new".into(), "new".into(), 1_i64.into()]);
    assert_eq!(text(&cluster.ctl(), "get native"), "new\n");
}

#[test]
fn keys_expire_when_they_would_have_without_the_mistake() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    let [living, ended] = [(); 2].map(|()| done(&ctl, "lease grant 1h")["id"].as_str().unwrap().to_owned());
    text(&ctl, &format!("set held 1 --lease {living}\nset released 1 --lease {ended}\nset long 1 --ttl 1h"));
    redis(&cluster, "SET short 1 EX 2");
    text(&ctl, "set short 1 --ttl 2s\nset timer 1 --ttl 3s");
    back_up(&cluster);
    until(|| ctl.run(&["get", "timer"]), |answer| answer.code == 1);
    text(&ctl, &format!("del --all\nlease revoke {ended}"));
    // A copy has a new date.
    std::fs::write(file(&cluster), std::fs::read(file(&cluster)).unwrap()).unwrap();

    assert!(revert_partly(&cluster, "--all").starts_with("set held\nset long\nskip released\n"));
    assert_eq!(ctl.run(&["get", "short"]).code, 1);
    assert_eq!(redis(&cluster, "DBSIZE"), [0_i64.into()]);
    assert!(ctl.run(&["export", "--prefix", "long"]).json()["ttl_ms"].as_u64().unwrap() < 3_598_000);
    done(&ctl, &format!("lease revoke {living}"));
    assert_eq!(ctl.run(&["get", "held"]).code, 1);
    assert!(revert(&cluster, "released --ttl 1h").starts_with("set released\n"));
}

#[test]
fn a_revert_that_hits_the_quota_says_so_and_can_be_repeated() {
    let cluster = Cluster::start_with(1, &["--quota-bytes", "64KiB"]);
    let ctl = cluster.ctl();
    let value = "v".repeat(25_000);
    text(&ctl, &format!("set a {value}\nset b {value}"));
    back_up(&cluster);
    text(&ctl, &format!("del --all\nset newer {value}"));

    let failure = ended(&ctl, &format!("revert --all --from-backup {}", file(&cluster)), 6);
    assert_eq!(failure["error"], "no_space");
    done(&ctl, "del newer");
    assert!(revert(&cluster, "--all").ends_with("set 2 and merged 0 from the backup; 0 unchanged\n"));
}

/// Ends the writers also if the test fails.
struct StopOnDrop<'a>(&'a AtomicBool);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[test]
fn the_manual_undoes_a_flushall_while_the_application_keeps_writing() {
    let cluster = Cluster::start(1);
    let archive = Archive::of(&cluster);
    let _archiver = archive.start("--interval 50ms");
    archive.wait_for(&cluster);
    let mut client = Redis::ready(&cluster.address(1));
    client.eval("for job = -1500, 0 do redis.call('lpush', 'queue:default', job) end redis.call('mset', 'lost', 1, 'jobs', 9999)");
    text(&cluster.ctl(), "set app/lost 1\nset app/jobs 9999");
    client.ask("FLUSHALL");
    done(&cluster.ctl(), "del --prefix app/");
    archive.wait_for(&cluster);

    let mut script = cluster.ctl().script();
    let mut jobs = 0;
    let mut write = || {
        jobs += 1;
        client.ask(&format!("LPUSH queue:default {jobs}"));
        assert_eq!(
            [client.ask("INCR jobs"), script.ask("incr app/jobs")["value"].to_string()],
            [jobs; 2].map(|n| n.to_string())
        );
    };
    write();
    let is_over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let _stop = StopOnDrop(&is_over);
        scope.spawn(|| until(&mut write, |()| is_over.load(Ordering::Relaxed)));
        let mut index = 0;
        for line in document("operate/undo.md").lines() {
            if let Some(flags) = line.strip_prefix("raftd archive log") {
                index = field(&archive.done(&format!("log{flags}")), "index").parse::<u64>().unwrap();
            } else if let Some(command) = line.strip_prefix("raftd archive ") {
                archive.done(
                    &command
                        .replace("447", &index.to_string())
                        .replace("--index 446", &format!("--index {}", index - 1)),
                );
            } else if let Some(command) = line.strip_prefix("raftctl ") {
                text(
                    &cluster.ctl(),
                    &command.replace("--from-backup ", &format!("--from-backup {}/", cluster.folder().display())),
                );
            }
        }
    });
    write();

    assert!(client.ask("LRANGE queue:default 0 -1").rsplit(' ').eq((-1_500..=jobs).map(|job| job.to_string())));
    assert_eq!([client.ask("GET lost"), text(&cluster.ctl(), "get app/lost")], ["1", "1\n"]);
}
