//! Servers that move to other addresses, and an operator who mistypes one.
//!
//! A server that moves gets the present addresses in its flags, as the manual asks. The flags of the others often stay
//! as they are, so lists become outdated.

use kv_store::api::{MemberChange, RequestBody};
use raft_replica::guards::Circumstance;

use super::World;
use crate::coverage::Count;
use crate::node::{DiskState, Node};
use crate::random::Random;
use crate::scenario::PlannedFault;
use crate::time::SECONDS;

impl World {
    pub(super) fn inject_move(&mut self, node: usize, choice: &mut Random, fault: &PlannedFault) {
        if !self.may_move() {
            return;
        }

        let all = 0..self.nodes.len();
        let moving = if choice.chance(200) { all.clone() } else { node..node + 1 };
        for node in moving.clone() {
            self.end_process(node);
            self.change_address(node, choice);
            self.plan_start(node, self.now + choice.below(fault.lasts));
        }

        let informed = if choice.chance(500) { all } else { moving };
        for node in informed {
            self.update_flags(node);
        }

        // A machine that replaces a broken one has a new disk too.
        if choice.chance(300) && self.node(node).disk_state == DiskState::Sound && self.may_lose(node) {
            self.coverage.count(Count::MoveWithoutDisk);
            self.wipe(node, fault.lasts);
        }
    }

    /// Whether the cluster has formed, and a server that moves can still find all others. Its list has only the
    /// founders, so for the others it depends on its configuration.
    fn may_move(&self) -> bool {
        let is_known = |node: &Node| {
            let configurations = self.checkers.membership.last_seen();
            let mut members = configurations.filter_map(|configuration| configuration.member(node.id));
            members.all(|member| member.address == node.peer_address)
        };

        self.checkers.ledger.length() > 0 && self.nodes.iter().skip(self.scenario.nodes).all(is_known)
    }

    /// Gives a machine a new address or, as happens to containers, one that another machine has left.
    fn change_address(&mut self, node: usize, choice: &mut Random) {
        let former: Vec<&String> = self.nodes.iter().flat_map(|machine| &machine.former_addresses).collect();
        let is_free = |address: &&String| self.nodes.iter().all(|machine| machine.peer_address != **address);
        let address = match former.iter().copied().rfind(is_free) {
            Some(left) if choice.chance(400) => left.clone(),
            _ => format!("moved{}:7002", former.len() + 1),
        };

        self.coverage.count(Count::Move);
        self.checkers.alarms.note_everywhere(Circumstance::Move);
        self.trace.line(self.now, || format!("n{} moves to {address}", node + 1));

        let machine = self.node_mut(node);
        if machine.config.advertise_peer.is_some() || choice.chance(300) {
            machine.config.advertise_peer = Some(address.clone());
        }
        let left = std::mem::replace(&mut machine.peer_address, address);
        machine.former_addresses.push(left);
    }

    /// Writes the present addresses into the flags of a machine's next start.
    fn update_flags(&mut self, node: usize) {
        let addresses = self.nodes.iter().map(|machine| (machine.id, machine.peer_address.clone()));

        if node < self.scenario.nodes {
            self.node_mut(node).config.cluster = addresses.take(self.scenario.nodes).collect();
        } else {
            self.node_mut(node).config.join = addresses.map(|(_, address)| address).collect();
        }
    }

    /// Asks the leader to reach `node` at the address of another server, or of none.
    pub(super) fn inject_typo(&mut self, node: usize, choice: &mut Random, fault: &PlannedFault) {
        let Some(leader) = self.leader() else { return };

        let other = choice.index(self.nodes.len());
        let address = if other == node { "nowhere:7002".to_owned() } else { self.node(other).peer_address.clone() };
        let change = MemberChange::Add { id: self.node(node).id.as_u64(), address, becomes_voter: false };

        self.coverage.count(Count::Typo);
        self.operator.changes_until = self.operator.changes_until.max(self.now + fault.lasts + SECONDS);
        self.send_as_operator(leader, RequestBody::ChangeMembers { change }, fault.lasts);
    }
}
