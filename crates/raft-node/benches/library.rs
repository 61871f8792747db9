//! What the layers of the library cost: `cargo bench -p raft-node --bench library [-- typed|restart|pause]`.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a benchmark that fails may panic")]

#[path = "library/large_app.rs"]
mod large_app;
#[path = "../examples/redb_http/store.rs"]
mod store;

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Command as Process, Stdio};
use std::time::{Duration, Instant};

use bytes::Bytes;
use raft_node::network::Network;
use raft_node::service::NoClients;
use raft_node::{
    App, ClusterTime, Committed, Durable, Handle, LogIndex, Node, NodeConfig, RestoreError, Small, SmallMachine,
    StateMachine, Typed,
};
use redb::Database;
use serde::{Deserialize, Serialize};
use tempfile::TempDir;
use tokio::task::JoinSet;

const TIMEOUT: Duration = Duration::from_secs(600);
const ROUNDS: u64 = 7;
const KEYS: u64 = 10_000;
const RUN_MS: u64 = 2_000;
/// Both databases of the restart get this much, so that their logs are alike. The small one overwrites its values.
const WRITTEN_BYTES: u64 = 1 << 30;
const VALUE_BYTES: u64 = 16_000;

#[derive(Default, Serialize, Deserialize)]
struct Map(BTreeMap<String, String>);

#[derive(Serialize, Deserialize)]
enum Command {
    Set { key: String, value: String },
}

impl Command {
    fn numbered(number: u64) -> Self {
        Self::Set { key: format!("key-{:012}", number % KEYS), value: "v".repeat(128) }
    }
}

impl App for Map {
    type Command = Command;
    type Reply = bool;

    fn apply(&mut self, Command::Set { key, value }: Command, _: Committed) -> bool {
        self.0.insert(key, value).is_some()
    }
}

/// The same store as one would write it by hand: in postcard, without sessions and hashes.
impl SmallMachine for Map {
    fn apply(&mut self, _: LogIndex, _: ClusterTime, command: &Bytes) -> Bytes {
        let Command::Set { key, value } = postcard::from_bytes(command).unwrap();
        Bytes::from_static(if self.0.insert(key, value).is_some() { &[1] } else { &[0] })
    }

    fn revision(&self) -> u64 {
        0
    }

    fn encode(&self) -> Bytes {
        postcard::to_vec(self).unwrap().into()
    }

    fn decode(state: &[u8]) -> Result<Self, RestoreError> {
        postcard::from_bytes(state).map_err(RestoreError::unreadable)
    }
}

/// All of a quantity under `cargo bench`, and a hundredth under `cargo test`, which only checks that the benchmark works.
fn share(all: u64) -> u64 {
    if std::env::args().any(|argument| argument == "--bench") { all } else { all.div_ceil(100) }
}

/// On the disk of the build: the system's temporary directory may be in memory.
fn directory() -> TempDir {
    TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).unwrap()
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// Returns the commands per second that `callers` get from the leader of three nodes.
async fn rate<M: StateMachine, F: Future<Output = bool> + Send + 'static>(
    new_machine: fn() -> M,
    callers: u64,
    send: fn(Handle<M>, Command) -> F,
) -> f64 {
    let (directory, sockets) = (directory(), [(); 3].map(|()| TcpListener::bind("127.0.0.1:0").unwrap()));
    let addresses = sockets.each_ref().map(|socket| socket.local_addr().unwrap());
    let config = |id| NodeConfig::member(id, &addresses, directory.path().join(id.to_string())).unwrap();
    let nodes: Vec<_> = (1..)
        .zip(sockets)
        .map(|(id, socket)| Node::start_behind(Network::bound(socket), config(id), new_machine(), NoClients).unwrap())
        .collect();
    let leader = nodes[nodes[0].handle().wait_for_leader().await.unwrap().as_u64() as usize - 1].handle();

    let run = Duration::from_millis(share(RUN_MS));
    let began = Instant::now();
    let caller = |first: u64| {
        let leader = leader.clone();
        async move {
            let mut done = 0;
            while began.elapsed() < run {
                done += u64::from(send(leader.clone(), Command::numbered(first + done * callers)).await);
            }
            done
        }
    };
    let done: u64 = (0..callers).map(caller).collect::<JoinSet<_>>().join_all().await.iter().sum();
    let rate = done as f64 / began.elapsed().as_secs_f64();
    for node in nodes {
        node.shutdown().await.unwrap();
    }
    rate
}

