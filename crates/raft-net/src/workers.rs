//! A fixed number of threads for work that blocks.
//!
//! tokio starts a thread when such work arrives, and panics if the system refuses it. These threads can be started beforehand,
//! and a refusal is an error.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::oneshot;

/// The most jobs in the queue: more than a node has peers.
const MAX_WAITING_JOBS: usize = 256;

type Job = Box<dyn FnOnce() + Send>;

/// Threads that take jobs from one queue. They end when this is dropped.
#[derive(Debug)]
pub struct Workers {
    name: &'static str,
    count: usize,
    /// Present once the threads exist.
    queue: Mutex<Option<SyncSender<Job>>>,
}

impl Workers {
    /// Describes `count` threads of this name, without starting them.
    #[must_use]
    pub const fn new(name: &'static str, count: usize) -> Self {
        Self { name, count, queue: Mutex::new(None) }
    }

    /// Starts the threads, unless they exist. Otherwise the first job does.
    ///
    /// # Errors
    /// If the system cannot create a thread.
    pub fn start(&self) -> io::Result<()> {
        self.queue().map(drop)
    }

    /// Returns the result of `work`. It is skipped if its caller is gone before its turn.
    ///
    /// # Errors
    /// If the system cannot create a thread, the queue is full, or `work` panics.
    pub async fn run<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
        let (sender, result) = oneshot::channel();
        let job = move || {
            if !sender.is_closed() {
                // The caller may have timed out.
                let _ = sender.send(work());
            }
        };
        let name = self.name;
        let is_full = |_| io::Error::other(format!("too many jobs are waiting for the thread {name}"));
        self.queue()?.try_send(Box::new(job)).map_err(is_full)?;
        result.await.map_err(|_| io::Error::other(format!("a job on the thread {name} has panicked")))
    }

    fn queue(&self) -> io::Result<SyncSender<Job>> {
        let mut queue = self.queue.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(queue) = &*queue {
            return Ok(queue.clone());
        }
        let (sender, waiting) = sync_channel(MAX_WAITING_JOBS);
        let waiting = Arc::new(Mutex::new(waiting));
        for _ in 0..self.count {
            let waiting = Arc::clone(&waiting);
            std::thread::Builder::new().name(self.name.to_owned()).spawn(move || work(&waiting))?;
        }
        Ok(queue.insert(sender).clone())
    }
}

fn work(waiting: &Mutex<Receiver<Job>>) {
    loop {
        // One thread waits for the next job, the others for the lock.
        let next = waiting.lock().unwrap_or_else(PoisonError::into_inner).recv();
        let Ok(job) = next else { return };
        // The caller learns of a panic from its closed channel.
        let _ = catch_unwind(AssertUnwindSafe(job));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn all_jobs_run_on_the_same_thread_even_after_a_panic() {
        let workers = Workers::new("worker", 1);
        let first = workers.run(|| std::thread::current().id()).await.unwrap();
        let error = workers.run::<()>(|| panic!("planted")).await.unwrap_err();
        assert_eq!(error.to_string(), "a job on the thread worker has panicked");
        assert_eq!(workers.run(|| std::thread::current().id()).await.unwrap(), first);
    }
}
