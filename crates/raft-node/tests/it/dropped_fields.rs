//! A node never drops data that is stored, and a program names the fields that it gives up (ADR 0073).

use std::time::Duration;

use raft_node::{Answer, App, Committed, FeatureLevels, Node, NodeEvent, Typed};
use raft_replica::replica::Request;
use serde::{Deserialize, Serialize};

use crate::apps::AppCluster;
use crate::cluster::n;
use crate::node::TIMEOUT;
use crate::trio::start_on_socket;
use crate::trio::{Trio, eventually};

/// The line that the refusals in these tests print.
const LINE: &str = r#"`const UNCHECKED_FIELDS: &[&str] = &["note"];`"#;

/// Keeps the last command.
#[derive(Default, Serialize, Deserialize)]
struct Cell<T> {
    last: T,
    #[serde(skip)]
    level: u32,
    #[serde(skip)]
    is_held: bool,
}

trait Order: Default + Serialize + serde::de::DeserializeOwned + Send + 'static {
    const UNCHECKED_FIELDS: &[&str] = &[];
}

impl<T: Order> App for Cell<T> {
    type Command = T;
    type Reply = ();

    const UNCHECKED_FIELDS: &[&str] = T::UNCHECKED_FIELDS;

    fn apply(&mut self, order: T, _: Committed) {
        self.last = order;
    }

    fn restored(&mut self, previous: &mut Self) {
        (self.level, self.is_held) = (previous.level, previous.is_held);
    }

    fn feature_levels(&self) -> FeatureLevels {
        FeatureLevels::up_to(self.level).held_at(self.is_held.then_some(0))
    }
}

fn cell<T: Order>(level: u32) -> Cell<T> {
    Cell { last: T::default(), level, is_held: false }
}

#[derive(Default, Serialize, Deserialize)]
struct Plain {
    item: String,
}

impl Order for Plain {}

/// Like [`Plain`], with the [`LINE`].
#[derive(Default, Serialize, Deserialize)]
struct WithoutNote {
    item: String,
}

impl Order for WithoutNote {
    const UNCHECKED_FIELDS: &[&str] = &["note"];
}

#[derive(Serialize, Deserialize)]
struct Noted {
    item: String,
    #[serde(default = "usual_note")]
    note: Option<String>,
}

