//! The thread that writes the log. No other thread but the event loop is on the path of a write.
//!
//! All waiting jobs are done as one batch (group commit), so a slower disk gets larger batches. After a few idle
//! milliseconds the thread marks the end of the log, off the path of any acknowledgement. While the disk is
//! full, it retries once a second. It checks as often that the files are still in the directory.

use std::io;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use raft_replica::disk::jobs::{DiskCompletion, DiskJob};
use raft_replica::disk::queue::DiskQueue;
use raft_storage::internal::FileCheck;
use raft_storage::{Disk, Storage, WriteError};
use tokio::sync::mpsc;

use crate::io::logging::{Logger, Subject};

/// How many jobs may wait for the disk. The protocol stays below this (`Config::max_unsynced_writes`), except for a few
/// writes that it cannot defer. At the limit the event loop blocks, so a leader sends no heartbeats and is replaced.
pub(crate) const MAX_WAITING_JOBS: usize = 8_192;
/// How many reports may wait for the event loop. They have their own channel, so that the two threads cannot block each
/// other.
const MAX_WAITING_REPORTS: usize = 1_024;
/// How long the disk is idle before the end of the log is marked.
const IDLE: Duration = Duration::from_millis(5);

/// How often a full disk is retried.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// How often the directory is checked.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// How often it is checked while a stop waits for lost files.
const LAST_CHECKS_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Debug)]
pub(crate) enum Order {
    Job(DiskJob),
    /// Check the directory now, and then until it is complete.
    CompleteFiles,
}

/// An error has ended the thread.
pub(crate) type Report = Result<Outcome, WriteError>;

#[derive(Debug)]
pub(crate) enum Outcome {
    /// A completed job, with the duration of its batch.
    Done(DiskCompletion, Duration),
    Checked(FileCheck),
    /// The answer to [`Order::CompleteFiles`].
    FilesComplete,
}

/// The event loop's end of the disk thread.
#[derive(Debug)]
pub(crate) struct DiskThread {
    pub(crate) jobs: SyncSender<Order>,
    /// Closed when the thread has ended.
    pub(crate) reports: mpsc::Receiver<Report>,
    pub(crate) thread: JoinHandle<()>,
}

/// Starts the thread. It ends when the disk fails, or when the loop has dropped `jobs` and all jobs are done.
pub(crate) fn start<D>(mut storage: Storage<D>, logger: Logger) -> io::Result<DiskThread>
where
    D: Disk + Send + 'static,
    D::File: Send,
{
    let (jobs, waiting) = sync_channel(MAX_WAITING_JOBS);
    let (report, reports) = mpsc::channel(MAX_WAITING_REPORTS);

    let body = move || {
        if let Err(error) = work(&mut storage, &waiting, &report, &logger) {
            // The loop may have ended; then nothing more is acknowledged anyway.
            let _ = report.blocking_send(Err(error));
        }
    };

    let thread = std::thread::Builder::new().name("raft-disk".to_owned()).spawn(body)?;
    Ok(DiskThread { jobs, reports, thread })
}

