//! Sessions: what makes a retry apply once (§6.3).
//!
//! A session is a random client ID and a creation time in cluster time. Opening one costs nothing, since the store creates it
//! at its first write. Each write gets a sequence number, and its header is made once: every retry carries the same bytes, so
//! the store recognises them. The header also names the lowest sequence without a response, so that the store can drop the
//! replies below it.
//!
//! - A session that was idle for half of the store's window is replaced, while the store surely still knows it: an application
//!   that wakes up after a day does not begin with a refusal.
//! - The store keeps a bounded number of replies per session, from the lowest write without a response on. One slow write,
//!   overtaken by thousands, would use them up. So a session whose sequences are too far apart takes no more writes until the
//!   slow one has its response, and another session takes them.
//! - The store also keeps a bounded number of sessions, each for ten minutes after its last write. A program that writes once
//!   and exits would leave one behind each time. So it gives each write a session that ends with it ([`SessionHeader::only`]).

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kv_store::{ClientId, SessionHeader, Stamp};

use crate::error::{Error, ErrorKind};

/// How far a session's newest write may be from its lowest one without a response: half of the replies the store keeps.
const MAX_SPREAD: u64 = 512;

/// The most sessions that the ordinary writes of a program open. Each but the last waits for a slow write.
pub(crate) const MAX_SESSIONS: usize = 16;

/// The sessions of a client.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sessions {
    live: Arc<Mutex<Vec<Session>>>,
    /// Whether each write has its own session, which ends with it.
    end_with_each_write: bool,
}

#[derive(Debug)]
struct Session {
    client: ClientId,
    birth: Stamp,
    next_sequence: u64,
    unanswered: BTreeSet<u64>,
    last_used: Stamp,
}

/// A write's sequence in its session, for as long as its response matters. Once it is dropped, also because the caller has
/// stopped waiting, the next write releases the reply that the store keeps.
#[derive(Debug)]
pub(crate) struct SequenceTicket {
    header: SessionHeader,
    sessions: Sessions,
}

impl Sessions {
    /// Those of a client that rarely writes more than once.
    pub(crate) fn of_one_write_each() -> Self {
        Self { end_with_each_write: true, ..Self::default() }
    }

    /// The next sequence for a write at cluster time `now`, to be applied before `deadline` or never. Opens a new session,
    /// under the ID that `draw` returns, if there is no usable one.
    ///
    /// # Errors
    /// [`ErrorKind::Overloaded`] if `max_sessions` are full of writes that wait for their responses.
    pub(crate) fn begin(
        &self,
        now: Stamp,
        deadline: Stamp,
        max_sessions: usize,
        draw: impl FnOnce() -> ClientId,
    ) -> Result<SequenceTicket, Error> {
        if self.end_with_each_write {
            return Ok(SequenceTicket { header: SessionHeader::only(draw(), now, deadline), sessions: self.clone() });
        }

        let mut live = self.lock();
        live.retain(|session| !session.was_idle_too_long(now));

        let is_full = live.len() >= max_sessions;
        let header = match live.iter_mut().find(|session| session.spread() < MAX_SPREAD) {
            Some(session) => session.next(now, deadline),
            None if is_full => {
                let message = "too many writes of this client are in flight; wait for some before writing more";
                return Err(Error::new(ErrorKind::Overloaded, message));
            }
            None => {
                let mut session = Session::new(draw(), now);
                let header = session.next(now, deadline);
                live.push(session);
                header
            }
        };

        Ok(SequenceTicket { header, sessions: self.clone() })
    }

