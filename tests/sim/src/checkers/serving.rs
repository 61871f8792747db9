//! What clients that write at a fixed rate may expect: recovery, honest health, and useful work under overload.

use std::collections::BTreeSet;
use std::ops::Range;

use kv_client::{Error, ErrorKind};
use raft_core::Payload;

use super::Verdict;
use super::ledger::Ledger;
use crate::envelope;
use crate::time::{MILLIS, SECONDS, Time};

/// For so long all writes at a server may fail before it must say so.
const UNNOTICED_FOR: Time = 11 * SECONDS;

/// Why a write is offered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Load,
    /// The occasional write of another client.
    Bystander,
    Renewal,
    Release,
    /// A client that gives up sooner than a pause lasts.
    Impatient,
    /// A Redis client that closes its half of the connection at once, and waits for as long as it takes.
    Piped,
}

#[derive(Debug)]
pub(crate) struct EndedWrite {
    pub(crate) purpose: Purpose,
    pub(crate) began: Time,
    pub(crate) ended: Time,
    pub(crate) node: usize,
    /// `None` if the store has replied.
    pub(crate) error: Option<Error>,
}

/// A write of a Redis client, which either gets its reply or gives up.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RedisWrite {
    pub(crate) purpose: Purpose,
    pub(crate) began: Time,
    pub(crate) answered: Option<Time>,
}

/// All Redis writes that began in `period` were answered, except those of the load.
pub(crate) fn check_modest_served(writes: &[RedisWrite], period: &Range<Time>) -> Verdict {
    let is_modest = |write: &&RedisWrite| write.purpose != Purpose::Load && period.contains(&write.began);
    let mut modest = writes.iter().filter(is_modest).peekable();
    modest.peek().ok_or("no Redis write was offered")?;

    match modest.find(|write| write.answered.is_none()) {
        Some(write) => Err(format!("a Redis write ({:?}) of {} ms gets no reply", write.purpose, write.began / MILLIS)),
        None => Ok(()),
    }
}

/// In `period`, at least `least` Redis writes of the load were answered.
pub(crate) fn check_redis_useful(writes: &[RedisWrite], period: &Range<Time>, least: u64) -> Verdict {
    let answers = writes.iter().filter(|write| write.purpose == Purpose::Load).filter_map(|write| write.answered);
    let succeeded = answers.filter(|answered| period.contains(answered)).count() as u64;

    if succeeded < least { Err(format!("{succeeded} Redis writes succeed, and {least} are due")) } else { Ok(()) }
}

/// All writes that began in `period` have succeeded.
pub(crate) fn check_served<'a>(writes: impl IntoIterator<Item = &'a EndedWrite>, period: &Range<Time>) -> Verdict {
    let mut writes = writes.into_iter().filter(|write| period.contains(&write.began)).peekable();
    writes.peek().ok_or("no write has ended")?;

    match writes.find_map(|write| Some((write, write.error.as_ref()?))) {
        Some((write, error)) => {
            Err(format!("a write ({:?}) of {} ms fails: {error}", write.purpose, write.began / MILLIS))
        }
        None => Ok(()),
    }
}

/// In `period`, at least `least` writes have succeeded, and the others were refused for certain. *No false alarm* checks that
/// each of those had used up its own time.
pub(crate) fn check_useful(writes: &[EndedWrite], period: &Range<Time>, least: u64) -> Verdict {
    let ended = writes.iter().filter(|write| period.contains(&write.ended));
    let (succeeded, failed): (Vec<_>, Vec<_>) = ended.partition(|write| write.error.is_none());
    if (succeeded.len() as u64) < least {
        return Err(format!("{} writes succeed, and {least} are due", succeeded.len()));
    }

    let in_doubt = failed.iter().filter_map(|write| write.error.as_ref()).filter(|error| error.maybe_applied()).count();
    if 100 * in_doubt >= failed.len() {
        return Err(format!("of {} failed writes, {in_doubt} are in doubt", failed.len()));
    }

    check_served(writes.iter().filter(|write| write.purpose != Purpose::Load), period)
}

/// Whether writes have ended at `node` in each second of a long time, and none has reached the store.
///
/// What has failed for lack of a leader says nothing about one that the node knows by now.
pub(crate) fn have_all_failed(
    writes: &[EndedWrite],
    node: usize,
    knows_leader: bool,
    committed_at: Option<Time>,
    now: Time,
) -> bool {
    if committed_at.is_some_and(|at| now - at < UNNOTICED_FOR) {
        return false;
    }

    let recent = writes.iter().rev().take_while(|write| now - write.ended < UNNOTICED_FOR);
    let mut seconds = BTreeSet::new();

    for write in recent.filter(|write| write.node == node) {
        let Some(error) = &write.error else { return false };
        if knows_leader && error.kind() == ErrorKind::NoLeader {
            return false;
        }
        seconds.insert((now - write.ended) / SECONDS);
    }

    seconds.len() as u64 == UNNOTICED_FOR / SECONDS
}

/// Few writes are in the log twice. A retry can still cross the reply to its original.
pub(crate) fn check_few_copies(ledger: &Ledger) -> Verdict {
    let mut writes = BTreeSet::new();
    let mut copies = 0;

    for entry in ledger.entries() {
        if let Payload::Command(command) = &entry.payload
            && let Ok((session, _)) = envelope::open(command)
        {
            copies += usize::from(!writes.insert((session.client, session.sequence)));
        }
    }

    // A copy that waits behind a narrow link may arrive when its original is done.
    if 50 * copies <= writes.len() {
        return Ok(());
    }
    Err(format!("the log has {copies} copies of {} writes", writes.len()))
}
