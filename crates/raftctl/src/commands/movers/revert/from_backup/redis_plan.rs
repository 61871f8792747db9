//! Decides what becomes of each Redis key of the backup.

use redis_state::layout::Kind;

use super::contents::{Contents, Extent};
use super::ledger::{Decision, Ledger};
use super::options::Options;
use super::redis_comparison::{GROUP_BYTES, State, compare};
use super::redis_journal::RedisJournal;
use super::redis_key::{RedisKey, RedisKeys};
use super::references::hold_dangling_queues;
use crate::commands::movers::redis_client::endpoint::Endpoint;
use crate::commands::movers::redis_client::tally::SharedTally;
use crate::commands::movers::revert::locks::has_lock_name;
use crate::commands::movers::revert::risks::Risk;
use crate::error::CommandError;
use crate::session::Session;

/// What one pipeline covers.
const GROUP_KEYS: usize = 2_000;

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

fn decide(key: &RedisKey<'_>, state: State, options: &Options, extent: Extent, now_ms: i64) -> Decision {
    // Reentrant locks are hashes that expire.
    let may_be_lock = key.kind == Kind::String || (key.kind == Kind::Hash && key.deadline_ms.is_some());
    match state {
        State::Equal => Decision::Equal,
        // It lacks no element, so there is nothing to merge or to hold.
        State::OtherExpiry if !options.overwrites || key.has_shrunk => Decision::Keep,
        State::OtherContents if key.merge_at(options).is_some() => Decision::Merge,
        State::OtherType | State::OtherContents if !options.overwrites || key.has_shrunk => key.kept(extent),
        _ if key.has_expired(now_ms) => Decision::Skip,
        _ if may_be_lock && !options.with_locks && has_lock_name(&key.name) => Decision::Lock,
        State::OtherType | State::OtherContents | State::OtherExpiry => Decision::Overwrite,
        State::Missing => Decision::Set,
    }
}
