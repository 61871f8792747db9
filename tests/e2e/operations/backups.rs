//! Backups, and new clusters that are restored from them.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::Path;
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};

use flate2::Compression;
use flate2::write::GzEncoder;
use kv_store::NEW_HISTORY_DISTANCE;
use raftd_tests::patience::until;
use raftd_tests::shorthand::done;
use raftd_tests::{Cluster, Ctl, Node, raftd};
use serde_json::{Value, json};

use super::{Output, run, start_node_7};

/// Restores the backup `file` as node 7.
fn restore(cluster: &Cluster, file: &Path) -> Output {
    let (data, member) = (cluster.folder().join("n7"), cluster.member(7));
    let (file, data) = (file.to_str().unwrap(), data.to_str().unwrap());
    run(&["restore", "--from", file, "--data-dir", data, "--id", "7", "--cluster", &member])
}

fn hash_at(ctl: &Ctl, revision: &Value) -> BTreeMap<String, String> {
    let answer = ctl.run(&["hash", "--rev", &revision.to_string()]).done();
    assert_eq!(answer["equal"], json!(true), "{answer}");
    serde_json::from_value(answer["hashes"].clone()).unwrap()
}

#[test]
fn a_backup_under_load_is_the_state_at_its_revision() {
    let cluster = Cluster::start_with(3, &["--snapshot-threshold", "256KiB", "--segment-size", "64KiB"]);
    let is_over = AtomicBool::new(false);
    let file = cluster.folder().join("backup");
    let name = file.to_str().unwrap();
    let (before, backup) = std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            let mut script = cluster.ctl().script();
            while !is_over.load(Ordering::SeqCst) {
                assert_eq!(script.ask("incr counter")["ok"], json!(true));
                assert_eq!(script.ask(&format!("set filler {}", "x".repeat(5_000)))["ok"], json!(true));
            }
            script.finish()
        });
        let ctl = cluster.ctl();
        let counted = || ctl.run(&["get", "counter"]).json()["value"].as_str().map_or(0, |n| n.parse::<u64>().unwrap());
        let before = until(counted, |count| *count >= 200);
        let backup = ctl.run(&["backup", name]).done();
        is_over.store(true, Ordering::SeqCst);
        assert_eq!(writer.join().unwrap(), 0);
        (before, backup)
    });
    assert_eq!((&backup["op"], &backup["file"]), (&json!("backup"), &json!(name)));
    assert_eq!(backup["bytes"], json!(file.metadata().unwrap().len()));
    assert!(!cluster.folder().join("backup.part").exists());

    let restored = restore(&cluster, &file);
    assert_eq!(restored.code, 0, "{}", restored.stderr);
    let (mut node, ctl) = start_node_7(&cluster);
    let counter = ctl.run(&["get", "counter"]).done();
    assert!(
        counter["value"].as_str().unwrap().parse::<u64>().unwrap() >= before,
        "the backup has every write that was acknowledged before"
    );
    // Requests with revisions of the old cluster fail, as the new one has another history.
    let last_known = backup["revision"].as_u64().unwrap();
    let begun = counter["revision"].as_u64().unwrap();
    assert!(begun >= last_known + NEW_HISTORY_DISTANCE);
    let original = hash_at(&cluster.ctl(), &backup["revision"]);
    assert_eq!(hash_at(&ctl, &json!(begun))["7"], original["1"]);
    for from in [1, last_known, last_known + 1_000_000] {
        for command in [["watch", "counter", "--from"], ["get", "counter", "--rev"]] {
            let answer = ctl.run(&[&command[..], &[&from.to_string()]].concat());
            assert_eq!((answer.code, &answer.json()["error"]), (6, &json!("compacted")), "{answer:?}");
        }
    }
    assert_ne!(ctl.run(&["status"]).done()["cluster"], cluster.ctl().run(&["status"]).done()["cluster"]);

    // Nodes can join the new cluster, and it survives a crash.
    let address = cluster.address(8);
    let mut joining = Node::new(cluster.folder(), 8, &["--listen", &address, "--join", &cluster.address(7)]);
    joining.start();
    let members = ctl.run(&["member", "add", &cluster.member(8), "--wait"]).done();
    assert_eq!(members["voters"], json!([7, 8]));
    node.kill();
    node.start();
    assert_eq!(ctl.run(&["incr", "counter"]).done()["ok"], json!(true));
}

