//! `raftd archive`, and the other ways back to a state before a mistake.

use std::fs;
use std::process::Command;

use raftd_tests::archive::{Archive, field};
use raftd_tests::http::scrape;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::programs::output_of;
use raftd_tests::shorthand::{done, text};
use raftd_tests::{Cluster, Redis, raftd};

use crate::security::users::{SECRET, password_file};

const SMALL_FILES: [&str; 4] = ["--segment-size", "64KiB", "--snapshot-threshold", "64KiB"];

fn path(cluster: &Cluster, name: &str) -> String {
    cluster.folder().join(name).display().to_string()
}

fn exported(cluster: &Cluster, backup: &str) -> String {
    cluster.ctl().run(&["export", "--from-backup", &path(cluster, backup)]).text()
}

fn replace_with_restored(cluster: &mut Cluster, backup: &str) {
    cluster.kill_all();
    fs::remove_dir_all(cluster.node(1).data()).unwrap();
    let words = ["restore", "--from", backup, "--data-dir", "n1", "--id", "1", "--cluster", cluster.list()];
    output_of(raftd().args(words).current_dir(cluster.folder()));
    cluster.start_all();
}

/// Writes until the log so far is compacted.
fn outgrow_the_log(cluster: &Cluster) {
    let snapshots = || scrape(&cluster.address(1))["raftd_server_snapshots_taken_total"];
    let wanted = snapshots() + 3.0;
    while snapshots() < wanted {
        Redis::ready(&cluster.address(1))
            .eval("redis.call('set', 'a', string.rep('x', 100000)) redis.call('del', 'a')");
    }
}

