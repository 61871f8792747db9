//! Compares the servers' states. A bug or faulty memory can make one diverge silently, and it must not go on
//! answering.
//!
//! Regularly the leader names an index, the last one of its log. Each server sends all others the hash of its state at
//! exactly that index; a server that is past it skips the round. No server decides for another: **a server quarantines
//! itself when a majority of the voters agrees on a hash that differs from its own.** It applies nothing more and
//! serves no reads. Its log is unaffected, so it still votes and acknowledges entries. A leader's snapshot restores its
//! state ([`Input::StateLost`]); a quarantined leader transfers its leadership first (`succession`).
//!
//! The hash is updated with each change, so it misses memory that changes by itself. Snapshots reveal that, as a server
//! that restores one hashes it again: if another server rejects the leader's snapshot, the leader checks it, and
//! quarantines itself likewise.
//!
//! If states differ and no majority agrees on one, it is unknown which is right. That raises an alarm.
//!
//! The hash of a typed machine depends on the version of its program, so only members of one version compare theirs. It also
//! depends on the encoding, which may differ for equal states. So a first difference only makes the members check that for the next
//! round, and one whose state comes back changed may have no hash.
//!
//! If members differ without a majority, their state is *disputed*, and they serve no reads. The members of a typed machine also
//! exchange the hashes of their fields then, so that each can name the field.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_core::{Configuration, Instant, LogIndex, NodeId, PeerIdentity};

use crate::machine::field_sums::FieldSums;
use crate::machine::unchecked::{Unchecked, in_words};
use crate::messages::peer::PeerMessage;
use crate::observe::event::NodeEvent;
use crate::replica::shared::Shared;

/// The time that a comparison has before one that was brought forward replaces it.
const HURRIED_INTERVAL: Duration = Duration::from_secs(1);

/// This server's view of the comparison.
#[derive(Debug)]
pub(in crate::replica) struct StateCheck {
    /// When this server, if it leads, names the next index.
    compare_at: Instant,
    /// When that was last due.
    compared_at: Instant,
    /// A state that takes long to hash is not compared again before this time.
    rested_at: Instant,
    round: Option<Round>,
    is_disputed: bool,
    has_differed: bool,
    /// The members that the last round did not find equal to the others.
    missed: BTreeSet<NodeId>,
}

/// The comparison at one index.
#[derive(Debug)]
struct Round {
    index: LogIndex,
    /// The hash of each server that has sent one, this one included; at most one per member.
    hashes: BTreeMap<NodeId, u128>,
    /// The servers whose state has no hash.
    abstaining: BTreeSet<NodeId>,
    /// The same for each field of a typed machine, once hashes have differed.
    fields: BTreeMap<NodeId, FieldSums>,
    versions: Versions,
    /// Whether different hashes prove different states.
    is_conclusive: bool,
}

/// What the versions of a typed machine mean for a comparison.
#[derive(Debug, Default)]
pub(in crate::replica) struct Versions {
    /// The members whose hashes cannot be compared with this server's.
    pub(in crate::replica) others: BTreeSet<NodeId>,
    /// Present for a typed machine.
    pub(in crate::replica) unchecked: Option<Unchecked>,
}

/// The result of a hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::replica) enum Finding {
    /// No result yet.
    Pending,
    /// A majority of the voters has another state than this server at this index.
    Diverges(LogIndex),
    /// All members have the same state.
    AllEqual,
}

impl StateCheck {
    pub(in crate::replica) fn new(now: Instant, interval: Duration) -> Self {
        Self {
            compare_at: now.after(interval),
            compared_at: now,
            rested_at: now,
            round: None,
            is_disputed: false,
            has_differed: false,
            missed: BTreeSet::new(),
        }
    }

    /// When [`StateCheck::tick`] is next due.
    pub(in crate::replica) const fn wakeup(&self) -> Instant {
        self.compare_at
    }

    /// Brings the next comparison forward.
    pub(in crate::replica) fn hurry(&mut self) {
        self.compare_at = self.compare_at.min(self.compared_at.after(HURRIED_INTERVAL)).max(self.rested_at);
    }

    pub(in crate::replica) fn rest_until(&mut self, time: Instant) {
        self.rested_at = time;
        self.compare_at = self.compare_at.max(time);
    }

    /// Whether this server's state differs from another that it is compared with, and no majority has confirmed it.
    pub(in crate::replica) const fn is_disputed(&self) -> bool {
        self.is_disputed
    }

    /// Whether hashes have differed in the last comparison that had a result.
    pub(in crate::replica) const fn has_differed(&self) -> bool {
        self.has_differed
    }

