//! Events of a replica for its operator: one log line each.

use std::time::Duration;

use raft_core::{ClusterId, Effect, LogIndex, LogPosition, NodeId, Term};
use raft_storage::Corruption;

use super::trouble::Trouble;

/// An event worth a line in the server's log.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum NodeEvent {
    /// The cluster cannot form yet: members are missing.
    WaitsForMembers {
        /// The missing members.
        missing: Vec<NodeId>,
    },
    /// All listed members have agreed on one cluster ID, and synced it.
    Formed {
        /// The cluster.
        cluster: ClusterId,
    },
    /// This server requests to join a cluster: its configuration does not name this disk.
    AsksToJoin {
        /// The cluster.
        cluster: ClusterId,
    },
    /// The leader has rejected the request to join. It is repeated.
    NotAdmitted {
        /// The leader.
        by: NodeId,
        /// Why, and what to do.
        reason: String,
    },
    /// This server was removed from the cluster.
    Removed,
    /// Another disk has taken this server's place in the cluster. It requests to rejoin.
    Displaced {
        /// Its address, if known.
        by: Option<String>,
    },
    /// The server's [list of members](crate::config::NodeConfig::cluster) differs from the cluster that it belongs to.
    ListIgnored {
        /// ID and address of each listed member.
        listed: Vec<(NodeId, String)>,
        /// ID and address of each configured member.
        configured: Vec<(NodeId, String)>,
    },
    /// A member has moved, and the configuration has its new address.
    Moved {
        /// The member.
        id: NodeId,
        /// Its old address.
        from: String,
        /// Its new address.
        to: String,
    },
    /// This server cannot form a cluster with another one.
    CannotForm {
        /// The other server.
        with: NodeId,
        /// Why, and what to do.
        reason: String,
    },
    /// An effect of the protocol: a change of role, a known leader, a protocol violation.
    Protocol {
        /// The term after it.
        term: Term,
        /// The effect.
        effect: Effect,
    },
    /// A snapshot of the state is on disk.
    SnapshotTaken {
        /// The last entry it covers.
        last: LogPosition,
        /// Its size.
        size_bytes: u64,
    },
    /// A snapshot of the state could not be written. The log grows until one can.
    SnapshotNotTaken {
        /// The cause.
        reason: String,
    },
    /// A leader's snapshot is corrupt or could not be stored. It is requested again.
    SnapshotNotReceived {
        /// The last entry it covers.
        last: LogPosition,
        /// The cause.
        reason: String,
    },
    /// A snapshot could not be read to be sent to a follower.
    SnapshotNotRead {
        /// The last entry it covers.
        last: LogPosition,
        /// The cause.
        reason: String,
    },
    /// Entries that are on disk only could not be read, for another cause than corruption. The read is repeated.
    LogNotRead {
        /// The first of them.
        index: LogIndex,
        /// The cause.
        reason: String,
    },
    /// The next entry to apply is corrupt on disk. This server is quarantined until a leader's snapshot includes it.
    EntryUnreadable {
        /// Its index.
        index: LogIndex,
    },
    /// Scrubbing or a read of the log has found corruption. It is being rewritten from memory.
    DamageFound {
        /// What was found.
        damage: Corruption,
    },
    /// Corruption was found at the start, and repaired. `floor` is the minimum recovery point: up to where entries may
    /// be missing that this server has acknowledged.
    DamageMended {
        /// What was found.
        damage: Corruption,
        /// The minimum recovery point, if entries may be missing.
        floor: Option<LogPosition>,
    },
    /// A file was deleted or replaced under the running node, which writes its files again.
    FileLost {
        /// One of the files.
        path: String,
    },
    /// The node may no longer open its files.
    FilesForbidden {
        /// The data directory.
        path: String,
    },
    /// The data directory is complete again.
    FilesIntact,
    /// The data directory has forgotten something that a peer has heard from it. The node no longer votes or acknowledges.
    DiskOutdated {
        /// The peer.
        witness: NodeId,
        /// What it has heard.
        evidence: String,
    },
    /// A peer runs a release that this one does not connect to.
    PeerTooOld {
        /// The member.
        peer: NodeId,
    },
    /// The leader has another history. The node ignores it, and sets its data aside if that leader keeps its majority.
    Forked {
        /// The leader.
        leader: NodeId,
        /// An entry of its log that cannot be in this node's.
        position: LogPosition,
    },
    /// A member runs at its configured address, and a copy of it at the listed one. The node opens no links.
    ClusterCopied {
        /// The member.
        peer: NodeId,
        /// Those two addresses.
        addresses: [String; 2],
    },
    /// The data directory holds files that the node has given up.
    FilesSetAside {
        /// The folder in it.
        folder: String,
    },
    /// The data directory was deleted, and cannot be created again. The node waits as it does for space.
    DirectoryLost {
        /// Why not.
        reason: String,
    },
    /// The disk is full: writes are rejected.
    DiskFull,
    /// The disk has space again.
    DiskHasSpace,
    /// Neither another server nor this one can restore this server's snapshot: its state is wrong, and quarantined.
    Unsound {
        /// The last entry that the snapshot covers.
        last: LogPosition,
        /// What is wrong with it.
        reason: String,
    },
    /// A majority of the voters has another state than this server, at the same index: it quarantines itself.
    Quarantined {
        /// The index.
        index: LogIndex,
    },
    /// A snapshot of the leader's has replaced the quarantined state.
    Healed {
        /// The last entry it covers.
        last: LogPosition,
    },
    /// The states of these servers diverged from the majority at the same index.
    Diverged {
        /// The index.
        index: LogIndex,
        /// The servers.
        servers: Vec<NodeId>,
    },
    /// The servers' states differ at the same index, and no majority agrees on one.
    StatesDiffer {
        /// The index.
        index: LogIndex,
        /// The hash of each server that has sent one.
        hashes: Vec<(NodeId, u128)>,
    },
    /// A peer has another disk than the configuration names.
    ForeignDisk {
        /// The peer.
        peer: NodeId,
    },
    /// A peer's program is too old for this cluster: there are no links to it.
    BelowFeatureLevel {
        /// The peer.
        peer: NodeId,
        /// The highest feature level that it supports.
        supported: u32,
        /// The feature level of the cluster.
        level: u32,
    },
    /// This server's operator holds the cluster at a feature level that it has already passed.
    HeldTooLate {
        /// The level at which it is held.
        held_at: u32,
        /// The cluster's level.
        level: u32,
    },
    /// This leader transfers its leadership to a voter with a higher priority.
    PrefersLeader {
        /// That voter.
        to: NodeId,
    },
    /// This server has formed a cluster of one at an address where another cluster has a member. It serves no requests.
    #[non_exhaustive]
    Contested {
        /// The other cluster.
        cluster: ClusterId,
        /// Its member at this address.
        id: NodeId,
    },
    /// A member has been behind this leader for some seconds.
    CatchingUp(CatchUp),
    /// That member has caught up.
    #[non_exhaustive]
    CaughtUp {
        /// The member.
        peer: NodeId,
        /// How long it took.
        lasted: Duration,
    },
    /// This server has been receiving the leader's snapshot for some seconds.
    #[non_exhaustive]
    ReceivingSnapshot {
        /// The last entry it covers.
        last: LogPosition,
        /// How much of it has arrived.
        received_bytes: u64,
    },
    /// A follower gets this leader's heartbeats, but its entries are lost again and again.
    #[non_exhaustive]
    EntriesBlocked {
        /// The follower.
        peer: NodeId,
    },
    /// The log does not continue the state that a durable machine has at the start. It is quarantined until it has the leader's.
    #[non_exhaustive]
    StateLost {
        /// The last entry that the machine has; 0 if it is empty.
        found: LogIndex,
    },
    /// This leader transfers its leadership, because its state machine is behind and that of a follower is not.
    #[non_exhaustive]
    LeaderLags {
        /// That follower.
        to: NodeId,
        /// How long a committed entry has waited here.
        lag: Duration,
    },
    /// This server has started from the snapshot of a later version of an `App`, without a field that may be one of its
    /// own under another name. It has set its files aside.
    #[non_exhaustive]
    FieldDropped {
        /// Where the field is.
        path: String,
    },
    /// This server has been unable to serve for some seconds. Repeated once a minute.
    CannotServe(Trouble),
    /// That is over.
    ServesAgain,
    /// Commands arrive faster than the cluster completes them, and this server has begun to refuse some.
    #[non_exhaustive]
    Overloaded {
        /// How long the first of those has waited.
        waited: Duration,
    },
    /// It has refused none for some seconds.
    #[non_exhaustive]
    OverloadOver {
        /// The time from the first refusal to the last.
        lasted: Duration,
        /// Their number.
        refused: u64,
    },
    /// The state of an `App` is encoded differently each time, so this server cannot compare it.
    #[non_exhaustive]
    StateChanges {
        /// Names the fields, in words.
        what: String,
        /// The line of the app that exempts them.
        line: String,
    },
    /// The state of an `App` differs from that of another member in these fields.
    #[non_exhaustive]
    FieldsDiffer {
        /// Names them, in words.
        what: String,
        /// The line of the app that exempts them.
        line: String,
    },
    /// The same for a field that only one of the two has, as when two versions have the same feature level.
    #[non_exhaustive]
    VersionsDiffer {
        /// Where the field is.
        path: String,
        /// The line of the app that exempts it.
        line: String,
    },
}

