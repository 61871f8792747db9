//! The log of slow requests: who asked for what, how many keys that took, and where the time went. Values are never logged.
//!
//! A long read consists of pages that are each quick, so it counts as one request from its first page to its last.

mod line;

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use kv_store::api::RequestBody;
use kv_store::protocol::{AnyRead, ApiCall, PinId, ReadResponse};
use raft_core::Instant;
use raft_node::{Caller, ConnectionId};

use self::line::MAX_WORDS_BYTES;
pub use self::line::{SlowLine, SlowPace};
use crate::audit::beginning;
use crate::context::Node;
use crate::latencies::Outcome;
use crate::users::Callers;
use crate::waits::{Arrival, Wait, Waited, Waits};

/// The most closed connections whose senders are remembered.
const MAX_DEPARTED: usize = 1_024;
/// The most long reads that are followed at a time. Further ones replace one of them.
const MAX_LONG_READS: usize = 1_024;
/// An iteration whose reads visit this many keys has probably left others for the next one.
const MANY_KEYS: usize = 1_000;

/// Finds the slow requests of one node.
#[derive(Debug, Default)]
pub(crate) struct SlowLog {
    /// `None` turns the log off.
    pub(crate) threshold: Option<Duration>,
    waits: Waits,
    /// The keys that reads have visited in this iteration.
    visited: usize,
    long_reads: BTreeMap<PinId, LongRead>,
    /// The requests of this iteration that are to be logged.
    found: Vec<SlowRequest>,
    pace: SlowPace,
    /// The connections that have closed last. A client that loses patience is gone before its slow request ends.
    departed: VecDeque<(ConnectionId, Caller)>,
}

#[derive(Debug)]
struct LongRead {
    arrival: Arrival,
    words: String,
    result: &'static str,
    began: Instant,
    last_page: Instant,
    cost: Cost,
}

#[derive(Clone, Copy, Debug, Default)]
struct Cost {
    keys: u64,
    pages: u64,
    waited: Waited,
}

/// A line of the log, except for who sent the request.
#[derive(Debug)]
struct SlowRequest {
    arrival: Arrival,
    words: String,
    result: &'static str,
    took: Duration,
    cost: Cost,
    omitted: u64,
}

/// What a slow request was.
pub(crate) enum Subject {
    /// A write, with its envelope, and the number of keys that it has deleted.
    Write(Bytes, u64),
    /// A read that has failed.
    Read(AnyRead),
}

impl SlowLog {
    pub(crate) fn waited(&self, now: Instant) -> Waited {
        self.waits.at(now)
    }

    pub(crate) fn is_slow(&self, since: Instant, now: Instant) -> bool {
        self.threshold.is_some_and(|threshold| now.since(since) >= threshold)
    }

    /// Notes what the node waits for after this iteration.
    pub(crate) fn end_iteration(&mut self, now: Instant, node: &Node<'_>) {
        let has_long_reads = std::mem::take(&mut self.visited) >= MANY_KEYS;
        let wait = match node.log() {
            None => Wait::Election,
            Some(_) if !node.has_leader() => Wait::Election,
            Some(_) if has_long_reads => Wait::Reads,
            Some(log) => {
                Wait::of_log(node.applied_index(), node.commit_index(), node.durable_index(), log.last_index())
            }
        };
        self.waits.begin(wait, now);
    }

    /// Notes a read that has been served, or a page of one.
    pub(crate) fn note_read(&mut self, arrival: Arrival, read: &AnyRead, response: &ReadResponse, now: Instant) {
        if self.threshold.is_none() {
            return;
        }
        self.visited += response.visited;
        let pin = read.pin().map(|(pin, _)| pin);
        let earlier = pin.and_then(|pin| self.long_reads.remove(&pin));
        let (began, before) = earlier.as_ref().map_or((arrival.at, Cost::default()), |read| (read.began, read.cost));
        let waited = before.waited.plus(self.waits.at(now).since(arrival.waited));
        let cost = Cost { keys: before.keys + response.visited as u64, pages: before.pages + 1, waited };
        let pin = pin.filter(|_| response.continues);
        if pin.is_none() && !self.is_slow(began, now) {
            return;
        }
        let words = earlier.map_or_else(|| shortened(read.words()), |read| read.words);
        let result = Outcome::of(&response.body).name();
        let read = LongRead { arrival, words, result, began, last_page: now, cost };
        let Some(pin) = pin else { return self.end_read(read) };
        self.long_reads.insert(pin, read);
        if self.long_reads.len() > MAX_LONG_READS
            && let Some((_, read)) = self.long_reads.pop_first()
        {
            self.end_read(read);
        }
    }

