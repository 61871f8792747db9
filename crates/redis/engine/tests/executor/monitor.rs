//! `MONITOR` with users, commits and limits. Its format is compared with that of Redis in `tests/clients/redis`.

use redis_engine::{Bench, ClientEvent, ClientId, Event, Standing};

use crate::commits::Node;
use crate::support::{MIB, Talk, bench_with, closures, ending_in};
use crate::users::user;

fn monitor_of(bench: &mut Bench) -> ClientId {
    let monitor = bench.connect();
    assert_eq!(bench.ask(monitor, "MONITOR"), "+OK");
    monitor
}

/// The commands that a monitor has been shown since the last call, without their quotes.
fn shown(bench: &mut Bench, monitor: ClientId) -> Vec<String> {
    let lines = String::from_utf8(bench.send(monitor, b"")).unwrap();
    lines.lines().map(|line| line.split_once("] ").unwrap().1.replace('"', "")).collect()
}

#[test]
fn a_command_is_shown_once_it_is_committed() {
    let mut node = Node::new();
    node.send(1, "MONITOR");
    node.settle();
    node.send(0, "SET a 1");
    assert_eq!(node.take(1), "+OK");
    node.settle();
    assert_eq!(node.take(1), r#"+1.000000 [0 127.0.0.1:1] "SET" "a" "1""#);
}

#[test]
fn a_request_that_runs_again_is_shown_once() {
    let bench = &mut Bench::default();
    bench.run("RPUSH jobs a; BLPOP jobs 0");
    let monitor = monitor_of(bench);
    bench.run("BLPOP jobs 0; PING");
    bench.executor.step(Event::HandoverPlanned { leaving_gateway: None });
    bench.run("RPUSH jobs b c; BRPOP jobs 0");
    bench.executor.step(Event::HandoverCancelled);
    assert_eq!(shown(bench, monitor), ["BLPOP jobs 0", "RPUSH jobs b c", "BRPOP jobs 0", "PING"]);
}

#[test]
fn no_password_is_shown_even_in_a_malformed_request() {
    let bench = &mut Bench::default();
    let monitor = monitor_of(bench);
    let id = bench.connect_as(user(Standing::Anonymous));
    bench.ask(id, "AUTH worker secret");
    bench.executor.step(Event::Client(id, ClientEvent::LoggedIn(Ok(user(Standing::Root)))));
    assert_eq!(shown(bench, monitor), ["AUTH (redacted) (redacted)"]);

    bench.run("HELLO AUTH a secret; HELLO 3 a secret; HELLO 3 AUTH setname secret; MULTI; AUTH secret; EXEC");
    bench.run("CONFIG SET requirepass secret; ACL SETUSER a >secret");
    let lines = shown(bench, monitor);
    assert!(lines.len() == 6 && !lines.concat().contains("secret"), "{lines:?}");
}

#[test]
fn only_root_monitors_and_only_while_it_is_root() {
    let mut bench = Bench::default();
    let restricted = bench.connect_as(user(Standing::Restricted));
    assert!(bench.ask(restricted, "MONITOR").starts_with("-NOPERM"));
    let root = bench.connect_as(user(Standing::Root));
    assert_eq!(bench.ask(root, "MONITOR; AUTH worker secret"), "+OK");
    assert!(bench.run("CLIENT LIST").contains("flags=O"));
    bench.executor.step(Event::Client(root, ClientEvent::LoggedIn(Ok(user(Standing::Restricted)))));
    bench.run("SET a secret");
    assert_eq!(bench.ask(root, ""), "+OK");
    assert_eq!(closures(&mut bench), [("revoked", 1)]);
}

#[test]
fn a_monitor_that_does_not_read_is_closed_and_delays_nobody() {
    let bench = &mut bench_with(|settings| settings.buffer_bytes = MIB);
    let stalled = monitor_of(bench);
    let reader = monitor_of(bench);
    let writer = bench.connect();
    for _ in 0..10 {
        assert_eq!(bench.send(writer, &ending_in(&["SET", "a"], 32 << 10)), b"+OK\r\n");
        assert_eq!(shown(bench, reader).len(), 1);
    }
    assert_eq!(bench.closed, [stalled].into());
    assert_eq!(closures(bench), [("slow_subscriber", 1)]);
}

#[test]
fn the_commands_of_a_request_that_was_undone_are_not_shown() {
    let bench = &mut Bench::default();
    let monitor = monitor_of(bench);
    let script = "redis.call('incr', 'n') pcall(string.rep, 'x', 1e8)";
    assert!(bench.run(&format!("EVAL \"{script}\" 0")).contains("undone"));
    assert_eq!(shown(bench, monitor), [format!("EVAL {script} 0")]);
    let too_much: String = (0..5).map(|key| format!("SETRANGE {key} {} x; ", 15 * MIB)).collect();
    assert!(bench.run(&format!("MULTI; {too_much}EXEC")).contains("undone"));
    assert_eq!(shown(bench, monitor), ["MULTI", "EXEC"]);
}
