//! The latency of a bystander's small requests.
//!
//! A probe sends at a fixed rate, whether or not its earlier requests have returned. If it waited for each response, a stall of
//! a second would yield one slow sample among hundreds of fast ones, and the p99 would not show it (coordinated omission).

use std::time::{Duration, Instant};

use anyhow::Result;
use tokio::sync::oneshot;
use tokio::task::{JoinHandle, JoinSet};

/// A round of two seconds has enough samples for a p99, and the probe is still a light load.
const INTERVAL: Duration = Duration::from_millis(5);

/// A request that is being repeated. Dropping the probe stops it.
pub(crate) struct Probe {
    stop: oneshot::Sender<()>,
    task: JoinHandle<Result<Vec<Duration>>>,
}

/// What a probe has measured.
#[derive(Clone, Copy)]
pub(crate) struct Latency {
    pub(crate) p99: Duration,
    pub(crate) longest: Duration,
}

impl Probe {
    /// Starts to repeat the request that `send` creates.
    pub(crate) fn start<F>(send: impl Fn() -> F + Send + 'static) -> Self
    where
        F: Future<Output = Result<()>> + Send + 'static,
    {
        let (stop, mut stopped) = oneshot::channel();
        let task = tokio::spawn(async move {
            let (mut ticks, mut requests) = (tokio::time::interval(INTERVAL), JoinSet::new());
            loop {
                tokio::select! {
                    _ = ticks.tick() => {
                        let (sent, request) = (Instant::now(), send());
                        requests.spawn(async move { request.await.map(|()| sent.elapsed()) });
                    }
                    _ = &mut stopped => return requests.join_all().await.into_iter().collect(),
                }
            }
        });
        Self { stop, task }
    }

    /// Stops sending, and waits for the requests in flight. Fails if any request has failed.
    pub(crate) async fn finish(self) -> Result<Latency> {
        drop(self.stop);
        let mut samples = self.task.await??;
        samples.sort_unstable();
        let p99 = samples.get(samples.len() * 99 / 100).copied().unwrap_or_default();
        Ok(Latency { p99, longest: samples.last().copied().unwrap_or_default() })
    }
}
