//! Runs the example sessions in the README and the docs, and compares the output.
//!
//! The shell knows the programs and the cluster. `raftd` reads the data directory of a stopped node, so node 1 is stopped before it.
//! Blocks marked `console` need no server; `help_texts` runs those.
//!
//! Each session starts on a new cluster, except in the tutorial, whose sessions continue one another. As in the REPL, a `watch` without
//! `--count` runs in the background until `unwatch`; a page shows its events after the output of the command that caused them.

use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, sync_channel};
use std::time::Duration;

use raftd_local::Process;
use raftd_local::cargo::workspace_root;
use raftd_local::skips::has_or_skips;
use raftd_tests::Cluster;
use raftd_tests::programs::programs;
use raftd_tests::sessions::{self, Step, without_varying};
use raftd_tests::workspace::crate_folders;

/// The command that starts a local cluster. `local_cluster` compares its output.
const LOCAL_CLUSTER: &str = "cargo xtask cluster";

/// It needs the links of a local cluster, so the slow test `tutorial` plays it.
const FIRST_PART: &str = "docs/guide/tutorial.md";
/// The pages whose sessions share one cluster.
const TUTORIAL: &str = "docs/guide/tutorial-data.md";
const LAST_PART: &str = "docs/guide/tutorial-failures.md";

/// The REPL's response to `unwatch`, which is not a command outside the REPL.
const UNWATCHED: &str = "1 watch ended";

/// How long a watch may take to print a line. It only makes the test fail instead of hang.
const PATIENCE: Duration = Duration::from_secs(120);

fn needs_curl(step: &Step) -> bool {
    step.command.starts_with("curl ")
}

/// The pages for users.
fn pages() -> Vec<PathBuf> {
    let root = workspace_root();
    let mut pages = vec![root.join("README.md"), root.join("crates/README.md")];
    let files = |folder: &str| std::fs::read_dir(root.join(folder)).unwrap().map(|entry| entry.unwrap().path());
    let manual = ["docs/guide", "docs/operate", "docs/reference", "docs/internals"].into_iter().flat_map(files);
    pages.extend(manual.filter(|path| path.extension().is_some_and(|extension| extension == "md")));
    pages.extend(crate_folders().iter().map(|folder| folder.join("README.md")));
    pages.retain(|page| !page.ends_with(FIRST_PART) && !page.ends_with(LAST_PART));
    pages
}

/// The sessions of a page.
fn sessions(page: &Path) -> Vec<Vec<Step>> {
    let mut text = std::fs::read_to_string(page).unwrap();
    if page.ends_with(TUTORIAL) {
        text += &std::fs::read_to_string(workspace_root().join(LAST_PART)).unwrap();
    }
    let sessions = sessions::sessions(&text);
    let shown = text.lines().filter(|line| line.starts_with("raftctl> ") || line.starts_with("$ raftctl ")).count();
    let played = sessions.iter().flatten().filter(|step| step.command.starts_with("raftctl ")).count();
    assert_eq!(shown, played, "{}: a session is in a block that is not marked `shellsession`", page.display());
    if page.ends_with(TUTORIAL) { vec![sessions.into_iter().flatten().collect()] } else { sessions }
}

/// A shell that runs `command`, with its errors on standard output.
fn shell(command: &str, cluster: &Cluster) -> Command {
    let programs = programs().raftd.parent().expect("a program lies in a folder");
    let endpoints = cluster.endpoints();
    let mut shell = Command::new("sh");
    // The pages name the nodes of `cargo xtask cluster`.
    let command = command.replace("127.0.0.1:7001", &endpoints[0]);
    shell.args(["-c", &format!("exec 2>&1; {command}")]).current_dir(cluster.folder());
    shell.env("PATH", format!("{}:/usr/bin:/bin", programs.display())).env("RAFTCTL_ENDPOINTS", endpoints.join(","));
    shell
}

/// Runs a command in a shell. Returns its output as a terminal shows it.
fn run(command: &str, cluster: &Cluster) -> Vec<String> {
    let output = shell(command, cluster).output().unwrap().stdout;
    String::from_utf8(output).unwrap().lines().map(str::to_owned).collect()
}

/// A watch in the background.
struct Watch {
    process: Process,
    lines: Receiver<String>,
}

impl Watch {
    fn start(command: &str, cluster: &Cluster) -> Self {
        let mut process = Process::start(shell(&format!("exec {command}"), cluster).stdout(Stdio::piped())).unwrap();
        let output = BufReader::new(process.take_stdout().unwrap());
        let (sender, lines) = sync_channel(0);
        std::thread::spawn(move || output.lines().map_while(Result::ok).try_for_each(|line| sender.send(line)));
        Self { process, lines }
    }

