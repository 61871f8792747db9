//! What a comparison with Redis cannot show of streams: waiting, clocks, failovers, rights, the log and the stored bytes.

use std::sync::Arc;
use std::time::Duration;

use redis_engine::{Bench, ClientId, Right, Standing, User};

/// Sends a request, and returns the words of all that has arrived, without the lengths of strings and arrays.
fn ask(bench: &mut Bench, client: ClientId, request: &str) -> String {
    let received = bench.send(client, format!("{request}\r\n").as_bytes());
    let text = String::from_utf8_lossy(&received).replace("*-1", "nil").replace("$-1", "nil");
    text.lines().filter(|line| !line.starts_with(['*', '$'])).collect::<Vec<_>>().join(" ")
}

/// Sends each request, and checks its reply. An empty request only reads, and an empty reply is that of a blocked client.
#[track_caller]
fn check(bench: &mut Bench, steps: &[(ClientId, &str, &str)]) {
    for (client, request, reply) in steps {
        assert_eq!(ask(bench, *client, request), *reply, "{request}");
    }
}

/// A bench with the empty stream `s`, which has the group `g`.
fn with_group<const N: usize>() -> (Bench, [ClientId; N]) {
    let mut bench = Bench::default();
    let owner = bench.connect();
    check(&mut bench, &[(owner, "XGROUP CREATE s g $ MKSTREAM", "+OK")]);
    let clients = std::array::from_fn(|_| bench.connect());
    (bench, clients)
}

#[test]
fn a_blocked_read_gets_all_that_was_added_since_it_began() {
    let (mut bench, [reader, writer]) = with_group();
    check(
        &mut bench,
        &[
            (writer, "XADD s 1 a 1", "1-0"),
            (reader, "XREAD BLOCK 0 STREAMS other s $ $", ""),
            (writer, "DEL s", ":1"),
            (writer, "XADD s 1 a 2", "1-0"),
            (reader, "", ""),
            (writer, "MULTI\r\nXADD s 2 b 2\r\nXADD s 3 c 3\r\nEXEC", "+OK +QUEUED +QUEUED 2-0 3-0"),
            (reader, "", "s 2-0 b 2 3-0 c 3"),
            (reader, "XREAD BLOCK 50 STREAMS s $", ""),
        ],
    );
    bench.advance(Duration::from_millis(49));
    check(&mut bench, &[(reader, "", "")]);
    bench.advance(Duration::from_millis(1));
    check(&mut bench, &[(reader, "", "nil")]);
}

#[test]
fn blocked_consumers_are_served_in_turn_and_learn_that_their_group_is_gone() {
    let gone = "-NOGROUP No such key 's' or consumer group 'g' in XREADGROUP with GROUP option";
    for (removal, reply) in [("XGROUP DESTROY s g", ":1"), ("DEL s", ":1"), ("FLUSHALL", "+OK"), ("PEXPIRE s 1", ":1")]
    {
        let (mut bench, [first, second, writer]) = with_group();
        check(
            &mut bench,
            &[
                (first, "XREADGROUP GROUP g zoe BLOCK 0 STREAMS s >", ""),
                (second, "XREADGROUP GROUP g abe BLOCK 0 STREAMS s >", ""),
                (writer, "XADD s 1 a 1", "1-0"),
                (first, "", "s 1-0 a 1"),
                (second, "", ""),
                (writer, removal, reply),
            ],
        );
        bench.advance(Duration::from_secs(1));
        check(&mut bench, &[(second, "", gone)]);
    }
}

#[test]
fn a_blocked_pop_does_not_hide_the_removal_of_a_stream_from_a_consumer() {
    let (mut bench, [popper, consumer, writer]) = with_group();
    check(
        &mut bench,
        &[
            (popper, "BLPOP t 0", ""),
            (writer, "RENAME s t", "+OK"),
            (consumer, "XREADGROUP GROUP g c BLOCK 0 STREAMS t >", ""),
            (writer, "DEL t", ":1"),
            (consumer, "", "-NOGROUP No such key 't' or consumer group 'g' in XREADGROUP with GROUP option"),
            (popper, "", ""),
        ],
    );
}

#[test]
fn ids_rise_and_idle_times_are_not_negative_when_the_clock_goes_back() {
    let (mut bench, [client]) = with_group();
    check(
        &mut bench,
        &[
            (client, "XADD s * a 1", "1700000000000-0"),
            (client, "XREADGROUP GROUP g c STREAMS s >", "s 1700000000000-0 a 1"),
            (client, "XTRIM s MAXLEN 0", ":1"),
        ],
    );
    bench.set_time(Duration::from_secs(1_600_000_000));
    bench.fail_over();
    let client = bench.connect();
    check(
        &mut bench,
        &[
            (client, "XADD s * a 2", "1700000000000-1"),
            (client, "XPENDING s g - + 9", "1700000000000-0 c :0 :1"),
            (client, "XINFO CONSUMERS s g", "name c pending :1 idle :0 inactive :0"),
        ],
    );
}

#[test]
fn a_group_outlasts_a_failover() {
    let (mut bench, [client]) = with_group();
    check(
        &mut bench,
        &[
            (client, "XADD s 1 a 1\r\nXADD s 2 b 2\r\nXADD s 3 c 3", "1-0 2-0 3-0"),
            (client, "XREADGROUP GROUP g old COUNT 2 STREAMS s >", "s 1-0 a 1 2-0 b 2"),
            (client, "XACK s g 1", ":1"),
        ],
    );
    bench.fail_over();
    bench.advance(Duration::from_secs(5));
    let client = bench.connect();
    check(
        &mut bench,
        &[
            (client, "XINFO GROUPS s", "name g consumers :1 pending :1 last-delivered-id 2-0 entries-read :2 lag :1"),
            (client, "XAUTOCLAIM s g new 5001 0", "0-0"),
            (client, "XAUTOCLAIM s g new 5000 0", "0-0 2-0 b 2"),
            (client, "XREADGROUP GROUP g new STREAMS s >", "s 3-0 c 3"),
            (client, "XPENDING s g - + 9", "2-0 new :0 :2 3-0 new :0 :1"),
        ],
    );
}

