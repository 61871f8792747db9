//! Members that have moved (§4.1): where they are dialled, and how the configuration gets their new addresses.
//!
//! A member may return at another address, for example in a new container. It is dialled at its configured address and,
//! if that fails, at the address in this server's own list (`cluster`) and where it introduces itself. So a leader is
//! elected even if all members have moved. A member introduces itself with the address that it advertises, or without a
//! leader with that of its list. If its settings name the others without their IDs (`join`), it asks who is there.
//!
//! The leader corrects the configuration. It changes an address only if the member does not respond there and its disk
//! does respond at the other one (`inquiry`), so an outdated list changes nothing.

use std::collections::BTreeMap;

use raft_core::{Member, MemberChange, NodeId, RoleName};

use super::Membership;
use super::inquiry::Found;
use crate::observe::event::NodeEvent;
use crate::replica::shared::Shared;

/// What this server knows about addresses besides the configuration and its list.
#[derive(Debug, Default)]
pub(super) struct Addresses {
    /// Its own address, if its settings advertise one explicitly.
    advertised: Option<String>,
    /// The addresses to join at which members have responded. These may lead to a load balancer, so they are only dialled.
    found: BTreeMap<NodeId, String>,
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

    /// The address that this member introduces itself with. The listed one may be outdated, so it is used only if the
    /// configured one may be why there is no leader.
    pub(super) fn own(&self, shared: &Shared, configured: &Member) -> String {
        let listed = shared.config.listed.get(&shared.id()).filter(|_| shared.leader().is_none());
        self.advertised.as_ref().or(listed).unwrap_or(&configured.address).clone()
    }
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

    /// Where to dial a member: at its configured address, its listed one, the one it introduced itself with, and the one at
    /// which it was found.
    pub(super) fn addresses_of(&self, shared: &Shared, id: NodeId, member: &Member) -> String {
        let introduced = self.peers.introduced(id).filter(|peer| peer.disk == member.disk).map(|peer| &peer.address);
        let mut addresses = vec![member.address.as_str()];
        for address in [shared.config.listed.get(&id), introduced, self.addresses.found.get(&id)].into_iter().flatten()
        {
            if !addresses.contains(&address.as_str()) {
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
        if self.inquiries.are_skipped || shared.is_stopping {
            return;
        }
        let members: Vec<(NodeId, Member)> =
            raft.configuration().members().map(|(id, member)| (id, member.clone())).collect();
        let mut moved = Vec::new();
        for (id, member) in members {
            if let Some(address) = self.find_moved(shared, id, &member) {
                let is_listed_there = shared.config.listed.get(&id) == Some(&address);
                self.addresses.checked.is_list_newer |= id != shared.id() && is_listed_there;
                moved.push((id, member, address));
            }
        }
        let change = |(id, member, address): &(NodeId, Member, String)| MemberChange::AddLearner {
            id: *id,
            member: Member { address: address.clone(), ..member.clone() },
            becomes_voter: false,
        };
        // A rejected change is retried: members introduce themselves once a second.
        if !moved.is_empty() && self.change(shared, moved.iter().map(change).collect()).is_ok() {
            let event = |(id, member, to): (NodeId, Member, String)| NodeEvent::Moved { id, from: member.address, to };
            shared.events.extend(moved.into_iter().map(event));
        }
    }

    /// The new address of `member`, if it is known to have moved.
    fn find_moved(&mut self, shared: &Shared, id: NodeId, member: &Member) -> Option<String> {
        let listed = shared.config.listed.get(&id);
        let introduced = self.peers.introduced(id).filter(|peer| peer.disk == member.disk).map(|peer| &peer.address);
        let advertised = self.addresses.advertised.as_ref().filter(|_| id == shared.id());
        let is_there = if id == shared.id() {
            // This server may not reach its own address from behind a router, although others do. So silence there
            // proves nothing, unless its settings say that it is elsewhere, or no other member could know better.
            let is_alone = shared.configuration().is_some_and(|configuration| configuration.members().count() == 1);
            self.addresses.checked.is_list_newer || advertised.is_some() || is_alone
        } else {
            introduced.is_some()
        };
        let others = [advertised.or(listed), introduced].into_iter().flatten();
        let others = others.filter(|address| **address != member.address);
        let others: Vec<String> = others.cloned().collect();
        if others.is_empty() || !is_there || self.addresses.checked.confirmed.get(&id) == Some(&member.address) {
            return None;
        }
        let is_here = |found| found == Found::Disk(member.disk);
        if is_here(self.inquiries.server_at(shared.now, id, &member.address)?) {
            self.addresses.checked.confirmed.insert(id, member.address.clone());
            return None;
        }
        others.into_iter().find(|address| self.inquiries.server_at(shared.now, id, address).is_some_and(is_here))
    }
}
