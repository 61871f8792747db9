//! The start of a replica: from what its disk holds, and with its settings.

use raft_core::{ClusterTime, Configuration, Entry, HardState, Instant, LogIndex, NodeId, Raft, Restored};
use raft_storage::{Corruption, Disk, Formation, Storage};

use super::applying::AnyRunner;
use super::formation::{Contest, Forming};
use super::health::Health;
use super::integrity::disk_full::DiskFull;
use super::integrity::log_repair::LogRepair;
use super::integrity::scrub::Scrubbing;
use super::integrity::state_check::StateCheck;
use super::leadership::leader_changes::LeaderChanges;
use super::leadership::priority::Priorities;
use super::leadership::succession::Succession;
use super::log::catch_up::CatchUps;
use super::log::evicted::Evicted;
use super::log::log_copy::LogCopies;
use super::membership::Membership;
use super::requests::Requests;
use super::requests::large_replies::LargeReplies;
use super::requests::vetting::Vetting;
use super::rollback::detection::RollbackCheck;
use super::rollback::fork::ForkCheck;
use super::settings::{ReplicaConfig, Settings};
use super::shared::cluster_clock::ClusterClock;
use super::shared::pending::Pending;
use super::shared::{Formed, Shared};
use super::snapshot::Snapshots;
use super::{APPLY_BUDGET, MAX_EFFORT_PER_ITERATION, Replica};
use crate::disk::jobs::DiskCompletion;
use crate::error::StartError;
use crate::machine::StateMachine;
use crate::machine::feature_levels::FeatureLevels;
use crate::machine::tuning::Tuning;
use crate::observe::event::NodeEvent;

/// What a disk holds for the protocol.
pub(crate) struct Stored<'a> {
    /// The record that was prepared or formed before.
    pub(crate) formation: Option<&'a Formation>,
    pub(crate) restored: Restored,
    /// Stands for the entries that were not loaded. Without it, the whole log stays in memory.
    pub(crate) outline: Option<&'a [Entry]>,
    /// The entries that were salvaged from a corrupt log.
    pub(crate) remains: Vec<Vec<Entry>>,
}

impl<M: StateMachine, W> Replica<M, W> {
    /// Creates the replica. `machine` is the state of the stored snapshot, or an empty one if there is none.
    pub(crate) fn restore(
        config: ReplicaConfig,
        stored: Stored<'_>,
        mut machine: M,
        now: Instant,
    ) -> Result<Self, StartError> {
        let Stored { formation, mut restored, outline, remains } = stored;
        let log_repair = LogRepair::new(remains, restored.hard_state.floor);
        restored.rest = log_repair.rest();

        let snapshot = restored.snapshot.as_ref();
        let applied = snapshot.map_or(LogIndex(0), |snapshot| snapshot.last.index);
        let applied_stamp = snapshot.map_or(ClusterTime::default(), |snapshot| snapshot.stamp);
        let snapshot_level = snapshot.map(|snapshot| snapshot.configuration.feature_level());
        let last_stamp = restored.entries.last().map_or(applied_stamp, |entry| entry.stamp.max(applied_stamp));

        let formed = restore_protocol(&config, formation, restored, outline, now)?;
        let clock = ClusterClock::new(last_stamp, now);
        let mut shared =
            Shared::new(config, formed, applied, clock, |command| M::tuning().describe_command(command), now);
        shared.applied_stamp = applied_stamp;
        shared.is_log_on_disk = outline.is_some();

        let mut forming = None;
        if let Some(Formed { initial, raft, .. }) = &shared.formed {
            shared.applied_level = snapshot_level.unwrap_or(initial.feature_level());
            machine.raise_feature_level(shared.applied_level);
            shared.events.extend(list_ignored(&shared.config, raft.configuration()));
        } else {
            forming = Some(Box::new(Forming::new(&shared, formation)));
        }

        Ok(Self {
            runner: AnyRunner::in_memory(&mut machine, false),
            machine,
            vetting: Vetting::default(),
            large_replies: LargeReplies::default(),
            pending: Pending::default(),
            answers: Vec::new(),
            forming,
            contest: Contest::default(),
            requests: Requests::new(&shared.config.protocol, |command| M::tuning().subjects(command)),
            membership: Membership::new(now),
            snapshots: Snapshots::new(now),
            catch_ups: CatchUps::default(),
            state_check: StateCheck::new(now, shared.config.state_check_interval),
            disk_full: DiskFull::default(),
            evicted: Evicted::default(),
            log_copies: LogCopies::new(&shared),
            log_repair,
            scrubbing: Scrubbing::new(now, shared.config.scrub_interval),
            leader_changes: LeaderChanges::default(),
            priorities: Priorities::default(),
            succession: Succession::default(),
            health: Health::default(),
            rollback_check: RollbackCheck::default(),
            fork_check: ForkCheck::new(&shared, outline.unwrap_or_default()),
            apply_budget: APPLY_BUDGET,
            stopwatch: None,
            slice_effort: MAX_EFFORT_PER_ITERATION,
            is_lease_used: false,
            expire_at: now,
            shared,
        })
    }

