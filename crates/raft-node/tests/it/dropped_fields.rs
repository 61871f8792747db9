//! A version that adds or renames a field by mistake loses nothing in silence (ADR 0073).

use std::collections::BTreeMap;
use std::time::Duration;

use raft_node::cluster::LevelBlockedReason;
use raft_node::{
    App, ClusterTime, Committed, FeatureLevels, LogIndex, Node, NodeConfig, NodeEvent, StateMachine, Typed,
};
use serde::{Deserialize, Serialize};
use tempfile::TempDir;
use tokio::sync::broadcast;

use crate::apps::AppCluster;
use crate::cluster::n;
use crate::node::{TIMEOUT, single_node_config};
use crate::trio::{Trio, eventually};

/// Keeps the last command.
#[derive(Default, Serialize, Deserialize)]
struct Cell<T> {
    last: T,
    #[serde(skip)]
    level: u32,
}

trait Order: Default + Serialize + serde::de::DeserializeOwned + Send + 'static {}
impl<T: Default + Serialize + serde::de::DeserializeOwned + Send + 'static> Order for T {}

impl<T: Order> App for Cell<T> {
    type Command = T;
    type Reply = ();

    fn apply(&mut self, order: T, _: Committed) {
        self.last = order;
    }

    fn restored(&mut self, previous: &mut Self) {
        self.level = previous.level;
    }

    fn feature_levels(&self) -> FeatureLevels {
        FeatureLevels::up_to(self.level)
    }
}

fn cell<T: Order>(level: u32) -> Cell<T> {
    Cell { last: T::default(), level }
}

#[derive(Default, Serialize, Deserialize)]
struct Plain {
    item: String,
}

#[derive(Serialize, Deserialize)]
struct Noted {
    item: String,
    #[serde(default = "usual_note")]
    note: Option<String>,
}

impl Default for Noted {
    fn default() -> Self {
        Self { item: String::new(), note: usual_note() }
    }
}

fn usual_note() -> Option<String> {
    Some("ring".into())
}

fn noted(note: Option<&str>) -> Noted {
    Noted { item: "tea".into(), note: note.map(str::to_owned) }
}

/// Returns three nodes of the first version, and then replaces the first node.
async fn begin_upgrade(level: u32) -> (Trio<Typed<Cell<Plain>>>, Node<Typed<Cell<Noted>>>) {
    let mut old = Trio::start(|_| Typed::new(cell(0)));
    for id in 1..=3 {
        old.handle(n(id)).call(Plain::default(), TIMEOUT).await.unwrap();
    }

    old.stop(n(1)).await;
    let new = Node::start_on(old.socket(n(1)), old.config(n(1)), Typed::new(cell(level))).unwrap();
    (old, new)
}

#[tokio::test]
async fn a_new_field_of_the_state_without_a_new_level_is_named() {
    let (_old, new) = begin_upgrade(0).await;
    let mut events = new.handle().events();

    eventually(async || {
        let Ok(event) = events.recv().await else { return false };
        assert!(!event.to_string().contains("RAM"), "{event}");
        matches!(event, NodeEvent::VersionsDiffer { path, .. } if path == "last.note")
    })
    .await;
}

#[tokio::test]
async fn a_new_field_of_a_command_without_a_new_level_is_named_and_kept() {
    // No states are compared before the command, so no repair is in progress then.
    let mut old = Trio::start(|_| Typed::new(cell::<Plain>(0)));
    old.stop_all().await;
    let config = |old: &Trio<_>, id| NodeConfig { state_check_interval: 2 * TIMEOUT, ..old.config(n(id)) };
    for id in [2, 3] {
        old.start_with(config(&old, id), Typed::new(cell(0)));
    }

    let start = |old: &Trio<_>, config: NodeConfig| {
        Node::start_on(old.socket(config.id), config, Typed::new(cell::<Noted>(0))).unwrap()
    };
    let first = start(&old, config(&old, 1));
    for id in [2, 3] {
        old.handle(n(id)).call(Plain::default(), TIMEOUT).await.unwrap();
    }
    first.handle().call(noted(Some("knock")), TIMEOUT).await.unwrap();

    for id in [2, 3] {
        let mut events = old.handle(n(id)).events();
        eventually(async || matches!(events.recv().await, Ok(NodeEvent::FieldDropped { path, .. }) if path == "note"))
            .await;
    }

    // The old majority does not overrule the new node, however often they compare their states.
    first.shutdown().await.unwrap();
    let first = start(&old, old.config(n(1)));
    eventually(async || {
        let _ = first.handle().transfer(Some(n(1)), TIMEOUT).await;
        first.handle().status().await.unwrap().counters.states_compared >= 8
    })
    .await;
    assert_eq!(first.handle().status().await.unwrap().counters.quarantines, 0);

    old.stop_all().await;
    for node in [first, start(&old, old.config(n(2))), start(&old, old.config(n(3)))].each_ref() {
        let note = node.handle().read(TIMEOUT, |cell| cell.app().last.note.clone()).await;
        assert_eq!(note.unwrap().as_deref(), Some("knock"));
    }
}

