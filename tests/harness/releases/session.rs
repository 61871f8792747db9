//! A folder of data directories, and the programs of one release that work on it.

use std::collections::BTreeSet;
use std::io::{BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};

use bytes::{BufMut as _, BytesMut};
use kv_store::api::{Request, RequestBody, Response};
use kv_store::{ClientId, Command as StoreCommand, Principal, SessionHeader, Stamp};
use raft_net::{Frame, FrameKind, Hello, MAGIC, PROTOCOL_VERSIONS, Role, Welcome};
use rustix::process::Signal;

use super::redis_commands;
use super::transcript::Output;
use crate::patience::{PATIENCE, until};
use crate::programs::{Programs, xtask};
use crate::{Cluster, Started, http};

/// The nodes that a session can have. Their addresses differ from session to session, so they get each other's by `--dial`.
const NODES: std::ops::RangeInclusive<u64> = 1..=4;
/// An ID without a node: its address refuses connections.
const NOBODY: u64 = 9;
/// The exit status of `raftctl` for `timeout`.
const TIMEOUT: i32 = 4;

/// The commands of [`run_shell`]. A server whose defaults follow from its memory gets the amount that stands for the fixed defaults of
/// earlier releases, so that its answers do not depend on the machine.
const DEFINITIONS: &str = r#"
raftd() { if "$SERVER" --help | grep -q -e --memory; then RAFTD_MEMORY=10368MiB "$SERVER" "$@"; else "$SERVER" "$@"; fi; }
raftctl() { "$CLIENT" "$@"; }
as() { NAME=$1; shift; RAFTCTL_USER=$NAME RAFTCTL_PASSWORD=of-$NAME "$CLIENT" "$@"; }
with() { NODES=$RAFTCTL_ENDPOINTS; . "./$1/env"; shift; RAFTCTL_ENDPOINTS=$NODES "$CLIENT" "$@"; }
xtask() { "$XTASK" "$@"; }
shape() { sed -E 's/:-?[0-9][0-9.]*/:0/g; s/:"[0-9a-f.:]*"/:""/g; s/"(reason|role)":"[^"]*"/"\1":""/g; s/=[^ ]+/=x/g'; }
shaped() { ANSWER=$("$@"); STATUS=$?; printf '%s\n' "$ANSWER" | shape; return $STATUS; }
settings() { sed -n 's/ = /=/; s/  #.*//p'; }
"#;

/// Runs commands with the programs of one release, in a folder of its own.
///
/// A command is one of a shell, which also knows `raftd`, `raftctl` and `xtask`, or one of these:
///
/// | command | does |
/// |---|---|
/// | `.. \| shape`, `shaped ..` | keeps the names and types of the fields in an answer, and removes the values, which differ from run to run |
/// | `.. \| settings` | prints the settings in the output of `raftd --check-config` as `name=value` |
/// | `as USER ..` | runs `raftctl` as a user whose password is `of-USER` |
/// | `with FOLDER ..` | runs `raftctl` with the certificate in a client's folder of `raftd init` |
/// | `start ID .. [FLAG ..]` | starts nodes on the directories `nID`, with `--dial` for their present addresses unless it is given; `@ID` is the address of a node, and a path must begin with `./` |
/// | `stop [ID ..]` | stops these nodes, or all, with SIGTERM; the exit status is the highest of theirs |
/// | `certificates` | writes the files of [`raftd_local::certificates::create`] |
/// | `settle` | waits until all nodes have the same state |
/// | `http PATH [BODY]` | prints the status and the JSON of node 1's response to a GET, or with a body to a POST |
/// | `metrics` | prints each metric of node 1 with its type |
/// | `redis COMMAND [; COMMAND ..]` | prints the replies of node 1 to a Redis client |
/// | `send HEX` | sends these bytes as a client, from the first one of its connection, and prints the body of the response |
#[derive(Debug)]
pub struct Session {
    programs: Programs,
    cluster: Cluster,
}

impl Session {
    /// A session in an empty folder.
    pub fn new(programs: &Programs) -> Self {
        Self { programs: programs.clone(), cluster: Cluster::new(0, &[]) }
    }

    /// A session in a copy of the folder `data`.
    ///
    /// # Panics
    /// If it cannot be copied.
    pub fn of_copy(programs: &Programs, data: &Path) -> Self {
        let session = Self::new(programs);
        copy(data, session.folder());
        session
    }

    /// The folder.
    pub fn folder(&self) -> &Path {
        self.cluster.folder()
    }

    /// The nodes that run in the folder.
    pub fn cluster(&mut self) -> &mut Cluster {
        &mut self.cluster
    }

    /// Runs a command that must succeed, and returns what it printed.
    ///
    /// # Panics
    /// If it fails.
    pub fn run(&mut self, command: &str) -> Vec<String> {
        let output = self.output_of(command);
        assert_eq!(output.status, 0, "{command}: {output:?}");
        output.lines
    }