#[test]
fn an_idle_consumer_is_written_down_only_every_ten_seconds() {
    let (mut bench, [client]) = with_group();
    let (poll, info) = ((client, "XREADGROUP GROUP g c STREAMS s >", "nil"), "XINFO CONSUMERS s g");
    check(&mut bench, &[poll]);
    let mut seconds_with_writes = Vec::new();
    for second in 1..=25 {
        let before = bench.state().progress();
        bench.advance(Duration::from_secs(1));
        check(&mut bench, &[poll, (client, info, "name c pending :0 idle :0 inactive :-1")]);
        seconds_with_writes.extend((bench.state().progress() != before).then_some(second));
    }
    assert_eq!(seconds_with_writes, [10, 20]);
    bench.fail_over();
    let client = bench.connect();
    check(&mut bench, &[(client, info, "name c pending :0 idle :5000 inactive :-1")]);
}

#[test]
fn only_changes_of_entries_fail_a_watch() {
    let (mut bench, [watcher, other]) = with_group();
    for (request, fails) in [
        ("XADD s 1 a 1", true),
        ("XREADGROUP GROUP g c STREAMS s >", false),
        ("XCLAIM s g d 0 1", false),
        ("XACK s g 1", false),
        ("XGROUP DELCONSUMER s g c", false),
        ("XGROUP CREATE s h 0 MKSTREAM", false),
        ("XGROUP DESTROY s g", false),
        ("XSETID s 5", false),
        ("XDEL s 1", true),
        ("XGROUP CREATE new g 0 MKSTREAM", true),
    ] {
        check(&mut bench, &[(watcher, "WATCH s new", "+OK")]);
        assert!(!ask(&mut bench, other, request).starts_with('-'), "{request}");
        let reply = ask(&mut bench, watcher, "MULTI\r\nPING\r\nEXEC");
        assert_eq!(reply, if fails { "+OK +QUEUED nil" } else { "+OK +QUEUED +PONG" }, "{request}");
    }
}

#[derive(Debug)]
struct Reader;

impl User for Reader {
    fn name(&self) -> &str {
        "reader"
    }

    fn standing(&self) -> Standing {
        Standing::Restricted
    }

    fn has(&self, right: Right<'_>) -> bool {
        right == Right::Read(b"redis/0/s")
    }
}

#[test]
fn reading_in_a_group_needs_the_right_to_write() {
    let (mut bench, [owner]) = with_group();
    let (reader, denied) = (bench.connect_as(Arc::new(Reader)), "-NOPERM No permissions to access a key");
    check(
        &mut bench,
        &[
            (owner, "XADD s 1 a 1", "1-0"),
            (reader, "XREAD STREAMS s 0", "s 1-0 a 1"),
            (reader, "XREADGROUP COUNT 1 GROUP g streams STREAMS s >", denied),
            (reader, "XACK s g 1", denied),
            (reader, "XGROUP DESTROY s g", denied),
            (reader, "XPENDING s g", ":0 nil nil nil"),
        ],
    );
}

/// Stores that exist have these bytes. A change needs a new format, and not a new expectation.
#[test]
fn the_layout_is_frozen() {
    let (mut bench, [client]) = with_group();
    bench.set_time(Duration::from_millis(300));
    check(
        &mut bench,
        &[
            (client, "XADD s 1-2 a b\r\nXADD s 258-3 f vv\r\nXDEL s 1-2", "1-2 258-3 :1"),
            (client, "XGROUP CREATE s h 0 ENTRIESREAD 0\r\nXGROUP CREATECONSUMER s h b", "+OK :1"),
            (client, "XREADGROUP GROUP h c STREAMS s >", "s 258-3 f vv"),
        ],
    );
    let hex = |bytes: &[u8]| bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
    let tree = bench.state().tree();
    let stored: Vec<_> = tree.pairs(0..tree.len()).map(|(key, value)| format!("{}={}", hex(key), hex(value))).collect();
    let expected = [
        // The head, and what the stream knows beside its entries.
        "40 73 = 0101 05",
        "41 0101 00 = 02 01 02 01 8202 03 02",
        // The entry, and the two groups.
        "41 0101 01 00000000000001020000000000000003 = 01 66 02 7676",
        "41 0101 02 67 = 00 00 00 00 00",
        "41 0101 02 68 = 01 02 8202 03 03",
        // The consumers of the second, by name and by number.
        "41 0101 03 01 00 62 = 00 ac02 00",
        "41 0101 03 01 00 63 = 01 ac02 ad02",
        "41 0101 03 01 01 00 = 62",
        "41 0101 03 01 01 01 = 63",
        // The pending entry, for the group and for its consumer.
        "41 0101 03 01 02 00000000000001020000000000000003 = 01 ac02 01",
        "41 0101 03 01 03 01 00000000000001020000000000000003 =",
    ];
    assert_eq!(stored, expected.map(|pair| pair.replace(' ', "")));

    check(&mut bench, &[(client, "XGROUP DESTROY s h", ":1")]);
    assert_eq!(bench.state().tree().len(), 4, "nothing of the group is left");
}
