//! The servers that this one has links to, and their addresses: the members of its configuration, and all that have
//! introduced themselves.
//!
//! A server also receives messages from servers that its configuration does not name: a member of a later configuration
//! requests its vote (§4.1), a joining node requests to join. They must get responses, which travel on this
//! server's own links. So every server introduces itself on its links with its address.
//!
//! An introduction lasts as long as its connection. An address in every message would be a permanent cost for a rare case.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_core::{DiskId, Instant, NodeId, PeerIdentity};

use super::Membership;
use crate::messages::peer::PeerMessage;
use crate::observe::event::NodeEvent;
use crate::replica::shared::Shared;

/// How often a server introduces itself. A lost introduction costs this long.
const INTRODUCE_INTERVAL: Duration = Duration::from_secs(1);
/// How long a server is dialled after the last attempt to add it. Longer than the pause between two requests.
const AWAITED_FOR: Duration = Duration::from_secs(2);
/// The maximum number of tracked servers that no configuration names: more than a configuration has members.
const MAX_TRACKED_NON_MEMBERS: usize = 64;
/// The maximum number of client addresses: more than the members of a cluster and its joining nodes.
const MAX_CLIENT_ADDRESSES: usize = 256;

#[derive(Debug, Default)]
pub(super) struct Peers {
    /// The servers that have introduced themselves on a link that is up.
    introduced: BTreeMap<NodeId, Introduced>,
    /// The members' addresses that this joining node was given.
    member_addresses: BTreeMap<NodeId, String>,
    /// The servers that an operator has asked this leader to add, with their addresses, and until when they are dialled.
    awaited: BTreeMap<NodeId, (String, Instant)>,
    /// The links that the driver was last given.
    linked: BTreeMap<NodeId, String>,
    /// Whether `linked` may be outdated.
    has_changed: bool,
    /// The process that the control link to each server reaches, or reached last.
    reached: BTreeMap<NodeId, PeerIdentity>,
    /// Where each server serves its clients.
    client_addresses: BTreeMap<NodeId, String>,
    /// For each member's node ID, the last other disk that claimed it, so that each is logged once.
    foreign_disks: BTreeMap<NodeId, DiskId>,
    introduce_at: Instant,
}

#[derive(Clone, Debug)]
pub(super) struct Introduced {
    pub(super) disk: DiskId,
    /// One address, or two that are separated by a comma.
    pub(super) address: String,
}

impl Peers {
    pub(super) fn new(now: Instant) -> Self {
        Self { has_changed: true, introduce_at: now, ..Self::default() }
    }

    pub(super) fn introduced(&self, id: NodeId) -> Option<&Introduced> {
        self.introduced.get(&id)
    }

    pub(super) fn member_address(&self, id: NodeId) -> Option<&String> {
        self.member_addresses.get(&id)
    }

    pub(super) fn awaited_address(&self, id: NodeId) -> Option<&String> {
        self.awaited.get(&id).map(|(address, _)| address)
    }

    /// Notes the address of a member, for a joining node.
    pub(super) fn note_member_address(&mut self, id: NodeId, address: String) {
        if self.member_addresses.len() < MAX_TRACKED_NON_MEMBERS || self.member_addresses.contains_key(&id) {
            self.member_addresses.insert(id, address);
            self.has_changed = true;
        }
    }

    /// Dials a server that is to be added. So it learns of its cluster even if it was not told to join one, as after a restore.
    pub(super) fn await_server(&mut self, now: Instant, id: NodeId, address: &str) {
        if self.awaited.len() < MAX_TRACKED_NON_MEMBERS || self.awaited.contains_key(&id) {
            self.awaited.insert(id, (address.to_owned(), now.after(AWAITED_FOR)));
            self.has_changed = true;
        }
    }

    fn forget_awaited(&mut self, now: Instant) {
        let before = self.awaited.len();
        self.awaited.retain(|_, (_, until)| now < *until);
        self.has_changed |= self.awaited.len() < before;
    }

    /// Introduces this server at the next tick.
    pub(super) const fn introduce_soon(&mut self, now: Instant) {
        self.introduce_at = now;
    }
}

impl Membership {
    /// Notes the process that this server's control link to `process.id` reaches.
    pub(in crate::replica) fn note_link(&mut self, process: PeerIdentity) {
        self.peers.reached.insert(process.id, process);
    }

    pub(in crate::replica) fn linked_processes(&self) -> impl Iterator<Item = PeerIdentity> {
        self.peers.reached.values().copied()
    }

    /// The servers that this leader dials because it has been asked to add them.
    pub(crate) fn awaited_servers(&self) -> impl Iterator<Item = NodeId> {
        self.peers.awaited.keys().copied()
    }

    pub(in crate::replica) fn client_address(&self, id: NodeId) -> Option<&str> {
        self.peers.client_addresses.get(&id).map(String::as_str)
    }

    pub(crate) fn note_client_address(&mut self, id: NodeId, address: String) {
        let addresses = &mut self.peers.client_addresses;
        if addresses.len() < MAX_CLIENT_ADDRESSES || addresses.contains_key(&id) {
            addresses.insert(id, address);
        }
    }

    /// Notes the address of a member, for a joining node.
    pub(in crate::replica) fn note_member_address(&mut self, id: NodeId, address: String) {
        self.peers.note_member_address(id, address);
    }

