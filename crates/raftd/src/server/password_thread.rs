//! The thread that hashes passwords, which would take too long on the event loop.

use std::io;
use std::sync::mpsc::Receiver;

use kv_service::{DerivedKey, PasswordJob};

/// Starts the thread that runs `jobs`. It ends with their sender.
pub(super) fn start(
    jobs: Receiver<PasswordJob>,
    report: impl AsyncFn(Result<DerivedKey, String>) + Send + 'static,
) -> io::Result<()> {
    let work = move || {
        let runtime = tokio::runtime::Builder::new_current_thread().build().expect("it has no I/O and no threads");
        jobs.iter().for_each(|job| runtime.block_on(report(job.run())));
    };
    std::thread::Builder::new().name("raftd-passwords".to_owned()).spawn(work).map(drop)
}