    /// Runs a command.
    ///
    /// # Panics
    /// If a server neither starts nor ends.
    pub fn output_of(&mut self, command: &str) -> Output {
        let (first, rest) = command.split_once(' ').unwrap_or((command, ""));
        match first {
            "start" => Output { status: self.start(rest), lines: Vec::new() },
            "stop" => Output { status: self.stop(rest), lines: Vec::new() },
            "certificates" => {
                raftd_local::certificates::create(self.folder()).expect("the folder is writable");
                Output::default()
            }
            "settle" => {
                self.cluster.common_hash();
                Output::default()
            }
            "http" => Output { status: 0, lines: http_response(&self.cluster.address(1), rest) },
            "metrics" => Output { status: 0, lines: metric_types(&self.cluster.address(1)) },
            "redis" => Output { status: 0, lines: redis_commands::replies(&self.cluster.address(1), rest) },
            "send" => {
                let response = response_to(&self.cluster.address(1), &from_hex(rest));
                let body = postcard::to_vec(&response.body).expect("memory can be written");
                Output { status: 0, lines: vec![format!("body={}", to_hex(&body))] }
            }
            _ => {
                let endpoints = self.cluster.endpoints().join(",");
                let command = format!("NOBODY={}; {command}", self.cluster.address(NOBODY));
                let run = || run_shell(&self.programs, &endpoints, self.folder(), &command);
                // On a busy machine the election of the next leader may time out. Retrying is safe.
                until(run, |output| output.status != TIMEOUT || !rest.starts_with("leader transfer"))
            }
        }
    }

    /// The bytes with which a client adds 1 to `key`, from the first one of its connection. Its session is opened now.
    ///
    /// # Panics
    /// If node 1 is not running.
    pub fn increment_by_hand(&self, client: u64, sequence: u64, key: &str) -> String {
        let welcome =
            frames_after(&self.cluster.address(1), &hello()).next().expect("the server completes the handshake");
        let welcome: Welcome = postcard::from_bytes(&welcome.header).expect("the first frame is a Welcome");
        let now = Stamp(welcome.cluster_time_ns);
        let session = SessionHeader {
            client: ClientId(client),
            birth: now,
            sequence,
            lowest_unanswered: 1,
            // An hour: the bytes are sent again long after they were recorded, but cluster time stops in between.
            deadline: Stamp(now.0 + 3_600_000_000_000),
        };
        let command = StoreCommand::Increment { key: key.to_owned().into(), by: 1 };
        let request = Request { id: sequence, timeout_ms: 10_000, body: RequestBody::Write };
        let frame = Frame::new(FrameKind::Request, &request, session.seal(&Principal::nobody(), &command));
        to_hex(&[hello(), encoded(&frame)].concat())
    }

    fn start(&mut self, words: &str) -> i32 {
        let words =
            NODES.fold(words.to_owned(), |words, id| words.replace(&format!("@{id}"), &self.cluster.address(id)));
        let in_folder = |word: &str| word.strip_prefix("./").map(|path| self.folder().join(path).display().to_string());
        let words: Vec<String> = words.split(' ').map(|word| in_folder(word).unwrap_or(word.to_owned())).collect();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let flags = words.iter().position(|word| word.starts_with('-')).unwrap_or(words.len());
        let (ids, flags) = words.split_at(flags);
        ids.iter().map(|id| self.start_node(parse_id(id), flags)).max().unwrap_or_default()
    }

    fn start_node(&mut self, id: u64, flags: &[&str]) -> i32 {
        if !self.cluster.ids().contains(&id) {
            self.cluster.add_node(id, &[]);
        }
        let peers: Vec<String> = NODES.filter(|peer| *peer != id).map(|peer| self.cluster.member(peer)).collect();
        let (address, peers) = (self.cluster.address(id), peers.join(","));
        let dial = if flags.contains(&"--dial") { &[][..] } else { &["--dial", &peers] };
        let node = self.cluster.node(id);
        node.set_program(&self.programs.raftd);
        node.set_flags(&[&["--listen", &address], dial, flags].concat());
        match node.try_start() {
            Started::Ready => 0,
            Started::Ended(status) => status.code().unwrap_or(-1),
        }
    }

    fn stop(&mut self, ids: &str) -> i32 {
        let ids: Vec<u64> = ids.split_whitespace().map(parse_id).collect();
        let mut running = self.cluster.ids();
        running.retain(|id| (ids.is_empty() || ids.contains(id)) && self.cluster.node(*id).is_running());
        running.iter().for_each(|id| self.cluster.node(*id).signal(Signal::TERM));
        let mut highest = 0;
        for id in running {
            highest = highest.max(self.cluster.node(id).wait().code().unwrap_or(-1));
            self.cluster.forget(id);
        }
        highest
    }
}

