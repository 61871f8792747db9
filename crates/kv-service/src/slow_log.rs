//! The log of slow requests: who asked for what, how many keys that took, and where the time went. Values are never logged.
//!
//! A long read consists of pages that are each quick, so it counts as one request from its first page to its last.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use kv_store::api::RequestBody;
use kv_store::protocol::{AnyRead, ApiCall, PinId, ReadResponse};
use raft_core::Instant;
use raft_node::ConnectionId;

use crate::audit::beginning;
use crate::context::Node;
use crate::latencies::Outcome;
use crate::users::Callers;
use crate::waits::{Arrival, Wait, Waited, Waits};

/// The most lines per second: when a node is slow, all its requests are.
const MAX_LINES_PER_SECOND: u32 = 10;
/// The most bytes of a request's description.
const MAX_WORDS_BYTES: usize = 512;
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
    /// The beginning of the current second, and its lines.
    second: (Instant, u32),
    /// The slow requests since the last line that have none.
    omitted: u64,
}

#[derive(Debug)]
struct LongRead {
    connection: ConnectionId,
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
    connection: ConnectionId,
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
        let wait = match node.replica.raft().filter(|_| node.has_leader()) {
            None => Wait::Election,
            Some(_) if has_long_reads => Wait::Reads,
            Some(raft) => Wait::of_log(
                node.replica.applied_index(),
                raft.commit_index(),
                raft.durable_index(),
                raft.log().last_index(),
            ),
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
        let read = LongRead { connection: arrival.connection, words, result, began, last_page: now, cost };
        let Some(pin) = pin else { return self.end_read(read) };
        self.long_reads.insert(pin, read);
        if self.long_reads.len() > MAX_LONG_READS
            && let Some((_, read)) = self.long_reads.pop_first()
        {
            self.end_read(read);
        }
    }

    /// Ends the long reads of a connection: a program that exits does not say that it has read all.
    pub(crate) fn end_connection(&mut self, connection: ConnectionId) {
        let reads: Vec<_> = self.long_reads.extract_if(.., |_, read| read.connection == connection).collect();
        reads.into_iter().for_each(|(_, read)| self.end_read(read));
    }

    fn end_read(&mut self, LongRead { connection, words, result, began, last_page, cost }: LongRead) {
        if self.is_slow(began, last_page) && self.has_room(last_page) {
            self.add(connection, words, result, last_page.since(began), cost);
        }
    }

    /// Logs the slow requests that were found since the last call.
    pub(crate) fn write(&mut self, callers: &Callers) {
        for slow in self.found.drain(..) {
            slow.log(callers.name(slow.connection), callers.address(slow.connection));
        }
    }

    /// Notes any other request that [is slow](Self::is_slow).
    pub(crate) fn note_slow(&mut self, arrival: Arrival, subject: Subject, result: &'static str, now: Instant) {
        if !self.has_room(now) {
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
        self.add(arrival.connection, words, result, now.since(arrival.at), cost);
    }

    /// Whether another line may be logged. If not, its request is counted.
    fn has_room(&mut self, now: Instant) -> bool {
        if now.since(self.second.0) >= Duration::from_secs(1) {
            self.second = (now, 0);
        }
        let has_room = self.second.1 < MAX_LINES_PER_SECOND;
        self.second.1 += u32::from(has_room);
        self.omitted += u64::from(!has_room);
        has_room
    }

    fn add(&mut self, connection: ConnectionId, words: String, result: &'static str, took: Duration, cost: Cost) {
        let omitted = std::mem::take(&mut self.omitted);
        self.found.push(SlowRequest { connection, words, result, took, cost, omitted });
    }
}

fn shortened(words: impl std::fmt::Display) -> String {
    beginning(&words, MAX_WORDS_BYTES)
}

impl SlowRequest {
    fn log(&self, user: Option<&str>, address: Option<std::net::SocketAddr>) {
        let Self { words, result, took, cost: Cost { keys, pages, waited }, omitted, .. } = self;
        let ms = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        // Fields without a value are left out of the line.
        let above = |least, number| Some(number).filter(|number| *number > least);
        let ms_of = |wait| above(0, ms(waited.of(wait)));
        tracing::warn!(
            target: "raftd::slow",
            user,
            address = address.map(tracing::field::display),
            result,
            keys,
            pages = above(1, *pages),
            took_ms = ms(*took),
            election_ms = ms_of(Wait::Election),
            disk_ms = ms_of(Wait::Disk),
            peers_ms = ms_of(Wait::Peers),
            apply_ms = ms_of(Wait::Apply),
            other_reads_ms = ms_of(Wait::Reads),
            paging_ms = above(0, ms(took.saturating_sub(waited.total()))),
            omitted = above(0, *omitted),
            "slow request: {words}"
        );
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
            let read = AnyRead::V1 { query: Query::Get { key: vec![0; 4_096].into() }, details: false };
            let now = Instant::default().after(Duration::from_millis(at_ms));
            log.note_slow(
                Arrival { connection: ConnectionId(1), at: Instant::default(), waited: Waited::default() },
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
