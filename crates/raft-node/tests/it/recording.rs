//! The recorder runs only while it is polled, is bounded, and shows its gaps. The simulator checks that events are true.

use std::time::Duration;

use raft_core::NodeId;
use raft_view::{Cursor, Detail, Gap, Kind, Request, Role};

use crate::cluster::{Cluster, WithLists};

/// Polls one server.
struct Viewer {
    of: NodeId,
    cursor: Option<Cursor>,
}

impl Viewer {
    fn start(cluster: &mut Cluster, of: NodeId) -> Self {
        let mut viewer = Self { of, cursor: None };
        assert!(matches!(viewer.poll(cluster)[..], [Kind::State(_), ..]), "the full state comes first");
        viewer
    }

    fn poll(&mut self, cluster: &mut Cluster) -> Vec<Kind> {
        let mut kinds = Vec::new();
        loop {
            let request = Request::new(self.cursor, Detail::Values);
            let now = cluster.now;
            let mut events = cluster.running_mut(self.of).server.access().read_events(now, request).into_iter();
            let Some(Kind::Header(header)) = events.next().map(|event| event.kind) else { panic!("no header") };
            self.cursor = Some(header.cursor);
            kinds.extend(events.map(|event| event.kind));
            if !header.more {
                return kinds;
            }
        }
    }
}

fn has_gap(kinds: &[Kind]) -> bool {
    kinds.iter().any(|kind| matches!(kind, Kind::Gap { .. }))
}

fn write_one_by_one(cluster: &mut Cluster, count: usize) {
    for _ in 0..count {
        cluster.propose(cluster.leader());
        cluster.drain();
    }
}

#[test]
fn a_write_is_recorded_from_its_request_to_its_response() {
    let mut cluster = Cluster::formed(3, 1);
    let leader = cluster.leader();
    let mut viewer = Viewer::start(&mut cluster, leader);
    write_one_by_one(&mut cluster, 1);
    let name = |kind: &Kind| format!("{kind:?}").split(' ').next().unwrap().to_owned();
    let names: Vec<String> = viewer.poll(&mut cluster).iter().map(name).collect();
    let place = |name| names.iter().position(|other| other == name).unwrap_or_else(|| panic!("no {name}: {names:?}"));
    assert!(["Request", "Append", "Write", "Send", "Receive", "Commit", "Apply", "Response"].map(place).is_sorted());
    assert!(place("Write") < place("Sync"));
    assert_eq!(viewer.poll(&mut cluster), [], "nothing is sent twice");
}

#[test]
fn an_idle_cluster_is_recorded_without_gaps_until_the_viewer_leaves() {
    let mut cluster = Cluster::formed(7, 2);
    let leader = cluster.leader();
    let mut viewer = Viewer::start(&mut cluster, leader);
    for _ in 0..5 {
        cluster.run_for(Duration::from_secs(2));
        let kinds = viewer.poll(&mut cluster);
        assert!(!kinds.is_empty() && !has_gap(&kinds));
    }
    cluster.run_for(Duration::from_secs(4));
    assert!(matches!(viewer.poll(&mut cluster)[..], [Kind::Gap { reason: Gap::Missed }, Kind::State(_)]));
}

#[test]
fn under_load_few_writes_are_recorded_but_every_election() {
    let mut cluster = Cluster::formed(3, 3);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    let mut viewer = Viewer::start(&mut cluster, follower);
    write_one_by_one(&mut cluster, 300);
    let kinds = viewer.poll(&mut cluster);
    assert!(kinds.len() < 120 && kinds.last() == Some(&Kind::Gap { reason: Gap::Load }), "{kinds:?}");

    cluster.transfer(leader, Some(follower));
    cluster.drain();
    let kinds = viewer.poll(&mut cluster);
    assert!(matches!(kinds[0], Kind::State(_)), "a gap ends with the full state: {kinds:?}");
    assert!(kinds.iter().any(|kind| matches!(kind, Kind::Role { role: Role::Leader, .. })) && !has_gap(&kinds));
}

#[test]
fn a_viewer_that_stops_reading_loses_its_place_and_delays_no_other() {
    let mut cluster = Cluster::formed(3, 4);
    let leader = cluster.leader();
    let [mut stalled, mut reading] = [(); 2].map(|()| Viewer::start(&mut cluster, leader));
    let mut events = 0;
    while events <= 4_096 {
        cluster.run_for(Duration::from_secs(1));
        let kinds = reading.poll(&mut cluster);
        assert!(!kinds.is_empty() && !has_gap(&kinds));
        events += kinds.len();
    }
    assert!(matches!(stalled.poll(&mut cluster)[..], [Kind::Gap { reason: Gap::Missed }, Kind::State(_)]));
}

#[test]
fn a_cursor_from_before_a_restart_or_from_the_future_leads_to_the_full_state() {
    let mut cluster = Cluster::formed(3, 5);
    let follower = cluster.follower();
    let mut viewer = Viewer::start(&mut cluster, follower);
    cluster.crash(follower);
    cluster.start(follower);
    assert!(matches!(viewer.poll(&mut cluster)[..], [Kind::State(_), ..]));
    viewer.cursor.as_mut().unwrap().next = u64::MAX;
    assert!(matches!(viewer.poll(&mut cluster)[..], [Kind::Gap { reason: Gap::Missed }, Kind::State(_), ..]));
}
