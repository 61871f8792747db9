//! A user's program keeps its data and its cluster when it is built with a later `raft-node`.
//!
//! `cargo xtask upgrade` builds this with a release and with this tree, and runs `library check PROGRAM_OF_THE_RELEASE`. So it may
//! use only the public items and the dependencies that `raft-node` had in 0.1.4.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]

mod program;
mod shapes;

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use crate::program::{First, Second};

/// How many generated programs write their data with the release.
const PROGRAMS: u64 = 52;

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    let this = std::env::current_exe().unwrap();

    match Vec::from_iter(arguments.iter().map(String::as_str))[..] {
        ["check-data", old] => check_data(Path::new(old), &this),
        ["check", old] => {
            check_data(Path::new(old), &this);
            upgrades_and_rolls_back(Path::new(old), &this);
            println!("library: a mixed cluster upgrades and rolls back");
        }
        ["first", id, directory, ref addresses @ ..] => {
            program::run::<First>(id.parse().unwrap(), directory, addresses).await
        }
        ["held" | "second", id, directory, ref addresses @ ..] => {
            program::run::<Second>(id.parse().unwrap(), directory, addresses).await;
        }
        _ => panic!("usage: library check|check-data PROGRAM_OF_A_RELEASE"),
    }
}

fn check_data(old: &Path, new: &Path) {
    let refusals = (0..PROGRAMS).filter(|seed| !data_opens(old, new, *seed)).count();
    println!(
        "library: the data of {PROGRAMS} generated programs opens; the release had refused something of {refusals}"
    );
}

/// Returns whether the release has done all that it was asked. 0.1.5 refuses some sound commands and snapshots.
fn data_opens(old: &Path, new: &Path, seed: u64) -> bool {
    let mut cluster = Cluster::start(1, old);
    cluster.expect(0, &format!("generate {seed}"), "ok");
    let answers = ["backup", &format!("put {seed}")].map(|request| cluster.ask(0, request));

    cluster.restart(0, new, "first");
    cluster.expect(0, "intact", &format!("[{seed}]"));

    // A text that is made from a `HashMap` needs a line in the program, which the release does not know.
    let needs_line = format!("{:?}", shapes::values(seed)).contains("Json");
    for request in [&format!("put {seed}"), "backup"] {
        let answer = cluster.ask(0, request);
        assert!(answer == "ok" || (needs_line && answer.contains(r#"= &["json"];"#)), "{request}: {answer}");
    }

    answers == ["ok", "ok"]
}

/// First the library alone changes, and then the program with it. Each node starts from a snapshot and a log of the one before.
fn upgrades_and_rolls_back(old: &Path, new: &Path) {
    // Both releases must be able to run these.
    let is_plain =
        |seed: &u64| ["Json", "Set"].iter().all(|kind| !format!("{:?}", shapes::values(*seed)).contains(kind));
    let mut seeds = (0..).filter(is_plain);
    let mut written = Vec::new();

    let mut cluster = Cluster::start(3, old);
    for (program, version) in [(new, "first"), (old, "first"), (new, "held"), (old, "first"), (new, "second")] {
        for restarted in 0..3 {
            cluster.expect(restarted, "backup", "ok");
            for (node, seed) in (0..3).zip(&mut seeds) {
                cluster.expect(node, &format!("put {seed}"), "ok");
                written.push(seed);
            }

            cluster.restart(restarted, program, version);
            (0..3).for_each(|node| cluster.expect(node, "intact", &format!("{written:?}")));
        }
    }
    cluster.expect(0, &format!("put-at-new-level {}", seeds.next().unwrap()), "ok");
}

/// Its processes end when it is dropped, since that closes their input.
struct Cluster {
    processes: Vec<Child>,
    addresses: Vec<String>,
    folder: tempfile::TempDir,
}

impl Cluster {
    fn start(size: usize, program: &Path) -> Self {
        // An outgoing connection, which comes from 127.0.0.1, cannot take such a port while its node restarts.
        let sockets = Vec::from_iter((0..size).map(|_| TcpListener::bind("127.0.0.77:0").unwrap()));
        let addresses = sockets.into_iter().map(|socket| socket.local_addr().unwrap().to_string()).collect();

        let mut cluster = Self { processes: Vec::new(), addresses, folder: tempfile::tempdir().unwrap() };
        cluster.processes = (0..size).map(|node| cluster.spawn(node, program, "first")).collect();
        cluster
    }

    fn spawn(&self, node: usize, program: &Path, version: &str) -> Child {
        let id = (node + 1).to_string();

        let mut command = Command::new(program);
        command.args([version, &id]).arg(self.folder.path().join(&id)).args(&self.addresses);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap()
    }

    fn restart(&mut self, node: usize, program: &Path, version: &str) {
        self.processes[node].kill().unwrap();
        self.processes[node].wait().unwrap();
        self.processes[node] = self.spawn(node, program, version);
    }

    fn ask(&mut self, node: usize, request: &str) -> String {
        let process = &mut self.processes[node];
        writeln!(process.stdin.as_mut().unwrap(), "{request}").unwrap();

        let mut answers = BufReader::new(process.stdout.as_mut().unwrap()).lines();
        answers.next().expect("the node runs").unwrap()
    }

    #[track_caller]
    fn expect(&mut self, node: usize, request: &str, answer: &str) {
        assert_eq!(self.ask(node, request), answer, "`{request}` at node {}", node + 1);
    }
}
