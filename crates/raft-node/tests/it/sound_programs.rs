//! The library never stops a sound program: one whose values survive their encoding, whatever attributes its types have.

use std::collections::BTreeMap;

use raft_node::testing::check_upgrade;
use raft_node::{Answer, App, Committed, FeatureLevels, Node, NodeEvent, Typed};
use raft_replica::guards::Guard;
use raft_replica::replica::Request;
use serde::{Deserialize, Serialize};
use tempfile::TempDir;

use crate::apps::AppCluster;
use crate::cluster::n;
use crate::generated::{JsonText, Shape, values};
use crate::node::{TIMEOUT, single_node_config};
use crate::share::share;
use crate::slow_machines::SECOND;

#[derive(Default, Serialize, Deserialize)]
struct Store {
    values: BTreeMap<u64, Shape>,
    #[serde(skip)]
    level: u32,
}

#[derive(Serialize, Deserialize)]
enum Command {
    Put(u64, Shape),
    /// Stores a value within so many lists.
    Nest(u32),
}

impl App for Store {
    type Command = Command;
    type Reply = ();

    // A map within a text is encoded differently by sound replicas.
    const UNCHECKED_FIELDS: &[&str] = &["json"];

    fn apply(&mut self, command: Command, _: Committed) {
        match command {
            Command::Put(key, value) => self.values.insert(key, value),
            Command::Nest(depth) => {
                self.values.insert(0, (0..depth).fold(Shape::Unit, |inner, _| Shape::List([inner].into())))
            }
        };
    }

    fn restored(&mut self, previous: &mut Self) {
        self.level = previous.level;
    }

    fn feature_levels(&self) -> FeatureLevels {
        FeatureLevels::up_to(self.level)
    }
}

/// Applies the values, takes snapshots and copies, restarts, and rises to a new level.
fn assert_runs(values: &BTreeMap<u64, Shape>) {
    let mut cluster = AppCluster::new(3, Store::default);
    for (key, value) in values {
        cluster.apply(n(key % 3 + 1), &Command::Put(*key, value.clone()));

        // So the nodes restart from different snapshots, and one from its log.
        assert!(key % 3 == 0 || cluster.take_snapshot(n(key % 3 + 1)), "{values:?}");
    }
    cluster.rig.run_for(3 * SECOND);
    assert_serves(&mut cluster, values);

    for level in [0, 1] {
        cluster = cluster.restart_as(move || Store { level, ..Store::default() }).unwrap();
        assert!(cluster.rig.run_until(|rig| rig.replica(n(1)).feature_level() == level), "{values:?}");
        assert_serves(&mut cluster, values);
    }
}

fn assert_serves(cluster: &mut AppCluster<Store>, values: &BTreeMap<u64, Shape>) {
    let is_complaint = |event: &&NodeEvent| {
        Guard::of_event(event).is_some()
            || matches!(
                event,
                NodeEvent::SnapshotNotTaken { .. } | NodeEvent::FieldDropped { .. } | NodeEvent::StateChanges { .. }
            )
    };

    for id in cluster.rig.ids() {
        assert_eq!(cluster.ask(id, Request::Read), Answer::ReadReady, "{values:?}");
        cluster.rig.drain();

        assert_eq!(&cluster.app(id).values, values);
        assert_eq!(cluster.rig.servers[&id].events.iter().find(is_complaint), None, "{values:?}");
    }
}

#[test]
fn an_unchanged_program_runs_whatever_its_types_are() {
    let programs = Vec::from_iter((0..share(900).into()).map(values));
    assert!(programs.iter().filter(|values| values.len() > 3).count() > programs.len() / 2);

    programs.iter().for_each(assert_runs);
}

#[test]
fn it_passes_the_rehearsal_of_an_upgrade() {
    for values in (0..share(300).into()).map(values) {
        let put = |random| Command::Put(0, values.get(&(random % 6)).cloned().unwrap_or(Shape::Unit));
        check_upgrade(0..1, Store::default, || Store { level: 1, ..Store::default() }, put, put).unwrap();
    }
}

#[test]
fn a_text_that_is_made_from_a_hash_map_runs_with_its_exemption() {
    assert_runs(&[(0, Shape::Json { json: JsonText([(1, 1), (2, 2)].into()) })].into());
}

/// Two of three replicas often agree on its order by chance.
#[test]
fn such_a_text_without_an_exemption_is_named_and_gets_no_replica_quarantined() {
    #[derive(Serialize, Deserialize)]
    struct Varying {
        text: JsonText,
    }

    impl App for Varying {
        type Command = ();
        type Reply = ();

        fn apply(&mut self, (): (), _: Committed) {}
    }

    let mut logs = String::new();
    for _ in 0..20 {
        let mut cluster = AppCluster::new(3, || Varying { text: JsonText([(1, 1), (2, 2)].into()) });
        cluster.rig.run_for(5 * SECOND);

        for id in cluster.rig.ids() {
            assert_eq!(cluster.rig.replica(id).status().counters.quarantines, 0, "{}", cluster.logged(id));
            logs += &cluster.logged(id);
        }
    }
    assert!(logs.contains("the field `text` would be encoded differently each time"), "{logs}");
}

#[tokio::test]
async fn a_deep_state_gets_a_backup_or_a_reason() {
    let directory = TempDir::new().unwrap();
    let elsewhere = TempDir::new().unwrap();
    let start = || Node::start(single_node_config(&directory), Typed::new(Store::default())).unwrap();

    let node = start();
    for (depth, words) in [(4_200, "8192 nested values"), (1_500, "1,023 nested"), (1_000, "Ok(")] {
        node.handle().call(Command::Nest(depth), TIMEOUT).await.unwrap();
        let backup = node.handle().backup(elsewhere.path().join("backup"), TIMEOUT).await;
        assert!(format!("{backup:?}").contains(words), "{backup:?}");
    }
    node.shutdown().await.unwrap();

    let node = start();
    assert_eq!(node.handle().read(TIMEOUT, |store| store.app().values.len()).await, Ok(1));
    node.shutdown().await.unwrap();
}
