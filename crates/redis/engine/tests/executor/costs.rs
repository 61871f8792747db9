//! What long strings and large deletions cost a follower, and how strings without chunks get them.

use redis_engine::Bench;

use crate::support::{Talk, bench_with, stored};

/// Requests that change a little of the string `long`, which has a million bytes.
const SMALL_CHANGES: [&str; 7] = [
    "SETBIT long 4000000 1",
    "BITFIELD long SET u8 0 1 INCRBY i64 7000001 5",
    "SETRANGE long 8175 across",
    "APPEND long more",
    "PERSIST long",
    "EXPIRE long 100",
    "RENAME long other; RENAME other long",
];

/// Runs requests that must succeed and make one entry. Returns the follower's effort, in units of a small write.
fn effort_of(bench: &mut Bench, requests: &str) -> usize {
    let parts = bench.state().progress().parts;
    let replies = bench.run(requests);
    assert!(!replies.contains('-'), "{requests}: {replies}");
    assert_eq!(bench.state().progress().parts, parts + 1, "{requests}");
    bench.state().last_effort()
}

fn longest_value(bench: &Bench) -> usize {
    stored(bench).iter().map(|(_, value)| value.len()).max().unwrap()
}

/// Stores a string of zeros in one pair, as feature level 5 did.
fn store_whole(bench: &mut Bench, name: &str, size_bytes: usize) {
    bench.run(&format!("SET {name} placeholder EX 50"));
    let (key, value) = stored(bench).into_iter().find(|(_, value)| value.starts_with(b"placeholder")).unwrap();

    bench.store_pair(&key, &[&vec![0; size_bytes], value.strip_prefix(b"placeholder").unwrap()].concat());
}

#[test]
fn a_small_change_of_a_long_string_costs_what_it_touches() {
    let mut bench = Bench::default();
    bench.run("SETRANGE long 999999 x; EXPIRE long 50");
    for request in SMALL_CHANGES.into_iter().chain(["GETEX long EX 7", "SET long short"]) {
        assert!(effort_of(&mut bench, request) < 20, "{request}");
    }
    assert_eq!(longest_value(&bench), "short".len() + 1);
}

#[test]
fn an_old_string_gets_its_chunks_with_the_first_change() {
    for request in SMALL_CHANGES {
        let [mut old, mut new] = [Bench::default(), Bench::default()];
        store_whole(&mut old, "long", 1_000_000);
        new.run("SETBIT long 7999999 0; EXPIRE long 50");
        assert!(longest_value(&old) > 1_000_000);

        let requests = format!("GETRANGE long 0 9; {request}; TTL long; GET long");
        assert!(old.run(&requests) == new.run(&requests), "{request}");
        assert!(longest_value(&old) < 8_192, "{request}");
    }
}

#[test]
fn a_transaction_may_change_more_old_strings_than_it_could_split() {
    let mut bench = Bench::default();
    (0..5).for_each(|key| store_whole(&mut bench, &key.to_string(), 14_000_000));

    let replies = bench.run("MULTI; EXPIRE 0 9; EXPIRE 1 9; EXPIRE 2 9; EXPIRE 3 9; EXPIRE 4 9; EXEC");
    assert!(replies.ends_with("*5 :1 :1 :1 :1 :1"), "{replies}");
}

#[test]
fn a_write_beyond_the_end_of_a_long_string_pads_it_with_zeros() {
    let mut bench = Bench::default();
    bench.run("SETRANGE long 20000 a");
    bench.fail_over();
    bench.run("SETRANGE other 20000 c; SETRANGE long 90000 b");
    assert_eq!(bench.run("STRLEN long; BITCOUNT long; GETRANGE long 89999 -1"), ":90001 :6 \0b");
}

#[test]
fn a_change_of_one_chunk_fails_a_watch() {
    let mut bench = Bench::default();
    let watcher = bench.connect();
    bench.ask(watcher, "SETRANGE long 20000 a; WATCH long");
    bench.run("SETBIT long 7 1");
    assert_eq!(bench.ask(watcher, "MULTI; EXEC"), "+OK *-1");
}

#[test]
fn every_way_to_delete_a_large_collection_is_one_cheap_entry_and_frees_the_quota_at_once() {
    let deletions = [
        "UNLINK list",
        "DEL list",
        "FLUSHALL ASYNC",
        "FLUSHDB",
        "LTRIM list 0 0",
        "RENAME small list",
        "PEXPIRE list 0",
    ];
    let full = || {
        let mut bench = bench_with(|settings| settings.quota_bytes = 100_000);
        bench.run(&format!("SET small 1; RPUSH list{}", " x".repeat(10_000)));
        assert!(bench.run("SET more 1").starts_with("-OOM"));
        bench
    };

    for request in deletions {
        assert!(effort_of(&mut full(), request) < 300, "{request}");

        let mut bench = full();
        assert!(!bench.run(&format!("{request}; SET more 1")).contains('-'), "{request}");
        // Nothing is left for the next leader to finish.
        assert!(stored(&bench).len() <= 4, "{request}");
    }
}
