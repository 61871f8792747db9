//! Which requests are reported as slow.
//!
//! One long script or one slow sync delays thousands of requests. So each request that *executed* slowly is reported, but of
//! those that only *waited*, one of each kind per second stands for the rest.

use std::collections::BTreeMap;
use std::time::Duration;

use super::samples::{Sample, Samples};
use crate::reports::{RequestKind, SlowRequest};

const EXAMPLE_INTERVAL: Duration = Duration::from_secs(1);
/// A request that executed so many times longer than the last example may be why the commit was slow, as a large write is.
const SUSPECT_FACTOR: u32 = 10;

#[derive(Debug, Default)]
pub(crate) struct SlowLog {
    pub(super) server_threshold: Option<Duration>,
    examples: BTreeMap<RequestKind, Example>,
    omitted: u64,
}

/// The last request of a kind that was reported for having waited.
#[derive(Debug)]
struct Example {
    reported_at: Duration,
    executing: Duration,
}

impl SlowLog {
    pub(crate) const fn threshold(&self) -> Option<Duration> {
        self.server_threshold
    }

    /// Returns what is reported of a batch of so many requests, which ends `now`.
    pub(super) fn select(&mut self, samples: Samples, requests: u64, now: Duration) -> Vec<SlowRequest> {
        let Some(threshold) = self.threshold() else { return Vec::new() };
        let mut samples = samples.described;
        samples.retain(|sample| now.saturating_sub(sample.started_at) >= threshold);
        if samples.is_empty() {
            return Vec::new();
        }
        samples.retain(|sample| sample.request.executing >= threshold || self.accept_example(sample, now));
        self.omitted += requests - samples.len() as u64;
        samples.into_iter().map(|sample| self.record(sample, now)).collect()
    }

    fn accept_example(&mut self, sample: &Sample, now: Duration) -> bool {
        let executing = sample.request.executing;
        let is_wanted = self.examples.get(&sample.kind).is_none_or(|last| {
            let is_due = now >= last.reported_at + EXAMPLE_INTERVAL;
            is_due || executing > last.executing * SUSPECT_FACTOR
        });
        if is_wanted {
            self.examples.insert(sample.kind, Example { reported_at: now, executing });
        }
        is_wanted
    }

    fn record(&mut self, sample: Sample, now: Duration) -> SlowRequest {
        let took = now.saturating_sub(sample.started_at);
        // Executions are timed with the wall clock, which may jump.
        let executing = sample.request.executing.min(took);
        SlowRequest { took, executing, omitted: std::mem::take(&mut self.omitted), ..sample.request }
    }
}
