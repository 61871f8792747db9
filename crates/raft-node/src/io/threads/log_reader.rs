//! The thread that reads evicted entries back from the log. It is apart from the others, so that a follower's catching up delays
//! neither a write nor a snapshot.

use std::io;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread::JoinHandle;

use raft_replica::replica::{LogRead, LogReadDone};
use raft_storage::{Disk, LogReader};
use tokio::sync::mpsc;

/// Never reached: a replica has at most two reads in progress for each peer, one for its state machine, and a few for copies.
const MAX_WAITING_READS: usize = 256;

/// The event loop's end of the thread.
#[derive(Debug)]
pub(crate) struct ReaderThread {
    pub(crate) reads: SyncSender<LogRead>,
    /// Closed when the thread has ended.
    pub(crate) reports: mpsc::Receiver<LogReadDone>,
    pub(crate) thread: JoinHandle<()>,
}

/// Starts the thread. It ends with the event loop.
pub(crate) fn start<D: Disk + Send + 'static>(mut log: LogReader<D>) -> io::Result<ReaderThread> {
    let (reads, waiting) = sync_channel::<LogRead>(MAX_WAITING_READS);
    let (report, reports) = mpsc::channel(MAX_WAITING_READS);
    let body = move || _ = waiting.into_iter().all(|read| report.blocking_send(read.run(&mut log)).is_ok());
    let thread = std::thread::Builder::new().name("raft-log-reader".to_owned()).spawn(body)?;
    Ok(ReaderThread { reads, reports, thread })
}
