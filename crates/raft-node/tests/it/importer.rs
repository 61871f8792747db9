//! What a small service needs: expiry, local reads, and changes of its members.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_node::cluster::{ChangeRefusal, MemberRequest, Trouble};
use raft_node::machines::ClusterTime;
use raft_node::{App, Committed, Failure, Node, NodeConfig, Typed};
use serde::{Deserialize, Serialize};

use crate::cluster::n;
use crate::trio::{Numbers, Trio};

/// Long enough that only a hanging test reaches it.
const TIMEOUT: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(10);

#[derive(Default, Serialize, Deserialize)]
struct Locks {
    deadlines: BTreeMap<u8, ClusterTime>,
    needless_commands: u32,
}

#[derive(Serialize, Deserialize)]
enum Command {
    Take(u8, Duration),
    Expire,
}

impl App for Locks {
    type Command = Command;
    type Reply = ();

    fn apply(&mut self, command: Command, entry: Committed) {
        match command {
            Command::Take(lock, ttl) => _ = self.deadlines.insert(lock, entry.stamp + ttl),
            Command::Expire => {
                let expired = self.deadlines.extract_if(.., |_, deadline| *deadline <= entry.stamp).count();
                self.needless_commands += u32::from(expired == 0);
            }
        }
    }
}

#[tokio::test]
async fn timers_fire_when_they_are_due_also_under_the_next_leader() {
    let mut trio = Trio::start(|_| Typed::<Locks>::default());
    for node in trio.nodes.values() {
        tokio::spawn(node.handle().run_timers(|locks| Some((*locks.deadlines.values().min()?, Command::Expire))));
    }

    for _ in 0..2 {
        let leader = trio.nodes.values().next().unwrap().handle().wait_for_leader().await.unwrap();
        let follower = trio.nodes.iter().find(|(id, _)| **id != leader).unwrap().1.handle();
        follower.call(Command::Take(1, Duration::MAX), TIMEOUT).await.unwrap();
        follower.call(Command::Take(2, Duration::from_millis(300)), TIMEOUT).await.unwrap();

        let locks = || follower.read(TIMEOUT, |machine| Vec::from_iter(machine.app().deadlines.keys().copied()));
        let expired = async {
            while locks().await.unwrap() != [1] {
                tokio::time::sleep(POLL).await;
            }
        };
        tokio::time::timeout(TIMEOUT, expired).await.unwrap();

        assert_eq!(follower.read(TIMEOUT, |machine| machine.app().needless_commands).await, Ok(0));
        trio.nodes.remove(&leader).unwrap().shutdown().await.unwrap();
    }
}

#[tokio::test]
async fn a_local_read_needs_no_majority() {
    let mut trio = Trio::start(|_| Typed::<Numbers>::default());
    let handle = trio.nodes[&n(1)].handle();
    handle.call(7, TIMEOUT).await.unwrap();
    handle.read(TIMEOUT, |_| ()).await.unwrap();

    for id in [2, 3] {
        trio.nodes.remove(&n(id)).unwrap().shutdown().await.unwrap();
    }

    assert_eq!(handle.read_local(TIMEOUT, |machine| machine.app().0.clone()).await, Ok(vec![7]));
}

#[tokio::test]
async fn a_joining_node_names_the_leader_and_says_when_it_was_removed() {
    let directory = tempfile::tempdir().unwrap();
    let first = Node::start(NodeConfig::alone(directory.path().join("1")), Typed::<Numbers>::default()).unwrap();
    first.handle().call(7, TIMEOUT).await.unwrap();

    let config = NodeConfig::joining(n(2), "127.0.0.1:0", &[first.address()], directory.path().join("2"));
    let second = Node::start(config, Typed::<Numbers>::default()).unwrap();
    let add = MemberRequest::Add { id: n(2), address: second.address().to_string(), becomes_voter: false };
    first.handle().change_membership(add, TIMEOUT).await.unwrap();
    assert_eq!(second.handle().read(TIMEOUT, |machine| machine.app().0.clone()).await, Ok(vec![7]));

    let remove = MemberRequest::Remove { id: n(2) };
    let failure = second.handle().change_membership(remove.clone(), TIMEOUT).await.unwrap_err();
    assert_eq!(failure, Failure::ChangeRefused(ChangeRefusal::NotLeader { leader: Some(n(1)) }));
    assert_eq!(failure.to_string(), "n1 is the leader; send the change there");

    first.handle().change_membership(remove, TIMEOUT).await.unwrap();
    let learned = async {
        while second.handle().metrics().await.unwrap().trouble != Some(Trouble::Removed) {
            tokio::time::sleep(POLL).await;
        }
    };
    tokio::time::timeout(TIMEOUT, learned).await.unwrap();

    assert_eq!(second.handle().read(TIMEOUT, |_| ()).await, Err(Failure::Removed));
    let failure = second.handle().call(8, TIMEOUT).await.unwrap_err();
    assert!(failure.to_string().contains("was removed") && !failure.maybe_applied(), "{failure}");
    assert_eq!(second.handle().wait_for_leader().await, None);
}
