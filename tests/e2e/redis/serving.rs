//! Any node serves, and Redis clients take nothing from the others.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};

use raftd_local::IS_PORTABLE;
use raftd_tests::http::scrape;
use raftd_tests::{Cluster, Redis};
use serde_json::json;

use super::{STEADY, roles};

#[test]
fn the_clients_of_all_nodes_see_one_redis() {
    let cluster = Cluster::start_with(3, &STEADY);
    let mut clients = [1, 2, 3].map(|id| Redis::ready(&cluster.address(id)));
    for (client, count) in clients.iter_mut().zip(1..) {
        assert_eq!(client.ask("INCR visits"), count.to_string());
        assert!(client.ask("INFO replication").contains("role:master"));
    }
    let [subscriber, worker, producer] = &mut clients;
    assert_eq!(subscriber.ask("SUBSCRIBE news"), "subscribe news 1");
    worker.send(&["BLPOP", "jobs", "0"]).unwrap();
    producer.wait_for_info("blocked_clients:1");
    assert_eq!(producer.eval("redis.call('RPUSH', 'jobs', 'a') return redis.call('PUBLISH', 'news', 'b')"), "1");
    assert_eq!((worker.receive().unwrap(), subscriber.receive().unwrap()), ("jobs a".into(), "message news b".into()));

    // The two kinds of keys do not see each other.
    cluster.ctl().run(&["set", "visits", "native"]).done();
    assert_eq!((producer.ask("GET visits"), producer.ask("FLUSHALL")), ("3".into(), "OK".into()));
    assert_eq!(cluster.ctl().run(&["get", "visits"]).done()["value"], json!("native"));
}

#[test]
fn a_value_of_several_entries_passes_the_relay_in_both_directions() {
    let cluster = Cluster::start_with(3, &STEADY);
    let mut redis = Redis::ready(&cluster.address(roles(&cluster).1));
    let value: String = (0..400_000).map(|number| format!("{number:07},")).collect();
    assert_eq!(redis.ask(&format!("SET long {value}")), "OK");
    // More than a client may leave unread, so its reports must get through too.
    (0..12).for_each(|_| redis.send(&["GET", "long"]).unwrap());
    assert!((0..12).all(|_| redis.receive().unwrap() == value));
}

#[test]
fn a_client_that_closes_its_half_gets_its_replies_and_an_oversized_request_its_error() {
    let cluster = Cluster::start_with(3, &STEADY);
    let (leader, follower) = roles(&cluster);
    for address in [leader, follower].map(|id| cluster.address(id)) {
        Redis::ready(&address);
        for (request, replies) in [
            ("PING\r\nECHO a\r\nBLPOP none 0\r\n", "+PONG\r\n$1\r\na\r\n"),
            ("*2\r\n$4\r\nECHO\r\n$16777217\r\n", "-ERR Protocol error: invalid bulk length\r\n"),
            ("*1\r\n*1\r\n*1\r\n", "-ERR Protocol error: expected '$', got '*'\r\n"),
        ] {
            let (mut stream, mut received) = (TcpStream::connect(&address).unwrap(), String::new());
            stream.write_all(request.as_bytes()).unwrap();
            stream.shutdown(Shutdown::Write).unwrap();
            stream.read_to_string(&mut received).unwrap();
            assert_eq!(received, replies);
        }
    }
}

#[test]
fn a_bulk_load_waits_in_its_own_socket() {
    const REQUESTS: usize = 1_000;
    let cluster = Cluster::start_with(3, &STEADY);
    let (leader, follower) = roles(&cluster);

    // Where TCP does not tell its round trip, a follower takes a busy leader for a distant one, and widens the window.
    let near_nodes = if IS_PORTABLE { &[leader][..] } else { &[leader, follower] };

    for address in near_nodes.iter().map(|id| cluster.address(*id)) {
        let mut loader = Redis::ready(&address);
        // Each reply tells how much input waited at the executor. The first request is slow, so that the others pile up.
        loader.send(&["EVAL", "for _ = 1, 1000000 do end", "0"]).unwrap();
        for _ in 0..REQUESTS {
            loader.send(&["SET", "key", &"v".repeat(4_000)]).unwrap();
            loader.send(&["CLIENT", "INFO"]).unwrap();
        }
        loader.receive().unwrap();
        for _ in 0..REQUESTS {
            let [set, info] = [(); 2].map(|()| loader.receive().unwrap());
            let waiting_bytes: usize =
                info.split(' ').find_map(|field| field.strip_prefix("qbuf=")).unwrap().parse().unwrap();
            // The window, and the read that has filled it.
            assert!(set == "OK" && waiting_bytes <= 512 << 10, "{set} {info}");
        }
    }
}

