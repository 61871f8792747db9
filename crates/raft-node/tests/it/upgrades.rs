//! The upgrade of an app changes no data in silence (ADR 0073).

use std::time::Duration;

use raft_node::cluster::Trouble;
use raft_node::testing::{ViolationKind, check_upgrade};
use raft_node::{Answer, App, CallError, Committed, Failure, FeatureLevels, Node, Typed};
use raft_replica::replica::Request;
use serde::{Deserialize, Serialize};

use crate::apps::AppCluster;
use crate::cluster::n;
use crate::node::TIMEOUT;
use crate::trio::start_on_socket;
use crate::trio::{Trio, eventually};

#[derive(Default, Serialize, Deserialize)]
struct Old {
    charged: u64,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type")]
enum OldCommand {
    Order { price: u64 },
}

impl App for Old {
    type Command = OldCommand;
    type Reply = u64;

    fn apply(&mut self, OldCommand::Order { price }: OldCommand, _: Committed) -> u64 {
        self.charged += price;
        self.charged
    }
}

// The mistakes of the new version.
const NONE: u8 = 0;
const COUNTS_EARLY: u8 = 1;
const FIELD_WITHOUT_LEVEL: u8 = 2;
const SAME_LEVEL: u8 = 3;
const CHARGES_MORE: u8 = 4;

#[derive(Default, Serialize, Deserialize)]
struct New<const MISTAKE: u8> {
    #[serde(default)]
    orders: u64,
    charged: u64,
}

/// The default of the new field is not zero, and zero has a meaning.
#[derive(Serialize, Deserialize)]
#[serde(tag = "type")]
enum NewCommand {
    Order {
        price: u64,
        #[serde(default = "all")]
        percent: u64,
    },
}

const fn all() -> u64 {
    100
}

const fn order(percent: u64) -> NewCommand {
    NewCommand::Order { price: 100, percent }
}

impl<const MISTAKE: u8> App for New<MISTAKE> {
    type Command = NewCommand;
    type Reply = u64;

    fn apply(&mut self, NewCommand::Order { price, percent }: NewCommand, entry: Committed) -> u64 {
        self.orders += u64::from(entry.level >= 1 || MISTAKE == COUNTS_EARLY);
        self.charged += price * percent / 100 + u64::from(MISTAKE == CHARGES_MORE);
        self.charged
    }

    fn feature_levels(&self) -> FeatureLevels {
        FeatureLevels::up_to((MISTAKE != SAME_LEVEL).into())
    }

