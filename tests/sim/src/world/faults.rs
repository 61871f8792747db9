//! Faults: each begins at its time, and is reversed when it ends.

use raft_core::{MemberRole, RoleName};
use raft_replica::guards::Circumstance;
use raft_storage::MemDisk;

use super::{Event, World};
use crate::coverage::Count;
use crate::disk::empty_disk;
use crate::network::{Conditions, KINDS};
use crate::node::{Ambush, DiskState};
use crate::random::Random;
use crate::scenario::{FaultKind, LATEST_LEVEL, PlannedFault};
use crate::time::{MILLIS, SECONDS, Time};

/// How to end a fault.
#[derive(Debug, Default)]
pub(crate) struct FaultReversal {
    /// Directed pairs that it cuts.
    cuts: Vec<(usize, usize)>,
    /// Directed pairs whose conditions it changes.
    impaired: Vec<(usize, usize)>,
    is_storm: bool,
    /// Disks that it filled.
    filled: Vec<usize>,
    /// Disks that it made slow.
    slowed: Vec<usize>,
    /// The server that loses its power then.
    loses_power: Option<usize>,
    /// The server whose disk is rolled back then, and the copy.
    rolls_back: Option<(usize, MemDisk)>,
}

impl World {
    /// A fault begins.
    pub(crate) fn inject_fault(&mut self, index: usize) {
        let Some(&fault) = self.scenario.faults.get(index) else { return };
        if self.is_healed {
            return;
        }
        let mut choice = Random::new(fault.choice, 4);
        let node = choice.index(self.nodes.len());
        self.trace.line(self.now, || {
            format!("fault {index}: {:?}, at n{}, for {} ms", fault.kind, node + 1, fault.lasts / MILLIS)
        });
        self.note_fault(&fault);

        match fault.kind {
            FaultKind::Crash => self.inject_crash(node, &fault),
            FaultKind::CrashAll => self.inject_crash_of_all(&mut choice, &fault),
            FaultKind::CrashInWrite => self.inject_crash_in_write(node, &fault),
            FaultKind::CrashWithinCommand | FaultKind::PauseWithinCommand => {
                self.await_command(node, &mut choice, fault);
            }
            FaultKind::Pause | FaultKind::PauseAfterClock => self.inject_pause(node, &fault),
            FaultKind::PauseAll => (0..self.nodes.len()).for_each(|node| self.inject_pause(node, &fault)),
            FaultKind::Isolate
            | FaultKind::IsolateLeader
            | FaultKind::FreezeLeader
            | FaultKind::Split
            | FaultKind::OneWay
            | FaultKind::Bridge
            | FaultKind::Chain
            | FaultKind::Ring => self.inject_partition(index, node, &mut choice, &fault),
            FaultKind::Flap => self.inject_flapping(index, &mut choice, &fault),
            FaultKind::SlowLink => self.inject_slow_link(index, node, &mut choice, &fault),
            FaultKind::Distance | FaultKind::NarrowLink | FaultKind::DropsLarge => {
                self.inject_bad_site(index, node, &mut choice, &fault);
            }
            FaultKind::Reset => self.inject_reset(node, &mut choice),
            FaultKind::Storm => self.inject_storm(index, &fault),
            FaultKind::Stall => self.inject_stall(node, &mut choice, &fault),
            FaultKind::SlowDisks => self.inject_slow_disks(index, &mut choice, &fault),
            FaultKind::DiskError => {
                self.coverage.count(Count::DiskError);
                self.fail_disk_after(node, choice.below(12));
            }
            FaultKind::DiskFull => self.inject_full_disk(index, node, &mut choice, &fault),
            FaultKind::BitRot => self.inject_corruption(node, &mut choice, &fault),
            FaultKind::RotEverywhere => {
                if self.inject_corruption_everywhere(&mut choice, &fault) {
                    // Another one stops again, perhaps before the others are back and can help it recover.
                    self.lose_power_later(index, node, choice.below(4 * SECONDS));
                }
            }
            FaultKind::LostWrites => {
                if self.inject_lost_writes(node, &mut choice) {
                    self.lose_power_later(index, node, fault.lasts);
                }
            }
            FaultKind::Misdirect => {
                if self.node(node).disk_state == DiskState::Sound {
                    self.node_mut(node).misdirect = choice.between(1, 12);
                    self.lose_power(node, fault.lasts.min(SECONDS));
                }
            }
            FaultKind::Wipe => self.inject_wipe(node, &fault),
            FaultKind::Transfer => {
                let to = choice.index(self.nodes.len());
                self.request_transfer(node, choice.chance(700).then_some(to), fault.lasts);
            }
            FaultKind::Stop => {
                let node = self.leader().filter(|_| choice.chance(700)).unwrap_or(node);
                self.shut_down(node, fault.lasts);
            }
            FaultKind::StopAll => self.shut_down_all(&mut choice, fault.lasts),
            FaultKind::TouchFiles => self.touch_files(node),
            FaultKind::ChangeMembers => self.change_members(node, &mut choice, fault.lasts),
            FaultKind::Move => self.inject_move(node, &mut choice, &fault),
            FaultKind::Typo => self.inject_typo(node, &mut choice, &fault),
            FaultKind::Upgrade => self.inject_upgrade(&mut choice, &fault),
            FaultKind::Twins => self.inject_twins(),
            FaultKind::DeleteFiles => self.delete_files(node, &mut choice),
            FaultKind::RollBack => self.plan_rollback(index, node, &fault),
            FaultKind::Clone => self.start_clone(node),
        }
    }

