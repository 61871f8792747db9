//! Typed commands are applied exactly once, and their versions wait for the cluster (ADR 0065).

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use raft_core::{ClusterTime, LogIndex};
use raft_node::{App, CallError, Committed, FeatureLevels, Node, NodeError, RequestId, StateMachine, Typed};
use serde::{Deserialize, Serialize};
use tempfile::TempDir;
use tokio::task::JoinSet;

use crate::cluster::n;
use crate::node::{TIMEOUT, single_node_config};
use crate::trio::start_on_socket;
use crate::trio::{Numbers, Trio, eventually, freeze};

fn numbers() -> Typed<Numbers> {
    Typed::new(Numbers::default())
}

/// The frozen leader finds the forwarded commands when it continues, and the next leader gets them too.
#[tokio::test]
async fn calls_are_applied_once_although_leaders_fail_under_them() {
    const CALLERS: u64 = 20;
    let trio = Trio::start(|_| numbers());
    let (stop, is_stopped) = tokio::sync::watch::channel(false);
    let mut callers = JoinSet::new();
    for caller in 0..CALLERS {
        let (handle, is_stopped) = (trio.handle(n(caller % 3 + 1)), is_stopped.clone());
        callers.spawn(async move {
            let mut replies = Vec::new();
            for number in (caller..).step_by(CALLERS as usize).take_while(|_| !*is_stopped.borrow()) {
                replies.push((handle.call(number, TIMEOUT).await.unwrap(), number));
            }
            replies
        });
    }
    for _ in 0..3 {
        let (leader, follower) = trio.roles().await;
        let length = async || trio.handle(follower).read(TIMEOUT, |typed| typed.app().0.len()).await.unwrap();
        let before = length().await;
        eventually(async || length().await > before + 100).await;
        let _frozen = freeze(trio.handle(leader)).await;
        let is_replaced = |known: &Option<raft_node::Leadership>| known.is_some_and(|known| known.leader != leader);
        trio.handle(follower).leadership().wait_for(is_replaced).await.unwrap();
    }
    stop.send_replace(true);

    let mut replies = callers.join_all().await.concat();
    replies.sort_unstable();
    let applied = trio.handle(n(1)).read(TIMEOUT, |typed| typed.app().0.clone()).await.unwrap();
    assert_eq!(replies, (1..).zip(applied).collect::<Vec<_>>());
}

#[tokio::test]
async fn a_request_id_is_applied_once_on_any_node_and_after_snapshots_and_restarts() {
    let mut trio = Trio::start(|_| numbers());
    let id = trio.handle(n(1)).request_id(TIMEOUT).await.unwrap();
    assert_eq!(trio.handle(n(2)).call_as(id, 7, TIMEOUT).await, Ok(1));
    let (handle, first) = (trio.handle(n(3)), trio.handle(n(2)).status().await.unwrap().commit_index.0 + 2);
    while handle.status().await.unwrap().snapshot.is_none_or(|snapshot| snapshot.index.0 < first) {
        handle.call(0, TIMEOUT).await.unwrap();
    }
    trio.stop_all().await;
    (1..=3).for_each(|id| trio.restart(n(id), numbers()));

    let handle = trio.handle(n(3));
    assert_eq!(handle.call_as(id.to_string().parse().unwrap(), 7, TIMEOUT).await, Ok(1));
    assert_eq!(handle.call_as("1-1".parse().unwrap(), 7, TIMEOUT).await, Err(CallError::Expired));
    assert_eq!(handle.read(TIMEOUT, |typed| typed.app().0.iter().sum::<u64>()).await, Ok(7));
    assert!(["", "1", "1-", "a-b", "1-2-3"].iter().all(|text| text.parse::<RequestId>().is_err()));
}

/// Replies with so many bytes.
#[derive(Default, Serialize, Deserialize)]
struct Echo(u64);

#[derive(Serialize, Deserialize)]
struct Wanted {
    /// A mistake: without a default, 0 cannot be decoded.
    #[serde(skip_serializing_if = "is_zero")]
    bytes: usize,
}

const fn is_zero(bytes: &usize) -> bool {
    *bytes == 0
}

impl App for Echo {
    type Command = Wanted;
    type Reply = String;

    fn apply(&mut self, wanted: Wanted, _: Committed) -> String {
        self.0 += 1;
        "x".repeat(wanted.bytes)
    }
}