#[tokio::test]
async fn a_new_field_at_its_default_gets_no_warning_in_a_proper_upgrade() {
    let (old, new) = begin_upgrade(1).await;
    let mut events = old.handle(n(2)).events();

    // So the old node has met the new one.
    eventually(async || new.handle().transfer(Some(n(1)), TIMEOUT).await.is_ok()).await;
    old.handle(n(2)).call(Plain::default(), TIMEOUT).await.unwrap();

    new.handle().call(noted(usual_note().as_deref()), TIMEOUT).await.unwrap();
    assert_eq!(old.handle(n(2)).read(TIMEOUT, |cell| cell.app().last.item.clone()).await.unwrap(), "tea");
    old.handle(n(2)).call(Plain::default(), TIMEOUT).await.unwrap();

    while let Ok(event) = events.try_recv() {
        assert!(!matches!(event, NodeEvent::FieldDropped { .. }), "{event}");
    }
}

/// Applies the commands of the version `From` outside an upgrade, and returns the fields that are dropped.
fn dropped_by<To: Order, From: Order>(commands: impl Iterator<Item = From>) -> Vec<String> {
    let mut machine = Typed::new(cell::<To>(0));
    for (index, command) in (1..).zip(commands) {
        machine.apply(LogIndex(index), ClusterTime(0), &Typed::<Cell<From>>::encode(&command).unwrap());
    }
    machine.typed().unwrap().take_dropped_fields()
}

#[test]
fn the_first_command_with_data_in_an_unknown_field_is_found_among_many() {
    let empty = || (0..1_000).map(|_| noted(None));

    assert_eq!(dropped_by::<Plain, _>(empty()), [""; 0]);
    assert_eq!(dropped_by::<Plain, _>(empty().chain([noted(Some("knock"))])), ["note"]);
}

#[test]
fn a_field_that_its_own_version_does_not_read_gets_no_warning() {
    #[derive(Default, Serialize, Deserialize)]
    struct Traced {
        #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
        trace: Option<u8>,
        #[serde(skip_deserializing)]
        headers: BTreeMap<String, u8>,
    }

    #[derive(Default, Serialize, Deserialize)]
    struct Flat {
        #[serde(flatten)]
        plain: Plain,
        #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
        trace: Option<u8>,
    }

    let flat = Flat { trace: Some(1), ..Flat::default() };
    assert_eq!(dropped_by::<Flat, _>([flat].into_iter()), [""; 0]);

    let command = Traced { trace: Some(1), headers: [("age".to_owned(), 1)].into() };
    assert_eq!(dropped_by::<Traced, _>([command].into_iter()), [""; 0]);
}

/// Starts a node that has halted its upgrade before anybody could subscribe.
async fn halted_node(directory: &TempDir) -> Node<Typed<Cell<Plain>>> {
    let old = Node::start(single_node_config(directory), Typed::new(cell::<Noted>(0))).unwrap();
    old.handle().call(noted(Some("knock")), TIMEOUT).await.unwrap();
    old.shutdown().await.unwrap();

    let new = Node::start(single_node_config(directory), Typed::new(cell::<Plain>(1))).unwrap();
    // The node has replayed its log then, and has sent the events of that.
    new.handle().read(TIMEOUT, |_| ()).await.unwrap();
    new.handle().call(Plain::default(), TIMEOUT).await.unwrap();
    new
}

fn halts_received(events: &mut broadcast::Receiver<NodeEvent>) -> usize {
    let received = std::iter::from_fn(|| events.try_recv().ok());
    received.filter(|event| matches!(event, NodeEvent::FieldDropped { halts_upgrade: true, .. })).count()
}