    fn note_fault(&mut self, fault: &PlannedFault) {
        // Other faults may strike later, or leave damage that only the healing ends.
        let lasts = if fault.kind.is_ordinary() { fault.lasts } else { self.scenario.heal_at.saturating_sub(self.now) };

        if fault.kind != FaultKind::TouchFiles {
            self.note_slowdown(lasts);
        }
    }

    fn inject_stall(&mut self, node: usize, choice: &mut Random, fault: &PlannedFault) {
        self.coverage.count(Count::DiskStall);
        let node = self.leader().filter(|_| choice.chance(500)).unwrap_or(node);
        let until = self.now + fault.lasts;
        self.node_mut(node).stalled_until = until;
    }

    fn inject_slow_disks(&mut self, index: usize, choice: &mut Random, fault: &PlannedFault) {
        self.coverage.count(Count::SlowDisks);
        let timeout = self.scenario.settings.election_timeout_ms * MILLIS;
        let slow_per_mille = choice.pick(&[500, 1_000]);
        let slowed: Vec<usize> = (0..self.nodes.len()).filter(|_| choice.chance(slow_per_mille)).collect();

        for &node in &slowed {
            self.node_mut(node).slow_sync = choice.between(timeout, 4 * timeout);
        }
        self.reverse_later(index, FaultReversal { slowed, ..FaultReversal::default() }, fault);
    }

    fn plan_rollback(&mut self, index: usize, node: usize, fault: &PlannedFault) {
        if self.node(node).disk_state == DiskState::Sound {
            let rolls_back = Some((node, self.node(node).disk.copy()));
            self.reverse_later(index, FaultReversal { rolls_back, ..FaultReversal::default() }, fault);
        }
    }

    fn inject_full_disk(&mut self, index: usize, node: usize, choice: &mut Random, fault: &PlannedFault) {
        let everywhere = choice.chance(300);
        let filled: Vec<usize> = if everywhere { (0..self.nodes.len()).collect() } else { vec![node] };
        self.coverage.count(if everywhere { Count::DisksFull } else { Count::DiskFull });
        self.checkers.alarms.note_everywhere(Circumstance::FullDisk);
        for &node in &filled {
            let disk = &self.node(node).disk;
            // Another server may take the remaining space, or leave a little.
            let left_bytes = choice.pick(&[0, 0, 1_000, 10_000]);
            disk.set_capacity(Some(disk.used_bytes() + left_bytes));
        }
        self.reverse_later(index, FaultReversal { filled, ..FaultReversal::default() }, fault);
    }

