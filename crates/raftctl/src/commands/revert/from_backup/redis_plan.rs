//! Compares the Redis keys of the backup with those of the cluster.

use redis_resp::{Reply, format_double};
use redis_state::layout::Kind;

use super::contents::{Contents, Extent};
use super::ledger::{Decision, Ledger};
use super::options::Options;
use super::redis_journal::RedisJournal;
use super::redis_key::{RedisKey, RedisKeys};
use super::references::hold_dangling_queues;
use crate::commands::redis_copy::endpoint::Endpoint;
use crate::commands::redis_copy::error::Side;
use crate::commands::redis_copy::head::length_request;
use crate::commands::redis_copy::link::Request;
use crate::commands::redis_copy::piece::Piece;
use crate::commands::redis_copy::tally::SharedTally;
use crate::commands::revert::locks::has_lock_name;
use crate::commands::revert::risks::Risk;
use crate::error::CommandError;
use crate::session::Session;

/// What one pipeline covers.
const GROUP_KEYS: usize = 2_000;
const GROUP_BYTES: usize = 1 << 20;

#[derive(Debug, Default)]
pub(super) struct RedisPlan {
    pub(super) decisions: Vec<Decision>,
    pub(super) journal: RedisJournal,
    /// Whether the journal also belongs to an unfinished revert of other keys.
    pub(super) shares_journal: bool,
}

pub(super) async fn plan(
    session: &Session,
    options: &Options,
    contents: &Contents,
    ledger: &mut Ledger<'_>,
) -> Result<RedisPlan, CommandError> {
    if contents.redis.heads.size_bytes == 0 {
        return Ok(RedisPlan::default());
    }
    let tally = SharedTally::default();
    let mut cluster = Endpoint::of_cluster(session, &tally).await?;
    if contents.redis.has_field_deadlines() && !cluster.can_expire_fields().await? {
        return Err(options.source.error("it has hash fields that expire, which needs feature level 7"));
    }

    let now_ms = cluster.time_ms().await?;
    let first_key = RedisKeys::new(contents, options).next(now_ms)?;
    let journal = RedisJournal::read(&mut cluster, options, contents, &first_key).await?;

    let mut decisions = Vec::new();
    let mut writes_queues = false;
    let mut keys = RedisKeys::new(contents, options);
    while !keys.heads.unread.is_empty() {
        for group in next_group(&mut keys, now_ms)?.chunk_by(|one, other| one.database == other.database) {
            for (key, state) in group.iter().zip(compare(&mut cluster, group).await?) {
                let decision = if journal.has_written(key.number) {
                    Decision::Earlier
                } else if journal.merged(key.number).is_some() {
                    Decision::Merge
                } else {
                    decide(key, state, options, contents.extent, now_ms)
                };
                writes_queues |= decision.writes() && key.may_be_queue();
                decisions.push(decision);
            }
        }
        ledger.show_compared(decisions.len());
    }
    if writes_queues {
        hold_dangling_queues(&mut cluster, options, contents, &mut decisions).await?;
    }

    let mut begun_keys = 0;
    let mut keys = RedisKeys::new(contents, options);
    for &decision in &decisions {
        let key = keys.next(now_ms)?;
        begun_keys += usize::from(journal.has_begun(key.number));
        ledger.add(decision, &key.full_name());
        if decision.writes() {
            ledger
                .risks
                .extend(risks_of(&key, decision, options).chain((!journal.is_kept()).then_some(Risk::NoJournal)));
        }
    }
    Ok(RedisPlan { decisions, shares_journal: journal.begun_keys() > begun_keys, journal })
}

fn next_group<'a>(keys: &mut RedisKeys<'a>, now_ms: i64) -> Result<Vec<RedisKey<'a>>, CommandError> {
    let end = keys.heads.unread.end.min(keys.heads.unread.start + GROUP_BYTES as u64);
    let mut group = Vec::new();
    while group.len() < GROUP_KEYS && keys.heads.unread.start < end {
        group.push(keys.next(now_ms)?);
    }
    Ok(group)
}

fn risks_of(key: &RedisKey<'_>, decision: Decision, options: &Options) -> impl Iterator<Item = Risk> {
    let risks = [
        (Risk::Queues, key.may_be_queue() || key.kind == Kind::Set),
        (Risk::UnmergedQueues, key.may_be_queue() && decision == Decision::Set && options.merge_at.is_none()),
        (Risk::OverwrittenCollections, key.kind != Kind::String && decision == Decision::Overwrite),
        (Risk::UnknownLocks, key.deadline_ms.is_some() || key.has_field_deadlines()),
    ];
    risks.into_iter().filter_map(|(risk, applies)| applies.then_some(risk))
}

/// What the cluster has under the name of a key.
#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Missing,
    OtherType,
    OtherContents,
    Equal,
}

