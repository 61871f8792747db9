//! Backups, and the tools for the data directories of stopped nodes.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use kv_store::NEW_HISTORY_DISTANCE;
use raftd_tests::{Cluster, Ctl, Node, raftd};
use serde_json::{Value, json};

/// The output of `raftd`.
struct Output {
    code: i32,
    stdout: String,
    stderr: String,
}

fn run(words: &[&str]) -> Output {
    let output = raftd().args(words).output().unwrap();
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
    Output { code: output.status.code().unwrap(), stdout: text(output.stdout), stderr: text(output.stderr) }
}

/// Restores the backup `file` as node 7.
fn restore(cluster: &Cluster, file: &Path) -> Output {
    let (data, member) = (cluster.folder().join("n7"), cluster.member(7));
    let (file, data) = (file.to_str().unwrap(), data.to_str().unwrap());
    run(&["restore", "--from", file, "--data-dir", data, "--id", "7", "--cluster", &member])
}

/// Starts the node that `restore` or `recover` has created. It needs no `--cluster`.
fn start_node_7(cluster: &Cluster) -> (Node, Ctl) {
    let address = cluster.address(7);
    let mut node = Node::new(cluster.folder(), 7, &["--listen", &address]);
    node.start();
    (node, Ctl::new(&address))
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
        while counted() < 200 {}
        let before = counted();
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
    let begun = last_known + NEW_HISTORY_DISTANCE;
    assert_eq!(counter["revision"], json!(begun));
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

/// The files of a directory with this prefix.
fn files(data: &Path, prefix: &str) -> Vec<PathBuf> {
    let mut files: Vec<PathBuf> = data.read_dir().unwrap().map(|entry| entry.unwrap().path()).collect();
    files.retain(|path| path.file_name().unwrap().to_str().unwrap().starts_with(prefix));
    files.sort();
    files
}

fn flip(path: &Path, at: usize) {
    let mut bytes = std::fs::read(path).unwrap();
    bytes[at] ^= 1;
    std::fs::write(path, bytes).unwrap();
}

/// A single node with so many keys of 1 KB, which takes a snapshot every 16 KiB.
fn one_with_snapshots_of(keys: u32) -> Cluster {
    let cluster = Cluster::start_with(1, &["--snapshot-threshold", "16KiB", "--segment-size", "16KiB"]);
    let mut script = cluster.ctl().script();
    for number in 0..keys {
        script.ask(&format!("set key{number} {}", "x".repeat(1_000)));
    }
    assert_eq!(script.finish(), 0);
    cluster
}

#[test]
fn verify_finds_a_flipped_bit_in_each_kind_of_file() {
    let mut cluster = one_with_snapshots_of(60);
    let data = cluster.node(1).data().to_owned();
    let name = data.to_str().unwrap();
    let locked = run(&["verify", "--data-dir", name]);
    assert_eq!(locked.code, 3, "{}", locked.stderr);
    cluster.node(1).terminate();
    let sound = run(&["verify", "--data-dir", name]);
    assert_eq!(sound.code, 0, "{}{}", sound.stdout, sound.stderr);
    assert!(sound.stdout.ends_with("sound=true damages=0\n"), "{}", sound.stdout);
    assert!(sound.stdout.contains("\nsnapshot at="), "{}", sound.stdout);
    for kind in ["identity", "formation", "hard-state", "log-", "snapshot-"] {
        let file = files(&data, kind).remove(0);
        flip(&file, 100.min(usize::try_from(file.metadata().unwrap().len()).unwrap() - 1));
        let damaged = run(&["verify", "--data-dir", name]);
        assert_eq!(damaged.code, 4, "{kind}: {}", damaged.stdout);
        assert!(damaged.stdout.contains(&format!("damage path=\"{}\"", file.display())), "{}", damaged.stdout);
        assert!(damaged.stdout.ends_with("sound=false damages=1\n"), "{}", damaged.stdout);
        flip(&file, 100.min(usize::try_from(file.metadata().unwrap().len()).unwrap() - 1));
    }
    assert_eq!(run(&["verify", "--data-dir", name]).code, 0);
}

/// Flips a bit of the entry that wrote `value`, in a stopped node's log.
fn corrupt_entry(data: &Path, value: &str) {
    let (path, at) = crate::cli::exit_codes::find(data, value.as_bytes()).unwrap();
    flip(&path, at);
}

/// The files of a directory except the lock, which changes.
fn contents(data: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let files = files(data, "").into_iter().filter(|path| !path.ends_with("LOCK"));
    files.map(|path| (path.clone(), std::fs::read(path).unwrap())).collect()
}

#[test]
fn recover_reports_lost_entries_and_creates_a_cluster_with_the_others() {
    let mut cluster = Cluster::start_with(3, &["--segment-size", "1MiB"]);
    let mut script = cluster.ctl().script();
    for number in 100..300 {
        assert_eq!(script.ask(&format!("set key{number} value{number}"))["ok"], json!(true));
    }
    assert_eq!(script.finish(), 0);
    let hash = cluster.common_hash();
    let folders: Vec<PathBuf> = cluster.ids().into_iter().map(|id| cluster.node(id).data().to_owned()).collect();
    for id in cluster.ids() {
        cluster.node(id).terminate();
    }
    let directories: Vec<&str> = folders.iter().flat_map(|data| ["--data-dir", data.to_str().unwrap()]).collect();
    let recover = |more: &[&str]| run(&[&["recover"], &directories[..], more].concat());
    let whole = recover(&[]);
    assert!(whole.stdout.contains("nothing acknowledged is lost"), "{}{}", whole.stdout, whole.stderr);

    // Two of three nodes have lost the entry, and the third still has it.
    folders[..2].iter().for_each(|data| corrupt_entry(data, "value200"));
    let of_two = recover(&[]);
    assert_eq!(of_two.code, 0, "{}", of_two.stderr);
    assert!(of_two.stdout.contains(&format!("keys=200 hash={hash}")), "{}", of_two.stdout);
    // Without the directory of the third, the entry could be lost.
    let without = run(&[&["recover"], &directories[..4]].concat()).stdout;
    assert!(without.contains("NOT INCLUDED: the current disk of node 3") && without.contains("keys=100"), "{without}");

    // All three have lost it, so later entries cannot be applied.
    let log = run(&["log", "--data-dir", folders[2].to_str().unwrap()]).stdout;
    let index = |line: &str| line.split(' ').next().unwrap().trim_start_matches("index=").parse::<u64>().unwrap();
    let lost = log.lines().find(|line| line.contains("value200")).map(index).unwrap();
    let last = log.lines().last().map(index).unwrap();
    corrupt_entry(&folders[2], "value200");
    let before: Vec<_> = folders.iter().map(|data| contents(data)).collect();
    let survey = recover(&[]);
    assert!(survey.stdout.contains(&format!("COULD BE LOST: entries {lost} to {last}\n")), "{}", survey.stdout);
    assert!(survey.stdout.contains("Nothing was changed"), "{}", survey.stdout);

    let (into, member) = (cluster.folder().join("n7"), cluster.member(7));
    let over = recover(&["--yes", "--into", folders[0].to_str().unwrap(), "--id", "7", "--cluster", &member]);
    assert_eq!(over.code, 2, "{}", over.stderr);
    let begun = recover(&["--yes", "--into", into.to_str().unwrap(), "--id", "7", "--cluster", &member]);
    assert_eq!(begun.code, 0, "{}", begun.stderr);
    assert_eq!(
        folders.iter().map(|data| contents(data)).collect::<Vec<_>>(),
        before,
        "the directories are not changed"
    );
    let (_node, ctl) = start_node_7(&cluster);
    let keys = ctl.run(&["scan", "--keys"]).done()["items"].as_array().unwrap().len();
    assert_eq!(keys, 100, "every entry before it");
    assert_eq!(ctl.run(&["get", "key199"]).done()["value"], json!("value199"));
    assert_eq!(ctl.run(&["get", "key200"]).code, 1);
    assert_eq!(ctl.run(&["set", "key200", "again"]).code, 0);
}

/// A single node that has lost its term and vote starts again empty, and renames its valid snapshot.
#[test]
fn recover_finds_a_snapshot_that_was_set_aside() {
    let mut cluster = one_with_snapshots_of(200);
    let data = cluster.node(1).data().to_owned();
    let name = data.to_str().unwrap();
    cluster.node(1).terminate();
    assert!(!data.join("log-00000000000000000001").exists(), "the log is compacted");
    [100, 4_196].into_iter().for_each(|at| flip(&data.join("hard-state"), at));
    cluster.node(1).start();
    cluster.node(1).terminate();
    assert!(files(&data, "snapshot-").iter().any(|path| path.to_str().unwrap().ends_with(".damaged")));

    let unrecovered = run(&["verify", "--data-dir", name]);
    assert_eq!(unrecovered.code, 4, "{}", unrecovered.stdout);
    assert!(unrecovered.stdout.ends_with("sound=false damages=0\n"), "{}", unrecovered.stdout);
    let found = run(&["recover", "--data-dir", name]);
    assert!(found.stdout.contains("keys=200"), "{}{}", found.stdout, found.stderr);
    assert!(!found.stdout.contains("nothing acknowledged is lost"), "{}", found.stdout);
}