    /// A server continues as another version: mostly the next one to upgrade, sometimes one that is downgraded.
    fn inject_upgrade(&mut self, choice: &mut Random, fault: &PlannedFault) {
        let goes_back = choice.chance(150);
        let runs = |machine: &crate::node::Node| (machine.supported_level == LATEST_LEVEL) == goes_back;
        let Some(node) = self.nodes.iter().position(runs) else { return };
        self.coverage.count(if goes_back { Count::Downgraded } else { Count::Upgraded });
        self.node_mut(node).supported_level = if goes_back { 0 } else { LATEST_LEVEL };
        match choice.below(3) {
            0 => self.lose_power(node, fault.lasts),
            1 => self.crash_in_write(node, fault.lasts),
            _ => self.shut_down(node, fault.lasts),
        }
    }

    fn reverse_later(&mut self, index: usize, reversals: FaultReversal, fault: &PlannedFault) {
        self.reversals.insert(index, reversals);
        self.schedule(self.now + fault.lasts, Event::FaultOver(index));
    }

    fn lose_power_later(&mut self, index: usize, node: usize, after: Time) {
        self.reversals.insert(index, FaultReversal { loses_power: Some(node), ..FaultReversal::default() });
        self.schedule(self.now + after, Event::FaultOver(index));
    }

    /// A fault ends.
    pub(crate) fn end_fault(&mut self, index: usize) {
        let Some(reversals) = self.reversals.remove(&index) else { return };
        for (from, to) in reversals.cuts {
            self.network.restore(from, to);
        }
        for (from, to) in reversals.impaired {
            self.set_conditions(from, to, Conditions::default());
        }
        if reversals.is_storm {
            self.network.storms = self.network.storms.saturating_sub(1);
        }
        for node in reversals.filled {
            self.node(node).disk.set_capacity(None);
        }
        for node in reversals.slowed {
            self.node_mut(node).slow_sync = 0;
        }
        if let Some(node) = reversals.loses_power {
            self.lose_power(node, SECONDS);
        }
        if let Some((node, copy)) = reversals.rolls_back {
            self.roll_back(node, copy);
        }
        self.release_held_back();
    }

    // --- machines ------------------------------------------------------------------------------------------------

    fn inject_crash(&mut self, node: usize, fault: &PlannedFault) {
        if self.node(node).process.is_none() {
            return;
        }
        if fault.choice & 1 == 0 {
            // Only the process dies: what it wrote is in the page cache, synced or not.
            self.end_process(node);
            self.plan_start(node, self.now + fault.lasts);
        } else {
            self.lose_power(node, fault.lasts);
        }
    }

    fn inject_crash_of_all(&mut self, choice: &mut Random, fault: &PlannedFault) {
        self.coverage.count(Count::CrashAll);
        for node in 0..self.nodes.len() {
            if choice.chance(500) {
                self.crash_in_write(node, choice.below(fault.lasts));
            } else {
                self.lose_power(node, choice.below(fault.lasts));
            }
        }
    }

    fn inject_crash_in_write(&mut self, node: usize, fault: &PlannedFault) {
        let machine = self.node_mut(node);
        if let Some(process) = &machine.process {
            if process.working.is_some() {
                self.crash_in_write(node, fault.lasts);
            } else {
                machine.crash_in_write = Some(fault.lasts);
            }
        }
    }

