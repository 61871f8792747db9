//! `cargo xtask cluster`: it stops what it has started, however it ends.

use std::io::{BufRead, BufReader};
use std::os::fd::{AsFd as _, OwnedFd};
use std::path::PathBuf;
use std::process::{ChildStdout, Command, Output, Stdio};

use expectrl::{ControlCode, Expect, Regex, Session};
use raftd_local::Process;
use raftd_local::cargo::{target_directory, workspace_root};
use raftd_local::usage::number_after;
use raftd_local::wait::wait_readable;
use raftd_tests::Ctl;
use raftd_tests::patience::{PATIENCE, eventually};
use raftd_tests::programs::{programs, xtask};
use rustix::process::{Pid, PidfdFlags, Signal, kill_process, pidfd_open};
use serde_json::json;

/// A cluster with its own name. Dropping it stops and deletes the cluster.
pub(crate) struct Local {
    name: String,
}

/// `cargo xtask cluster up` in the foreground.
pub(crate) struct Front {
    process: Process,
    /// What it has printed at its start.
    greeting: String,
    _stdout: BufReader<ChildStdout>,
    pub(crate) servers: Vec<Server>,
}

pub(crate) struct Server {
    pub(crate) address: String,
    pub(crate) pid: Pid,
    pidfd: OwnedFd,
}

impl Local {
    pub(crate) fn new(test: &str) -> Self {
        Self { name: format!("it-{test}-{}", std::process::id()) }
    }

