//! The requests of all clients, and their replies.

use std::fmt;
use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::Instant;

use raftd_hosts::Host;

/// No value is written twice, so each names its write.
pub(super) type Value = u64;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Protocol {
    Native,
    EtcdGrpc,
    EtcdJson,
    Http,
    Redis,
}

impl Protocol {
    pub(super) const ALL: [Self; 5] = [Self::Native, Self::EtcdGrpc, Self::EtcdJson, Self::Http, Self::Redis];
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Request {
    Read,
    LocalRead,
    Write(Value),
    Swap { expected: Value, new: Value },
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Reply {
    Found(Option<Value>),
    Written,
    Swapped,
    NotSwapped,
}

/// Why a request has no reply.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Failure {
    /// It was not sent, or the server has promised that it has no effect.
    NotApplied(String),
    /// It may take effect at any later time, or never.
    Unknown(String),
}

pub(super) type Outcome = Result<Reply, Failure>;

/// One request of one client.
#[derive(Clone, Debug)]
pub(super) struct Call {
    pub(super) client: u32,
    pub(super) protocol: Protocol,
    pub(super) node: Host,
    pub(super) key: String,
    pub(super) request: Request,
    pub(super) outcome: Outcome,
    pub(super) began_us: i64,
    pub(super) ended_us: i64,
}

impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { client, protocol, node, key, request, outcome, began_us, ended_us } = self;
        write!(f, "{began_us}..{ended_us} µs: client {client}, {protocol:?} at n{node}: ")?;
        write!(f, "{key} {request:?} → {outcome:?}")
    }
}

/// The calls of all clients. Each goes to a file at once, so that any failure of the test leaves them.
pub(super) struct History {
    began: Instant,
    next_client: AtomicU32,
    next_value: AtomicU64,
    calls: Mutex<Vec<Call>>,
    file: Mutex<File>,
}

impl History {
    pub(super) fn create(path: &Path) -> Self {
        let file = Mutex::new(File::create(path).unwrap());
        Self {
            began: Instant::now(),
            next_client: AtomicU32::new(0),
            next_value: AtomicU64::new(1),
            calls: Mutex::default(),
            file,
        }
    }

    pub(super) fn now_us(&self) -> i64 {
        self.began.elapsed().as_micros().try_into().unwrap()
    }

    pub(super) fn new_client(&self) -> u32 {
        self.next_client.fetch_add(1, Ordering::Relaxed)
    }

    pub(super) fn new_value(&self) -> Value {
        self.next_value.fetch_add(1, Ordering::Relaxed)
    }

    pub(super) fn add(&self, call: Call) {
        self.write_line(&call);
        self.calls.lock().unwrap().push(call);
    }

    /// Records in the file what has happened to the cluster.
    pub(super) fn note(&self, event: &str) {
        self.write_line(format_args!("{} µs: --- {event}", self.now_us()));
    }

    pub(super) fn count(&self, is_counted: impl Fn(&Call) -> bool) -> usize {
        self.calls.lock().unwrap().iter().filter(|call| is_counted(call)).count()
    }

    /// Removes the calls so far, and returns them.
    pub(super) fn take(&self) -> Vec<Call> {
        std::mem::take(&mut self.calls.lock().unwrap())
    }

    fn write_line(&self, line: impl fmt::Display) {
        self.file.lock().unwrap().write_all(format!("{line}\n").as_bytes()).unwrap();
    }
}
