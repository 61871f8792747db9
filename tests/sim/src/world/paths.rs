//! What distance and bandwidth do to messages: they wait in the queue of a narrow path, or are too large for it.
//!
//! Only the bulk link queues. The short messages of the control link have a connection of their own, and overtake it.

use raft_net::LinkKind;
use raft_net::peer::SendError;

use super::{Event, World};
use crate::coverage::Count;
use crate::network::{Conditions, Packet};
use crate::time::{MILLIS, SECONDS};

/// A node's queue holds 64 MiB, which is as many chunks of a snapshot. The simulator's shrinks with its chunks.
const QUEUED_CHUNKS: usize = 64;
/// But it has room for all entries that a run's clients write at once.
const LEAST_QUEUE_BYTES: usize = 128 << 10;

impl World {
    /// Changes the paths between `node` and all others, in both directions.
    pub(crate) fn set_conditions_around(&mut self, node: usize, conditions: Conditions) {
        for other in (0..self.nodes.len()).filter(|&other| other != node) {
            self.set_conditions(node, other, conditions);
            self.set_conditions(other, node, conditions);
        }
    }

    pub(super) fn set_conditions(&mut self, from: usize, to: usize, conditions: Conditions) {
        self.network.path_mut(from, to).conditions = conditions;
        self.plan_departure(from, to);
    }

    /// Puts a packet on the path to `to`.
    pub(super) fn enter_path(&mut self, from: usize, to: usize, packet: Packet) -> Result<(), SendError> {
        let limit_bytes = LEAST_QUEUE_BYTES.max(QUEUED_CHUNKS * self.scenario.settings.snapshot_chunk_bytes);
        let path = self.network.path_mut(from, to);
        let is_narrow = path.conditions.bytes_per_second.is_some() || !path.queue.is_empty();
        if !is_narrow || packet.message.link() == LinkKind::Control {
            self.pass_path(from, to, &packet);
            return Ok(());
        }
        let queued_bytes: usize = path.queue.iter().map(Packet::size_bytes).sum();
        if queued_bytes > limit_bytes {
            return Err(SendError::Full);
        }
        path.queue.push_back(packet);
        if path.queue.len() == 1 {
            self.plan_departure(from, to);
        }
        self.coverage.count(Count::Queued);
        Ok(())
    }

    /// Schedules the moment at which the first packet of the queue has left, in place of an earlier plan.
    fn plan_departure(&mut self, from: usize, to: usize) {
        let path = self.network.path_mut(from, to);
        path.serial += 1;
        let Some(first) = path.queue.front() else { return };
        let takes = path.conditions.bytes_per_second.map_or(0, |rate| first.size_bytes() as u64 * SECONDS / rate);
        let serial = path.serial;
        self.schedule(self.now + takes, Event::Departure { from, to, serial });
    }

    pub(super) fn depart(&mut self, from: usize, to: usize, serial: u64) {
        let path = self.network.path_mut(from, to);
        let is_planned = path.serial == serial;
        let Some(packet) = path.queue.pop_front_if(|_| is_planned) else { return };
        path.carried_bytes += packet.size_bytes() as u64;
        self.pass_path(from, to, &packet);
        self.plan_departure(from, to);
    }

    /// The bulk link has ended, and its queue with it.
    pub(super) fn drop_queue(&mut self, from: usize, to: usize) {
        self.network.path_mut(from, to).queue.clear();
        self.plan_departure(from, to);
    }

    /// A packet that is too large is lost. Over TCP so is all that follows it, until the sender gives the connection up.
    fn pass_path(&mut self, from: usize, to: usize, packet: &Packet) {
        let kind = packet.message.link();
        let largest_bytes = self.network.path(from, to).conditions.largest_bytes;
        let is_too_large = largest_bytes.is_some_and(|largest_bytes| packet.size_bytes() > largest_bytes);
        let was_stuck = self.network.link(from, to, kind).is_stuck;
        if !is_too_large && !was_stuck {
            return self.carry(from, to, packet);
        }
        self.coverage.add(Count::TooLarge, is_too_large.into());
        self.trace.line(self.now, || format!("{} → n{} {} (stuck)", packet.sender.id, to + 1, packet.message));
        if self.scenario.settings.is_ordered && !was_stuck {
            self.network.link(from, to, kind).is_stuck = true;
            let silence_limit = 2 * self.scenario.settings.election_timeout_ms * MILLIS;
            self.schedule(self.now + silence_limit, Event::Unacknowledged { from, to, kind });
        }
    }

    pub(super) fn break_if_stuck(&mut self, from: usize, to: usize, kind: LinkKind) {
        if self.network.link(from, to, kind).is_stuck {
            self.break_link(from, to, kind);
        }
    }

    /// Ends all faults of the network.
    pub(crate) fn heal_network(&mut self) {
        self.network.end_cuts_and_storms();
        for node in 0..self.nodes.len() {
            self.set_conditions_around(node, Conditions::default());
        }
    }
}