    /// Executes a line as the cluster's prompt does, and returns its output.
    #[track_caller]
    pub(crate) fn prompt(&self, line: &str) -> String {
        let mut command = Command::new(xtask());
        command.current_dir(workspace_root()).args(["prompt", "--name", &self.name, "--"]).args(line.split(' '));

        let output = command.output().expect("cargo has built it");
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// A file in the cluster's folder.
    pub(crate) fn file(&self, name: &str) -> PathBuf {
        target_directory().expect("the current directory exists").join("cluster").join(&self.name).join(name)
    }

    fn xtask(&self, words: &[&str]) -> Output {
        self.command(words).output().expect("cargo has built it")
    }

    pub(crate) fn command(&self, words: &[&str]) -> Command {
        let mut command = Command::new(xtask());
        command.current_dir(workspace_root()).args(["cluster", "--name", &self.name]).args(words).stdin(Stdio::null());
        // A real build would take minutes, and replace the programs of the other tests. `tests/deploy/install.sh` has one.
        command.env("CARGO", workspace_root().join("tests/e2e/slow/built_already.sh"));
        command.env("RAFTD", &programs().raftd).env("RAFTCTL", &programs().raftctl);
        command
    }

    #[track_caller]
    pub(crate) fn done(&self, words: &[&str]) -> String {
        let output = self.xtask(words);
        assert!(output.status.success(), "{words:?}: {output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    #[track_caller]
    pub(crate) fn rejected(&self, words: &[&str]) -> String {
        let output = self.xtask(words);
        assert_eq!(output.status.code(), Some(1), "{words:?}: {output:?}");
        String::from_utf8_lossy(&output.stderr).into_owned()
    }

    /// Waits until `id` has caught up: a write needs it, because another node is paused.
    fn wait_until_caught_up(&self, front: &Front, id: usize) {
        let (leader, followers) = front.leader_and_followers();
        let paused = followers.into_iter().find(|follower| *follower != id).expect("there are two").to_string();
        self.done(&["pause", &paused]);
        front.ctl_of(&[leader]).run(&["set", "caught-up", "1"]).done();
        self.done(&["resume", &paused]);
    }

    /// Starts the cluster in the foreground and waits until it is ready.
    pub(crate) fn up(&self) -> Front {
        self.up_with(&[])
    }

    /// As [`Local::up`], with these flags.
    pub(crate) fn up_with(&self, flags: &[&str]) -> Front {
        let mut command = self.command(&["up"]);
        command.args(flags).arg("--programs").arg(programs().raftd.parent().expect("a program lies in a folder"));
        let mut process = Process::start(command.stdout(Stdio::piped())).expect("cargo has built it");
        let mut stdout = BufReader::new(process.take_stdout().expect("standard output is piped"));
        let mut all = String::new();
        while !all.contains("stops the nodes") {
            let length = stdout.read_line(&mut all).expect("xtask prints UTF-8");
            assert!(length > 0, "the cluster did not start: {all}");
        }
        Front { process, _stdout: stdout, servers: servers(&all), greeting: all }
    }
}

/// Parses lines such as `  node 1  127.0.0.1:7001  pid 4711  leader ..`.
pub(crate) fn servers(table: &str) -> Vec<Server> {
    let server = |line: &str| {
        let words: Vec<&str> = line.split_whitespace().collect();
        let ["node", _, address, "pid", pid, ..] = words.as_slice() else { return None };
        let pid = Pid::from_raw(pid.trim_end_matches(',').parse().ok()?)?;
        let pidfd = pidfd_open(pid, PidfdFlags::empty()).expect("the server runs");
        Some(Server { address: (*address).to_owned(), pid, pidfd })
    };
    table.lines().filter_map(server).collect()
}

/// The other two of three nodes.
fn others(id: usize) -> [usize; 2] {
    match id {
        1 => [2, 3],
        2 => [1, 3],
        _ => [1, 2],
    }
}

impl Drop for Local {
    fn drop(&mut self) {
        self.xtask(&["down"]);
        self.xtask(&["rm"]);
    }
}

impl Front {
    fn ctl(&self) -> Ctl {
        self.ctl_of(&[1, 2, 3])
    }

    /// A client that knows these nodes.
    fn ctl_of(&self, ids: &[usize]) -> Ctl {
        let addresses: Vec<&str> = ids.iter().map(|id| self.servers[id - 1].address.as_str()).collect();
        Ctl::new(&addresses.join(",")).with("--timeout", "30s")
    }

    /// The leader and the followers, once each node knows the leader.
    fn leader_and_followers(&self) -> (usize, [usize; 2]) {
        for id in 1..=3 {
            self.ctl_of(&[id]).run(&["incr", "known"]).done();
        }
        let leader = self.ctl().run(&["status"]).done()["leader"].as_u64().expect("it has just responded");
        let leader = usize::try_from(leader).expect("an id of three");
        (leader, others(leader))
    }

    /// The role of a node.
    fn role(&self, id: usize) -> String {
        let status = self.ctl_of(&[id]).node_status(id as u64);
        status["role"].as_str().expect("clients reach a node whose links are cut").to_owned()
    }

    /// Waits until a node whose links are cut has stepped down.
    fn wait_until_deposed(&self, id: usize) {
        eventually(|| {
            // The timeout is longer than an isolated leader keeps its role.
            let read = self.ctl_of(&[id]).with("--timeout", "1s").run(&["get", "k"]);
            assert_eq!(read.code, 4, "a read without a majority: {read:?}");
            self.role(id) != "leader"
        });
    }

    /// Sends the front a signal and waits for its end. Returns its exit code.
    fn end_by(&mut self, signal: Signal) -> Option<i32> {
        self.process.signal(signal).expect("the front is our child");
        self.wait()
    }

    /// Waits for its end. Returns its exit code.
    fn wait(&mut self) -> Option<i32> {
        self.process.wait(PATIENCE).expect("the front is our child").expect("the front ends").code()
    }
}

impl Server {
    /// Waits for its end. Returns `false` if it does not end.
    pub(crate) fn ends(&self) -> bool {
        wait_readable(&[self.pidfd.as_fd()], Some(PATIENCE)).expect("a pidfd can be waited for").contains(&true)
    }
}

/// The README shows the same output, with other numbers.
#[test]
fn the_readme_shows_how_a_cluster_starts() {
    let readme = std::fs::read_to_string(workspace_root().join("README.md")).unwrap();
    let shown = readme.split("$ cargo xtask cluster\n").nth(1).and_then(|rest| rest.split("  ..\n").next());
    let local = Local::new("readme");
    let mut output = local.done(&["up", "--detach"]).replace(&local.name, "default");
    if let Ok(target) = std::env::var("CARGO_TARGET_DIR") {
        output = output.replace(&target, "target");
    }
    let lasting = |text: &str| {
        let text = text.replace("leader ", "follower ").replace(|digit: char| digit.is_ascii_digit(), "");
        text.lines().take(2).map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect::<Vec<_>>()
    };
    assert_eq!(lasting(&output), lasting(shown.expect("the README shows a start")));
}

#[test]
fn no_server_outlives_the_front_and_the_data_stays() {
    let local = Local::new("ends");
    let mut front = local.up();
    assert_eq!(front.servers.len(), 3);
    front.ctl().run(&["set", "k", "1"]).done();
    assert_eq!(front.end_by(Signal::KILL), None);
    for server in &front.servers {
        assert!(server.ends(), "a server outlives a killed front");
    }

    let mut front = local.up();
    assert_eq!(front.ctl().run(&["incr", "k"]).done()["value"], json!(2));
    assert_eq!(front.end_by(Signal::INT), Some(0));
    for server in &front.servers {
        assert!(server.ends(), "a server outlives its front");
    }
}

#[test]
fn no_server_outlives_the_supervisor() {
    let local = Local::new("orphans");
    let mut front = local.up();
    let supervisor = parent_of(front.servers[0].pid);
    assert_ne!(supervisor, front.process.pid(), "the servers are not the front's own children");
    kill_process(supervisor, Signal::KILL).expect("the supervisor runs");
    for server in &front.servers {
        assert!(server.ends(), "a server outlives its supervisor");
    }
    assert_eq!(front.wait(), Some(0), "the front notices");
    // The lock and the socket of a killed supervisor do not block the next one.
    let again = local.up();
    again.ctl().run(&["set", "k", "v"]).done();
}

pub(crate) fn parent_of(pid: Pid) -> Pid {
    Pid::from_raw(number_after(format!("/proc/{pid}/status"), "PPid:").unwrap().try_into().unwrap()).unwrap()
}

#[test]
fn another_terminal_controls_the_cluster() {
    let local = Local::new("commands");
    assert!(local.rejected(&["status"]).contains("is not running"));
    assert!(local.rejected(&["rm"]).contains("unknown cluster"));
    assert!(local.rejected(&["up", "--programs", "docs"]).contains("docs/raftd does not exist"));
    let mut front = local.up();
    let ctl = front.ctl();
    ctl.run(&["set", "k", "0"]).done();
    assert!(local.rejected(&["up"]).contains("is already running"));
    assert!(local.rejected(&["rm"]).contains("stop it first"));
    assert!(local.rejected(&["kill", "4"]).contains("unknown node 4"));

    let killed = local.done(&["kill", "leader"]);
    let id = killed.split_whitespace().nth(1).expect("node N killed").to_owned();
    assert_eq!(ctl.run(&["incr", "k"]).done()["value"], json!(1));
    assert!(local.rejected(&["kill", &id]).contains("is not running"));
    assert!(local.done(&["status"]).contains("killed by SIGKILL"));
    local.done(&["restart", &id]);
    local.done(&["pause", "1"]);
    assert!(local.done(&["status"]).contains("paused"));
    local.done(&["resume", "1"]);
    assert_eq!(ctl.run(&["incr", "k"]).done()["value"], json!(2));
    let after = servers(&local.done(&["status"]));
    assert_eq!(after.len(), 3);

    local.done(&["down"]);
    for server in after.iter().chain(&front.servers) {
        assert!(server.ends(), "a server outlives `down`");
    }
    assert_eq!(front.wait(), Some(0), "the front ends with its cluster");
    assert!(local.rejected(&["up", "-n", "5"]).contains("3 nodes"));
}

#[test]
fn without_a_terminal_the_cluster_stays_and_says_how_to_send_commands() {
    let local = Local::new("piped");
    let front = local.up();

    let example = front.greeting.lines().skip_while(|line| !line.contains("the input is ignored")).nth(1).unwrap();
    let output = Command::new("sh").args(["-c", example]).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stdout), "set, revision 1\n1\n", "{output:?}");
}

#[test]
fn the_prompt_controls_the_cluster() {
    let local = Local::new("prompt");
    let mut command = local.command(&["up", "--programs"]);
    command.arg(programs().raftd.parent().unwrap()).stdin(Stdio::inherit());
    command.env("XDG_STATE_HOME", local.file("state")).env("NO_COLOR", "1").env("TERM", "xterm");
    let mut terminal = Session::spawn(command).unwrap();
    terminal.set_expect_timeout(Some(PATIENCE));
    terminal.expect("raftctl> ").unwrap();
    let mut answers = |line: &str, answer: &str| {
        terminal.send(format!("{line}\r")).unwrap();
        let found = terminal.expect(Regex(answer)).unwrap_or_else(|error| panic!("{line}: no {answer:?}: {error}"));
        terminal.expect("raftctl> ").unwrap();
        found.get(1).map(|group| String::from_utf8_lossy(group).into_owned())
    };
    answers("help", r"In this local cluster:\s+view +print the address");
    answers("help cut", "Usage: cut <A-B>");
    answers("view", r"http://127\.0\.0\.1:\d+/#control=\d+&token=");
    answers("set k 1", "set, revision 1");
    let killed = answers("KILL leader", r"node \d killed; restart it on its data with `restart (\d)`").unwrap();
    answers(&format!("restart n{killed}"), "started");
    answers("log", r"set k 1");
    answers("resume x", "expected a node ID, such as 1 or n1");
    answers("delay 0ms n1-n2", "delay");
    answers("cut n1>n2", "messages from node 1 to node 2 are lost; restore all links with `heal`");
    assert!(local.done(&["status"]).ends_with("  cut: 1>2\n"));
    answers("heal", "all links restored");
    answers("pause 4", "unknown node 4");
    answers("iso\t", "required arguments");
    terminal.send(ControlCode::EndOfTransmission).unwrap();
    terminal.expect(expectrl::Eof).unwrap();
}

#[test]
fn an_isolated_leader_is_replaced_and_follows_once_healed() {
    let local = Local::new("cuts");
    let front = local.up();
    let (old, [one, other]) = front.leader_and_followers();
    assert!(
        local
            .done(&["cut", &format!("{old}-{one}")])
            .contains(&format!("`cargo xtask cluster heal --name {}`", local.name))
    );
    local.done(&["cut", &format!("{other}-{old}")]);
    front.ctl_of(&[one, other]).run(&["set", "k", "1"]).done();
    front.wait_until_deposed(old);
    let leader = front.ctl_of(&[one, other]).run(&["status"]).done()["leader"].clone();
    assert!([json!(one), json!(other)].contains(&leader), "{leader}");
    let status = local.done(&["status"]);
    let pair = |id: usize| format!("{}-{}", old.min(id), old.max(id));
    let (first, second) = (pair(one), pair(other));
    assert!(status.ends_with(&format!("  cut: {first}, {second}\n")), "{status}");

    assert_eq!(local.done(&["heal"]), "all links restored\n");
    assert!(!local.done(&["status"]).contains("cut: "));
    local.wait_until_caught_up(&front, old);

    let isolated = local.done(&["isolate", "leader"]);
    let old = isolated.split_whitespace().nth(1).and_then(|id| id.parse().ok()).expect("node N and its peers ..");
    let [one, other] = others(old);
    front.ctl_of(&[one, other]).run(&["set", "k", "2"]).done();
    front.wait_until_deposed(old);
    // A cut outlasts restarts of the nodes.
    for id in [old, one] {
        local.done(&["kill", &id.to_string()]);
        local.done(&["restart", &id.to_string()]);
    }
    local.done(&["pause", &other.to_string()]);
    local.done(&["resume", &other.to_string()]);
    assert_eq!(front.ctl_of(&[one, other]).run(&["get", "k"]).done()["value"], json!("2"));
    front.wait_until_deposed(old);
    local.done(&["heal"]);
    local.wait_until_caught_up(&front, old);
}

#[test]
fn a_link_can_be_cut_one_way() {
    let local = Local::new("one-way");
    let front = local.up();
    let (leader, [follower, other]) = front.leader_and_followers();
    let local_read = |id| front.ctl_of(&[id]).with("--read", "local").run(&["get", "k"]).json()["value"].clone();

    // The follower receives nothing, also from the next leader.
    local.done(&["cut", &format!("{leader}>{follower}")]);
    assert!(local.done(&["status"]).ends_with(&format!("  cut: {leader}>{follower}\n")));
    local.done(&["cut", &format!("{other}>{follower}")]);
    front.ctl_of(&[leader, other]).run(&["set", "k", "new"]).done();
    assert_ne!(local_read(follower), json!("new"));
    local.done(&["heal"]);
    local.wait_until_caught_up(&front, follower);

    // In the other direction: the follower receives the entries, and its responses are lost.
    let (leader, [follower, other]) = front.leader_and_followers();
    local.done(&["cut", &format!("{follower}>{leader}")]);
    let arrives = |number: u32| {
        front.ctl_of(&[leader, other]).run(&["set", "k", &number.to_string()]).done();
        local_read(follower).as_str().is_some_and(|value| value.parse::<u32>().is_ok())
    };
    let mut numbers = 0..;
    eventually(|| numbers.next().is_some_and(arrives));
    local.done(&["pause", &other.to_string()]);
    let write = front.ctl_of(&[leader]).with("--timeout", "1s").run(&["set", "k", "unconfirmed"]);
    assert_eq!(write.code, 4, "a response of the follower arrived: {write:?}");
    local.done(&["resume", &other.to_string()]);
    local.done(&["heal"]);
    local.wait_until_caught_up(&front, follower);
}

#[test]
fn invalid_cuts_are_rejected() {
    let local = Local::new("no-cut");
    for words in [&["cut", "1-2"][..], &["isolate", "leader"], &["isolate", "1"], &["heal"]] {
        let error = local.rejected(words);
        assert!(error.contains("is not running") && error.contains("cluster up"), "{error}");
    }
    let _front = local.up();
    for words in [["cut", "1-4"], ["cut", "4>1"], ["isolate", "4"]] {
        assert!(local.rejected(&words).contains("unknown node 4; the nodes are 1, 2, 3"));
    }
    for (word, why) in [("1-1", "no link to itself"), ("1+2", "expected two node IDs"), ("1", "expected two node IDs")]
    {
        let output = local.xtask(&["cut", word]);
        assert_eq!(output.status.code(), Some(2), "{output:?}");
        assert!(String::from_utf8_lossy(&output.stderr).contains(why), "{output:?}");
    }
    assert!(!local.done(&["status"]).contains("cut: "), "invalid commands cut nothing");
    assert_eq!(local.done(&["heal"]), "all links restored\n");
}

#[test]
fn a_cluster_with_tls_keeps_it_and_says_how_to_connect() {
    let local = Local::new("tls");
    let first = local.done(&["--tls", "--detach"]);
    local.done(&["down"]);
    let front = local.up();
    let flags = first.lines().find_map(|line| line.strip_prefix("  for raftctl and curl: ")).unwrap();
    let ctl = format!(" {flags}")
        .split(" --")
        .filter_map(|flag| flag.split_once(' '))
        .fold(front.ctl(), |ctl, (flag, file)| {
            ctl.with(&format!("--{flag}"), workspace_root().join(file).to_str().unwrap())
        });
    ctl.run(&["set", "color", "green"]).done();
    assert!(local.rejected(&["drop", "heartbeat", "1>2"]).contains("TLS hides single messages"));
}
