//! Two running machines with one node ID, behind one address.
//!
//! A server is cut off and assumed dead. Another machine, with an empty disk, gets its address and later its membership.
//! Then the first one is reachable again, and the address leads sometimes to one, sometimes to the other. All this time, servers
//! that the pair does not need for a majority are cut off: so messages for one that reach the other decide elections.

use raft_core::{DiskId, NodeId};
use raft_net::LinkKind;
use raft_replica::guards::Circumstance;

use super::{Event, World};
use crate::checkers::identity;
use crate::coverage::Count;
use crate::network::KINDS;
use crate::node::{DiskState, index_of};
use crate::time::{MILLIS, SECONDS};

/// The state of the pair.
#[derive(Debug, Default)]
pub(crate) struct Twins {
    /// The address leads to the second machine.
    is_second_reached: bool,
    /// The second one is a voter, and the first one is back.
    have_met: bool,
    /// The directed pairs of machines that are cut.
    cuts: Vec<(usize, usize)>,
}

impl World {
    /// The indexes of the pair, if this run has one.
    fn pair(&self) -> Option<(usize, usize)> {
        self.scenario.twin.map(|first| (first, self.nodes.len() - 1))
    }

    /// The machine that the address of the server at `index` leads to.
    pub(crate) fn machine_at(&self, index: usize) -> usize {
        let home = self.home(index);
        self.pair()
            .filter(|(first, _)| *first == home && self.twins.is_second_reached)
            .map_or(home, |(_, second)| second)
    }

    /// The index that a machine has by its node ID.
    pub(crate) fn home(&self, index: usize) -> usize {
        index_of(self.node(index).id)
    }

    /// The machine that a server's link to another one reaches, if it is up.
    pub(crate) fn linked_machine(&mut self, from: usize, to: NodeId, kind: LinkKind) -> Option<usize> {
        (0..self.nodes.len())
            .find(|&index| self.node(index).id == to && self.network.link(from, index, kind).up.is_some())
    }

    pub(crate) fn inject_twins(&mut self) {
        // Until something is committed, the second machine would rightly form a cluster of its own with the others.
        let Some((first, second)) = self.pair().filter(|_| self.checkers.ledger.length() > 0) else { return };

        self.twins.is_second_reached = true;
        self.checkers.alarms.note_everywhere(Circumstance::ReplacedDisk);
        self.cut_off_for_twins(&[first]);
        let machine = self.node_mut(second);
        machine.is_off = false;
        machine.disk_state = DiskState::Wiped;
        self.plan_start(second, self.now);
        self.schedule(self.now + SECONDS, Event::SwitchTwins);
    }

    /// The first machine stays away until the second one is a voter; from then on the address switches between them.
    pub(crate) fn switch_twins(&mut self) {
        let Some((first, second)) = self.pair().filter(|_| !self.is_healed) else { return };
        let is_voter = |configuration| identity::votes(self.node(second), configuration);
        if !self.twins.have_met && self.checkers.membership.last_committed().is_some_and(is_voter) {
            self.twins.have_met = true;
            self.coverage.count(Count::Twins);
        }
        if !self.twins.have_met {
            return self.schedule(self.now + SECONDS / 5, Event::SwitchTwins);
        }
        self.twins.is_second_reached = self.random.chance(500);
        let unreached = if self.twins.is_second_reached { first } else { second };
        for other in 0..self.nodes.len() {
            for kind in KINDS {
                if self.random.chance(700) {
                    self.break_link(other, unreached, kind);
                }
            }
        }
        if self.random.chance(100) {
            let mut others: Vec<usize> = (0..self.scenario.nodes).filter(|index| *index != first).collect();
            while others.len() > self.scenario.tolerated() {
                others.swap_remove(self.random.index(others.len()));
            }
            self.cut_off_for_twins(&others);
        }
        let election_timeout = self.scenario.settings.election_timeout_ms * MILLIS;
        let at = self.now + self.random.between(election_timeout / 10, election_timeout);
        self.schedule(at, Event::SwitchTwins);
    }

    /// Cuts these machines off, and reconnects those that were cut off before.
    fn cut_off_for_twins(&mut self, places: &[usize]) {
        for (from, to) in std::mem::take(&mut self.twins.cuts) {
            self.network.restore(from, to);
        }
        self.release_held_back();
        let all = 0..self.nodes.len();
        let others = |index: usize| all.clone().filter(move |other| *other != index);
        let cuts =
            places.iter().flat_map(|&index| others(index).flat_map(move |other| [(index, other), (other, index)]));
        self.twins.cuts = cuts.collect();
        self.cut_all(&self.twins.cuts.clone());
    }

    /// The operator has noticed, and switches off for good the machine that is no member.
    pub(crate) fn keep_one_twin(&mut self) {
        let Some((first, second)) = self.pair() else { return };
        let id = self.node(second).id;
        let is_member = |disk: DiskId| {
            self.checkers.membership.last_committed().is_some_and(|configuration| configuration.has(id, disk))
        };
        self.twins.is_second_reached = self.node(second).disk_id.is_some_and(is_member);
        let unwanted = if self.twins.is_second_reached { first } else { second };
        self.end_process(unwanted);
        self.node_mut(unwanted).is_off = true;
    }
}
