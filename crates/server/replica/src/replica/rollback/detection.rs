//! Disks that are rolled back or copied. Such a disk is intact and has its member's ID, so only its peers can
//! know that it has forgotten a vote or an entry.
//!
//! Each server remembers what it has heard from every member's disk, and repeats that to the disk: in each handshake, which
//! precedes all its requests, and once a second. The server on that disk compares. What a disk holds only grows, so a late
//! message never makes a sound disk look outdated.
//!
//! An outdated server takes no part in the protocol. A server whose history contradicts a leader's (`fork`) ignores only that leader, so
//! a majority that shares its history elects another one. Once a leader has kept its majority without either kind of server,
//! that server gives up its disk ID, sets its files aside, and rejoins as a learner.
//!
//! A copy that runs beside its original may have forgotten nothing yet. The member is the process that this server's own
//! link reaches, and another one waits until that link ends. It is a clone only if the first process still answers afterwards.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{
    AppendResult, Body, DiskId, Instant, LogIndex, LogPosition, Message, NodeId, PeerIdentity, Raft, Term, VoteDecision,
};
use raft_net::Announcement;
use raft_net::internal::Promises;
use raft_storage::internal::Mark;

use crate::messages::peer::PeerMessage;
use crate::observe::event::NodeEvent;
use crate::observe::trouble::Trouble;
use crate::replica::shared::Shared;

const REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// More than a cluster has members and joining nodes.
const MAX_DISKS: usize = 256;

#[derive(Debug, Default)]
pub(crate) struct RollbackCheck {
    disks: BTreeMap<(NodeId, DiskId), PeerDisk>,
    /// Why this server's own disk does not count. Only release 0.1.6 has written [`Mark::Forked`].
    mark: Option<Mark>,
    ignored_leader: Option<IgnoredLeader>,
    /// What the driver has not been asked to put on the disk yet.
    due_mark: Option<Mark>,
    report_at: Instant,
}

/// What this server knows of a peer's disk.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct PeerDisk {
    pub(crate) promises: Promises,
    /// The process that the control link reaches, while it is up.
    pub(crate) linked: Option<u64>,
    /// A process that is proven to run beside that one.
    pub(crate) clone: Option<u64>,
    /// When that proof may be sought again.
    look_at: Instant,
    /// The process that the link has reached last.
    pub(crate) reached: Option<PeerIdentity>,
    /// The process of the latest handshake.
    announced: Option<u64>,
    /// The term and the index of its last acknowledgement, until that is committed.
    acknowledged: Option<(Term, LogIndex)>,
}

impl PeerDisk {
    fn note_stored(&mut self, stored: (u64, u64)) {
        self.promises.stored = self.promises.stored.max(stored);
    }
}

/// The latest leader that this server does not answer.
#[derive(Clone, Copy, Debug)]
struct IgnoredLeader {
    /// After a rollback, a term can have two leaders.
    id: NodeId,
    term: Term,
    /// Its heartbeats have arrived without a gap from then until `heard_at`.
    heard_since: Instant,
    heard_at: Instant,
}

impl IgnoredLeader {
    const fn new(id: NodeId, term: Term, now: Instant) -> Self {
        Self { id, term, heard_since: now, heard_at: now }
    }

    fn is(&self, id: NodeId, term: Term) -> bool {
        self.id == id && self.term == term
    }
}

impl RollbackCheck {
    pub(crate) fn disks(&self) -> impl Iterator<Item = ((NodeId, DiskId), PeerDisk)> {
        self.disks.iter().map(|(disk, peer_disk)| (*disk, *peer_disk))
    }

    /// Whether this server takes no part in the protocol.
    pub(in crate::replica) fn is_silent(&self) -> bool {
        self.mark.is_some()
    }

    pub(in crate::replica) fn trouble(&self, shared: &Shared) -> Option<Trouble> {
        let term = shared.raft().map(Raft::term).unwrap_or_default();

        match self.mark {
            Some(Mark::Outdated) => Some(Trouble::DiskOutdated),
            Some(Mark::Forked) => Some(Trouble::Forked),
            None => self.ignored_leader.is_some_and(|leader| leader.term >= term).then_some(Trouble::Forked),
        }
    }

    pub(in crate::replica) const fn restore_mark(&mut self, mark: Option<Mark>) {
        self.mark = mark;
    }

    pub(crate) const fn take_due_mark(&mut self) -> Option<Mark> {
        self.due_mark.take()
    }

    /// Whether this server must stop, and return with a new disk ID.
    pub(in crate::replica) fn must_discard_identity(&self, shared: &Shared) -> bool {
        // A leader steps down within the maximum election timeout unless a majority responds (§6.2), and this server does not.
        let proof = 2 * shared.config.protocol.election_timeout_max;
        let has_majority = |leader: IgnoredLeader| leader.heard_at.since(leader.heard_since) >= proof;

        // The operator was asked to choose a history, and may want this one.
        self.ignored_leader.is_some_and(has_majority) && self.mark != Some(Mark::Forked)
    }

