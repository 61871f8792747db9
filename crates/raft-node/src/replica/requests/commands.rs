//! Commands on their way from the client to the state machine: batched, appended to this leader's log or forwarded to
//! the leader, and answered once applied (§3.5).
//!
//! Batches form from what is waiting, never by a timer.

use std::collections::VecDeque;

use bytes::{Bytes, BytesMut};
use raft_core::{Instant, LogIndex, LogPosition, NodeId, ProposalRefusal, Raft, Term};

use super::forwards::{Forwards, milliseconds};
use super::load::Load;
use crate::messages::answer::{Answer, Failure};
use crate::messages::peer::PeerMessage;
use crate::observe::metrics::Limit;
use crate::replica::pending::RequestId;
use crate::replica::shared::Shared;

/// The maximum size of all commands in progress, waiting or uncommitted. Further ones are rejected as `Overloaded`.
const MAX_BYTES: usize = 64 << 20;
/// The maximum number of commands in progress.
const MAX_COMMANDS: usize = 65_536;
/// The maximum cost of the commands in progress ([`crate::StateMachine::expected_effort`]). Further ones are rejected
/// as `Overloaded`. This much work takes a second or two. So clients that wait for five seconds get their answers, and
/// no node is busy for minutes with commands that have timed out.
const MAX_EFFORT: usize = 1_000_000;
/// The maximum cost of the unapplied commands in the log; the rest is held back. So later commands, and a new leader,
/// wait for some tens of milliseconds at most.
const MAX_EFFORT_IN_LOG: usize = 50_000;
/// The approximate maximum size of a batch, which keeps messages and writes small.
const MAX_BATCH_BYTES: usize = 4 << 20;

/// A command that is not in a log yet.
#[derive(Debug)]
pub(super) struct QueuedCommand {
    pub(super) request: RequestId,
    pub(super) command: Bytes,
    pub(super) load: Load,
    /// The deadline to send with it if it is forwarded.
    pub(super) deadline: Instant,
    pub(super) route: Route,
}

/// Which leader may append a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::replica) enum Route {
    /// Any: a follower forwards it.
    ToLeader,
    /// Only this server, as a follower has forwarded it here.
    Here,
    /// Only this server, in this term.
    InTerm(Term),
}

/// An unapplied command in this leader's log. It counts towards the limits even after its request has timed out: a log
/// that no majority accepts must not grow.
#[derive(Debug)]
struct InLog {
    request: RequestId,
    position: LogPosition,
    load: Load,
}

#[derive(Debug, Default)]
pub(in crate::replica) struct Commands {
    waiting: Vec<QueuedCommand>,
    /// In the order of the log: a server fails them all when it becomes leader.
    in_log: VecDeque<InLog>,
    /// The load of all commands in progress, including forwarded ones.
    load: Load,
    effort_in_log: usize,
}

impl Commands {
    pub(in crate::replica) fn limits(&self) -> [Limit; 4] {
        [
            Limit::new("pending_writes", MAX_COMMANDS).with_use(self.load.commands),
            Limit::new("pending_write_bytes", MAX_BYTES).with_use(self.load.bytes),
            Limit::new("pending_keys", MAX_EFFORT).with_use(self.load.effort),
            Limit::new("unapplied_keys", MAX_EFFORT_IN_LOG).with_use(self.effort_in_log),
        ]
    }

    /// Adds a command to the next batch. Returns `false` if a limit is reached.
    pub(super) fn admit(&mut self, command: QueuedCommand) -> bool {
        let (ours, more) = (self.load, command.load);
        let is_too_much_work = more.effort > 0 && ours.effort + more.effort > MAX_EFFORT;
        if ours.commands >= MAX_COMMANDS || ours.bytes + more.bytes > MAX_BYTES || is_too_much_work {
            return false;
        }
        self.load += more;
        self.waiting.push(command);
        true
    }

