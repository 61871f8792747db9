//! A full store refuses what grows, lets workers go on, and evicts nothing.

use std::time::Duration;

use redis_engine::{Bench, Cluster, Event};

use crate::support::{Talk, bench_with, stored};

const OOM: &str = "OOM command not allowed when used memory > 'maxmemory'.";

fn full() -> Bench {
    let mut bench = bench_with(|settings| settings.quota_bytes = 50_000);
    let replies = bench.run("RPUSH jobs a b c d; ZADD later 1 a; SET lock 1 EX 9; SETRANGE large 99999 x");
    assert_eq!(replies, ":4 :1 +OK :100000");
    bench
}

#[test]
fn what_grows_is_refused_and_nothing_is_evicted() {
    let mut bench = full();
    let before = stored(&bench);
    for request in
        ["SET a 1", "INCR n", "LPUSH jobs e", "HSET h a 1", "SADD s a", "ZADD z 1 a", "XADD x * a 1", "COPY jobs b"]
    {
        assert_eq!(bench.run(request), format!("-{OOM}"), "{request}");
    }
    assert_eq!(stored(&bench), before);
}

#[test]
fn pops_moves_and_deletes_go_on_and_make_room() {
    let mut bench = full();
    let replies = bench.run("LPOP jobs; BLPOP jobs 0; BLMOVE jobs active LEFT LEFT 0; ZPOPMIN later; EXPIRE lock 5");
    assert_eq!(replies, "a *2 jobs b c *2 a 1 :1");
    assert_eq!(bench.run("DEL large; SET a 1"), ":1 +OK");
}

#[test]
fn a_receipt_is_pushed_back_into_a_full_store() {
    let mut bench = full();
    let worker = bench.connect();
    bench.send_unread(worker, "BLPOP jobs 0");
    bench.fail_over();
    assert_eq!(bench.run("LLEN jobs"), ":4");
}

#[test]
fn a_transaction_runs_whole_or_not_at_all() {
    let mut bench = bench_with(|settings| settings.quota_bytes = 50_000);
    let late = bench.connect();
    bench.ask(late, "MULTI; DEL a; SET b 1");
    assert!(bench.run("MULTI; SETRANGE large 99999 x; SET a 1; EXEC").ends_with("*2 :100000 +OK"));
    assert_eq!(bench.ask(late, "EXEC"), format!("-EXECABORT Transaction discarded because of: {OOM}"));
    assert!(bench.run("MULTI; DEL a; SET b 1; EXEC").ends_with("discarded because of previous errors."));
    assert_eq!(bench.run("MGET a b"), "*2 1 $-1");
}

#[test]
fn a_script_may_finish_once_it_has_written() {
    let mut bench = full();
    assert!(bench.run("EVAL \"redis.call('set', 'a', 1)\" 0").starts_with(&format!("-{OOM}")));
    assert_eq!(bench.run("EVAL \"return redis.call('sadd', 'active', redis.call('lpop', 'jobs'))\" 0"), ":1");
    assert_eq!(bench.run("EVAL \"#!lua\\nreturn 1\" 0"), format!("-{OOM}"));
    assert_eq!(bench.run("EVAL \"#!lua flags=allow-oom\\nreturn redis.call('incr', 'n')\" 0"), ":1");
}

#[test]
fn a_worker_can_load_its_scripts_without_adding_to_the_store() {
    let mut bench = full();
    let before = stored(&bench);
    let digest = bench.run("SCRIPT LOAD 'return 7'");
    assert_eq!((bench.run(&format!("EVALSHA {digest} 0")), stored(&bench)), (":7".into(), before));
}

#[test]
fn a_full_node_refuses_whatever_the_quota() {
    let mut bench = Bench::default();
    bench.executor.step(Event::Cluster(Box::new((Cluster { is_full: true, ..Cluster::default() }, None))));
    assert_eq!(bench.run("SET a 1; DEL a"), format!("-{OOM} :0"));
}

#[test]
fn on_a_full_disk_reads_go_on_and_nothing_is_written() {
    let mut bench = Bench::default();
    bench.run("SET color green; SET session 1 EX 1; RPUSH jobs a");
    let before = bench.state().progress();
    bench.executor.step(Event::DiskFull(true));
    bench.advance(Duration::from_secs(2));
    assert_eq!(bench.run("PING; GET color; GET session; KEYS *"), "+PONG green $-1 *2 color jobs");
    assert_eq!(bench.run("EVAL \"return redis.call('ttl', 'session')\" 0"), ":-2");
    assert_eq!(bench.run("SCRIPT LOAD 'return 7'").len(), 40);
    for request in [
        "SET a 1",
        "DEL color",
        "BLPOP jobs 0",
        "FLUSHALL ASYNC",
        "CONFIG SET notify-keyspace-events KEA",
        "EVAL \"redis.call('del', 'color')\" 0",
        "EVAL \"#!lua flags=allow-oom\\nredis.call('del', 'color')\" 0",
    ] {
        assert!(bench.run(request).starts_with("-MISCONF"), "{request}");
    }
    assert_eq!((bench.state().progress(), bench.executor.next_wakeup()), (before, None));

    bench.executor.step(Event::DiskFull(false));
    bench.advance(Duration::from_secs(1));
    assert_eq!(bench.run("DBSIZE; SET a 1"), ":2 +OK");
}
