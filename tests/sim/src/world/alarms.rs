//! Where the guards of the servers show, and are given to the property *No false alarm*.

use std::fmt::Display;
use std::time::Duration;

use kv_store::api::{RequestErrorKind, ResponseBody};
use kv_store::{Limit, Refusal};
use raft_core::{Instant, NodeId};
use raft_net::{Frame, FrameKind, HandshakeRefusal};
use raft_node::{ConnectionId, NodeEvent};
use raft_replica::guards::{Circumstance, Guard};

use super::World;
use crate::checkers::answers::{self, Answered};
use crate::checkers::false_alarms;
use crate::checkers::identity::Rejection;
use crate::scenario::LATEST_LEVEL;
use crate::time::{MILLIS, SECONDS, Time};

impl World {
    /// Notes what a run contains from its beginning.
    pub(super) fn note_setup(&mut self) {
        let scenario = &self.scenario;
        let alarms = &mut self.checkers.alarms;

        if scenario.settings.has_small_limits() {
            alarms.note_everywhere(Circumstance::Overload);
        }
        if scenario.settings.supported_levels.iter().any(|level| *level < LATEST_LEVEL) {
            alarms.note_everywhere(Circumstance::OldProgram);
        }
        for node in scenario.nodes..scenario.machines() {
            alarms.note(node, Circumstance::Stranger);
        }
    }

    /// Notes that the run holds the cluster up from now on. Afterwards, it needs time to connect and to elect a leader.
    pub(crate) fn note_slowdown(&mut self, lasts: Time) {
        let aftermath = SECONDS + 4 * self.scenario.settings.election_timeout_ms * MILLIS;
        self.checkers.slowdowns.note(self.now..self.now + lasts + aftermath);
    }

    /// Notes that entries for `follower`, or its acknowledgement, were lost. One follower may lag without holding up a commit.
    /// If a second one does, the commit may have to wait until the leader asks again: at the first heartbeat after an
    /// election timeout.
    pub(super) fn note_loss(&mut self, follower: usize) {
        let heartbeat = self.scenario.settings.heartbeat_ms * MILLIS;
        let resent_after = self.scenario.settings.election_timeout_ms * MILLIS + heartbeat;
        let earlier = self.checkers.last_loss.replace((follower, self.now));

        if earlier.is_some_and(|(other, at)| other != follower && self.now <= at + heartbeat) {
            self.checkers.slowdowns.note(self.now..self.now + resent_after);
        }
    }

    /// Judges a guard by all that has happened to its machine.
    pub(crate) fn judge_guard(&mut self, node: usize, guard: Guard, sign: &dyn Display) {
        self.judge_guard_with(node, guard, sign, None);
    }

    /// The same, and by a circumstance of this moment.
    pub(super) fn judge_guard_with(
        &mut self,
        node: usize,
        guard: Guard,
        sign: &dyn Display,
        present: Option<Circumstance>,
    ) {
        let contains =
            |circumstance| present == Some(circumstance) || self.checkers.alarms.has_noted(node, circumstance);

        let verdict = false_alarms::judge(node, guard, sign, contains);
        self.require(verdict);
    }

    /// Judges a line of a server's log.
    pub(super) fn judge_event(&mut self, node: usize, event: &NodeEvent) {
        if let Some(guard) = Guard::of_event(event) {
            self.judge_guard(node, guard, event);
        }
    }

    /// Judges a rejected handshake by the two servers as they are now, whatever has happened earlier.
    pub(super) fn judge_rejection(&mut self, from: usize, to: usize, wanted: NodeId, refusal: &HandshakeRefusal) {
        let machine = |node| self.nodes.get(node).expect("a server of this run");
        let rejection = Rejection { nodes: &self.nodes, from: machine(from), to: machine(to), wanted, refusal };
        let contains = |circumstance| rejection.has(circumstance);

        let verdict = false_alarms::judge(to, Guard::of_rejection(refusal), refusal, contains);
        self.require(verdict);
    }

    /// Checks a frame that a server sends to a client, at `now` by its clock.
    pub(super) fn judge_response(&mut self, node: usize, now: Instant, connection: ConnectionId, frame: &Frame) {
        if frame.kind != FrameKind::Response || self.node(node).is_stray {
            return;
        }
        let Answered { response, waited, timeout } = match self.checkers.answers.answered(node, now, connection, frame)
        {
            Ok(answered) => answered,
            Err(what) => return self.require_property(answers::PROPERTY, Err(what)),
        };

        let kind = match &response.body {
            Err(error) => error.kind,
            Ok(ResponseBody::Written(Err(Refusal::Overloaded { .. }))) => RequestErrorKind::Overloaded,
            Ok(_) => return,
        };
        let guard = match kind {
            RequestErrorKind::Overloaded => Some(Guard::Shedding),
            RequestErrorKind::NoSpace => Some(Guard::SpaceRefusal),
            _ => None,
        };
        let Some(guard) = guard else { return };

        // A leader that has read its clock before a pause dates all that arrives meanwhile to the start of that pause.
        let sent = self.now.saturating_sub(waited.as_nanos() as Time);
        let backdated = sent - self.checkers.held_clocks.start_around(sent);
        let wait = sent - backdated..self.now;

        // The disks and links of some runs are always slower than the shortest timeouts.
        let injected = self.checkers.slowdowns.within(&wait) + self.longest_exchange();
        let held_up = Duration::from_nanos(injected).min(waited + Duration::from_nanos(backdated));

        // One result with large values fills a session until its client has it, and the client library then retries.
        let body = &response.body;
        let is_session_full =
            matches!(body, Ok(ResponseBody::Written(Err(Refusal::Overloaded { what: Limit::KeptReplies }))));
        let overload = (is_session_full && self.scenario.settings.has_large_values).then_some(Circumstance::Overload);

        let sign = format_args!("{body:?} after {waited:?} of {timeout:?}, of which faults explain {held_up:?}");
        self.judge_guard_with(node, guard, &sign, overload.or(Circumstance::of_failed_write(held_up, timeout)));
    }
}
