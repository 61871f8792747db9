//! What all topics of a replica share: the settings, the protocol, and the pending messages, jobs, answers and events.
//!
//! Each topic owns its state and receives this besides, so no topic reaches into another. A step of the protocol may
//! concern any of them: its results wait as [`Consequence`]s until the topic is done, then `Replica::settle` handles
//! them.

pub(super) mod cluster_clock;
pub(super) mod hold;
pub(super) mod lag;
pub(super) mod pending;

use std::collections::VecDeque;

use bytes::Bytes;
use raft_core::{
    ChangeRefusal, ClusterId, ClusterTime, Configuration, Effect, Input, Instant, LogIndex, LogPosition, MemberChange,
    NodeId, PeerIdentity, ProposalId, ProposalRefusal, Raft, ReadId, RoleName, Snapshot, TargetHealth, Term,
};

use self::cluster_clock::ClusterClock;
use self::hold::{Delayed, Holds};
use self::lag::Lag;
use self::pending::RequestId;
use super::ReplicaConfig;
use crate::disk::jobs::{DiskJob, MachineJob};
use crate::messages::answer::{Answer, Failure, Leadership};
use crate::messages::peer::PeerMessage;
use crate::observe::counters::Counters;
use crate::observe::event::NodeEvent;
use crate::observe::recorder::{Describe, Observation, Recorder, Subject};

/// A formed cluster.
#[derive(Debug)]
pub(super) struct Formed {
    pub(super) cluster: ClusterId,
    /// The members that formed it; empty if this server joined later.
    pub(super) initial: Configuration,
    pub(super) raft: Box<Raft>,
}

/// What all topics share.
#[derive(Debug)]
pub(super) struct Shared {
    /// The time of the driver's last call.
    pub(super) now: Instant,
    pub(super) config: ReplicaConfig,
    /// `None` while the cluster is forming: a server without a protocol can neither vote nor campaign.
    pub(super) formed: Option<Formed>,
    /// The last entry applied to the state machine.
    pub(super) applied: LogIndex,
    pub(super) applied_stamp: ClusterTime,
    pub(super) apply_lag: Lag,
    /// The feature level of the entries after it.
    pub(super) applied_level: u32,
    /// The entry after that is applied in part, so the state is that of no index.
    pub(super) is_between_slices: bool,
    /// The leader's snapshot that the state machine is being restored from. Nothing is applied meanwhile.
    pub(super) restoring: Option<Snapshot>,
    /// The state is wrong: nothing is applied or read until a snapshot has replaced it.
    pub(super) is_quarantined: bool,
    /// Since when a typed machine has lent its app. Nothing is applied or read meanwhile.
    pub(super) lent_since: Option<Instant>,
    pub(super) is_stopping: bool,
    pub(super) holds: Holds,
    /// Whether the driver reads the log back, so that entries may be evicted.
    pub(super) is_log_on_disk: bool,
    pub(super) clock: ClusterClock,
    pub(super) counters: Counters,
    pub(super) messages: Vec<(NodeId, PeerMessage)>,
    pub(super) disk_jobs: Vec<DiskJob>,
    pub(super) machine_jobs: Vec<MachineJob>,
    pub(super) answers: Vec<(RequestId, Answer)>,
    pub(super) events: Vec<NodeEvent>,
    pub(super) recorder: Recorder,
    consequences: VecDeque<Consequence>,
    /// Empty between steps; kept to reuse its memory.
    effects: Vec<Effect>,
    last_proposal: ProposalId,
    last_read: ReadId,
}

/// A result of a protocol step.
#[derive(Debug)]
pub(super) enum Consequence {
    /// This leader transfers its leadership.
    TransferStarted,
    /// An effect of the step that ended in `term`.
    Effect { term: Term, effect: Effect },
    /// Role, term or leader have changed.
    LeadershipChanged { before: LeadershipState, after: LeadershipState },
}

/// The protocol's view of the leadership at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LeadershipState {
    pub(super) term: Term,
    pub(super) leader: Option<NodeId>,
    /// Whether this server is the leader.
    pub(super) is_self: bool,
}

impl LeadershipState {
    fn of(raft: &Raft) -> Self {
        Self { term: raft.term(), leader: raft.leader(), is_self: raft.role() == RoleName::Leader }
    }
}

impl Shared {
    pub(super) fn new(
        config: ReplicaConfig,
        formed: Option<Formed>,
        applied: LogIndex,
        clock: ClusterClock,
        describe: Describe,
        now: Instant,
    ) -> Self {
        Self {
            recorder: Recorder::new(config.protocol.id, config.protocol.incarnation, describe),
            now,
            config,
            formed,
            applied,
            applied_stamp: ClusterTime::default(),
            apply_lag: Lag::default(),
            applied_level: 0,
            is_between_slices: false,
            restoring: None,
            is_quarantined: false,
            lent_since: None,
            is_stopping: false,
            holds: Holds::default(),
            is_log_on_disk: false,
            clock,
            counters: Counters::default(),
            messages: Vec::new(),
            disk_jobs: Vec::new(),
            machine_jobs: Vec::new(),
            answers: Vec::new(),
            events: Vec::new(),
            consequences: VecDeque::new(),
            effects: Vec::new(),
            last_proposal: ProposalId(0),
            last_read: ReadId(0),
        }
    }