/// How far a member has come that is behind its leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct CatchUp {
    /// The member.
    pub id: NodeId,
    /// How many committed entries it lacks.
    pub missing_entries: u64,
    /// If it is being sent a snapshot: how many bytes it has stored, and the size of the snapshot.
    pub snapshot_bytes: Option<(u64, u64)>,
    /// For how long it has been behind, and reachable.
    pub lasted: Duration,
}

impl std::fmt::Display for CatchUp {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { id, missing_entries, snapshot_bytes, lasted } = self;
        write!(f, "{id} has been catching up for {} s: ", lasted.as_secs())?;
        match snapshot_bytes {
            Some((stored, size)) => write!(f, "it has {stored} of the {size} bytes of a snapshot"),
            None => write!(f, "it lacks {missing_entries} committed entries"),
        }
    }
}

impl NodeEvent {
    /// Whether an operator should look at it.
    #[must_use]
    pub const fn is_warning(&self) -> bool {
        match self {
            Self::Protocol { effect, .. } => matches!(effect, Effect::Misbehaved { .. }),
            Self::ListIgnored { .. }
            | Self::NotAdmitted { .. }
            | Self::Removed
            | Self::Displaced { .. }
            | Self::Contested { .. }
            | Self::CannotForm { .. }
            | Self::ForeignDisk { .. }
            | Self::BelowFeatureLevel { .. }
            | Self::HeldTooLate { .. }
            | Self::Quarantined { .. }
            | Self::StateLost { .. }
            | Self::FieldDropped { .. }
            | Self::VersionsDiffer { .. }
            | Self::FieldsDiffer { .. }
            | Self::StateChanges { .. }
            | Self::LeaderLags { .. }
            | Self::CannotServe(_)
            | Self::Overloaded { .. }
            | Self::Unsound { .. }
            | Self::Diverged { .. }
            | Self::StatesDiffer { .. }
            | Self::DiskFull
            | Self::EntriesBlocked { .. }
            | Self::LogNotRead { .. }
            | Self::EntryUnreadable { .. }
            | Self::FileLost { .. }
            | Self::FilesForbidden { .. }
            | Self::DiskOutdated { .. }
            | Self::PeerTooOld { .. }
            | Self::Forked { .. }
            | Self::ClusterCopied { .. }
            | Self::FilesSetAside { .. }
            | Self::DirectoryLost { .. }
            | Self::DamageFound { .. }
            | Self::DamageMended { .. }
            | Self::SnapshotNotTaken { .. }
            | Self::SnapshotNotReceived { .. }
            | Self::SnapshotNotRead { .. } => true,
            Self::WaitsForMembers { .. }
            | Self::Formed { .. }
            | Self::FilesIntact
            | Self::AsksToJoin { .. }
            | Self::Moved { .. }
            | Self::PrefersLeader { .. }
            | Self::SnapshotTaken { .. }
            | Self::ServesAgain
            | Self::OverloadOver { .. }
            | Self::Healed { .. }
            | Self::CatchingUp(_)
            | Self::CaughtUp { .. }
            | Self::ReceivingSnapshot { .. }
            | Self::DiskHasSpace => false,
        }
    }
}

