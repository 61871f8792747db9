//! A transfer of the leadership or a graceful stop repeats no job, and cuts no reply short.

use std::sync::Mutex;

use raftd_tests::http::scrape;
use raftd_tests::patience::until;
use raftd_tests::redis::insist;
use raftd_tests::{Cluster, Redis};

use super::{STEADY, roles};

#[test]
fn no_job_is_repeated_by_a_transfer_or_a_graceful_stop() {
    let cluster = Cluster::start_with(3, &STEADY);
    let addresses = cluster.endpoints();
    let done = Mutex::new(Vec::new());
    let is_over = std::sync::OnceLock::new();
    let work = |address: &String| {
        let mut redis = Redis::ready(address);
        // It repeats what is not answered, so it would also notice a push that is committed without its reply.
        for number in (0..).take_while(|_| is_over.get().is_none()) {
            insist(&mut redis, address, &format!("RPUSH {address} {number}"));
            assert_eq!(insist(&mut redis, address, &format!("BLPOP {address} 5")), format!("{address} {number}"));
            done.lock().unwrap().push(address.clone());
        }
    };
    std::thread::scope(|scope| {
        let workers: Vec<_> = addresses.iter().map(|address| scope.spawn(|| work(address))).collect();
        let wait_for_work = || {
            done.lock().unwrap().clear();
            let has_worked = |address| done.lock().unwrap().iter().filter(|other| *other == address).count() > 2;
            until(|| addresses.iter().all(has_worked) || workers.iter().any(|it| it.is_finished()), |is_so| *is_so);
        };
        // If a step fails, the cluster is dropped, which ends the workers.
        let mut cluster = cluster;
        for _ in 0..2 {
            wait_for_work();
            cluster.ctl().run(&["leader", "transfer"]).done();
            wait_for_work();
            let (leader, follower) = roles(&cluster);
            for id in [follower, leader] {
                assert!(cluster.node(id).terminate().success());
                cluster.node(id).start();
                wait_for_work();
            }
        }
        is_over.set(()).unwrap();
        workers.into_iter().for_each(|worker| worker.join().unwrap());
    });
}

#[test]
fn a_long_reply_arrives_after_the_leader_has_changed_and_the_closed_connections_are_counted() {
    // More than sockets hold.
    const ELEMENTS: usize = 12;
    let mut cluster = Cluster::start_with(3, &STEADY);
    let (leader, follower) = roles(&cluster);
    let element = "x".repeat(1 << 20);
    let mut idle = Redis::ready(&cluster.address(follower));
    assert_ne!(cluster.ctl().run(&["leader", "transfer", "9"]).code, 0);
    for id in [leader, follower] {
        for length in 1..=ELEMENTS {
            idle.send(&["RPUSH", &id.to_string(), &element]).unwrap();
            assert_eq!(idle.receive().unwrap(), length.to_string());
        }
    }
    let readers = [leader, follower].map(|id| {
        let mut reader = Redis::ready(&cluster.address(id));
        reader.send(&["LPOP", &id.to_string(), "99"]).unwrap();
        reader
    });
    until(|| idle.ask("DBSIZE"), |size| size == "0");

    cluster.ctl().run(&["leader", "transfer"]).done();
    assert!(idle.receive().is_err());
    assert_eq!(Redis::ready(&cluster.address(follower)).ask("INCR n"), "1");
    let expected = format!("*{ELEMENTS}\r\n{}", format!("${}\r\n{element}\r\n", element.len()).repeat(ELEMENTS));
    for reader in readers {
        assert!(reader.read_to_end().unwrap() == expected.as_bytes());
    }
    cluster.node(leader).wait_for_log("closed Redis connections: this node gives up");
    assert!(
        scrape(&cluster.address(leader))[r#"raftd_redis_closed_connections_total{reason="leader_changed"}"#] >= 3.0
    );
}
