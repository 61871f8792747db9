//! Writes the Redis keys, with commands that leave alone what the application writes meanwhile.
//!
//! A collection is built under a temporary name, and renamed when it is whole. Nothing is repeated after a lost connection, since
//! workers may already have run the jobs of a queue that did arrive.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};

use bytes::Bytes;
use redis_resp::{Reply, format_double};
use redis_state::layout::Kind;
use tokio::time::Instant;

use super::contents::Contents;
use super::ledger::{Decision, Ledger};
use super::options::{End, Options};
use super::redis_key::RedisKey;
use crate::commands::redis_copy::endpoint::Endpoint;
use crate::commands::redis_copy::error::Side;
use crate::commands::redis_copy::head::length_request;
use crate::commands::redis_copy::link::{Request, integer, is_gone, strings};
use crate::commands::redis_copy::piece::{Piece, chunked};
use crate::commands::redis_copy::tally::SharedTally;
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

pub(super) async fn write(
    session: &Session,
    options: &Options,
    contents: &Contents,
    decisions: &[Decision],
    ledger: &mut Ledger<'_>,
) -> Result<(), CommandError> {
    if !decisions.iter().any(|decision| decision.writes()) {
        return Ok(());
    }
    let tally = SharedTally::default();
    let mut cluster = Endpoint::of_cluster(session, &tally).await?;
    let began_ms = cluster.time_ms().await?;
    let began = Instant::now();
    let suffix = format!(":reverting:{:016x}", RandomState::new().hash_one(began_ms));
    let mut writer = Writer { cluster, ledger, suffix, requests: Vec::new(), size_bytes: 0, finished: Vec::new() };
    let mut heads = contents.redis.heads.all();
    for &decision in decisions {
        let Some(record) = heads.next()?.filter(|_| decision.writes()) else { continue };
        let now_ms = began_ms + began.elapsed().as_millis() as i64;
        let key = RedisKey::of(record, contents, options, now_ms)?;
        if writer.is_full() || writer.cluster.database() != u32::from(key.database) {
            writer.flush().await?;
            writer.cluster.select(key.database.into()).await?;
        }
        // A busy queue is often missing for a moment, so it is merged even if the plan has not found it.
        match key.merge_at(options) {
            _ if key.has_expired(now_ms) => writer.ledger.add(Decision::Skip, &key.full_name()),
            Some(end) if key.kind == Kind::List => writer.merge_list(&key, decision, end).await?,
            Some(_) => writer.merge(&key, decision).await?,
            None if key.kind == Kind::String => writer.set_string(&key, decision)?,
            None => writer.set_collection(&key, decision, now_ms).await?,
        }
    }
    writer.flush().await
}

/// A key whose last request waits for its transaction.
struct Finished {
    full_name: Vec<u8>,
    decision: Decision,
    /// The place of the request whose reply says whether it was written, if that is in doubt.
    verdict_at: Option<usize>,
}

struct Writer<'a, 'b> {
    cluster: Endpoint<'a>,
    ledger: &'a mut Ledger<'b>,
    /// Of temporary keys. They keep their prefix, for which the user has the rights.
    suffix: String,
    requests: Vec<Request>,
    size_bytes: usize,
    finished: Vec<Finished>,
}

impl Writer<'_, '_> {
    fn set_string(&mut self, key: &RedisKey<'_>, decision: Decision) -> Result<(), CommandError> {
        let mut set =
            Request::on("SET", &key.name).bytes(&key.string()?).all((decision == Decision::Set).then_some("NX"));
        if let Some(deadline_ms) = key.deadline_ms {
            set = set.text("PXAT").text(deadline_ms);
        }
        self.finish(key, decision, Some(set));
        Ok(())
    }

    async fn set_collection(
        &mut self,
        key: &RedisKey<'_>,
        decision: Decision,
        now_ms: i64,
    ) -> Result<(), CommandError> {
        let temporary = Bytes::from([&key.name, self.suffix.as_bytes()].concat());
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
        self.finish(key, decision, Some(Request::on(rename, &temporary).bytes(&key.name)));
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
        if self.cluster.ask(length_request(key.kind, temporary), integer).await? == key.length()? {
            return Ok(());
        }
        Err(CommandError::new(FailureKind::Conflict, format!("another client has changed {}", printable(temporary))))
    }

    /// Fields and members that exist keep their values and scores.
    async fn merge(&mut self, key: &RedisKey<'_>, decision: Decision) -> Result<(), CommandError> {
        let mut pages = key.pages();
        while let Some(piece) = pages.next()? {
            self.make_room().await?;
            if let Piece::Fields(fields) = &piece {
                self.push(fields.iter().map(|field| Request::on("HSETNX", &key.name).all(field)));
            } else if let Piece::Scores(scores) = &piece {
                let pairs = scores.iter().map(|(member, score)| [format_double(*score).into(), member.clone()]);
                self.push(chunked(&Request::on("ZADD", &key.name).text("NX"), pairs));
            } else {
                self.push(piece.writes(&key.name));
            }
        }
        self.finish(key, decision, None);
        Ok(())
    }

    /// Adds the old elements that the list lacks, in their old order.
    async fn merge_list(&mut self, key: &RedisKey<'_>, decision: Decision, end: End) -> Result<(), CommandError> {
        let mut present =
            if decision == Decision::Merge { self.read_list(&key.name).await? } else { Multiset::default() };
        let push = Request::on(if end == End::Left { "LPUSH" } else { "RPUSH" }, &key.name);
        for mut page in outwards(key.pages().starts()?, end) {
            let Some(Piece::Elements(elements)) = page.next()? else { continue };
            self.make_room().await?;
            let missing = outwards(elements, end).into_iter().filter(|element| !present.take(element));
            self.push(chunked(&push, missing.map(|element| [element])));
        }
        self.finish(key, decision, None);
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

    fn finish(&mut self, key: &RedisKey<'_>, decision: Decision, deciding: Option<Request>) {
        let verdict_at = deciding.is_some().then_some(self.requests.len());
        self.finished.push(Finished { full_name: key.full_name(), decision, verdict_at });
        self.push(deciding);
    }

    const fn is_full(&self) -> bool {
        self.requests.len() >= TRANSACTION_REQUESTS || self.size_bytes >= TRANSACTION_BYTES
    }

    async fn make_room(&mut self) -> Result<(), CommandError> {
        if self.is_full() { self.flush().await } else { Ok(()) }
    }

    async fn flush(&mut self) -> Result<(), CommandError> {
        let requests = std::mem::take(&mut self.requests);
        self.size_bytes = 0;
        let mut replies = self.cluster.transact(&requests).await?;
        for finished in &mut self.finished {
            match finished.verdict_at.and_then(|place| replies.get_mut(place)) {
                Some(Reply::Null | Reply::Integer(0)) => finished.decision = Decision::Keep,
                // Its deadline has just passed, so there was nothing to rename.
                Some(reply) if is_gone(reply) => {
                    *reply = Reply::OK;
                    finished.decision = Decision::Skip;
                }
                Some(_) | None => {}
            }
        }
        for (request, reply) in requests.iter().zip(replies) {
            request.checked(Side::Cluster, reply)?;
        }
        self.finished.drain(..).for_each(|finished| self.ledger.add(finished.decision, &finished.full_name));
        Ok(())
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