impl std::fmt::Display for NodeEvent {
    #[expect(clippy::too_many_lines, reason = "a table with one text for each event")]
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::WaitsForMembers { missing } => {
                write!(f, "waiting for {missing:?} to form the cluster; start them or check `NodeConfig::cluster`. If the cluster exists already, as after a restore, add this node with `MemberRequest::Add`")
            }
            Self::ListIgnored { listed, configured } => write_ignored_list(f, listed, configured),
            Self::Formed { cluster } => write!(f, "formed cluster {cluster}"),
            Self::AsksToJoin { cluster } => write!(f, "requesting to join cluster {cluster}"),
            Self::NotAdmitted { by, reason } => write!(f, "join request rejected by {by}: {reason}"),
            Self::Removed => f.write_str(
                "this node was removed from the cluster and serves no requests; stop it. To add it again, start it with an empty \
                 data directory",
            ),
            Self::Displaced { by } => write_displaced(f, by.as_deref()),
            Self::Contested { cluster, id } => write_contested(f, *cluster, *id),
            Self::Moved { id, from, to } => write!(f, "{id} has moved from {from} to {to}: its address in the configuration is updated"),
            Self::PrefersLeader { to } => write!(f, "transferring the leadership to {to}, which has a higher priority"),
            Self::CannotForm { with, reason } => write!(f, "cannot form a cluster with {with}: it {reason}"),
            Self::Protocol { effect, .. } => effect.fmt(f),
            Self::SnapshotTaken { last, size_bytes } => write!(f, "took a snapshot at {last}: {size_bytes} bytes"),
            Self::SnapshotNotTaken { reason } => write!(f, "snapshot failed: {reason}; retrying"),
            Self::SnapshotNotReceived { last, reason } => {
                write!(f, "the leader's snapshot at {last} could not be stored: {reason}; requesting it again")
            }
            Self::SnapshotNotRead { last, reason } => {
                write!(f, "the snapshot at {last} cannot be read: {reason}; sending a later one")
            }
            Self::LogNotRead { index, reason } => write!(f, "the log cannot be read from entry {index} on: {reason}; retrying"),
            Self::EntryUnreadable { index } => write!(f, "entry {index} is corrupt: serving no reads until a leader's snapshot includes it"),
            Self::DamageFound { damage } => write!(f, "{damage}; found by scrubbing, rewriting from memory"),
            Self::DamageMended { damage, floor: None } => write!(f, "{damage}; repaired, no entries are missing"),
            Self::DamageMended { damage, floor: Some(floor) } => write!(f, "{damage}; repaired: entries up to {floor} may be missing; fetching them from peers"),
            Self::FileLost { path } => write!(f, "{path} was deleted or replaced under the running node, which is writing its files again; do not kill the node before they are complete, and keep clean-up jobs out of its data directory"),
            Self::FilesForbidden { path } => write!(f, "the node may no longer open the files in {path}, and will stop when it needs a new one; restore their owner and permissions"),
            Self::FilesIntact => f.write_str("the data directory is complete again"),
            Self::DiskOutdated { witness, evidence } => write!(f, "{witness} knows that {evidence}: {}", Trouble::DiskOutdated),
            Self::PeerTooOld { peer } => write!(f, "not connecting to {peer}: its release of raftd is too old; upgrade all nodes to 0.1.7 first, or stop all of them and upgrade them together"),
            Self::Forked { leader, position } => write!(f, "ALARM: {leader} leads with entry {position}: {}", Trouble::Forked),
            Self::ClusterCopied { peer, addresses: [configured, listed] } => write!(f, "ALARM: {peer} runs both at {configured} and at {listed}: {}", Trouble::ClusterCopied),
            Self::FilesSetAside { folder } => write!(f, "the data of a former disk is set aside in the folder {folder} of the data directory; delete that once no write is missed"),
            Self::DirectoryLost { reason } => write!(f, "{reason}; do not stop the node, which has its data in memory: create an empty directory for its user, and it writes all files again"),
            Self::DiskFull => f.write_str(
                "disk full: rejecting writes until the ballast file fits again; free some space, no restart needed",
            ),
            Self::DiskHasSpace => f.write_str("disk space available again: accepting writes"),
            Self::Quarantined { index } => write!(
                f,
                "ALARM: this node's state at {index} diverges from the majority: quarantined, serving no reads until the leader's \
                 snapshot has replaced it; check that its program has not changed without a new feature level, and that `apply` \
                 is deterministic"
            ),
            Self::Unsound { last, reason } => write!(
                f,
                "ALARM: this node's own snapshot at {last} cannot be restored ({reason}): quarantined, serving no reads until \
                 another leader's snapshot has replaced its state; check that `apply` is deterministic, then test this machine's RAM"
            ),
            Self::Healed { last } => write!(f, "state restored from the leader's snapshot at {last}: leaving quarantine"),
            Self::Diverged { index, servers } => {
                write!(
                    f,
                    "ALARM: the state of {servers:?} at {index} diverges from the majority; check that their program has not \
                     changed without a new feature level, and that `apply` is deterministic"
                )
            }
            Self::StatesDiffer { index, hashes } => write_differing_states(f, *index, hashes),
            Self::BelowFeatureLevel { peer, supported, level } => write!(
                f,
                "not connecting to {peer}: it supports feature levels up to {supported}, the cluster is at {level}; \
                 upgrade it"
            ),
            Self::HeldTooLate { held_at, level } => write!(
                f,
                "cannot hold the cluster at feature level {held_at}: it is at {level}, and levels never fall; restart without \
                 `FeatureLevels::held_at`"
            ),
            Self::CatchingUp(catch_up) => catch_up.fmt(f),
            Self::CaughtUp { peer, lasted } => write!(f, "{peer} has caught up after {} s", lasted.as_secs()),
            Self::ReceivingSnapshot { last, received_bytes } => {
                write!(f, "receiving the leader's snapshot at {last}: {received_bytes} bytes so far")
            }
            Self::EntriesBlocked { peer } => write!(
                f,
                "{peer} gets heartbeats, but entries to it are lost again and again; check the MTU and the firewalls in between"
            ),
            Self::StateLost { found } => write!(
                f,
                "the state machine has the entries up to {found}, and the log does not continue there: serving no reads until the \
                 leader's snapshot has replaced its state"
            ),
            Self::LeaderLags { to, lag } => {
                write!(f, "transferring the leadership to {to}: this node's state machine is {} s behind", lag.as_secs())
            }
            Self::FieldDropped { path } => write!(
                f,
                "ALARM: a later version has written the field `{path}`, which this one drops, and has left out another; if that \
                 was a rename, take the data from the folder that is set aside, and otherwise delete the folder"
            ),
            Self::StateChanges { what, line } => write!(
                f,
                "the states cannot be compared, as {what} would be encoded differently each time; use a `BTreeMap` there, or \
                 compare the rest with {line} in `impl App`"
            ),
            Self::FieldsDiffer { what, line } => write!(
                f,
                "this node's state differs from another's in {what}; make `apply` deterministic, or allow it with {line} in \
                 `impl App`"
            ),
            Self::VersionsDiffer { path, line } => write!(
                f,
                "only one of this node and another has the field `{path}`; if they run two versions of the program, roll back and \
                 give the new one a higher level in `App::feature_levels`, or allow it with {line} in `impl App`"
            ),
            Self::CannotServe(trouble) => write!(f, "cannot serve clients: {trouble}"),
            Self::ServesAgain => f.write_str("serving clients again"),
            Self::Overloaded { waited } => write!(
                f,
                "overloaded: refusing the writes that cannot finish in time (the first waited {} ms); write less, or check \
                 the disks and the links between the nodes",
                waited.as_millis()
            ),
            Self::OverloadOver { lasted, refused } => {
                write!(f, "no longer overloaded: refused {refused} writes in {} s", lasted.as_millis().div_ceil(1_000))
            }
            Self::ForeignDisk { peer } => write!(f, "ignored {peer}: its disk ID is not the one in the configuration"),
        }
    }
}