    /// Ends the long reads of a connection: a program that exits does not say that it has read all.
    pub(crate) fn end_connection(&mut self, connection: ConnectionId, caller: Caller) {
        self.departed.truncate(MAX_DEPARTED - 1);
        self.departed.push_front((connection, caller));
        let reads: Vec<_> = self.long_reads.extract_if(.., |_, read| read.arrival.connection == connection).collect();
        reads.into_iter().for_each(|(_, read)| self.end_read(read));
    }

    fn end_read(&mut self, LongRead { arrival, words, result, began, last_page, cost }: LongRead) {
        if self.is_slow(began, last_page) && self.pace.has_room(last_page) {
            self.add(arrival, words, result, last_page.since(began), cost);
        }
    }

    /// Logs the slow requests that were found since the last call.
    pub(crate) fn write(&mut self, callers: &Callers) {
        for slow in self.found.drain(..) {
            let connection = slow.arrival.connection;
            let departed = || self.departed.iter().find(|(known, _)| *known == connection).map(|(_, caller)| caller);
            slow.log(callers.get(connection).or_else(departed));
        }
    }

    /// Notes any other request that [is slow](Self::is_slow).
    pub(crate) fn note_slow(&mut self, arrival: Arrival, subject: Subject, result: &'static str, now: Instant) {
        if !self.pace.has_room(now) {
            return;
        }
        let (words, keys) = match subject {
            Subject::Read(read) => (shortened(read.words()), 0),
            Subject::Write(envelope, deleted) => {
                let Ok(ApiCall::Write { envelope, .. }) = ApiCall::decode(RequestBody::Write, envelope) else { return };
                (shortened(envelope.write.audit_words()), envelope.write.value_count() + deleted)
            }
        };
        let cost = Cost { keys, pages: 1, waited: self.waits.at(now).since(arrival.waited) };
        self.add(arrival, words, result, now.since(arrival.at), cost);
    }

    fn add(&mut self, arrival: Arrival, words: String, result: &'static str, took: Duration, cost: Cost) {
        let omitted = self.pace.take_omitted();
        self.found.push(SlowRequest { arrival, words, result, took, cost, omitted });
    }
}

fn shortened(words: impl std::fmt::Display) -> String {
    beginning(&words, MAX_WORDS_BYTES)
}

impl SlowRequest {
    fn log(&self, caller: Option<&Caller>) {
        let Cost { keys, pages, waited } = self.cost;
        let line = SlowLine {
            words: &self.words,
            user: caller.and_then(|caller| caller.user.as_deref()),
            address: self.arrival.origin.or_else(|| caller?.address),
            result: self.result,
            keys,
            pages,
            took: self.took,
            election: waited.of(Wait::Election),
            disk: waited.of(Wait::Disk),
            peers: waited.of(Wait::Peers),
            apply: waited.of(Wait::Apply),
            other_reads: waited.of(Wait::Reads),
            paging: self.took.saturating_sub(waited.total()),
            omitted: self.omitted,
            ..SlowLine::default()
        };
        line.log();
    }
}

#[cfg(test)]
mod tests {
    use kv_store::Query;

    use super::*;

    #[test]
    fn a_flood_of_slow_requests_takes_few_lines_and_the_next_line_counts_the_rest() {
        let mut log = SlowLog::default();
        let mut note = |at_ms| {
            let read = AnyRead::Plain { query: Query::Get { key: vec![0; 4_096].into() }, details: false };
            let now = Instant::default().after(Duration::from_millis(at_ms));
            log.note_slow(
                Arrival {
                    connection: ConnectionId(1),
                    origin: None,
                    at: Instant::default(),
                    waited: Waited::default(),
                },
                Subject::Read(read),
                "timeout",
                now,
            );
        };
        (1_000..1_100).chain([2_000]).for_each(&mut note);
        let omitted: Vec<u64> = log.found.iter().map(|found| found.omitted).collect();
        assert_eq!(omitted, [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 90]);
        assert!(log.found.iter().all(|found| found.words.len() == MAX_WORDS_BYTES + "..".len()));
    }
}
