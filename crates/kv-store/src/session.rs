//! Sessions (§6.3): a command is applied once, however often its envelope is committed.
//!
//! Owns: which requests were applied, and their replies. Does not own: their effect (`execute`).
//!
//! A session needs no write of its own. It begins with the first command of a client that the table does not know, and expires
//! when no client can need it any more. In between, each reply is kept until the client says, with a later
//! request, that it has received it. Only a command that changes nothing is not remembered: it may run again.
//!
//! # What identifies a session
//! A session is identified by a client ID and a creation time. With the ID alone, an expired client could return with a
//! later creation time, and a late copy of its old request would be taken for a new one. A known ID with another
//! creation time is therefore refused as `SessionExpired`. That also separates two clients that pick the same 64 random
//! bits. A client must pick a new ID for each session, and never change the session's creation time.
//!
//! # Why a command is never applied twice
//! Say an envelope with creation time *b* was applied. While its session is in the table, a copy finds the kept reply, or a
//! `lowest_unanswered` above its sequence. The session expires only at a stamp *t* with *b* + window < *t*
//! ([`Session::extend`]), and stamps never decrease. From then on a copy is refused: either its client is unknown and *b*
//! older than the window, or the client is back with a later creation time, and *b* is not that session's. The argument needs
//! no deadline, so limiting the deadline cannot break it.
//!
//! # Clients that write once
//! Each `raftctl` command is a session of its own. If each were kept for ten minutes, 167 commands per second would
//! fill the table of 100,000 sessions. With the short window below and the default timeout of 5 s, there is room for
//! 16,000 per second.
//!
//! A session outlives its last deadline by a window, as other requests may follow. None can follow the highest sequence. From feature
//! level 1 on such a request has a short window: a second instead of ten minutes. Its creation time is its own deadline
//! ([`SessionHeader::only`]), so its session expires a second after that, and the argument above holds with the short window.
//! A session that had other requests, with later deadlines, keeps the long one ([`Session::expires_after`]).
//!
//! Why not at the deadline, whatever the creation time? A late copy would find no session, and be refused as `DeadlinePassed`: its
//! client would believe that the write was not applied, and write again.
//!
//! A request that closes the session would cost a round trip, and a killed client would never send it. Backdating the
//! creation time by ten minutes would fail in a new cluster, whose clock does not go back that far. At level 0 the
//! highest sequence is an ordinary one, so clients need not know the level.
//!
//! # Sessions and users
//! While users are enabled, a session belongs to the first user that uses it: no other can read its replies or make the
//! store drop them. A session from before has no user yet, so a retry across `auth enable` is still applied once.
//!
//! # What the refusals mean
//! `DeadlinePassed` comes last, after every sign that a copy was applied: so the command was not applied and
//! never will be. `Overloaded` says only that *this* copy was not: another one may find room later.
//! Neither is kept: there may be no room for it, and as stamps never decrease, the first one stays true.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::num::NonZeroU64;

use crate::model::{
    ClientId, Denial, EXPIRIES_PER_COMMAND, Limit, Limits, MAX_AHEAD_NS, MAX_KEPT_BYTES, ONLY_REQUEST_WINDOW_NS,
    Refusal, SESSION_WINDOW_NS, Stamp,
};
use crate::protocol::{Reply, SessionHeader};

/// What to do with a command that is not refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SessionCheck {
    /// Apply it, then [`Sessions::keep`] the reply.
    Fresh,
    /// It was applied before; return the same reply.
    Repeated(Reply),
}

/// Who uses a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sender {
    /// Users are not enabled.
    Anybody,
    Anonymous,
    User(NonZeroU64),
}

/// All sessions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Sessions {
    limits: Limits,
    by_client: BTreeMap<ClientId, Session>,
    /// When each expires: [`Session::expires_after`].
    by_expiry: BTreeSet<(Stamp, ClientId)>,
    /// Whether requests with the highest sequence have a short window.
    has_short_windows: bool,
    /// The kept replies of all sessions, encoded.
    kept_bytes: usize,
}

