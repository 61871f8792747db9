//! Whether clients should use this node.

use std::time::Duration;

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
    /// Why it failed; `None` if it passed. Probes are unauthenticated, so this names no address and no data.
    pub(crate) failure: Option<String>,
}

pub(super) fn checks(node: Result<&NodeSample, &Missing>) -> Vec<Check> {
    let check = |name, failure| Check { name, failure };
    match node {
        Ok(node) => vec![
            check("recovered", recovered(node).map(str::to_owned)),
            check("member", member(node).map(str::to_owned)),
            check("leader", node.status.leader.is_none().then(|| "no leader is known".to_owned())),
            check("caught_up", caught_up(node)),
            check("disk", disk(node)),
        ],
        Err(missing @ Missing::Recovering) => vec![check("recovered", Some(missing.to_string()))],
        Err(missing @ Missing::WaitingForDisk) => vec![check("disk", Some(missing.to_string()))],
        Err(missing @ (Missing::Unresponsive | Missing::Stopped)) => {
            vec![check("event_loop", Some(missing.to_string()))]
        }
    }
}

/// Why the node is not ready, by the first check that fails.
pub(super) fn first_failure(node: Result<&NodeSample, &Missing>) -> Option<String> {
    checks(node).into_iter().find_map(|check| check.failure)
}

fn recovered(NodeSample { status, .. }: &NodeSample) -> Option<&'static str> {
    if status.is_quarantined {
        Some("the state diverged from the majority and is quarantined")
    } else if status.is_restoring {
        Some("the state is being restored from the leader's snapshot")
    } else {
        status.floor.map(|_| "entries that the disk lost are not repaired yet")
    }
}

fn member(NodeSample { status, .. }: &NodeSample) -> Option<&'static str> {
    if status.is_removed {
        Some("the node was removed from the cluster")
    } else if status.is_newcomer {
        Some("the node has not joined the cluster yet")
    } else {
        status.cluster.is_none().then_some("the node is waiting for the other members")
    }
}

fn caught_up(NodeSample { metrics, .. }: &NodeSample) -> Option<String> {
    if metrics.lag_entries > MAX_LAG_ENTRIES {
        Some(format!("{} committed entries are not applied yet", metrics.lag_entries))
    } else {
        (!metrics.has_applied_current_term).then(|| "no entry of the current term is applied yet".to_owned())
    }
}

fn disk(node: &NodeSample) -> Option<String> {
    let wait = node.metrics.disk_wait;
    if node.is_disk_full {
        Some("the disk is full".to_owned())
    } else {
        (wait >= MAX_DISK_WAIT).then(|| format!("the disk is stalled for {} s", wait.as_secs()))
    }
}

#[cfg(test)]
mod tests {
    use raft_node::{Node, NodeConfig};

    use super::*;
    use crate::machine::KvMachine;
    use crate::service::{ClientService, ServiceLimits};

    #[tokio::test]
    async fn each_fault_fails_its_own_check() {
        let folder = tempfile::tempdir().unwrap();
        let service = ClientService::new(ServiceLimits::default());
        let node = Node::start_with_service(NodeConfig::alone(folder.path()), KvMachine::new(), service).unwrap();
        node.handle().wait_for_leader().await.unwrap();
        let healthy = NodeSample::take(&node.handle()).await.unwrap();
        node.shutdown().await.unwrap();
        let failed = |fault: fn(&mut NodeSample)| {
            let mut sample = healthy.clone();
            fault(&mut sample);
            let failed = checks(Ok(&sample)).into_iter().filter(|check| check.failure.is_some());
            failed.map(|check| check.name).collect::<String>()
        };
        assert_eq!(failed(|node| node.metrics.lag_entries = MAX_LAG_ENTRIES), "");
        assert_eq!(failed(|node| node.metrics.lag_entries = MAX_LAG_ENTRIES + 1), "caught_up");
        assert_eq!(failed(|node| node.metrics.has_applied_current_term = false), "caught_up");
        assert_eq!(failed(|node| node.status.is_quarantined = true), "recovered");
        assert_eq!(failed(|node| node.status.is_restoring = true), "recovered");
        assert_eq!(failed(|node| node.status.floor = Some(Default::default())), "recovered");
        assert_eq!(failed(|node| node.status.is_removed = true), "member");
        assert_eq!(failed(|node| node.status.is_newcomer = true), "member");
        assert_eq!(failed(|node| node.status.leader = None), "leader");
        assert_eq!(failed(|node| node.is_disk_full = true), "disk");
        assert_eq!(failed(|node| node.metrics.disk_wait = MAX_DISK_WAIT), "disk");
    }
}
