//! A replica with one method for each input and each setting.

use std::collections::BTreeMap;

use bytes::Bytes;
use raft_core::{ClusterId, Entry, Instant, LogIndex, NodeId, PeerIdentity, Restored, Term};
use raft_net::peer::SendError;
use raft_net::{Announcement, LinkKind, Welcome};
use raft_storage::{Formation, VotedDisks};

use super::votes::share_votes;
use crate::disk::jobs::{DiskCompletion, DiskJob, SnapshotDone, SnapshotJob};
use crate::error::StartError;
use crate::machine::StateMachine;
use crate::machine::feature_levels::FeatureLevels;
use crate::messages::answer::{Answer, CopyCursor};
use crate::messages::peer::PeerMessage;
use crate::observe::event::NodeEvent;
use crate::replica::work::Work;
use crate::replica::{
    Completion, Inquiry, LogReadDone, MemberRequest, NEVER, PeerEvent, Replica, ReplicaConfig, Request, Stored,
};

/// What a replica wants done, in order within each kind. The kinds are independent of each other.
#[derive(Debug)]
pub struct Outputs<M, W> {
    /// The servers to have links to, and where to dial each: one address, or several separated by commas, to be tried
    /// in turn. `None` if that has not changed. Links to others are closed.
    pub peers: Option<BTreeMap<NodeId, String>>,
    /// Messages to send. They may be lost.
    pub messages: Vec<(NodeId, PeerMessage)>,
    /// Jobs for the disk, to be done after all earlier ones.
    pub jobs: Vec<DiskJob>,
    /// Jobs for the snapshots' files, to be done after all earlier ones.
    pub snapshot_jobs: Vec<SnapshotJob<M>>,
    /// The answers to requests.
    pub answers: Vec<(W, Answer)>,
    /// Events for the log.
    pub events: Vec<NodeEvent>,
}

impl<M, W> Default for Outputs<M, W> {
    fn default() -> Self {
        Self {
            peers: None,
            messages: Vec::new(),
            jobs: Vec::new(),
            snapshot_jobs: Vec::new(),
            answers: Vec::new(),
            events: Vec::new(),
        }
    }
}

/// Settings, for a program that drives a replica with its own I/O.
impl<M: StateMachine, W> Replica<M, W> {
    /// Creates the replica from the recovered state. `formation` is the record that was prepared or formed before, if
    /// any. `machine` is the state of the snapshot in `restored`, or an empty one if there is none. `remains` are the
    /// salvaged entries ([`raft_storage::Recovered::remains`]).
    ///
    /// # Errors
    /// If the settings contradict each other, or the restored state is impossible for a server.
    pub fn new(
        config: ReplicaConfig,
        formation: Option<&Formation>,
        restored: Restored,
        remains: Vec<Vec<Entry>>,
        machine: M,
        now: Instant,
    ) -> Result<Self, StartError> {
        let stored = Stored { formation, restored, outline: None, remains };
        let mut replica = Self::restore(config, stored, machine, now)?;

        replica.membership.skip_inquiries(true);
        Ok(replica)
    }

    /// Writes this server's votes with the disks in `voted_disks` ([`raft_storage::Storage::voted_disks`]). Without it
    /// a server that restarts in a term in which it has voted denies all further votes of that term.
    pub fn share_voted_disks(&mut self, voted_disks: VotedDisks) {
        self.restore_voted_disk(&voted_disks);
        self.voted_disks = Some(voted_disks);
    }

    /// Notes the size of the snapshot that this server started from.
    pub fn note_snapshot_size(&mut self, size_bytes: u64) {
        self.use_snapshot_size(size_bytes);
    }

    /// Sets the feature levels that this server's program supports. Without this it supports level 0 alone.
    pub fn support_feature_levels(&mut self, levels: FeatureLevels) {
        self.use_feature_levels(levels);
    }

    /// Sets the [leader priority](crate::Network::leader_priority). Peers learn it in the handshakes of their links, so
    /// it must be set before the first one.
    pub const fn set_leader_priority(&mut self, priority: Option<u8>) {
        self.use_priority(priority);
    }

    /// Enables inquiries: the driver finds out which server responds at an address ([`Replica::take_inquiries`]).
    /// Without this, addresses are taken unchecked.
    pub const fn make_inquiries(&mut self) {
        self.membership.skip_inquiries(false);
    }
}

/// Requests, for such a program.
impl<M: StateMachine, W> Replica<M, W> {
    /// Proposes `command` for a client that waits until `deadline`.
    pub fn propose(&mut self, waiter: W, command: Bytes, deadline: Instant) {
        self.handle_request(waiter, Request::Propose(command), deadline);
    }

    /// Proposes `command` only while this server leads in `term`.
    pub fn propose_in(&mut self, waiter: W, term: Term, command: Bytes, deadline: Instant) {
        self.handle_request(waiter, Request::ProposeIn(term, command), deadline);
    }

    /// Requests a linearizable read.
    pub fn read(&mut self, waiter: W, deadline: Instant) {
        self.handle_request(waiter, Request::Read, deadline);
    }

    /// Requests a read of this server's state machine, once it has reached `revision`.
    pub fn read_local(&mut self, waiter: W, revision: u64, deadline: Instant) {
        self.handle_request(waiter, Request::ReadLocal { revision }, deadline);
    }

    /// Transfers leadership to `to`, or to the most up-to-date follower. Answered once the new leader is known.
    pub fn transfer(&mut self, now: Instant, waiter: W, to: Option<NodeId>, deadline: Instant) {
        self.note_time(now);
        self.handle_request(waiter, Request::Transfer { to }, deadline);
    }

