//! Which requests are reported as slow, and kept for `SLOWLOG`.
//!
//! One long script or one slow sync delays thousands of requests. So each request that *executed* slowly is reported, but of
//! those that only *waited*, one of each kind per second stands for the rest.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;

use super::samples::{Sample, Samples};
use crate::reports::{RequestKind, SlowRequest};

/// As in Redis.
const DEFAULT_MAX_LEN: usize = 128;
const EXAMPLE_INTERVAL: Duration = Duration::from_secs(1);
/// A request that executed so many times longer than the last example may be why the commit was slow, as a large write is.
const SUSPECT_FACTOR: u32 = 10;

#[derive(Debug, Default)]
pub(crate) struct SlowLog {
    pub(super) server_threshold: Option<Duration>,
    pub(crate) overrides: Overrides,
    /// The newest first.
    pub(crate) entries: VecDeque<SlowEntry>,
    next_id: u64,
    examples: BTreeMap<RequestKind, Example>,
    omitted: u64,
}

/// What `CONFIG SET` has chosen for this epoch.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Overrides {
    /// A negative number turns `SLOWLOG` off.
    pub(crate) threshold_us: Option<i64>,
    pub(crate) max_len: Option<usize>,
}

/// What `SLOWLOG GET` shows of a request.
#[derive(Debug)]
pub(crate) struct SlowEntry {
    pub(crate) id: u64,
    pub(crate) since_1970: Duration,
    pub(crate) took: Duration,
    pub(crate) words: Vec<Bytes>,
    pub(crate) address: SocketAddr,
    pub(crate) client_name: Bytes,
}

/// The last request of a kind that was reported for having waited.
#[derive(Debug)]
struct Example {
    reported_at: Duration,
    executing: Duration,
}

impl SlowLog {
    /// The lower of the server's threshold and that of `SLOWLOG`, so that no client can silence the server's log.
    pub(crate) fn threshold(&self) -> Option<Duration> {
        self.server_threshold.into_iter().chain(self.entry_threshold()).min()
    }

    /// That of `SLOWLOG`.
    pub(crate) fn entry_threshold(&self) -> Option<Duration> {
        match self.overrides.threshold_us {
            Some(threshold_us) => u64::try_from(threshold_us).ok().map(Duration::from_micros),
            None => self.server_threshold,
        }
    }

    pub(crate) fn max_len(&self) -> usize {
        self.overrides.max_len.unwrap_or(DEFAULT_MAX_LEN)
    }

    /// Drops the oldest entries beyond the limit.
    pub(crate) fn trim(&mut self) {
        self.entries.truncate(self.max_len());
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
        let Sample { request, started_at, since_1970, client_name, words, .. } = sample;
        let took = now.saturating_sub(started_at);
        if self.entry_threshold().is_some_and(|threshold| took >= threshold) {
            let address = request.address;
            self.entries.push_front(SlowEntry { id: self.next_id, since_1970, took, words, address, client_name });
            self.next_id += 1;
            self.trim();
        }

        // Executions are timed with the wall clock, which may jump.
        let executing = request.executing.min(took);
        SlowRequest { took, executing, omitted: std::mem::take(&mut self.omitted), ..request }
    }
}