    fn level_of(NewCommand::Order { percent, .. }: &NewCommand) -> u32 {
        (*percent != 100 && MISTAKE != FIELD_WITHOUT_LEVEL).into()
    }
}

/// The encoded verdict.
const UNVETTED: &str = "\0";

type Careless = New<FIELD_WITHOUT_LEVEL>;

async fn upgrade(old: &mut Trio<Typed<Old>>, id: u64) -> Node<Typed<Careless>> {
    old.stop(n(id)).await;
    start_on_socket(old.socket(n(id)), old.config(n(id)), Typed::default()).unwrap()
}

async fn old_cluster() -> Trio<Typed<Old>> {
    let old = Trio::start(|_| Typed::default());
    for id in 1..=3 {
        old.handle(n(id)).call(OldCommand::Order { price: 0 }, TIMEOUT).await.unwrap();
    }
    old
}

#[tokio::test]
async fn a_command_that_sets_a_new_field_waits_for_the_level() {
    let mut old = old_cluster().await;
    let first = upgrade(&mut old, 1).await;
    assert_eq!(first.handle().call(order(100), TIMEOUT).await, Ok(100));

    for percent in [70, 0] {
        let call = async || first.handle().call(order(percent), Duration::from_millis(300)).await.unwrap_err();
        eventually(async || call().await == CallError::BelowLevel { needed: 1, current: 0 }).await;
    }
    assert_eq!(old.handle(n(2)).read(TIMEOUT, |typed| typed.app().charged).await, Ok(100));

    let _others = [upgrade(&mut old, 2).await, upgrade(&mut old, 3).await];
    assert_eq!(first.handle().call(order(70), TIMEOUT).await, Ok(170));
}

#[tokio::test]
async fn an_old_node_that_was_away_is_repaired_after_such_a_command() {
    let mut old = old_cluster().await;
    let new = [upgrade(&mut old, 1).await, upgrade(&mut old, 2).await];
    old.stop(n(3)).await;
    assert_eq!(new[0].handle().call(order(100), TIMEOUT).await, Ok(100));
    assert_eq!(new[0].handle().call(order(70), TIMEOUT).await, Ok(170));

    old.restart(n(3), Typed::default());
    eventually(async || old.handle(n(3)).read(TIMEOUT, |typed| typed.app().charged).await.is_ok()).await;

    // Even if its snapshot has the wrong sum, the majority's wins.
    old.handle(n(3)).backup(old.path(n(3), "backup"), TIMEOUT).await.unwrap();
    let last = upgrade(&mut old, 3).await;
    eventually(async || last.handle().read(TIMEOUT, |typed| typed.app().charged).await == Ok(170)).await;
}

#[test]
fn a_command_goes_ahead_unvetted_only_if_the_upgraded_nodes_are_a_majority() {
    let mut cluster = AppCluster::new(3, Careless::default);
    cluster.rig.ids().into_iter().for_each(|id| cluster.rig.crash(id));

    // It has not met the others, which may be of any version.
    cluster.rig.start(n(1));
    let question = cluster.submit(n(1), Request::Vet("any".into()));
    cluster.rig.run_for(Duration::from_secs(5));
    assert_eq!(cluster.answer(question), None);

    cluster.rig.start(n(2));
    cluster.rig.run_for(Duration::from_secs(1));
    assert_eq!(cluster.answer(question), Some(&Answer::Applied(UNVETTED.into())));
}

#[test]
fn only_one_command_waits_for_an_old_node_that_is_frozen() {
    let mut cluster = AppCluster::new(3, Careless::default);
    cluster.rig.crash(n(1));
    cluster.rig.unannounced.insert((n(3), n(1)));
    cluster.rig.start(n(1));
    cluster.rig.settle();

    let is_answered_at_once = |cluster: &mut AppCluster<_>| {
        let question = cluster.submit(n(1), Request::Vet("any".into()));
        let is_answered = cluster.answer(question).is_some();
        cluster.rig.run_for(Duration::from_secs(3));
        is_answered
    };

    cluster.rig.paused.insert(n(3));
    assert!(!is_answered_at_once(&mut cluster));
    assert!(is_answered_at_once(&mut cluster));

    cluster.rig.paused.clear();
    cluster.rig.run_for(Duration::from_secs(1));
    assert!(!is_answered_at_once(&mut cluster));
}

#[test]
fn the_level_rises_only_if_the_upgraded_states_agree() {
    let mut old = AppCluster::new(3, Old::default);
    for id in old.rig.ids() {
        assert!(old.take_snapshot(id));
        old.apply(id, &OldCommand::Order { price: 1 });
    }

    let mut careless = old.restart_as(New::<COUNTS_EARLY>::default).unwrap();
    for id in careless.rig.ids() {
        assert_eq!(careless.ask(id, Request::Read), Answer::Failed(Failure::NoLeader));
        assert_eq!(careless.rig.replica(id).trouble(), Some(Trouble::StatesDiffer));
        assert_eq!(careless.ask(id, Request::ReadForCopy), Answer::ReadReady);
    }

    let mut rolled_back = careless.restart_as(Old::default).unwrap();
    let mut careful = rolled_back.restart_as(New::<NONE>::default).unwrap();
    assert_eq!(careful.ask(n(1), Request::Read), Answer::ReadReady);
    assert_eq!((careful.rig.replica(n(1)).feature_level(), careful.app(n(1)).charged), (1, 3));
}

#[test]
fn states_without_a_majority_serve_no_reads_until_nodes_are_rebuilt() {
    // The first three starts differ, as after an upgrade without a new level.
    let starts = std::cell::Cell::new(3_u64);
    let mut cluster = AppCluster::new(3, move || Old { charged: starts.replace(starts.get().saturating_sub(1)) });
    let leader = cluster.rig.agreed_leader().unwrap();
    cluster.rig.run_for(Duration::from_secs(3));
    assert!(cluster.logged(leader).contains("ALARM"));
    for id in cluster.rig.ids() {
        assert!(cluster.logged(id).contains("differs from another's in the field `charged`"), "{}", cluster.logged(id));
        assert_eq!(cluster.ask(id, Request::Read), Answer::Failed(Failure::NoLeader));
    }

    for id in cluster.rig.ids().into_iter().filter(|id| *id != leader) {
        cluster.rig.crash(id);
        cluster.rig.wipe(id);
        cluster.rig.start(id);
        cluster.rig.run_for(Duration::from_secs(30));
    }

    for id in cluster.rig.ids() {
        assert_eq!(cluster.ask(id, Request::Read), Answer::ReadReady);
        assert_eq!(cluster.app(id).charged, cluster.app(leader).charged);
    }
}

#[test]
fn the_first_command_of_a_new_cluster_has_the_level_of_its_founders() {
    for nodes in [1, 3] {
        let mut cluster = AppCluster::stopped(nodes, New::<NONE>::default);
        cluster.rig.config.state_check_interval = TIMEOUT;
        cluster.rig.start_all();

        // As early as can be: the leader has not committed in its term yet.
        let leader = loop {
            if let Some(leader) = cluster.rig.awake().find_map(|id| cluster.rig.replica(id).leader()) {
                break leader;
            }
            if !cluster.rig.step() {
                cluster.rig.pass_time_to(cluster.rig.now.after(TIMEOUT));
            }
        };
        cluster.apply(leader, &order(100));
        assert_eq!(cluster.app(leader).orders, 1);
    }
}

#[test]
fn the_rehearsal_finds_each_mistake() {
    fn rehearse<const MISTAKE: u8>() -> Result<(), String> {
        let old_command = |random| OldCommand::Order { price: random % 100 };
        let result =
            check_upgrade(0..3, Old::default, New::<MISTAKE>::default, old_command, |random| order(random % 3 * 50));

        result
            .inspect_err(|violation| assert_eq!(violation.kind, ViolationKind::Upgrade))
            .map_err(|error| error.to_string())
    }

    assert_eq!(rehearse::<NONE>(), Ok(()));
    for (result, words) in [
        (rehearse::<COUNTS_EARLY>(), "two nodes of the new version differ in the field `orders`"),
        (rehearse::<FIELD_WITHOUT_LEVEL>(), "needs the field `percent`"),
        (rehearse::<SAME_LEVEL>(), "Return a higher level"),
        (rehearse::<CHARGES_MORE>(), "Keep the old behavior"),
    ] {
        assert!(result.as_ref().is_err_and(|error| error.contains(words)), "{words}: {result:?}");
    }
}