    /// Requests a change of the membership.
    pub fn change_membership(&mut self, now: Instant, waiter: W, wanted: MemberRequest, deadline: Instant) {
        self.note_time(now);
        self.handle_request(waiter, Request::ChangeMembership(wanted), deadline);
    }

    /// Starts a copy of the state as it is, or as it was at index `covers` or later.
    pub fn copy_state(&mut self, now: Instant, waiter: W, covers: Option<LogIndex>) {
        self.note_time(now);
        self.handle_request(waiter, Request::CopyState { covers }, NEVER);
    }

    /// Continues a copy at `place`.
    pub fn continue_copy(&mut self, now: Instant, waiter: W, place: CopyCursor) {
        self.note_time(now);
        self.handle_request(waiter, Request::ContinueCopy(place), NEVER);
    }
}

/// Events of the disk and the network, for such a program.
impl<M: StateMachine, W> Replica<M, W> {
    /// Makes batches of what has come in since the last call, and returns what is to be done. To be called until that
    /// is nothing.
    pub fn flush(&mut self, now: Instant) -> Outputs<M, W> {
        let mut work = Work::none();
        let answers = self.make_batches(now, &mut work);

        Outputs {
            peers: work.links,
            messages: work.messages,
            jobs: share_votes(work.disk_jobs, self.voted_disks.as_ref()),
            snapshot_jobs: work.snapshot_jobs,
            answers,
            events: work.events,
        }
    }

    /// Handles the result of a disk job.
    pub fn handle_disk(&mut self, now: Instant, done: DiskCompletion) {
        self.note_time(now);
        self.handle_completion(Completion::Disk { done, took: None });
    }

    /// Handles the result of a snapshot job.
    pub fn handle_snapshot(&mut self, now: Instant, done: SnapshotDone<M>) {
        self.note_time(now);
        self.handle_completion(Completion::Snapshot(done));
    }

    /// Handles the result of a read of the log.
    pub fn handle_log_read(&mut self, now: Instant, done: LogReadDone) {
        self.note_time(now);
        self.handle_completion(Completion::LogRead(done));
    }

    /// Handles a message from a peer. `draw` returns a random number, for the ID of a new cluster.
    pub fn handle_peer(
        &mut self,
        now: Instant,
        from: PeerIdentity,
        message: PeerMessage,
        draw: &mut dyn FnMut() -> u128,
    ) {
        self.note_time(now);
        self.handle_peer_event(PeerEvent::Message { from, message }, draw);
    }

    /// Handles a message that the link to `to` did not take. It is lost.
    pub fn handle_send_failed(&mut self, now: Instant, to: NodeId, message: &PeerMessage, why: SendError) {
        self.report(now, PeerEvent::SendFailed { to, message: message.clone(), why });
    }

    /// Notes what the process `from` announced in the handshake of a link, in either direction.
    pub fn note_announced(&mut self, from: PeerIdentity, announced: Announcement) {
        self.report(self.now(), PeerEvent::Announced { from, announced });
    }

    /// Notes the process that this server's control link to `process.id` reaches. To be called before
    /// [`Replica::handle_link_up`], so that no vote reaches another process.
    pub fn note_link(&mut self, process: PeerIdentity) {
        self.report(self.now(), PeerEvent::Reached(process));
    }

    /// Handles the completed handshake of this server's link to `peer`, which serves its clients at `client_address`.
    pub fn handle_link_up(&mut self, now: Instant, peer: NodeId, link: LinkKind, client_address: String) {
        self.report(now, PeerEvent::LinkUp { peer, link, client_address });
    }

    /// Handles the loss of this server's link to `peer`.
    pub fn handle_link_lost(&mut self, now: Instant, peer: NodeId, link: LinkKind) {
        self.report(now, PeerEvent::LinkDown { peer, link });
    }

    /// Handles the loss of the link that `peer` opened to this server.
    pub fn handle_peer_link_lost(&mut self, peer: NodeId, link: LinkKind) {
        self.report(self.now(), PeerEvent::IncomingLinkDown { peer, link });
    }

    /// Handles a refused connection at the address of `peer`: its process has exited.
    pub fn handle_gone(&mut self, now: Instant, peer: NodeId) {
        self.report(now, PeerEvent::Gone { peer });
    }

    /// Handles a peer that rejects this server's links, as another process with its node ID is connected to it.
    pub fn handle_id_taken(&mut self) {
        self.membership.handle_id_taken();
    }

    /// Notes where server `id` serves its clients.
    pub fn note_client_address(&mut self, id: NodeId, address: String) {
        self.membership.note_client_address(id, address);
    }

    /// Notes that server `id`, of `cluster` if that has formed, responds at an address that this node is to join.
    pub fn note_seed(&mut self, id: NodeId, address: String, cluster: Option<ClusterId>) {
        self.report(self.now(), PeerEvent::Found { id, address, cluster });
    }

    /// Takes the pending inquiries. The driver must check for them after each [`Replica::flush`], send a
    /// [`crate::HandshakeView::inquiry`] for each, and report the result to [`Replica::handle_inquired`].
    pub fn take_inquiries(&mut self) -> Vec<Inquiry> {
        self.membership.take_inquiries()
    }

    /// Handles the result of an inquiry; `None` if no server responded that accepts peers.
    pub fn handle_inquired(&mut self, now: Instant, inquiry: Inquiry, answer: Option<&Welcome>) {
        self.report(now, PeerEvent::Inquired { inquiry, answer: answer.cloned(), announced: None });
    }

    fn report(&mut self, now: Instant, event: PeerEvent) {
        self.note_time(now);
        self.handle_peer_event(event, &mut || unreachable!("only a message or a tick forms a cluster"));
    }
}
