//! Members that have moved (§4.1): where they are dialled, and how the configuration gets their new addresses.
//!
//! A member may return at another address, for example in a new container. Any source of addresses may then be
//! outdated: the configuration, this server's list (`cluster`), or what another server has said. So no source hides
//! another, and a link tries them in turn. A leader is elected even if all members have moved.
//!
//! The leader and a moved member may each lack the other's address. A member that both reach then gives the moved one
//! *hints*: the addresses with which the others have introduced themselves.
//!
//! The leader corrects the configuration. It changes an address only if the member does not respond there and its disk
//! does respond at the other one (`inquiry`), so an outdated list changes nothing.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use raft_core::{MAX_ADDRESS_BYTES, MAX_LEARNERS, MAX_VOTERS, Member, MemberChange, NodeId, RoleName};

use super::Membership;
use super::inquiry::Found;
use crate::messages::peer::PeerMessage;
use crate::observe::event::NodeEvent;
use crate::replica::shared::Shared;

/// What this server knows about addresses besides the configuration and its list.
#[derive(Debug, Default)]
pub(super) struct Addresses {
    /// Its own address, if its settings advertise one explicitly.
    pub(super) advertised: Option<String>,
    /// The addresses to join at which members have responded. These may lead to a load balancer, so they are only dialled.
    found: BTreeMap<NodeId, String>,
    /// Where other members have said that servers are, while this one had no leader.
    pub(super) hints: BTreeMap<NodeId, String>,
    checked: Checked,
}

/// What a leader has learned about addresses since its election.
#[derive(Debug, Default)]
struct Checked {
    /// Configured addresses that were checked and are right, although the list or an introduction differs. They are not
    /// checked again.
    confirmed: BTreeMap<NodeId, String>,
    /// A member responds at its listed address, not at its configured one: the list is newer than the configuration.
    is_list_newer: bool,
}

impl Addresses {
    /// Checks the member's address again, as it may return elsewhere.
    pub(super) fn forget(&mut self, id: NodeId) {
        self.checked.confirmed.remove(&id);
    }

    /// The address with which this member introduces itself to `peer`, or two that are separated by a comma.
    ///
    /// If its list and the configuration differ, it cannot know which is outdated. The leader has the configuration,
    /// and gets the listed address to check; so does everyone who may become the leader. A follower may be far behind
    /// or have no configuration at all, so it gets both.
    pub(super) fn own(&self, shared: &Shared, member: &Member, peer: NodeId) -> String {
        if let Some(advertised) = &self.advertised {
            return advertised.clone();
        }

        let configured = &member.address;
        let listed = match shared.config.listed.get(&shared.id()) {
            Some(listed) => listed,
            // It was added by joining, so its settings have only the address at which it listens.
            None if shared.config.listed.is_empty() && !is_wildcard(&shared.config.address) => &shared.config.address,
            None => configured,
        };

        let may_lead = shared.leader().is_none_or(|leader| leader == peer);
        if listed == configured || may_lead {
            return listed.clone();
        }

        let both = format!("{configured},{listed}");
        if both.len() <= MAX_ADDRESS_BYTES { both } else { configured.clone() }
    }
}

/// Whether `address` stands for all interfaces, so that others cannot dial it.
fn is_wildcard(address: &str) -> bool {
    address.parse().is_ok_and(|address: SocketAddr| address.ip().is_unspecified())
}

impl Membership {
    pub(in crate::replica) fn advertise(&mut self, address: String) {
        self.addresses.advertised = Some(address);
    }

    /// Notes that server `id` of this cluster responds at `address`.
    pub(in crate::replica) fn note_found(&mut self, shared: &Shared, id: NodeId, address: String) {
        let is_member = shared.configuration().is_some_and(|configuration| configuration.member(id).is_some());
        if is_member {
            self.addresses.found.insert(id, address);
            self.note_change();
        }
    }

    /// Sends hints to a member that has introduced itself with `address`, if it has moved there.
    pub(super) fn send_hints(&self, shared: &mut Shared, to: NodeId, address: &str) {
        let Some(configuration) = shared.configuration() else { return };
        let is_configured = |address| configuration.member(to).is_some_and(|member| member.address == address);
        if address.split(',').any(is_configured) {
            return;
        }

        let mut members = Vec::new();
        for (id, member) in configuration.members() {
            if let Some(peer) = self.peers.introduced(id)
                && peer.disk == member.disk
            {
                members.push((id, peer.address.clone()));
            }
        }

        shared.send(to, PeerMessage::Members { members });
    }