#[tokio::test]
async fn a_late_subscriber_learns_of_a_dropped_field_once() {
    let directory = TempDir::new().unwrap();
    let node = halted_node(&directory).await;

    let mut first = node.handle().events();
    let mut second = node.handle().events();
    assert_eq!(halts_received(&mut first), 1);
    assert_eq!(halts_received(&mut second), 0);
}

#[tokio::test]
async fn a_late_subscriber_is_not_told_of_a_halt_that_has_ended() {
    let directory = TempDir::new().unwrap();
    let elsewhere = TempDir::new().unwrap();
    let node = halted_node(&directory).await;

    node.handle().backup(elsewhere.path().join("backup"), TIMEOUT).await.unwrap();
    eventually(async || node.handle().with_service(|_, replica| replica.feature_level()).await.unwrap() == 1).await;
    assert_eq!(halts_received(&mut node.handle().events()), 0);
}

/// Three nodes with a note in the snapshots of some, and in the logs of the others.
fn cluster_with_a_note() -> AppCluster<Cell<Noted>> {
    let mut cluster = AppCluster::new(3, || cell::<Noted>(0));
    cluster.rig.config.snapshot_threshold_bytes = 16 << 10;
    cluster.apply(n(1), &noted(Some("knock")));
    assert!(cluster.take_snapshot(n(1)));
    cluster
}

/// Writes so much that a snapshot is due, and waits for many comparisons. Returns how many snapshots the nodes have taken.
fn snapshots_under_load<T: Order>(cluster: &mut AppCluster<Cell<T>>, order: impl Fn(String) -> T) -> u64 {
    let size_bytes = cluster.rig.config.snapshot_threshold_bytes as usize;
    for _ in 0..8 {
        cluster.apply(n(1), &order("x".repeat(size_bytes)));
    }
    cluster.rig.run_for(Duration::from_secs(70));

    cluster.rig.ids().into_iter().map(|id| cluster.rig.replica(id).status().counters.snapshots_taken).sum()
}

#[test]
fn an_upgrade_that_drops_a_field_can_still_be_rolled_back_later() {
    let mut new = cluster_with_a_note().restart_as(|| cell::<Plain>(1)).unwrap();
    new.rig.run_for(Duration::from_secs(130));
    assert_eq!(new.logged(n(2)).matches("the feature level stays").count(), 3);

    let mut old = new.restart_as(|| cell::<Noted>(0)).unwrap();
    for id in old.rig.ids() {
        assert_eq!(old.app(id).last.note.as_deref(), Some("knock"));
    }

    let mut new = old.restart_as(|| cell::<Plain>(1)).unwrap();
    assert_eq!(snapshots_under_load(&mut new, |item| Plain { item }), 0);
}

#[test]
fn the_level_stays_until_each_node_has_given_up_the_dropped_data() {
    let mut new = cluster_with_a_note().restart_as(|| cell::<Plain>(1)).unwrap();
    let leader = new.rig.agreed_leader().unwrap();
    let follower = new.rig.ids().into_iter().find(|id| *id != leader).unwrap();

    for id in new.rig.ids().into_iter().filter(|id| *id != follower) {
        assert!(new.take_snapshot(id));
    }
    new.rig.run_for(Duration::from_secs(10));
    let blocked = new.rig.replica(leader).level_blocked();
    assert!(blocked.iter().map(|blocked| (blocked.by, blocked.reason)).eq([(follower, LevelBlockedReason::Held)]));

    new.take_snapshot(follower);
    assert!(new.rig.run_until(|rig| rig.replica(leader).feature_level() == 1));
    assert!(snapshots_under_load(&mut new, |item| Plain { item }) >= 3);
}

#[test]
fn a_retired_field_halts_no_upgrade() {
    #[derive(Default, Serialize, Deserialize)]
    struct Retired {
        item: String,
        #[serde(default, skip_serializing, rename = "note")]
        _note: Option<String>,
    }

    let new = cluster_with_a_note().restart_as(|| cell::<Retired>(1)).unwrap();
    assert_eq!(new.rig.replica(n(1)).feature_level(), 1);
}

/// It drops the default of the new field.
#[test]
fn a_version_that_is_rolled_back_to_gets_its_snapshots() {
    let mut old = cluster_with_a_note().restart_as(|| cell::<Plain>(0)).unwrap();

    assert!(old.logged(n(1)).contains("that is harmless if"));
    assert!(snapshots_under_load(&mut old, |item| Plain { item }) >= 3);
}
