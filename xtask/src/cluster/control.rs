//! The protocol between front and supervisor: one JSON line each way over a Unix socket, with a connection for each request.
//!
//! [`Request::Events`] is the exception: its connection stays open, and the supervisor writes an [`Event`] a line until it ends.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use raftd_local::patience::within;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixListener;

use super::faults::FaultEvent;
use super::folder::Folder;
use super::links::{Link, Selection};
use super::sieve::MessageKind;
use crate::platform::short_path;

/// The socket's name in the cluster's folder.
const SOCKET: &str = "control.sock";
/// The longest line that either side accepts. A report of nine nodes with all links cut and delayed, and all its faults, has about 25 KiB.
const MAX_LINE_BYTES: u64 = 64 * 1024;
/// How long the supervisor waits for a front to send or accept a line.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// A request of a front, or of the live view.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "request")]
pub(crate) enum Request {
    Status,
    Kill {
        id: u64,
    },
    Restart {
        id: u64,
    },
    Pause {
        id: u64,
    },
    Resume {
        id: u64,
    },
    Cut {
        cut: Selection,
    },
    /// End the cuts, delays and pending drops of these links, or of all.
    Heal {
        links: Option<Selection>,
    },
    /// Delay these links, or all.
    Delay {
        ms: u32,
        links: Option<Selection>,
    },
    /// Drop the next message of this kind on this link.
    Drop {
        message: MessageKind,
        link: Link,
    },
    /// Start a new node. It becomes a voter after the response.
    Add,
    /// Remove a node from the configuration, then stop it and delete its data.
    Remove {
        id: u64,
    },
    Down,
    /// Continue without the lifeline, until [`Request::Down`].
    Detach,
    Events,
}

/// The supervisor's response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "reply")]
pub(crate) enum Reply {
    Done { message: String },
    Added { id: u64, message: String },
    Status(Report),
    Failed { message: String },
}

/// The state of the cluster. A detached supervisor may be older than the front, and lack the fields that have a default.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Report {
    /// The client that was built together with the servers.
    pub(crate) raftctl: PathBuf,
    /// Their folder, if the cluster uses TLS.
    pub(crate) certificates: Option<PathBuf>,
    pub(crate) nodes: Vec<NodeReport>,
    /// The links that are cut.
    pub(crate) cut: BTreeSet<Link>,
    /// The links that are delayed, each with its milliseconds.
    #[serde(default)]
    pub(crate) delayed: Vec<(Link, u32)>,
    /// The links that will drop their next message of some kind.
    #[serde(default)]
    pub(crate) dropping: Vec<(Link, MessageKind)>,
    /// The latest faults, oldest first.
    #[serde(default)]
    pub(crate) faults: Vec<FaultEvent>,
    #[serde(default)]
    pub(crate) controls: Option<Controls>,
}

/// What the live view needs to reach the controls.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Controls {
    /// On 127.0.0.1.
    pub(crate) port: u16,
    pub(crate) token: String,
}

/// Without the token, which must not reach a log.
impl std::fmt::Debug for Controls {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Controls").field("port", &self.port).finish_non_exhaustive()
    }
}

/// The state of one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct NodeReport {
    pub(crate) id: u64,
    /// `HOST:PORT`.
    pub(crate) address: String,
    pub(crate) process: ProcessState,
}

impl NodeReport {
    /// Whether it has a process that is not paused.
    pub(crate) fn is_running(&self) -> bool {
        matches!(self.process, ProcessState::Running { .. })
    }
}

/// Whether a server is running.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ProcessState {
    Running {
        pid: i32,
    },
    Paused {
        pid: i32,
    },
    /// How it ended, in words.
    Ended {
        how: String,
    },
}

/// A server ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Event {
    pub(crate) id: u64,
    /// How it ended, in words.
    pub(crate) how: String,
    /// Whether a command asked for it, such as `kill` or `restart`.
    pub(crate) requested: bool,
}

/// Opens the control socket. The caller holds the cluster's lock, so an existing socket belongs to a supervisor that has ended.
///
/// # Errors
/// If it cannot be created.
pub(crate) fn listen(folder: &Folder) -> Result<UnixListener> {
    remove_socket(folder);
    let (_open, path) = short_path(folder.path()).context("cannot open the cluster's folder")?;
    UnixListener::bind(path.join(SOCKET)).context("cannot create the control socket")
}

/// Removes the control socket, so that no front connects to a supervisor that is about to end.
pub(crate) fn remove_socket(folder: &Folder) {
    // A socket that stays refuses connections, which fronts take for absent.
    let _ = std::fs::remove_file(folder.path().join(SOCKET));
}

/// Connects to the supervisor; `None` if none is running.
///
/// # Errors
/// If there is a socket and the connection fails.
fn connect(folder: &Folder) -> Result<Option<UnixStream>> {
    let Ok((_open, path)) = short_path(folder.path()) else { return Ok(None) };
    match UnixStream::connect(path.join(SOCKET)) {
        Ok(stream) => Ok(Some(stream)),
        Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::ConnectionRefused) => Ok(None),
        Err(error) => Err(error).context("cannot connect to the control socket"),
    }
}

/// How long the lock of a cluster is tried while its supervisor is stopping.
const LOCK_TIMEOUT: Duration = Duration::from_secs(15);