/// One session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Session {
    /// The same in all its requests: a client that is back with another creation time has another session, which must not
    /// mistake late copies of the old one's requests for its own.
    birth: Stamp,
    /// The user that it belongs to. Set once.
    pub(crate) user: Option<NonZeroU64>,
    /// Never decreases.
    lowest_unanswered: u64,
    /// Never decreases. The last stamp at which another request may need the session.
    needed_until: Stamp,
    /// In the order of their sequences; none below `lowest_unanswered`.
    replies: VecDeque<(u64, CachedReply)>,
    /// Their total size.
    kept_bytes: usize,
}

/// A reply that a retry may need.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CachedReply {
    pub(crate) reply: Reply,
    /// Its encoded size.
    pub(crate) size_bytes: usize,
}

impl Sessions {
    pub(crate) fn new(limits: Limits) -> Self {
        Self { limits, by_client: BTreeMap::new(), by_expiry: BTreeSet::new(), has_short_windows: false, kept_bytes: 0 }
    }

    /// From here on requests with the highest sequence have a short window, also in existing sessions.
    pub(crate) fn begin_short_windows(&mut self) {
        if !self.has_short_windows {
            self.has_short_windows = true;
            let sessions = self.by_client.iter();
            self.by_expiry = sessions.map(|(client, session)| (session.expires_after(true), *client)).collect();
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.by_client.len()
    }

    pub(crate) const fn kept_bytes(&self) -> usize {
        self.kept_bytes
    }

    /// The limits of the store.
    pub(crate) fn limits(&self) -> &Limits {
        &self.limits
    }

    /// All sessions by client, for a snapshot.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (ClientId, &Session)> {
        self.by_client.iter().map(|(client, session)| (*client, session))
    }

    /// Adds a session of a snapshot.
    pub(crate) fn restore(&mut self, client: ClientId, session: Session) {
        self.by_expiry.insert((session.expires_after(self.has_short_windows), client));
        self.kept_bytes += session.kept_bytes;
        let before = self.by_client.insert(client, session);
        assert!(before.is_none(), "client {client:?} has one session");
    }

    /// Removes expired sessions, the longest expired first, a bounded number of them.
    pub(crate) fn expire(&mut self, now: Stamp) {
        for _ in 0..EXPIRIES_PER_COMMAND {
            let Some((expires_after, client)) = self.by_expiry.first().copied() else { return };
            if expires_after >= now {
                return;
            }

            self.by_expiry.remove(&(expires_after, client));
            self.kept_bytes -= self.by_client.remove(&client).map_or(0, |session| session.kept_bytes);
        }
    }

    /// Decides whether a request is applied, at the stamp of its entry. `reads`: its reply may be large.
    pub(crate) fn admit(
        &mut self,
        header: &SessionHeader,
        sender: Sender,
        now: Stamp,
        reads: bool,
    ) -> Result<SessionCheck, Refusal> {
        if header.birth > now.plus_ns(MAX_AHEAD_NS) {
            // No leader can have given this time. It would keep its session for long, and never look old afterwards.
            return Err(Refusal::SessionExpired);
        }

        match self.by_client.get_mut(&header.client) {
            Some(session) if session.birth != header.birth => Err(Refusal::SessionExpired),
            Some(session) => {
                session.claim(sender)?;

                let (was, kept_bytes) = (session.expires_after(self.has_short_windows), session.kept_bytes);
                session.extend(header, now);
                self.kept_bytes -= kept_bytes - session.kept_bytes;

                let expires_after = session.expires_after(self.has_short_windows);
                if expires_after != was {
                    self.by_expiry.remove(&(was, header.client));
                    self.by_expiry.insert((expires_after, header.client));
                }

                session.admit(header, now, &self.limits, self.kept_bytes >= most_kept(reads))
            }
            None => self.admit_unknown(header, sender, now, reads),
        }
    }