    /// Handles the proof that the `leader` of `term` has another history, by its entry at `position`.
    pub(in crate::replica) fn handle_fork(
        &mut self,
        shared: &mut Shared,
        leader: NodeId,
        term: Term,
        position: LogPosition,
    ) {
        let is_new = self.ignored_leader.is_none_or(|ignored| ignored.term < term);

        if is_new && !self.is_silent() {
            self.ignored_leader = Some(IgnoredLeader::new(leader, term, shared.now));
            shared.events.push(NodeEvent::Forked { leader, position });
        }
    }

    fn note_ignored_heartbeat(&mut self, shared: &Shared, from: NodeId, term: Term) {
        let now = shared.now;

        // After a gap, such as a pause of this process, a heartbeat may be much older than it looks.
        let longest_gap = shared.config.protocol.election_timeout_min;
        match &mut self.ignored_leader {
            Some(leader) if leader.term > term => {}
            Some(leader) if leader.is(from, term) && now.since(leader.heard_at) < longest_gap => leader.heard_at = now,
            Some(_) | None => self.ignored_leader = Some(IgnoredLeader::new(from, term, now)),
        }
    }

    // --- links ---------------------------------------------------------------------------------------------------

    pub(in crate::replica) fn handle_announced(
        &mut self,
        shared: &mut Shared,
        from: PeerIdentity,
        announced: &Announcement,
    ) {
        if self.disks.len() >= MAX_DISKS {
            self.disks.retain(|(id, disk), _| shared.configuration().is_some_and(|members| members.has(*id, *disk)));
        }
        self.disks.entry((from.id, from.disk)).or_default().announced = announced.process;

        if let Some(disk) = announced.to_disk {
            self.compare(shared, from.id, DiskId(disk), announced.promises);
        }
    }

    /// Follows the announcement of the same handshake.
    pub(in crate::replica) fn handle_reached(&mut self, process: PeerIdentity) {
        self.handle_link_down(process.id);

        let peer_disk = self.disks.entry((process.id, process.disk)).or_default();
        peer_disk.linked = peer_disk.announced;
        peer_disk.reached = Some(process);
    }

    pub(in crate::replica) fn handle_link_down(&mut self, peer: NodeId) {
        for (_, peer_disk) in self.disks.iter_mut().filter(|((id, _), _)| *id == peer) {
            peer_disk.linked = None;
        }
    }

    /// A process that has to wait dials many times per second.
    pub(in crate::replica) fn may_look_for_original(&mut self, now: Instant, of: PeerIdentity) -> bool {
        let Some(peer_disk) = self.disks.get_mut(&(of.id, of.disk)) else { return false };

        let is_due = now >= peer_disk.look_at;
        if is_due {
            peer_disk.look_at = now.after(REPORT_INTERVAL);
        }
        is_due
    }

    /// Handles the answer of server `peer` to a question that was asked after `rival` had dialled.
    pub(in crate::replica) fn handle_original(&mut self, peer: NodeId, answer: Option<Announcement>, rival: u64) {
        let Some(process) = answer.and_then(|announced| announced.process) else { return };

        for ((id, _), peer_disk) in &mut self.disks {
            if *id == peer && peer_disk.linked == Some(process) && process != rival {
                peer_disk.clone = Some(rival);
            }
        }
    }

    // --- what others have promised -------------------------------------------------------------------------------

    /// Whether the protocol may handle a message.
    pub(in crate::replica) fn admits(
        &mut self,
        shared: &Shared,
        from: PeerIdentity,
        Message { term, body }: &Message,
    ) -> bool {
        let is_ignored = self.ignored_leader.is_some_and(|leader| leader.is(from.id, *term) && is_from_leader(body));
        if self.is_silent() || is_ignored {
            if matches!(body, Body::Heartbeat { .. }) && shared.formed.is_some() {
                self.note_ignored_heartbeat(shared, from.id, *term);
            }
            return false;
        }

        // A process that gets no replies sends nothing but pre-votes. If it is a copy, its incarnation would silence the
        // original.
        let is_unreached = |peer_disk: &PeerDisk| peer_disk.announced.is_some() && peer_disk.reached != Some(from);
        !matches!(body, Body::PreVote { .. }) || !self.disks.get(&(from.id, from.disk)).is_some_and(is_unreached)
    }

