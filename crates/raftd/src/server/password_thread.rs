//! The thread that hashes passwords, which would take too long on the event loop.

use std::sync::mpsc::Receiver;
use std::time::Duration;
use std::{io, iter};

use kv_service::{DerivedKey, HashMemory, PasswordJob};

/// Passwords that follow each other within this time share their memory. After it, the node gives that back.
const IDLE_LIMIT: Duration = Duration::from_secs(1);

/// Starts the thread that runs `jobs`. It ends with their sender.
pub(super) fn start(
    jobs: Receiver<PasswordJob>,
    report: impl AsyncFn(Result<DerivedKey, String>) + Send + 'static,
) -> io::Result<()> {
    let work = move || {
        let runtime = tokio::runtime::Builder::new_current_thread().build().expect("it has no I/O and no threads");

        while let Ok(first) = jobs.recv() {
            let mut memory = HashMemory::default();
            let following = iter::from_fn(|| jobs.recv_timeout(IDLE_LIMIT).ok());
            for job in iter::once(first).chain(following) {
                runtime.block_on(report(job.run_in(&mut memory)));
            }
        }
    };
    std::thread::Builder::new().name("raftd-passwords".to_owned()).spawn(work).map(drop)
}
