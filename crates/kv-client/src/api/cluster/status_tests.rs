//! What several nodes' views add up to.

use kv_store::api::MemberAddress;

use super::*;

fn status(id: u64, term: u64, leader: Option<u64>, members: &[(u64, Option<&str>)]) -> NodeView {
    let status = NodeStatus {
        id,
        cluster: Some("c".into()),
        role: "follower".into(),
        term,
        leader,
        commit_index: 9,
        applied_index: 9,
        revision: Revision(8),
        last_change: Some(LeaderChange { term, reason: format!("term {term}") }),
        members: members
            .iter()
            .map(|(id, address)| MemberAddress { id: *id, address: address.map(Into::into) })
            .collect(),
    };
    NodeView {
        address: format!("seed:{id}"),
        status,
        peers: BTreeMap::new(),
        feature_level: None,
        statistics: None,
        memory: None,
        redis: None,
        replication: None,
        condition: NodeCondition::default(),
    }
}

fn found(views: Vec<NodeView>) -> NodeViews {
    views.into_iter().map(|view| (view.status.id, view)).collect()
}

#[test]
fn unreachable_members_are_listed_with_what_others_know() {
    let members = [(1, Some("a:1")), (2, Some("a:2")), (3, None)];
    let summary = summary(found(vec![status(1, 7, Some(2), &members), status(4, 7, None, &[])]));
    let listed: Vec<_> =
        summary.nodes.iter().map(|node| (node.id, node.address.as_deref(), node.status.is_some())).collect();
    assert_eq!(listed, [(1, Some("a:1"), true), (2, Some("a:2"), false), (3, None, false), (4, Some("seed:4"), true)]);
}

/// Nodes 2 and 3 were down when node 1 started; node 4 met node 2 before.
#[test]
fn members_that_no_node_has_met_have_their_configured_address() {
    let mut first = status(1, 7, Some(1), &[(1, Some("a:1")), (2, None), (3, None)]);
    first.peers = (1..=3).map(|id| (id, format!("peers:{id}"))).collect();
    let fourth = status(4, 7, Some(1), &[(2, Some("a:2"))]);
    let addresses: Vec<Option<String>> = members(&found(vec![first, fourth])).into_values().collect();
    assert_eq!(addresses, ["a:1", "a:2", "peers:3", "seed:4"].map(|address| Some(address.to_owned())));
}

#[test]
fn leader_of_the_highest_term_wins() {
    // Node 1 is cut off and still believes in itself; node 2 and 3 have elected node 3.
    let views = vec![status(1, 7, Some(1), &[]), status(2, 8, Some(3), &[]), status(3, 8, Some(3), &[])];
    let summary = summary(found(views));
    assert_eq!((summary.leader, summary.term), (Some(3), 8));
    assert_eq!(summary.last_change, Some(LeaderChange { term: 8, reason: "term 8".into() }));
}

/// While the cluster is upgraded: the leader may be of the first release.
#[test]
fn feature_level_is_the_leaders_or_the_best_known() {
    let view = |id, leader, level| {
        let feature_level = Some(LevelStatus::new(level, 1, Vec::new()));
        NodeView { feature_level, ..status(id, 7, Some(leader), &[]) }
    };
    let level = |views| feature_level(&found(views)).map(|known| known.level);
    assert_eq!(level(vec![view(1, 2, 0), view(2, 2, 1), view(3, 2, 0)]), Some(1));
    assert_eq!(level(vec![view(1, 2, 0), status(2, 7, Some(2), &[])]), Some(0));
    assert_eq!(level(vec![status(2, 7, Some(2), &[])]), None);
}

#[test]
fn summary_without_a_leader_names_none() {
    assert_eq!(summary(found(vec![status(1, 7, None, &[])])).leader, None);
}

#[test]
fn hashes_are_equal_only_if_all_members_respond_and_agree() {
    let report = |hashes: &[Option<u128>]| HashReport {
        revision: Revision(1),
        hashes: (1..).zip(hashes.iter().map(|hash| hash.map(StateHash))).collect(),
    };
    assert!(report(&[Some(5), Some(5), Some(5)]).is_equal());
    assert!(!report(&[Some(5), Some(6), Some(5)]).is_equal());
    assert!(!report(&[Some(5), None, Some(5)]).is_equal());
    assert!(!report(&[None, None]).is_equal());
    assert!(!report(&[]).is_equal());
}