    pub(super) fn note_hints(&mut self, members: Vec<(NodeId, String)>) {
        let hints = &mut self.addresses.hints;

        for (id, address) in members {
            if hints.len() < MAX_VOTERS + MAX_LEARNERS || hints.contains_key(&id) {
                hints.insert(id, address);
            }
        }

        self.note_change();
    }

    /// All addresses at which server `id` may listen, separated by commas, the most trusted first.
    pub(super) fn addresses_of(&self, shared: &Shared, id: NodeId) -> String {
        let member = shared.configuration().and_then(|configuration| configuration.member(id));

        // Another disk with a member's ID must not get that member's links. But if it leads, then it is this server's
        // configuration that is outdated.
        let is_trusted = |disk| member.is_none_or(|member| member.disk == disk) || shared.leader() == Some(id);
        let introduced = self.peers.introduced(id).filter(|peer| is_trusted(peer.disk));
        let told = if self.has_found_its_place(shared) { None } else { self.peers.member_address(id) };

        // The list may name a server that was removed, and whose ID another one uses now.
        let has_members = shared.configuration().is_some_and(|configuration| !configuration.is_empty());
        let is_outsider = has_members && member.is_none();
        let listed = if is_outsider { None } else { shared.config.listed.get(&id) };

        let sources = [
            member.map(|member| &member.address),
            listed,
            told,
            introduced.map(|peer| &peer.address),
            self.addresses.found.get(&id),
            self.addresses.hints.get(&id),
            self.peers.awaited_address(id),
        ];

        let mut addresses = Vec::new();
        for address in sources.into_iter().flatten().flat_map(|source| source.split(',')) {
            if !addresses.contains(&address) {
                addresses.push(address);
            }
        }
        addresses.join(",")
    }

    /// Updates the configuration, as leader, with the new addresses of members that have moved.
    pub(super) fn correct_addresses(&mut self, shared: &mut Shared) {
        let Some(raft) = shared.raft() else { return };
        if raft.role() != RoleName::Leader {
            self.addresses.checked = Checked::default();
            return;
        }
        if shared.is_stopping {
            return;
        }

        let mut changes = Vec::new();
        let mut events = Vec::new();
        for (id, member) in raft.configuration().members() {
            let Some(address) = self.find_moved(shared, id, member) else { continue };
            if id != shared.id() && shared.config.listed.get(&id) == Some(&address) {
                self.addresses.checked.is_list_newer = true;
            }

            events.push(NodeEvent::Moved { id, from: member.address.clone(), to: address.clone() });
            let member = Member { disk: member.disk, address };
            changes.push(MemberChange::AddLearner { id, member, becomes_voter: false });
        }

        // A rejected change is retried: members introduce themselves once a second.
        if !changes.is_empty() && self.change(shared, changes).is_ok() {
            shared.events.extend(events);
        }
    }

    /// The new address of `member`, if it is known to have moved.
    fn find_moved(&mut self, shared: &Shared, id: NodeId, member: &Member) -> Option<String> {
        let mut candidates = self.candidates_for(shared, id, member);
        let is_confirmed = self.addresses.checked.confirmed.get(&id) == Some(&member.address);
        if candidates.is_empty() || is_confirmed {
            return None;
        }

        // All are asked at once, because a silent address takes seconds.
        let expected = Found::Disk(member.disk);
        let at_configured = self.inquiries.server_at(shared.now, id, &member.address);
        candidates.retain(|address| self.inquiries.server_at(shared.now, id, address) == Some(expected));

        if at_configured? == expected {
            self.addresses.checked.confirmed.insert(id, member.address.clone());
            return None;
        }
        candidates.into_iter().next()
    }

    /// The addresses to which `member` may have moved.
    fn candidates_for(&self, shared: &Shared, id: NodeId, member: &Member) -> Vec<String> {
        let listed = shared.config.listed.get(&id);
        let is_alone = shared.configuration().is_some_and(|configuration| configuration.members().count() == 1);

        let sources = if id != shared.id() {
            // A member that has not introduced itself is down, so it would respond nowhere.
            match self.peers.introduced(id) {
                Some(peer) if peer.disk == member.disk => [listed, Some(&peer.address)],
                Some(_) | None => [None, None],
            }
        } else if self.addresses.advertised.is_some() || self.addresses.checked.is_list_newer || is_alone {
            [self.addresses.advertised.as_ref().or(listed), None]
        } else {
            // This server may not reach its own address from behind a router, although others do. So silence there
            // proves nothing, unless its settings say that it is elsewhere, or no other member could know better.
            [None, None]
        };

        let addresses = sources.into_iter().flatten().flat_map(|source| source.split(','));
        addresses.filter(|address| *address != member.address).map(str::to_owned).collect()
    }
}
