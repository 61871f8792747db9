//! The metrics that every node has, whatever its state machine is. `docs/reference/metrics.md` lists them.

use raft_node::metrics::{Limit, Metrics};
use raft_node::{MemberRole, Status};

use crate::families::Families;

/// A node at one moment.
#[derive(Debug)]
pub struct RaftSample<'a> {
    /// The node and its cluster.
    pub status: &'a Status,
    /// What the node has measured.
    pub metrics: &'a Metrics,
    /// The cluster's feature level.
    pub feature_level: u32,
    /// Whether the node's disk is full.
    pub is_disk_full: bool,
}

impl RaftSample<'_> {
    /// Adds all of its metrics except the limits.
    pub fn add_to(&self, all: &mut Families) {
        leadership(all, self);
        replication(all, self);
        disk(all, self);
        peers(all, self);
    }
}

/// Adds the bound and the use of each limit.
pub fn add_limits(all: &mut Families, limits: &[Limit]) {
    all.gauge("raftd_limit", "The bound of each limit.")
        .by("limit", limits.iter().map(|limit| (limit.name, limit.bound)));
    all.gauge("raftd_limit_used", "The current use of each limit that has one.")
        .by("limit", limits.iter().filter_map(|limit| Some((limit.name, limit.used?))));
}

/// Whether the node with this status is a learner.
#[must_use]
pub fn is_learner(status: &Status) -> bool {
    let own = status.members.iter().find(|member| member.id == status.id);
    matches!(own.and_then(|own| own.standing.as_ref()), Some(MemberRole::Learner { .. }))
}

fn leadership(all: &mut Families, RaftSample { status, metrics, feature_level, .. }: &RaftSample<'_>) {
    all.gauge("raftd_server_id", "The node ID.").by("server_id", [(status.id.as_u64(), true)]);
    all.gauge("raftd_server_has_leader", "Whether the node knows a leader.").set(status.leader.is_some());
    all.gauge("raftd_server_is_leader", "Whether the node is the leader.").set(status.leader == Some(status.id));
    all.gauge("raftd_server_is_learner", "Whether the node is a learner.").set(is_learner(status));
    all.gauge("raftd_server_term", "The current term.").set(status.term.0);
    all.gauge("raftd_server_feature_level", "The feature level of the cluster.").set(u64::from(*feature_level));
    all.counter("raftd_server_leader_changes_seen_total", "Terms in which the node has known a leader.")
        .set(metrics.leader_changes);
    all.counter("raftd_server_elections_started_total", "Elections in which the node was a candidate.")
        .set(status.counters.elections_started);
    all.counter("raftd_server_heartbeat_send_failures_total", "Heartbeats sent more than one interval late.")
        .set(metrics.late_heartbeats);
}

fn replication(all: &mut Families, RaftSample { status, metrics, .. }: &RaftSample<'_>) {
    let pending = metrics.limits.iter().find(|limit| limit.name == "pending_writes").and_then(|limit| limit.used);
    let counters = &status.counters;
    all.counter("raftd_server_proposals_committed_total", "The commit index.").set(status.commit_index.0);
    all.counter("raftd_server_proposals_applied_total", "The applied index.").set(status.applied_index.0);
    all.gauge("raftd_server_proposals_pending", "Writes in progress.").set(pending.unwrap_or_default() as u64);
    all.counter("raftd_server_proposals_failed_total", "Writes rejected before they reached the log.")
        .set(counters.proposals_refused);
    all.counter("raftd_server_proposals_shed_total", "Writes refused because of overload.").set(metrics.commands_shed);
    all.counter("raftd_server_proposals_forwarded_total", "Writes forwarded to the leader.")
        .set(counters.proposals_forwarded);
    all.gauge("raftd_server_lag_entries", "Entries known to be committed, and not applied here.")
        .set(metrics.lag_entries);
    all.histogram("raftd_server_apply_duration_seconds", "Time to apply one batch of entries.").set(&metrics.apply);
    all.counter("raftd_server_snapshots_taken_total", "Snapshots of the node's own state.")
        .set(counters.snapshots_taken);
    all.counter("raftd_server_snapshots_installed_total", "Snapshots received from a leader.")
        .set(counters.snapshots_installed);
    all.gauge("raftd_server_is_quarantined", "Whether the state diverges from the majority.")
        .set(status.is_quarantined);
    all.counter("raftd_server_quarantines_total", "Times the state diverged from the majority.")
        .set(counters.quarantines);
}

fn disk(all: &mut Families, RaftSample { status, metrics, is_disk_full, .. }: &RaftSample<'_>) {
    all.histogram("raftd_disk_wal_fsync_duration_seconds", "Time to write and sync one batch of the log.")
        .set(&metrics.fsync);
    all.gauge("raftd_disk_wait_seconds", "How long the disk has had writes without confirming one.")
        .set(metrics.disk_wait.as_secs_f64());
    all.gauge("raftd_disk_is_full", "Whether the node rejects writes because its disk is full.").set(*is_disk_full);
    all.gauge("raftd_disk_has_missing_entries", "Whether entries lost to corruption are not repaired yet.")
        .set(status.floor.is_some());
    all.gauge("raftd_disk_set_aside_folders", "Folders with data that the node has given up.")
        .set(metrics.folders_set_aside);
}

fn peers(all: &mut Families, node: &RaftSample<'_>) {
    let peers = || node.metrics.peers.iter().map(|(id, peer)| (id.as_u64(), peer));
    all.gauge("raftd_network_active_peers", "Whether the links to a member are up.")
        .by("Remote", peers().map(|(id, peer)| (id, peer.is_connected)));
    all.histogram("raftd_network_peer_round_trip_time_seconds", "Time from a leader's heartbeat to its response.")
        .by("To", peers().map(|(id, peer)| (id, &peer.round_trip)));
    all.counter("raftd_network_peer_sent_bytes_total", "Bytes sent to a member.")
        .by("To", peers().map(|(id, peer)| (id, peer.sent_bytes)));
    all.counter("raftd_network_peer_sent_failures_total", "Messages dropped because a link was down or full.")
        .by("To", peers().map(|(id, peer)| (id, peer.send_failures)));
    all.gauge("raftd_network_peer_lag_entries", "On the leader: entries that a member has not acknowledged.")
        .by("To", peers().filter_map(|(id, peer)| Some((id, peer.lag_entries?))));
}