fn decide(key: &RedisKey<'_>, state: State, options: &Options, extent: Extent, now_ms: i64) -> Decision {
    // Reentrant locks are hashes that expire.
    let may_be_lock = key.kind == Kind::String || (key.kind == Kind::Hash && key.deadline_ms.is_some());
    match state {
        State::Equal => Decision::Equal,
        State::OtherContents if key.merge_at(options).is_some() => Decision::Merge,
        State::OtherType | State::OtherContents if !options.overwrites || key.has_shrunk => key.kept(extent),
        _ if key.has_expired(now_ms) => Decision::Skip,
        _ if may_be_lock && !options.with_locks && has_lock_name(&key.name) => Decision::Lock,
        State::OtherType | State::OtherContents => Decision::Overwrite,
        State::Missing => Decision::Set,
    }
}

/// Compares keys of one database: their types, then the lengths of those that may be equal, and then their contents.
async fn compare(cluster: &mut Endpoint<'_>, keys: &[RedisKey<'_>]) -> Result<Vec<State>, CommandError> {
    cluster.select(keys.first().map_or(0, |key| key.database.into())).await?;
    let requests = Vec::from_iter(keys.iter().map(|key| Request::on("TYPE", &key.name)));
    let mut states = Vec::new();
    for ((key, request), reply) in keys.iter().zip(&requests).zip(cluster.send(&requests).await?) {
        states.push(match request.checked(Side::Cluster, reply)? {
            kind if kind == Reply::status("none") => State::Missing,
            kind if kind == Reply::status(key.kind.name()) => State::Equal,
            _ => State::OtherType,
        });
    }

    let mut probes = Probes { cluster, states, requests: Vec::new(), expected: Vec::new(), size_bytes: 0 };
    for (place, key) in keys.iter().enumerate() {
        if probes.may_be_equal(place) {
            probes.push(place, (length_request(key.kind, &key.name), key.length()?.into())).await?;
        }
    }
    probes.flush().await?;
    for (place, key) in keys.iter().enumerate() {
        if probes.may_be_equal(place) && key.kind == Kind::String {
            probes.push(place, (Request::on("GET", &key.name), Reply::Bulk(key.string()?))).await?;
        }
        let mut pages = key.pages();
        let mut rank = 0;
        while probes.may_be_equal(place)
            && let Some(piece) = pages.next()?
            && let Some(probe) = probe_of(key, &piece.without_deadlines(), &mut rank)
        {
            probes.push(place, probe).await?;
        }
    }
    probes.flush().await?;
    Ok(probes.states)
}

/// A read of the piece, and the right reply. `None` for an empty piece, after which a collection has no more elements.
fn probe_of(key: &RedisKey<'_>, piece: &Piece, rank: &mut usize) -> Option<(Request, Reply)> {
    let mut by_rank = |command, count: usize| {
        let first = std::mem::replace(rank, *rank + count);
        Some(Request::on(command, &key.name).text(first).text(first + count.checked_sub(1)?))
    };
    if let Piece::Elements(elements) = piece {
        Some((by_rank("LRANGE", elements.len())?, Reply::array(elements)))
    } else if let Piece::Scores(scores) = piece {
        let words = scores.iter().flat_map(|(member, score)| [member.clone(), format_double(*score).into()]);
        Some((by_rank("ZRANGE", scores.len())?.text("WITHSCORES"), Reply::array(words)))
    } else if let Piece::Entries(entries) = piece {
        let request =
            Request::on("XRANGE", &key.name).bytes(&entries.first()?.id).text("+").text("COUNT").text(entries.len());
        let items =
            entries.iter().map(|entry| Reply::Array(vec![Reply::Bulk(entry.id.clone()), Reply::array(&entry.fields)]));
        Some((request, Reply::array(items)))
    } else {
        piece.lookup(&key.name)
    }
}

/// Reads whose replies are known, if their keys are equal.
struct Probes<'a, 'b> {
    cluster: &'a mut Endpoint<'b>,
    states: Vec<State>,
    requests: Vec<Request>,
    /// For each request, the place of its key and the right reply.
    expected: Vec<(usize, Reply)>,
    size_bytes: usize,
}

impl Probes<'_, '_> {
    fn may_be_equal(&self, place: usize) -> bool {
        self.states.get(place) == Some(&State::Equal)
    }

    async fn push(&mut self, place: usize, (request, reply): (Request, Reply)) -> Result<(), CommandError> {
        self.size_bytes += request.size_bytes() + reply.size_bytes();
        self.requests.push(request);
        self.expected.push((place, reply));
        if self.size_bytes < GROUP_BYTES { Ok(()) } else { self.flush().await }
    }

    async fn flush(&mut self) -> Result<(), CommandError> {
        let replies = self.cluster.send(&std::mem::take(&mut self.requests)).await?;
        self.size_bytes = 0;
        for ((place, expected), reply) in self.expected.drain(..).zip(replies) {
            if let Some(state) = self.states.get_mut(place).filter(|_| reply != expected) {
                *state = State::OtherContents;
            }
        }
        Ok(())
    }
}