    fn inject_pause(&mut self, node: usize, fault: &PlannedFault) {
        let until = self.now + fault.lasts;
        let machine = self.node_mut(node);
        if machine.process.is_none() {
            return;
        }
        if fault.kind == FaultKind::PauseAfterClock {
            machine.pause_after_clock = Some(fault.lasts);
        } else {
            machine.paused_until = machine.paused_until.max(until);
            self.coverage.count(Count::Pause);
            self.schedule(until, Event::Resume { node });
        }
    }

    /// A server returns with an empty disk, once the cluster has formed.
    fn inject_wipe(&mut self, node: usize, fault: &PlannedFault) {
        if self.node(node).disk_state != DiskState::Sound || !self.may_lose(node) {
            return;
        }
        self.wipe(node, fault.lasts.min(2 * SECONDS));
    }

    pub(crate) fn wipe(&mut self, node: usize, restart_after: Time) {
        self.coverage.count(Count::Wipe);
        self.lose_power(node, restart_after);
        self.checkers.wiped(node);

        let machine = self.node_mut(node);
        machine.disk = empty_disk(node);
        machine.disk_state = DiskState::Wiped;
        machine.is_emptied = true;
    }

    // --- the network ---------------------------------------------------------------------------------------------

    fn inject_partition(&mut self, index: usize, node: usize, choice: &mut Random, fault: &PlannedFault) {
        let count = self.nodes.len();
        let is_of_leader = matches!(fault.kind, FaultKind::IsolateLeader | FaultKind::FreezeLeader);
        let node = if is_of_leader { self.leader().unwrap_or(node) } else { node };
        let loyal = if fault.kind == FaultKind::FreezeLeader { self.choose_loyal(node, choice) } else { Vec::new() };
        let is_near_leader = |index: usize| index == node || loyal.contains(&index);
        let reaches = |from: usize, to: usize, sides: u64| -> bool {
            let near = |one: usize, other: usize| one.abs_diff(other) == 1;
            match fault.kind {
                FaultKind::Split => (sides >> from) & 1 == (sides >> to) & 1,
                FaultKind::OneWay if sides & 1 == 0 => from != node,
                FaultKind::OneWay => to != node,
                // One server is on both sides.
                FaultKind::Bridge => from == node || to == node || from % 2 == to % 2,
                FaultKind::Chain => near(from, to),
                FaultKind::Ring => near(from, to) || from.abs_diff(to) == count - 1,
                FaultKind::FreezeLeader => is_near_leader(from) == is_near_leader(to),
                _ => from != node && to != node,
            }
        };
        let sides = choice.bits();
        let mut cuts = Vec::new();
        for from in 0..count {
            cuts.extend((0..count).filter(|&to| from != to && !reaches(from, to, sides)).map(|to| (from, to)));
        }
        self.coverage.count(match fault.kind {
            FaultKind::Split => Count::Split,
            FaultKind::OneWay => Count::OneWay,
            FaultKind::Bridge => Count::Bridge,
            FaultKind::Chain => Count::Chain,
            FaultKind::Ring => Count::Ring,
            FaultKind::FreezeLeader => Count::FrozenLeader,
            _ => Count::Partition,
        });
        self.cut_all(&cuts);
        self.reverse_later(index, FaultReversal { cuts, ..FaultReversal::default() }, fault);
        if fault.kind == FaultKind::FreezeLeader {
            // Long enough to elect another leader and write to it; mostly so short that the old one does not step down by itself.
            let shortest = self.scenario.settings.election_timeout_ms * MILLIS;
            let longest = 2 * shortest + if choice.chance(300) { SECONDS } else { 0 };
            let now = self.now;
            let until = now + choice.between(shortest + shortest / 4, longest);
            let machine = self.node_mut(node);
            machine.paused_until = until;
            if choice.chance(500) {
                // Or for as long as another leader takes to be elected and to write, and a follower to request a read index.
                machine.paused_until += shortest;
                machine.ambush = Ambush::Set;
            }
            if choice.chance(500) {
                machine.hold_clock(now);
            }
            let until = machine.paused_until;
            self.schedule(until, Event::Resume { node });
        }
    }

