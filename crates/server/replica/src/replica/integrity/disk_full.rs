//! A full disk is a state, not a failure: new commands are rejected, accepted ones are completed, and reads are
//! served.
//!
//! A server whose disk is full announces it to the others. The leader rejects commands if its own disk is full, or so
//! many others that no majority could write them. If only its own disk is full, it transfers its leadership.
//!
//! A snapshot needs more space than the log. A leader that can take none would lead until its log reaches the limit,
//! and then reject commands. So it transfers its leadership before clients notice.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{Configuration, Input, Instant, NodeId, Raft, TargetHealth};

use crate::messages::answer::Failure;
use crate::messages::peer::PeerMessage;
use crate::observe::event::NodeEvent;
use crate::replica::shared::Shared;

/// How often a full disk is announced.
const ANNOUNCE_INTERVAL: Duration = Duration::from_secs(1);
/// How long an announcement is valid. The next one may be lost, and a stopped server sends none.
const ANNOUNCEMENT_VALID_FOR: Duration = Duration::from_secs(3);
/// How long a leader waits after a transfer for lack of disk space before it starts another. Otherwise disks that fill
/// up together would pass the leadership around.
const TRANSFER_PAUSE: Duration = Duration::from_secs(5);
/// How long a leader that has transferred its leadership for lack of a snapshot leads without one if it is elected
/// again: then no other server could take one either.
const LEAD_WITHOUT_SNAPSHOT_FOR: Duration = Duration::from_secs(600);

/// What is known of the disks' space.
#[derive(Debug, Default)]
pub(in crate::replica) struct DiskFull {
    is_full: bool,
    announce_at: Instant,
    /// No transfer for lack of space before this time.
    transfer_after: Instant,
    /// No transfer for lack of a snapshot before this time.
    lead_without_snapshot_until: Instant,
    /// The servers with full disks, and how long their announcement is valid; at most one entry per member.
    full_peers: BTreeMap<NodeId, Instant>,
}

impl DiskFull {
    /// Whether this server's disk is full.
    pub(in crate::replica) const fn is_full(&self) -> bool {
        self.is_full
    }

    /// When [`DiskFull::tick`] is next due.
    pub(in crate::replica) fn wakeup(&self) -> Option<Instant> {
        self.is_full.then_some(self.announce_at)
    }

    pub(in crate::replica) fn tick(&mut self, shared: &mut Shared) {
        if self.wakeup().is_some_and(|at| shared.now >= at) {
            self.announce_disk_full(shared);
        }
    }

    pub(in crate::replica) fn handle_full(&mut self, shared: &mut Shared) {
        self.is_full = true;
        shared.events.push(NodeEvent::DiskFull);
        self.announce_disk_full(shared);
    }

    pub(in crate::replica) fn handle_has_space(&mut self, shared: &mut Shared) {
        self.is_full = false;
        shared.events.push(NodeEvent::DiskHasSpace);
    }

    pub(in crate::replica) fn handle_peer_full(&mut self, now: Instant, peer: NodeId) {
        self.full_peers.insert(peer, now.after(ANNOUNCEMENT_VALID_FOR));
    }

    fn announce_disk_full(&mut self, shared: &mut Shared) {
        self.announce_at = shared.now.after(ANNOUNCE_INTERVAL);
        let others = other_voters(shared);
        shared.messages.extend(others.iter().map(|&peer| (peer, PeerMessage::DiskFull)));

        let successor = shared.raft().and_then(Raft::successor).filter(|_| !shared.is_transferring());
        if successor.is_some_and(|to| shared.health_of(to) < TargetHealth::DiskFull)
            && shared.now >= self.transfer_after
            && has_majority(shared, self.count_with_space(shared.now, &others))
        {
            self.transfer_after = shared.now.after(TRANSFER_PAUSE);
            shared.step(Input::Transfer { to: successor });
        }
    }

    /// Handles a failed snapshot. A leader transfers its leadership to the next server by node ID. If that one cannot
    /// take a snapshot either, it does the same, so the leadership reaches one that can, if there is any.
    pub(in crate::replica) fn handle_no_snapshot(&mut self, shared: &mut Shared) {
        let leads = shared.is_leader() && !shared.is_transferring() && !shared.is_stopping;
        if !leads || shared.now < self.lead_without_snapshot_until {
            return;
        }
        let election_timeout = shared.config.protocol.election_timeout_min;
        let is_able = |id: &NodeId| {
            let silence = shared.raft().and_then(|raft| raft.silence_of(*id, shared.now));
            silence.is_some_and(|silence| silence < election_timeout) && shared.health_of(*id) == TargetHealth::Sound
        };
        let others: Vec<NodeId> = other_voters(shared).into_iter().filter(is_able).collect();
        if let Some(&next) = others.iter().find(|id| **id > shared.id()).or(others.first()) {
            self.lead_without_snapshot_until = shared.now.after(LEAD_WITHOUT_SNAPSHOT_FOR);
            shared.step(Input::Transfer { to: Some(next) });
        }
    }

    /// Why this server, as leader, rejects commands, if it does.
    pub(in crate::replica) fn refusal(&self, shared: &Shared) -> Option<Failure> {
        self.is_out_of_space(shared).then_some(Failure::NoSpace)
    }

    /// Whether the disk of this leader is full, or those of too many followers to commit a command.
    pub(in crate::replica) fn is_out_of_space(&self, shared: &Shared) -> bool {
        let lacks_majority = || !has_majority(shared, 1 + self.count_with_space(shared.now, &other_voters(shared)));
        self.is_full || (!self.full_peers.is_empty() && lacks_majority())
    }

    pub(in crate::replica) fn is_peer_full(&self, now: Instant, peer: NodeId) -> bool {
        self.full_peers.get(&peer).is_some_and(|until| now < *until)
    }

    /// The number of `peers` whose disks are not known to be full.
    fn count_with_space(&self, now: Instant, peers: &[NodeId]) -> usize {
        peers.iter().filter(|&&peer| !self.is_peer_full(now, peer)).count()
    }
}

fn other_voters(shared: &Shared) -> Vec<NodeId> {
    let voters = shared.configuration().map(Configuration::voters);
    voters.into_iter().flatten().filter(|&id| id != shared.id()).collect()
}

fn has_majority(shared: &Shared, count: usize) -> bool {
    count * 2 > shared.configuration().map_or(0, |configuration| configuration.voters().count())
}
