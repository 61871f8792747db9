//! The feature level: only what all members understand may be sent to them and appended to the log.
//!
//! Each process announces the levels that it supports in its handshakes. The configuration names the level of the entries after it. The leader raises it once every configured
//! disk has announced more in its latest incarnation, and all states were just found equal. As soon as a raise is in
//! its log, a server has no links to processes of a lower level, and the leader adds none of their disks: they could
//! not read the log.
//!
//! Not here: where the level is stored and when a configuration may change (`raft_core`), how the disk keeps older
//! programs out (`raft_storage`), and what a level brings ([`StateMachine::raise_feature_level`]).

use std::collections::{BTreeMap, BTreeSet};

use raft_core::{
    ChangeRefusal, Configuration, DiskId, Entry, Incarnation, LogIndex, Member, MemberChange, MemberRole, NodeId,
    Payload, PeerIdentity,
};
use raft_net::Announcement;

use super::Membership;
use crate::machine::feature_levels::FeatureLevels;
use crate::messages::peer::LINK_VERSION;
use crate::observe::event::NodeEvent;
use crate::replica::shared::Shared;

/// The maximum number of disks whose announcements are kept: those of the largest configuration, and as many others.
const MAX_ANNOUNCED: usize = 256;

/// The levels that processes support, as far as known.
#[derive(Debug, Default)]
pub(super) struct Levels {
    own: FeatureLevels,
    /// What this server announces as [`Announcement::accepts_plaintext`].
    accepts_plaintext: bool,
    /// The announcement of the latest known incarnation on each disk.
    announced: BTreeMap<(NodeId, DiskId), (Incarnation, Announcement)>,
    /// The disks of the latest configuration.
    members: BTreeSet<(NodeId, DiskId)>,
    /// The members that are dialled although they were below the level, until they announce themselves again.
    doubted: BTreeSet<NodeId>,
    /// The level for which that was decided.
    doubted_at: u32,
    /// The index of the last raise that this server has begun.
    pub(super) last_raise: Option<LogIndex>,
}

/// A member that keeps the cluster from a higher feature level.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LevelBlocked {
    /// The member.
    pub by: NodeId,
    /// Why.
    pub reason: LevelBlockedReason,
    /// The highest level that its program and its operator allow.
    pub allows: u32,
}

/// Why a member keeps the cluster from a higher feature level.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum LevelBlockedReason {
    /// Its program supports no higher level. It has to be upgraded.
    Unsupported,
    /// Its operator holds the level.
    Held,
    /// It has had no contact with this server since that started.
    NotMet,
    /// The latest comparison did not find its state equal to the others: it is down, behind or quarantined.
    NotCompared,
    /// A change of the membership is in progress, in which it becomes or ceases to be a voter.
    MembershipChange,
}

impl LevelBlockedReason {
    /// The name used in the output of commands.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Unsupported => "old_version",
            Self::Held => "held",
            Self::NotMet => "not_met",
            Self::NotCompared => "not_compared",
            Self::MembershipChange => "membership_change",
        }
    }
}

impl Levels {
    fn announced_by(&self, id: NodeId, disk: DiskId) -> Option<&Announcement> {
        self.announced.get(&(id, disk)).map(|(_, announced)| announced)
    }
}

impl Membership {
    /// Sets the feature levels that this server's program supports. Without this it supports level 0 alone.
    pub(in crate::replica) fn support_feature_levels(&mut self, shared: &mut Shared, levels: FeatureLevels) {
        self.levels.own = levels;
        self.check_hold(shared);
    }

    /// Logs if the operator holds the cluster at a level that it has already passed.
    pub(in crate::replica) fn check_hold(&self, shared: &mut Shared) {
        let level = shared.feature_level();
        if let Some(held_at) = self.levels.own.raise_to
            && held_at < level
        {
            shared.events.push(NodeEvent::HeldTooLate { held_at, level });
        }
    }

    pub(in crate::replica) const fn supported_feature_levels(&self) -> FeatureLevels {
        self.levels.own
    }

    pub(crate) const fn set_accepts_plaintext(&mut self, accepts_plaintext: bool) {
        self.levels.accepts_plaintext = accepts_plaintext;
    }

    pub(crate) const fn accepts_plaintext(&self) -> bool {
        self.levels.accepts_plaintext
    }

    /// The priority that a member's process has announced, if any.
    pub(in crate::replica) fn leader_priority_of(&self, id: NodeId, member: &Member) -> Option<u8> {
        self.levels.announced_by(id, member.disk).and_then(|announced| announced.leader_priority)
    }

