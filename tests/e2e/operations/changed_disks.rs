//! What people and hypervisors do to a data directory: they delete, move, roll back and clone it.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use raftd_tests::patience::until;
use raftd_tests::shorthand::done;
use raftd_tests::{Cluster, Node, http};

const COMPLETE: &str = "the data directory is complete again";

/// Writes over the files that exist, as `cp` does.
fn copy_files(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for file in files(from, "") {
        fs::copy(&file, to.join(file.file_name().unwrap())).unwrap();
    }
}

fn files(directory: &Path, prefix: &str) -> Vec<PathBuf> {
    let paths = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    paths.filter(|path| path.is_file() && path.file_name().unwrap().to_str().unwrap().starts_with(prefix)).collect()
}

fn has_snapshot(data: &Path) -> bool {
    files(data, "snapshot-").iter().any(|file| file.extension().is_none())
}

fn while_paused(node: &Node, act: impl FnOnce(&Path)) {
    node.pause();
    act(node.data());
    node.resume();
}

fn take_copy(cluster: &mut Cluster, id: u64) -> PathBuf {
    let copy = cluster.folder().join("copy");
    while_paused(cluster.node(id), |data| copy_files(data, &copy));
    copy
}

/// A single node has no peer to get anything back from, so the restart shows what its files hold.
fn check_survives(cluster: &mut Cluster, accident: impl FnOnce(&Path)) {
    let repairs = cluster.log_of(1).matches(COMPLETE).count();
    done(&cluster.ctl(), "incr count");

    while_paused(cluster.node(1), accident);
    let count = done(&cluster.ctl(), "incr count")["value"].to_string();
    until(|| cluster.log_of(1), |log| log.matches(COMPLETE).count() > repairs);

    cluster.node(1).kill();
    cluster.node(1).start();
    assert_eq!(done(&cluster.ctl(), "get count")["value"], count.trim_matches('"'));
}

#[test]
fn a_node_writes_its_deleted_files_again() {
    let mut cluster = Cluster::start_with(1, &["--snapshot-threshold", "16KiB", "--segment-size", "16KiB"]);
    let data = cluster.node(1).data().to_owned();
    let filler = format!("set filler {}", "x".repeat(8_000));

    // The first accident happens before there is a snapshot.
    for prefix in ["", "snapshot-", "log-", "hard-state", "formation", ""] {
        check_survives(&mut cluster, |data| {
            for file in files(data, prefix) {
                fs::remove_file(file).unwrap();
            }
        });
        until(|| done(&cluster.ctl(), &filler), |_| has_snapshot(&data));
    }
    check_survives(&mut cluster, |data| fs::remove_dir_all(data).unwrap());
    check_survives(&mut cluster, |data| files(data, "").iter().for_each(|file| fs::write(file, "").unwrap()));
}

#[test]
fn a_node_reuses_the_files_of_its_log_and_removes_those_that_a_start_finds() {
    let flags = ["--snapshot-threshold", "256KiB", "--segment-size", "64KiB", "--history-bytes", "16KiB"];
    let mut cluster = Cluster::start_with(1, &flags);
    let (data, ctl) = (cluster.node(1).data().to_owned(), cluster.ctl());
    let spares = || Vec::from_iter(files(&data, "log-").into_iter().filter(|file| file.extension().is_some()));
    let write = || done(&ctl, &format!("set filler {}", "x".repeat(20_000)));

    // An open file shows what becomes of it under any name.
    let segment_in = |file: &File| {
        let mut number = [0; 8];
        file.read_exact_at(&mut number, 56).ok().map(|()| u64::from_le_bytes(number))
    };
    let mut seen = Vec::new();
    let is_any_reused = || {
        write();
        let opened = spares().into_iter().filter_map(|spare| File::open(spare).ok());
        seen.extend(opened.filter_map(|file| Some((segment_in(&file)?, file))));
        seen.iter().any(|(before, file)| segment_in(file) > Some(*before))
    };
    until(is_any_reused, |is_reused| *is_reused);

    until(|| (write(), spares()), |(_, spares)| spares.len() > 1);
    cluster.node(1).kill();
    cluster.node(1).start();
    until(spares, Vec::is_empty);
}

#[test]
fn a_node_that_is_stopped_right_after_a_deletion_writes_its_files_first() {
    let mut cluster = Cluster::start_with(1, &["--snapshot-threshold", "16KiB"]);
    let data = cluster.node(1).data().to_owned();
    let filler = format!("set filler {}", "x".repeat(8_000));

    // The first deletion happens before there is a snapshot.
    for count in ["1", "2"] {
        done(&cluster.ctl(), "incr count");
        while_paused(cluster.node(1), |data| fs::remove_dir_all(data).unwrap());
        assert!(cluster.node(1).terminate().success());

        cluster.node(1).start();
        assert_eq!(done(&cluster.ctl(), "get count")["value"], count);
        until(|| done(&cluster.ctl(), &filler), |_| has_snapshot(&data));
    }
}

