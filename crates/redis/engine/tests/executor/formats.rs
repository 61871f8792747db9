//! The bytes in the replicated map. Logs and snapshots contain them, so they must never change.

use redis_engine::Bench;

use crate::support::{Talk, stored};

/// Compares the map with lines of `KEY = VALUE` in hexadecimal, in which spaces mean nothing.
fn check(bench: &Bench, expected: &[&str]) {
    let hexadecimal = |bytes: &[u8]| bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
    let pairs: Vec<_> =
        stored(bench).iter().map(|(key, value)| format!("{}={}", hexadecimal(key), hexadecimal(value))).collect();
    assert_eq!(pairs, expected.iter().map(|line| line.replace(' ', "")).collect::<Vec<_>>());
}

#[test]
fn strings_and_deadlines() {
    let mut bench = Bench::default();
    bench.run("SET a x; SELECT 15; SET b y PXAT 2199023255553");
    check(&bench, &["40 61 = 78 00", "7c 62 = 79 0000020000000001 80", "7e 0000020000000001 62 ="]);
}

#[test]
fn long_strings() {
    let mut bench = Bench::default();
    bench.run("SETRANGE a 16384 x; PEXPIREAT a 2199023255553");
    check(
        &bench,
        &[
            "00 =",
            "40 61 = 0101 0000020000000001 86",
            &format!("41 0101 00000000 = {}", "00".repeat(8_176)),
            &format!("41 0101 00000001 = {}", "00".repeat(8_176)),
            &format!("41 0101 00000002 = {} 78", "00".repeat(32)),
            "42 0000020000000001 61 =",
        ],
    );
}

#[test]
fn the_heads_of_collections() {
    let mut bench = Bench::default();
    bench.run("RPUSH a x; HSET b x y; SADD c x; ZADD d 1 x; XADD e 1 x y; PEXPIREAT e 2199023255553");
    let heads: Vec<_> = stored(&bench).into_iter().take(5).map(|(_, head)| head).collect();
    assert_eq!(heads, [&[1, 1, 1][..], &[1, 2, 2], &[1, 3, 3], &[1, 4, 4], &[1, 5, 0, 0, 2, 0, 0, 0, 0, 1, 0x85]]);
}

#[test]
fn the_deadlines_of_fields() {
    let mut bench = Bench::default();
    bench.run("SELECT 1; HSET h a x; HPEXPIREAT h 2199023255553 FIELDS 1 a");
    check(
        &bench,
        &[
            "44 68 = 0101 02",
            "45 0101 61 = 78",
            "84 0101 61 = 0000020000000001",
            "85 0101 0000020000000001 61 =",
            "86 0000020000000001 0101 = 68",
        ],
    );
}

#[test]
fn lists() {
    let mut bench = Bench::default();
    bench.run("RPUSH l b d; LPUSH l a; LINSERT l AFTER b c");
    check(
        &bench,
        &[
            "40 6c = 0101 01",
            "41 0101 7ffffffffffff000 = 61",
            "41 0101 8000000000000000 = 62",
            "41 0101 8000000000000800 = 63",
            "41 0101 8000000000001000 = 64",
        ],
    );
}

#[test]
fn receipts() {
    check_receipts(Bench::connect, "0000000000000001 0000000000000001");
    check_receipts(Bench::connect_without_session, "");
}

/// The keys end with the worker's `session`: its gateway, and its number there.
fn check_receipts(connect: fn(&mut Bench) -> redis_engine::ClientId, session: &str) {
    let mut bench = Bench::default();
    let worker = connect(&mut bench);
    bench.send_unread(
        worker,
        "SELECT 1; RPUSH l a b c; BLPOP l 0; PEXPIREAT l 2199023255553; BLMPOP 0 1 l RIGHT COUNT 2",
    );
    check(
        &bench,
        &[
            &format!("47 0000000000000001 {session} = 00 00000001 6c 00000001 61"),
            &format!("47 0000000000000002 {session} = 81 0000020000000001 00000001 6c 00000001 63 00000001 62"),
        ],
    );
}

#[test]
fn scripts_and_settings() {
    let mut bench = Bench::default();
    bench.run("SCRIPT LOAD 'return 1'; CONFIG SET notify-keyspace-events KEAn");
    check(
        &bench,
        &[
            "01 e0e1f9fabfc9d4800c877a703b823ac0578ff8db = 72657475726e2031",
            "02 6e6f746966792d6b657973706163652d6576656e7473 = 416e4b45",
        ],
    );
}

#[test]
fn a_new_leader_gives_no_collection_the_number_of_another() {
    let mut bench = Bench::default();
    let lists: String = (0..300).map(|key| format!("; SELECT {}; RPUSH {key} {key}", key % 2)).collect();
    bench.run(&format!("PING{lists}"));
    bench.fail_over();
    assert_eq!(bench.run("SELECT 1; RPUSH new a; LRANGE 299 0 -1"), "+OK :1 *1 299");
    assert_eq!(stored(&bench).last().unwrap().0[..4], [0x45, 2, 1, 45]);
}