fn write_differing_states(
    f: &mut std::fmt::Formatter<'_>,
    index: LogIndex,
    hashes: &[(NodeId, u128)],
) -> std::fmt::Result {
    write!(f, "ALARM: the states at {index} differ and no majority agrees on one:")?;
    hashes.iter().try_for_each(|(id, hash)| write!(f, " {id}={hash:032x}"))?;
    f.write_str("; start the stopped nodes, so that a majority can decide, or check that `apply` is deterministic")
}

fn write_contested(f: &mut std::fmt::Formatter<'_>, cluster: ClusterId, id: NodeId) -> std::fmt::Result {
    write!(
        f,
        "ALARM: this node has formed a cluster of its own, but cluster {cluster} dials it as its member {id}: serving no \
         requests. To rejoin that cluster, restart this node with an empty data directory. To keep the new one, stop the \
         nodes of the other"
    )
}

fn write_displaced(f: &mut std::fmt::Formatter<'_>, by: Option<&str>) -> std::fmt::Result {
    f.write_str("another disk with this node's ID has taken its place in the cluster")?;
    by.iter().try_for_each(|address| write!(f, ", at {address}"))?;
    f.write_str(
        ". If that is a mistake, stop the other node: this one then rejoins automatically, or at once with \
         `MemberRequest::Add`",
    )
}

fn write_ignored_list(
    f: &mut std::fmt::Formatter<'_>,
    listed: &[(NodeId, String)],
    configured: &[(NodeId, String)],
) -> std::fmt::Result {
    let (ids, addresses) = (listed.iter().map(|(id, _)| id), Members(listed));
    if ids.eq(configured.iter().map(|(id, _)| id)) {
        return write!(
            f,
            "`NodeConfig::cluster` lists {addresses}, the configuration has {}: dialling both. Members that have moved get their new addresses \
             once there is a leader; if none has moved, correct the list",
            Members(configured),
        );
    }
    write!(
        f,
        "ignored `NodeConfig::cluster`: it lists {addresses}, but this node belongs to a cluster of {} already; correct the list",
        Members(configured),
    )
}

/// Formats members as `1=HOST:PORT,2=HOST:PORT`.
struct Members<'a>(&'a [(NodeId, String)]);

impl std::fmt::Display for Members<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        for (place, (id, address)) in self.0.iter().enumerate() {
            let comma = if place == 0 { "" } else { "," };
            write!(f, "{comma}{}={address}", id.as_u64())?;
        }
        Ok(())
    }
}