    /// Notes the term, the vote and the entries that a message names, which are durable at its sender.
    pub(in crate::replica) fn note_message(
        &mut self,
        shared: &Shared,
        from: PeerIdentity,
        Message { term, body }: &Message,
    ) {
        let Some(peer_disk) = self.disks.get_mut(&(from.id, from.disk)) else { return };

        let PeerDisk { promises, acknowledged, .. } = peer_disk;
        if from.incarnation.0 < promises.incarnation {
            return;
        }

        // A restart voids what was acknowledged and is not committed.
        if from.incarnation.0 > promises.incarnation {
            promises.incarnation = from.incarnation.0;
            *acknowledged = None;
        }
        if let Body::AppendEntriesReply(AppendResult::Matched(index)) = body {
            *acknowledged = (*acknowledged).max(Some((*term, *index)));
        }

        let is_grant =
            matches!(body, Body::RequestVoteReply { verdict: VoteDecision::Granted | VoteDecision::Reserved(_) });
        let vote =
            if matches!(body, Body::RequestVote { .. }) { Some(from.id) } else { is_grant.then_some(shared.id()) };
        if term.0 > promises.term || (term.0 == promises.term && vote.is_some()) {
            promises.term = term.0;
            promises.vote = vote.map(NodeId::as_u64);
        }
    }

    /// Notes what is committed of the entries that this leader's followers have acknowledged. Others may be truncated.
    pub(in crate::replica) fn note_commits(&mut self, shared: &Shared) {
        let Some(raft) = shared.raft() else { return };

        for peer_disk in self.disks.values_mut() {
            let Some((term, index)) = peer_disk.acknowledged else { continue };
            if term == raft.term() && shared.is_leader() {
                peer_disk.note_stored(committed_up_to(raft, index));
            }
            if term != raft.term() || index <= raft.commit_index() {
                peer_disk.acknowledged = None;
            }
        }
    }

    pub(in crate::replica) fn note_stored(&mut self, from: PeerIdentity, stored: (u64, u64)) {
        if let Some(peer_disk) = self.disks.get_mut(&(from.id, from.disk)) {
            peer_disk.note_stored(stored);
        }
    }

    /// The latest term of which `peer` is known to have stored a committed entry.
    pub(in crate::replica) fn stored_term(&self, peer: NodeId) -> Term {
        let disks = self.disks.iter().filter(|((id, _), _)| *id == peer);
        disks.map(|(_, peer_disk)| Term(peer_disk.promises.stored.0)).max().unwrap_or_default()
    }

    /// Followers hear nothing else from each other, and one of them may be the only one left that knows.
    pub(in crate::replica) fn tick(&mut self, shared: &mut Shared) {
        let Some(raft) = shared.raft().filter(|_| shared.now >= self.report_at) else { return };
        self.report_at = shared.now.after(REPORT_INTERVAL);

        let stored = committed_up_to(raft, raft.durable_index());
        for (&(id, disk), peer_disk) in self.disks.iter().filter(|(_, peer_disk)| peer_disk.linked.is_some()) {
            shared.send(id, PeerMessage::LastSeen { stored, to_disk: disk, promises: peer_disk.promises });
        }
    }

    // --- what this disk has promised -----------------------------------------------------------------------------

    pub(in crate::replica) fn compare(&mut self, shared: &mut Shared, peer: NodeId, disk: DiskId, promises: Promises) {
        if disk != shared.config.disk || self.is_silent() {
            return;
        }

        if let Some(evidence) = forgotten(shared, promises) {
            self.mark = Some(Mark::Outdated);
            self.due_mark = Some(Mark::Outdated);
            shared.events.push(NodeEvent::DiskOutdated { witness: peer, evidence });
        }
    }
}

const fn is_from_leader(body: &Body) -> bool {
    matches!(
        body,
        Body::AppendEntries { .. }
            | Body::InstallSnapshot { .. }
            | Body::Heartbeat { .. }
            | Body::TimeoutNow { .. }
            | Body::ReadIndexReply { .. }
    )
}

/// The term and the index of the last committed entry up to `index`.
fn committed_up_to(raft: &Raft, index: LogIndex) -> (u64, u64) {
    let position = raft.log().position(index.min(raft.commit_index())).unwrap_or_default();
    (position.term.0, position.index.0)
}

/// Describes a promise that this server no longer knows of.
fn forgotten(shared: &Shared, Promises { incarnation, term, vote, stored }: Promises) -> Option<String> {
    let hard_state = shared.raft().map(Raft::hard_state).unwrap_or_default();
    let last = shared.raft().map(|raft| raft.log().last_position()).unwrap_or_default();
    let stored = LogPosition::new(Term(stored.0), LogIndex(stored.1));
    let own_term = hard_state.term.0;
    let own_incarnation = shared.config.protocol.incarnation.0;

    // A server whose log is corrupt knows of its loss, and votes accordingly.
    if stored > last.max(hard_state.floor.unwrap_or_default()) {
        Some(format!("this disk has stored entry {stored}, but its log ends at {last}"))
    } else if term > own_term {
        Some(format!("this disk has reached term {term}, but it has term {own_term}"))
    } else if term == own_term && vote.is_some() && vote != hard_state.voted_for.map(NodeId::as_u64) {
        Some(format!("this disk has cast a vote in term {term} that it no longer has"))
    } else if incarnation > own_incarnation {
        Some(format!("this disk was started {incarnation} times, but it counts {own_incarnation}"))
    } else {
        None
    }
}
