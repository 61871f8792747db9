//! Changes of the membership by operators (§4): resolved, given to the protocol, and answered when they are done.
//!
//! Only the leader takes them; other servers name the leader. A change that may become possible is retried until its
//! deadline: the server to add may not have introduced itself yet, and a new leader must first commit an entry of its
//! term. All others are rejected at once, with the reason.
//!
//! An address is accepted only once its server responds there (`inquiry`). If a disk other than the member's responds,
//! the operator thereby decides that it takes the member's place at once.
//!
//! A request for a voter is done only once that server has responded and holds the log. That the configuration names a voter
//! proves nothing: its disk may be gone, and an operator who relies on it would go on to the next disk.

use raft_core::{
    ChangeRefusal, DiskId, Instant, LogIndex, LogPosition, Member, MemberChange, MemberRole, NodeId, Raft,
};

use super::Membership;
use super::inquiry::Found;
use crate::messages::answer::{Answer, Failure, Members};
use crate::replica::shared::Shared;
use crate::replica::shared::pending::RequestId;

/// A change of the membership, as an operator requests it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MemberRequest {
    /// Adds a joining node; done when it is a learner. For a member it changes the address, and the disk if another one
    /// responds there.
    Add {
        /// The server.
        id: NodeId,
        /// Its peer address, `HOST:PORT`.
        address: String,
        /// Whether to promote it to a voter once it has caught up (§4.2.1); done then.
        becomes_voter: bool,
    },
    /// Promotes a learner that has caught up to a voter.
    Promote {
        /// The learner.
        id: NodeId,
    },
    /// Removes a server, which may be the leader (§4.2.2).
    Remove {
        /// The member.
        id: NodeId,
    },
}

/// The changes that this leader has in progress.
#[derive(Debug, Default)]
pub(super) struct MemberChanges(Vec<Change>);

#[derive(Debug)]
struct Change {
    request: RequestId,
    wanted: MemberRequest,
    /// When it was requested.
    since: Instant,
    /// The position of its configuration in the log, once it is there.
    begun: Option<LogPosition>,
    /// Why it could not begin yet, if known.
    obstacle: Option<Failure>,
}

impl Change {
    fn removes(&self, id: NodeId) -> bool {
        self.wanted == MemberRequest::Remove { id }
    }
}

/// Why a change does not begin.
enum Hindrance {
    /// The inquiry at this server's address has no result yet.
    Unchecked(NodeId),
    /// This server has not requested to join, or has not responded.
    NotMet(NodeId),
    Refused(ChangeRefusal),
}

impl Membership {
    /// Handles an operator's request. `refusal` is why this leader writes nothing, if so.
    pub(in crate::replica) fn request_change(
        &mut self,
        shared: &mut Shared,
        request: RequestId,
        wanted: MemberRequest,
        refusal: Option<Failure>,
    ) {
        // The operator may have started another disk there since the last inquiry.
        if let MemberRequest::Add { id, .. } = wanted {
            self.inquiries.forget(id);
        }

        let refusal = match shared.leader() {
            _ if shared.is_stopping => Failure::Stopping,
            None => Failure::NoLeader,
            Some(leader) if leader != shared.id() => Failure::NotLeader,
            Some(_) => match refusal {
                Some(refusal) => refusal,
                None => {
                    self.changes.0.push(Change { request, wanted, since: shared.now, begun: None, obstacle: None });
                    return self.try_changes(shared);
                }
            },
        };
        shared.fail(request, refusal);
    }

    /// Whether this leader has been asked to remove server `id`, and has not finished.
    pub(in crate::replica) fn is_removing(&self, id: NodeId) -> bool {
        self.changes.0.iter().any(|change| change.removes(id))
    }

    /// Begins the changes that could not begin yet.
    pub(in crate::replica) fn try_changes(&mut self, shared: &mut Shared) {
        for mut change in std::mem::take(&mut self.changes.0) {
            match self.try_change(shared, &mut change) {
                Ok(()) => self.changes.0.push(change),
                Err(refusal) => shared.fail(change.request, Failure::ChangeRefused(refusal)),
            }
        }
    }