#[test]
fn a_node_replaces_old_files_that_are_copied_over_its_own() {
    let mut cluster = Cluster::start(1);
    done(&cluster.ctl(), "incr count");
    let copy = take_copy(&mut cluster, 1);

    check_survives(&mut cluster, |data| copy_files(&copy, data));
}

#[test]
fn a_node_stops_if_its_directory_is_moved_and_has_lost_nothing() {
    let mut cluster = Cluster::start(1);
    done(&cluster.ctl(), "set a 1");
    let aside = cluster.folder().join("aside");
    let node = cluster.node(1);

    fs::rename(node.data(), &aside).unwrap();
    assert_eq!(node.wait().code(), Some(3));
    node.wait_for_log("it was moved, or its volume was unmounted");

    fs::rename(&aside, node.data()).unwrap();
    node.start();
    assert_eq!(done(&cluster.ctl(), "get a")["value"], "1");
}

#[test]
fn a_rolled_back_node_does_not_count_until_it_has_rejoined() {
    let mut cluster = Cluster::start(3);
    done(&cluster.ctl(), "set a 1");
    cluster.ctl().transfer_leadership(Some(1));
    cluster.common_hash();
    let copy = take_copy(&mut cluster, 3);

    // Only nodes 1 and 3 have this write.
    cluster.node(2).kill();
    done(&cluster.ctl_of(1), "set a 2");
    cluster.node(3).kill();
    until(|| http::get(&cluster.address(1), "/readyz").unwrap().0, |status| *status == 503);
    fs::remove_dir_all(cluster.node(3).data()).unwrap();
    fs::rename(copy, cluster.node(3).data()).unwrap();

    cluster.node(3).start();
    cluster.node(3).wait_for_log("n1 knows that this disk has stored entry");
    until(|| http::get(&cluster.address(3), "/readyz?verbose").unwrap().1, |body| body.contains("rolled back"));

    // Nodes 2 and 3 would be a majority without the write.
    cluster.node(1).kill();
    cluster.node(2).start();
    let read = cluster.ctl().with("--timeout", "2s").run(&["get", "a"]);
    assert!(read.code > 1, "{read:?}");

    let status = until(|| done(&cluster.ctl(), "status"), |status| status["problems"].to_string().contains("2 of 3"));
    let [problem] = &status["problems"].as_array().unwrap()[..] else { panic!("{status}") };
    assert!(problem["cause"].as_str().unwrap().contains("rolled back"), "{status}");
    assert!(problem["next_step"].as_str().unwrap().starts_with("start or reconnect node 1"), "{status}");

    // A restart does not make it forget what it has learned.
    cluster.node(3).kill();
    cluster.node(3).start();
    let read = cluster.ctl().with("--timeout", "2s").run(&["get", "a"]);
    assert!(read.code > 1, "{read:?}");

    cluster.node(1).start();
    assert_eq!(cluster.node(3).wait().code(), Some(1));
    cluster.node(3).start();
    assert!(!http::get(&cluster.address(3), "/readyz?verbose").unwrap().1.contains("recover`"));
    until(|| cluster.ctl().run(&["member", "add", &cluster.member(3), "--wait"]), |answer| answer.code == 0);
    cluster.node(1).kill();
    assert_eq!(done(&cluster.ctl(), "get a")["value"], "2");

    // What it has given up is still there, until the operator deletes it.
    let problems = |cluster: &Cluster| done(&cluster.ctl(), "status")["problems"].to_string();
    assert!(problems(&cluster).contains("node 3 has set the data of a former disk aside"));
    let mut paths = fs::read_dir(cluster.node(3).data()).unwrap().map(|entry| entry.unwrap().path());
    let folder = paths.find(|path| path.is_dir()).unwrap();
    let log = super::run(&["log", "--data-dir", folder.to_str().unwrap()]);
    assert!(log.code == 0 && log.stdout.contains(r#""a""#), "{}{}", log.stdout, log.stderr);

    fs::remove_dir_all(folder).unwrap();
    until(|| problems(&cluster), |problems| !problems.contains("aside"));
}

#[test]
fn a_cluster_whose_volumes_are_restored_becomes_whole_and_reports_what_it_gave_up() {
    let mut cluster = Cluster::start(3);
    cluster.common_hash();
    let images = [2, 3].map(|id| (id, cluster.folder().join(format!("image-{id}"))));
    for (id, image) in &images {
        while_paused(cluster.node(*id), |data| copy_files(data, image));
    }

    // The snapshot of node 1 is the last, and may have a later term.
    until(|| cluster.ctl().run(&["leader", "transfer"]), |answer| answer.code == 0);
    for _ in 0..10 {
        done(&cluster.ctl_of(1), "set order written-today");
    }
    cluster.common_hash();
    assert!(cluster.node(1).terminate().success());

    for (id, _) in &images {
        cluster.node(*id).kill();
    }
    for (id, image) in images {
        fs::remove_dir_all(cluster.node(id).data()).unwrap();
        fs::rename(image, cluster.node(id).data()).unwrap();
        cluster.node(id).start();
    }
    done(&cluster.ctl_of(2), "set order written-later");

    // It exits once, and its supervisor starts it again.
    cluster.node(1).start();
    assert_eq!(cluster.node(1).wait().code(), Some(1));
    cluster.node(1).start();
    until(|| cluster.ctl_of(1).run(&["get", "order"]), |answer| answer.code == 0);
    assert_eq!(done(&cluster.ctl_of(1), "get order")["value"], "written-later");

    let problems = done(&cluster.ctl(), "status")["problems"].to_string();
    assert!(problems.contains("acknowledged writes that the cluster lacks"), "{problems}");
    let metrics = |cluster: &Cluster| http::get(&cluster.address(1), "/metrics").unwrap().1;
    until(|| metrics(&cluster), |metrics| metrics.contains("raftd_disk_set_aside_folders 1"));

    let mut paths = fs::read_dir(cluster.node(1).data()).unwrap().map(|entry| entry.unwrap().path());
    let folder = paths.find(|path| path.is_dir()).unwrap();
    let log = super::run(&["log", "--data-dir", folder.to_str().unwrap()]);
    assert!(log.stdout.contains("written-today"), "{}", log.stdout);

    fs::remove_dir_all(folder).unwrap();
    until(|| metrics(&cluster), |metrics| metrics.contains("raftd_disk_set_aside_folders 0"));
}

#[test]
fn the_copy_of_a_sole_voter_takes_no_writes() {
    let mut cluster = Cluster::start(1);
    cluster.add_joining_node(2).start();
    done(&cluster.ctl_of(1), &format!("member add {}", cluster.member(2)));
    cluster.common_hash();

    let mut copy = Cluster::new(2, &[]);
    for id in [2, 1] {
        while_paused(cluster.node(id), |data| copy_files(data, copy.node(id).data()));
        copy.node(id).start();
    }
    copy.node(1).wait_for_log("belongs to a copy of a running cluster");
    copy.node(1).wait_for_log("→ leader");

    let refused = copy.ctl_of(1).with("--timeout", "1s").run(&["set", "order", "1"]);
    assert_eq!(refused.code, 4, "{refused:?}");
    done(&cluster.ctl_of(1), "set order 1");
}

#[test]
fn a_copy_of_a_running_cluster_takes_no_part() {
    let mut cluster = Cluster::start(3);
    cluster.common_hash();
    let mut copy = Cluster::new(3, &[]);
    for id in cluster.ids() {
        while_paused(cluster.node(id), |data| copy_files(data, copy.node(id).data()));
    }

    // The copy of this one would find its place free.
    cluster.node(3).kill();
    copy.node(1).start();
    copy.node(3).start();
    copy.node(3).wait_for_log("belongs to a copy of a running cluster");

    cluster.node(3).start();
    done(&cluster.ctl_of(3), "set order 1");
    cluster.common_hash();
    assert!(!cluster.log_of(3).contains("rolled back"));
}

#[test]
fn the_first_node_of_a_copy_finds_its_original_whichever_starts_first() {
    let mut cluster = Cluster::start(3);
    cluster.common_hash();
    cluster.kill_all();
    let mut copy = Cluster::new(3, &[]);
    for id in [1, 2] {
        copy_files(cluster.node(id).data(), copy.node(id).data());
    }

    // By its first election, it has found nobody.
    copy.node(1).start();
    copy.node(1).wait_for_log("→ pre-candidate");
    cluster.start_all();
    copy.node(1).wait_for_log("belongs to a copy of a running cluster");

    copy.node(1).kill();
    copy.node(2).start();
    copy.node(2).wait_for_log("belongs to a copy of a running cluster");
    done(&cluster.ctl(), "set order 1");
}

#[test]
fn a_node_that_cannot_create_its_directory_again_keeps_its_data_until_it_can() {
    let mut cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    let node = cluster.node(1);
    done(&ctl, "set color green");

    // Permissions would not hinder root.
    while_paused(node, |data| fs::remove_dir_all(data).and_then(|()| fs::write(data, "")).unwrap());
    node.wait_for_log("cannot be created again");
    until(|| ctl.run(&["incr", "count"]), |answer| answer.code == 6);
    assert_eq!(done(&ctl, "get color")["value"], "green");

    fs::remove_file(node.data()).unwrap();
    node.wait_for_log(COMPLETE);
    node.kill();
    node.start();
    assert_eq!(done(&ctl, "get color")["value"], "green");
}

#[test]
fn a_clone_is_rejected_and_its_original_still_counts() {
    let mut cluster = Cluster::start(3);
    done(&cluster.ctl(), "set a 1");
    cluster.common_hash();

    let folder = tempfile::tempdir().unwrap();
    let address = cluster.address(3);
    let mut clone = Node::new(folder.path(), 3, &["--listen", "127.0.0.1:0", "--advertise-peer", &address]);
    while_paused(cluster.node(3), |data| copy_files(data, clone.data()));
    clone.start();
    clone.wait_for_log("runs twice");
    cluster.node(1).wait_for_log("runs twice");

    cluster.node(2).kill();
    done(&cluster.ctl(), "set a 2");
    clone.kill();
    done(&cluster.ctl(), "set a 3");
    assert!(!cluster.log_of(3).contains("rolled back"));
}
