//! Finds the queues whose jobs would lack their data.
//!
//! A queue such as Dramatiq's holds IDs, and one hash holds the bodies. If that hash has got a new job, the revert keeps it as it
//! is, and workers would drop each old ID.

use std::collections::HashSet;
use std::hash::BuildHasher;

use redis_resp::Reply;
use redis_state::layout::Kind;

use super::contents::Contents;
use super::ledger::Decision;
use super::options::Options;
use super::redis_key::{RedisKey, RedisKeys};
use crate::commands::movers::redis_client::endpoint::Endpoint;
use crate::commands::movers::redis_client::link::Request;
use crate::commands::movers::redis_client::piece::Piece;
use crate::error::CommandError;

/// So many fields are looked up in one pipeline.
const PIPELINE_FIELDS: usize = 2_000;

/// Changes the decision to [`Decision::Hold`] for each queue with an element that names a missing field of a kept hash.
pub(super) async fn hold_dangling_queues(
    cluster: &mut Endpoint<'_>,
    options: &Options,
    contents: &Contents,
    decisions: &mut [Decision],
) -> Result<(), CommandError> {
    let now_ms = cluster.time_ms().await?;
    let mut missing = MissingFields::default();
    let mut keys = RedisKeys::new(contents, options);
    for decision in &*decisions {
        let key = keys.next(now_ms)?;
        if key.kind == Kind::Hash && matches!(decision, Decision::Keep | Decision::Hold) {
            missing.add_those_of(cluster, &key).await?;
        }
    }
    missing.look_up(cluster).await?;

    let mut keys = RedisKeys::new(contents, options);
    for decision in decisions {
        let key = keys.next(now_ms)?;
        if decision.writes() && matches!(key.kind, Kind::List | Kind::SortedSet) && missing.are_named_by(&key)? {
            *decision = Decision::Hold;
        }
    }
    Ok(())
}

/// Fields are known by a keyed hash, so that millions fit the memory.
#[derive(Default)]
struct MissingFields {
    hashes: HashSet<u64>,
    lookups: Vec<(u64, Request)>,
}

impl MissingFields {
    fn hash(&self, key: &RedisKey<'_>, field: &[u8]) -> u64 {
        self.hashes.hasher().hash_one((key.database, field))
    }

    async fn add_those_of(&mut self, cluster: &mut Endpoint<'_>, key: &RedisKey<'_>) -> Result<(), CommandError> {
        let mut pages = key.pages();
        while let Some(Piece::Fields(fields)) = pages.next()?.map(Piece::without_deadlines) {
            if self.lookups.len() >= PIPELINE_FIELDS || cluster.database() != u32::from(key.database) {
                self.look_up(cluster).await?;
                cluster.select(key.database.into()).await?;
            }
            for [field, _] in &fields {
                self.lookups.push((self.hash(key, field), Request::on("HEXISTS", &key.name).bytes(field)));
            }
        }
        Ok(())
    }

    async fn look_up(&mut self, cluster: &mut Endpoint<'_>) -> Result<(), CommandError> {
        let (hashes, requests): (Vec<_>, Vec<_>) = self.lookups.drain(..).unzip();
        let answers = hashes.into_iter().zip(cluster.send(&requests).await?);
        self.hashes.extend(answers.filter(|(_, reply)| *reply != Reply::Integer(1)).map(|(hash, _)| hash));
        Ok(())
    }

    fn are_named_by(&self, queue: &RedisKey<'_>) -> Result<bool, CommandError> {
        let is_missing = |id: &[u8]| self.hashes.contains(&self.hash(queue, id));
        let mut pages = queue.pages();
        while !self.hashes.is_empty()
            && let Some(piece) = pages.next()?
        {
            let is_in_list = matches!(&piece, Piece::Elements(ids) if ids.iter().any(|id| is_missing(id)));
            if is_in_list || matches!(&piece, Piece::Scores(ids) if ids.iter().any(|(id, _)| is_missing(id))) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