    pub(in crate::replica) fn members_accepting_plaintext(&self, shared: &Shared) -> Vec<NodeId> {
        let may_accept = |(id, member): &(NodeId, &Member)| match *id == shared.id() {
            true => self.levels.accepts_plaintext,
            false => self.levels.announced_by(*id, member.disk).is_none_or(|announced| announced.accepts_plaintext),
        };
        let members = shared.configuration().into_iter().flat_map(Configuration::members);
        members.filter(may_accept).map(|(id, _)| id).collect()
    }

    /// Whether the announcement of this process, or of a later one on its disk, is known.
    pub(super) fn has_announced(&self, process: PeerIdentity) -> bool {
        let known = self.levels.announced.get(&(process.id, process.disk));
        known.is_some_and(|(latest, _)| *latest >= process.incarnation)
    }

    /// The disk that `process` has as a member under this server's node ID.
    pub(super) fn disk_expected_by(&self, process: PeerIdentity) -> Option<DiskId> {
        let announced = self.levels.announced_by(process.id, process.disk)?;
        announced.to_disk.map(DiskId)
    }

    /// Notes what the process `from` announced in the handshake of a link, in either direction.
    pub(in crate::replica) fn note_announced(
        &mut self,
        shared: &mut Shared,
        from: PeerIdentity,
        announced: Announcement,
    ) {
        let PeerIdentity { id, disk, incarnation } = from;
        if self.levels.announced.len() >= MAX_ANNOUNCED && !self.levels.announced.contains_key(&(id, disk)) {
            let Some(configuration) = shared.configuration() else { return };
            self.levels.announced.retain(|(id, disk), _| configuration.has(*id, *disk));
        }
        if self.levels.doubted.remove(&id) {
            self.note_change();
        }
        let known = self.levels.announced.get(&(id, disk));
        if known.is_some_and(|(latest, known)| *latest > incarnation || (*latest == incarnation && *known == announced))
        {
            return;
        }
        self.levels.announced.insert((id, disk), (incarnation, announced));
        // This may allow a link, or forbid one.
        self.note_change();
        let level = shared.feature_level();
        if announced.link_version < LINK_VERSION {
            shared.events.push(NodeEvent::PeerTooOld { peer: id });
        } else if announced.feature_level < level {
            let supported = announced.feature_level;
            shared.events.push(NodeEvent::BelowFeatureLevel { peer: id, supported, level });
        }
    }

    /// Whether the process on this disk is known to be unable to read this server's log.
    pub(in crate::replica) fn is_below_level(&self, shared: &Shared, from: PeerIdentity) -> bool {
        let level = shared.feature_level();
        level > 0
            && self.levels.announced_by(from.id, from.disk).is_some_and(|announced| announced.feature_level < level)
    }

    /// Drops outdated announcements of added members. The leader that added them knows that they support the level, and they may
    /// not know this server, so it has to dial them.
    ///
    /// Right after a raise, that is left to [`Self::doubt_announcements`]. A link from before it may still be open, and to a server
    /// that is catching up even the oldest members are new.
    pub(in crate::replica) fn note_configuration(&mut self, configuration: &Configuration) {
        let Levels { announced, members, doubted_at, .. } = &mut self.levels;
        let latest = configuration.members().map(|(id, member)| (id, member.disk)).collect();
        for added in BTreeSet::difference(&latest, members).filter(|_| configuration.feature_level() <= *doubted_at) {
            if announced.get(added).is_some_and(|(_, known)| known.feature_level < configuration.feature_level()) {
                announced.remove(added);
            }
        }
        *members = latest;
    }

    /// Dials the members again that were below a level which is now in the log, after their links were closed. The leader
    /// that raised it knew better: they were upgraded while this server had no contact, and they may not know this server.
    pub(super) fn doubt_announcements(&mut self, shared: &Shared) {
        let level = shared.feature_level();
        if std::mem::replace(&mut self.levels.doubted_at, level) < level {
            let members = self.levels.members.iter().map(|(id, _)| *id);
            self.levels.doubted = members.filter(|id| self.is_all_below_level(shared, *id)).collect();
            self.note_change();
        }
    }

    /// Whether all known processes with node ID `id` are unable to read this server's log.
    pub(super) fn is_all_below_level(&self, shared: &Shared, id: NodeId) -> bool {
        let level = shared.feature_level();
        let disks = (id, DiskId(0))..=(id, DiskId(u128::MAX));
        let mut known =
            self.levels.announced.range(disks).map(|(_, (_, announced))| announced.feature_level).peekable();
        level > 0
            && !self.levels.doubted.contains(&id)
            && known.peek().is_some()
            && known.all(|supported| supported < level)
    }

    /// Whether these entries raise the level beyond what this server supports. Its leader does not know that yet and is
    /// about to close the link. Until then they must not be appended.
    pub(in crate::replica) fn is_beyond_support(&self, entries: &[Entry]) -> bool {
        let supported = self.levels.own.supported;
        entries.iter().any(|entry| {
            matches!(&entry.payload, Payload::Configuration(configuration) if configuration.feature_level() > supported)
        })
    }

