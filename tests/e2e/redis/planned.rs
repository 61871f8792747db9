//! A transfer of the leadership or a graceful stop repeats no job, and cuts no reply short.

use std::sync::Mutex;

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

/// More than sockets hold.
const ELEMENTS: usize = 12;

fn long_reply(element: &str) -> String {
    format!("*{ELEMENTS}\r\n{}", format!("${}\r\n{element}\r\n", element.len()).repeat(ELEMENTS))
}

/// Returns an idle connection, and one at the former leader and one at a follower that have not read a long reply.
fn transfer_during_long_replies(cluster: &Cluster, element: &str) -> (Redis, [Redis; 2]) {
    let (leader, follower) = roles(cluster);
    let mut idle = Redis::ready(&cluster.address(follower));
    assert_ne!(cluster.ctl().run(&["leader", "transfer", "9"]).code, 0);
    for id in [leader, follower] {
        for length in 1..=ELEMENTS {
            idle.send(&["RPUSH", &id.to_string(), element]).unwrap();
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
    (idle, readers)
}

#[test]
fn a_long_reply_arrives_after_the_leader_has_changed_and_its_connection_goes_on() {
    let cluster = Cluster::start_with(3, &STEADY);
    let element = "x".repeat(1 << 20);
    let (mut idle, readers) = transfer_during_long_replies(&cluster, &element);

    assert_eq!(idle.ask("INCR n"), "1");
    for mut reader in readers {
        reader.send(&["GET", "n"]).unwrap();
        reader.send(&["QUIT"]).unwrap();
        assert!(reader.read_to_end().unwrap() == (long_reply(&element) + "$1\r\n1\r\n+OK\r\n").as_bytes());
    }
}
