//! A version that adds or renames a field by mistake loses nothing in silence (ADR 0073).

use std::collections::BTreeMap;

use raft_node::{App, ClusterTime, Committed, FeatureLevels, LogIndex, Node, NodeEvent, StateMachine, Typed};
use serde::{Deserialize, Serialize};

use crate::cluster::n;
use crate::node::TIMEOUT;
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
async fn a_new_field_without_a_new_level_is_named_by_both_versions() {
    let (old, new) = begin_upgrade(0).await;
    let mut of_old = old.handle(n(2)).events();
    let mut of_new = new.handle().events();

    // The node may be quarantined before it has the reply.
    eventually(async || new.handle().call(noted(Some("knock")), TIMEOUT).await.is_ok()).await;
    eventually(async || matches!(of_old.recv().await, Ok(NodeEvent::FieldDropped { path, .. }) if path == "note"))
        .await;

    eventually(async || {
        let Ok(event) = of_new.recv().await else { return false };
        assert!(!event.to_string().contains("RAM"), "{event}");
        matches!(event, NodeEvent::VersionsDiffer { path, .. } if path == "last.note")
    })
    .await;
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

    let command = Traced { trace: Some(1), headers: [("age".to_owned(), 1)].into() };
    assert_eq!(dropped_by::<Traced, _>([command].into_iter()), [""; 0]);
}
