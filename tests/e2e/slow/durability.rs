//! No acknowledged write is lost: the machine's package list is written again and again while leaders are killed.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;

use raftd_tests::node::raftd;
use raftd_tests::{Cluster, Counter, Ctl};
use serde_json::{Value, json};

/// How many lines are written, unless `DURABILITY_LINES` is set.
const LINES: usize = 25_000;
/// How many writers share the lines.
const WRITERS: usize = 8;
/// After which percentage of the lines the leader is killed, and after which it is restarted.
const KILLS: [(usize, usize); 3] = [(20, 25), (45, 50), (70, 75)];

fn line_count() -> usize {
    std::env::var("DURABILITY_LINES").map_or(LINES, |lines| lines.parse().expect("DURABILITY_LINES is a number"))
}

/// The keys and values to write: `ROUND/PACKAGE` and its version.
fn lines(count: usize) -> Vec<(String, String)> {
    let packages = packages();
    let round =
        |round: usize| packages.iter().map(move |(name, version)| (format!("{round:04}/{name}"), version.clone()));
    (0..).flat_map(round).take(count).collect()
}

/// The machine's package list, or a bundled one without dpkg.
fn packages() -> Vec<(String, String)> {
    let output = Command::new("dpkg-query").args(["-W", "-f", "${Package} ${Version}\n"]).output();
    let listed = output.ok().filter(|output| output.status.success()).map(|output| output.stdout).unwrap_or_default();
    let listed = String::from_utf8_lossy(&listed).into_owned();
    let text = if listed.lines().count() >= 50 { listed.as_str() } else { include_str!("packages.txt") };
    let line = |line: &str| line.split_once(' ').map(|(name, version)| (name.to_owned(), version.to_owned()));
    // A package may be listed for several architectures; the map keeps one.
    text.lines().filter_map(line).collect::<BTreeMap<_, _>>().into_iter().collect()
}

/// Counts the acknowledged lines, and reports some of these counts.
struct Progress {
    acknowledged: AtomicUsize,
    awaited: Vec<usize>,
    reached: SyncSender<usize>,
}

impl Progress {
    fn of(line_count: usize) -> (Self, Receiver<usize>) {
        let awaited: Vec<usize> = KILLS
            .into_iter()
            .flat_map(|(kill, start)| [kill, start])
            .map(|percent| line_count * percent / 100)
            .collect();
        let (reached, receiver) = sync_channel(awaited.len());
        (Self { acknowledged: AtomicUsize::new(0), awaited, reached }, receiver)
    }

    fn note_response(&self) {
        let number = self.acknowledged.fetch_add(1, Ordering::Relaxed) + 1;
        if self.awaited.contains(&number) {
            self.reached.send(number).expect("the test waits for each");
        }
    }
}

/// Writes a share of the lines through one script.
fn write_share(ctl: &Ctl, lines: &[(String, String)], progress: &Progress) -> BTreeMap<String, String> {
    let mut script = ctl.script();
    let mut acknowledged = BTreeMap::new();
    for (key, value) in lines {
        let answer = script.ask(&format!("set '{key}' '{value}'"));
        assert_eq!(answer["ok"], json!(true), "{key}: {answer}");
        acknowledged.insert(key.clone(), value.clone());
        progress.note_response();
    }
    assert_eq!(script.finish(), 0);
    acknowledged
}

/// Writes all lines, each writer its share.
fn write_all(ctl: &Ctl, lines: &[(String, String)], progress: &Progress) -> BTreeMap<String, String> {
    thread::scope(|scope| {
        let shares = lines.chunks(lines.len().div_ceil(WRITERS));
        let writers: Vec<_> = shares.map(|share| scope.spawn(move || write_share(ctl, share, progress))).collect();
        writers.into_iter().flat_map(|writer| writer.join().expect("a writer")).collect()
    })
}

/// Kills and restarts the leader at each of [`KILLS`].
fn kill_leaders(cluster: &mut Cluster, reached: &Receiver<usize>) {
    for _ in KILLS {
        reached.recv().expect("the writers reach every line");
        let leader = cluster.leader();
        cluster.node(leader).kill();
        reached.recv().expect("the writers reach every line");
        cluster.node(leader).start();
    }
}

