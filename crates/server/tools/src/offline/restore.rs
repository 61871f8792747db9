//! `raftd restore`: creates a new cluster from a backup, or from a snapshot of etcd.

use std::fs::File;
use std::io::{self, BufReader, IsTerminal, Read};
use std::os::fd::AsFd;
use std::path::Path;

use bytes::Bytes;
use etcd_api::snapshot;
use flate2::bufread::MultiGzDecoder;
use kv_service::KvMachine;
use raft_core::LogIndex;
use raft_node::StateMachine;
use raftd_syntax::file_kinds;

use super::new_cluster::{FirstNode, summary};
use super::output::{progress, to_stdout};
use crate::error::ToolError;

const READ_BYTES: usize = 1 << 20;

/// Runs `raftd restore`. The whole backup is verified before anything is created.
pub(super) fn run(backup: &Path, node: &FirstNode) -> Result<(), ToolError> {
    let mut machine = Input::open(backup)?.read()?;
    let index = LogIndex(machine.store().applied_index());
    let cluster = node.create(&mut machine, index)?;
    to_stdout(|output| {
        write!(output, "restored cluster={cluster} {} index={index}\n{}", summary(&machine), node.next_steps())
    })
}

/// A file or standard input, unpacked if it is compressed with gzip.
struct Input {
    /// As messages name it.
    name: String,
    /// The first bytes, which show the format.
    start: Vec<u8>,
    rest: Rest,
}

enum Rest {
    Plain(File),
    Unpacked(Box<dyn Read>),
}

impl Input {
    fn open(path: &Path) -> Result<Self, ToolError> {
        let is_standard_input = path == Path::new("-");
        let name = if is_standard_input { "standard input".to_owned() } else { path.display().to_string() };
        if is_standard_input && io::stdin().is_terminal() {
            return Err(ToolError::Usage("--from -: standard input is a terminal; pipe a backup in".to_owned()));
        }
        let opened =
            if is_standard_input { io::stdin().as_fd().try_clone_to_owned().map(File::from) } else { File::open(path) };
        let mut file = opened.map_err(|error| unreadable(&name, error))?;
        let start = read_start(&mut file).map_err(|error| unreadable(&name, error))?;
        if !file_kinds::is_gzip(&start) {
            return Ok(Self { name, start, rest: Rest::Plain(file) });
        }
        let mut unpacked = MultiGzDecoder::new(BufReader::new(io::Cursor::new(start).chain(file)));
        let start = read_start(&mut unpacked).map_err(|error| unreadable(&name, error))?;
        Ok(Self { name, start, rest: Rest::Unpacked(Box::new(unpacked)) })
    }

    fn read(self) -> Result<KvMachine, ToolError> {
        if snapshot::is_snapshot(&self.start) { self.read_of_etcd() } else { self.read_backup() }
    }

    fn read_backup(self) -> Result<KvMachine, ToolError> {
        let Self { name, start, rest } = self;
        let mut bytes = start.as_slice().chain(rest.into_reader());
        let (mut buffer, mut read_bytes, mut failure) = (vec![0; READ_BYTES], 0, None);
        let mut progress = progress();
        let restored = KvMachine::restore(&mut std::iter::from_fn(|| {
            let count =
                bytes.read(&mut buffer).map_err(|error| failure = Some(error)).ok().filter(|count| *count > 0)?;
            read_bytes += count as u64;
            progress.report(format_args!("reading {name}: {} MiB", read_bytes >> 20));
            buffer.get(..count).map(Bytes::copy_from_slice)
        }));
        if let Some(error) = failure {
            return Err(unreadable(&name, error));
        }
        let is_json = start.trim_ascii_start().first().is_some_and(|first| b"{[".contains(first));
        let of_export = is_json.then_some("it is JSON; start a cluster, and load the keys with `raftctl import file`");
        restored.map_err(|error| match file_kinds::advice(&start).or(of_export) {
            Some(advice) => ToolError::damaged(format!("{name} is not a backup: {advice}")),
            None => ToolError::damaged(format!(
                "{name} is not a valid backup: {error}; nothing was created. Use another backup"
            )),
        })
    }

    fn read_of_etcd(self) -> Result<KvMachine, ToolError> {
        let Self { name, start, rest } = self;
        // Its pages are not read in order.
        let file = match rest {
            Rest::Plain(file) if file.metadata().is_ok_and(|metadata| metadata.is_file()) => file,
            rest @ (Rest::Plain(_) | Rest::Unpacked(_)) => {
                let what = format!("{name} into a temporary file in TMPDIR");
                let mut copy = tempfile::tempfile().map_err(|error| unreadable(&what, error))?;
                io::copy(&mut start.as_slice().chain(rest.into_reader()), &mut copy)
                    .map_err(|error| unreadable(&what, error))?;
                copy
            }
        };
        machine_in(&file).map_err(|error| match error {
            snapshot::SnapshotError::Io(error) => unreadable(&name, error),
            snapshot::SnapshotError::Invalid(reason) => ToolError::damaged(format!(
                "{name} cannot be restored as a snapshot of etcd: {reason}; nothing was created. Use another snapshot"
            )),
        })
    }
}

impl Rest {
    fn into_reader(self) -> Box<dyn Read> {
        match self {
            Self::Plain(file) => Box::new(file),
            Self::Unpacked(unpacked) => unpacked,
        }
    }
}

/// Reads both stores from a snapshot in etcd's format.
fn machine_in(file: &File) -> Result<KvMachine, snapshot::SnapshotError> {
    let invalid = |error: redis_state::SnapshotError| snapshot::SnapshotError::Invalid(error.to_string());

    let mut redis = redis_state::Restoring::default();
    let store = etcd_gateway::snapshot::restore(file, |block| redis.push(block).map_err(invalid))?;
    Ok(KvMachine::of(store).with_redis(redis.finish().map_err(invalid)?))
}

fn read_start(bytes: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut start = Vec::new();
    bytes.take(file_kinds::START_BYTES).read_to_end(&mut start)?;
    Ok(start)
}

/// An error without a code of the system is from unpacking.
fn unreadable(name: &str, error: io::Error) -> ToolError {
    if error.raw_os_error().is_none() {
        return ToolError::damaged(format!(
            "cannot read {name}: its gzip data is cut off or corrupt ({error}). Use another backup"
        ));
    }
    ToolError::failed_at(format!("cannot read {name}"), error)
}
