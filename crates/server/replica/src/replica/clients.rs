//! The requests of clients: each is added to the table of pending requests, and answered exactly once.

use std::time::Duration;

use bytes::Bytes;
use raft_core::{Input, Instant, LogIndex, LogPosition, NodeId, Raft};

use super::requests::large_replies::MAX_WHOLE_REPLY_BYTES;
use super::requests::{QueuedCommand, Route, Sender, Ticket};
use super::shared::pending::{self, Kind, NEVER, PendingRequest, RequestId, Requester};
use super::{ClientName, MemberRequest, Replica, Request};
use crate::machine::StateMachine;
use crate::machine::tuning::Tuning;
use crate::messages::answer::{Answer, Failure, MAX_COMMAND_BYTES};
use crate::observe::recorder::Observation;

/// How often deadlines are checked.
const EXPIRY_INTERVAL: Duration = Duration::from_millis(50);
/// The part of a timeout that counts as its last moment.
const LAST_PART: u32 = 20;

impl<M: StateMachine, W> Replica<M, W> {
    /// Takes the request of a client that waits until `deadline`.
    #[inline]
    pub(crate) fn handle_request(&mut self, waiter: W, request: Request, deadline: Instant) {
        let client = Requester::Client(waiter);

        match request {
            Request::Propose(command) => self.admit_command(client, None, Route::ToLeader, command, deadline),
            Request::ProposeFor { client: name, number, command } => {
                self.admit_command(client, Some((name, number)), Route::ToLeader, command, deadline);
            }
            Request::ProposeIn(term, command) => {
                self.admit_command(client, None, Route::InTerm(term), command, deadline);
            }
            Request::Vet(command) => self.admit_question(client, command, deadline),
            Request::Read => self.admit_read(client, deadline, self.refusal_to_read()),
            Request::LeaseRead => self.admit_lease_read(client, deadline),
            Request::ReadForCopy => self.admit_read(client, deadline, self.refusal_to_copy()),
            Request::ReadLocal { revision } => self.admit_local_read(client, revision, deadline),

            // These two are in no batch: they step the protocol at once.
            Request::Transfer { to } => {
                self.admit_transfer(client, to, deadline);
                self.settle();
            }
            Request::ChangeMembership(wanted) => {
                self.admit_change(client, wanted, deadline);
                self.settle();
            }

            Request::CopyState { covers } => {
                if let Some(request) = self.admit(Kind::StateCopy, None, client, deadline) {
                    match self.check_copy(covers.unwrap_or(self.shared.applied)) {
                        Ok(()) => self.snapshots.begin_copy(&mut self.shared, request, covers),
                        Err(failure) => self.shared.fail(request, failure),
                    }
                }
            }
            Request::ContinueCopy(place) => {
                if let Some(request) = self.admit(Kind::StateCopy, None, client, deadline) {
                    self.snapshots.continue_copy(&mut self.shared, request, place);
                }
            }
        }
    }

    /// `client` has the name of the client and its number for the request, if those are known.
    pub(super) fn admit_command(
        &mut self,
        requester: Requester<W>,
        client: Option<(ClientName, u64)>,
        route: Route,
        command: Bytes,
        deadline: Instant,
    ) {
        let command = if let Requester::Client(_) = requester { self.sign(command) } else { command };
        let label = M::tuning().label(&command);
        let (sender, number) = match (client, &requester) {
            (Some((name, number)), _) => (Sender::Client(name), number),
            (None, Requester::Client(_)) => (Sender::Session { follower: None, session: label.session }, 0),
            (None, Requester::Follower { id, .. }) => {
                (Sender::Session { follower: Some(*id), session: label.session }, 0)
            }
        };
        let Some(request) = self.admit(Kind::Command, Some(&command), requester, deadline) else { return };

        // A follower forwards the command and leaves it to the leader to estimate its cost.
        let effort = if self.shared.is_leader() { M::tuning().expected_effort(&self.machine, &command) } else { 0 };
        let ticket = Ticket::new(request, label, command.len(), effort);

        let queued = QueuedCommand { ticket, command, sender, number, route, arrived: self.shared.now, deadline };
        self.requests.admit_command(&mut self.shared, queued);
    }

    /// Refuses the command with this number, or all, of a client that has stopped waiting, unless it is in a log.
    pub(crate) fn withdraw(&mut self, client: ClientName, number: Option<u64>) {
        self.requests.commands.admission.withdraw(&mut self.shared, Sender::Client(client), number);
        self.answer_requests();
    }

