//! `SLOWLOG` with commits, users and limits. Its format is compared with that of Redis in `tests/clients/redis`.

use std::time::Duration;

use redis_engine::{Bench, Event, Reporting, Standing};

use crate::commits::Node;
use crate::support::Talk;
use crate::users::user;

#[test]
fn it_has_the_threshold_of_the_server_and_the_requests_that_are_reported() {
    let mut node = Node::new();
    node.executor
        .step(Event::Reporting(Reporting { slow_threshold: Some(Duration::from_millis(5)), ..Reporting::default() }));
    node.send(0, "SET a 1; CLIENT SETNAME later");
    node.clock.now.update(|now| now + Duration::from_millis(7));
    node.settle();
    node.send(1, "SLOWLOG GET; CONFIG GET slowlog-log-*");
    node.settle();
    assert_eq!(node.take(1), "*1 *6 :0 :1 :7000 *3 SET a 1 127.0.0.1:1  *2 slowlog-log-slower-than 5000");
    assert_eq!(node.executor.take_report().unwrap().slow.len(), 1);
}

#[test]
fn it_is_bounded_and_a_refused_setting_changes_nothing() {
    let mut bench = Bench::default();
    let refused = bench.run("CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 1025");
    assert!(refused.ends_with("between 0 and 1024 inclusive"), "{refused}");
    assert_eq!(bench.run("CONFIG GET slowlog-*"), "*4 slowlog-log-slower-than -1 slowlog-max-len 128");
    bench.run(&format!("CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 1024{}", "; PING".repeat(500)));
    assert_eq!(bench.run("SLOWLOG LEN; CONFIG SET slowlog-max-len 3; SLOWLOG LEN"), ":128 +OK :3");
    assert_eq!(bench.run("SLOWLOG LEN; SLOWLOG RESET; SLOWLOG LEN"), ":3 +OK :0");
}

#[test]
fn it_needs_root_and_has_no_password() {
    let mut bench = Bench::default();
    bench.run("CONFIG SET slowlog-log-slower-than 0; AUTH secret; CONFIG SET requirepass secret; MIGRATE AUTH secret");
    let entries = bench.run("SLOWLOG GET");
    assert!(entries.contains("requirepass (redacted)") && !entries.contains("secret"), "{entries}");
    let id = bench.connect_as(user(Standing::Restricted));
    assert_eq!(bench.ask(id, "SLOWLOG GET; SLOWLOG LEN; SLOWLOG RESET").matches("-NOPERM").count(), 3);
}

#[test]
fn turning_it_off_does_not_silence_the_log_of_the_server() {
    let mut bench = Bench::default();
    bench.executor.step(Event::Reporting(Reporting { slow_threshold: Some(Duration::ZERO), ..Reporting::default() }));
    bench.run("CONFIG SET slowlog-log-slower-than -1; PING");
    assert_eq!(bench.executor.take_report().unwrap().slow.len(), 2);
    assert_eq!(bench.run("SLOWLOG LEN"), ":0");
}