#[tokio::test]
async fn mistakes_of_a_caller_stop_no_node() {
    let directory = TempDir::new().unwrap();
    let node = Node::start(single_node_config(&directory), Typed::new(Echo(0))).unwrap();
    let handle = node.handle();
    let undecodable = handle.call(Wanted { bytes: 0 }, TIMEOUT).await.unwrap_err();
    assert!(undecodable.to_string().contains("missing field `bytes`") && !undecodable.maybe_applied(), "{undecodable}");
    let too_large = handle.call(Wanted { bytes: 5 << 20 }, TIMEOUT).await.unwrap_err();
    assert!(too_large.to_string().contains("read large results") && too_large.maybe_applied(), "{too_large}");
    for raw in [&b""[..], b"set a 1", &[0xf7, 1, 9]] {
        handle.propose(Bytes::from_static(raw), TIMEOUT).await.unwrap();
    }
    assert_eq!(handle.read(TIMEOUT, |typed| typed.app().0).await, Ok(1));
}

#[tokio::test]
async fn a_node_whose_session_was_dropped_opens_another() {
    let directory = TempDir::new().unwrap();
    let node = Node::start(single_node_config(&directory), Typed::new(Echo(0))).unwrap();
    let handle = node.handle();
    handle.call(Wanted { bytes: 1 }, TIMEOUT).await.unwrap();
    for _ in 0..6 {
        let id = handle.request_id(TIMEOUT).await.unwrap();
        handle.call_as(id, Wanted { bytes: 3 << 20 }, TIMEOUT).await.unwrap();
    }
    let before = handle.status().await.unwrap().counters.commands_proposed;
    assert_eq!(handle.call(Wanted { bytes: 1 }, TIMEOUT).await.unwrap(), "x");

    // The refused copy, the new session, and the copy in that.
    assert_eq!(handle.status().await.unwrap().counters.commands_proposed - before, 3);
    assert_eq!(handle.read(TIMEOUT, |typed| typed.app().0).await, Ok(8));
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Shapes {
    by_pair: BTreeMap<(u8, String), u128>,
    #[serde(flatten)]
    rest: BTreeMap<String, Untagged>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    address: Option<std::net::IpAddr>,
    bytes: Bytes,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged {
    Number(f64),
    Text(String),
}

impl App for Shapes {
    type Command = Self;
    type Reply = ();

    fn apply(&mut self, next: Self, _: Committed) {
        *self = next;
    }
}

#[test]
fn the_usual_shapes_of_serde_survive_a_command_and_a_snapshot() {
    let shapes = Shapes {
        by_pair: [((1, "é".repeat(10_000)), u128::MAX)].into(),
        rest: [("a".to_owned(), Untagged::Number(0.1)), ("b".to_owned(), Untagged::Text("c".to_owned()))].into(),
        address: None,
        bytes: vec![0xff; 70_000].into(),
    };
    let mut typed = Typed::new(Shapes::default());
    typed.apply(LogIndex(1), ClusterTime(0), &Typed::<Shapes>::encode(&shapes).unwrap());
    let mut snapshot = typed.begin_snapshot();
    let restored =
        Typed::<Shapes>::restore(&mut std::iter::from_fn(|| typed.snapshot_chunk(&mut snapshot, 1_000))).unwrap();
    assert_eq!((restored.app(), restored.state_hash()), (&shapes, typed.state_hash()));
}

#[derive(Default, Serialize, Deserialize)]
struct First {
    sum: u64,
}

#[derive(Serialize, Deserialize)]
enum FirstCommand {
    Add(u64),
}

impl App for First {
    type Command = FirstCommand;
    type Reply = u64;

    fn apply(&mut self, FirstCommand::Add(number): FirstCommand, _: Committed) -> u64 {
        self.sum += number;
        self.sum
    }
}

/// The next version has a new field, and a new variant before the old one.
#[derive(Default, Serialize, Deserialize)]
struct Second<const LEVEL: u32> {
    #[serde(default)]
    doublings: u64,
    sum: u64,
}

#[derive(Serialize, Deserialize)]
enum SecondCommand {
    Double,
    Add(u64),
}

impl<const LEVEL: u32> App for Second<LEVEL> {
    type Command = SecondCommand;
    type Reply = u64;

    fn apply(&mut self, command: SecondCommand, _: Committed) -> u64 {
        self.doublings += u64::from(matches!(command, SecondCommand::Double));
        self.sum += if let SecondCommand::Add(number) = command { number } else { self.sum };
        self.sum
    }

    fn feature_levels(&self) -> FeatureLevels {
        FeatureLevels::up_to(LEVEL)
    }

    fn level_of(command: &SecondCommand) -> u32 {
        if let SecondCommand::Double = command { LEVEL } else { 0 }
    }
}

/// Stops a node, and starts it as `A`.
async fn upgrade<A: App + Default>(old: &mut Trio<Typed<First>>, id: u64) -> Node<Typed<A>> {
    old.stop(n(id)).await;
    start_on_socket(old.socket(n(id)), old.config(n(id)), Typed::new(A::default())).unwrap()
}

#[tokio::test]
async fn a_new_command_waits_until_all_nodes_are_upgraded() {
    let mut old = Trio::start(|_| Typed::new(First::default()));
    for _ in 0..100 {
        old.handle(n(1)).call(FirstCommand::Add(1), TIMEOUT).await.unwrap();
    }
    let upgraded = upgrade::<Second<1>>(&mut old, 1).await;
    let handle = upgraded.handle();
    assert_eq!(handle.call(SecondCommand::Add(1), TIMEOUT).await, Ok(101));
    let is_refused = async || {
        let error = handle.call(SecondCommand::Double, Duration::from_millis(300)).await.unwrap_err();
        error == CallError::BelowLevel { needed: 1, current: 0 }
    };
    eventually(is_refused).await;
    let compared = async || old.handle(n(2)).status().await.unwrap().counters.states_compared;
    let before = compared().await;
    eventually(async || compared().await > before + 2).await;
    assert_eq!(handle.status().await.unwrap().counters.quarantines, 0, "its new field is no divergence");

    let _others = [upgrade::<Second<1>>(&mut old, 2).await, upgrade(&mut old, 3).await];
    assert_eq!(handle.call(SecondCommand::Double, TIMEOUT).await, Ok(202));
}

#[tokio::test]
async fn a_new_cluster_does_not_wait_for_its_regular_comparison_to_take_a_new_command() {
    let directory = TempDir::new().unwrap();
    let mut config = single_node_config(&directory);
    config.state_check_interval = 10 * TIMEOUT;
    let node = Node::start(config, Typed::new(Second::<1> { doublings: 0, sum: 4 })).unwrap();
    assert_eq!(node.handle().call(SecondCommand::Double, TIMEOUT).await, Ok(8));
}

#[tokio::test]
async fn a_node_that_cannot_decode_a_command_stops_and_skips_nothing() {
    let directory = TempDir::new().unwrap();
    let without_level = || Node::start(single_node_config(&directory), Typed::new(Second::<0>::default())).unwrap();
    let node = without_level();
    node.handle().call(SecondCommand::Add(3), TIMEOUT).await.unwrap();
    node.handle().call(SecondCommand::Double, TIMEOUT).await.unwrap();
    node.shutdown().await.unwrap();

    let mut rolled_back = Node::start(single_node_config(&directory), Typed::new(First::default())).unwrap();
    let error = rolled_back.ended().await.unwrap_err();
    assert!(
        matches!(error, NodeError::Machine(_)) && error.to_string().contains("unknown variant `Double`"),
        "{error}"
    );
    assert_eq!(without_level().handle().read(TIMEOUT, |typed| typed.app().sum).await, Ok(6));
}

/// Logs and snapshots hold these bytes for good.
#[test]
fn commands_replies_and_snapshots_keep_their_format() {
    let mut typed = Typed::new(First::default());
    let mut apply =
        |index, command: &[u8]| Bytes::from(typed.apply(LogIndex(index), ClusterTime(9), &command.to_vec().into()));
    assert_eq!(apply(2, b"\xf7\x01\x00"), &b"\xf7\x01\x02\x02\x09"[..], "opens session 2-9");
    let in_session = b"\xf7\x01\x01\x00\x01\x02\x09\x01\x01\x81\xa3Add\x05";
    assert_eq!([apply(3, in_session), apply(4, in_session)], [&b"\xf7\x01\x00\x05"[..]; 2]);
    assert_eq!(Typed::<First>::encode(&FirstCommand::Add(5)).unwrap(), &b"\xf7\x01\x01\x00\x00\x81\xa3Add\x05"[..]);

    let mut snapshot = typed.begin_snapshot();
    let stored = b"\xf7\x01\x01\x04\x01\x02\x09\x00\x01\x01\x01\x04\xf7\x01\x00\x05\x81\xa3sum\x05";
    assert_eq!(typed.snapshot_chunk(&mut snapshot, 1_000).unwrap(), &stored[..]);
    // Nodes with different versions of this crate compare their hashes.
    assert_eq!(typed.state_hash(), Some(12_863_423_149_078_116_978));
}
