//! Writes the Redis keys, with commands that leave alone what the application writes meanwhile.
//!
//! A collection is built under a temporary name, and renamed when it is whole. Workers take jobs as soon as they see
//! them, so the types that hold data are written before those that refer to it.

use std::collections::HashMap;
use std::hash::BuildHasher;

use bytes::Bytes;
use redis_resp::format_double;
use redis_state::layout::Kind;
use tokio::time::Instant;

use super::contents::{Contents, Extent};
use super::ledger::{Decision, Ledger};
use super::options::{End, Options};
use super::redis_journal::{Merged, Record, RedisJournal};
use super::redis_key::{RedisKey, RedisKeys};
use super::redis_plan::RedisPlan;
use super::references::hold_dangling_queues;
use crate::commands::movers::redis_client::endpoint::Endpoint;
use crate::commands::movers::redis_client::fields::Field;
use crate::commands::movers::redis_client::head::length_request;
use crate::commands::movers::redis_client::link::{Request, integer, strings};
use crate::commands::movers::redis_client::piece::{Piece, chunked};
use crate::commands::movers::redis_client::tally::SharedTally;
use crate::error::{CommandError, FailureKind};
use crate::session::Session;
use crate::words::printable;

/// Other clients wait while a transaction runs.
const TRANSACTION_REQUESTS: usize = 2_000;
const TRANSACTION_BYTES: usize = 256 << 10;
/// A temporary key that an interrupted command has left expires after this time.
const TEMPORARY_SECONDS: u64 = 600;
/// So many elements of a present list are read at once.
const READ_ELEMENTS: usize = 1_000;

/// The order of the types. A scheduler moves jobs from a sorted set to a list, which should have its old jobs by then.
const DATA: &[Kind] = &[Kind::String, Kind::Hash];
const REFERENCES: [&[Kind]; 3] = [&[Kind::Set], &[Kind::List, Kind::Stream], &[Kind::SortedSet]];

pub(super) async fn write(
    session: &Session,
    options: &Options,
    contents: &Contents,
    plan: &RedisPlan,
    ledger: &mut Ledger<'_>,
) -> Result<(), CommandError> {
    if !plan.decisions.iter().any(|decision| decision.writes()) {
        return Ok(());
    }
    let tally = SharedTally::default();
    let mut writer = Writer {
        cluster: Endpoint::of_cluster(session, &tally).await?,
        options,
        contents,
        ledger,
        journal: plan.journal.clone(),
        decisions: plan.decisions.clone(),
        place: 0,
        requests: Vec::new(),
        size_bytes: 0,
        record: Record::default(),
        finished: Vec::new(),
    };

    writer.write_all(DATA, &plan.decisions).await?;
    // The application may have created a hash since the plan was made.
    if writer.decisions != plan.decisions {
        hold_dangling_queues(&mut writer.cluster, options, contents, &mut writer.decisions).await?;
    }
    for kinds in REFERENCES {
        writer.write_all(kinds, &plan.decisions).await?;
    }
    Ok(())
}

/// A key whose last request waits for its transaction.
struct Finished {
    full_name: Vec<u8>,
    number: usize,
    place: usize,
    /// The decision if the application has been first.
    otherwise: Decision,
}

struct Writer<'a, 'b> {
    cluster: Endpoint<'a>,
    options: &'a Options,
    contents: &'a Contents,
    ledger: &'a mut Ledger<'b>,
    journal: RedisJournal,
    /// Those of the plan, corrected by what has happened since, and the place of the present key among them.
    decisions: Vec<Decision>,
    place: usize,
    /// The next transaction.
    requests: Vec<Request>,
    size_bytes: usize,
    record: Record,
    finished: Vec<Finished>,
}

impl Writer<'_, '_> {
    async fn write_all(&mut self, kinds: &[Kind], planned: &[Decision]) -> Result<(), CommandError> {
        let began_ms = self.cluster.time_ms().await?;
        let began = Instant::now();
        let mut keys = RedisKeys::new(self.contents, self.options);
        for (place, &decision) in planned.iter().enumerate() {
            let now_ms = began_ms + began.elapsed().as_millis() as i64;
            let key = keys.next(now_ms)?;
            if !decision.writes() || !kinds.contains(&key.kind) {
                continue;
            }
            if self.is_full() || self.cluster.database() != u32::from(key.database) {
                self.flush().await?;
                self.cluster.select(key.database.into()).await?;
            }

            self.place = place;
            // A busy queue is often missing for a moment, so it is merged even if the plan has not found it.
            let new_merge = key.merge_at(self.options).map(|end| Merged { end, pages: 0 });
            match self.journal.merged(key.number).or(new_merge) {
                _ if self.decisions.get(place) == Some(&Decision::Hold) => {
                    self.ledger.add(Decision::Hold, &key.full_name())
                }
                _ if key.has_expired(now_ms) => self.ledger.add(Decision::Skip, &key.full_name()),
                Some(earlier) => self.merge(&key, decision, earlier).await?,
                None if key.kind == Kind::String => self.set_string(&key, decision)?,
                None => self.set_collection(&key, decision, now_ms).await?,
            }
        }
        self.flush().await
    }