    /// Whether a command was held back that the log has capacity for by now.
    pub(super) fn can_take_batch(&self) -> bool {
        self.waiting.first().is_some_and(|first| has_capacity(self.effort_in_log, first.load.effort))
    }

    /// Takes the next batch: the waiting commands in order, up to the size of a batch and the capacity of the log.
    /// Empty if none is waiting or all are held back.
    fn take_batch(&mut self) -> Vec<QueuedCommand> {
        let (mut room, mut effort_in_log, mut count) = (MAX_BATCH_BYTES, self.effort_in_log, 0);
        for QueuedCommand { load, .. } in &self.waiting {
            if (count > 0 && load.bytes > room) || !has_capacity(effort_in_log, load.effort) {
                break;
            }
            room = room.saturating_sub(load.bytes);
            effort_in_log += load.effort;
            count += 1;
        }
        let rest = self.waiting.split_off(count);
        std::mem::replace(&mut self.waiting, rest)
    }

    /// Appends the waiting commands to this leader's log, unless there is a reason to reject them, or forwards them to
    /// the leader.
    pub(super) fn propose(
        &mut self,
        shared: &mut Shared,
        forwards: &mut Forwards,
        is_accepted: fn(&Bytes) -> bool,
        refusal: impl Fn(&Shared) -> Option<Failure>,
    ) {
        self.refuse_other_terms(shared);
        loop {
            let batch = self.take_batch();
            if batch.is_empty() {
                return;
            }
            match shared.leader() {
                Some(leader) if leader == shared.id() => match refusal(shared) {
                    None => self.append(shared, batch),
                    Some(failure) => {
                        let passes =
                            |queued: &QueuedCommand| failure == Failure::NoSpace && is_accepted(&queued.command);
                        let (accepted, refused): (Vec<_>, Vec<_>) = batch.into_iter().partition(passes);
                        refused.iter().for_each(|command| self.refuse(shared, command, failure));
                        if !accepted.is_empty() {
                            self.append(shared, accepted);
                        }
                    }
                },
                leader => batch.into_iter().for_each(|command| self.forward(shared, forwards, leader, command)),
            }
        }
    }

    fn refuse_other_terms(&mut self, shared: &mut Shared) {
        let current = shared.raft().map(Raft::term);
        let is_of_other_term =
            |queued: &mut QueuedCommand| matches!(queued.route, Route::InTerm(term) if Some(term) != current);
        let refused: Vec<_> = self.waiting.extract_if(.., is_of_other_term).collect();
        refused.iter().for_each(|command| self.refuse(shared, command, Failure::NotLeader));
    }

    fn forward(
        &mut self,
        shared: &mut Shared,
        forwards: &mut Forwards,
        leader: Option<NodeId>,
        command: QueuedCommand,
    ) {
        match leader {
            _ if command.route != Route::ToLeader => self.refuse(shared, &command, Failure::NotLeader),
            None => self.refuse(shared, &command, Failure::NoLeader),
            Some(leader) => {
                let QueuedCommand { request, command, load, deadline, .. } = command;
                shared.counters.proposals_forwarded += 1;
                let (id, timeout_ms) =
                    (forwards.note(leader, request, Some(load)), milliseconds(deadline.since(shared.now)));
                shared.send(leader, PeerMessage::Forward { id, timeout_ms, command });
            }
        }
    }

    fn append(&mut self, shared: &mut Shared, batch: Vec<QueuedCommand>) {
        shared.counters.commands_proposed += batch.len() as u64;
        shared.counters.batches_proposed += 1;
        match shared.propose(packed(&batch)) {
            Ok(mut position) => {
                for QueuedCommand { request, load, .. } in batch {
                    self.effort_in_log += load.effort;
                    self.in_log.push_back(InLog { request, position, load });
                    position.index = position.index.next();
                }
            }
            Err(refusal) => {
                let failure = match refusal {
                    ProposalRefusal::NotLeader { .. } | ProposalRefusal::HandingOver { .. } => Failure::NotLeader,
                    ProposalRefusal::TooMuchUncommitted
                    | ProposalRefusal::TooMuchUnsynced
                    | ProposalRefusal::LogTooLong => Failure::Overloaded,
                };
                batch.iter().for_each(|command| self.refuse(shared, command, failure));
            }
        }
    }