    fn admit_unknown(
        &mut self,
        header: &SessionHeader,
        sender: Sender,
        now: Stamp,
        reads: bool,
    ) -> Result<SessionCheck, Refusal> {
        let is_short = self.has_short_windows && header.sequence == SessionHeader::LAST_SEQUENCE;
        let window_ns = if is_short { ONLY_REQUEST_WINDOW_NS } else { SESSION_WINDOW_NS };
        if header.birth.plus_ns(window_ns) < now {
            // The session may have existed, and this request may have been applied.
            return Err(Refusal::SessionExpired);
        }

        let mut session = Session::new(header, now);
        session.claim(sender)?;
        let admission = session.admit(header, now, &self.limits, self.kept_bytes >= most_kept(reads))?;

        if self.by_client.len() >= self.limits.sessions {
            return Err(Refusal::Overloaded { what: Limit::Sessions });
        }

        self.by_expiry.insert((session.expires_after(self.has_short_windows), header.client));
        self.by_client.insert(header.client, session);
        Ok(admission)
    }

    /// Keeps the reply to a request that was admitted as [`SessionCheck::Fresh`] and applied.
    pub(crate) fn keep(&mut self, header: &SessionHeader, reply: &Reply) {
        let session = self.by_client.get_mut(&header.client).expect("admitting a request makes its session");
        let size_bytes = reply.size_bytes();
        let Err(place) = session.find(header.sequence) else {
            panic!("request {} of client {:?} was applied twice", header.sequence, header.client);
        };

        session.replies.insert(place, (header.sequence, CachedReply { reply: reply.clone(), size_bytes }));
        session.kept_bytes += size_bytes;
        self.kept_bytes += size_bytes;
    }
}

/// How many bytes of replies all sessions may have before another command. Commands that read reach their limit first: theirs are
/// the large replies.
const fn most_kept(reads: bool) -> usize {
    if reads { MAX_KEPT_BYTES } else { 2 * MAX_KEPT_BYTES }
}

impl Session {
    fn new(header: &SessionHeader, now: Stamp) -> Self {
        let mut session = Self {
            birth: header.birth,
            user: None,
            lowest_unanswered: 0,
            needed_until: Stamp(0),
            replies: VecDeque::new(),
            kept_bytes: 0,
        };

        session.extend(header, now);
        session
    }

    /// Checks that it is not another user's, and makes it the sender's.
    fn claim(&mut self, sender: Sender) -> Result<(), Refusal> {
        match (self.user, sender) {
            (_, Sender::Anybody) | (None, Sender::Anonymous) => Ok(()),
            (Some(_), Sender::Anonymous) => Err(Refusal::Denied(Denial::Unauthenticated)),
            (Some(owner), Sender::User(user)) if owner != user => Err(Refusal::SessionExpired),
            (_, Sender::User(user)) => {
                self.user = Some(user);
                Ok(())
            }
        }
    }

    /// The last stamp at which it exists.
    fn expires_after(&self, has_short_windows: bool) -> Stamp {
        let had_one_request = self.lowest_unanswered == SessionHeader::LAST_SEQUENCE
            && self.needed_until == self.birth.plus_ns(SESSION_WINDOW_NS);
        if has_short_windows && had_one_request {
            self.birth.plus_ns(ONLY_REQUEST_WINDOW_NS)
        } else {
            self.needed_until
        }
    }

    /// A session of a snapshot, before its replies. `None` if it would expire so early that a late copy could be applied
    /// again (see the module's argument).
    pub(crate) fn restored(birth: Stamp, lowest_unanswered: u64, needed_until: Stamp) -> Option<Self> {
        let outlives_window = needed_until >= birth.plus_ns(SESSION_WINDOW_NS);
        outlives_window.then(|| Self {
            birth,
            user: None,
            lowest_unanswered,
            needed_until,
            replies: VecDeque::new(),
            kept_bytes: 0,
        })
    }

    /// Adds the next reply of a snapshot, `size_bytes` long there. `false` if it is not above the ones before it and
    /// unanswered, or not encoded in the shortest form.
    pub(crate) fn restore_reply(&mut self, sequence: u64, reply: Reply, size_bytes: usize) -> bool {
        let follows = self.replies.back().is_none_or(|(last, _)| *last < sequence);
        if !follows || sequence < self.lowest_unanswered || size_bytes != reply.size_bytes() {
            return false;
        }

        self.replies.push_back((sequence, CachedReply { reply, size_bytes }));
        self.kept_bytes += size_bytes;
        true
    }

