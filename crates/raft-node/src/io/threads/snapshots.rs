//! The thread that works on the snapshots' files (§5). A large file takes seconds, and no request waits for it.
//!
//! On the log's thread, syncing such a file would block writes. Both threads still share one file system, so a snapshot is
//! synced in small steps that do not delay the log's syncs.

use std::io;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread::JoinHandle;

use raft_replica::disk::jobs::{SnapshotDone, SnapshotJob};
use raft_replica::disk::snapshot_worker::SnapshotWorker;
use raft_replica::error::RestoreFailure;
use raft_replica::machine::StateMachine;
use raft_storage::Disk;
use tokio::sync::mpsc;

/// How many jobs may wait. A snapshot being written needs sixteen, each peer one.
const MAX_WAITING_JOBS: usize = 256;

/// A completed job, or the error that ended the thread.
pub(crate) type SnapshotReport<M> = Result<SnapshotDone<M>, RestoreFailure>;

/// The event loop's end of the thread.
#[derive(Debug)]
pub(crate) struct SnapshotThread<M> {
    pub(crate) jobs: SyncSender<SnapshotJob<M>>,
    /// Closed when the thread has ended.
    pub(crate) reports: mpsc::Receiver<SnapshotReport<M>>,
    pub(crate) thread: JoinHandle<()>,
}

/// Starts the thread. It ends when the loop has dropped `jobs` and the current job is done; the remaining jobs are
/// obsolete.
pub(crate) fn start<D, M>(mut worker: SnapshotWorker<D>) -> io::Result<SnapshotThread<M>>
where
    D: Disk + Send + 'static,
    D::File: Send,
    M: StateMachine,
{
    let (jobs, waiting) = sync_channel(MAX_WAITING_JOBS);
    let (report, reports) = mpsc::channel(MAX_WAITING_JOBS);
    let body = move || {
        for job in waiting {
            let done = worker.work(job).transpose();
            let has_failed = matches!(done, Some(Err(_)));
            let is_received = done.is_none_or(|done| report.blocking_send(done).is_ok());
            if has_failed || !is_received {
                break;
            }
        }
    };
    let thread = std::thread::Builder::new().name("raft-snapshots".to_owned()).spawn(body)?;
    Ok(SnapshotThread { jobs, reports, thread })
}
