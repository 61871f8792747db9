//! `MONITOR`, `SLOWLOG`, `LATENCY` and `MODULE`, whose replies equal those of Redis except for addresses and durations.

use crate::frame::Frame;
use crate::ours::Ours;
use crate::side::Event;
use crate::tests::redis;
use crate::twins::Twins;

/// Sends requests, which `; ` separates, one at a time. Each step names its connection.
fn compare(steps: &[(usize, &str)], normalize: fn(usize, &mut Vec<Frame>)) {
    let Some(mut theirs) = redis() else { return };
    let mut ours = Ours::default();
    let mut twins = Twins::new(&mut ours, &mut theirs).unwrap();
    for (connection, requests) in steps {
        for request in requests.split("; ") {
            let event = Event::Send(*connection, format!("{request}\r\n").into());
            twins.compare(request.to_owned(), &event, normalize).unwrap();
        }
    }
}

#[test]
fn a_monitor_sees_what_it_sees_in_redis() {
    let every_byte: String = (0..=u8::MAX).map(|byte| format!("\\x{byte:02x}")).collect();
    let steps = [
        (0, "MONITOR; MONITOR; ECHO own; GET a; SET a 1; PUBLISH a b; EVAL_RO 'return 1' 0"),
        (1, &format!("SELECT 1; set a \"{every_byte}\"; LPUSH a ''; SELECT 0; nonsense; GET")),
        (1, "MULTI; INCR a; EVAL \"redis.call('select', 2) redis.call('get', 'a')\" 0; MONITOR; EXEC"),
        (1, "AUTH default secret; HELLO 3 AUTH default secret SETNAME name"),
        (1, "CONFIG GET save; CLIENT KILL ID 999; CLIENT NO-EVICT on; SCRIPT FLUSH; SLOWLOG RESET"),
        (1, "LATENCY LATEST; LATENCY HISTORY a; LATENCY HISTOGRAM a; LATENCY RESET; MODULE LIST"),
        (2, "BLPOP jobs 0"),
        (1, "RPUSH jobs a"),
        (0, "RESET; GET a; HELLO 3; MONITOR"),
        (1, "QUIT"),
        (0, "QUIT"),
    ];
    compare(&steps, |_, frames| {
        // The harness sends these two commands to Redis alone, and the reply to `HELLO` describes the server.
        let is_of_harness =
            |frame: &Frame| frame.line.ends_with(b"\"PING\"") || frame.line.ends_with(b"\"COUNT\" \"1\"");
        frames.retain(|frame| !is_of_harness(frame) && frame.kind != b'%');
        for frame in frames {
            let line = String::from_utf8_lossy(&frame.line);
            let is_address = |word: &str| word.starts_with("unix:") || word.starts_with("127.0.0.1:");
            frame.line = Vec::from_iter(line.split(' ').filter(|word| !is_address(word))).join(" ").into();
        }
    });
}

#[test]
fn the_slow_log_has_the_entries_and_errors_of_redis() {
    let steps = [
        (0, "SLOWLOG GET -2; SLOWLOG GET x; SLOWLOG GET 1 2; SLOWLOG GET 0; SLOWLOG LEN 1; SLOWLOG"),
        (0, "CONFIG GET slowlog-max-len; CONFIG SET slowlog-log-slower-than -2; CONFIG SET slowlog-log-slower-than 0"),
        (1, "CLIENT SETNAME app; AUTH default secret; nonsense; GET"),
        (1, &format!("SET {} {}", "k".repeat(128), "v".repeat(129))),
        (1, &format!("DEL{}; DEL{}", " k".repeat(31), " k".repeat(32))),
        (0, "SLOWLOG GET -1"),
    ];
    compare(&steps, |_, frames| {
        let is_log = |frame: &&mut Frame| frame.items.first().is_some_and(|entry| entry.items.len() == 6);
        for log in frames.iter_mut().filter(is_log) {
            log.items.retain(|entry| entry.items[5].string == b"app");
            assert_eq!(log.items.len(), 5);
            log.line.clear();
            // Of the ID, the times and the address, only the type is the same.
            for entry in &mut log.items {
                for index in [0, 1, 2, 4] {
                    entry.items[index] = Frame { kind: entry.items[index].kind, ..Frame::default() };
                }
            }
        }
    });
}