    /// The followers on a frozen leader's side of the cut: the learners, and a minority of those that are the last to start an
    /// election. They still request read indexes from it when there is another leader.
    fn choose_loyal(&self, leader: usize, choice: &mut Random) -> Vec<usize> {
        let stands = |index: usize| {
            let machine = self.node(index);
            let process = machine.process.as_ref()?;
            Some(machine.moment(process.started, process.server.next_wakeup()))
        };
        let mut others: Vec<usize> = (0..self.nodes.len()).filter(|&index| index != leader).collect();
        others.sort_by_key(|&index| std::cmp::Reverse(stands(index)));
        others.truncate(choice.index(self.scenario.tolerated()));
        let configuration = self.checkers.membership.last_committed();
        let role_of = |index: usize| configuration?.member_role(self.node(index).id);
        others
            .extend((0..self.nodes.len()).filter(|&index| matches!(role_of(index), Some(MemberRole::Learner { .. }))));
        others
    }

    pub(crate) fn cut_all(&mut self, cuts: &[(usize, usize)]) {
        for &(from, to) in cuts {
            self.network.cut(from, to);
            // TCP notices some time later, or never.
            let at = self.now + self.random.between(SECONDS / 5, 4 * SECONDS);
            self.schedule(at, Event::GiveUp { from, to });
        }
    }

    fn inject_flapping(&mut self, index: usize, choice: &mut Random, fault: &PlannedFault) {
        self.coverage.count(Count::Flapping);
        let beat = choice.between(50 * MILLIS, SECONDS);
        let mut at: Time = self.now;
        let mut is_cut = true;
        while at < self.now + fault.lasts {
            self.schedule(at, Event::Flap { fault: index, is_cut });
            at += beat;
            is_cut = !is_cut;
        }
        self.reversals.insert(index, FaultReversal::default());
        self.schedule(self.now + fault.lasts, Event::FaultOver(index));
    }

    /// One phase: a server is cut off, or reachable again.
    pub(crate) fn flap(&mut self, index: usize, is_cut: bool) {
        let Some(fault) = self.scenario.faults.get(index) else { return };
        let node = Random::new(fault.choice, 5).index(self.nodes.len());
        if self.is_healed || !self.reversals.contains_key(&index) {
            return;
        }
        let others = (0..self.nodes.len()).filter(|&other| other != node);
        let pairs: Vec<(usize, usize)> = others.flat_map(|other| [(node, other), (other, node)]).collect();
        let had = self.reversals.insert(index, FaultReversal::default()).unwrap_or_default();
        for (from, to) in had.cuts {
            self.network.restore(from, to);
        }
        if is_cut {
            self.cut_all(&pairs);
            self.reversals.insert(index, FaultReversal { cuts: pairs, ..FaultReversal::default() });
        } else {
            self.release_held_back();
        }
    }

    fn inject_slow_link(&mut self, index: usize, node: usize, choice: &mut Random, fault: &PlannedFault) {
        self.coverage.count(Count::SlowLink);
        let other = (node + 1 + choice.index(self.nodes.len() - 1)) % self.nodes.len();
        let delay = choice.between(20 * MILLIS, SECONDS);
        let slowed = if choice.chance(500) { vec![(node, other)] } else { vec![(node, other), (other, node)] };
        self.impair(index, slowed, Conditions { delay, ..Conditions::default() }, fault);
    }

