//! Disks that are not members of their cluster: how they request to join, and how they are accepted.
//!
//! A *joining node* has a new data directory: no configuration that it knows names it with its disk. A *displaced* disk
//! was a member until another disk with its node ID took its place. The leader sends it nothing, so it campaigns, and
//! the servers with a leader tell it that it is not a member. Both request to join from all servers they can reach, and
//! repeat the request.
//!
//! If the node ID is a member's, the leader accepts the new disk in its place once the member has been silent for
//! [`REPLACE_AFTER`] and the disk answers at its address, or at once if an operator decides so (`change`).
//! All others wait until an operator adds them. The log of a displaced disk is as good as that of any member that was down: it catches up from there.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{ChangeRefusal, Configuration, DiskId, Member, MemberChange, NodeId, PeerIdentity, Raft};

use super::Membership;
use super::inquiry::Found;
use crate::messages::peer::PeerMessage;
use crate::observe::event::NodeEvent;
use crate::replica::shared::{Formed, Shared};

/// How long a member must have been silent before another disk with its node ID replaces it automatically. A volume
/// that is mounted late, or a start on the wrong directory, is noticed and corrected within seconds, and must not cost
/// the member its place. Waiting loses nothing: the old disk's copy is missing in any case.
const REPLACE_AFTER: Duration = Duration::from_secs(10);
/// A disk that waits for that asks about once a second.
const NEXT_REQUEST_WITHIN: Duration = Duration::from_secs(2);

/// What other servers have told a disk that may not be a member.
#[derive(Debug, Default)]
pub(super) struct Joining {
    /// The last reason for a rejection, so that each is logged once.
    rejection: Option<String>,
    id_status: IdStatus,
    /// The address under which each server has last listed this server's node ID. A list names no disks, so its sender
    /// may mean this very disk, unless it also rejects it.
    listed_at: BTreeMap<NodeId, String>,
    /// Whether this process has seen a configuration that names its disk. A disk that catches up passes through
    /// configurations from before its time, which say nothing about it.
    has_been_member: bool,
    /// The place that was logged last.
    logged_state: MemberState,
}

/// What other servers say about this server's node ID.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
enum IdStatus {
    #[default]
    Unknown,
    /// No member has it.
    Free,
    /// A member with another disk has it, at this address.
    Taken(String),
}

/// This server's place in its cluster, as far as it knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum MemberState {
    /// As in its configuration. A joining node has none.
    #[default]
    Configured,
    /// Another server or its own log treats it as a non-member, and it asks why.
    Unclear,
    /// No member has its node ID.
    Removed,
    /// Another disk has taken its place.
    Displaced,
}

impl Joining {
    fn state(&self, shared: &Shared) -> MemberState {
        let Some(raft) = shared.raft() else { return MemberState::Configured };
        let configuration = raft.configuration();
        let is_catching_up = !self.has_been_member || raft.leader().is_some();
        match (configuration.member(raft.id()), &self.id_status) {
            _ if configuration.is_empty() => MemberState::Configured,
            (Some(member), _) if member.disk != raft.disk() && is_catching_up => MemberState::Configured,
            (Some(member), _) if member.disk != raft.disk() => MemberState::Displaced,
            (Some(_), IdStatus::Taken(_)) if raft.leader().is_none() => MemberState::Displaced,
            _ if !raft.is_removed() => MemberState::Configured,
            (None, _) if self.has_been_member => MemberState::Removed,
            // It may be about to be added, and the list of any server but the leader may be outdated.
            (None, IdStatus::Free) if self.rejection.is_none() => MemberState::Unclear,
            // The entry that was to add it may have been lost with its leader. Only a member can be removed.
            (None, IdStatus::Free) if !raft.is_named_in_log() => MemberState::Unclear,
            (_, IdStatus::Free) => MemberState::Removed,
            (_, IdStatus::Unknown | IdStatus::Taken(_)) => MemberState::Unclear,
        }
    }

    /// Notes the address of this server's node ID in a list of members, if the list has it.
    fn note_list(&mut self, by: NodeId, address: Option<String>) {
        if let Some(address) = address {
            self.listed_at.insert(by, address);
        } else {
            self.listed_at.remove(&by);
            self.id_status = IdStatus::Free;
        }
    }
}

/// Whether no configuration that this server knows names it with its disk.
pub(in crate::replica) fn is_unconfigured(raft: &Raft) -> bool {
    match raft.configuration().member(raft.id()) {
        Some(member) => member.disk != raft.disk(),
        None => raft.configuration().is_empty(),
    }
}