    /// Whether the last comparison missed this member, or found its state to differ.
    pub(in crate::replica) fn has_missed(&self, id: NodeId) -> bool {
        self.missed.contains(&id)
    }

    /// Returns whether it is time to compare the states.
    pub(in crate::replica) fn tick(&mut self, shared: &Shared) -> bool {
        if shared.now < self.compare_at {
            return false;
        }
        self.compared_at = shared.now;
        self.compare_at = shared.now.after(shared.config.state_check_interval);
        shared.is_leader() && !shared.is_quarantined
    }

    pub(in crate::replica) fn begin_round(&mut self, shared: &mut Shared, index: LogIndex, versions: Versions) {
        self.conclude(shared);

        let is_conclusive = versions.unchecked.is_none() || self.has_differed;
        self.round = Some(Round {
            index,
            hashes: BTreeMap::new(),
            abstaining: BTreeSet::new(),
            fields: BTreeMap::new(),
            versions,
            is_conclusive,
        });
    }

    /// Whether a state at `index` is the one to compare.
    fn compares_at(&self, index: LogIndex) -> bool {
        self.round.as_ref().is_some_and(|round| round.index == index)
    }

    pub(in crate::replica) fn is_at_compared_index(&self, shared: &Shared) -> bool {
        self.compares_at(shared.applied) && shared.is_state_usable() && !shared.is_between_slices
    }

    pub(in crate::replica) fn compared_index(&self) -> Option<LogIndex> {
        self.round.as_ref().map(|round| round.index)
    }

    /// Sends the hash of this server's state to the other members.
    pub(in crate::replica) fn send_hash(&mut self, shared: &mut Shared, hash: Option<u128>) -> Finding {
        let (own, index) = (shared.id(), shared.applied);
        shared.counters.states_compared += 1;

        let unchecked = self.round.as_ref().and_then(|round| round.versions.unchecked).unwrap_or_default();
        let message = match hash {
            Some(hash) if unchecked.hash_kind() != 0 => PeerMessage::PartialHash { index, hash },
            hash => PeerMessage::StateHash { index, hash },
        };

        self.send_to_compared(shared, &message);
        self.note_hash(shared, own, hash)
    }

    /// Sends the hashes of this server's fields, ahead of that of its state.
    pub(in crate::replica) fn send_fields(&mut self, shared: &mut Shared, fields: FieldSums) {
        let index = shared.applied;

        if let Some(round) = self.round.as_mut().filter(|round| round.index == index) {
            round.fields.insert(shared.id(), fields.clone());
            self.send_to_compared(shared, &PeerMessage::FieldHashes { index, fields });
        }
    }

    pub(in crate::replica) fn handle_fields(
        &mut self,
        shared: &Shared,
        from: PeerIdentity,
        index: LogIndex,
        fields: FieldSums,
    ) {
        if let Some(round) = self.round.as_mut().filter(|round| round.index == index && shared.is_member(from)) {
            round.fields.insert(from.id, fields);
        }
    }

    fn send_to_compared(&self, shared: &mut Shared, message: &PeerMessage) {
        let members = shared.configuration().into_iter().flat_map(Configuration::members).map(|(id, _)| id);
        let peers = Vec::from_iter(members.filter(|id| *id != shared.id() && self.is_compared_with(*id)));

        for peer in peers {
            shared.send(peer, message.clone());
        }
    }

    fn is_compared_with(&self, id: NodeId) -> bool {
        self.round.as_ref().is_some_and(|round| !round.versions.others.contains(&id))
    }

    pub(in crate::replica) fn handle_state_hash(
        &mut self,
        shared: &mut Shared,
        from: PeerIdentity,
        index: LogIndex,
        hash: Option<u128>,
    ) -> Finding {
        if self.compares_at(index) && shared.is_member(from) && self.is_compared_with(from.id) {
            self.note_hash(shared, from.id, hash)
        } else {
            Finding::Pending
        }
    }