async fn compare_typed_with_raw() {
    let send_raw = |handle: Handle<Small<Map>>, command| async move {
        handle.propose(postcard::to_vec::<Command>(&command).unwrap().into(), TIMEOUT).await.is_ok()
    };
    let send_typed = |handle: Handle<Typed<Map>>, command| async move { handle.call(command, TIMEOUT).await.is_ok() };
    for callers in [1_024, 64, 1] {
        let (mut raw, mut typed) = (Vec::new(), Vec::new());
        for _ in 0..share(ROUNDS) {
            raw.push(rate(Small::default, callers, send_raw).await);
            typed.push(rate(Typed::default, callers, send_typed).await);
        }
        let ratio = median(typed.iter().zip(&raw).map(|(typed, raw)| typed / raw).collect());
        println!("{callers} in flight: raw {:.0}/s, typed {:.0}/s, ratio {ratio:.2}", median(raw), median(typed));
    }
}

/// A process of its own: starts a node with redb, reports when it has served a read, writes, reports again, and waits to be killed.
async fn run_node(directory: &Path, state_bytes: u64, written_bytes: u64) {
    let began = Instant::now();
    let database = Database::create(directory.join("state.redb")).unwrap();
    let machine = Durable::new(store::Store::new(database).unwrap());
    let node = Node::start(NodeConfig::alone(directory.join("raft")), machine).unwrap();
    node.handle().view(TIMEOUT).await.unwrap();
    println!("{}", began.elapsed().as_secs_f64());

    let mut writes = JoinSet::new();
    for number in 0..written_bytes / VALUE_BYTES {
        let command = store::Command::Set(
            (number % (state_bytes / VALUE_BYTES)).to_string(),
            vec![7; VALUE_BYTES as usize].into(),
        );
        let (handle, command) = (node.handle(), postcard::to_vec(&command).unwrap());
        writes.spawn(async move { handle.propose(command.into(), TIMEOUT).await.unwrap() });
        if writes.len() == 64 {
            writes.join_next().await.unwrap().unwrap();
        }
    }
    writes.join_all().await;
    println!("written");
    std::future::pending().await
}

/// Runs a node until it has written, and kills it. Returns the seconds from its start to its first read.
fn start_and_kill(directory: &TempDir, state_bytes: u64, written_bytes: u64) -> f64 {
    let mut node = Process::new(std::env::current_exe().unwrap());
    node.arg("node").arg(directory.path()).args([state_bytes, written_bytes].map(|bytes| bytes.to_string()));
    let mut node = node.stdout(Stdio::piped()).spawn().unwrap();
    let lines: Vec<String> = BufReader::new(node.stdout.take().unwrap()).lines().take(2).map(Result::unwrap).collect();
    node.kill().unwrap();
    node.wait().unwrap();
    lines[0].parse().unwrap()
}

fn compare_restarts() {
    let databases = [10 << 20, 1 << 30].map(|state_bytes| (directory(), share(state_bytes)));
    let mut seconds = [Vec::new(), Vec::new()];
    for (directory, state_bytes) in &databases {
        start_and_kill(directory, *state_bytes, share(WRITTEN_BYTES));
    }

    // The rounds kill it at different distances from a checkpoint.
    for _ in 0..share(ROUNDS) {
        for ((directory, state_bytes), seconds) in databases.iter().zip(&mut seconds) {
            seconds.push(start_and_kill(directory, *state_bytes, share(9 << 20)));
        }
    }

    let ratio = median(seconds[1].iter().zip(&seconds[0]).map(|(large, small)| large / small).collect());
    let sizes = databases.map(|(directory, _)| directory.path().join("state.redb").metadata().unwrap().len() >> 20);
    let [small, large] = seconds.map(median);
    println!(
        "from a start after kill -9 to a read: 10 MiB {small:.2} s, 1 GiB {large:.2} s, ratio {ratio:.2}; files {sizes:?} MiB"
    );
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).filter(|argument| argument != "--bench").collect();
    if let [_, directory, state_bytes, written_bytes] = &arguments[..] {
        return run_node(Path::new(directory), state_bytes.parse().unwrap(), written_bytes.parse().unwrap()).await;
    }

    let is_wanted = |part: &str| arguments.is_empty() || arguments[0] == part;
    if is_wanted("typed") {
        compare_typed_with_raw().await;
    }
    if is_wanted("pause") {
        large_app::measure().await;
    }
    if is_wanted("restart") {
        compare_restarts();
    }
}