/// The state of one node, read locally page by page.
fn scan_alone(cluster: &Cluster, id: u64) -> BTreeMap<String, String> {
    let mut script = cluster.ctl_of(id).with("--read", "local").script();
    let mut found = BTreeMap::new();
    let mut from = String::new();
    loop {
        let page = script.ask(&format!("scan --limit 5000{from}"));
        let item = |item: &Value| Some((item["key"].as_str()?.to_owned(), item["value"].as_str()?.to_owned()));
        found.extend(page["items"].as_array().expect("a page has items").iter().map(|one| item(one).expect("text")));
        match page["next"].as_str() {
            Some(next) => from = format!(" --from '{next}'"),
            None => break,
        }
    }
    assert_eq!(script.finish(), 0);
    found
}

#[track_caller]
fn check_every_node(cluster: &Cluster, expected: &BTreeMap<String, String>) -> String {
    let hash = cluster.common_hash();
    for id in cluster.ids() {
        let found = scan_alone(cluster, id);
        let missing = expected.iter().find(|(key, value)| found.get(*key) != Some(value));
        assert_eq!(missing, None, "node {id} lost an acknowledged write");
        assert_eq!(found.len(), expected.len(), "node {id} has unknown keys");
    }
    hash
}

#[test]
fn every_line_survives_three_failovers_and_a_crash_of_all_nodes() {
    let mut cluster = Cluster::start_with(3, &["--segment-size", "1MiB"]);
    let lines = lines(line_count());
    let ctl = cluster.ctl().with("--timeout", "30s").with_switch("--keep-going");
    let (progress, reached) = Progress::of(lines.len());
    let counter = Counter::start(&ctl, "counter");
    let mut expected = thread::scope(|scope| {
        let (ctl, lines) = (&ctl, &lines);
        // It owns `progress`: if a line fails, the wait for the others ends too.
        let writer = scope.spawn(move || write_all(ctl, lines, &progress));
        kill_leaders(&mut cluster, &reached);
        writer.join().expect("the writer")
    });
    let (count, _) = counter.stop();
    assert_eq!(expected.len(), lines.len());
    expected.insert("counter".to_owned(), count.to_string());

    let hash = check_every_node(&cluster, &expected);
    cluster.kill_all();
    cluster.start_all();
    cluster.leader();
    assert_eq!(check_every_node(&cluster, &expected), hash, "the same state after the crash");
    check_replay(&mut cluster, &hash);
}

/// `raftd replay` restores any state from the log: before and after one more write.
fn check_replay(cluster: &mut Cluster, hash: &str) {
    let leader = cluster.leader();
    let index = applied_index(cluster, leader);
    cluster.ctl().run(&["set", "counter", "overwritten"]).done();
    cluster.common_hash();
    let later = applied_index(cluster, leader);
    assert!(later > index);
    let folders: Vec<PathBuf> = cluster.ids().iter().map(|id| cluster.node(*id).data().to_path_buf()).collect();
    for id in cluster.ids() {
        cluster.node(id).terminate();
    }
    for folder in &folders {
        let before = replay(folder, &["--to", &index.to_string()]);
        assert!(before.contains(hash), "the state at {index} is that of the cluster: {before}");
    }
    let folder = &folders[0];
    let (index, later) = (index.to_string(), later.to_string());
    assert!(!replay(folder, &["--to", &later]).contains(hash));
    assert!(replay(folder, &["--to", &later, "get", "counter"]).contains("overwritten"));
    assert!(!replay(folder, &["--to", &index, "get", "counter"]).contains("overwritten"));
    let round = replay(folder, &["--to", &index, "scan", "0000/"]);
    assert_eq!(round.lines().filter(|line| line.contains("0000/")).count(), packages().len());
}

/// The output of `raftd replay` for the log in `folder`.
fn replay(folder: &Path, arguments: &[&str]) -> String {
    let output = raftd().args(["replay", "--data-dir"]).arg(folder).args(arguments).output().unwrap();
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn applied_index(cluster: &Cluster, id: u64) -> u64 {
    cluster.ctl().node_status(id)["applied_index"].as_u64().expect("the node is reachable")
}
