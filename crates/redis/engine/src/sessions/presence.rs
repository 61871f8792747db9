//! Whether a client may have left. One that times out goes on at another node, and its old command must not overtake what it does there.
//!
//! The end of its input shows that. But the end may be lost with the network or with a frozen host, so a node cannot know if it was
//! *absent*: a leader elsewhere has served others without it. A pause alone is no absence. All times are on one monotonic clock.

use std::ops::Range;
use std::time::Duration;

/// No machine vanishes and starts again within this time.
const MIN_REBOOT: Duration = Duration::from_secs(2);
/// A busy node that stays with the majority may learn of its leader this late, however short the election timeout is.
const MIN_ABSENCE: Duration = Duration::from_millis(500);
/// A client that has waited for less, and closes its connection, has hardly timed out.
pub(crate) const MIN_TIMEOUT: Duration = Duration::from_millis(500);

/// Why a client may have left.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// It has closed the connection, as a script does that pipes its commands into `nc`. The wait for an executor was brief.
    ClosedAtOnce,
    /// The same after a longer wait.
    Closed,
    /// The connection is open, but its node might not have noticed its end.
    NodeWasAbsent,
}

/// What a node knows about the client of one connection.
#[derive(Clone, Copy, Debug, Default)]
pub struct Presence {
    last_input: Duration,
    /// No earlier absence matters.
    attached_at: Duration,
    waits_since: Duration,
    has_ended: bool,
}

impl Presence {
    /// Notes input that has just arrived.
    pub const fn note_input(&mut self, now: Duration) {
        self.last_input = now;
    }

    /// Notes that the client has closed the connection, or its half of it. TCP does not tell which.
    pub const fn note_end(&mut self) {
        self.has_ended = true;
    }

    /// Notes that the connection goes to an executor.
    pub const fn note_attachment(&mut self, now: Duration) {
        self.attached_at = now;
    }

    /// Notes that the connection begins to wait for an executor.
    pub const fn note_waiting(&mut self, now: Duration) {
        self.waits_since = now;
    }

    /// Why the client may have left, given the end of its node's last absence.
    #[must_use]
    pub fn doubt(&self, now: Duration, absent_until: Option<Duration>) -> Option<Doubt> {
        let seen_at = self.last_input.max(self.attached_at);
        let was_absent = absent_until.is_some_and(|until| seen_at <= until);
        if !self.has_ended {
            return was_absent.then_some(Doubt::NodeWasAbsent);
        }

        let has_waited = was_absent || now >= self.waits_since + MIN_TIMEOUT;
        Some(if has_waited { Doubt::Closed } else { Doubt::ClosedAtOnce })
    }

    /// Whether a reset comes from the client's program. Some libraries close a connection in that way, which overtakes the acknowledgement
    /// of their last reply. A machine that has restarted sends one too, and has received nothing.
    #[must_use]
    pub fn is_reset_deliberate(&self, now: Duration) -> bool {
        now < self.last_input + MIN_REBOOT
    }
}

/// When a node has known which leader.
#[derive(Clone, Debug, Default)]
pub struct Contact {
    /// Of the latest leader.
    term: u64,
    /// Present while it knows no leader.
    lost_at: Option<Duration>,
    /// When it has last found the leader of that term, and when it had lost it before, unless that leader was new.
    found_at: Duration,
    former_loss: Option<Duration>,
    /// When a new leader has last served without this node.
    unnoticed: Range<Duration>,
    absent_until: Option<Duration>,
}

impl Contact {
    /// Notes the term of the leader that the node knows, if any.
    pub fn note_leader(&mut self, now: Duration, term: Option<u64>) {
        let Some(term) = term else {
            self.lost_at.get_or_insert(now);
            return;
        };

        let lost_at = self.lost_at.take();
        if std::mem::replace(&mut self.term, term) != term {
            self.former_loss = None;
            self.found_at = now;
        } else if lost_at.is_some() {
            self.former_loss = lost_at;
            self.found_at = now;
        }
    }

    /// Notes since when the executor of that leader serves clients.
    pub fn note_executor(&mut self, serves_since: Duration, election_timeout: Duration) {
        let missed_since = self.former_loss.unwrap_or_default().max(serves_since);
        if self.found_at > missed_since + election_timeout.max(MIN_ABSENCE) {
            self.absent_until = Some(self.found_at);
        }

        if self.former_loss.is_none() {
            self.unnoticed = serves_since..self.found_at;
        }
    }

    /// The end of the node's last absence, given the end of its last pause. No time is too short if a new leader has served during that.
    #[must_use]
    pub fn absent_until(&self, woke_at: Option<Duration>) -> Option<Duration> {
        let was_replaced = woke_at.is_some_and(|woke_at| self.unnoticed.contains(&woke_at));
        self.absent_until.max(was_replaced.then_some(self.unnoticed.end))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn at(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn a_node_was_absent_only_if_a_leader_has_served_without_it() {
        for (what, leaders, serves_since, woke_at, is_absent) in [
            ("cut off from a new leader", &[(10, None), (20, Some(2))][..], 11, None, true),
            ("cut off from the same leader", &[(10, None), (19, None), (20, Some(1))], 1, None, true),
            ("a long election", &[(10, None), (20, Some(2))], 20, None, false),
            ("a lost heartbeat", &[(19, None), (20, Some(1))], 1, None, false),
            ("a link that is opened late", &[(10, Some(2)), (20, Some(2))], 10, None, false),
            ("a busy node", &[(20, Some(2))], 18, None, false),
            ("a leader that is replaced during its pause", &[(20, Some(2))], 18, Some(19), true),
            ("an election after a pause of all", &[(20, Some(2))], 19, Some(18), false),
            ("a paused follower", &[(18, None), (20, Some(1))], 1, Some(19), false),
            ("a pause after the election", &[(20, Some(2))], 18, Some(21), false),
        ] {
            let mut contact = Contact::default();
            contact.note_leader(at(1), Some(1));
            leaders.iter().for_each(|(time, term)| contact.note_leader(at(*time), *term));

            contact.note_executor(at(serves_since), at(3));
            assert_eq!(contact.absent_until(woke_at.map(at)), is_absent.then_some(at(20)), "{what}");
        }
    }

    #[test]
    fn an_absence_matters_until_the_client_is_heard_or_has_moved() {
        for note in [Presence::note_input, Presence::note_attachment] {
            let mut presence = Presence::default();
            note(&mut presence, at(5));

            let doubts = [None, Some(at(4)), Some(at(6))].map(|absent_until| presence.doubt(at(7), absent_until));
            assert_eq!(doubts, [None, None, Some(Doubt::NodeWasAbsent)]);
        }
    }

    #[test]
    fn a_connection_that_has_ended_during_an_absence_has_not_ended_at_once() {
        let mut presence = Presence::default();
        presence.note_waiting(at(7));
        presence.note_end();

        let doubts = [None, Some(at(6))].map(|absent_until| presence.doubt(at(7), absent_until));
        assert_eq!(doubts, [Some(Doubt::ClosedAtOnce), Some(Doubt::Closed)]);
    }

    #[test]
    fn a_new_leader_does_not_make_a_reset_deliberate() {
        let mut presence = Presence::default();
        presence.note_input(at(5));
        assert!(presence.is_reset_deliberate(at(6)));

        presence.note_attachment(at(9));
        assert!(!presence.is_reset_deliberate(at(9)));
    }
}