    fn set_string(&mut self, key: &RedisKey<'_>, decision: Decision) -> Result<(), CommandError> {
        let mut set =
            Request::on("SET", &key.name).bytes(&key.string()?).all((decision == Decision::Set).then_some("NX"));
        if let Some(deadline_ms) = key.deadline_ms {
            set = set.text("PXAT").text(deadline_ms);
        }
        self.publish(key, decision, set);
        Ok(())
    }

    async fn set_collection(
        &mut self,
        key: &RedisKey<'_>,
        decision: Decision,
        now_ms: i64,
    ) -> Result<(), CommandError> {
        // It keeps the prefix, for which the user has the rights. An interrupted run may have left it half built.
        let temporary = Bytes::from([&*key.name, &self.journal.suffix].concat());
        self.push([Request::on("DEL", &temporary)]);

        let mut frame = (key.kind == Kind::Stream).then(|| key.stream_frame(now_ms)).transpose()?;
        let mut was_visible = false;
        while let Some(frame) = &mut frame
            && let Some(piece) = frame.next()?
        {
            was_visible |= self.add_to(&temporary, &piece).await?;
        }
        let mut pages = key.pages();
        while let Some(piece) = pages.next()? {
            was_visible |= self.add_to(&temporary, &piece).await?;
        }
        if let Some(counters) = frame.and_then(|frame| frame.counters) {
            self.push(counters.writes(&temporary));
        }

        if was_visible {
            self.check_whole(key, &temporary).await?;
            self.push([Request::on("PERSIST", &temporary)]);
        }
        self.push(key.deadline_ms.map(|deadline_ms| Request::on("PEXPIREAT", &temporary).text(deadline_ms)));
        let rename = if decision == Decision::Overwrite { "RENAME" } else { "RENAMENX" };
        self.publish(key, decision, Request::on(rename, &temporary).bytes(&key.name));
        self.push([Request::on("DEL", &temporary)]);
        Ok(())
    }

    /// Returns whether it has ended a transaction, which shows the temporary key to other clients.
    async fn add_to(&mut self, temporary: &Bytes, piece: &Piece) -> Result<bool, CommandError> {
        let is_full = self.is_full();
        if is_full {
            self.flush_with(temporary).await?;
        }
        self.push(piece.writes(temporary));
        Ok(is_full)
    }

    async fn flush_with(&mut self, temporary: &Bytes) -> Result<(), CommandError> {
        self.push([Request::on("EXPIRE", temporary).text(TEMPORARY_SECONDS)]);
        self.flush().await
    }

    /// The mistake may have been repeated meanwhile.
    async fn check_whole(&mut self, key: &RedisKey<'_>, temporary: &Bytes) -> Result<(), CommandError> {
        self.flush_with(temporary).await?;
        let found = self.cluster.ask(length_request(key.kind, temporary), integer).await?;

        // Fields may have expired since they were written.
        let written = key.length()?;
        let least = if key.has_field_deadlines() { key.fields_after(self.cluster.time_ms().await?)? } else { written };
        if (least..=written).contains(&found) {
            return Ok(());
        }
        Err(CommandError::new(FailureKind::Conflict, format!("another client has changed {}", printable(temporary))))
    }

    /// Adds the old elements that the collection lacks, except those that an `earlier` run has added.
    async fn merge(&mut self, key: &RedisKey<'_>, decision: Decision, earlier: Merged) -> Result<(), CommandError> {
        // What an entry has removed is certainly missing, so an equal element is another job.
        let compares =
            key.kind == Kind::List && decision == Decision::Merge && self.contents.extent == Extent::WholeBackup;
        let mut present = if compares { self.read_list(&key.name).await? } else { Multiset::default() };

        let end = earlier.end;
        for (pages, mut page) in outwards(key.pages().starts()?, end).into_iter().enumerate() {
            let Some(piece) = page.next()? else { continue };
            // The pages of the earlier run account for their elements in `present`.
            let requests = merging_requests(&key.name, piece, end, &mut present);
            if pages < earlier.pages {
                continue;
            }
            if self.is_full() {
                self.record.merging = Some((key.number, Merged { end, pages }));
                self.record.require_same_type(key);
                self.flush().await?;
                if self.journal.merged(key.number).is_none() {
                    self.report_later(key);
                    return Ok(());
                }
            }
            self.push(requests);
        }

        self.record.require_same_type(key);
        self.record.finish(key.number);
        self.report_later(key);
        Ok(())
    }