fn work<D: Disk>(
    storage: &mut Storage<D>,
    jobs: &Receiver<Order>,
    report: &mpsc::Sender<Report>,
    logger: &Logger,
) -> Result<(), WriteError> {
    let mut queue = DiskQueue::new(storage);
    let mut is_marked = false;
    // Set only while the disk is full.
    let mut retry_at = None;
    let mut check_at = Instant::now() + CHECK_INTERVAL;
    let mut is_completing = false;

    loop {
        if queue.is_full() {
            retry_at.get_or_insert_with(|| Instant::now() + RETRY_INTERVAL);
        } else {
            retry_at = None;
        }
        let wakeup = wait(jobs, &queue, is_marked, retry_at, check_at);
        let began = Instant::now();
        let done = match wakeup {
            Wakeup::Order(first) => {
                let mut batch = Vec::new();
                for order in std::iter::once(first).chain(jobs.try_iter().take(MAX_WAITING_JOBS)) {
                    match order {
                        Order::Job(job) => batch.push(job),
                        Order::CompleteFiles => {
                            is_completing = true;
                            check_at = began;
                        }
                    }
                }

                is_marked = false;
                queue.run(storage, batch)?
            }
            Wakeup::Idle => {
                is_marked = true;
                queue.mark_idle(storage)?
            }
            Wakeup::RetryDue => {
                retry_at = None;
                queue.retry(storage)?
            }
            Wakeup::CheckDue => {
                let mut done = Vec::new();
                let check = queue.check_files(storage, &mut done)?;
                let is_complete = !matches!(check, FileCheck::Lost(_));

                // The loop may have ended.
                let _ = report.blocking_send(Ok(Outcome::Checked(check)));
                if is_complete && std::mem::take(&mut is_completing) {
                    let _ = report.blocking_send(Ok(Outcome::FilesComplete));
                }

                check_at = Instant::now() + if is_completing { LAST_CHECKS_INTERVAL } else { CHECK_INTERVAL };
                done
            }
            Wakeup::Closed => break,
        };
        if let Some(error) = storage.take_space_error() {
            logger.warn(Subject::Space, format!("{error}; the node treats that as a full disk"));
        }
        for done in done {
            // The jobs are done even if the loop has ended and takes no reports.
            let _ = report.blocking_send(Ok(Outcome::Done(done, began.elapsed())));
        }
    }

    if let Some(path) = storage.lost_file() {
        let cure = "the node must get its data from the other members, or from a backup";
        logger.warn(Subject::Node, format!("stopping before {path} was written again; {cure}"));
    } else {
        storage.record_commit();
    }
    if queue.waiting() > 0 { queue.retry(storage).map(drop) } else { storage.mark_stopped() }
}

enum Wakeup {
    Order(Order),
    /// No job for a while.
    Idle,
    /// The full disk is to be retried.
    RetryDue,
    /// The directory is to be checked.
    CheckDue,
    /// The loop has ended.
    Closed,
}

fn wait(
    jobs: &Receiver<Order>,
    queue: &DiskQueue,
    is_marked: bool,
    retry_at: Option<Instant>,
    check_at: Instant,
) -> Wakeup {
    let until_check = check_at.saturating_duration_since(Instant::now());
    if until_check.is_zero() {
        return Wakeup::CheckDue;
    }

    let Some(retry_at) = retry_at else {
        return match jobs.recv_timeout(if is_marked { until_check } else { IDLE }) {
            Ok(order) => Wakeup::Order(order),
            Err(RecvTimeoutError::Timeout) if is_marked => Wakeup::CheckDue,
            Err(RecvTimeoutError::Timeout) => Wakeup::Idle,
            Err(RecvTimeoutError::Disconnected) => Wakeup::Closed,
        };
    };
    let left = retry_at.saturating_duration_since(Instant::now());
    if left.is_zero() {
        return Wakeup::RetryDue;
    }
    if queue.waiting() >= MAX_WAITING_JOBS {
        // New jobs wait in the channel; once that is full, the loop blocks.
        std::thread::sleep(left);
        return Wakeup::RetryDue;
    }
    match jobs.recv_timeout(left) {
        Ok(order) => Wakeup::Order(order),
        Err(RecvTimeoutError::Timeout) => Wakeup::RetryDue,
        Err(RecvTimeoutError::Disconnected) => Wakeup::Closed,
    }
}

#[cfg(test)]
mod tests {
    use raft_core::{Config, DiskId, Incarnation, NodeId};

    use super::*;

    #[test]
    fn stalled_disk_does_not_block_the_event_loop() {
        let config = Config::new(NodeId::new(1).expect("not 0"), DiskId(1), Incarnation(1), 1);
        // Besides writes, the queue has to hold compactions, the formation record and a new term or two.
        assert!(config.max_unsynced_writes + 100 < MAX_WAITING_JOBS);
    }
}
