//! The sentinel of each node, and `SENTINEL` on the ports for data. `tests/clients/redis/sentinel.sh` runs real libraries against them.

use raftd_tests::patience::until;
use raftd_tests::{Cluster, Redis};

use super::{STEADY, roles};
use crate::security::users::password_file;

/// Node N has the addresses of the unused IDs that are so much higher.
const SHARED: u64 = 0;
const DEDICATED: u64 = 3;
const SENTINEL: u64 = 6;

fn start_node(cluster: &mut Cluster, id: u64, flags: &[&str]) {
    let [dedicated, sentinel] = [DEDICATED, SENTINEL].map(|port| cluster.address(id + port));
    cluster.set_flags(&[&STEADY[..], &["--redis-listen", &dedicated, "--sentinel-listen", &sentinel], flags].concat());
    cluster.node(id).start();
}

fn start(flags: &[&str]) -> Cluster {
    let mut cluster = Cluster::new(3, &[]);
    (1..=3).for_each(|id| start_node(&mut cluster, id, flags));
    cluster
}

fn master_at(address: &str) -> String {
    Redis::ready(address).ask("SENTINEL get-master-addr-by-name mymaster").replace(' ', ":")
}

fn others_at(address: &str) -> Vec<String> {
    listed_at(address, "sentinels")
}

fn listed_at(address: &str, kind: &str) -> Vec<String> {
    let reply = Redis::ready(address).ask(&format!("SENTINEL {kind} mymaster"));
    let words = Vec::from_iter(reply.split(' '));
    words.windows(4).filter(|words| words[0] == "ip").map(|words| format!("{}:{}", words[1], words[3])).collect()
}

#[test]
fn each_port_names_the_leader_and_the_other_nodes_at_ports_of_its_kind() {
    for (protocols, ports) in [("redis", &[SHARED, DEDICATED, SENTINEL][..]), ("etcd", &[DEDICATED, SENTINEL])] {
        let cluster = start(&["--protocols", protocols]);
        let leader = cluster.leader();
        for (id, port) in (1..=3).flat_map(|id| ports.iter().map(move |port| (id, *port))) {
            let asked = cluster.address(id + port);
            let master = cluster.address(leader + port.min(DEDICATED));
            let others =
                Vec::from_iter((1..=3).filter(|other| *other != id).map(|other| cluster.address(other + port)));
            until(|| (master_at(&asked), others_at(&asked)), |named| named.0 == master && named.1 == others);
        }
        assert_eq!(Redis::ready(&cluster.address(1 + DEDICATED)).ask("WAIT 2 0"), "2");
    }
}

#[test]
fn a_subscriber_is_told_when_the_leader_hangs_and_stays_without_a_majority() {
    let mut cluster = start(&[]);
    let (old, follower) = roles(&cluster);
    let address = cluster.address(follower + SENTINEL);
    let old_master = cluster.address(old + DEDICATED);
    until(|| master_at(&address), |master| *master == old_master);
    assert_eq!(Redis::ready(&old_master).ask("INCR key"), "1");
    let mut subscriber = Redis::ready(&address);
    assert_eq!(subscriber.ask("SUBSCRIBE +switch-master"), "subscribe +switch-master 1");

    cluster.node(old).pause();
    let message = subscriber.receive().unwrap();
    let new_master = master_at(&address);
    assert_eq!(message, format!("message +switch-master mymaster {old_master} {new_master}").replace(':', " "));
    assert_eq!(Redis::ready(&new_master).ask("INCR key"), "2");
    let ask = |request| Redis::ready(&address).ask(request);
    until(|| ask("SENTINEL ckquorum mymaster"), |reply| reply.starts_with("OK 2 usable"));

    cluster.node(follower % 3 + 1).kill();
    until(|| ask("SENTINEL master mymaster"), |master| master.contains("flags s_down,master"));
    until(|| ask("SENTINEL ckquorum mymaster"), |reply| reply.starts_with("NOQUORUM 1 usable"));
    assert_eq!(subscriber.ask("PING"), "pong ");
}

#[test]
fn a_sentinel_needs_neither_a_login_nor_a_leader_and_has_no_data() {
    let mut cluster = Cluster::new(3, &[]);
    let password = password_file(&cluster, "default");
    start_node(&mut cluster, 1, &["--redis-password-file", &password]);
    let mut sentinel = Redis::connect(&cluster.address(1 + SENTINEL)).unwrap();
    for (request, wanted) in [
        ("HELLO 3", "mode sentinel modules"),
        ("CLIENT SETINFO lib-name app", "OK"),
        ("AUTH anything", "OK"),
        ("ROLE", "sentinel mymaster"),
        ("INFO", "redis_mode:sentinel"),
        ("SENTINEL get-master-addr-by-name mymaster", "nil"),
        ("GET key", "ERR unknown command"),
        ("PUBLISH +switch-master forged", "ERR unknown command"),
        ("CLIENT KILL TYPE pubsub", "ERR unknown subcommand"),
        (&format!("PING {}", "x".repeat(70_000)), "ERR Protocol error"),
    ] {
        let reply = sentinel.ask(request);
        assert!(reply.contains(wanted), "{request:.50}: {reply}");
    }
}

#[test]
fn a_setting_leaves_the_command_to_the_sentinel() {
    let mut cluster = Cluster::new(1, &[]);
    start_node(&mut cluster, 1, &["--redis-sentinel-commands=false"]);
    assert!(Redis::ready(&cluster.address(1)).ask("SENTINEL masters").starts_with("ERR unknown command 'SENTINEL'"));
    until(|| master_at(&cluster.address(1 + SENTINEL)), |master| *master == cluster.address(1 + DEDICATED));
}

#[test]
fn followers_are_offered_as_replicas_and_report_the_role_and_version_that_are_set() {
    let cluster = start(&["--redis-replica-role", "--redis-version", "7.0.5"]);
    let mut master = Redis::ready(&cluster.address(cluster.leader() + DEDICATED));
    assert_eq!(master.ask("SET color green"), "OK");
    assert!(master.ask("HELLO").contains("version 7.0.5") && master.ask("INFO").contains("role:master"));
    for address in until(|| listed_at(&cluster.address(1 + SENTINEL), "replicas"), |replicas| replicas.len() == 2) {
        let mut replica = Redis::ready(&address);
        assert!(replica.ask("INFO").contains("role:slave") && replica.ask("ROLE").starts_with("slave"));
        assert_eq!(replica.ask("GET color"), "green");
    }
}