    /// Waits for its next lines. Returns fewer than `count` if they do not come.
    fn next_lines(&self, count: usize) -> Vec<String> {
        (0..count).map_while(|_| self.lines.recv_timeout(PATIENCE).ok()).collect()
    }

    /// Ends the watch. Returns the lines that were not read yet.
    fn end(mut self) -> Vec<String> {
        self.process.kill().unwrap();
        self.lines.iter().collect()
    }
}

/// The cluster of a session, and its watch.
struct Stage {
    watch: Option<Watch>,
    cluster: Cluster,
}

impl Stage {
    fn new(session: &[Step]) -> Self {
        let reads_a_stopped_node = session.iter().any(|step| step.command.starts_with("raftd "));
        let mut cluster = Cluster::start(if reads_a_stopped_node { 1 } else { 3 });
        let data = cluster.folder().join("data");
        std::os::unix::fs::symlink(cluster.node(1).data(), data).unwrap();
        Self { watch: None, cluster }
    }

    /// Carries out a command that only a local cluster has, and returns whether it was one. `local_cluster` tests the commands
    /// themselves.
    fn control(&mut self, command: &str) -> bool {
        if command == "raftctl kill leader" {
            let leader = self.cluster.leader();
            self.cluster.node(leader).kill();
        } else if command.starts_with("raftctl restart ") {
            // The page names the node that was the leader when it was written.
            self.cluster.start_all();
            self.cluster.common_hash();
        } else {
            return command == LOCAL_CLUSTER;
        }
        true
    }

    /// Runs a step. Returns its output, followed by as many lines of the watch as the page shows beyond that.
    fn play(&mut self, Step { command, shown }: &Step) -> Vec<String> {
        if command.starts_with("raftd ") && self.cluster.node(1).is_running() {
            self.cluster.node(1).terminate();
        }
        let mut output = if command == "raftctl unwatch" {
            let unread = self.watch.take().expect("a watch is running").end();
            [unread, vec![UNWATCHED.to_owned()]].concat()
        } else if command.starts_with("raftctl watch ") && !command.contains(" --count ") {
            assert!(self.watch.is_none(), "{command}: another watch is running");
            if command.contains(" --from ") {
                // Any node serves the past and names its own revision, which has caught up by the time a reader has typed.
                self.cluster.common_hash();
            }
            self.watch = Some(Watch::start(command, &self.cluster));
            Vec::new()
        } else if command == "raftctl clients" {
            // Its numbers differ from run to run, so only its columns are compared.
            let columns = |line: &String| {
                line.split("  ").map(str::trim).filter(|cell| !cell.is_empty()).map(str::to_owned).collect::<Vec<_>>()
            };
            assert_eq!(run(command, &self.cluster).first().map(columns), shown.first().map(columns));
            shown.clone()
        } else {
            run(command, &self.cluster)
        };
        if let Some(watch) = &self.watch {
            output.extend(watch.next_lines(shown.len().saturating_sub(output.len())));
        }
        output
    }
}

#[test]
fn example_sessions_show_the_real_output() {
    let compared = |lines: &[String]| lines.iter().map(|line| without_varying(line)).collect::<Vec<_>>();
    let mut played = Vec::new();
    for page in pages() {
        for session in sessions(&page) {
            let mut stage = Stage::new(&session);
            // A stopped node's log shows where the level has risen.
            let depends_on_level = |step: &Step| needs_curl(step) || step.command.starts_with("raftd ");
            if page.ends_with(TUTORIAL) || session.iter().any(depends_on_level) {
                stage.cluster.wait_for_feature_level();
            }
            // Later steps may depend on one that cannot be played.
            for step in session.iter().take_while(|step| !needs_curl(step) || has_or_skips("curl")) {
                if !stage.control(&step.command) {
                    let output = stage.play(step);
                    assert_eq!(compared(&output), compared(&step.shown), "{}: {}", page.display(), step.command);
                }
            }
            let unshown = stage.watch.take().map(Watch::end).unwrap_or_default();
            assert!(unshown.is_empty(), "{}: the watch also printed {unshown:?}", page.display());
            played.push(page.strip_prefix(workspace_root()).unwrap().to_owned());
        }
    }
    let operators = ["docs/operate/inspect.md", "docs/operate/undo.md", "docs/operate/backups.md"];
    for page in ["README.md", TUTORIAL, "docs/guide/keys.md", "crates/raftctl/README.md"].into_iter().chain(operators) {
        assert!(played.iter().any(|played| played == Path::new(page)), "{page} shows no session");
    }
}
