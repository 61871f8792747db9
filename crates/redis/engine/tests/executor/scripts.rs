//! The budgets of scripts, and which scripts outlast a failover.

use std::time::Duration;

use redis_engine::Bench;

use crate::commits::Node;
use crate::support::{Talk, stored_data};

/// Changes a key, wakes a waiter and publishes a message.
const EFFECTS: &str = "redis.call('incr', 'n') redis.call('rpush', 'jobs', 'a') redis.call('publish', 'news', 'b')";

/// Returns the script's reply, and then what a watcher, a waiter and a subscriber have seen of it.
fn observe(bench: &mut Bench, ending: &str) -> (String, [String; 3]) {
    let [watcher, waiter, subscriber] = [bench.connect(), bench.connect(), bench.connect()];
    bench.ask(watcher, "WATCH n; MULTI");
    bench.ask(waiter, "BLPOP jobs 0");
    bench.ask(subscriber, "SUBSCRIBE news");
    let reply = bench.run(&format!("EVAL \"{EFFECTS} {ending}\" 0"));
    (reply, [bench.ask(watcher, "EXEC"), bench.ask(waiter, ""), bench.ask(subscriber, "")])
}

#[test]
fn an_error_keeps_the_earlier_effects() {
    let mut bench = Bench::default();
    let (reply, seen) = observe(&mut bench, "error('stop')");
    assert!(reply.starts_with("-ERR user_script:1: stop"), "{reply}");
    assert_eq!((seen, bench.run("GET n")), (["*-1", "*2 jobs a", "*3 message news b"].map(String::from), "1".into()));
}

#[test]
fn an_exhausted_budget_undoes_writes_wakeups_and_messages() {
    for (ending, error) in [
        ("pcall(string.rep, 'x', 1e8)", "-ERR the script exceeded"),
        ("for key = 1, 9 do redis.pcall('setrange', key, 15e6, 'x') end", "-ERR the changes exceed 64 MiB"),
    ] {
        let mut bench = Bench::default();
        let (reply, seen) = observe(&mut bench, ending);
        assert!(reply.starts_with(error), "{reply}");
        assert_eq!((seen, stored_data(&bench)), (["*0", "", ""].map(String::from), vec![]));
        assert_eq!(bench.run("EVAL \"return redis.call('incr', 'n')\" 0"), ":1");
    }
}

#[test]
fn an_endless_script_loses_its_writes_and_its_neighbours_keep_theirs() {
    let mut node = Node::new();
    node.clock.step.set(Duration::from_millis(100));
    let script = "redis.call('incr', 'n') redis.call('select', 3) while true do pcall(redis.call, 'incr', 'n') end";
    node.send(0, &format!("INCR n; EVAL \"{script}\" 0; INCR n; SELECT 3; GET n"));
    node.settle();
    let error = "-ERR the script exceeded 5 seconds, and its writes were undone; split its work";
    assert_eq!(node.take(0), format!(":1 {error} :2 +OK $-1"));
}

#[test]
fn a_script_outlasts_a_failover_until_it_is_flushed() {
    let mut bench = Bench::default();
    let loaded = bench.run("SCRIPT LOAD 'return 1'");
    let evaluated = bench.run("EVAL \"return redis.sha1hex('return 2')\" 0");
    let run_both = format!("EVALSHA {loaded} 0; SCRIPT EXISTS {evaluated}");
    assert_eq!(bench.run(&format!("EVAL 'return 2' 0; FLUSHALL; {run_both}")), ":2 +OK :1 *1 :1");
    bench.fail_over();
    assert_eq!(bench.run(&run_both), ":1 *1 :1");
    bench.run("SCRIPT FLUSH");
    bench.fail_over();
    assert!(bench.run(&run_both).starts_with("-NOSCRIPT"));
}

#[test]
fn scripts_beyond_32_mib_are_kept_only_among_the_latest() {
    let mut bench = Bench::default();
    let mut digests = Vec::new();
    for number in 0..34 {
        let mut request = Vec::new();
        let source = format!("return {number}{}", " ".repeat(1_000_000));
        redis_resp::encode_request(&["SCRIPT", "LOAD", &source], &mut request);
        // Each leader counts what the earlier ones have stored.
        bench.fail_over();
        let id = bench.connect();
        digests.push(String::from_utf8(bench.send(id, &request)[5..45].to_vec()).unwrap());
    }
    let exists = format!("SCRIPT EXISTS {} {}", digests[32], digests[33]);
    bench.fail_over();
    assert_eq!(bench.run(&exists), "*2 :1 :1");

    let id = bench.connect();
    for number in 0..4 {
        let mut request = Vec::new();
        redis_resp::encode_request(&["EVAL", &format!("return -{number}{}", " ".repeat(1_000_000)), "0"], &mut request);
        bench.send(id, &request);
    }
    bench.fail_over();
    assert_eq!(bench.run(&exists), "*2 :1 :0");
}

#[test]
fn the_calls_of_a_script_count_towards_its_memory() {
    let mut bench = crate::support::bench_with(|settings| settings.buffer_bytes = 1 << 20);
    let reply = bench.run("EVAL \"for i = 1, 3e5 do redis.call('mset', 'a', 1, 'b', 1) end\" 0");
    assert!(reply.starts_with("-ERR the request needs more than 64 MiB of memory"), "{reply}");
    assert_eq!(stored_data(&bench), []);
}