#[test]
fn deletions_are_found_with_their_author_and_both_keyspaces_come_back() {
    let mut cluster = Cluster::new(1, &[]);
    let password = password_file(&cluster, "own");
    cluster.set_flags(&["--redis-password-file", &password, "--memory", "512MiB"]);
    cluster.start_all();
    let login = format!("AUTH {SECRET}-own");
    let mut redis = Redis::ready(&cluster.address(1));
    assert_eq!(redis.ask(&login), "OK");
    let ctl = cluster.ctl().with("--user", "default").with("--password-file", &password);
    let archive = Archive::of(&cluster).with_key("k").with("RAFTCTL_PASSWORD_FILE", &password);
    text(&ctl, &format!("user add app --new-password-file {password}"));
    archive.refuses("run --user app", 1, "root");
    let mut archiver = archive.start("--user default --interval 50ms");
    archive.wait_for(&cluster);

    done(&ctl, "set app/a precious");
    // A slow archiver could otherwise date it after the deletion.
    archive.wait_for(&cluster);
    // These arrive together, and so would share one entry.
    redis.send(&["EVAL", "for i = 1, 1e6 do end", "0"]).unwrap();
    redis.send(&["SET", "job", "last"]).unwrap();
    redis.send(&["FLUSHALL"]).unwrap();
    assert_eq!([(); 3].map(|()| redis.receive().unwrap()), ["nil", "OK", "OK"]);
    assert_eq!(ctl.clone().with("--user", "app").run(&["del", "app/a"]).code, 5);
    done(&ctl, "del --prefix app/");
    redis.eval("for i = 1, 1000 do redis.call('rpush', 'queue', i) end");
    redis.ask("LTRIM queue 1 0");
    archive.wait_for(&cluster);

    let log = archive.done("log --since 1h --deletions");
    let [flush, prefix, trim] = log.lines().collect::<Vec<_>>()[..] else { panic!("{log}") };
    assert!(flush.contains(r#" op=flushall user="default" address=127.0.0.1:"#), "{log}");
    assert!(prefix.ends_with(r#" op=del prefix="app/" deleted=1 user="default""#), "{log}");
    assert_eq!(field(trim, "op"), "ltrim");
    assert!(!archive.done("log").contains("precious"));
    archive.refuses("log --since 1m --until 1h", 2, "swap them");
    for command in ["log --since 7d", "verify --since 7d"] {
        assert!(archive.run(command).stderr.contains("the archive has nothing from before"), "{command}");
    }
    let before = field(flush, "index").parse::<u64>().unwrap() - 1;
    archive.done(&format!("extract --index {before} good"));
    archive.refuses("extract --latest good", 2, "already exists");
    archive.done(&format!("extract --at {} by-time", field(prefix, "time")));
    assert!(exported(&cluster, "by-time").contains("precious"));

    let first_cluster = archive.done("list");
    replace_with_restored(&mut cluster, "good");
    let mut redis = Redis::ready(&cluster.address(1));
    assert_eq!([redis.ask(&login), redis.ask("GET job")], ["OK", "last"]);
    assert_eq!(text(&ctl, "get app/a"), "precious\n");

    assert_eq!(archiver.wait(PATIENCE).unwrap().unwrap().code(), Some(1), "it notices the other cluster");
    let with_new_key = archive.clone().with_key("x");
    let _archiver = with_new_key.start("--user default");
    archive.wait_for(&cluster);
    for listed in [&archive, &with_new_key].map(|archive| archive.run("list")) {
        assert!(
            listed.code == 0 && listed.text().contains("period") && listed.stderr.contains("another key"),
            "{listed:?}"
        );
    }
    archive.refuses("verify", 2, "pass --cluster-id");
    archive.done(&format!("verify --cluster-id {}", field(&first_cluster, "cluster")));
}

#[test]
fn a_stopped_archiver_catches_up_from_the_kept_log_and_otherwise_leaves_a_gap() {
    for (kept, gaps) in [("1GiB", "0"), ("0", "1")] {
        let mut cluster = Cluster::start_with(1, &[&SMALL_FILES[..], &["--keep-log", kept]].concat());
        let archive = Archive::of(&cluster);
        let archiver = archive.start("--interval 50ms");
        archive.wait_for(&cluster);
        archive.stop(archiver);
        let missed = field(&archive.done("list"), "last").parse::<u64>().unwrap() + 1;
        outgrow_the_log(&cluster);
        cluster.kill_all();
        cluster.start_all();
        outgrow_the_log(&cluster);
        let archiver = archive.start("");
        archive.wait_for(&cluster);
        done(&cluster.ctl(), "set last 1");
        archive.stop(archiver);

        assert_eq!(field(&archive.done("list"), "gaps"), gaps);
        archive.done("extract --latest latest");
        assert!(exported(&cluster, "latest").contains("last"));
        if gaps == "0" {
            archive.done("verify");
            archive.done("log");
        } else {
            archive.refuses("log --deletions", 4, "writes are missing");
            archive.refuses("verify", 4, "has a gap after index");
            archive.refuses(&format!("extract --index {missed} missed"), 2, "in a gap");
        }
    }
}

#[test]
fn a_bad_object_or_key_is_an_error_and_never_another_state() {
    let cluster = Cluster::start(1);
    let archive = Archive::of(&cluster).with_key("k");
    let archiver = archive.start("--interval 50ms");
    for _ in 0..3 {
        archive.wait_for(&cluster);
        done(&cluster.ctl(), "incr n");
    }
    archive.stop(archiver);
    for command in ["run", "list", "log", "verify", "extract --latest out"] {
        Archive::of(&cluster).refuses(command, 2, "it is encrypted; pass the key");
        Archive::of(&cluster).with_key("x").refuses(command, 2, "another key");
    }

    let [.., object, last] = &archive.files("log")[..] else { panic!("each write has an object") };
    let sound = fs::read(object).unwrap();
    let mut altered = sound.clone();
    altered[60] ^= 1;
    for bytes in [&sound[..sound.len() - 1], &altered, &fs::read(last).unwrap(), b"", b"a letter to a friend"] {
        fs::write(object, bytes).unwrap();
        for command in ["verify", "log", "extract --latest out"] {
            archive.refuses(command, 4, object.file_name().unwrap().to_str().unwrap());
        }
    }
    fs::remove_file(object).unwrap();
    archive.refuses("verify", 4, "an object is missing");
    archive.refuses("extract --latest out", 2, "in a gap");
    assert!(!cluster.folder().join("out").exists());

    let _archiver = archive.start("");
    until(|| archive.run("extract --latest out"), |answer| answer.code == 0);
    assert_eq!(exported(&cluster, "out"), "{\"key\":\"n\",\"value\":\"3\"}\n", "a new base ends the gap");
}

#[test]
fn the_archiver_refuses_a_cluster_whose_disk_was_rolled_back() {
    let mut cluster = Cluster::start_with(1, &SMALL_FILES[..2]);
    cluster.kill_all();
    output_of(Command::new("cp").args(["-r", "n1", "clone"]).current_dir(cluster.folder()));
    cluster.start_all();
    text(&cluster.ctl(), &"incr n\n".repeat(10));
    let archive = Archive::of(&cluster);
    let archiver = archive.start("");
    archive.wait_for(&cluster);
    archive.stop(archiver);

    cluster.kill_all();
    fs::remove_dir_all(cluster.node(1).data()).unwrap();
    fs::rename(path(&cluster, "clone"), cluster.node(1).data()).unwrap();
    cluster.start_all();
    archive.refuses("run", 3, "rolled back");
    text(&cluster.ctl(), &"incr n\n".repeat(30));
    archive.refuses("run", 3, "rolled back");
}

#[test]
fn a_replayed_log_becomes_a_backup_whose_history_can_be_exported() {
    let mut cluster = Cluster::start(1);
    Redis::ready(&cluster.address(1)).ask("SET job 1");
    let ctl = cluster.ctl();
    text(&ctl, "set a 1\nset b 1\nset a 2\ndel b\ntxn 'if exists(a) then set z 1; set b 2'\ndel a\ncompact 3");
    let file = path(&cluster, "backup");
    let index = ctl.run(&["backup", &file]).done()["index"].to_string();
    for revision in (1..=7).map(|revision| revision.to_string()) {
        let of_cluster = ctl.run(&["export", "--rev", &revision]);
        let of_backup = ctl.run(&["export", "--rev", &revision, "--from-backup", &file]);
        assert_eq!((of_backup.code == 0, of_backup.text()), (of_cluster.code == 0, of_cluster.text()), "{revision}");
    }

    done(&ctl, "del --all");
    cluster.kill_all();
    output_of(
        raftd()
            .args(["replay", "--data-dir", "n1", "--to", &index, "--backup", "replayed"])
            .current_dir(cluster.folder()),
    );
    assert_eq!(fs::read(path(&cluster, "replayed")).unwrap(), fs::read(file).unwrap());
}

#[test]
fn an_unmounted_folder_is_not_created_again_and_an_emptied_one_gets_a_new_base() {
    let cluster = Cluster::start(1);
    let archive = Archive::of(&cluster);
    for place in ["s3:bucket/path", "s3:/bucket", "s3//bucket"] {
        archive.refuses(&format!("run --archive {place}"), 2, "write s3://BUCKET/PREFIX");
    }
    let archiver = archive.start("--interval 20ms");
    archive.wait_for(&cluster);
    archiver.signal(rustix::process::Signal::HUP).unwrap();

    archive.files("base").iter().for_each(|file| fs::remove_file(file).unwrap());
    until(|| archive.run("extract --latest out"), |answer| answer.code == 0);
    assert!(archive.log_text().contains("objects have vanished"));
    archive.refuses("verify --max-age 1ms", 1, "is the archiver running?");
    assert!(archive.done("verify --max-age 1h").contains("s old)"));

    fs::rename(path(&cluster, "archive"), path(&cluster, "unmounted")).unwrap();
    done(&cluster.ctl(), "set key 1");
    until(|| archive.log_text(), |log| log.contains("mount their volume again"));
    assert!(!cluster.folder().join("archive").exists());
    fs::rename(path(&cluster, "unmounted"), path(&cluster, "archive")).unwrap();
    until(|| archive.run("log").text(), |log| log.contains("key"));
}
