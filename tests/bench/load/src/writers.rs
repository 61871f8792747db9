//! Writers with one request in flight each, and the longest write of a window: how long a change of leader stalls writes.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use tokio::task::JoinSet;

use crate::Target;

/// The size of a written value.
const VALUE_BYTES: usize = 128;

/// Running writers, each with a key and a connection of its own.
#[derive(Debug)]
pub struct Writers {
    state: Arc<State>,
    tasks: JoinSet<Result<()>>,
}

#[derive(Debug, Default)]
struct State {
    longest_ns: AtomicU64,
    writes: AtomicU64,
    is_over: AtomicBool,
}

impl Writers {
    /// Starts `count` writers, and waits until each has written once.
    ///
    /// # Errors
    /// If a connection or a write fails.
    pub async fn start<T: Target>(endpoints: &[String], count: usize) -> Result<Self> {
        let mut writers = Self { state: Arc::default(), tasks: JoinSet::new() };
        for writer in 0..count {
            let (target, key) = (T::connect(endpoints).await?, format!("writer/{writer:04}"));
            target.put_with_retries(key.clone().into(), vec![b'v'; VALUE_BYTES].into()).await?;
            writers.tasks.spawn(write(target, key, Arc::clone(&writers.state)));
        }
        Ok(writers)
    }

    /// Begins a window: [`Writers::longest`] is about writes that end from now on.
    pub fn begin_window(&self) {
        self.state.longest_ns.store(0, Ordering::Relaxed);
    }

    /// The longest write that has ended in the window, or 0 if none has.
    pub fn longest(&self) -> Duration {
        Duration::from_nanos(self.state.longest_ns.load(Ordering::Relaxed))
    }

    /// Stops the writers. Returns the number of writes, and the longest one of the window.
    ///
    /// # Errors
    /// If a write failed.
    pub async fn finish(mut self) -> Result<(u64, Duration)> {
        self.state.is_over.store(true, Ordering::Relaxed);
        while let Some(ended) = self.tasks.join_next().await {
            ended.context("a writer panicked")??;
        }
        Ok((self.state.writes.load(Ordering::Relaxed), self.longest()))
    }
}

async fn write<T: Target>(target: T, key: String, state: Arc<State>) -> Result<()> {
    while !state.is_over.load(Ordering::Relaxed) {
        let begun = Instant::now();
        target.put_with_retries(key.clone().into(), vec![b'v'; VALUE_BYTES].into()).await?;
        let took = u64::try_from(begun.elapsed().as_nanos()).unwrap_or(u64::MAX);
        state.longest_ns.fetch_max(took, Ordering::Relaxed);
        state.writes.fetch_add(1, Ordering::Relaxed);
    }
    Ok(())
}

/// Median, quartiles and range, in milliseconds.
pub fn summary(samples: &mut [Duration]) -> String {
    samples.sort_unstable();
    let at = |percent: usize| {
        let index = (samples.len() * percent / 100).min(samples.len().saturating_sub(1));
        samples.get(index).copied().unwrap_or_default().as_secs_f64() * 1e3
    };
    format!("median {:.1} ms, quartiles {:.1} and {:.1}, range {:.1} to {:.1}", at(50), at(25), at(75), at(0), at(100))
}
