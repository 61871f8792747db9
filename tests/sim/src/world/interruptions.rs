//! Faults that wait until a server is between two slices of a command.
//!
//! A paused server misses the messages of its peers, and crawls through the rest of the command when it wakes. That gives the others
//! time to elect another leader, or to compact their logs and send it a snapshot, before the command is finished.

use raft_replica::messages::peer::PeerMessage;

use super::{Event, World};
use crate::coverage::Count;
use crate::node::{Interruption, ProcessEvent};
use crate::random::Random;
use crate::scenario::{FaultKind, PlannedFault};
use crate::time::{MILLIS, Time};

impl World {
    /// Aims `fault` at a server with small slices: at the leader, or at the first from `node` on.
    pub(super) fn await_command(&mut self, node: usize, choice: &mut Random, fault: PlannedFault) {
        let leader = self.leader().filter(|_| choice.chance(400));
        let mut candidates = leader.into_iter().chain(node..self.nodes.len()).chain(0..node);
        if let Some(node) = candidates.find(|node| self.node(*node).slice_keys.is_some()) {
            self.node_mut(node).interruption = Some(Interruption::Waiting(fault));
        }
    }

    /// A server has ended an iteration.
    pub(super) fn interrupt_command(&mut self, node: usize) {
        let Some(interruption) = self.node(node).interruption.filter(|_| !self.is_healed) else { return };
        let is_within = self.node(node).process.as_ref().is_some_and(|process| process.store().is_applying());
        self.node_mut(node).interruption = match interruption {
            // Any slice may be the one, and not only the first.
            Interruption::Waiting(_) if !is_within || self.random.chance(800) => Some(interruption),
            Interruption::Waiting(fault) if fault.kind == FaultKind::CrashWithinCommand => {
                self.lose_power(node, fault.lasts);
                None
            }
            Interruption::Waiting(fault) => {
                self.pause_for_heartbeat(node, fault.lasts);
                Some(Interruption::Crawling { deaf_until: self.now + fault.lasts })
            }
            Interruption::Crawling { .. } if is_within => {
                self.pause_for_heartbeat(node, 0);
                Some(interruption)
            }
            Interruption::Crawling { .. } => None,
        };
    }

    /// Whether a server loses what its peers send it.
    pub(super) fn is_deaf(&self, node: usize) -> bool {
        let is_over = |deaf_until| self.is_healed || self.now >= deaf_until;
        matches!(self.node(node).interruption, Some(Interruption::Crawling { deaf_until }) if !is_over(deaf_until))
    }

    /// A deaf server misses a message. A request for its hash is only late: it may name the index of the snapshot that will replace
    /// the unfinished command, and shows whether the server then knows that no command is in progress.
    pub(super) fn miss(&mut self, node: usize, process: u64, what: ProcessEvent) {
        let message = if let ProcessEvent::Peer { frame, .. } = &what { Some(frame.clone()) } else { None };
        match (message.map(PeerMessage::from_frame), self.node_mut(node).process_mut(process)) {
            (Some(Ok(PeerMessage::CompareState { .. })), Some(process)) => process.late_comparisons.push(what),
            _ => self.coverage.count(Count::Loss),
        }
    }

    /// Pauses a server for so long, and then until its leader has had time to send it something.
    fn pause_for_heartbeat(&mut self, node: usize, lasts: Time) {
        let until = self.now + lasts + 2 * self.scenario.settings.heartbeat_ms * MILLIS;
        self.node_mut(node).paused_until = until;
        self.coverage.count(Count::Pause);
        self.schedule(until, Event::Resume { node });
    }
}