    /// Rejects disks whose process cannot read the log.
    pub(super) fn check_levels(&self, shared: &Shared, changes: &[MemberChange]) -> Result<(), ChangeRefusal> {
        let Some(configuration) = shared.configuration() else { return Ok(()) };
        let level = configuration.feature_level();
        for change in changes {
            let (MemberChange::AddLearner { id, member, .. } | MemberChange::Replace { id, member }) = change else {
                continue;
            };
            let supported = self.levels.announced_by(*id, member.disk).map_or(0, |announced| announced.feature_level);
            if !configuration.has(*id, member.disk) && supported < level {
                return Err(ChangeRefusal::BelowFeatureLevel { id: *id, level });
            }
        }
        Ok(())
    }

    /// Raises the level after all states were found equal, if this server leads and nothing prevents it. A rejected
    /// raise is retried after the next comparison.
    pub(in crate::replica) fn raise_level(&mut self, shared: &mut Shared) {
        let level = self.common_level(shared);
        if level <= shared.feature_level() {
            return;
        }
        let now = shared.now;
        shared.step_with(|raft, effects| {
            // Whatever prevents it is over by the next comparison, or prevents that one.
            if raft.raise_feature_level(now, level, effects).is_ok() {
                self.levels.last_raise = Some(raft.configuration_index());
            }
        });
    }

    /// The highest level that all members allow.
    pub(in crate::replica) fn common_level(&self, shared: &Shared) -> u32 {
        let wanted = |(id, member): (NodeId, &Member)| self.level_wanted_by(shared.id(), id, member.disk).0;
        shared.configuration().and_then(|configuration| configuration.members().map(wanted).min()).unwrap_or(0)
    }

    /// The members that run another version of the program, or may.
    pub(in crate::replica) fn other_versions(&self, shared: &Shared) -> BTreeSet<NodeId> {
        self.unknown_or(shared, |announced| announced.feature_level != self.levels.own.supported)
    }

    /// The members that run an earlier version, or may.
    pub(in crate::replica) fn earlier_versions(&self, shared: &Shared) -> BTreeSet<NodeId> {
        let own = self.levels.own.supported;
        self.unknown_or(shared, |announced| announced.feature_level < own)
    }

    fn unknown_or(&self, shared: &Shared, condition: impl Fn(&Announcement) -> bool) -> BTreeSet<NodeId> {
        let members = shared.configuration().into_iter().flat_map(Configuration::members);
        let others = members.filter(|(id, _)| *id != shared.id());

        others
            .filter(|(id, member)| self.levels.announced_by(*id, member.disk).is_none_or(&condition))
            .map(|(id, _)| id)
            .collect()
    }

    /// The level to which a member allows to raise the cluster, and why no further.
    fn level_wanted_by(&self, own_id: NodeId, id: NodeId, disk: DiskId) -> (u32, LevelBlockedReason) {
        let FeatureLevels { supported, raise_to } = self.levels.own;
        let own = Announcement::of_level(supported).with_raise_to(raise_to);
        let announced = if id == own_id { Some(&own) } else { self.levels.announced_by(id, disk) };
        match announced {
            None => (0, LevelBlockedReason::NotMet),
            Some(Announcement { feature_level, raise_to: Some(held), .. }) if held < feature_level => {
                (*held, LevelBlockedReason::Held)
            }
            Some(announced) => (announced.feature_level, LevelBlockedReason::Unsupported),
        }
    }

    /// The members that keep the cluster from the highest level that this server supports. `by_comparison` returns
    /// what the last comparison of states has against a member.
    pub(in crate::replica) fn level_blocked(
        &self,
        shared: &Shared,
        by_comparison: impl Fn(NodeId) -> Option<LevelBlockedReason>,
    ) -> Vec<LevelBlocked> {
        let (Some(configuration), supported) = (shared.configuration(), self.levels.own.supported) else {
            return Vec::new();
        };
        if configuration.feature_level() >= supported {
            return Vec::new();
        }
        let blocked = |(id, member, role): (NodeId, &Member, &MemberRole)| {
            let (allows, why_no_higher) = self.level_wanted_by(shared.id(), id, member.disk);
            let by_role = match role {
                MemberRole::Incoming | MemberRole::Outgoing { .. } => Some(LevelBlockedReason::MembershipChange),
                MemberRole::Voter | MemberRole::Learner { .. } => None,
            };
            let reason = if allows < supported { why_no_higher } else { by_comparison(id).or(by_role)? };
            Some(LevelBlocked { by: id, reason, allows })
        };
        configuration.member_roles().filter_map(blocked).collect()
    }
}