#[test]
fn a_backup_can_be_piped() {
    let cluster = Cluster::start(1);
    cluster.ctl().run(&["set", "a", "1"]).done();
    let piped = cluster.ctl().run(&["backup", "-"]);
    assert_eq!(piped.code, 0, "{piped:?}");
    let answer: Value = serde_json::from_str(&piped.stderr).unwrap();
    assert_eq!((&answer["file"], &answer["bytes"]), (&json!("-"), &json!(piped.stdout.len())));
    let file = cluster.folder().join("piped");
    std::fs::write(&file, &piped.stdout).unwrap();
    let restored = restore(&cluster, &file);
    assert_eq!(restored.code, 0, "{}", restored.stderr);
    // A file with this name needs a path.
    let named = cluster.folder().join("-");
    cluster.ctl().run(&["backup", named.to_str().unwrap()]).done();
    assert!(named.exists());
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

/// Restores what comes through a pipe as node 7.
fn restore_piped(cluster: &Cluster, input: &[u8]) -> std::process::Output {
    let mut command = raftd();
    command.args(["restore", "--from", "-", "--id", "7", "--cluster", &cluster.member(7)]);
    command.arg("--data-dir").arg(cluster.folder().join("n7"));
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(input).unwrap();
    child.wait_with_output().unwrap()
}

#[test]
fn a_compressed_backup_is_read_from_a_file_or_a_pipe_and_each_restore_has_higher_revisions() {
    let cluster = Cluster::start(1);
    done(&cluster.ctl(), "set a 1");
    let compressed = gzip(&cluster.ctl().run(&["backup", "-"]).stdout);
    let file = cluster.folder().join("monday.raftd.gz");
    std::fs::write(&file, &compressed).unwrap();
    let write_and_discard = || {
        let (mut node, ctl) = start_node_7(&cluster);
        let (read, written) = (done(&ctl, "get a"), done(&ctl, "set a 2"));
        assert_eq!(read["value"], "1");
        node.kill();
        std::fs::remove_dir_all(node.data()).unwrap();
        [read, written].map(|answer| answer["revision"].as_u64().unwrap())
    };

    assert_eq!(restore(&cluster, &file).code, 0);
    let [_, last_of_first] = write_and_discard();
    assert!(restore_piped(&cluster, &compressed).status.success());
    let [first_of_second, _] = write_and_discard();
    assert!(first_of_second > last_of_first);

    for name in [file.to_str().unwrap(), "-"] {
        let exported = cluster.ctl().run_with_input(&["export", "--from-backup", name], &compressed);
        assert_eq!(exported.stdout, b"{\"key\":\"a\",\"value\":\"1\"}\n", "{exported:?}");
    }

    let cut_off = &compressed[..compressed.len() - 3];
    assert!(!restore_piped(&cluster, cut_off).status.success());
    assert!(!cluster.folder().join("n7").exists());
    let exported = cluster.ctl().run_with_input(&["export", "--from-backup", "-"], cut_off);
    assert!(exported.stderr.contains("is the file complete?"), "{exported:?}");
}

#[test]
fn a_file_of_another_program_is_named_wherever_a_file_is_read() {
    let cluster = Cluster::start(1);
    for (start, wanted) in [
        (b"\x28\xb5\x2f\xfd\x04".to_vec(), "zstd -d"),
        (b"REDIS0011\xfa".to_vec(), "import redis"),
        (gzip(b"meta.json\0\0\0"), "consul kv export"),
    ] {
        let restored = String::from_utf8(restore_piped(&cluster, &start).stderr).unwrap();
        let exported = cluster.ctl().run_with_input(&["export", "--from-backup", "-"], &start).stderr;
        let imported = cluster.ctl().run_with_input(&["import", "file", "-"], &start).json().to_string();
        for message in [restored, exported, imported] {
            assert!(message.contains(wanted), "{message}");
        }
    }
}

#[test]
fn invalid_backups_are_rejected_and_files_are_not_overwritten() {
    let cluster = Cluster::start(1);
    assert_eq!(cluster.ctl().run(&["set", "a", "1"]).code, 0);
    let file = cluster.folder().join("backup");
    let name = file.to_str().unwrap();
    cluster.ctl().run(&["backup", name]).done();
    let sound = std::fs::read(&file).unwrap();

    let again = cluster.ctl().run(&["backup", name]);
    assert_eq!((again.code, &again.json()["error"]), (2, &json!("usage")));
    assert!(again.json()["message"].as_str().unwrap().contains("already exists"));
    assert_eq!(std::fs::read(&file).unwrap(), sound);
    let nowhere = cluster.ctl().run(&["backup", "/nowhere/backup"]);
    assert!(nowhere.json()["message"].as_str().unwrap().contains("no backup was created"), "{nowhere:?}");

    let corrupt = cluster.folder().join("corrupt");
    let mut flipped = sound.clone();
    flipped[sound.len() / 2] ^= 1;
    for (bytes, why) in
        [(&sound[..sound.len() - 1], "ends after"), (&flipped, "is not a valid backup"), (b"", "ends after")]
    {
        std::fs::write(&corrupt, bytes).unwrap();
        let rejected = restore(&cluster, &corrupt);
        assert_eq!(rejected.code, 4, "{}", rejected.stderr);
        assert!(rejected.stderr.contains(why) && rejected.stderr.contains("Use another backup"), "{}", rejected.stderr);
        assert!(!cluster.folder().join("n7").exists());
    }
    let missing = restore(&cluster, &cluster.folder().join("none"));
    assert_eq!(missing.code, 1);
    assert!(missing.stderr.contains("No such file"), "{}", missing.stderr);

    assert_eq!(restore(&cluster, &file).code, 0);
    let twice = restore(&cluster, &file);
    assert_eq!(twice.code, 2);
    assert!(twice.stderr.contains("is not empty"), "{}", twice.stderr);
    let two = ["restore", "--from", name, "--data-dir", "x", "--id", "1", "--cluster", "1=a:1,2=b:1"];
    assert!(run(&two).stderr.contains("node 1 is the only member at first"));
}

#[test]
fn a_configuration_file_describes_the_restored_node_and_excludes_the_flags() {
    let cluster = Cluster::start(1);
    let [backup, config] = ["backup", "node 7.toml"].map(|name| cluster.folder().join(name).display().to_string());
    done(&cluster.ctl(), "set color green");
    cluster.ctl().run(&["backup", &backup]).done();
    let restore = |listen: &str, more: &[&str]| {
        std::fs::write(&config, format!("relative-to-file = true\nid = 7\ndata-dir = 'n7'\nlisten = '{listen}'"))
            .unwrap();
        run(&[&["restore", "--from", &backup, "--config", &config], more].concat())
    };

    assert_eq!(run(&["restore", "--from", &backup]).code, 2);
    assert_eq!(restore(&cluster.address(7), &["--id", "8"]).code, 2);
    assert!(restore("127.0.0.1:0", &[]).stderr.contains("set advertise-peer"));

    let restored = restore(&cluster.address(7), &[]);
    assert!(restored.stdout.contains(&format!("raftd --config '{config}'")), "{}{}", restored.stdout, restored.stderr);
    assert!(restore(&cluster.address(7), &[]).stderr.contains("is not empty"));

    let (_node, ctl) = start_node_7(&cluster);
    assert_eq!(done(&ctl, "get color")["value"], "green");
    assert_eq!(done(&ctl, "member list")["members"][0]["peer_addr"], cluster.address(7));
}

#[test]
fn a_finished_backup_blocks_no_later_one() {
    let cluster = Cluster::start(1);

    for step in 0..4 {
        done(&cluster.ctl(), "incr step");
        cluster.ctl().run(&["backup", cluster.folder().join(step.to_string()).to_str().unwrap()]).done();
    }
}

/// The manual's way to a staging copy.
#[test]
fn a_restored_backup_runs_beside_its_original() {
    let cluster = Cluster::start(3);
    let file = cluster.folder().join("backup");
    done(&cluster.ctl(), "set a production");
    cluster.ctl().run(&["backup", file.to_str().unwrap()]).done();

    assert_eq!(restore(&cluster, &file).code, 0);
    let (_node, staging) = start_node_7(&cluster);
    assert_eq!(done(&staging, "get a")["value"], "production");
    done(&staging, "set a staging");

    assert_eq!(done(&cluster.ctl(), "get a")["value"], "production");
    assert_ne!(done(&staging, "status")["cluster"], done(&cluster.ctl(), "status")["cluster"]);
}