    /// Begins the change, unless that has to be retried.
    fn try_change(&mut self, shared: &mut Shared, change: &mut Change) -> Result<(), ChangeRefusal> {
        if change.begun.is_some() {
            return Ok(());
        }

        let waited = shared.now.since(change.since);
        if change.removes(shared.id()) && shared.holds.delays(waited, shared.config.protocol.election_timeout_min) {
            return Ok(());
        }

        let resolved = self.resolve(shared, change);
        let outcome = resolved.and_then(|changes| self.change(shared, changes).map_err(Hindrance::Refused));

        match outcome {
            Ok(position) => change.begun = Some(position),

            // An inquiry at a silent address may outlast the request. What an earlier one has shown says more.
            Err(Hindrance::Unchecked(id)) => {
                change.obstacle.get_or_insert(Failure::ChangeRefused(ChangeRefusal::NotReached { id }));
            }
            Err(Hindrance::NotMet(id)) => change.obstacle = Some(Failure::NotMet { id }),
            // The server may have been started, or stopped, a moment ago.
            Err(Hindrance::Refused(
                refusal @ (ChangeRefusal::NotReached { .. } | ChangeRefusal::StillAlive { .. }),
            )) => {
                change.obstacle = Some(Failure::ChangeRefused(refusal));
            }

            // A server that lost its leadership in this very step answers in `answer_changes`.
            Err(Hindrance::Refused(
                ChangeRefusal::TermNotCommitted | ChangeRefusal::HandingOver { .. } | ChangeRefusal::NotLeader { .. },
            )) => change.obstacle = Some(Failure::NotBegun),
            // An operator cannot know when the leader raises the feature level.
            Err(Hindrance::Refused(ChangeRefusal::UnderWay { index })) if self.levels.last_raise == Some(index) => {
                change.obstacle = Some(Failure::NotBegun);
            }

            Err(Hindrance::Refused(refusal)) => return Err(refusal),
        }
        Ok(())
    }

    /// Converts the request for the protocol.
    fn resolve(&mut self, shared: &Shared, change: &Change) -> Result<Vec<MemberChange>, Hindrance> {
        let member = |id| shared.configuration().and_then(|configuration| configuration.member(id));

        match change.wanted {
            MemberRequest::Promote { id } => Ok(vec![MemberChange::Promote { id }]),
            MemberRequest::Remove { id } if member(id).is_none() => {
                Err(Hindrance::Refused(ChangeRefusal::UnknownMember { id }))
            }
            MemberRequest::Remove { id } => Ok(vec![MemberChange::Remove { id }]),
            MemberRequest::Add { id, ref address, becomes_voter } => {
                let known = member(id);
                let disk = self.find_disk(shared.now, id, address, known)?;

                let is_other = known.is_some_and(|known| known.disk != disk);
                if becomes_voter && known.is_some() && !is_other && !has_responded(shared, id, change.since) {
                    return Err(Hindrance::NotMet(id));
                }

                let member = Member { disk, address: address.clone() };
                let add = MemberChange::AddLearner { id, member: member.clone(), becomes_voter };
                Ok(if is_other { vec![MemberChange::Replace { id, member }, add] } else { vec![add] })
            }
        }
    }

    /// The disk of server `id`, which is to be reached at `address`.
    fn find_disk(
        &mut self,
        now: Instant,
        id: NodeId,
        address: &str,
        known: Option<&Member>,
    ) -> Result<DiskId, Hindrance> {
        let introduced = self.peers.introduced(id).map(|introduced| introduced.disk);

        // Nothing changes, so the member need not respond: it may be down.
        if let Some(known) = known
            && known.address == address
            && introduced.is_none_or(|disk| disk == known.disk)
        {
            return Ok(known.disk);
        }

        // A server must request to join before it is added, which shows that it has found its cluster.
        let unchecked = known.map(|known| known.disk).or(introduced);
        if unchecked.is_none() {
            self.peers.await_server(now, id, address);
        }

        // Servers reject the links of another disk while the member is connected, so that disk cannot join.
        let is_connected = known.is_some_and(|known| Some(known.disk) == introduced);

        match self.inquiries.server_at(now, id, address) {
            Some(Found::Another(found)) => Err(Hindrance::Refused(ChangeRefusal::AnotherServer { id, found })),
            Some(Found::OtherCluster) => Err(Hindrance::Refused(ChangeRefusal::AnotherCluster { id })),
            _ if unchecked.is_none() => Err(Hindrance::NotMet(id)),
            Some(Found::Disk(disk)) => Ok(disk),
            Some(Found::NotJoined) if is_connected => Err(Hindrance::Refused(ChangeRefusal::StillAlive { id })),
            Some(Found::NotJoined) => Err(Hindrance::NotMet(id)),
            Some(Found::NoServer) => Err(Hindrance::Refused(ChangeRefusal::NotReached { id })),
            None => Err(Hindrance::Unchecked(id)),
        }
    }