    async fn read_list(&mut self, name: &Bytes) -> Result<Multiset, CommandError> {
        let mut present = Multiset::default();
        for first in (0..).step_by(READ_ELEMENTS) {
            let elements = self
                .cluster
                .ask(Request::on("LRANGE", name).text(first).text(first + READ_ELEMENTS - 1), strings)
                .await?;
            elements.iter().for_each(|element| present.add(element));
            if elements.len() < READ_ELEMENTS {
                break;
            }
        }
        Ok(present)
    }

    fn push(&mut self, requests: impl IntoIterator<Item = Request>) {
        self.requests.extend(requests.into_iter().inspect(|request| self.size_bytes += request.size_bytes()));
    }

    /// Adds the request that shows the whole key.
    fn publish(&mut self, key: &RedisKey<'_>, decision: Decision, request: Request) {
        if decision == Decision::Set {
            self.record.require_missing(key);
        }
        self.record.finish(key.number);
        self.push([request]);
        self.report_later(key);
    }

    fn report_later(&mut self, key: &RedisKey<'_>) {
        let otherwise = key.kept(self.contents.extent);
        self.finished.push(Finished { full_name: key.full_name(), number: key.number, place: self.place, otherwise });
    }

    const fn is_full(&self) -> bool {
        self.requests.len() >= TRANSACTION_REQUESTS
            || self.finished.len() >= TRANSACTION_REQUESTS
            || self.size_bytes >= TRANSACTION_BYTES
    }

    async fn flush(&mut self) -> Result<(), CommandError> {
        if self.requests.is_empty() && self.finished.is_empty() {
            return Ok(());
        }
        self.size_bytes = 0;
        let record = std::mem::take(&mut self.record);
        self.journal.commit(&mut self.cluster, &record, std::mem::take(&mut self.requests)).await?;

        for Finished { full_name, number, place, otherwise } in self.finished.drain(..) {
            let decision = self.decisions.get_mut(place).expect("each key has a decision");
            if !self.journal.has_written(number) {
                *decision = otherwise;
            }
            self.ledger.add(*decision, &full_name);
        }
        Ok(())
    }
}

/// Fields and members that exist keep their values and scores. A list gets the elements that are not `present`, in their old order.
fn merging_requests(name: &Bytes, piece: Piece, end: End, present: &mut Multiset) -> Vec<Request> {
    if let Piece::Fields(fields) = &piece {
        fields.iter().map(|field| Request::on("HSETNX", name).all(field)).collect()
    } else if let Piece::ExpiringFields(fields) = &piece {
        fields.iter().map(|field| merging_request(name, field)).collect()
    } else if let Piece::Scores(scores) = &piece {
        let pairs = scores.iter().map(|(member, score)| [format_double(*score).into(), member.clone()]);
        chunked(&Request::on("ZADD", name).text("NX"), pairs)
    } else if let Piece::Elements(elements) = piece {
        let missing = outwards(elements, end).into_iter().filter(|element| !present.take(element));
        chunked(&Request::on(if end == End::Left { "LPUSH" } else { "RPUSH" }, name), missing.map(|element| [element]))
    } else {
        piece.writes(name)
    }
}

/// A field that exists keeps its deadline too, or stays without one.
fn merging_request(key: &Bytes, Field { name, value, deadline_ms }: &Field) -> Request {
    const SCRIPT: &str = "if redis.call('HSETNX', KEYS[1], ARGV[1], ARGV[2]) == 1 then \
                          redis.call('HPEXPIREAT', KEYS[1], ARGV[3], 'FIELDS', 1, ARGV[1]) end";
    match deadline_ms {
        Some(deadline_ms) => Request::new("EVAL").text(SCRIPT).text(1).all([key, name, value]).text(deadline_ms),
        None => Request::on("HSETNX", key).all([name, value]),
    }
}

/// The order in which pushes at `end` rebuild a list.
fn outwards<T>(mut items: Vec<T>, end: End) -> Vec<T> {
    if end == End::Left {
        items.reverse();
    }
    items
}

/// Counts elements by a keyed hash, so that a list of large jobs fits the memory.
#[derive(Default)]
struct Multiset(HashMap<u64, u64>);

impl Multiset {
    fn add(&mut self, element: &[u8]) {
        *self.0.entry(self.0.hasher().hash_one(element)).or_default() += 1;
    }

    fn take(&mut self, element: &[u8]) -> bool {
        let count = self.0.get_mut(&self.0.hasher().hash_one(element)).filter(|count| **count > 0);
        count.map(|count| *count -= 1).is_some()
    }
}