    /// Uses the session `client` no more: the store does not know it.
    pub(crate) fn forget(&self, client: ClientId) {
        self.lock().retain(|session| session.client != client);
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Session>> {
        // Nothing between lock and unlock leaves a session half changed, so a panic elsewhere does no harm.
        self.live.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Session {
    const fn new(client: ClientId, birth: Stamp) -> Self {
        Self { client, birth, next_sequence: 1, unanswered: BTreeSet::new(), last_used: birth }
    }

    const fn was_idle_too_long(&self, now: Stamp) -> bool {
        now.0.saturating_sub(self.last_used.0) > kv_store::SESSION_WINDOW_NS / 2
    }

    fn lowest_unanswered(&self) -> u64 {
        self.unanswered.first().copied().unwrap_or(self.next_sequence)
    }

    fn spread(&self) -> u64 {
        self.next_sequence - self.lowest_unanswered()
    }

    fn next(&mut self, now: Stamp, deadline: Stamp) -> SessionHeader {
        let sequence = self.next_sequence;
        self.next_sequence += 1;
        self.unanswered.insert(sequence);
        self.last_used = now;
        let lowest_unanswered = self.lowest_unanswered();
        SessionHeader { client: self.client, birth: self.birth, sequence, lowest_unanswered, deadline }
    }
}

impl SequenceTicket {
    /// The header of the envelope, the same in every attempt.
    pub(crate) const fn header(&self) -> &SessionHeader {
        &self.header
    }
}

impl Drop for SequenceTicket {
    fn drop(&mut self) {
        let mut live = self.sessions.lock();
        if let Some(session) = live.iter_mut().find(|session| session.client == self.header.client) {
            session.unanswered.remove(&self.header.sequence);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WINDOW: u64 = kv_store::SESSION_WINDOW_NS;

    fn begin(sessions: &Sessions, now: u64, id: u64) -> SequenceTicket {
        sessions.begin(Stamp(now), Stamp(now + 5), MAX_SESSIONS, || ClientId(id)).unwrap()
    }

    fn place(ticket: &SequenceTicket) -> (u64, u64, u64) {
        (ticket.header.client.0, ticket.header.sequence, ticket.header.lowest_unanswered)
    }

    #[test]
    fn lowest_unanswered_follows_the_writes_in_flight() {
        let sessions = Sessions::default();
        let first = begin(&sessions, 100, 7);
        let second = begin(&sessions, 101, 8);
        assert_eq!(place(&first), (7, 1, 1));
        assert_eq!(place(&second), (7, 2, 1));
        drop(first);
        let third = begin(&sessions, 102, 9);
        assert_eq!(place(&third), (7, 3, 2));
        drop(third);
        drop(second);
        assert_eq!(place(&begin(&sessions, 103, 10)), (7, 4, 4));
    }

    #[test]
    fn writes_share_the_birth_and_have_their_own_deadlines() {
        let sessions = Sessions::default();
        let first = begin(&sessions, 100, 7);
        assert_eq!((first.header().birth, first.header().deadline), (Stamp(100), Stamp(105)));
        let second = begin(&sessions, 200, 8);
        assert_eq!((second.header().birth, second.header().deadline), (Stamp(100), Stamp(205)));
    }

    #[test]
    fn session_idle_for_half_the_window_is_replaced() {
        let sessions = Sessions::default();
        drop(begin(&sessions, 0, 7));
        assert_eq!(place(&begin(&sessions, WINDOW / 2, 8)), (7, 2, 2));
        let renewed = begin(&sessions, WINDOW + 1, 9);
        assert_eq!((place(&renewed), renewed.header().birth), ((9, 1, 1), Stamp(WINDOW + 1)));
    }

    #[test]
    fn forgotten_session_does_not_affect_its_successor() {
        let sessions = Sessions::default();
        let old = begin(&sessions, 0, 7);
        sessions.forget(ClientId(7));
        let new = begin(&sessions, 1, 8);
        assert_eq!(place(&new), (8, 1, 1));
        // Neither a second report about the old one nor its end touches the new one.
        sessions.forget(ClientId(7));
        drop(old);
        assert_eq!(place(&begin(&sessions, 2, 9)), (8, 2, 1));
    }

    #[test]
    fn each_write_of_a_one_shot_client_has_its_own_session() {
        let sessions = Sessions::of_one_write_each();
        let (first, second) = (begin(&sessions, WINDOW, 7), begin(&sessions, WINDOW, 8));
        assert_eq!([&first, &second].map(place), [7, 8].map(|client| (client, u64::MAX, u64::MAX)));
        drop(first);
        sessions.forget(ClientId(8));
        assert_eq!(place(&begin(&sessions, WINDOW, 9)), (9, u64::MAX, u64::MAX));
    }

    #[test]
    fn one_slow_write_does_not_use_up_the_kept_replies() {
        let sessions = Sessions::default();
        let slow = begin(&sessions, 0, 7);
        for _ in 1..MAX_SPREAD {
            assert_eq!(begin(&sessions, 0, 8).header().client, ClientId(7));
        }
        // The spread is used up: another session takes over until the slow write has its response.
        assert_eq!(place(&begin(&sessions, 0, 8)), (8, 1, 1));
        drop(slow);
        assert_eq!(place(&begin(&sessions, 0, 9)), (7, MAX_SPREAD + 1, MAX_SPREAD + 1));
    }

    #[test]
    fn writes_in_flight_are_bounded() {
        let sessions = Sessions::default();
        let most = MAX_SPREAD * MAX_SESSIONS as u64;
        let tickets: Vec<SequenceTicket> = (0..most).map(|id| begin(&sessions, 0, id)).collect();
        let refused = sessions.begin(Stamp(0), Stamp(1), MAX_SESSIONS, || ClientId(1)).unwrap_err();
        assert_eq!((refused.kind(), refused.maybe_applied()), (ErrorKind::Overloaded, false));
        drop(tickets);
        assert!(sessions.begin(Stamp(0), Stamp(1), MAX_SESSIONS, || ClientId(1)).is_ok());
    }
}