impl Membership {
    pub(in crate::replica) fn is_removed(&self, shared: &Shared) -> bool {
        self.joining.state(shared) == MemberState::Removed
    }

    pub(in crate::replica) fn is_displaced(&self, shared: &Shared) -> bool {
        self.joining.state(shared) == MemberState::Displaced
    }

    /// Whether this server requests to join its cluster.
    pub(super) fn is_joining(&self, shared: &Shared) -> bool {
        shared.raft().is_some_and(is_unconfigured)
            || matches!(self.joining.state(shared), MemberState::Unclear | MemberState::Displaced)
    }

    /// Whether this server knows the members from its log, so that it need not dial those that it was given.
    pub(super) fn has_found_its_place(&self, shared: &Shared) -> bool {
        self.joining.has_been_member && !self.is_joining(shared)
    }

    /// Logs a change of this server's place, once.
    pub(in crate::replica) fn log_state(&mut self, shared: &mut Shared) {
        if shared.leader().is_some() {
            self.joining.id_status = IdStatus::Unknown;
            self.joining.listed_at.clear();
        }
        if let Some(Formed { initial, raft, .. }) = shared.formed.as_ref().filter(|_| !self.joining.has_been_member) {
            let names_disk = |configuration: &Configuration| configuration.has(raft.id(), raft.disk());
            self.joining.has_been_member = names_disk(initial) || names_disk(raft.configuration());
        }

        let state = self.joining.state(shared);
        if state == std::mem::replace(&mut self.joining.logged_state, state) {
            return;
        }
        match state {
            MemberState::Configured => {}
            MemberState::Unclear => self.peers.introduce_soon(shared.now),
            MemberState::Removed => shared.events.push(NodeEvent::Removed),
            MemberState::Displaced => {
                let by = match &self.joining.id_status {
                    IdStatus::Taken(address) => Some(address.clone()),
                    IdStatus::Unknown | IdStatus::Free => None,
                };
                shared.events.push(NodeEvent::Displaced { by });
            }
        }
    }

    // --- the joining side ----------------------------------------------------------------------------------------

    /// Handles the list of members, as a member sends it.
    pub(in crate::replica) fn handle_members(
        &mut self,
        shared: &mut Shared,
        by: NodeId,
        members: Vec<(NodeId, String)>,
    ) {
        let own = members.iter().find(|(id, _)| *id == shared.id());
        if self.is_joining(shared) {
            self.joining.note_list(by, own.map(|(_, address)| address.clone()));
        }

        // Its log may end before the entry that has added it again.
        let may_be_member = !self.is_removed(shared) || own.is_some();

        if shared.seeks_members() {
            for (id, address) in members {
                self.peers.note_member_address(id, address);
            }
        } else if shared.is_leader() {
            for (id, address) in members {
                self.check_reported(shared, id, address);
            }
        } else if shared.leader().is_none() && !self.is_joining(shared) && may_be_member {
            self.note_hints(members);
        }
    }

    /// Handles a rejection by the leader. This server repeats its request.
    pub(in crate::replica) fn handle_rejected(&mut self, shared: &mut Shared, by: NodeId, reason: String) {
        if !self.is_joining(shared) {
            return;
        }

        if let Some(address) = self.joining.listed_at.remove(&by) {
            self.joining.id_status = IdStatus::Taken(address);
        }

        if self.joining.rejection.as_ref() != Some(&reason) {
            self.joining.rejection = Some(reason.clone());
            shared.events.push(NodeEvent::NotAdmitted { by, reason });
        }
    }

    // --- the members' side ---------------------------------------------------------------------------------------

    /// Sends the members' addresses to a disk that is not a member. The leader also accepts or rejects it.
    pub(super) fn answer_join(&mut self, shared: &mut Shared, from: PeerIdentity, address: String) {
        let Some(configuration) = shared.configuration() else { return };
        let known = configuration.member(from.id).cloned();
        let members = configuration.members().map(|(id, member)| (id, member.address.clone())).collect();
        shared.send(from.id, PeerMessage::Members { members });

        if !shared.is_leader() {
            // That answer has gone to the member's address, so a disk that is elsewhere does not learn where the leader is.
            if let Some(leader) = shared.leader()
                && known.is_some_and(|member| member.address != address)
            {
                shared.send(leader, PeerMessage::Members { members: vec![(from.id, address)] });
            }
            return;
        }

        let rejection = if let Some(member) = known {
            self.replace(shared, from.id, member.disk, Member { disk: from.disk, address })
        } else {
            self.try_changes(shared);
            let configuration = shared.configuration();
            let is_member = configuration.is_some_and(|configuration| configuration.member(from.id).is_some());
            (!is_member)
                .then(|| format!("{} is not a member of this cluster yet; add it with `MemberRequest::Add`", from.id))
        };

        if let Some(reason) = rejection {
            shared.send(from.id, PeerMessage::NotAdmitted { reason });
        }
    }

