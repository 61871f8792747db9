//! Whether clients should use this node. `/readyz`, `/health`, `raftctl health` and `raftctl top` all report these checks.
//!
//! The node lists its troubles, and [`failed_check`] maps them. The other checks are for what is no trouble to the node, but a
//! reason to prefer another: it has no place in the cluster, it is catching up, or its disk is full or slow.

use std::fmt::Display;
use std::time::Duration;

use raft_node::cluster::Trouble;

use super::node::NodeSample;
use super::sampler::Missing;

/// A node with more unapplied entries is lagging. A healthy follower under full load has a few thousand.
const MAX_LAG_ENTRIES: u64 = 10_000;
/// A disk that confirms nothing for this long is stalled. A busy one takes tens of milliseconds.
const MAX_DISK_WAIT: Duration = Duration::from_secs(2);

/// The result of one check.
#[derive(Debug)]
pub(crate) struct Check {
    pub(crate) name: &'static str,
    /// `None` if it passed.
    pub(crate) failure: Option<Failure>,
}

/// Why a check failed.
#[derive(Clone, Debug)]
pub(crate) struct Failure {
    pub(crate) effect: Effect,
    /// Probes are unauthenticated, so this names no address and no data.
    pub(crate) reason: String,
}

/// What a failure means for clients. It decides which of etcd's probes fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// The node answers no request.
    Down,
    /// It has no state to read from, until another node or its disk delivers.
    NoState,
    /// Its state may be stale, or writes may not commit.
    NoConsensus,
    /// Its state is wrong.
    Corrupt,
    /// It cannot write.
    NoSpace,
}

impl Effect {
    pub(crate) fn because(self, reason: impl Display) -> Failure {
        Failure { effect: self, reason: reason.to_string() }
    }
}

pub(super) fn checks(node: Result<&NodeSample, &Missing>) -> Vec<Check> {
    let check = |name, failure| Check { name, failure };
    match node {
        Ok(node) => vec![
            check("recovered", troubled(node, "recovered").or_else(|| missing_entries(node))),
            check("member", member(node).map(|reason| Effect::NoState.because(reason))),
            check("leader", troubled(node, "leader")),
            check("caught_up", caught_up(node)),
            check("disk", disk(node)),
            check("commits", troubled(node, "commits")),
        ],
        Err(missing @ Missing::Recovering) => vec![check("recovered", Some(Effect::Down.because(missing)))],
        // Not `Down`: a liveness probe would restart the node, which does not help a disk.
        Err(missing @ Missing::WaitingForDisk) => vec![check("disk", Some(Effect::NoState.because(missing)))],
        Err(missing @ (Missing::Unresponsive | Missing::Stopped)) => {
            vec![check("event_loop", Some(Effect::Down.because(missing)))]
        }
    }
}

/// The check that `/health` adds. A full store is still ready: clients must reach it to read, and to delete.
pub(super) fn space(node: Result<&NodeSample, &Missing>) -> Check {
    let is_full = node.is_ok_and(|node| node.is_store_full || node.memory.is_short);
    Check { name: "space", failure: is_full.then(|| Effect::NoSpace.because("writes that add data are refused")) }
}

/// Why the node is not ready, by the first check that fails.
pub(super) fn first_failure(node: Result<&NodeSample, &Missing>) -> Option<String> {
    checks(node).into_iter().find_map(|check| check.failure).map(|failure| failure.reason)
}

/// The check that `trouble` fails, and how.
fn failed_check(trouble: Trouble, all: &[Trouble]) -> Option<(&'static str, Failure)> {
    use Effect::{Corrupt, NoConsensus, NoState};

    Some(match trouble {
        Trouble::DiskOutdated | Trouble::Forked | Trouble::ClusterCopied => ("recovered", NoConsensus.because(trouble)),
        Trouble::NoState => ("recovered", Corrupt.because("the state diverged from the majority and is quarantined")),
        Trouble::StatesDiffer => ("recovered", Corrupt.because(trouble)),
        // A wrong state remains an alarm while it is replaced.
        Trouble::Restoring if !all.contains(&Trouble::NoState) => {
            ("recovered", NoState.because("the state is being restored from the leader's snapshot"))
        }
        Trouble::NoLeader => ("leader", NoConsensus.because("no leader is known")),
        Trouble::NotApplying(_) | Trouble::BehindLeader(_) => ("caught_up", NoConsensus.because(trouble)),
        Trouble::NotCommitting(_) | Trouble::CommandsFail(..) => ("commits", NoConsensus.because(trouble)),
        // `missing_entries` covers an incomplete log, with or without a leader, and `member` a removal.
        Trouble::Restoring | Trouble::LogIncomplete | Trouble::Removed | _ => return None,
    })
}

/// The gravest trouble that fails `check`.
fn troubled(NodeSample { troubles, .. }: &NodeSample, check: &str) -> Option<Failure> {
    let mut failures = troubles.iter().filter_map(|trouble| failed_check(*trouble, troubles));
    failures.find_map(|(name, failure)| (name == check).then_some(failure))
}

fn missing_entries(node: &NodeSample) -> Option<Failure> {
    node.status.floor.map(|_| Effect::NoConsensus.because("entries that the disk lost are not repaired yet"))
}

fn member(NodeSample { status, is_contested, .. }: &NodeSample) -> Option<&'static str> {
    if *is_contested {
        Some("the node has formed a cluster of its own at the address of another cluster's member")
    } else if status.is_removed {
        Some("the node was removed from the cluster")
    } else if status.is_newcomer {
        Some("the node has not joined the cluster yet")
    } else {
        status.cluster.is_none().then_some("the node is waiting for the other members")
    }
}

/// Whether the node has its place in the cluster: it has caught up as a member, or has restarted as one.
pub(super) fn has_joined(node: &NodeSample) -> bool {
    let is_listed = node.status.members.iter().any(|member| member.id == node.status.id);
    let has_restarted = node.incarnation > 1;

    member(node).is_none() && is_listed && (node.has_caught_up || has_restarted)
}

fn caught_up(node: &NodeSample) -> Option<Failure> {
    let lag = node.metrics.lag_entries;
    if !node.has_caught_up {
        Some(Effect::NoState.because("the node has not caught up with a leader since its start"))
    } else if lag > MAX_LAG_ENTRIES {
        Some(Effect::NoConsensus.because(format_args!("{lag} committed entries are not applied yet")))
    } else {
        let early = || Effect::NoConsensus.because("no entry of the current term is applied yet");
        troubled(node, "caught_up").or_else(|| (!node.metrics.has_applied_current_term).then(early))
    }
}

fn disk(node: &NodeSample) -> Option<Failure> {
    let wait = node.metrics.disk_wait;
    if node.is_disk_full {
        Some(Effect::NoSpace.because("the disk is full"))
    } else {
        let stalled = || Effect::NoConsensus.because(format_args!("the disk is stalled for {} s", wait.as_secs()));
        (wait >= MAX_DISK_WAIT).then(stalled)
    }
}

#[cfg(test)]
mod tests;
