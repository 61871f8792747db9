//! Asks the event loop for one sample at a time, and shares it among all who wait.
//!
//! The same requests show whether the loop is live.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use tokio::sync::{Notify, watch};
use tokio::time::{sleep, timeout};

/// The time between samples that nobody requests: the maximum age of what `raftctl top` shows.
const INTERVAL: Duration = Duration::from_millis(250);
/// The pause after a requested sample. It bounds what a flood of requests costs the event loop.
const PAUSE: Duration = Duration::from_millis(100);
/// How long a request waits for the event loop.
const TIMEOUT: Duration = Duration::from_secs(2);
/// After this many timeouts in a row the loop is not live. Timeouts are counted, and not the time, so that a process
/// that was suspended as a whole stays live.
const MAX_TIMEOUTS: u32 = 3;

/// Why there is no sample of the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Missing {
    #[error("the node is recovering its state from disk")]
    Recovering,
    #[error("the event loop is waiting for the disk")]
    WaitingForDisk,
    #[error("the event loop does not respond")]
    Unresponsive,
    #[error("the node has stopped")]
    Stopped,
}

pub(super) struct Sampler<T> {
    /// The latest sample, and the number of requests before it began.
    latest: watch::Sender<(u64, Arc<T>)>,
    requests: AtomicU64,
    requested: Notify,
    timeouts: AtomicU32,
}

impl<T> Sampler<T> {
    pub(super) fn new(first: T) -> Self {
        let latest = watch::Sender::new((0, Arc::new(first)));
        Self { latest, requests: AtomicU64::new(0), requested: Notify::new(), timeouts: AtomicU32::new(0) }
    }

    pub(super) fn is_live(&self) -> bool {
        self.timeouts.load(Ordering::Relaxed) < MAX_TIMEOUTS
    }

    pub(super) fn latest(&self) -> Arc<T> {
        Arc::clone(&self.latest.borrow().1)
    }

    /// Waits for a sample that begins after this call.
    pub(super) async fn fresh(&self) -> Arc<T> {
        let earlier = self.requests.fetch_add(1, Ordering::SeqCst);
        self.requested.notify_one();
        let mut latest = self.latest.subscribe();
        let found = latest.wait_for(|(requests, _)| *requests > earlier).await;
        Arc::clone(&found.expect("this sampler holds the sender").1)
    }

    /// Takes samples with `take`. Never returns.
    pub(super) async fn run<N, F>(&self, take: impl Fn() -> F, is_waiting_for_disk: impl Fn() -> bool)
    where
        F: Future<Output = Result<N, Missing>>,
        T: From<Result<N, Missing>>,
    {
        let publish = |requests, sample| drop(self.latest.send_replace((requests, Arc::new(T::from(sample)))));
        loop {
            let is_requested = timeout(INTERVAL, self.requested.notified()).await.is_ok();
            let requests = self.requests.load(Ordering::SeqCst);
            let mut taking = pin!(take());
            let sample = loop {
                let missing = match timeout(TIMEOUT, &mut taking).await {
                    Ok(sample) => break sample,
                    Err(_) if is_waiting_for_disk() => Missing::WaitingForDisk,
                    Err(_) => Missing::Unresponsive,
                };
                self.timeouts.fetch_add(u32::from(missing == Missing::Unresponsive), Ordering::Relaxed);
                publish(self.requests.load(Ordering::SeqCst), Err(missing));
            };
            self.timeouts.store(0, Ordering::Relaxed);
            publish(requests, sample);
            if is_requested {
                sleep(PAUSE).await;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicBool;

    use tokio::sync::Mutex;
    use tokio::task::JoinSet;
    use tokio::time::Instant;

    use super::*;

    /// An event loop whose sample is the virtual time at which it began.
    struct Loop {
        sampler: Sampler<Result<Instant, Missing>>,
        samples: AtomicU32,
        blocked: Mutex<()>,
        is_waiting_for_disk: AtomicBool,
    }

    fn start() -> Arc<Loop> {
        let node = Arc::new(Loop {
            sampler: Sampler::new(Err(Missing::Recovering)),
            samples: AtomicU32::new(0),
            blocked: Mutex::new(()),
            is_waiting_for_disk: AtomicBool::new(false),
        });
        let this = Arc::clone(&node);
        tokio::spawn(async move {
            let take = || async {
                let began = Instant::now();
                this.samples.fetch_add(1, Ordering::Relaxed);
                drop(this.blocked.lock().await);
                sleep(Duration::from_millis(5)).await;
                Ok(began)
            };
            this.sampler.run(take, || this.is_waiting_for_disk.load(Ordering::Relaxed)).await;
        });
        node
    }

    #[tokio::test(start_paused = true)]
    async fn a_flood_shares_ten_samples_a_second_and_none_is_stale() {
        let node = start();
        let mut requests = JoinSet::new();
        for at_ms in 0..1_000 {
            let node = Arc::clone(&node);
            requests.spawn(async move {
                sleep(Duration::from_millis(at_ms)).await;
                let requested = Instant::now();
                assert!(node.sampler.fresh().await.unwrap() >= requested);
            });
        }
        requests.join_all().await;
        assert_eq!(node.samples.load(Ordering::Relaxed), 11);
    }

    #[tokio::test(start_paused = true)]
    async fn a_blocked_loop_is_live_only_while_it_waits_for_the_disk() {
        let node = start();
        let blocked = node.blocked.lock().await;
        node.is_waiting_for_disk.store(true, Ordering::Relaxed);
        for _ in 0..100 {
            assert_eq!(*node.sampler.fresh().await, Err(Missing::WaitingForDisk));
        }
        node.is_waiting_for_disk.store(false, Ordering::Relaxed);
        for _ in 0..MAX_TIMEOUTS {
            assert!(node.sampler.is_live());
            assert_eq!(*node.sampler.fresh().await, Err(Missing::Unresponsive));
        }
        assert!(!node.sampler.is_live());
        assert_eq!(node.samples.load(Ordering::Relaxed), 1, "requests do not pile up in the loop's queue");
        drop(blocked);
        assert!(node.sampler.fresh().await.is_ok());
        assert!(node.sampler.is_live());
    }
}