    /// Handles, as leader, a follower's report of where server `id` is. A new disk there requests to join.
    fn check_reported(&mut self, shared: &mut Shared, id: NodeId, address: String) {
        let member = shared.configuration().and_then(|configuration| configuration.member(id));
        let Some(old) = member.map(|member| member.disk) else { return };

        let asks_directly = self.peers.introduced(id).is_some_and(|peer| peer.disk != old);
        if id == shared.id() || asks_directly {
            return;
        }

        match self.inquiries.server_at(shared.now, id, &address) {
            None => _ = self.reported.insert(id, address),
            // A rejection could not reach that disk. The follower repeats its report.
            Some(Found::Disk(disk)) if disk != old => _ = self.replace(shared, id, old, Member { disk, address }),
            Some(_) => {}
        }
    }

    /// Continues with a report or a request about server `id` that has waited for an inquiry.
    pub(super) fn resume_report(&mut self, shared: &mut Shared, id: NodeId) {
        if let Some(address) = self.reported.remove(&id)
            && shared.is_leader()
        {
            self.check_reported(shared, id, address);
        }

        let member = shared.configuration().and_then(|configuration| configuration.member(id));
        if let Some((new, old)) = self.applicants.remove(&id).zip(member.map(|member| member.disk))
            && new.disk != old
            && shared.is_leader()
            && let Some(reason) = self.replace(shared, id, old, new)
        {
            shared.send(id, PeerMessage::NotAdmitted { reason });
        }
    }

    /// Replaces the disk `old` of a member that has been silent for long. The new one begins as a learner. Returns the
    /// reason if not.
    fn replace(&mut self, shared: &mut Shared, id: NodeId, old: DiskId, member: Member) -> Option<String> {
        let silence = shared.raft().and_then(|raft| raft.silence_of(id, shared.now)).unwrap_or_default();
        let seems_lost = (shared.config.protocol.election_timeout_max..REPLACE_AFTER).contains(&silence);
        // It is never cut short, since a second disk may be waiting too.
        if seems_lost {
            self.replacing_until = shared.now.after(NEXT_REQUEST_WITHIN);
        }

        if silence < REPLACE_AFTER {
            let id = id.as_u64();
            return Some(format!(
                "node {id} is a member with disk {old}. This disk replaces it once the member has been silent for {} s, or at \
                 once with `MemberRequest::Add`",
                REPLACE_AFTER.as_secs(),
            ));
        }

        let member = match self.locate(shared, id, &member) {
            Location::At(address) => Member { address, ..member },
            Location::Nowhere => {
                return Some(format!("this disk does not answer at the address that it names, {}", member.address));
            }
            Location::Unknown => {
                self.applicants.insert(id, member);
                return None;
            }
        };

        let refused = self.change(shared, vec![MemberChange::Replace { id, member }]).err();
        if let Some(ChangeRefusal::UnderWay { .. }) = refused {
            self.replacing_until = shared.now.after(NEXT_REQUEST_WITHIN);
        }
        refused.map(|refusal| refusal.to_string())
    }

    /// Finds the address that a new disk gets. A clone that was emptied names that of its original, which may only be restarting.
    fn locate(&mut self, shared: &Shared, id: NodeId, new: &Member) -> Location {
        let mut ask = |address: &String| self.inquiries.server_at(shared.now, id, address);
        let itself = Some(Found::Disk(new.disk));

        let found = Vec::from_iter(std::iter::once(&new.address).chain(shared.config.listed.get(&id)).map(&mut ask));
        if found.contains(&itself) {
            return Location::At(new.address.clone());
        }
        if found.contains(&None) {
            return Location::Unknown;
        }

        // Its list may be older than a move of the member.
        let member = shared.configuration().and_then(|configuration| configuration.member(id));
        match member.map(|member| (ask(&member.address), member)) {
            Some((found, member)) if found == itself => Location::At(member.address.clone()),
            Some((None, _)) => Location::Unknown,
            Some((Some(_), _)) | None => Location::Nowhere,
        }
    }
}

/// Where a new disk answers.
enum Location {
    At(String),
    Nowhere,
    /// The leader is still asking.
    Unknown,
}