/// Takes the cluster's lock. Waits for a supervisor that is stopping; `None` if one is running.
///
/// # Errors
/// If the lock is held by a process that does not respond.
pub(crate) fn lock(folder: &Folder) -> Result<Option<File>> {
    let is_decided = |lock: &_| !matches!(lock, Ok(None)) || matches!(connect(folder), Ok(Some(_)));
    within(LOCK_TIMEOUT, || folder.try_lock(), is_decided).unwrap_or_else(|_| {
        let log = folder.supervisor_log();
        bail!("cluster {} is locked by a process that does not respond; see {}", folder.name(), log.display())
    })
}

/// Sends a request to the supervisor and returns its response.
///
/// # Errors
/// If no cluster is running, or the request failed.
pub(crate) fn ask(folder: &Folder, request: Request) -> Result<Reply> {
    let reply = read_line(open(folder, &request)?);
    match reply.with_context(|| format!("the supervisor of {} ended before it responded", folder.name()))? {
        Reply::Failed { message } => bail!(message),
        reply @ (Reply::Done { .. } | Reply::Added { .. } | Reply::Status(_)) => Ok(reply),
    }
}

/// Requests the state of the cluster.
///
/// # Errors
/// As [`ask`].
pub(crate) fn report(folder: &Folder) -> Result<Report> {
    match ask(folder, Request::Status)? {
        Reply::Status(report) => Ok(report),
        Reply::Done { .. } | Reply::Added { .. } | Reply::Failed { .. } => {
            bail!("unexpected response from the supervisor")
        }
    }
}

/// Subscribes to the ends of servers.
///
/// # Errors
/// As [`ask`].
pub(crate) fn events(folder: &Folder) -> Result<tokio::net::UnixStream> {
    let stream = open(folder, &Request::Events)?;
    stream.set_nonblocking(true)?;
    Ok(stream.try_into()?)
}

fn open(folder: &Folder, request: &Request) -> Result<UnixStream> {
    let Some(stream) = connect(folder)? else {
        bail!("cluster {} is not running; start it with `cargo xtask cluster up{}`", folder.name(), folder.name_flag());
    };
    write_line(&stream, request).context("the supervisor does not accept requests")?;
    Ok(stream)
}

/// Reads the request of an accepted connection, within [`REQUEST_TIMEOUT`].
pub(crate) async fn read_request(stream: &mut tokio::net::UnixStream) -> Result<Request> {
    let mut lines = tokio::io::BufReader::new(stream.take(MAX_LINE_BYTES)).lines();
    let line = tokio::time::timeout(REQUEST_TIMEOUT, lines.next_line()).await??;
    Ok(serde_json::from_str(&line.unwrap_or_default())?)
}

/// Writes one line to a front, within [`REQUEST_TIMEOUT`].
pub(crate) async fn respond(stream: &mut tokio::net::UnixStream, message: &impl Serialize) -> Result<()> {
    let mut line = Vec::new();
    write_line(&mut line, message)?;
    Ok(tokio::time::timeout(REQUEST_TIMEOUT, stream.write_all(&line)).await??)
}

/// Writes one line.
///
/// # Errors
/// If the connection is closed.
pub(crate) fn write_line<T: Serialize>(mut stream: impl Write, line: &T) -> Result<()> {
    let mut text = serde_json::to_vec(line).context("control messages are plain data")?;
    text.push(b'\n');
    stream.write_all(&text).context("the connection is closed")?;
    stream.flush().context("the connection is closed")
}

/// Reads one line.
///
/// # Errors
/// If the connection is closed, or the line is invalid.
pub(crate) fn read_line<T: DeserializeOwned>(stream: impl Read) -> Result<T> {
    let mut line = String::new();
    BufReader::new(stream.take(MAX_LINE_BYTES)).read_line(&mut line).context("no response")?;
    if line.is_empty() {
        bail!("no response");
    }
    serde_json::from_str(&line).with_context(|| format!("not a control message: {}", line.trim_end()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_one_line_of_json() {
        let mut line = Vec::new();
        write_line(&mut line, &Request::Kill { id: 2 }).unwrap();
        assert_eq!(String::from_utf8(line.clone()).unwrap(), "{\"request\":\"kill\",\"id\":2}\n");
        assert_eq!(read_line::<Request>(line.as_slice()).unwrap(), Request::Kill { id: 2 });
        for cut in [Selection::Between(1, 2), Selection::OneWay(Link { from: 1, to: 2 }), Selection::Around(1)] {
            let mut line = Vec::new();
            write_line(&mut line, &Request::Cut { cut: cut.clone() }).unwrap();
            assert_eq!(read_line::<Request>(line.as_slice()).unwrap(), Request::Cut { cut });
        }
        assert!(read_line::<Request>(&b""[..]).is_err());
        assert!(read_line::<Request>(&b"{\"request\":\"explode\"}\n"[..]).is_err());
    }

    #[test]
    fn messages_without_the_optional_fields_are_valid() {
        assert_eq!(read_line::<Request>(&br#"{"request":"heal"}"#[..]).unwrap(), Request::Heal { links: None });
        let status = br#"{"reply":"status","raftctl":"r","certificates":null,"nodes":[],"cut":[]}"#;
        assert!(matches!(read_line(&status[..]).unwrap(), Reply::Status(Report { controls: None, .. })));
    }
}