    fn note_hash(&mut self, shared: &mut Shared, id: NodeId, hash: Option<u128>) -> Finding {
        let (Some(configuration), Some(round)) = (shared.configuration(), &mut self.round) else {
            return Finding::Pending;
        };
        let own_kind = round.versions.unchecked.map(|unchecked| u128::from(unchecked.hash_kind()));
        match hash {
            // That member exempts other fields.
            Some(hash) if own_kind.is_some_and(|kind| kind != hash >> 64) => _ = round.versions.others.insert(id),
            Some(hash) => _ = round.hashes.insert(id, hash),
            None => _ = round.abstaining.insert(id),
        }

        let (own, agreed) = (round.hashes.get(&shared.id()), round.agreed(configuration));
        if round.is_conclusive && own.zip(agreed).is_some_and(|(own, agreed)| *own != agreed) {
            shared.events.extend(round.explanation(shared.id()));
            return Finding::Diverges(round.index);
        }
        if !round.is_complete(configuration) {
            return Finding::Pending;
        }
        let are_equal = !round.differs() && round.versions.others.is_empty();
        self.conclude(shared);
        if are_equal { Finding::AllEqual } else { Finding::Pending }
    }

    /// Logs the result of the round. A round with missing members ends when the next one begins.
    fn conclude(&mut self, shared: &mut Shared) {
        let (Some(round), Some(configuration)) = (self.round.take(), shared.configuration()) else { return };
        self.missed = round.missed(configuration);

        let differs = round.differs();
        if differs || round.is_complete(configuration) || round.agreed(configuration).is_some() {
            self.has_differed = differs;
        }
        if differs && !round.is_conclusive {
            return self.hurry();
        }

        self.is_disputed = round.is_disputed(configuration).unwrap_or(self.is_disputed);
        let explanation = round.explanation(shared.id());
        let conclusion = round.conclusion(configuration);
        shared.events.extend(conclusion.into_iter().chain(explanation));
    }

    /// Drops the current round: this server's state is wrong or being replaced, so its hash means nothing.
    pub(in crate::replica) fn abandon_round(&mut self) {
        self.round = None;
        self.is_disputed = false;
    }
}

impl Round {
    /// The hash that a majority of the voters agrees on, if any.
    fn agreed(&self, configuration: &Configuration) -> Option<u128> {
        let is_agreed = |hash: &&u128| configuration.is_quorum(|voter| self.hashes.get(&voter) == Some(*hash));
        self.hashes.values().find(is_agreed).copied()
    }

    fn is_complete(&self, configuration: &Configuration) -> bool {
        let has_answered = |id| self.hashes.contains_key(&id) || self.abstaining.contains(&id);
        configuration.members().all(|(id, _)| has_answered(id) || self.versions.others.contains(&id))
    }

    /// `None` if too few hashes have arrived to know.
    fn is_disputed(&self, configuration: &Configuration) -> Option<bool> {
        if self.agreed(configuration).is_some() {
            return Some(false);
        }

        let is_decided = self.is_complete(configuration) || self.differs();
        is_decided.then(|| self.differs())
    }

    fn differs(&self) -> bool {
        self.hashes.values().collect::<BTreeSet<_>>().len() > 1
    }

    /// The members that did not answer, or, where hashes differ, not that of the majority.
    fn missed(&self, configuration: &Configuration) -> BTreeSet<NodeId> {
        let (differs, agreed) = (self.differs(), self.agreed(configuration));
        let is_missed = |id: &NodeId| self.hashes.get(id).is_none_or(|hash| differs && agreed != Some(*hash));
        configuration.members().map(|(id, _)| id).filter(|id| is_missed(id) && !self.abstaining.contains(id)).collect()
    }

    /// Names the fields in which the state of server `own` differs from another.
    fn explanation(&self, own: NodeId) -> Option<NodeEvent> {
        let (ours, hash) = self.fields.get(&own).zip(self.hashes.get(&own))?;
        let mut differing = self.hashes.iter().filter(|(_, other)| *other != hash);
        let theirs = differing.find_map(|(id, _)| self.fields.get(id))?;

        let found = ours.differences(theirs);
        let line = self.versions.unchecked?.line_with(&found);
        match found.iter().find(|field| !ours.has(&field.path) || !theirs.has(&field.path)) {
            Some(unshared) => Some(NodeEvent::VersionsDiffer { path: unshared.dotted(), line }),
            None => (!found.is_empty()).then(|| NodeEvent::FieldsDiffer { what: in_words(&found), line }),
        }
    }

    /// The event for the operator; `None` if all states are equal.
    fn conclusion(self, configuration: &Configuration) -> Option<NodeEvent> {
        if !self.differs() {
            return None;
        }
        let Some(agreed) = self.agreed(configuration) else {
            return Some(NodeEvent::StatesDiffer { index: self.index, hashes: self.hashes.into_iter().collect() });
        };
        let differing = self.hashes.into_iter().filter(|(_, hash)| *hash != agreed).map(|(id, _)| id).collect();
        Some(NodeEvent::Diverged { index: self.index, servers: differing })
    }
}