    // --- queries -------------------------------------------------------------------------------------------------

    pub(super) const fn id(&self) -> NodeId {
        self.config.protocol.id
    }

    /// The random number by which peers recognise this process.
    pub(super) const fn process_number(&self) -> u64 {
        self.config.protocol.seed
    }

    pub(super) fn raft(&self) -> Option<&Raft> {
        self.formed.as_ref().map(|formed| &*formed.raft)
    }

    pub(super) fn configuration(&self) -> Option<&Configuration> {
        self.raft().map(Raft::configuration)
    }

    /// Whether this server has to find the members of its cluster: it is joining, and has received no configuration
    /// yet.
    pub(super) fn seeks_members(&self) -> bool {
        self.configuration().map_or(self.config.listed.is_empty(), Configuration::is_empty)
    }

    /// Whether the sender is a member, with the disk that the configuration names.
    pub(super) fn is_member(&self, from: PeerIdentity) -> bool {
        self.configuration().is_some_and(|configuration| configuration.has(from.id, from.disk))
    }

    /// The feature level of the entries that this server appends next.
    pub(super) fn feature_level(&self) -> u32 {
        self.configuration().map_or(0, Configuration::feature_level)
    }

    pub(super) fn leader(&self) -> Option<NodeId> {
        self.raft().and_then(Raft::leader)
    }

    pub(super) fn is_leader(&self) -> bool {
        self.leader() == Some(self.id())
    }

    pub(super) fn leadership(&self) -> Option<Leadership> {
        let raft = self.raft()?;
        Some(Leadership { leader: raft.leader()?, term: raft.term() })
    }

    /// Whether this leader is transferring its leadership (§3.10).
    pub(super) fn is_transferring(&self) -> bool {
        self.raft().is_some_and(|raft| raft.transfer_target().is_some())
    }

    /// How fit a follower is to be this leader's successor.
    pub(super) fn health_of(&self, follower: NodeId) -> TargetHealth {
        self.raft().and_then(|raft| raft.health_of(follower)).unwrap_or(TargetHealth::Sound)
    }

    /// Whether a transfer is in progress, or waits for a hold.
    pub(super) fn wants_transfer(&self) -> bool {
        self.holds.delayed.is_some() || self.is_transferring()
    }

    /// Begins a transfer that is not urgent, as soon as the leadership is not held.
    pub(super) fn plan_transfer(&mut self, to: Option<NodeId>) {
        match self.raft().map(Raft::term).filter(|_| self.holds.is_held()) {
            Some(term) => self.holds.delayed = Some(Delayed { to, term, since: self.now }),
            None => self.step(Input::Transfer { to }),
        }
    }

    pub(super) fn begin_delayed_transfer(&mut self) {
        let due = self.holds.take_due(self.now, self.config.protocol.election_timeout_min);
        let Some(Delayed { to, term, .. }) = due else { return };
        if self.raft().map(Raft::term) == Some(term) {
            self.step(Input::Transfer { to });
        }
    }

    /// Whether commands may be applied to the state machine, and reads served from it.
    pub(super) const fn is_state_usable(&self) -> bool {
        self.restoring.is_none() && !self.is_quarantined
    }

    pub(super) fn has_more_to_apply(&self) -> bool {
        self.is_state_usable() && self.raft().is_some_and(|raft| self.applied < raft.commit_index())
    }

    // --- answers and messages ------------------------------------------------------------------------------------

    pub(super) fn answer(&mut self, request: RequestId, answer: Answer) {
        self.answers.push((request, answer));
    }

    pub(super) fn fail(&mut self, request: RequestId, failure: Failure) {
        self.answer(request, Answer::Failed(failure));
    }

    pub(super) fn send(&mut self, to: NodeId, message: PeerMessage) {
        self.messages.push((to, message));
    }

    pub(super) fn send_to_other_members(&mut self, message: &PeerMessage) {
        let Some(Formed { raft, .. }) = &self.formed else { return };
        let others = raft.configuration().members().map(|(peer, _)| peer).filter(|&peer| peer != raft.id());
        self.messages.extend(others.map(|peer| (peer, message.clone())));
    }

    // --- recording -----------------------------------------------------------------------------------------------

    pub(super) fn recorder(&mut self) -> (&mut Recorder, Subject<'_>) {
        let raft = self.formed.as_ref().map(|formed| &*formed.raft);
        (&mut self.recorder, Subject { now: self.now, raft, applied: self.applied })
    }

