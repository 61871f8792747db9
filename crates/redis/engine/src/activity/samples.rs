//! The requests of a batch that may turn out slow: those that executed slowly, or else the one that executed longest.
//!
//! Whether the commit is slow is known only later. So the longest request so far is kept as it is, which allocates nothing, and
//! is described once, when the batch is sealed.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;

use super::words;
use crate::command::Table;
use crate::environment::{User, reported_name};
use crate::reports::{Outcome, RequestKind, SlowRequest};

/// A batch keeps so many of its slowest requests. Only a threshold near zero yields more.
const MAX_SAMPLES: usize = 128;

/// A request that has run.
#[derive(Debug)]
pub(crate) struct Candidate {
    pub(crate) user: Arc<dyn User>,
    pub(crate) address: SocketAddr,
    pub(crate) client_name: Bytes,
    pub(crate) database: u8,
    pub(crate) command: &'static str,
    pub(crate) request: Vec<Bytes>,
    /// The requests of the transaction, if it is an `EXEC`.
    pub(crate) queued: Vec<Vec<Bytes>>,
    pub(crate) kind: RequestKind,
    pub(crate) outcome: Outcome,
    /// On the monotonic clock.
    pub(crate) started_at: Duration,
    /// The same moment on the wall clock.
    pub(crate) since_1970: Duration,
    pub(crate) executing: Duration,
}

/// The description of a candidate, whose size is bounded.
#[derive(Debug)]
pub(super) struct Sample {
    /// It lacks what only the end of the batch shows.
    pub(super) request: SlowRequest,
    pub(super) kind: RequestKind,
    pub(super) started_at: Duration,
    pub(super) since_1970: Duration,
    pub(super) client_name: Bytes,
    /// For `SLOWLOG` alone, since they include values.
    pub(super) words: Vec<Bytes>,
}

#[derive(Debug, Default)]
pub(crate) struct Samples {
    /// Present only while the batch is open and `described` is empty.
    longest: Option<Candidate>,
    /// In the order of execution.
    pub(super) described: Vec<Sample>,
    size_bytes: usize,
}

impl Samples {
    pub(super) const fn size_bytes(&self) -> usize {
        self.size_bytes
    }

    /// Whether a request that executed for this time, but not slowly, should stand for the batch.
    pub(crate) fn is_longest(&self, executing: Duration) -> bool {
        self.described.is_empty() && self.longest.as_ref().is_none_or(|longest| executing > longest.executing)
    }

    pub(crate) fn set_longest(&mut self, candidate: Candidate) {
        self.longest = Some(candidate);
    }

    /// Adds a request that executed slowly.
    pub(crate) fn add<S>(&mut self, candidate: Candidate, table: &Table<S>) {
        let sample = candidate.describe(table);
        self.longest = None;
        self.size_bytes += sample.size_bytes();
        self.described.push(sample);
        if self.described.len() > MAX_SAMPLES
            && let Some((quickest, _)) =
                self.described.iter().enumerate().min_by_key(|(_, sample)| sample.request.executing)
        {
            self.size_bytes -= self.described.remove(quickest).size_bytes();
        }
    }

    pub(crate) fn seal<S>(&mut self, table: &Table<S>) {
        if let Some(longest) = self.longest.take() {
            self.described.reserve_exact(1);
            self.add(longest, table);
        }
    }

    pub(super) fn abandon(&mut self) {
        self.described.iter_mut().for_each(|sample| sample.request.outcome = Outcome::Unavailable);
    }
}

impl Candidate {
    fn describe<S>(self, table: &Table<S>) -> Sample {
        let requests = std::iter::once(&self.request).chain(&self.queued);
        let mut named = requests.filter_map(|request| Some(table.find(request).ok()?.keys.of(request))).flatten();
        let keys = words::beginnings(&mut named);
        let request = SlowRequest {
            user: reported_name(&*self.user),
            address: self.address,
            database: self.database,
            command: self.command,
            key_count: keys.len() + named.count(),
            keys,
            outcome: self.outcome,
            took: Duration::ZERO,
            executing: self.executing,
            omitted: 0,
        };
        Sample {
            request,
            kind: self.kind,
            started_at: self.started_at,
            since_1970: self.since_1970,
            client_name: self.client_name,
            words: words::abridged(self.command, &self.request),
        }
    }
}

impl Sample {
    fn size_bytes(&self) -> usize {
        let words = self.request.keys.iter().chain(&self.words).chain([&self.client_name]);
        size_of::<Self>() + words.map(|word| size_of::<Bytes>() + word.len()).sum::<usize>()
    }
}