impl Order for Noted {}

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
    let new = start_on_socket(old.socket(n(1)), old.config(n(1)), Typed::new(cell(level))).unwrap();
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
async fn a_new_field_at_its_default_needs_no_line_in_a_proper_upgrade() {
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

/// Three nodes with a note in the snapshots of some, and in the logs of the others.
fn cluster_with_a_note() -> AppCluster<Cell<Noted>> {
    let mut cluster = AppCluster::new(3, || cell::<Noted>(0));
    cluster.rig.config.snapshot_threshold_bytes = 16 << 10;
    cluster.apply(n(1), &noted(Some("knock")));
    assert!(cluster.take_snapshot(n(1)));
    cluster
}

fn assert_has_note(cluster: &AppCluster<Cell<Noted>>, note: &str) {
    for id in cluster.rig.ids() {
        assert_eq!(cluster.app(id).last.note.as_deref(), Some(note));
    }
}

#[test]
fn a_version_that_would_drop_a_field_is_refused_at_any_level_and_changes_nothing() {
    for level in [0, 1] {
        let mut old = cluster_with_a_note();

        let refusal = old.restart_as(move || cell::<Plain>(level)).err().unwrap();
        assert!(refusal.contains("the field `last.note`") && refusal.contains(LINE), "{refusal}");
        assert!(!refusal.contains("corrupt") && !refusal.contains("empty"), "{refusal}");

        assert_has_note(&old.restart_as(|| cell::<Noted>(0)).unwrap(), "knock");
    }
}

#[test]
fn a_command_with_a_new_field_and_no_new_level_stops_a_node_that_would_drop_it() {
    let mut new = AppCluster::new(1, || cell::<Noted>(0));
    (0..1_000).for_each(|_| new.apply(n(1), &noted(None)));
    let mut new = new.restart_as(|| cell::<Plain>(0)).unwrap().restart_as(|| cell::<Noted>(0)).unwrap();

    new.apply(n(1), &noted(Some("knock")));
    let refusal = new.restart_as(|| cell::<Plain>(0)).err().unwrap();
    assert!(refusal.contains("is not applied") && refusal.contains(LINE), "{refusal}");

    assert_has_note(&new.restart_as(|| cell::<Noted>(0)).unwrap(), "knock");
}

#[test]
fn the_printed_line_gives_the_field_up() {
    let mut new = cluster_with_a_note().restart_as(|| cell::<WithoutNote>(1)).unwrap();

    for id in new.rig.ids() {
        assert_eq!((new.rig.replica(id).feature_level(), new.app(id).last.item.as_str()), (1, "tea"));
        assert!(new.take_snapshot(id));
    }
}

#[test]
fn a_rollback_needs_no_line_for_the_new_fields_in_snapshots_and_commands() {
    let mut old = AppCluster::new(3, || cell::<Plain>(0));
    old.apply(n(1), &Plain::default());

    // It stays at the old level, as while one node is not upgraded yet.
    let mut new = old.restart_as(|| Cell { is_held: true, ..cell::<Noted>(1) }).unwrap();
    new.apply(n(1), &noted(Some("ring")));
    assert!(new.take_snapshot(n(1)));

    let mut old = new.restart_as(|| cell::<Plain>(0)).unwrap();
    for id in old.rig.ids() {
        assert_eq!((old.ask(id, Request::Read), old.app(id).last.item.as_str()), (Answer::ReadReady, "tea"));
        assert!(!old.logged(id).contains("set aside"), "{}", old.logged(id));
    }
}

/// The later version may have renamed the field, whose value only the stored files still have.
#[test]
fn a_rollback_that_misses_a_field_sets_the_files_aside() {
    #[derive(Default, Serialize, Deserialize)]
    struct Renamed {
        item: String,
        #[serde(alias = "note")]
        remark: Option<String>,
    }

    impl Order for Renamed {
        const UNCHECKED_FIELDS: &[&str] = &["note"];
    }

    let mut new = cluster_with_a_note().restart_as(|| Cell { is_held: true, ..cell::<Renamed>(1) }).unwrap();
    new.apply(n(1), &Renamed { item: "tea".into(), remark: None });
    new.apply(n(1), &Renamed { item: "tea".into(), remark: Some("knock".into()) });
    assert!(new.rig.ids().into_iter().all(|id| new.take_snapshot(id)));

    let logged = new.restart_as(|| cell::<Noted>(0)).unwrap().logged(n(1));
    assert!(logged.contains("the field `last.remark`") && logged.contains("set aside in the folder"), "{logged}");
}

/// Nodes with different lists hash different parts of the same state.
#[tokio::test]
async fn the_line_is_rolled_in_without_a_quarantine() {
    let mut old = Trio::start(|_| Typed::new(cell::<Plain>(0)));
    let mut new = Vec::new();

    for id in [1, 2].map(n) {
        old.handle(id).call(Plain::default(), TIMEOUT).await.unwrap();
        old.stop(id).await;
        new.push(start_on_socket(old.socket(id), old.config(id), Typed::new(cell::<WithoutNote>(0))).unwrap());
    }

    let leader = new[0].handle();
    eventually(async || {
        let _ = leader.transfer(Some(n(1)), TIMEOUT).await;
        let _ = leader.call(WithoutNote::default(), Duration::from_secs(1)).await;
        leader.status().await.unwrap().counters.states_compared >= 4
    })
    .await;
    assert_eq!(old.handle(n(3)).status().await.unwrap().counters.quarantines, 0);
}