    /// Gives the protocol a change. It begins at once or is rejected.
    pub(super) fn change(
        &mut self,
        shared: &mut Shared,
        changes: Vec<MemberChange>,
    ) -> Result<LogPosition, ChangeRefusal> {
        self.check_levels(shared, &changes)?;
        shared.change_configuration(changes)
    }

    /// Answers the changes that are done; all of them once this server is not the leader any more.
    pub(in crate::replica) fn answer_changes(&mut self, shared: &mut Shared) {
        if self.changes.0.is_empty() {
            return;
        }
        for change in std::mem::take(&mut self.changes.0) {
            let Some(raft) = shared.raft() else { return };
            let answer = match change.begun {
                Some(position) if is_done(raft, &change.wanted, position) => {
                    Answer::Members(Members::of(raft.configuration()))
                }
                Some(_) | None if shared.is_leader() => {
                    self.changes.0.push(change);
                    continue;
                }
                Some(_) => Answer::Failed(Failure::LeaderChanged),
                None => Answer::Failed(Failure::NotLeader),
            };
            shared.answer(change.request, answer);
        }
    }

    /// Removes the change of `request`, whose deadline has passed, and returns why it was not done.
    pub(in crate::replica) fn take_overdue_change(&mut self, request: RequestId) -> Failure {
        let place = self.changes.0.iter().position(|change| change.request == request);

        match place.map(|place| self.changes.0.remove(place)) {
            Some(Change { begun: None, obstacle, .. }) => obstacle.unwrap_or(Failure::NotBegun),
            Some(_) | None => Failure::Timeout,
        }
    }

    /// Rejects the changes that have not begun, as the server stops.
    pub(in crate::replica) fn refuse_waiting(&mut self, shared: &mut Shared) {
        for change in self.changes.0.extract_if(.., |change| change.begun.is_none()) {
            shared.fail(change.request, Failure::Stopping);
        }
    }
}

/// Whether member `id` is this leader, or has acknowledged entries and has been heard after `since`.
fn has_responded(shared: &Shared, id: NodeId, since: Instant) -> bool {
    let Some(raft) = shared.raft() else { return false };
    let is_heard = raft.silence_of(id, shared.now).is_some_and(|silence| silence < shared.now.since(since));
    id == raft.id() || (is_heard && holds(raft, id, LogIndex(1)))
}

/// Whether this leader knows that member `id` has the entries up to `index`.
fn holds(raft: &Raft, id: NodeId, index: LogIndex) -> bool {
    id == raft.id() || raft.matched().into_iter().any(|(follower, matched)| follower == id && matched >= index)
}

/// Whether the requested change is in effect and committed.
fn is_done(raft: &Raft, wanted: &MemberRequest, position: LogPosition) -> bool {
    let was_overwritten = raft.log().position(position.index).is_some_and(|ours| ours != position);
    if raft.commit_index() < position.index || was_overwritten {
        return false;
    }
    let configuration = raft.configuration();
    let is_settled = raft.configuration_index() <= raft.commit_index() && !configuration.is_joint();
    let is_voter = |id| is_settled && configuration.member_role(id) == Some(&MemberRole::Voter);
    match wanted {
        MemberRequest::Add { becomes_voter: false, .. } => true,
        MemberRequest::Add { id, becomes_voter: true, .. } => is_voter(*id) && holds(raft, *id, position.index),
        MemberRequest::Promote { id } => is_voter(*id),
        MemberRequest::Remove { id } => is_settled && configuration.member(*id).is_none(),
    }
}
