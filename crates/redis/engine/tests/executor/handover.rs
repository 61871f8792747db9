//! A planned change repeats no job, and loses none.

use std::time::Duration;

use redis_engine::{Bench, ClientEvent, ClientId, Event};

use crate::support::{Talk, closures};

const GRACE: Duration = Duration::from_millis(200);

/// A worker that has just received the job `a` and has no session to take it along, and one that waits for the next.
fn workers() -> (Bench, [ClientId; 2]) {
    let mut bench = Bench::default();
    let [busy, waiting] = [bench.connect_without_session(), bench.connect()];
    assert_eq!(bench.ask(busy, "RPUSH jobs a; BLPOP jobs 0"), ":1 *2 jobs a");
    assert_eq!(bench.ask(waiting, "BLPOP jobs 0"), "");
    (bench, [busy, waiting])
}

#[test]
fn a_leader_hands_out_no_job_and_serves_all_else_until_its_receipts_are_gone() {
    let (mut bench, [_, waiting]) = workers();
    bench.executor.step(Event::HandoverPlanned { leaving_gateway: None });
    assert_eq!(bench.run("HSET running a 1; RPUSH jobs b c; BLPOP jobs 0"), ":1 :2");
    assert_eq!(bench.ask(waiting, ""), "");
    assert!(!bench.executor.is_ready_to_hand_over());
    bench.advance(GRACE);
    assert!(bench.executor.is_ready_to_hand_over());
    assert_eq!(bench.run("RPUSH jobs d"), "");
    bench.fail_over();
    assert_eq!(bench.run("LRANGE jobs 0 -1"), "*2 b c");
}

#[test]
fn a_job_that_was_never_written_delays_the_handover_for_a_second_and_is_pushed_back() {
    let (mut bench, _) = workers();
    bench.run("RPUSH jobs b");
    bench.executor.step(Event::HandoverPlanned { leaving_gateway: None });
    bench.advance(Duration::from_secs(1));
    assert!(bench.executor.is_ready_to_hand_over());
    bench.fail_over();
    assert_eq!(bench.run("LRANGE jobs 0 -1"), "*1 b");
}

#[test]
fn all_goes_on_after_a_transfer_that_has_failed() {
    let (mut bench, [busy, waiting]) = workers();
    bench.executor.step(Event::HandoverPlanned { leaving_gateway: None });
    bench.run("RPUSH jobs b c");
    assert_eq!(bench.ask(busy, "BLPOP jobs 0"), "");
    bench.executor.step(Event::HandoverCancelled);
    assert_eq!([bench.ask(waiting, ""), bench.ask(busy, "")], ["*2 jobs b", "*2 jobs c"]);
}

#[test]
fn the_clients_of_a_follower_that_stops_keep_their_jobs_and_get_no_more() {
    let (mut bench, [busy, waiting]) = workers();
    let recorder = bench.connect();
    [busy, waiting, recorder].into_iter().for_each(|id| bench.executor.step(Event::Client(id, ClientEvent::Leaving)));
    assert_eq!(bench.run("RPUSH jobs b c; BLPOP jobs 0"), ":2 *2 jobs b");
    assert_eq!(bench.ask(recorder, "HSET running a 1"), ":1");
    bench.advance(GRACE);
    assert_eq!((closures(&mut bench), bench.run("LRANGE jobs 0 -1")), (vec![("stopping", 3)], "*1 c".into()));
}
