//! Asks the cluster for its entries, by index. Nodes answer after a linearizable read, so a deposed leader does not pass for an idle one.

use std::sync::Arc;
use std::thread::sleep;
use std::time::{Duration, Instant};

use kv_client::internal::LogReader;
use kv_client::{Client, ClientBuilder};
use kv_store::protocol::{EntryMark, FoundLog, LogPage, LogReply, LogRequest};
use raft_core::ClusterId;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::coverage::SharedCoverage;
use super::outage::Outage;
use super::upload::Buffer;
use crate::archive::objects::{DatedPage, Timeline};
use crate::archive::time::WallTime;
use crate::error::ToolError;

/// Operators filter by this name.
const LOG_TARGET: &str = "raftd::archive::run::poll";

/// The entries of this time are still in the leader's memory, even at full load.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// About the time that a node needs to read a page from its disk.
const DISK_PAUSE: Duration = Duration::from_millis(2);
/// A node that takes longer to read its disk, or to restart, is passed over.
const NODE_LIMIT: Duration = Duration::from_secs(10);
/// Entries are dated by the arrival of their page, so one that was read ahead must not wait longer than this.
const LONGEST_WAIT_OF_A_PAGE: Duration = Duration::from_secs(1);

pub(super) struct Poller {
    pub(super) timeline: Timeline,
    pub(super) client: Client,
    pub(super) reader: LogReader,
    pub(super) builder: ClientBuilder,
    pub(super) buffer: Buffer,
    pub(super) coverage: Arc<SharedCoverage>,
    /// The last entry that was received; `None` to begin at the end of the log.
    pub(super) last: Option<EntryMark>,
}

impl Poller {
    /// Runs until it is `stopping` and has caught up. Fails only if the cluster does not continue the archive's history.
    pub(super) fn run(mut self, stopping: &CancellationToken) -> Result<(), ToolError> {
        let mut outage = Outage::of("reading the log", Duration::from_secs(1));
        loop {
            let is_stopping = stopping.is_cancelled();
            match self.ask_cluster() {
                Ok(reply) => {
                    outage.end();
                    let applied = reply.applied;
                    let received = Instant::now();
                    self.handle_reply(reply)?;
                    if received.elapsed() > LONGEST_WAIT_OF_A_PAGE {
                        self.reader.stop_reading_ahead();
                    }
                    match self.last.is_some_and(|last| last.index >= applied) {
                        true if is_stopping => return Ok(()),
                        true => sleep(POLL_INTERVAL),
                        false => {}
                    }
                }
                Err(_) if stopping.is_cancelled() => return Ok(()),
                Err(error) => {
                    self.check_cluster()?;
                    outage.pause_after(&error);
                }
            }
        }
    }

    /// Asks the leader. If that has caught up by a snapshot, or has given up its old segments, another node may still have the entries.
    fn ask_cluster(&mut self) -> Result<LogReply, kv_client::Error> {
        let request =
            LogRequest { after: self.last.map(|last| last.index), stored: self.coverage.get().reported_index() };
        let runtime = &self.timeline.archive.runtime;
        let began = Instant::now();
        loop {
            let reply = until_read(|| runtime.block_on(self.reader.read(request)))?;
            if matches!(reply.found, FoundLog::Page(_)) {
                return Ok(reply);
            }
            let mut have_all_answered = true;
            for node in runtime.block_on(self.client.status_for_dialing())?.nodes {
                let address = node.status.and(node.address);
                let other = address.and_then(|address| {
                    until_read(|| runtime.block_on(self.client.copy_log_of(&address, request))).ok()
                });
                match other.map(|other| other.found) {
                    Some(found @ FoundLog::Page(_)) => return Ok(LogReply { found, ..reply }),
                    Some(FoundLog::Gone) => {}
                    Some(FoundLog::Pending) | None => have_all_answered = false,
                }
            }
            if have_all_answered || began.elapsed() > NODE_LIMIT {
                return Ok(reply);
            }
            sleep(POLL_INTERVAL);
        }
    }

    fn handle_reply(&mut self, LogReply { applied, leader_time, found, .. }: LogReply) -> Result<(), ToolError> {
        match (found, self.last) {
            (_, Some(last)) if applied < last.index => return Err(other_history(last)),
            (FoundLog::Page(page), Some(last)) if page.previous != last => return Err(other_history(last)),
            (FoundLog::Page(page), _) => self.take(page, leader_time)?,
            (FoundLog::Gone, Some(last)) => {
                warn!(target: LOG_TARGET,
                    after = last.index,
                    "the archive has a gap: no reachable node has the next entries; raise --keep-log on all nodes"
                );
                self.last = None;
            }
            (FoundLog::Gone | FoundLog::Pending, _) => sleep(POLL_INTERVAL),
        }
        Ok(())
    }

    fn take(&mut self, page: LogPage, leader_time: Option<u64>) -> Result<(), ToolError> {
        let last = page.last();
        // A follower's estimate of cluster time may be ahead, which would date entries too early. So would a clock that is rounded down.
        let cluster_time = last.stamp.max(leader_time.unwrap_or(0));
        self.coverage.update(|coverage| coverage.cluster_time = cluster_time);
        if self.last.replace(last) == Some(last) {
            return Ok(());
        }
        let received_at = WallTime(WallTime::now().0 + 1);
        self.buffer.push(&DatedPage { received_at, cluster_time, page })
    }

    /// A client stays with its first cluster, so only a new one finds out that a restore has replaced it.
    fn check_cluster(&self) -> Result<(), ToolError> {
        let client = self.builder.clone().build().map_err(ToolError::failed)?;
        let reply = self.timeline.archive.runtime.block_on(client.copy_log(LogRequest::default()));
        match reply.map(|reply| ClusterId(reply.cluster)) {
            Ok(cluster) if cluster != self.timeline.cluster => Err(ToolError::failed(format!(
                "the endpoints now belong to cluster {cluster}; start the archiver again to archive that one"
            ))),
            Ok(_) | Err(_) => Ok(()),
        }
    }
}

/// Repeats a request while the node reads the entries from its disk.
fn until_read(mut ask: impl FnMut() -> Result<LogReply, kv_client::Error>) -> Result<LogReply, kv_client::Error> {
    let began = Instant::now();
    loop {
        let reply = ask()?;
        if reply.found != FoundLog::Pending || began.elapsed() > NODE_LIMIT {
            return Ok(reply);
        }
        sleep(DISK_PAUSE);
    }
}

fn other_history(last: EntryMark) -> ToolError {
    ToolError::directory_refused(format!(
        "the cluster does not have entry {} of its archive, so it is a clone, or its disks were rolled back; archive it to another place",
        last.index
    ))
}
