//! Judges the [guards](super::guards) that fire in a test cluster. An exit needs no judging: each one is a violation, unless the
//! test has cut the power.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::time::Duration;

use bytes::Bytes;
use raft_core::{DiskId, NodeId};
use raft_replica::guards::{Circumstance, Guard};
use raft_replica::messages::answer::Failure;

use super::violation::{Finding, ViolationKind};

/// A test that has so much unanswered at once may overload a node. Each is half of the node's own limit.
const MANY_COMMANDS: usize = 32 << 10;
const MANY_BYTES: usize = 32 << 20;

#[derive(Default)]
pub(super) struct Alarms {
    of_cluster: BTreeSet<Circumstance>,
    of_nodes: BTreeSet<(NodeId, Circumstance)>,
    disks: BTreeMap<NodeId, DiskId>,
    /// The highest feature levels of the programs that were started.
    versions: BTreeSet<u32>,
    /// Whether the test has injected anything that makes commands wait.
    has_slowdown: bool,
    unanswered: usize,
    unanswered_bytes: usize,
}

impl Alarms {
    pub(super) fn note(&mut self, id: NodeId, circumstance: Circumstance) {
        self.of_nodes.insert((id, circumstance));
    }

    pub(super) const fn note_slowdown(&mut self) {
        self.has_slowdown = true;
    }

    pub(super) fn note_version(&mut self, supported_level: u32) {
        self.versions.insert(supported_level);

        if self.versions.len() > 1 {
            self.of_cluster.insert(Circumstance::OldProgram);
            // A command may wait for an old member, or for the next feature level.
            self.note_slowdown();
        }
    }

    pub(super) fn note_submitted(&mut self, command: &Bytes) {
        self.unanswered += 1;
        self.unanswered_bytes += command.len();

        if self.unanswered >= MANY_COMMANDS || self.unanswered_bytes >= MANY_BYTES {
            self.of_cluster.insert(Circumstance::Overload);
        }
    }

    pub(super) fn note_answered(&mut self, command: &Bytes) {
        self.unanswered -= 1;
        self.unanswered_bytes -= command.len();
    }

    /// Judges a guard of node `id`, or one that has rejected it.
    pub(super) fn judge(&self, id: NodeId, guard: Guard, sign: &dyn Display) -> Result<(), Finding> {
        self.judge_with(id, guard, sign, None)
    }

    pub(super) fn judge_failure(
        &self,
        id: NodeId,
        failure: Failure,
        waited: Duration,
        timeout: Duration,
    ) -> Result<(), Finding> {
        let own = Circumstance::of_failed_write(waited, timeout).filter(|_| self.has_slowdown);
        Guard::of_failure(failure).map_or(Ok(()), |guard| self.judge_with(id, guard, &failure, own))
    }

    pub(super) fn judge_start(&mut self, id: NodeId, disk: DiskId) -> Result<(), Finding> {
        let Some(former) = self.disks.insert(id, disk) else { return Ok(()) };
        self.note(id, Circumstance::Restart);

        if former == disk { Ok(()) } else { self.judge(id, Guard::Erasure, &"it has a new disk ID") }
    }

    fn judge_with(
        &self,
        id: NodeId,
        guard: Guard,
        sign: &dyn Display,
        own: Option<Circumstance>,
    ) -> Result<(), Finding> {
        let contains = |circumstance| {
            own == Some(circumstance)
                || self.of_cluster.contains(&circumstance)
                || self.of_nodes.contains(&(id, circumstance))
        };

        guard.judge(contains).map_err(|false_alarm| {
            let what = format!("{id}: {sign}. This is a bug in raft-node and not in the machine: {false_alarm}");
            ViolationKind::Failure.finding(what)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_alone_excuses_no_refusal() {
        let mut alarms = Alarms::default();
        let timeout = Duration::from_secs(5);
        let judge = |alarms: &Alarms, waited| {
            alarms.judge_failure(NodeId::new(1).unwrap(), Failure::Overloaded, waited, timeout)
        };

        assert!(judge(&alarms, timeout).is_err());

        alarms.note_slowdown();
        assert!(judge(&alarms, timeout).is_ok());
        assert!(judge(&alarms, timeout / 10).is_err());
    }

    #[test]
    fn a_second_version_excuses_a_rejection_for_its_level() {
        let mut alarms = Alarms::default();
        let judge = |alarms: &Alarms| alarms.judge(NodeId::new(1).unwrap(), Guard::VersionRejection, &"too old");

        alarms.note_version(1);
        alarms.note_version(1);
        assert!(judge(&alarms).is_err());

        alarms.note_version(0);
        assert!(judge(&alarms).is_ok());
    }
}
