//! Plays the first part of the tutorial on a local cluster. Leaders and terms are random, so they may differ from the page.

use std::io::{BufRead, BufReader, Lines, PipeWriter, Write};
use std::process::{ChildStdout, Command, Stdio};

use raftd_local::Process;
use raftd_local::cargo::workspace_root;
use raftd_tests::Ctl;
use raftd_tests::patience::until;
use raftd_tests::programs::programs;
use raftd_tests::sessions::{Step, sessions, without_varying};

use crate::local_cluster::{Local, servers};

/// The page has the default at first. With that, a busy machine would cause further elections.
const FIRST_ELECTION_TIMEOUT: &str = "2s..4s";

/// A running cluster, and the session of its REPL.
struct Stage<'l> {
    local: &'l Local,
    endpoints: String,
    leader: u64,
    /// The node that the page calls n1.
    first_leader: u64,

    _session: Process,
    input: PipeWriter,
    output: Lines<BufReader<ChildStdout>>,
}

impl<'l> Stage<'l> {
    fn start(local: &'l Local, election_timeout: &str) -> Self {
        let mut up = local.command(&["up", "--detach", "--programs"]);
        up.arg(programs().raftd.parent().unwrap()).env("RAFTD_ELECTION_TIMEOUT", election_timeout);
        let started = up.output().unwrap();
        assert!(started.status.success(), "{started:?}");

        let servers = servers(&String::from_utf8_lossy(&started.stdout));
        let endpoints = servers.into_iter().map(|server| server.address).collect::<Vec<_>>().join(",");

        // By the time a reader has typed, the cluster has appended its own entries.
        let has_own_entries = |status: &serde_json::Value| {
            status["leader"].is_u64() && (0..3).all(|node| status["nodes"][node]["commit_index"].as_u64() >= Some(3))
        };
        let status = until(|| Ctl::new(&endpoints).run(&["status"]).json(), has_own_entries);
        let leader = status["leader"].as_u64().unwrap();

        let mut raftctl = shell("exec raftctl --keep-going --timeout 10s", &endpoints);
        let (commands, input) = std::io::pipe().unwrap();
        let mut session = Process::start(raftctl.stdin(commands).stdout(Stdio::piped())).unwrap();
        let output = BufReader::new(session.take_stdout().unwrap()).lines();

        Self { local, endpoints, leader, first_leader: leader, _session: session, input, output }
    }

    fn play(&mut self, Step { command, shown }: &Step) {
        let command = command.replace("n1", &format!("n{}", self.first_leader));
        let (notices, shown): (Vec<&str>, Vec<&str>) =
            shown.iter().map(String::as_str).partition(|line| line.starts_with("-- "));
        let shown = shown.join("\n");

        match command.split(' ').collect::<Vec<_>>().as_slice() {
            // Followers learn of a commit a little later.
            ["raftctl", "log", ..] => _ = until(|| columns(&self.run(&command)), |real| *real == columns(&shown)),
            ["raftctl", words @ ..] if ["kill", "restart", "isolate", "heal"].contains(&words[0]) => {
                assert_eq!(without_numbers(self.local.prompt(&words.join(" ")).trim_end()), without_numbers(&shown));
            }
            ["raftctl", words @ ..] => {
                writeln!(self.input, "{}", words.join(" ")).unwrap();
                let answer = self.output.next().unwrap().unwrap();
                assert_eq!(without_last_node(&answer), without_last_node(&shown), "{command}");
            }
            ["target/debug/raftd", words @ ..] => {
                let folder = self.local.file("");
                let words = words.join(" ").replace("target/cluster/default/", folder.to_str().unwrap());
                assert_eq!(lasting_fields(&self.run(&format!("raftd {words}"))), lasting_fields(&shown));
            }
            _ => panic!("the tutorial cannot play `{command}`"),
        }

        if !notices.is_empty() {
            self.wait_for_new_leader();
        }
    }

    fn run(&self, command: &str) -> String {
        String::from_utf8(shell(command, &self.endpoints).output().unwrap().stdout).unwrap()
    }

    fn wait_for_new_leader(&mut self) {
        let leader = || Ctl::new(&self.endpoints).run(&["status"]).json()["leader"].as_u64();
        self.leader = until(leader, |leader| leader.is_some_and(|leader| leader != self.leader)).unwrap();
    }
}

/// A shell that knows the programs and the cluster, with its errors on standard output.
fn shell(command: &str, endpoints: &str) -> Command {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", &format!("exec 2>&1; {command}")]);
    shell.env("PATH", programs().raftd.parent().unwrap()).env("RAFTCTL_ENDPOINTS", endpoints);
    shell
}

fn without_numbers(text: &str) -> String {
    text.replace(|letter: char| letter.is_ascii_digit(), "")
}

/// An error names the node that was asked last.
fn without_last_node(answer: &str) -> &str {
    answer.split(" (last: ").next().unwrap()
}

fn lasting_fields(text: &str) -> Vec<String> {
    let without_term = |line| without_varying(line).split(' ').filter(|field| !field.starts_with("term=")).collect();
    text.lines().map(without_term).collect()
}

/// The columns of `log` in any order and without numbers, and then the lines below them.
fn columns(log: &str) -> Vec<Vec<String>> {
    let is_below = |line: &&str| line.starts_with(['?', 'n']);
    let (below, table): (Vec<&str>, Vec<&str>) = log.lines().partition(is_below);

    let headings = table.get(2).copied().unwrap_or_default();
    let mut columns = Vec::new();
    for (start, _) in headings.match_indices("term") {
        let end = headings[start + 1..].find("term").map_or(usize::MAX, |offset| start + 1 + offset);
        let cells = table.iter().map(|line| line.get(start..end.min(line.len())).unwrap_or_default());
        let cells: Vec<String> = cells.map(lasting_cell).collect();

        // A leader that is cut off may have stepped down or not, so its role is left out.
        let is_cut_off = cells.iter().any(|cell| cell.starts_with('?'));
        columns.push(cells[usize::from(is_cut_off)..].to_vec());
    }

    columns.sort();
    columns.push(below.into_iter().map(without_numbers).collect());
    columns
}

fn lasting_cell(cell: &str) -> String {
    // The two entries of the first leader come in either order.
    let cell = without_numbers(cell).replace("quota", "configuration");
    cell.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn the_first_part_shows_the_real_output() {
    let page = std::fs::read_to_string(workspace_root().join("docs/guide/tutorial.md")).unwrap();
    let steps: Vec<Step> = sessions(&page).into_iter().flatten().collect();
    assert!(steps.iter().any(|step| step.command == "raftctl heal"), "the sessions are read to their end");

    let local = Local::new("tutorial");
    let mut stage = Stage::start(&local, FIRST_ELECTION_TIMEOUT);
    for step in &steps {
        let setting = step.command.strip_suffix(" cargo xtask cluster");
        if let Some(timeout) = setting.and_then(|setting| setting.strip_prefix("RAFTD_ELECTION_TIMEOUT=")) {
            local.done(&["down"]);
            stage = Stage::start(&local, timeout);
        } else {
            stage.play(step);
        }
    }
}
