//! Timeouts and deadlines, also across failovers and jumps of the clock.

use std::time::Duration;

use redis_engine::{Bench, Statistics};

use crate::support::{Talk, stored};

const START: Duration = Duration::from_secs(1_700_000_000);
const MILLISECOND: Duration = Duration::from_millis(1);

#[test]
fn a_wait_ends_at_its_timeout_and_the_pipeline_goes_on() {
    let mut bench = Bench::default();
    let [worker, patient] = [bench.connect(), bench.connect()];
    assert_eq!(bench.ask(worker, "BLPOP jobs 1.5; PING") + &bench.ask(patient, "BLPOP jobs 0"), "");
    assert_eq!(bench.executor.next_wakeup(), Some(START + 1_500 * MILLISECOND));
    bench.advance(1_499 * MILLISECOND);
    assert_eq!(bench.ask(worker, ""), "");
    bench.advance(MILLISECOND);
    assert_eq!(bench.ask(worker, ""), "*-1 +PONG");
    assert_eq!((bench.executor.next_wakeup(), bench.executor.statistics().blocked_clients), (None, 1));
}

#[test]
fn a_key_exists_until_the_end_of_its_last_millisecond() {
    let mut bench = Bench::default();
    bench.run("SET a 1 PX 10");
    bench.advance(10 * MILLISECOND);
    assert_eq!(bench.run("PTTL a"), ":0");
    bench.advance(MILLISECOND);
    assert_eq!(bench.run("KEYS *; RANDOMKEY; GET a"), "*0 $-1 $-1");
    assert_eq!(stored(&bench), []);
}

#[test]
fn keys_that_nobody_reads_expire_when_the_executor_asks_to_be_woken() {
    let mut bench = Bench::default();
    let requests = (0..2_500).map(|key| format!("SELECT {}; RPUSH {key} a b; PEXPIRE {key} 2500", key % 16));
    bench.run(&requests.collect::<Vec<_>>().join("; "));
    for _ in 0..10 {
        let Some(wakeup) = bench.executor.next_wakeup() else { break };
        bench.set_time(wakeup);
        bench.settle();
    }
    assert_eq!((stored(&bench), bench.executor.statistics().expired_keys), (vec![], 2_500));
    assert_eq!(bench.executor.next_wakeup(), None);
}

#[test]
fn deadlines_pass_during_an_outage_and_later_ones_stay() {
    let mut bench = Bench::default();
    bench.run("SET early 1 EX 10; SET late 1 EX 100");
    bench.set_time(START + Duration::from_secs(60));
    bench.fail_over();
    assert_eq!(bench.run("DBSIZE; TTL late"), ":1 :40");
    bench.advance(Duration::from_secs(41));
    assert_eq!(stored(&bench), []);
}

#[test]
fn an_expired_key_does_not_return_under_a_leader_whose_clock_is_behind() {
    // Each of these shows that the key is gone, before the background has deleted it.
    for request in [
        "GET a",
        "EXISTS a",
        "KEYS *",
        "SCAN 0",
        "RANDOMKEY",
        "RENAME a b",
        "MULTI; GET a; EXEC",
        "EVAL \"redis.call('lset', 'a', 0, 1)\" 0",
    ] {
        let mut bench = Bench::default();
        bench.run("SET a 1 PX 10");
        bench.advance(11 * MILLISECOND);
        bench.run(request);
        bench.set_time(START);
        bench.fail_over();
        assert_eq!(bench.run("GET a"), "$-1", "{request}");
    }
}

#[test]
fn a_watched_key_that_expires_fails_the_transaction_before_it_is_deleted() {
    let mut bench = Bench::default();
    let [early, late] = [bench.connect(), bench.connect()];
    bench.ask(early, "SET a 1 PX 10; WATCH a; MULTI");
    bench.advance(11 * MILLISECOND);
    bench.ask(late, "WATCH a; MULTI; GET a");
    assert_eq!((bench.ask(early, "EXEC"), bench.ask(late, "EXEC")), ("*-1".into(), "*1 $-1".into()));
}

#[test]
fn a_bitfield_whose_writes_fail_extends_a_watched_key_without_changing_it() {
    let requests = "SET a 1; WATCH a; BITFIELD a OVERFLOW FAIL SET u2 100 9; MULTI; STRLEN a; EXEC";
    assert_eq!(Bench::default().run(requests), "+OK +OK *1 $-1 +OK +QUEUED *1 :13");
}

#[test]
fn ids_of_streams_do_not_fall_with_the_clock() {
    let mut bench = Bench::default();
    assert_eq!(bench.run("XADD log * a 1"), "1700000000000-0");
    bench.set_time(START - Duration::from_secs(5));
    bench.fail_over();
    assert_eq!(bench.run("XADD log * a 1"), "1700000000000-1");
}

#[test]
fn notifications_stay_enabled_after_a_failover() {
    let mut bench = Bench::default();
    bench.run("CONFIG SET notify-keyspace-events Ex; SET a 1 EX 1");
    bench.fail_over();
    let listener = bench.connect();
    bench.ask(listener, "SUBSCRIBE __keyevent@0__:expired");
    bench.advance(Duration::from_secs(2));
    assert_eq!(bench.ask(listener, ""), "*3 message __keyevent@0__:expired a");
}

#[test]
fn a_client_clears_the_counts_of_info_but_not_those_of_the_metrics() {
    let mut bench = Bench::default();
    for round in 1..=2 {
        bench.run("SET a x PX 1; INCR a");
        bench.advance(100 * MILLISECOND);
        let info = bench.run("CONFIG RESETSTAT; INFO stats");
        assert!(info.contains("expired_keys:0") && info.contains("total_error_replies:0"), "{info}");
        let Statistics { commands, errors, expired_keys, .. } = bench.executor.statistics();
        assert_eq!([commands, errors, expired_keys], [4 * round, round, round]);
    }
}