    fn admit_question(&mut self, client: Requester<W>, command: Bytes, deadline: Instant) {
        let Some(request) = self.admit(Kind::Read, None, client, deadline) else { return };
        if command.len() > MAX_COMMAND_BYTES {
            return self.shared.fail(request, Failure::TooLarge);
        }

        let earlier = self.membership.earlier_versions(&self.shared);
        self.vetting.ask(&mut self.shared, request, command, &earlier);
    }

    fn admit_read(&mut self, client: Requester<W>, deadline: Instant, refusal: Option<Failure>) {
        self.shared.counters.reads += 1;
        let Some(request) = self.admit(Kind::Read, None, client, deadline) else { return };

        match refusal {
            Some(refusal) => self.shared.fail(request, refusal),
            None => self.requests.reads.admit(request),
        }
    }

    /// The clock was read after the client had begun its request. If the lease held then, no other leader had committed anything,
    /// so the commit index is a read index. A later pause changes nothing about that.
    fn admit_lease_read(&mut self, client: Requester<W>, deadline: Instant) {
        self.renew_lease();

        let refusal = self.refusal_to_read();
        let holds = refusal.is_none() && self.lease(self.shared.now).is_some();
        let Some(index) = self.raft().filter(|_| holds).map(Raft::commit_index) else {
            return self.admit_read(client, deadline, refusal);
        };

        if let Some(request) = self.admit(Kind::Read, None, client, deadline) {
            self.shared.counters.lease_reads += 1;
            self.requests.reads.admit_at(request, index);
        }
    }

    fn admit_local_read(&mut self, client: Requester<W>, revision: u64, deadline: Instant) {
        self.shared.counters.local_reads += 1;
        let Some(request) = self.admit(Kind::Read, None, client, deadline) else { return };

        if self.machine.revision() >= revision && self.shared.is_state_usable() && !self.state_check.is_disputed() {
            self.shared.answer(request, Answer::ReadReady);
        } else if let Some(refusal) = self.refusal_to_read() {
            self.shared.fail(request, refusal);
        } else {
            self.requests.reads.admit_local(request, revision);
        }
    }

    /// Answers with [`Answer::ReadReady`] at once, and counts no read.
    pub(crate) fn defer(&mut self, waiter: W) {
        self.answers.push((waiter, Answer::ReadReady));
    }

    fn refusal_to_read(&self) -> Option<Failure> {
        if self.state_check.is_disputed() { Some(Failure::NoLeader) } else { self.refusal_to_copy() }
    }

    fn refusal_to_copy(&self) -> Option<Failure> {
        let is_in_doubt = self.is_quarantined() || self.rollback_check.is_silent();
        if is_in_doubt { Some(Failure::NoLeader) } else { self.requests.refusal(&self.shared) }
    }

    pub(super) fn admit_transfer(&mut self, requester: Requester<W>, to: Option<NodeId>, deadline: Instant) {
        let was_forwarded = matches!(requester, Requester::Follower { .. });
        if let Some(request) = self.admit(Kind::Transfer, None, requester, deadline) {
            self.requests.transfer(&mut self.shared, request, to, deadline, was_forwarded);
        }
    }

    fn admit_change(&mut self, client: Requester<W>, wanted: MemberRequest, deadline: Instant) {
        let Some(request) = self.admit(Kind::MemberChange, None, client, deadline) else { return };

        let refusal = self.disk_full.refusal(&self.shared);
        self.membership.request_change(&mut self.shared, request, wanted, refusal);
    }

    /// Keeps the file of a snapshot at `covers` or later for a while. `None` if one has to be taken first.
    pub(crate) fn keep_snapshot(&mut self, covers: LogIndex) -> Result<Option<LogPosition>, Failure> {
        self.check_copy(covers)?;

        match self.snapshots.keep_for_copy(&self.shared, covers) {
            // The latest one stays until the next is complete, and its reader only has to open it.
            Err(Failure::Overloaded) => Ok(self.raft().and_then(|raft| raft.snapshot()).map(|latest| latest.last)),
            kept => kept,
        }
    }

    fn admit(
        &mut self,
        kind: Kind,
        command: Option<&Bytes>,
        requester: Requester<W>,
        deadline: Instant,
    ) -> Option<RequestId> {
        // A silent server may still take itself for the leader. Its own state stays readable, as it may be the only copy.
        let is_silent = self.rollback_check.is_silent() || self.membership.is_in_copied_cluster();
        let is_rescue = matches!(kind, Kind::Read | Kind::StateCopy);
        if self.is_contested() || (is_silent && !is_rescue) {
            self.reply(requester, Answer::Failed(Failure::NoLeader));
            return None;
        }

        let is_of_client = matches!(requester, Requester::Client(_));
        match self.pending.admit(kind, requester, self.shared.now, deadline) {
            Ok(request) => {
                if is_of_client {
                    self.shared.record(Observation::Requested {
                        id: request.to_short_number(),
                        kind: kind.name(),
                        command,
                    });
                }
                Some(request)
            }
            Err(requester) => {
                self.reply(requester, Answer::Failed(Failure::Overloaded));
                None
            }
        }
    }

