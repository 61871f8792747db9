//! The thread that removes compacted segments.
//!
//! A file system that trims the blocks of a file as it is removed takes about a millisecond per megabyte. On the thread of the
//! log, one compaction would then look like a stalled disk, and cost a leader its role.

use std::io;
use std::sync::mpsc::{TryRecvError, sync_channel};
use std::thread::JoinHandle;

use raft_storage::{Disk, FsDisk, Storage};

/// The storage repeats each name once a second while the file exists, so none is lost at this limit, or after an error.
const MAX_WAITING_NAMES: usize = 256;

/// Starts the thread. It ends with the storage, and leaves the remaining files to the next start.
pub(super) fn start(mut disk: FsDisk, storage: &mut Storage<FsDisk>) -> io::Result<JoinHandle<()>> {
    let (names, waiting) = sync_channel(MAX_WAITING_NAMES);
    storage.remove_segments_with(Box::new(move |name| drop(names.try_send(name))));

    let body = move || {
        let mut names: Vec<String> = Vec::new();
        loop {
            match waiting.try_recv() {
                Ok(name) => names.push(name),
                Err(TryRecvError::Disconnected) => return,
                Err(TryRecvError::Empty) => match names.pop() {
                    Some(name) => drop(disk.remove(&name)),
                    None => names.extend(waiting.recv()),
                },
            }
        }
    };
    std::thread::Builder::new().name("raft-remove".to_owned()).spawn(body)
}