    /// All paths to and from one server are long or narrow, or drop large messages.
    fn inject_bad_site(&mut self, index: usize, node: usize, choice: &mut Random, fault: &PlannedFault) {
        let node = self.leader().filter(|_| choice.chance(400)).unwrap_or(node);
        let mut conditions = Conditions::default();
        match fault.kind {
            FaultKind::Distance => conditions.delay = choice.between(20 * MILLIS, 350 * MILLIS),
            FaultKind::NarrowLink => conditions.bytes_per_second = Some(choice.pick(&[500, 4 << 10, 32 << 10])),
            _ => conditions.largest_bytes = Some(choice.pick(&[80, 200, 1_000])),
        }
        if fault.kind != FaultKind::Distance {
            self.checkers.alarms.note_everywhere(Circumstance::Overload);
        }
        self.coverage.count(Count::BadSite);
        let others = (0..self.nodes.len()).filter(|&other| other != node);
        let paths = others.flat_map(|other| [(node, other), (other, node)]).collect();
        self.impair(index, paths, conditions, fault);
    }

    fn impair(&mut self, index: usize, impaired: Vec<(usize, usize)>, conditions: Conditions, fault: &PlannedFault) {
        for &(from, to) in &impaired {
            self.set_conditions(from, to, conditions);
        }
        self.reverse_later(index, FaultReversal { impaired, ..FaultReversal::default() }, fault);
    }

    fn inject_storm(&mut self, index: usize, fault: &PlannedFault) {
        self.network.storms += 1;
        self.reverse_later(index, FaultReversal { is_storm: true, ..FaultReversal::default() }, fault);
    }

    fn inject_reset(&mut self, node: usize, choice: &mut Random) {
        self.coverage.count(Count::LinkReset);
        for other in (0..self.nodes.len()).filter(|&other| other != node) {
            for kind in KINDS {
                if choice.chance(700) {
                    self.break_link(node, other, kind);
                }
                if choice.chance(700) {
                    self.break_link(other, node, kind);
                }
            }
        }
    }

    /// The leader of the latest term, as far as servers know.
    pub(crate) fn leader(&self) -> Option<usize> {
        let leads = |(index, node): (usize, &crate::node::Node)| {
            let raft = node.process.as_ref()?.server.replica().raft()?;
            (raft.role() == RoleName::Leader).then(|| (raft.term(), index))
        };
        self.nodes.iter().enumerate().filter_map(leads).max().map(|(_, index)| index)
    }

    /// All faults end, and stopped servers start again.
    pub(crate) fn heal(&mut self) {
        self.trace.line(self.now, || "all faults end".to_owned());
        self.is_healed = true;
        self.reversals.clear();
        self.heal_network();
        self.keep_one_twin();
        self.release_held_back();
        for node in 0..self.nodes.len() {
            let now = self.now;
            let machine = self.node_mut(node);
            machine.ambush = Ambush::None;
            machine.pause_after_clock = None;
            machine.crash_in_write = None;
            machine.misdirect = 0;
            let is_upgraded = std::mem::replace(&mut machine.supported_level, LATEST_LEVEL) == LATEST_LEVEL;
            machine.disk.set_capacity(None);
            machine.stalled_until = machine.stalled_until.min(now);
            machine.slow_sync = 0;
            machine.disk.heal();
            if machine.paused_until > now {
                machine.paused_until = now;
                self.schedule(now, Event::Resume { node });
            }
            if let Some(process) = self.node(node).process.as_ref().filter(|process| process.working.is_some()) {
                // It waits for a stalled disk.
                let event = Event::DiskCompletion { node, process: process.number };
                self.schedule(now, event);
            }
            if let Some(process) = self.node(node).process.as_ref() {
                // The same for its other work.
                let (number, reads) = (process.number, process.log_reads.len());
                (0..reads).for_each(|_| self.schedule(now, Event::LogRead { node, process: number }));
                self.schedule(now, Event::SnapshotDone { node, process: number });
                self.schedule(now, Event::SpaceSought { node, process: number });
            }
            if !is_upgraded {
                // The last ones are upgraded.
                self.end_process(node);
            }
            let machine = self.node_mut(node);
            if machine.process.is_none() {
                machine.will_start = true;
                self.schedule(now, Event::Start { node });
            }
        }
    }
}
