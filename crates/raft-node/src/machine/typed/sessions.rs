//! Sessions (§6.3): a command is applied once, however often its request is committed.
//!
//! A session is opened by an entry of its own, so no ID returns after its session is gone. A copy of an applied request therefore
//! finds its reply, a `lowest_open` above it, or no session. In none of these cases is it applied. So any session may be dropped at
//! any entry, as long as all replicas drop the same: the one that was used least recently.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use raft_core::{ClusterTime, LogIndex};
use raft_replica::machine::envelope::{Request, SessionId};
use serde::{Deserialize, Serialize};

use super::format::{EncodedReply, Outcome};

/// How long a session stays after its last request.
const WINDOW_SECONDS: u64 = 600;
/// The most that all sessions may hold. A snapshot encodes them at once.
const MAX_BYTES: usize = 16 << 20;
/// What a session and a reply count besides their content.
const SESSION_BYTES: usize = 128;
const REPLY_BYTES: usize = 32;

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Sessions {
    by_id: BTreeMap<SessionId, Session>,
    /// By [`Session::used_at`].
    by_use: BTreeSet<(u64, SessionId)>,
    size_bytes: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Session {
    /// In whole seconds of cluster time, so that a busy session seldom changes its place in the order.
    used_at: u64,
    /// Never decreases.
    lowest_open: u64,
    /// In the order of their sequences; none below `lowest_open`.
    replies: VecDeque<(u64, EncodedReply)>,
}

/// A session in a snapshot.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct StoredSession(SessionId, Session);

impl Sessions {
    pub(super) fn to_stored(&self) -> Vec<StoredSession> {
        self.by_id.iter().map(|(id, session)| StoredSession(*id, session.clone())).collect()
    }

    pub(super) fn from_stored(stored: Vec<StoredSession>) -> Self {
        let mut sessions = Self::default();
        stored.into_iter().for_each(|StoredSession(id, session)| sessions.insert(id, session));
        sessions
    }

    pub(super) fn open(&mut self, index: LogIndex, now: ClusterTime) -> SessionId {
        let id = SessionId { index: index.0, stamp: now.0 };
        self.insert(id, Session { used_at: seconds(now), lowest_open: 0, replies: VecDeque::new() });
        id
    }

    /// Drops the sessions that are too old, or too many. To be called before each command.
    pub(super) fn expire(&mut self, now: ClusterTime) {
        while let Some(&(used_at, id)) = self.by_use.first() {
            let is_old = used_at + WINDOW_SECONDS < seconds(now);
            if !is_old && self.size_bytes <= MAX_BYTES {
                return;
            }
            self.by_use.pop_first();
            self.size_bytes -= self.by_id.remove(&id).map_or(0, |session| session.size_bytes());
        }
    }

    /// Returns the reply to a request. Only its first copy is run, and a later one gets the same reply.
    pub(super) fn run_once<E>(
        &mut self,
        request: Request,
        now: ClusterTime,
        run: impl FnOnce() -> Result<EncodedReply, E>,
    ) -> Result<EncodedReply, E> {
        // The request may have been applied, and its reply is gone.
        let expired = || Ok(EncodedReply::of(&Outcome::Expired));

        let Some(session) = self.by_id.get_mut(&request.session) else { return expired() };
        if session.used_at != seconds(now) {
            self.by_use.remove(&(session.used_at, request.session));
            session.used_at = seconds(now);
            self.by_use.insert((session.used_at, request.session));
        }

        session.lowest_open = session.lowest_open.max(request.lowest_open);
        while let Some((_, closed)) = session.replies.pop_front_if(|(sequence, _)| *sequence < session.lowest_open) {
            self.size_bytes -= size_of_reply(&closed);
        }
        if request.sequence < session.lowest_open {
            return expired();
        }

        let place = session.place_of(request.sequence);
        if let Some((_, kept)) = session.replies.get(place).filter(|(sequence, _)| *sequence == request.sequence) {
            return Ok(kept.clone());
        }

        let reply = run()?;
        self.size_bytes += size_of_reply(&reply);
        session.replies.insert(place, (request.sequence, reply.clone()));
        Ok(reply)
    }

    fn insert(&mut self, id: SessionId, session: Session) {
        self.size_bytes += session.size_bytes();
        self.by_use.insert((session.used_at, id));
        self.by_id.insert(id, session);
    }
}

impl Session {
    /// Where the reply to a request is, or belongs.
    fn place_of(&self, sequence: u64) -> usize {
        // Requests mostly arrive in order.
        let is_latest = self.replies.back().is_none_or(|(last, _)| *last < sequence);
        if is_latest { self.replies.len() } else { self.replies.partition_point(|(earlier, _)| *earlier < sequence) }
    }

    fn size_bytes(&self) -> usize {
        SESSION_BYTES + self.replies.iter().map(|(_, reply)| size_of_reply(reply)).sum::<usize>()
    }
}

fn size_of_reply(reply: &EncodedReply) -> usize {
    REPLY_BYTES + reply.size_bytes()
}

const fn seconds(time: ClusterTime) -> u64 {
    time.0 / 1_000_000_000
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, PartialEq, Eq)]
    enum SessionCheck {
        Fresh,
        Repeated(EncodedReply),
        Expired,
    }

    const fn at(seconds: u64) -> ClusterTime {
        ClusterTime(seconds * 1_000_000_000)
    }

    fn reply(size_bytes: usize) -> EncodedReply {
        EncodedReply::of(&Outcome::AppliedWithoutReply("x".repeat(size_bytes)))
    }

    /// Does what a machine does with a request, whose reply has `reply_bytes`.
    fn offer(sessions: &mut Sessions, request: Request, now: u64, reply_bytes: usize) -> SessionCheck {
        sessions.expire(at(now));

        let mut has_run = false;
        let Ok(given) = sessions.run_once::<std::convert::Infallible>(request, at(now), || {
            has_run = true;
            Ok(reply(reply_bytes))
        });

        match has_run {
            true => SessionCheck::Fresh,
            false if given == EncodedReply::of(&Outcome::Expired) => SessionCheck::Expired,
            false => SessionCheck::Repeated(given),
        }
    }

    #[test]
    fn a_copy_gets_the_first_reply_until_its_caller_has_moved_on() {
        let mut sessions = Sessions::default();
        let session = sessions.open(LogIndex(1), at(0));
        let [first, second] = [1, 2].map(|sequence| Request { session, sequence, lowest_open: 1 });
        assert_eq!(offer(&mut sessions, second, 0, 2), SessionCheck::Fresh);
        assert_eq!(offer(&mut sessions, first, 0, 1), SessionCheck::Fresh);
        assert_eq!(offer(&mut sessions, first, 0, 0), SessionCheck::Repeated(reply(1)));

        assert_eq!(offer(&mut sessions, Request { session, sequence: 3, lowest_open: 2 }, 0, 0), SessionCheck::Fresh);
        assert_eq!(offer(&mut sessions, first, 0, 0), SessionCheck::Expired);
        assert_eq!(offer(&mut sessions, second, 0, 0), SessionCheck::Repeated(reply(2)));
        assert_eq!(Sessions::from_stored(sessions.to_stored()), sessions);
    }

    #[test]
    fn a_session_expires_ten_minutes_after_its_last_request() {
        let mut sessions = Sessions::default();
        let request = Request { session: sessions.open(LogIndex(1), at(0)), sequence: 1, lowest_open: 1 };
        assert_eq!(offer(&mut sessions, request, 600, 0), SessionCheck::Fresh);
        assert_eq!(offer(&mut sessions, request, 1_200, 0), SessionCheck::Repeated(reply(0)));
        assert_eq!(offer(&mut sessions, request, 1_801, 0), SessionCheck::Expired);
        assert_eq!(sessions, Sessions::default());
    }

    #[test]
    fn a_full_table_drops_the_session_that_was_used_least_recently() {
        let mut sessions = Sessions::default();
        let [older, newer] =
            [1, 2].map(|index| Request { session: sessions.open(LogIndex(index), at(0)), sequence: 1, lowest_open: 1 });
        offer(&mut sessions, newer, 1, MAX_BYTES / 2);
        offer(&mut sessions, older, 2, MAX_BYTES / 2);
        assert_eq!(offer(&mut sessions, newer, 3, 0), SessionCheck::Expired);
        assert!(matches!(offer(&mut sessions, older, 3, 0), SessionCheck::Repeated(_)));
    }
}
