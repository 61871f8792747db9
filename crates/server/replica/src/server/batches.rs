//! One round of a server: the replica makes its batches, and its answers go to those who wait for them.

use raft_core::Instant;

use super::Server;
use super::access::Access;
use super::postponed::ServiceCall;
use super::service::Service;
use super::waiter::Waiter;
use crate::machine::StateMachine;
use crate::messages::answer::{Answer, Failure};
use crate::replica::work::Work;

impl<M: StateMachine, S: Service<M>> Server<M, S> {
    /// Lets the replica and the service take turns, until neither has anything for the other.
    pub(crate) fn make_batches(&mut self, now: Instant) -> Work<M> {
        let mut work = Work::none();

        loop {
            let answers = self.replica.make_batches(now, &mut work);

            // The service may follow an answer with another request.
            let mut has_answered = self.route_answers(now, answers);
            has_answered |= self.fail_readers_of_dropped_state(now);
            has_answered |= self.answer_readers(now);
            if has_answered {
                continue;
            }
            if self.is_service_paused() {
                break;
            }

            let mut access = Access::to(&mut self.replica);
            let has_requested = self.service.turn(now, &mut access, &mut self.replies);
            if !has_requested {
                break;
            }
        }

        work.replies = std::mem::take(&mut self.replies);
        work
    }

    /// Queues the reads that are ready, and delivers all other answers. Returns whether it has delivered any.
    fn route_answers(&mut self, now: Instant, answers: Vec<(Waiter<M, S::Waiter>, Answer)>) -> bool {
        let mut has_answered = false;

        for (waiter, answer) in answers {
            if answer != Answer::ReadReady {
                self.deliver(now, waiter, answer);
                has_answered = true;
                continue;
            }

            let is_long = matches!(&waiter, Waiter::Service(read) if !self.service.is_short(read));
            if let Err(refused) = self.reads.push(waiter, !is_long) {
                self.deliver(now, refused, Answer::Failed(Failure::Overloaded));
                has_answered = true;
            }
        }

        has_answered
    }

    /// Reads that were allowed before the state was dropped for a snapshot must not see what is left of it. Returns
    /// whether there were any.
    fn fail_readers_of_dropped_state(&mut self, now: Instant) -> bool {
        let restores = self.replica.snapshots_installed();
        let is_dropped = restores != self.restores;
        self.restores = restores;

        if !is_dropped || self.reads.is_empty() {
            return false;
        }

        self.fail_readers(now, Failure::NoLeader);
        true
    }

    /// Answers reads within the budget of this iteration. Returns whether there were any.
    fn answer_readers(&mut self, now: Instant) -> bool {
        let mut has_answered = false;

        while self.replica.is_machine_readable()
            && let Some(reader) = self.reads.next()
        {
            let frames_before = self.replies.frames.len();
            let is_of_service = matches!(reader, Waiter::Service(_));

            // The server may have been quarantined since the read was allowed.
            let is_quarantined = self.replica.is_quarantined();
            let answer = if is_quarantined { Answer::Failed(Failure::NoLeader) } else { Answer::ReadReady };
            self.deliver(now, reader, answer);
            has_answered = true;

            let effort = if is_of_service { self.service.last_effort() } else { 1 };
            let frames = self.replies.frames.get(frames_before..).unwrap_or_default();
            let size_bytes = frames.iter().map(|(_, frame)| frame.size_bytes()).sum();
            self.reads.charge(effort, size_bytes);
        }

        has_answered
    }

    /// Answers every pending request, as the server stops now.
    pub(crate) fn fail_pending_requests(&mut self, now: Instant) {
        self.fail_readers(now, Failure::Stopping);
        self.replica.abandon_requests();
    }

    fn fail_readers(&mut self, now: Instant, failure: Failure) {
        for reader in self.reads.take_all() {
            self.deliver(now, reader, Answer::Failed(failure));
        }
    }

    fn deliver(&mut self, now: Instant, waiter: Waiter<M, S::Waiter>, answer: Answer) {
        match (waiter, answer) {
            (Waiter::Service(waiter), answer) => self.call_service(now, ServiceCall::Answer(waiter, answer)),

            (Waiter::Read(read), Answer::ReadReady) => read(Ok(self.replica.machine())),
            (Waiter::Read(read), Answer::Failed(failure)) => read(Err(failure)),

            // The caller of a handle may have stopped waiting.
            (Waiter::Propose(caller), Answer::Applied(reply)) => _ = caller.send(Ok(reply)),
            (Waiter::Propose(caller), Answer::Failed(failure)) => _ = caller.send(Err(failure)),
            (Waiter::Transfer(caller), Answer::Transferred(leadership)) => _ = caller.send(Ok(leadership)),
            (Waiter::Transfer(caller), Answer::Failed(failure)) => _ = caller.send(Err(failure)),
            (Waiter::Change(caller), Answer::Members(members)) => _ = caller.send(Ok(members)),
            (Waiter::Change(caller), Answer::Failed(failure)) => _ = caller.send(Err(failure)),

            (waiter @ (Waiter::Read(_) | Waiter::Propose(_) | Waiter::Transfer(_) | Waiter::Change(_)), _) => {
                unreachable!("{waiter:?} has got the answer to another kind of request")
            }
        }
    }
}