#[test]
fn a_full_store_refuses_more_and_evicts_nothing() {
    let cluster = Cluster::start_with(1, &["--redis-quota", "64KiB"]);
    let mut redis = Redis::ready(&cluster.address(1));
    let push = format!("RPUSH jobs {}", "x".repeat(10_000));
    let replies: Vec<_> = (0..8).map(|_| redis.ask(&push)).collect();
    assert_eq!(replies[6..], ["7", "OOM command not allowed when used memory > 'maxmemory'."]);
    cluster.ctl().run(&["set", "native", "1"]).done();
    assert_eq!((redis.ask("LPOP jobs").len(), redis.ask(&push)), (10_000, "7".into()));
    let metrics = scrape(&cluster.address(1));
    assert_eq!((metrics["raftd_redis_quota_bytes"], metrics["raftd_redis_errors_total"]), (65_536.0, 1.0));
    assert!(metrics["raftd_redis_data_bytes"] > 70_000.0);
    let limit = |name| metrics[&format!(r#"{name}{{limit="redis_quota_bytes"}}"#)];
    assert_eq!((limit("raftd_limit"), limit("raftd_limit_used")), (65_536.0, metrics["raftd_redis_data_bytes"]));
}

#[test]
fn an_endless_script_and_a_large_deletion_cause_no_election() {
    let cluster = Cluster::start_with(3, &STEADY);
    let (mut redis, ctl) = (Redis::ready(&cluster.address(roles(&cluster).0)), cluster.ctl());
    let term = ctl.node_status(1)["term"].clone();
    let push = format!("RPUSH long{}", " x".repeat(50_000));
    assert_eq!([(); 4].map(|()| redis.ask(&push))[3], "200000");
    redis.send(&["EVAL", "redis.call('SET', 'undone', 1) while true do end", "0"]).unwrap();
    redis.send(&["DEL", "long"]).unwrap();
    for reply in ["ERR the script exceeded", "1"] {
        (0..5).for_each(|_| _ = ctl.run(&["incr", "native"]).done());
        assert!(redis.receive().unwrap().starts_with(reply));
    }
    assert_eq!((redis.ask("DBSIZE"), &ctl.node_status(1)["term"]), ("0".into(), &term));
}

#[tokio::test]
async fn a_job_is_either_received_or_pushed_back_however_its_worker_closes() {
    use std::io::{Read, Write};
    use std::net::{Shutdown, TcpStream};

    let cluster = Cluster::start_with(3, &STEADY);
    // Other systems do not tell what a client has received.
    if raft_net::acknowledged_bytes(&tokio::net::TcpStream::connect(cluster.address(1)).await.unwrap()).is_none() {
        return;
    }
    for address in cluster.endpoints() {
        let mut redis = Redis::ready(&address);
        redis.ask("RPUSH jobs a b c d");
        let pop = || {
            let mut worker = TcpStream::connect(&address).unwrap();
            worker.write_all(b"*3\r\n$5\r\nBLPOP\r\n$4\r\njobs\r\n$1\r\n0\r\n").unwrap();
            worker
        };
        for job in ["a", "b", "c", "d"] {
            let mut worker = pop();
            worker.shutdown(Shutdown::Write).unwrap();
            let mut reply = String::new();
            worker.read_to_string(&mut reply).unwrap();
            assert_eq!(reply.lines().last(), Some(job));
        }
        drop(pop());
        redis.ask("RPUSH jobs e");
        assert_eq!(redis.ask("BLPOP jobs 0"), "jobs e");
        assert_eq!(redis.ask("LLEN jobs"), "0");
    }
}
