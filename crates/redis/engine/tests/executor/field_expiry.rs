//! Hash fields that expire: at a lookup, in the background, and on a full disk.

use std::time::Duration;

use redis_engine::{Bench, Event, Standing};
use redis_state::Snapshot;
use redis_state::usage::Cursor;

use crate::support::{Talk, stored};
use crate::users::user;

/// So soon after a request, nothing expires in the background yet.
const MOMENT: Duration = Duration::from_millis(10);
const SECOND: Duration = Duration::from_secs(1);

/// In the hash `shared`, the field `a` expires within a [`MOMENT`], and `b` never.
fn with_hash() -> Bench {
    let mut bench = Bench::default();
    assert_eq!(bench.run("HSET shared a 1 b 2; HPEXPIRE shared 5 FIELDS 1 a"), ":2 *1 :1");
    bench
}

#[test]
fn the_server_and_its_scripts_state_the_version_that_has_these_commands() {
    let replies = Bench::default().run("HELLO; EVAL 'return redis.REDIS_VERSION' 0");

    assert_eq!(replies.matches("7.4.0").count(), 2);
}

/// Release 0.1.4 refuses that version.
#[test]
fn a_snapshot_has_the_third_version_while_a_field_has_a_deadline() {
    let version = |bench: &Bench| Snapshot::of(bench.state()).next_block(1).unwrap()[0];
    let mut bench = with_hash();
    assert_eq!(version(&bench), 3);

    bench.run("HPERSIST shared FIELDS 1 a");
    assert_eq!(version(&bench), 1);
}

#[test]
fn the_next_leader_deletes_fields_wherever_their_hash_has_gone() {
    for request in ["PING", "RENAME shared h", "COPY shared h", "COPY shared h DB 3", "MOVE shared 15", "SWAPDB 0 1"] {
        let mut bench = with_hash();
        bench.run(&format!("HEXPIRE shared 9 FIELDS 1 b; {request}"));
        bench.fail_over();

        bench.advance(SECOND);
        assert!(bench.run("INFO keyspace").contains("subexpiry="), "{request}");
        bench.advance(9 * SECOND);
        assert_eq!(stored(&bench), [], "{request}");
    }
}

#[test]
fn deadlines_count_for_the_size_of_their_hash_and_end_with_it() {
    let replacements = ["SET shared x", "SADD s x; SUNIONSTORE shared s", "SET s x; RENAME s shared"];
    for request in ["PING", "HDEL shared a b", "FLUSHDB"].iter().chain(&replacements) {
        let mut bench = with_hash();
        bench.run(request);
        let tree = bench.state().tree();
        let sizes = tree.key_sizes(&[], &Cursor::default(), usize::MAX).keys;
        assert_eq!(sizes.iter().map(|(_, size_bytes)| size_bytes).sum::<u64>(), tree.size_bytes(), "{request}");

        bench.run("DEL shared s");
        assert_eq!(stored(&bench), [], "{request}");
    }
}

#[test]
fn a_lookup_deletes_an_expired_field_even_if_it_fails_or_may_not_write() {
    for (request, reply) in [("HGET shared a", "$-1"), ("HTTL shared FIELDS 2 a", "-ERR The `numfields`")] {
        let mut bench = with_hash();
        let watcher = bench.connect();
        bench.ask(watcher, "WATCH shared");
        bench.advance(MOMENT);
        assert_eq!(stored(&bench).len(), 6);

        let reader = bench.connect_as(user(Standing::Restricted));
        assert!(bench.ask(reader, "HPERSIST shared FIELDS 1 a").starts_with("-NOPERM"));
        assert!(bench.ask(reader, request).starts_with(reply));
        assert_eq!(stored(&bench).len(), 2);
        assert_eq!(bench.ask(watcher, "MULTI; EXEC"), "+OK *-1");
        assert!(bench.run("INFO stats").contains("expired_subkeys:1 expired_keys:0"));
    }
}

fn check_that_only_b_is_left(bench: &mut Bench) {
    for (requests, replies) in [
        ("HGET shared a; HEXISTS shared a; HSTRLEN shared a; HMGET shared a b", "$-1 :0 :0 *2 $-1 2"),
        ("HLEN shared; HGETALL shared; HKEYS shared; HVALS shared", ":1 *2 b 2 *1 b *1 2"),
        ("HSCAN shared 0 COUNT 9999; HRANDFIELD shared -3; HTTL shared FIELDS 1 a", "*2 0 *2 b 2 *3 b b b *1 :-2"),
        ("SORT_RO names BY nosort GET *->a GET *->b", "*2 $-1 2"),
    ] {
        assert_eq!(bench.run(requests), replies);
    }
}

#[test]
fn a_full_disk_hides_expired_fields_and_empties_caches() {
    let mut bench = with_hash();
    let cache = bench.connect();
    bench.ask(cache, "RPUSH names shared; HELLO 3; CLIENT TRACKING ON; HGET shared a");
    let before = stored(&bench);

    bench.executor.step(Event::DiskFull(true));
    bench.advance(SECOND);
    assert!(bench.ask(cache, "PING").contains("invalidate"));
    check_that_only_b_is_left(&mut bench);
    assert_eq!(stored(&bench), before);

    bench.executor.step(Event::DiskFull(false));
    bench.advance(SECOND);
    assert_eq!(stored(&bench).len(), before.len() - 4);
}

#[test]
fn many_fields_with_one_deadline_are_hidden_and_deleted_in_the_background() {
    let mut bench = with_hash();
    let pairs: String = (0..1_200).map(|number| format!(" {number} 7")).collect();
    let fields: String = (0..1_200).map(|number| format!(" {number}")).collect();
    bench.run(&format!("RPUSH names shared; HSET shared{pairs}; HPEXPIRE shared 5 FIELDS 1200{fields}"));
    let before = stored(&bench);

    bench.advance(MOMENT);
    check_that_only_b_is_left(&mut bench);
    assert_eq!(bench.run("HPERSIST shared FIELDS 1 a; HEXPIRE shared 9 FIELDS 1 a"), "*1 :-2 *1 :-2");
    assert_eq!(stored(&bench), before);
    assert_eq!(bench.run("HSETNX shared 1 x; HINCRBY shared 2 1; HSET shared 3 y; HDEL shared 4"), ":1 :1 :1 :0");

    bench.advance(SECOND);
    assert!(bench.run("INFO keyspace").contains("subexpiry=0"));
    assert_eq!(bench.run("HVALS shared"), "*4 x 1 y 2");
}