    pub(crate) fn birth(&self) -> Stamp {
        self.birth
    }

    pub(crate) fn lowest_unanswered(&self) -> u64 {
        self.lowest_unanswered
    }

    pub(crate) fn needed_until(&self) -> Stamp {
        self.needed_until
    }

    /// The kept replies, by sequence.
    pub(crate) fn replies(&self) -> &VecDeque<(u64, CachedReply)> {
        &self.replies
    }

    /// The place of a kept reply, or where it belongs: mostly at the end.
    fn find(&self, sequence: u64) -> Result<usize, usize> {
        if self.replies.back().is_none_or(|(last, _)| *last < sequence) {
            return Err(self.replies.len());
        }
        self.replies.binary_search_by_key(&sequence, |(kept, _)| *kept)
    }

    /// Updates the session from a request's header, whatever becomes of the request itself.
    fn extend(&mut self, header: &SessionHeader, now: Stamp) {
        let deadline = header.deadline.min(now.plus_ns(MAX_AHEAD_NS));
        let needed_until = self.birth.max(deadline).plus_ns(SESSION_WINDOW_NS);
        self.needed_until = self.needed_until.max(needed_until);

        if header.lowest_unanswered > self.lowest_unanswered {
            self.lowest_unanswered = header.lowest_unanswered;
            // Gives back the room of a burst, but not that which the last requests have needed.
            if self.replies.capacity() > 8 * (self.replies.len() + 1) {
                self.replies.shrink_to(4 * (self.replies.len() + 1));
            }
            while let Some((_, answered)) = self.replies.pop_front_if(|(kept, _)| *kept < self.lowest_unanswered) {
                self.kept_bytes -= answered.size_bytes;
            }
        }
    }

    /// `are_all_full`: there is no room for another reply, whatever this session has.
    fn admit(
        &self,
        header: &SessionHeader,
        now: Stamp,
        limits: &Limits,
        are_all_full: bool,
    ) -> Result<SessionCheck, Refusal> {
        if header.sequence < self.lowest_unanswered {
            return Err(Refusal::AlreadyAnswered { sequence: header.sequence });
        }

        // A retry gets the reply of its first attempt, even after its deadline, so no write is applied twice.
        if let Some((_, kept)) = self.find(header.sequence).ok().and_then(|place| self.replies.get(place)) {
            return Ok(SessionCheck::Repeated(kept.reply.clone()));
        }

        if header.deadline < now {
            return Err(Refusal::DeadlinePassed);
        }

        let is_full =
            self.replies.len() >= limits.kept_replies_per_session || self.kept_bytes >= limits.kept_bytes_per_session;
        if is_full || are_all_full {
            return Err(Refusal::Overloaded { what: Limit::KeptReplies });
        }

        Ok(SessionCheck::Fresh)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replies_are_kept_in_order_and_the_room_of_a_burst_is_given_back() {
        let (mut sessions, client) = (Sessions::new(Limits::default()), ClientId(1));
        let mut apply = |sequence, lowest_unanswered| {
            let header = SessionHeader { client, birth: Stamp(0), sequence, lowest_unanswered, deadline: Stamp(9) };
            let reply = Reply::from(Err(Refusal::AlreadyAnswered { sequence }));
            match sessions.admit(&header, Sender::Anybody, Stamp(1), false).unwrap() {
                SessionCheck::Fresh => sessions.keep(&header, &reply),
                SessionCheck::Repeated(kept) => assert_eq!(kept, reply),
            }
            let replies = sessions.by_client[&client].replies();
            assert!(replies.iter().is_sorted_by(|(one, _), (other, _)| one < other));
            (replies.len(), replies.capacity())
        };
        // Each of 500 sequences twice, in no order.
        (0..1_000).for_each(|step| _ = apply(1 + step * 7 % 500, 1));
        assert_eq!(apply(1, 1).0, 500);
        assert_eq!(apply(501, 501).0, 1);
        assert!(apply(502, 502).1 <= 8);
    }
}
