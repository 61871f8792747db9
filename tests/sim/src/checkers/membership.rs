//! The configuration is a function of the log (§4.1), changes one step at a time (§4.3), and leaders are members.

use raft_core::{Configuration, Half, LogIndex, MemberRole, NodeId, Payload, Raft, RoleName};

use super::ledger::Ledger;
use super::{Step, Verdict};
use crate::coverage::{Count, Coverage};

/// How often a log is searched for its configuration though that has not changed.
const SEARCH_EVERY: u64 = 64;

/// The configurations of the run.
#[derive(Debug)]
pub(crate) struct Membership {
    /// That of each server at its last step, and its index.
    seen: Vec<Option<(LogIndex, Configuration)>>,
    steps: u64,
    /// The last one in the ledger, and up to where that was read.
    committed: Option<Configuration>,
    read: usize,
    /// The servers that the operator has ever wanted as voters, besides the founders.
    pub(crate) promotable: Vec<NodeId>,
}

impl Membership {
    pub(crate) fn new(nodes: usize) -> Self {
        Self { seen: vec![None; nodes], steps: 0, committed: None, read: 0, promotable: Vec::new() }
    }

    /// A server's disk was replaced, and its configuration is lost.
    pub(crate) fn forget(&mut self, node: usize) {
        if let Some(seen) = self.seen.get_mut(node) {
            *seen = None;
        }
    }

    /// The configuration of a server at its last step.
    pub(crate) fn seen(&self, node: usize) -> Option<&Configuration> {
        self.seen.get(node)?.as_ref().map(|(_, configuration)| configuration)
    }

    /// The last committed one.
    pub(crate) const fn last_committed(&self) -> Option<&Configuration> {
        self.committed.as_ref()
    }

    /// Those that servers use, or will use if they start again.
    pub(crate) fn last_seen(&self) -> impl Iterator<Item = &Configuration> {
        self.seen.iter().flatten().map(|(_, configuration)| configuration).chain(&self.committed)
    }

    pub(crate) fn observe(&mut self, step: &Step<'_>, coverage: &mut Coverage) -> Verdict {
        let (Some(raft), Some(seen)) = (step.raft(), self.seen.get_mut(step.node)) else { return Ok(()) };
        self.steps += 1;
        let index = raft.configuration_index();
        let has_changed = seen.as_ref().is_none_or(|(before, _)| *before != index);
        if has_changed {
            *seen = Some((index, raft.configuration().clone()));
            coverage.add(Count::JointConfiguration, raft.configuration().is_joint().into());
        }
        if has_changed || self.steps.is_multiple_of(SEARCH_EVERY) {
            check_function_of_log(step.node, raft)?;
        }
        if raft.role() == RoleName::Leader {
            check_leader(step.node, raft)?;
        }
        Ok(())
    }

    /// The ledger has grown: each committed configuration follows from the one before by one step of the protocol.
    pub(crate) fn committed(&mut self, initial: Option<&Configuration>, ledger: &Ledger) -> Verdict {
        if self.committed.is_none() {
            self.committed = initial.cloned();
        }
        for entry in ledger.entries().get(self.read..).unwrap_or_default() {
            self.read += 1;
            let Payload::Configuration(next) = &entry.payload else { continue };
            if let Some(before) = self.committed.replace(next.clone()) {
                check_step(&before, next)
                    .and_then(|()| check_standing(&before, next, &self.promotable))
                    .map_err(|what| format!("{}: {what}", entry.position))?;
            }
        }
        Ok(())
    }
}

fn check_function_of_log(node: usize, raft: &Raft) -> Verdict {
    let log = raft.log();
    let in_log = (log.last_evicted().0 + 1..=log.last_index().0).rev().find_map(|index| {
        match &log.entry(LogIndex(index))?.payload {
            Payload::Configuration(configuration) => Some((LogIndex(index), configuration)),
            Payload::Command(_) | Payload::Noop => None,
        }
    });
    let is_so = match in_log {
        Some((index, configuration)) => raft.configuration_index() == index && raft.configuration() == configuration,
        // It is from the compacted or evicted part of the log, or the one the cluster was formed with.
        None => raft.configuration_index() <= log.last_evicted(),
    };
    if is_so {
        return Ok(());
    }
    Err(format!(
        "n{} goes by {} of entry {}, and its log says {in_log:?}",
        node + 1,
        raft.configuration(),
        raft.configuration_index()
    ))
}

/// A leader is a voter in a configuration that it has: the latest, or the one before while that is not committed
/// (§4.2.2). And it has only one change in progress.
fn check_leader(node: usize, raft: &Raft) -> Verdict {
    let (log, commit) = (raft.log(), raft.commit_index());
    let configuration = raft.configuration();
    let votes = configuration.has(raft.id(), raft.disk()) && configuration.is_voter(raft.id());
    if !votes && raft.configuration_index() <= commit {
        return Err(format!("n{} leads, and {configuration} is committed", node + 1));
    }
    let is_change = |index: &u64| {
        log.entry(LogIndex(*index)).is_some_and(|entry| matches!(entry.payload, Payload::Configuration(_)))
    };
    // Before it has committed an entry of its own term it does not know how much of its log is committed.
    if log.position(commit).is_none_or(|position| position.term != raft.term()) {
        return Ok(());
    }
    let under_way = (commit.0 + 1..=log.last_index().0).filter(is_change).count();
    if under_way > 1 {
        return Err(format!("n{} leads with {under_way} configurations that are not committed", node + 1));
    }
    Ok(())
}

/// Voters change through a joint configuration only, which has the old ones in one half and is left for the other (§4.3).
fn check_step(before: &Configuration, next: &Configuration) -> Verdict {
    let voters = |configuration: &Configuration, half| {
        let with_disk = |id| (id, configuration.member(id).map(|member| member.disk));
        configuration.voters_in(half).map(with_disk).collect::<Vec<(NodeId, _)>>()
    };
    let settles_on = voters(before, Half::New);
    let begins_with = voters(next, Half::Old);
    if before.is_joint() && next.is_joint() {
        return Err(format!("{next} begins before {before} is over"));
    }
    if settles_on == begins_with { Ok(()) } else { Err(format!("after {before} comes {next}")) }
}

/// A learner that was added to stay one does so, also with a new disk, until the operator promotes it.
fn check_standing(before: &Configuration, next: &Configuration, promotable: &[NodeId]) -> Verdict {
    let standing = MemberRole::Learner { becomes_voter: false };
    let has_risen = |id: &NodeId| {
        before.member_role(*id) == Some(&standing) && next.member_role(*id).is_some_and(|role| *role != standing)
    };
    let risen = before.learners().filter(has_risen).find(|id| !promotable.contains(id));
    risen.map_or(Ok(()), |id| Err(format!("nobody has promoted {id}, and after {before} comes {next}")))
}
