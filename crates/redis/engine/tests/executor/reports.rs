//! What the server learns about finished requests, slow requests and connections.

use std::time::Duration;

use redis_engine::{
    Auditing, Bench, ClientEvent, Event, Executor, Finished, Reason, Reporting, SlowRequest, Standing, Usage,
};

use crate::commits::Node;
use crate::support::Talk;
use crate::users::user;

const THRESHOLD: Duration = Duration::from_millis(100);
const REPORTING: Reporting = Reporting { slow_threshold: Some(THRESHOLD), auditing: Auditing::Off };

fn reporting_node() -> Node {
    let mut node = Node::new();
    node.executor.step(Event::Reporting(REPORTING));
    node
}

fn finished(executor: &mut Executor) -> String {
    let line = |Finished { kind, outcome, count, latency }| format!("{count} {kind:?} {outcome:?} {latency:?}");
    Vec::from_iter(executor.take_report().unwrap_or_default().finished.into_iter().map(line)).join("; ")
}

/// Commits `requests` after `delay`, and returns the slow ones.
fn commit_after(node: &mut Node, requests: &str, delay: Duration) -> Vec<SlowRequest> {
    node.send(0, requests);
    node.clock.now.update(|now| now + delay);
    node.settle();
    while node.executor.next_wakeup().is_some() {
        node.wait();
        node.settle();
    }
    node.executor.take_report().unwrap().slow
}

#[test]
fn unknown_commands_are_reported_by_name_at_a_bounded_rate() {
    let reported = |bench: &mut Bench, requests: &str| {
        bench.run(requests);
        let unknown = bench.executor.take_report().unwrap().unknown;
        Vec::from_iter(unknown.into_iter().map(|command| String::from_utf8(command.name).unwrap()))
    };
    let mut bench = Bench::default();
    bench.executor.step(Event::Reporting(REPORTING));

    let requests = r#"GEOADD secret; geoadd; CLIENT; CLIENT PAUSE 1; EVAL "redis.pcall('hgetex')" 0"#;
    assert_eq!(reported(&mut bench, requests), ["geoadd", "client|pause", "hgetex"]);
    let flood = Vec::from_iter((0..100).map(|number| format!("x{number}"))).join("; ");
    assert_eq!(reported(&mut bench, &flood).len(), 17);

    bench.advance(Duration::from_secs(600));
    assert_eq!(reported(&mut bench, &"x".repeat(999)), ["x".repeat(32)]);
}

#[test]
fn each_request_counts_once_by_kind_and_outcome() {
    let mut bench = Bench::default();
    bench.executor.step(Event::Reporting(REPORTING));
    let id = bench.connect_as(user(Standing::Restricted));
    for (requests, expected) in [
        ("SET own 1; GET own; INCR own; PING", "2 Write Ok; 1 Read Ok; 1 Other Ok"),
        ("GET secret; LPOP own; nonsense", "1 Read Denied; 1 Write Rejected; 1 Other Rejected"),
        ("MULTI; INCR own; GET own; EXEC", "3 Other Ok; 1 Write Ok"),
        ("EVAL \"redis.call('get', 'own')\" 0", "1 Read Ok"),
    ] {
        bench.ask(id, requests);
        assert_eq!(finished(&mut bench.executor).replace(" 0ns", ""), expected);
    }
    bench.executor.step(Event::QuotaBytes(0));
    bench.ask(id, "SET own 1");
    assert_eq!(finished(&mut bench.executor), "1 Write NoSpace 0ns");
}

#[test]
fn a_latency_lasts_until_the_commit_or_the_end_of_the_epoch() {
    let mut node = reporting_node();
    node.send(0, "SET a 1");
    node.clock.now.update(|now| now + Duration::from_millis(3));
    node.send(0, "SET b 1");
    assert_eq!(node.executor.take_report(), None);
    node.succeed(0);
    node.clock.now.update(|now| now + Duration::from_millis(4));
    node.executor.step(Event::Ended(Reason::STOPPING));
    assert_eq!(finished(&mut node.executor), "1 Write Ok 3ms; 1 Write Unavailable 4ms");
}

#[test]
fn the_time_that_a_client_blocks_does_not_count() {
    let mut bench = Bench::default();
    bench.executor.step(Event::Reporting(REPORTING));
    bench.run("BLPOP jobs 0");
    bench.run("BLPOP jobs 1");
    bench.advance(Duration::from_secs(5));
    bench.run("RPUSH jobs a");
    assert_eq!(finished(&mut bench.executor), "1 Read Ok 0ns; 2 Write Ok 0ns");
}

#[test]
fn one_request_per_second_stands_for_those_whose_commit_is_slow() {
    let node = &mut reporting_node();
    assert_eq!(commit_after(node, "SET quick 1", THRESHOLD / 2), []);
    let slow: Vec<_> = (0..11).flat_map(|_| commit_after(node, "MSET a secret b secret; INCR n", THRESHOLD)).collect();
    assert_eq!(Vec::from_iter(slow.iter().map(|request| request.omitted)), [1, 19]);
    assert_eq!((slow[0].command, slow[0].took, slow[0].executing), ("mset", THRESHOLD, Duration::ZERO));
    assert_eq!(slow[0].keys, ["a", "b"]);
}

#[test]
fn each_slow_execution_is_reported_among_any_number_of_victims() {
    let node = &mut reporting_node();
    // A transaction reads the clock for each of its commands.
    node.clock.step.set(Duration::from_millis(1));
    let victims = "INCR victim; ".repeat(100);
    let culprit = format!("MULTI; {}EXEC; ", "INCR culprit; ".repeat(100));
    let slow = commit_after(node, &[&*victims, &culprit].concat().repeat(2), Duration::ZERO);
    let culprits = Vec::from_iter(slow.iter().filter(|request| request.executing >= THRESHOLD));
    assert_eq!(Vec::from_iter(culprits.iter().map(|request| (request.command, request.key_count))), [("exec", 100); 2]);
    assert_eq!(culprits[0].keys, ["culprit"; 32]);
    assert!(slow.len() <= 4, "{slow:?}");
}

#[test]
fn the_usage_of_a_connection_is_reported_when_it_has_changed() {
    let mut bench = Bench::default();
    let id = bench.connect_as(user(Standing::Anonymous));
    bench.ask(id, "AUTH worker secret");
    assert_eq!(bench.executor.take_usages(), [(id, Usage { requests: 1, ..Usage::default() })]);
    bench.executor.step(Event::Client(id, ClientEvent::LoggedIn(Ok(user(Standing::Root)))));
    bench.ask(id, "SET key value; GET key; SUBSCRIBE a b");
    let idle = Duration::from_secs(2);
    bench.advance(idle);
    let usage = Usage { user: Some("worker".to_owned()), requests: 4, written_bytes: 8, subscriptions: 2, idle };
    assert_eq!(bench.executor.take_usages(), [(id, usage)]);
    assert_eq!(bench.executor.take_usages(), []);
}