    /// Notes a change of the configuration, or of what is known besides: other links may be needed.
    pub(in crate::replica) const fn note_change(&mut self) {
        self.peers.has_changed = true;
    }

    /// The servers to have links to, with their addresses, if that has changed.
    pub(in crate::replica) fn take_new_links(&mut self, shared: &Shared) -> Option<BTreeMap<NodeId, String>> {
        if !std::mem::take(&mut self.peers.has_changed) {
            return None;
        }

        let mut servers: BTreeSet<NodeId> = match shared.configuration() {
            Some(configuration) if !configuration.is_empty() => configuration.members().map(|(id, _)| id).collect(),
            Some(_) | None => shared.config.listed.keys().copied().collect(),
        };
        servers.extend(self.peers.awaited.keys());
        servers.extend(self.peers.introduced.keys());
        servers.extend(self.addresses.hints.keys());
        if !self.has_found_its_place(shared) {
            servers.extend(self.peers.member_addresses.keys());
        }
        servers.retain(|id| self.may_open_links() && *id != shared.id() && !self.is_all_below_level(shared, *id));

        let wanted: BTreeMap<_, _> = servers.into_iter().map(|id| (id, self.addresses_of(shared, id))).collect();
        if wanted == self.peers.linked {
            return None;
        }

        self.peers.linked.clone_from(&wanted);
        Some(wanted)
    }

    // --- introductions -------------------------------------------------------------------------------------------

    pub(in crate::replica) const fn next_introduction(&self) -> Instant {
        self.peers.introduce_at
    }

    /// Introduces this server on all its links, once a second.
    pub(in crate::replica) fn tick(&mut self, shared: &mut Shared) {
        if shared.now >= self.peers.introduce_at {
            if !self.peers.has_changed {
                self.doubt_announcements(shared);
            }
            self.introduce(shared);
            self.peers.forget_awaited(shared.now);
            self.advance_copy_check(shared);
        }
    }

    pub(in crate::replica) fn introduce(&mut self, shared: &mut Shared) {
        self.peers.introduce_at = shared.now.after(INTRODUCE_INTERVAL);
        for &peer in self.peers.linked.keys() {
            self.introduce_to(shared, peer);
        }
        // A leader without followers gets no introduction that would make it check its own address.
        if shared.configuration().is_some_and(|configuration| configuration.members().count() == 1) {
            self.correct_addresses(shared);
        }
    }

    pub(in crate::replica) fn introduce_to(&self, shared: &mut Shared, peer: NodeId) {
        // A founder may have moved before it learned that the cluster has formed. Others wait until they have a cluster.
        if shared.configuration().is_none() && !self.is_member_for(shared, peer) {
            return;
        }

        let is_newcomer = self.is_joining(shared);
        let member = shared.configuration().and_then(|configuration| configuration.member(shared.id()));
        let address = match member {
            Some(member) if !is_newcomer => self.addresses.own(shared, member, peer),
            Some(_) | None => shared.config.address.clone(),
        };

        shared.send(peer, PeerMessage::Introduction { address, is_newcomer });
    }

    /// Whether the handshake with `peer` has shown that its configuration names this server's disk.
    fn is_member_for(&self, shared: &Shared, peer: NodeId) -> bool {
        let expected = self.peers.reached.get(&peer).and_then(|process| self.disk_expected_by(*process));
        expected == Some(shared.config.disk)
    }

    pub(in crate::replica) fn handle_introduction(
        &mut self,
        shared: &mut Shared,
        from: PeerIdentity,
        address: String,
        is_newcomer: bool,
    ) {
        let introduced = &mut self.peers.introduced;
        if introduced.len() >= MAX_TRACKED_NON_MEMBERS && !introduced.contains_key(&from.id) {
            return;
        }

        let before = introduced.insert(from.id, Introduced { disk: from.disk, address: address.clone() });
        if before.is_none_or(|before| before.address != address) {
            // It may have left the address at which it responded a moment ago.
            self.addresses.forget(from.id);
            self.inquiries.forget(from.id);
        }
        self.peers.has_changed = true;

        // Hints only serve to find the leader.
        if shared.leader() == Some(from.id) || shared.is_leader() {
            self.addresses.hints.clear();
        }

        let Some(configuration) = shared.configuration() else { return };
        if configuration.has(from.id, from.disk) {
            // A joining node would take a list of members for the answer to its request.
            if !is_newcomer {
                self.send_hints(shared, from.id, &address);
            }
            return self.correct_addresses(shared);
        }
        if configuration.is_empty() {
            return;
        }

        let is_id_taken = configuration.member(from.id).is_some();
        if is_id_taken && self.peers.foreign_disks.insert(from.id, from.disk) != Some(from.disk) {
            shared.events.push(NodeEvent::ForeignDisk { peer: from.id });
        }

        // A disk with a member's node ID was a member itself, and may not know yet that it was displaced.
        if is_newcomer || is_id_taken {
            // Of two addresses, the second is from its settings, like the one that a joining node gives.
            let own = address.rsplit_once(',').map_or(address.as_str(), |(_, own)| own);
            self.answer_join(shared, from, own.to_owned());
        }
    }

    /// Drops the introduction of `peer`, whose link is lost.
    pub(in crate::replica) fn forget_introduction(&mut self, peer: NodeId) {
        if self.peers.introduced.remove(&peer).is_some() {
            self.peers.has_changed = true;
        }
    }
}
