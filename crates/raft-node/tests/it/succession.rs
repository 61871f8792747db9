//! Leadership goes to a member that can answer, and a node that waits says for what.

use std::time::Duration;

use raft_core::NodeId;
use raft_node::Durable;
use raft_node::cluster::Trouble;
use raft_replica::server::event::Event;
use raft_storage::Disk;

use crate::ledger::Ledger;
use crate::slow_machines::{SECOND, SlowCluster, durable};

type Cluster = SlowCluster<Durable<Ledger>>;

const FOREVER: Duration = Duration::from_secs(3_600);

fn elections(cluster: &Cluster) -> u64 {
    cluster.rig.awake().map(|id| cluster.rig.replica(id).counters().elections_won).sum()
}

/// Runs a test twice, with the followers in either order.
fn with_each_follower(test: impl Fn(Cluster, [NodeId; 3])) {
    for place in [1, 2] {
        let cluster = durable();
        let mut nodes = cluster.nodes();
        nodes.swap(1, place);
        test(cluster, nodes);
    }
}

#[test]
fn a_leader_whose_machine_hangs_is_replaced_by_one_that_works() {
    with_each_follower(|mut cluster, [leader, sound, hanging]| {
        cluster.set_command_time(&[leader, hanging], FOREVER);
        cluster.offer(leader, 100, 6);

        assert_eq!((cluster.nodes()[0], elections(&cluster)), (sound, 2));
        assert!(cluster.logged(leader).contains("state machine is 4 s behind"), "{}", cluster.logged(leader));
        assert!(cluster.serves(leader, 5), "the commands in its log do not hold up those that it forwards");
        assert!(matches!(cluster.rig.replica(leader).trouble(), Some(Trouble::NotApplying(_))));
    });
}

#[test]
fn a_leader_stays_if_the_others_are_about_as_slow() {
    let mut cluster = durable();
    let [leader, followers @ ..] = cluster.nodes();
    cluster.set_command_time(&[leader], 20 * SECOND);
    cluster.set_command_time(&followers, 14 * SECOND);

    cluster.offer(leader, 1, 1);
    cluster.run_for(30 * SECOND);
    assert_eq!(elections(&cluster), 1);
}

#[test]
fn a_shutdown_and_a_stalled_disk_pass_over_a_follower_that_is_behind() {
    for is_shutdown in [true, false] {
        with_each_follower(|mut cluster, [leader, sound, slow]| {
            cluster.set_command_time(&[slow], FOREVER);
            cluster.offer(leader, 5, 2);

            if is_shutdown {
                cluster.rig.handle(leader, Event::Stop);
            } else {
                cluster.rig.stalled.insert(leader);
            }

            cluster.offer(sound, 1, 8);
            assert_eq!((cluster.rig.replica(sound).leader(), elections(&cluster)), (Some(sound), 2));
        });
    }
}

#[test]
fn nodes_without_state_wait_for_the_one_that_has_it_and_say_so() {
    with_each_follower(|mut cluster, [first, intact, second]| {
        cluster.offer(first, 50, 2);
        cluster.rig.crash(intact);
        for id in [first, second] {
            cluster.rig.crash(id);
            cluster.rig.server(id).host = cluster.rig.new_host(id);
            cluster.rig.start(id);
        }

        cluster.run_for(20 * SECOND);
        assert_eq!(elections(&cluster), 1);
        assert!(cluster.logged(first).contains("start a member whose state is intact"));

        cluster.rig.start(intact);
        cluster.run_for(5 * SECOND);
        assert_eq!(cluster.nodes().map(|id| cluster.rig.replica(id).trouble()), [None; 3]);
        assert!(cluster.serves(first, 5));
    });
}

#[test]
fn machines_are_used_again_when_their_logs_are_repaired() {
    let mut cluster = durable();
    let nodes = cluster.nodes();
    let commands = [1, 2, 3, 4].map(|byte| vec![byte; 64]);
    for command in &commands {
        cluster.command = command.clone().into();
        cluster.offer(nodes[0], 1, 1);
    }

    for (id, command) in nodes.into_iter().zip(&commands) {
        cluster.rig.crash_keeping(id, |versions| versions);
        let disk = &cluster.rig.server(id).disk;
        let find = |name: String| Some((disk.contents(&name)?.windows(64).position(|bytes| bytes == command)?, name));
        let (at, name) = disk.list().unwrap().into_iter().find_map(find).unwrap();
        disk.flip_bits(&name, at, 1);
    }

    cluster.rig.start(nodes[0]);
    cluster.run_for(10 * SECOND);
    assert!(cluster.logged(nodes[0]).contains("start the stopped members"));

    cluster.rig.start(nodes[1]);
    cluster.rig.start(nodes[2]);
    cluster.run_for(20 * SECOND);
    assert!(cluster.serves(nodes[0], 5));
    assert_eq!(nodes.map(|id| cluster.rig.replica(id).counters().quarantines), [0; 3]);
}
