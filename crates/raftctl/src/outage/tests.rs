//! The outages that are hard to hold still with real processes. `tests/e2e/cli/outages.rs` has the others.

use std::collections::BTreeMap;

use kv_client::internal::{NodeCondition, Overview};
use kv_client::{ClusterStatus, NodeReport, Revision};
use kv_store::api::{MemberAddress, NodeStatus};
use kv_store::protocol::Leaderless;

use super::{Outage, Problems};

/// Five members without a leader. Node N has lost it N seconds ago.
fn overview(responding: &[u64], voter_sets: &[&[u64]]) -> Overview {
    let status = |id| NodeStatus {
        id,
        cluster: Some("c".into()),
        role: "follower".into(),
        term: 1,
        leader: None,
        commit_index: 1,
        applied_index: 1,
        revision: Revision(1),
        last_change: None,
        members: (1..=5).map(|id| MemberAddress { id, address: None }).collect(),
    };
    let node = |id| NodeReport { id, address: None, status: responding.contains(&id).then(|| status(id)) };
    let nodes = (1..=5).map(node).collect();

    let condition = |id: u64| {
        let voter_sets = voter_sets.iter().map(|voters| voters.to_vec()).collect();
        let leaderless = Some(Box::new(Leaderless { lasted_ms: id * 1_000, voter_sets }));
        NodeCondition { is_endpoint: true, leaderless, ..NodeCondition::default() }
    };
    Overview {
        cluster: ClusterStatus { cluster: Some("c".into()), leader: None, term: 1, last_change: None, nodes },
        level: None,
        memory: BTreeMap::new(),
        statistics: BTreeMap::new(),
        redis: BTreeMap::new(),
        replication: BTreeMap::new(),
        conditions: responding.iter().map(|id| (*id, condition(*id))).collect(),
        foreign_endpoints: BTreeMap::new(),
        rejections: BTreeMap::new(),
    }
}

fn sentence(overview: &Overview) -> String {
    Outage::of(overview).unwrap().to_string()
}

#[test]
fn the_next_step_says_how_many_nodes_to_start() {
    let sentence = sentence(&overview(&[2], &[&[1, 2, 3, 4, 5]]));
    assert!(sentence.ends_with("start or reconnect 2 of node 1, node 3, node 4 and node 5"), "{sentence}");
}

#[test]
fn a_joint_configuration_needs_both_majorities() {
    assert_eq!(
        sentence(&overview(&[3, 4, 5], &[&[1, 2, 3], &[3, 4, 5]])),
        "1 of 3 voters responds, but a majority needs 2; no leader for at least 3s; start or reconnect node 1 or node 2"
    );
}

#[test]
fn nothing_is_guessed_about_old_servers() {
    let mut overview = overview(&[1], &[]);
    overview.conditions.insert(1, NodeCondition::default());
    assert_eq!(Outage::of(&overview), None);

    overview.conditions.insert(1, NodeCondition { learners: Some(vec![3, 4, 5]), ..NodeCondition::default() });
    assert_eq!(
        sentence(&overview),
        "1 of 2 voters responds, but a majority needs 2; no leader; start or reconnect node 2"
    );
}

/// Through a forwarded port, a client reaches only one node of a healthy cluster.
#[test]
fn silent_nodes_are_not_blamed_while_there_is_a_leader() {
    let mut overview = overview(&[1], &[&[1, 2, 3]]);
    overview.cluster.leader = Some(2);
    overview.cluster.nodes[0].status.as_mut().unwrap().leader = Some(2);
    assert_eq!(Outage::of(&overview), None);
}

#[test]
fn a_corrupt_node_explains_why_a_majority_elects_no_leader() {
    let mut overview = overview(&[1, 2], &[&[1, 2, 3]]);
    overview.cluster.nodes[1].status.as_mut().unwrap().role = "recovering".into();
    overview.conditions.get_mut(&2).unwrap().trouble = Some("the disk has lost entries".into());
    assert_eq!(sentence(&overview), "node 2 reports that the disk has lost entries");
}

fn status_of(overview: &mut Overview, id: u64) -> &mut NodeStatus {
    overview.cluster.nodes.iter_mut().find(|node| node.id == id).unwrap().status.as_mut().unwrap()
}

#[test]
fn empty_disks_do_not_count_and_stopped_nodes_are_tried_first() {
    let mut overview = overview(&[1, 2, 3, 4], &[&[1, 2, 3, 4, 5]]);
    status_of(&mut overview, 4).members.clear();
    assert!(sentence(&overview).contains("which is a majority"));

    status_of(&mut overview, 3).members.clear();
    assert!(sentence(&overview).ends_with("a majority needs 3; start or reconnect node 5"));

    status_of(&mut overview, 2).role = "displaced".into();
    assert!(
        sentence(&overview)
            .ends_with("node 2, node 3 or node 4 on the former disk if it still exists, and start node 5")
    );
}

#[test]
fn status_shows_the_trouble_of_any_node_and_the_nodes_to_start() {
    let mut overview = overview(&[1, 2, 3], &[&[1, 2, 3, 4, 5]]);
    for (id, text) in [(1, "no leader is known; check"), (2, "it is an old copy; stop it"), (3, "it is odd")] {
        overview.conditions.get_mut(&id).unwrap().trouble = Some(text.into());
    }

    let text = Problems::of(&overview).text();
    let expected = "cause    node 2 reports that it is an old copy\nnext     stop it\n\
                    cause    node 3 reports that it is odd\nnext     read the log of that node\n\
                    cause    there is no leader, and not all nodes respond\nnext     start or reconnect node 4 and node 5\n\
                    or else  only if";
    assert!(text.starts_with(expected), "{text}");
}

#[test]
fn a_recovery_is_never_suggested_lightly() {
    let mut overview = overview(&[1, 2, 3], &[&[1, 2, 3]]);
    assert!(!Problems::of(&overview).text().contains("recover"));

    overview.cluster.leader = Some(1);
    status_of(&mut overview, 1).leader = Some(1);
    assert_eq!(Problems::of(&overview).text(), "");

    overview.conditions.get_mut(&2).unwrap().trouble = Some("the state is unusable; restore a backup".into());
    let text = Problems::of(&overview).text();
    assert!(text.contains("gone for good") && text.contains("loses all writes since"), "{text}");
}

#[test]
fn nodes_that_run_are_neither_started_nor_recovered() {
    let mut overview = overview(&[1], &[&[1, 2, 3, 4, 5]]);
    overview.rejections.insert(2, "its certificate has expired".into());
    let text = Problems::of(&overview).text();
    assert!(text.contains("node 2 runs, but cannot be asked: its certificate") && text.contains("recover"), "{text}");

    overview.rejections.insert(3, "so has this one".into());
    let text = Problems::of(&overview).text();
    assert!(text.contains("so has this one") && !text.contains("recover"), "{text}");
    assert!(text.ends_with("start or reconnect node 4 and node 5\n"), "{text}");
}