    /// Costs one comparison while nobody watches.
    #[inline]
    pub(super) fn with_running_recorder(&mut self, function: impl FnOnce(&mut Recorder, Subject<'_>)) {
        if self.recorder.is_running() {
            let (recorder, subject) = self.recorder();
            function(recorder, subject);
        }
    }

    #[inline]
    pub(super) fn record(&mut self, observation: Observation<'_>) {
        self.with_running_recorder(|recorder, subject| recorder.record(subject, observation));
    }

    /// Takes the messages that the driver sends now.
    pub(super) fn take_messages(&mut self) -> impl Iterator<Item = (NodeId, PeerMessage)> {
        if self.recorder.is_running() {
            let subject = Subject {
                now: self.now,
                raft: self.formed.as_ref().map(|formed| &*formed.raft),
                applied: self.applied,
            };
            for (to, message) in &self.messages {
                self.recorder.record(subject, Observation::Sent(*to, message));
            }
            self.recorder.advance(subject);
        }

        self.messages.drain(..)
    }

    // --- steps of the protocol -----------------------------------------------------------------------------------

    /// Steps the protocol. Its new state is visible at once; other topics are notified when the current one is done.
    pub(super) fn step(&mut self, input: Input) {
        let now = self.now;
        self.step_with(|raft, effects| raft.step(now, input, effects));
    }

    pub(super) fn step_with(&mut self, step: impl FnOnce(&mut Raft, &mut Vec<Effect>)) {
        let Some(Formed { raft, .. }) = &mut self.formed else { return };
        let (before, was_transferring) = (LeadershipState::of(raft), raft.transfer_target().is_some());
        step(raft, &mut self.effects);

        if self.recorder.is_running() {
            let subject = Subject { now: self.now, raft: Some(raft), applied: self.applied };
            self.recorder.record(subject, Observation::Stepped(&self.effects));
        }

        let after = LeadershipState::of(raft);
        if !was_transferring && raft.transfer_target().is_some() {
            self.consequences.push_back(Consequence::TransferStarted);
        }

        let effects = self.effects.drain(..).map(|effect| Consequence::Effect { term: after.term, effect });
        self.consequences.extend(effects);
        if before != after {
            self.consequences.push_back(Consequence::LeadershipChanged { before, after });
        }
    }

    /// Appends `commands` as leader. Returns the position of the first one.
    pub(super) fn propose(&mut self, commands: Vec<Bytes>) -> Result<LogPosition, ProposalRefusal> {
        let id = self.next_proposal();
        let outcome = self.step_for(Input::Propose { id, commands }, |effect| {
            if let Effect::ProposalAccepted { first, .. } = effect {
                return Some(Ok(*first));
            }
            if let Effect::ProposalRefused { reason, .. } = effect { Some(Err(*reason)) } else { None }
        });

        outcome.unwrap_or(Err(ProposalRefusal::NotLeader { leader: None }))
    }

    /// Begins a change of the configuration as leader (§4). Returns the position of its entry.
    pub(super) fn change_configuration(&mut self, changes: Vec<MemberChange>) -> Result<LogPosition, ChangeRefusal> {
        let id = self.next_proposal();
        let outcome = self.step_for(Input::ChangeMembership { id, changes }, |effect| {
            if let Effect::ChangeAccepted { position, .. } = effect {
                return Some(Ok(*position));
            }
            if let Effect::ChangeRefused { reason, .. } = effect { Some(Err(*reason)) } else { None }
        });

        outcome.unwrap_or(Err(ChangeRefusal::NotLeader { leader: None }))
    }

    /// Requests a read index (§6.4). It arrives as an effect with the returned ID.
    pub(super) fn request_read_index(&mut self) -> ReadId {
        self.last_read.0 += 1;
        let id = self.last_read;
        self.step(Input::Read { id });
        id
    }

    /// Whether all results of the steps so far are handled.
    pub(super) fn is_settled(&self) -> bool {
        self.consequences.is_empty()
    }

    /// Takes the next result of the steps so far, in their order.
    pub(super) fn next_consequence(&mut self) -> Option<Consequence> {
        self.consequences.pop_front()
    }

    /// Steps the protocol and takes the response out of the effects.
    fn step_for<T>(&mut self, input: Input, answer: impl Fn(&Effect) -> Option<T>) -> Option<T> {
        let (now, mut outcome) = (self.now, None);
        self.step_with(|raft, effects| {
            raft.step(now, input, effects);
            effects.retain(|effect| match answer(effect) {
                Some(found) => {
                    outcome = Some(found);
                    false
                }
                None => true,
            });
        });

        outcome
    }

    const fn next_proposal(&mut self) -> ProposalId {
        self.last_proposal.0 += 1;
        self.last_proposal
    }
}