    /// Rejects an admitted command, which is certainly not applied.
    fn refuse(&mut self, shared: &mut Shared, command: &QueuedCommand, failure: Failure) {
        shared.counters.proposals_refused += 1;
        self.load -= command.load;
        shared.fail(command.request, failure);
    }

    /// Removes the load of a forwarded command that is done.
    pub(super) fn release(&mut self, load: Option<Load>) {
        self.load -= load.unwrap_or_default();
    }

    /// Answers the command at `position`, which is applied. Returns the size of the reply.
    pub(in crate::replica) fn handle_applied(
        &mut self,
        shared: &mut Shared,
        position: LogPosition,
        reply: Option<impl Into<Bytes>>,
    ) -> usize {
        let Some(InLog { request, position: proposed, load }) = self.take_through(position.index) else { return 0 };
        self.leave_log(load);
        if proposed == position {
            let reply = reply.map(Into::into).unwrap_or_default();
            let size_bytes = reply.len();
            shared.answer(request, Answer::Applied(reply));
            size_bytes
        } else {
            // An entry of another leader has replaced it.
            shared.fail(request, Failure::Overwritten);
            0
        }
    }

    /// Fails the commands up to `index`, which a snapshot covers: their replies are unknown here.
    pub(in crate::replica) fn fail_through(&mut self, shared: &mut Shared, index: LogIndex) {
        while let Some(InLog { request, load, .. }) = self.take_through(index) {
            self.leave_log(load);
            shared.fail(request, Failure::LeaderChanged);
        }
    }

    /// Fails all commands in the log after a change of leader: this server may never learn whether they are
    /// committed.
    pub(in crate::replica) fn fail_log(&mut self, shared: &mut Shared) {
        self.fail_through(shared, LogIndex(u64::MAX - 1));
    }

    /// Drops the waiting commands whose request is not pending any more.
    pub(super) fn drop_answered(&mut self, is_pending: impl Fn(RequestId) -> bool) {
        for command in self.waiting.extract_if(.., |command| !is_pending(command.request)) {
            self.load -= command.load;
        }
    }

    /// Rejects the commands that were neither appended nor forwarded.
    pub(in crate::replica) fn refuse_waiting(&mut self, shared: &mut Shared, failure: Failure) {
        for command in std::mem::take(&mut self.waiting) {
            self.refuse(shared, &command, failure);
        }
    }

    /// Takes the first command in the log, unless it is after `index`.
    fn take_through(&mut self, index: LogIndex) -> Option<InLog> {
        self.in_log.pop_front_if(|first| first.position.index <= index)
    }

    fn leave_log(&mut self, load: Load) {
        self.load -= load;
        self.effort_in_log -= load.effort;
    }
}

/// Copies of the commands in one allocation. The log keeps them for long: apart, they would take half as much memory again,
/// and compaction would free them one by one.
fn packed(batch: &[QueuedCommand]) -> Vec<Bytes> {
    let mut room = BytesMut::with_capacity(batch.iter().map(|command| command.command.len()).sum());
    let copy = |command: &QueuedCommand| {
        room.extend_from_slice(&command.command);
        room.split().freeze()
    };
    batch.iter().map(copy).collect()
}

/// Whether the log has capacity for another command. It takes any command if it has no unapplied work.
const fn has_capacity(effort_in_log: usize, effort: usize) -> bool {
    effort == 0 || effort_in_log == 0 || effort_in_log + effort <= MAX_EFFORT_IN_LOG
}
