//! What `WAIT`, `INFO`, `ROLE` and `SENTINEL` say about the replicas is true.

use raftd_tests::Cluster;
use raftd_tests::patience::until;
use raftd_tests::redis::Redis;

use super::{STEADY, roles};

#[test]
fn a_follower_that_is_dead_is_not_counted_and_is_waited_for() {
    let mut cluster = Cluster::start_with(3, &STEADY);
    let (leader, follower) = roles(&cluster);
    let victim = follower % 3 + 1;
    let mut direct = Redis::ready(&cluster.address(leader));
    let mut relayed = Redis::ready(&cluster.address(follower));
    for redis in [&mut direct, &mut relayed] {
        assert_eq!(["INCR a", "WAIT 2 0", "WAITAOF 1 2 0"].map(|request| redis.ask(request))[1..], ["2", "1 2"]);
    }
    direct.wait_for_info("connected_slaves:2");

    cluster.node(victim).kill();
    for redis in [&mut direct, &mut relayed] {
        redis.ask("INCR a");
        assert_eq!(["WAIT 1 0", "WAIT 2 50", "WAITAOF 1 2 50"].map(|request| redis.ask(request)), ["1", "1", "1 1"]);
        assert_eq!(redis.eval("return redis.call('WAIT', 2, 0)"), "1");
    }
    direct.wait_for_info("connected_slaves:1");
    assert!(direct.ask("ROLE").contains(&cluster.address(follower).replace(':', " ")));
    assert_eq!(direct.ask("SENTINEL replicas mymaster").matches("s_down").count(), 1);

    relayed.send(&["WAIT", "2", "0"]).unwrap();
    direct.wait_for_info("blocked_clients:1");
    cluster.node(victim).start();
    assert_eq!(relayed.receive().unwrap(), "2");
}

#[test]
fn a_single_node_has_no_replica_and_a_learner_counts_only_with_the_write() {
    let mut cluster = Cluster::start(1);
    let mut redis = Redis::ready(&cluster.address(1));
    let replies = ["SET a 1", "WAIT 0 0", "WAIT 1 50", "WAITAOF 1 0 0"].map(|request| redis.ask(request));
    assert_eq!(replies, ["OK", "0", "0", "1 0"]);

    cluster.add_joining_node(2).start();
    let add = ["member", "add", &cluster.member(2)];
    until(|| cluster.ctl_of(1).run(&add).code, |code| *code == 0);
    assert_eq!(redis.ask("WAIT 1 0"), "1");

    cluster.node(2).kill();
    assert_eq!(["SET a 2", "WAIT 1 50"].map(|request| redis.ask(request)), ["OK", "0"]);
}