    /// Gives each topic its part of the settings.
    pub(crate) fn configure<D: Disk>(&mut self, settings: Settings, storage: &Storage<D>) {
        self.stopwatch = settings.stopwatch;
        self.slice_effort = settings.slice_effort.unwrap_or(self.slice_effort);
        self.priorities.own = settings.leader_priority;
        self.keep_log(storage.retention(), settings.kept_log_bytes);
        self.fork_check.restore(&self.shared, storage.notices());

        if let Some((Formed { raft, .. }, disk)) = self.shared.formed.as_mut().zip(storage.voted_disk()) {
            raft.restore_voted_disk(disk);
        }

        self.membership.set_accepts_plaintext(settings.accepts_plaintext);
        if let Some(address) = settings.client_address {
            self.membership.note_client_address(self.shared.id(), address);
        }
        if settings.node.advertise_peer.is_some() {
            self.membership.advertise(settings.peer_address);
        }
        self.membership.begin_copy_check(&self.shared);

        if settings.waits_for_claims
            && let Some(forming) = &mut self.forming
        {
            forming.wait_for_claims(&self.shared);
        }

        if let Some(origin) = settings.unix_origin {
            self.record_start(origin);
        }
    }

    /// Handles what the recovery has found wrong with the disk.
    pub(crate) fn note_disk_faults<D: Disk>(&mut self, storage: &Storage<D>, damage: Option<Corruption>) {
        if let Some(damage) = damage {
            let floor = self.shared.raft().and_then(|raft| raft.hard_state().floor);
            self.shared.events.push(NodeEvent::DamageMended { damage, floor });
        }

        for folder in storage.notices().folders_set_aside() {
            self.shared.events.push(NodeEvent::FilesSetAside { folder });
        }

        self.rollback_check.restore_mark(storage.mark());
        if !storage.has_space() {
            self.handle_disk_done(DiskCompletion::Full, None);
        }
    }

    pub(crate) fn use_feature_levels(&mut self, levels: FeatureLevels) {
        self.membership.support_feature_levels(&mut self.shared, levels);
    }

    /// Notes the size of the snapshot that this server started from.
    pub(crate) fn use_snapshot_size(&mut self, size_bytes: u64) {
        self.snapshots.note_size(size_bytes);
        self.catch_ups.note_snapshot_size(size_bytes);
    }
}

/// Returns the protocol's state, or `None` if the cluster has not formed yet.
fn restore_protocol(
    config: &ReplicaConfig,
    formation: Option<&Formation>,
    mut restored: Restored,
    outline: Option<&[Entry]>,
    now: Instant,
) -> Result<Option<Formed>, StartError> {
    let protocol = config.protocol.clone();

    let Some(Formation { cluster, configuration, formed: true }) = formation else {
        let has_log = !restored.entries.is_empty() || restored.snapshot.is_some();
        if has_log || restored.hard_state != HardState::default() {
            return Err(StartError::FormationLost);
        }

        // Checks the settings at the start, not only when the cluster has formed.
        Raft::new(protocol, restored, now)?;
        return Ok(None);
    };

    restored.initial = configuration.clone();
    let raft = match outline {
        Some(outline) => Raft::with_outline(protocol, restored, outline, now)?,
        None => Raft::new(protocol, restored, now)?,
    };
    Ok(Some(Formed { cluster: *cluster, initial: configuration.clone(), raft: Box::new(raft) }))
}

/// The event for a list of members that differs from the cluster's members.
fn list_ignored(config: &ReplicaConfig, configuration: &Configuration) -> Option<NodeEvent> {
    let listed: Vec<(NodeId, String)> = config.listed.clone().into_iter().collect();
    let configured: Vec<_> = configuration.members().map(|(id, member)| (id, member.address.clone())).collect();

    // A joining node has no configuration yet.
    let differs = !listed.is_empty() && !configured.is_empty() && listed != configured;
    differs.then_some(NodeEvent::ListIgnored { listed, configured })
}
