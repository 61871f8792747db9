//! The tools for the data directories of stopped nodes: `verify`, `log`, `replay` and `recover`.

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use raftd_tests::Cluster;
use raftd_tests::patience::until;
use raftd_tests::programs::programs;
use serde_json::json;

use super::{run, start_node_7};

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
        // After a late compaction, the first names are those of `.tmp` files that wait to be reused, which hold no data.
        let file = files(&data, kind).into_iter().find(|file| file.extension().is_none()).unwrap();
        flip(&file, 100.min(usize::try_from(file.metadata().unwrap().len()).unwrap() - 1));
        let damaged = run(&["verify", "--data-dir", name]);
        assert_eq!(damaged.code, 4, "{kind}: {}", damaged.stdout);
        assert!(damaged.stdout.contains(&format!("damage path=\"{}\"", file.display())), "{}", damaged.stdout);
        assert!(damaged.stdout.ends_with("sound=false damages=1\n"), "{}", damaged.stdout);
        flip(&file, 100.min(usize::try_from(file.metadata().unwrap().len()).unwrap() - 1));
    }
    assert_eq!(run(&["verify", "--data-dir", name]).code, 0);
}

#[test]
fn a_comparison_fails_unless_the_states_are_equal() {
    let stopped_after = |last: &str| {
        let mut cluster = Cluster::start(1);
        cluster.node(1).wait_for_log(&format!("feature level {}", kv_store::FEATURE_LEVEL));
        let mut script = cluster.ctl().script();
        for line in ["set a 1", "set b 1", last] {
            script.ask(line);
        }
        script.finish();
        cluster.node(1).terminate();
        cluster
    };
    let mut clusters = ["del a", "del b"].map(stopped_after);
    let [one, other] = clusters.each_mut().map(|cluster| cluster.node(1).data().to_str().unwrap());

    let unequal = run(&["replay", "--data-dir", one, "--diff", other]);
    assert!(unequal.code == 1 && unequal.stdout.ends_with("equal=false\n"), "{}{}", unequal.stdout, unequal.stderr);
    let equal = run(&["replay", "--data-dir", one, "--diff", other, "--to", "1"]);
    assert!(equal.code == 0 && equal.stdout.ends_with("equal=true\n"), "{}{}", equal.stdout, equal.stderr);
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

/// After disk errors a file system is mounted read-only, or the disk is in another machine.
#[test]
fn read_only_tools_need_no_write_permission() {
    let mut cluster = Cluster::start_with(1, &["--segment-size", "64KiB"]);
    cluster.ctl().run(&["set", "color", "green"]).done();
    cluster.node(1).terminate();
    // Root may write everything, so then the tools run as user nobody, who may not enter the folder of the build.
    let public = tempfile::tempdir().unwrap();
    let (program, data) = (public.path().join("raftd"), public.path().join("data"));
    // In this process, the fork of another test could inherit the open file, which then could not be executed.
    assert!(Command::new("cp").arg(&programs().raftd).arg(&program).status().unwrap().success());
    fs::create_dir(&data).unwrap();
    let allow = |path: &Path, mode| fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
    for file in fs::read_dir(cluster.node(1).data()).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), data.join(file.file_name())).unwrap();
        allow(&data.join(file.file_name()), 0o444);
    }
    allow(public.path(), 0o755);
    allow(&data, 0o555);
    for tool in ["verify", "log", "replay", "recover"] {
        let mut command = Command::new(&program);
        command.args([tool, "--data-dir"]).arg(&data);
        if rustix::process::getuid().is_root() {
            command.uid(65_534).gid(65_534);
        }
        let output = command.output().unwrap();
        assert!(output.status.success(), "{tool}: {}", String::from_utf8_lossy(&output.stderr));
    }
    allow(&data, 0o755);
}

#[test]
fn recover_makes_no_cluster_of_a_replacement_disk() {
    let mut cluster = Cluster::start(3);
    cluster.ctl().run(&["set", "key", "value"]).done();
    cluster.common_hash();
    for id in cluster.ids() {
        cluster.node(id).terminate();
    }

    fs::remove_dir_all(cluster.node(1).data()).unwrap();
    cluster.node(1).start();
    cluster.node(3).start();
    until(|| cluster.ctl().run(&["status"]).text(), |status| status.contains("without the data"));
    cluster.node(1).kill();
    cluster.node(3).kill();

    let [empty, survivor] = [1, 3].map(|id| cluster.node(id).data().to_str().unwrap().to_owned());
    let into = cluster.folder().join("n7");
    let creation = ["--yes", "--into", into.to_str().unwrap(), "--id", "7", "--cluster", &cluster.member(7)];
    for flags in [&[][..], &creation] {
        let refused = run(&[&["recover", "--data-dir", &empty], flags].concat());
        assert_eq!(refused.code, 2, "{}", refused.stdout);
        assert!(refused.stderr.contains("no directory has any data"), "{}", refused.stderr);
    }
    assert!(!into.join("identity").exists());

    let report = run(&["recover", "--data-dir", &empty, "--data-dir", &survivor]).stdout;
    assert!(report.contains("keys=1") && report.contains("COULD BE LOST"), "{report}");
}
