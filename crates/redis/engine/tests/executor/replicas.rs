//! `WAIT` and `WAITAOF` count the replicas that have the writes of their connection.

use std::time::Duration;

use redis_engine::{Bench, Event, Replicas};
use redis_state::Progress;

use crate::support::Talk;

/// Of three voters, the leader and one follower have everything. `others` are in contact too.
fn report(bench: &mut Bench, others: &[Progress]) {
    let all = [bench.state().progress(); 2].into_iter().chain(others.iter().copied());
    bench.executor.step(Event::Replicas(Replicas { majority: 2, disks: (1..).zip(all).collect() }));
    bench.settle();
}

#[test]
fn a_majority_needs_no_report() {
    let mut bench = Bench::default();
    report(&mut bench, &[]);
    assert_eq!(bench.run("SET a 1; WAIT 1 0; WAITAOF 1 1 0; WAIT 0 0; WAIT -1 0"), "+OK :1 *2 :1 :1 :1 :1");
    assert!(!bench.executor.awaits_replicas());
}

#[test]
fn a_further_replica_counts_once_it_has_the_writes_of_this_connection() {
    let mut bench = Bench::default();
    let [writer, other] = [bench.connect(), bench.connect()];
    let before = bench.state().progress();
    report(&mut bench, &[before]);

    assert_eq!(bench.ask(writer, "SET a 1; WAIT 2 0; PING"), "+OK");
    assert!(bench.executor.awaits_replicas());
    let written = bench.state().progress();
    assert_eq!(bench.ask(other, "WAIT 2 0; SET b 1"), ":2 +OK");

    report(&mut bench, &[before]);
    assert_eq!(bench.ask(writer, ""), "");
    report(&mut bench, &[written, written]);
    assert_eq!(bench.ask(writer, ""), ":3 +PONG");
    assert!(!bench.executor.awaits_replicas());
}

#[test]
fn a_wait_that_ends_early_gets_the_true_count() {
    let mut bench = Bench::default();
    let id = bench.connect();
    report(&mut bench, &[]);

    for (request, reply) in [("WAIT 2 100", ":1"), ("WAITAOF 0 2 100", "*2 :1 :1")] {
        assert_eq!(bench.ask(id, request), "");
        bench.advance(Duration::from_millis(99));
        assert_eq!(bench.ask(id, ""), "");
        bench.advance(Duration::from_millis(1));
        assert_eq!(bench.ask(id, ""), reply);
    }

    let number = bench.ask(id, "CLIENT ID; WAIT 2 0").replace(':', "");
    assert_eq!(bench.run(&format!("CLIENT UNBLOCK {number}")), ":1");
    assert_eq!(bench.ask(id, ""), ":1");
}

#[test]
fn transactions_and_scripts_do_not_wait() {
    let mut bench = Bench::default();
    report(&mut bench, &[]);
    assert_eq!(bench.run("MULTI; WAIT 2 0; EXEC; PING"), "+OK +QUEUED *1 :1 +PONG");
    assert_eq!(bench.run("EVAL \"return redis.call('WAITAOF', 1, 2, 0)\" 0; PING"), "*2 :1 :1 +PONG");
}

#[test]
fn a_wait_goes_on_at_the_next_leader_with_the_rest_of_its_time() {
    let mut bench = Bench::default();
    let id = bench.connect();
    report(&mut bench, &[]);
    assert_eq!(bench.ask(id, "SET a 1; WAIT 2 100"), "+OK");
    bench.advance(Duration::from_millis(60));

    // The next leader does not know in which part the write was, so the earlier epoch proves nothing.
    let of_earlier_epoch = bench.state().progress();
    bench.replace_leader();
    report(&mut bench, &[of_earlier_epoch]);
    assert_eq!(bench.ask(id, ""), "");
    bench.advance(Duration::from_millis(40));
    assert_eq!(bench.ask(id, ""), ":1");
}