fn parse_id(word: &str) -> u64 {
    word.parse().expect("nodes are named by their IDs")
}

/// Runs `command` in a shell that has the programs of a release and the addresses of the servers.
///
/// # Panics
/// If there is no shell.
pub fn run_shell(programs: &Programs, endpoints: &str, folder: &Path, command: &str) -> Output {
    let mut shell = Command::new("sh");
    // The benchmark is built when it is called, which needs the user's toolchain.
    if !command.contains("xtask bench ") {
        shell.env_clear().env("PATH", "/usr/bin:/bin");
    }

    let output = shell
        .args(["-c", &format!("{DEFINITIONS}{command}")])
        .current_dir(folder)
        .env("SERVER", &programs.raftd)
        .env("CLIENT", &programs.raftctl)
        .env("XTASK", xtask())
        .envs([("RAFTCTL_ENDPOINTS", endpoints), ("RAFTCTL_OUTPUT", "json"), ("RAFTCTL_TIMEOUT", "20s")])
        .stdin(Stdio::null())
        .output()
        .expect("every system has a shell");
    let lines = String::from_utf8_lossy(&output.stdout).lines().map(str::to_owned).collect();
    Output { status: output.status.code().unwrap_or(-1), lines }
}

/// Copies the files and folders in `from` into the folder `to`.
///
/// # Panics
/// If one cannot be copied.
pub fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap_or_else(|error| panic!("{}: {error}", to.display()));
    for path in super::entries(from) {
        let copied = to.join(path.file_name().expect("a listed file has a name"));
        if path.is_dir() {
            copy(&path, &copied);
        } else {
            std::fs::copy(&path, &copied).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        }
    }
}

fn http_response(address: &str, request: &str) -> Vec<String> {
    let response = match request.split_once(' ') {
        Some((path, body)) => http::post(address, path, &[], body),
        None => http::get(address, request),
    };
    let (status, body) = response.unwrap_or_else(|error| panic!("{request}: {error}"));
    let json = body.lines().filter(|line| line.starts_with('{')).map(str::to_owned);
    [format!("status={status}")].into_iter().chain(json).collect()
}

/// Lines `metric=NAME type=TYPE`, sorted. It waits for the size of the disk, which is measured in the background.
fn metric_types(address: &str) -> Vec<String> {
    let scrape = || http::get(address, "/metrics").unwrap_or_else(|error| panic!("{address}: {error}")).1;
    let text = until(scrape, |text| text.contains("raftd_disk_size_bytes"));
    let types = text.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split_once(' '));
    let lines: BTreeSet<String> = types.map(|(name, kind)| format!("metric={name} type={kind}")).collect();
    lines.into_iter().collect()
}

// --- a client without a library: its bytes are what is recorded ------------------------------------------------------

fn hello() -> Vec<u8> {
    let hello = Hello { versions: PROTOCOL_VERSIONS, cluster: None, role: Role::Client };
    [&MAGIC[..], &encoded(&Frame::new(FrameKind::Hello, &hello, BytesMut::new().freeze()))].concat()
}

fn encoded(frame: &Frame) -> Vec<u8> {
    let mut bytes = BytesMut::new();
    frame.encode(&mut bytes, usize::MAX).expect("the frame is small");
    bytes.to_vec()
}

/// The frames that a server sends to a client that sends these bytes and nothing more.
fn frames_after(address: &str, bytes: &[u8]) -> impl Iterator<Item = Frame> {
    let mut stream = TcpStream::connect(address).unwrap_or_else(|error| panic!("{address}: {error}"));
    stream.set_read_timeout(Some(PATIENCE)).expect("the timeout is not zero");
    stream.write_all(bytes).expect("the server reads");
    let mut received = BufReader::new(stream).bytes();
    let mut unread = BytesMut::new();
    std::iter::from_fn(move || {
        loop {
            if let Some(frame) = Frame::decode(&mut unread, usize::MAX).expect("a server sends frames") {
                return Some(frame);
            }
            unread.put_u8(received.next()?.expect("the server responds"));
        }
    })
}

/// The response to one request, sent with the handshake in front.
fn response_to(address: &str, bytes: &[u8]) -> Response {
    let response = frames_after(address, bytes).find(|frame| frame.kind != FrameKind::Welcome);
    let response = response.expect("the server responds before it closes the connection");
    assert_eq!(response.kind, FrameKind::Response, "{response:?}");
    postcard::from_bytes(&response.header).unwrap_or_else(|error| panic!("{error}: {response:?}"))
}

fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn from_hex(text: &str) -> Vec<u8> {
    let digit = |place: usize| text.get(place..place + 2).and_then(|digits| u8::from_str_radix(digits, 16).ok());
    (0..text.len()).step_by(2).map(|place| digit(place).expect("bytes are written in hex")).collect()
}
