//! What the probes, `raftd_server_is_ready` and `raftctl` say of each fault. Monitoring depends on it, so it is stated literally.

use kv_service::{ClientService, KvMachine, ServiceSettings};
use raft_node::network::Network;
use raft_node::{Node, NodeConfig};

use super::*;
use crate::http::probes::{Query, health, readyz};

const LONG: Duration = Duration::from_secs(9);
const FAILING: Trouble = Trouble::CommandsFail(LONG, raft_node::Failure::Timeout);

/// The statuses of `/readyz`, its `data_corruption`, `serializable_read` and `linearizable_read`, `/health`, and
/// `/health?serializable=true`.
type Statuses = [u16; 6];
const READY: Statuses = [200, 200, 200, 200, 200, 200];
const FULL_STORE: Statuses = [200, 200, 200, 200, 503, 503];
const NO_SPACE: Statuses = [503, 200, 200, 200, 503, 503];
const NO_CONSENSUS: Statuses = [503, 200, 200, 503, 503, 200];
const NO_STATE: Statuses = [503, 200, 503, 503, 503, 200];
const CORRUPT: Statuses = [503, 503, 503, 503, 503, 503];

/// The troubles that the node reports, what else is wrong, the statuses, and the checks that fail. `{}` stands for the text of
/// the last trouble.
type Case = (&'static [Trouble], fn(&mut NodeSample), Statuses, &'static [&'static str]);

const QUARANTINED: &str = "recovered: the state diverged from the majority and is quarantined";
const NOT_REPAIRED: &str = "recovered: entries that the disk lost are not repaired yet";
const NO_LEADER: &str = "leader: no leader is known";
const NOT_CAUGHT_UP: &str = "caught_up: the node has not caught up with a leader since its start";
const LAGGING: &str = "caught_up: 10001 committed entries are not applied yet";
const CONTESTED: &str = "member: the node has formed a cluster of its own at the address of another cluster's member";

const SINGLE_FAULTS: &[Case] = &[
    (&[], |_| (), READY, &[]),
    (&[Trouble::StatesDiffer], |_| (), CORRUPT, &["recovered: {}"]),
    (&[Trouble::DiskOutdated], |_| (), NO_CONSENSUS, &["recovered: {}"]),
    (&[Trouble::Forked], |_| (), NO_CONSENSUS, &["recovered: {}"]),
    (&[Trouble::ClusterCopied], |_| (), NO_CONSENSUS, &["recovered: {}"]),
    (&[Trouble::NoState], |_| (), CORRUPT, &[QUARANTINED]),
    (&[Trouble::Restoring], |_| (), NO_STATE, &["recovered: the state is being restored from the leader's snapshot"]),
    (&[Trouble::NoLeader], |_| (), NO_CONSENSUS, &[NO_LEADER]),
    (&[Trouble::NotApplying(LONG)], |_| (), NO_CONSENSUS, &["caught_up: {}"]),
    (&[Trouble::BehindLeader(LONG)], |_| (), NO_CONSENSUS, &["caught_up: {}"]),
    (&[Trouble::NotCommitting(LONG)], |_| (), NO_CONSENSUS, &["commits: {}"]),
    (&[FAILING], |_| (), NO_CONSENSUS, &["commits: {}"]),
    (&[], lose_entries, NO_CONSENSUS, &[NOT_REPAIRED]),
    (&[], |node| node.is_contested = true, NO_STATE, &[CONTESTED]),
    (&[], |node| node.status.is_removed = true, NO_STATE, &["member: the node was removed from the cluster"]),
    (&[], |node| node.status.is_newcomer = true, NO_STATE, &["member: the node has not joined the cluster yet"]),
    (&[], |node| node.status.cluster = None, NO_STATE, &["member: the node is waiting for the other members"]),
    (&[], |node| node.has_caught_up = false, NO_STATE, &[NOT_CAUGHT_UP]),
    (&[], |node| node.metrics.lag_entries = MAX_LAG_ENTRIES, READY, &[]),
    (&[], fall_behind, NO_CONSENSUS, &[LAGGING]),
    (&[], begin_term, NO_CONSENSUS, &["caught_up: no entry of the current term is applied yet"]),
    (&[], |node| node.metrics.disk_wait = MAX_DISK_WAIT, NO_CONSENSUS, &["disk: the disk is stalled for 2 s"]),
    (&[], |node| node.is_disk_full = true, NO_SPACE, &["disk: the disk is full"]),
    (&[], |node| node.is_store_full = true, FULL_STORE, &[]),
    (&[], |node| node.memory.is_short = true, FULL_STORE, &[]),
];

const COMBINED_FAULTS: &[Case] = &[
    (&[Trouble::Restoring, Trouble::NoState], |_| (), CORRUPT, &[QUARANTINED]),
    (&[Trouble::NoState], lose_entries, CORRUPT, &[QUARANTINED]),
    (&[Trouble::LogIncomplete, Trouble::NoLeader], lose_entries, NO_CONSENSUS, &[NOT_REPAIRED, NO_LEADER]),
    (&[Trouble::NoLeader, Trouble::NotCommitting(LONG)], |_| (), NO_CONSENSUS, &[NO_LEADER, "commits: {}"]),
    (&[Trouble::NoLeader], |node| node.is_contested = true, NO_STATE, &[CONTESTED, NO_LEADER]),
    (&[Trouble::NotApplying(LONG)], |node| node.has_caught_up = false, NO_STATE, &[NOT_CAUGHT_UP]),
    (&[Trouble::NotApplying(LONG)], fall_behind, NO_CONSENSUS, &[LAGGING]),
    (&[Trouble::BehindLeader(LONG)], begin_term, NO_CONSENSUS, &["caught_up: {}"]),
];

fn lose_entries(node: &mut NodeSample) {
    node.status.floor = Some(Default::default());
}

fn fall_behind(node: &mut NodeSample) {
    node.metrics.lag_entries = MAX_LAG_ENTRIES + 1;
}

fn begin_term(node: &mut NodeSample) {
    node.metrics.has_applied_current_term = false;
}

async fn healthy() -> NodeSample {
    let folder = tempfile::tempdir().unwrap();
    let service = ClientService::new(ServiceSettings::default());
    let node =
        Node::start_behind(Network::default(), NodeConfig::alone(folder.path()), KvMachine::new(), service).unwrap();
    node.handle().wait_for_leader().await.unwrap();

    let sample = NodeSample::take(&node.handle()).await.unwrap();
    node.shutdown().await.unwrap();
    NodeSample { has_caught_up: true, ..sample }
}

fn statuses(node: &NodeSample) -> Statuses {
    let ready = |single| readyz(checks(Ok(node)), false, single, &Query(""));
    let healthy = |query| health(checks(Ok(node)).into_iter().chain([space(Ok(node))]).collect(), &Query(query));

    let responses = [
        ready(None),
        ready(Some("data_corruption")),
        ready(Some("serializable_read")),
        ready(Some("linearizable_read")),
        healthy(""),
        healthy("serializable=true"),
    ];
    responses.map(|response| response.status().as_u16())
}

#[tokio::test]
async fn each_fault_fails_its_own_check() {
    let healthy = healthy().await;
    let names = Vec::from_iter(checks(Ok(&healthy)).iter().map(|check| check.name));
    assert_eq!(names, ["recovered", "member", "leader", "caught_up", "disk", "commits"]);

    for (troubles, fault, expected_statuses, lines) in SINGLE_FAULTS.iter().chain(COMBINED_FAULTS) {
        let mut node = NodeSample { troubles: troubles.to_vec(), ..healthy.clone() };
        fault(&mut node);

        let trouble = troubles.last().map(Trouble::to_string).unwrap_or_default();
        let lines = Vec::from_iter(lines.iter().map(|line| line.replace("{}", &trouble)));
        let line = |Check { name, failure }| Some(format!("{name}: {}", failure?.reason));
        assert_eq!(Vec::from_iter(checks(Ok(&node)).into_iter().filter_map(line)), lines, "{troubles:?}");
        assert_eq!(statuses(&node), *expected_statuses, "{troubles:?} {lines:?}");

        // The metric is 1 if there is none, and `raftctl` shows its text.
        let first = lines.first().map(|line| line.split_once(": ").unwrap().1);
        assert_eq!(first_failure(Ok(&node)).as_deref(), first);
    }
}