    /// Delivers the answers that the topics have left.
    pub(super) fn answer_requests(&mut self) {
        if self.shared.answers.is_empty() {
            return;
        }

        let mut answers = std::mem::take(&mut self.shared.answers);
        self.answers.reserve(answers.len());
        for (request, answer) in answers.drain(..) {
            let Some(PendingRequest { kind, requester, timeout, deadline }) = self.pending.take(request) else {
                continue;
            };

            if let Requester::Client(_) = requester {
                self.shared.record(Observation::Answered { id: request.to_short_number(), answer: &answer });
            }

            // A reply at the last moment is most likely too late for its client, so it shows no health.
            let is_late = matches!(answer, Answer::Applied(_)) && deadline.since(self.shared.now) < timeout / LAST_PART;
            if kind == Kind::Command && !is_late {
                self.health.all_commands.note(self.shared.now, timeout, &answer);
                if let Requester::Client(_) = requester {
                    self.health.own_commands.note(self.shared.now, timeout, &answer);
                }
            }

            self.reply(requester, answer);
        }
        self.shared.answers = answers;
    }

    fn reply(&mut self, requester: Requester<W>, answer: Answer) {
        match requester {
            Requester::Client(waiter) => self.answers.push((waiter, answer)),
            Requester::Follower { id, forward } => self.reply_to_follower(id, forward, answer),
        }
    }

    fn reply_to_follower(&mut self, id: NodeId, forward: u64, answer: Answer) {
        if let Answer::Applied(reply) = &answer
            && reply.len() > MAX_WHOLE_REPLY_BYTES
        {
            return self.large_replies.begin(&mut self.shared, (id, forward), reply.clone());
        }

        self.shared.messages.extend(pending::reply_to_follower(forward, answer).map(|reply| (id, reply)));
    }

    /// Answers the requests whose deadline has passed, and the commands that would miss theirs.
    pub(super) fn expire_requests(&mut self) {
        self.expire_at = self.shared.now.after(EXPIRY_INTERVAL);
        self.requests.commands.shed_overdue(&mut self.shared);
        self.answer_requests();

        let overdue = self.pending.overdue(self.shared.now);
        if !overdue.is_empty() {
            for (request, kind) in overdue {
                let failure = match kind {
                    Kind::MemberChange => self.membership.take_overdue_change(request),
                    Kind::Command | Kind::Read | Kind::Transfer | Kind::StateCopy => Failure::Timeout,
                };
                self.shared.fail(request, failure);
            }
            self.answer_requests();
            let pending = &self.pending;
            self.requests.drop_answered(&mut self.shared, |request| pending.has(request));
        }

        self.membership.try_changes(&mut self.shared);
        self.large_replies.drop_stalled(self.shared.now);

        let earlier = self.membership.earlier_versions(&self.shared);
        self.vetting.tick(&mut self.shared, &earlier, |request| self.pending.has(request));
    }

    // --- stopping ------------------------------------------------------------------------------------------------

    /// Begins to stop: new requests are rejected, pending ones may still be answered. A leader first transfers its
    /// leadership, and requests that arrive during the transfer go to the new leader.
    pub(crate) fn stop(&mut self, now: Instant) {
        self.shared.now = now;
        self.shared.is_stopping = true;

        if self.shared.is_leader() && !self.is_transferring() {
            self.shared.step(Input::Transfer { to: None });
            self.settle();
        }
    }

    /// The number of pending requests.
    pub fn pending_requests(&self) -> usize {
        self.pending.count()
    }

    /// Whether a stopping server may end: no request is pending, and no leadership transfer.
    pub(crate) fn is_drained(&self) -> bool {
        self.pending_requests() == 0 && !self.is_transferring()
    }

    /// Answers every pending request, as the server stops now.
    pub(crate) fn abandon_requests(&mut self) {
        self.requests.commands.admission.refuse_waiting(&mut self.shared, Failure::Stopping);
        self.membership.refuse_waiting(&mut self.shared);
        self.answer_requests();

        for (request, kind) in self.pending.overdue(NEVER) {
            self.shared.fail(request, if kind == Kind::StateCopy { Failure::Stopping } else { Failure::Timeout });
        }
        self.answer_requests();
    }
}
