//! Compares the Redis keys of the backup with those of the cluster.

use redis_resp::{Reply, format_double};
use redis_state::layout::Kind;

use super::redis_key::RedisKey;
use crate::commands::movers::redis_client::endpoint::Endpoint;
use crate::commands::movers::redis_client::error::Side;
use crate::commands::movers::redis_client::fields::{NO_DEADLINE, deadlines_request};
use crate::commands::movers::redis_client::head::length_request;
use crate::commands::movers::redis_client::link::Request;
use crate::commands::movers::redis_client::piece::Piece;
use crate::error::CommandError;

/// What one pipeline covers.
pub(super) const GROUP_BYTES: usize = 1 << 20;

/// What the cluster has under the name of a key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Missing,
    OtherType,
    OtherContents,
    /// The key or a field expires only here or only in the backup. Mere times do not count, since applications renew them.
    OtherExpiry,
    Equal,
}

/// Compares keys of one database: their types, and then the lengths, contents and expiries of those that may be equal.
pub(super) async fn compare(cluster: &mut Endpoint<'_>, keys: &[RedisKey<'_>]) -> Result<Vec<State>, CommandError> {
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

    let mut probes = Probes {
        cluster,
        states,
        difference: State::OtherContents,
        requests: Vec::new(),
        expected: Vec::new(),
        size_bytes: 0,
    };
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

    probes.difference = State::OtherExpiry;
    for (place, key) in keys.iter().enumerate() {
        if probes.may_be_equal(place) {
            probes.push(place, (Request::on("PEXPIRETIME", &key.name), expiry(key.deadline_ms))).await?;
        }

        let mut pages = key.pages();
        while key.kind == Kind::Hash
            && probes.may_be_equal(place)
            && let Some(piece) = pages.next()?
        {
            if let Some(probe) = probe_of_field_expiry(key, &piece) {
                probes.push(place, probe).await?;
            }
        }
    }
    probes.flush().await?;
    Ok(probes.states)
}

/// A read of the deadlines in a piece of a hash, and the right reply. `None` for an empty piece.
fn probe_of_field_expiry(key: &RedisKey<'_>, piece: &Piece) -> Option<(Request, Reply)> {
    let (names, expiries): (Vec<_>, Vec<_>) = if let Piece::ExpiringFields(fields) = piece {
        fields.iter().map(|field| (&field.name, expiry(field.deadline_ms))).unzip()
    } else if let Piece::Fields(pairs) = piece {
        pairs.iter().map(|[name, _]| (name, expiry(None))).unzip()
    } else {
        return None;
    };

    (!names.is_empty()).then(|| (deadlines_request(&key.name, names.into_iter()), Reply::Array(expiries)))
}

/// What is compared of a deadline.
const fn expiry(deadline_ms: Option<i64>) -> Reply {
    Reply::Boolean(deadline_ms.is_some())
}

/// Whether a reply has deadlines exactly where they are expected.
fn has_expiries(reply: &Reply, expected: &Reply) -> bool {
    match (reply, expected) {
        (Reply::Integer(deadline_ms), Reply::Boolean(expires)) => (*deadline_ms != NO_DEADLINE) == *expires,
        (Reply::Array(deadlines), Reply::Array(expected)) => {
            deadlines.iter().zip(expected).all(|(deadline, expected)| has_expiries(deadline, expected))
        }
        _ => false,
    }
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
    /// What another reply means.
    difference: State,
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
            let is_right =
                if self.difference == State::OtherExpiry { has_expiries(&reply, &expected) } else { reply == expected };
            if let Some(state) = self.states.get_mut(place).filter(|_| !is_right) {
                *state = self.difference;
            }
        }
        Ok(())
    }
}
