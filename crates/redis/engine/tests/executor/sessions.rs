//! Connections outlive their executor. Each command runs once, or the connection is closed.

use std::time::Duration;

use redis_engine::{ClientEvent, ClientId, Event};

use crate::session_rig::{PATIENCE, Rig, peer};
use crate::support::{MIB, ending_in, lines};

const SECOND: Duration = Duration::from_secs(1);

/// Whatever the place in the input, and whether the entry or only the reply is lost.
#[test]
fn a_failure_after_any_byte_changes_no_reply() {
    let input = lines(
        "SELECT 3; CLIENT SETNAME me; INCR n; MULTI; INCR n; MULTI; LPUSH l a b; EXEC; CLIENT REPLY SKIP; INCR n; BLPOP l 1; \
         MULTI; NONSENSE; INCR n; EXEC; EVAL \"return redis.call('INCR','n')\" 0; CLIENT GETNAME; GET n; SELECT 0; GET n; QUIT",
    );
    let mut undisturbed = Rig::with_connections(1);
    undisturbed.send(0, &input);
    let expected = undisturbed.read(0);

    for (answered, requests_left) in (0..input.len()).flat_map(|length| [(length, 0), (length, usize::MAX)]) {
        let in_flight = input.len().min(answered + 90);
        let mut rig = Rig::with_connections(1);
        rig.send(0, &input[..answered]);
        let first = rig.read(0);

        rig.requests_left = requests_left;
        rig.connections[0].is_deaf = true;
        rig.send(0, &input[answered..in_flight]);
        rig.read(0);
        rig.crash();

        rig.begin_resuming(0);
        rig.send(0, &input[in_flight..]);
        assert_eq!(format!("{first} {}", rig.read(0)).trim(), expected, "after {answered} bytes");
    }
}

#[test]
fn replies_survive_the_failure_of_the_executor_that_replays_them() {
    let mut rig = Rig::with_connections(1);
    for _ in 0..3 {
        rig.ask_in_vain(0, "INCR n");
        rig.crash();
        rig.begin_resuming(0);
    }

    assert_eq!(rig.ask(0, "INCR n"), ":1 :2 :3 :4");
}

#[test]
fn a_command_that_ends_every_leader_is_given_up() {
    let mut rig = Rig::with_connections(1);
    rig.send(0, &lines("INCR n"));
    for _ in 0..6 {
        rig.crash();
        rig.begin_resuming(0);
    }

    assert_eq!(rig.closed, ["unknown_outcome"]);
}

#[test]
fn a_link_that_was_given_up_brings_no_input() {
    let mut rig = Rig::with_connections(1);
    let former = rig.connections[0].id;
    let (late_ticket, _) = rig.connections[0].session.attach(1);
    rig.ask_in_vain(0, "INCR n");
    rig.connections[0].session.note_input(&lines("INCR n"));
    assert_eq!(rig.resume(0), ":1 :2");

    rig.executor.step(Event::Client(ClientId(99), ClientEvent::opened(peer(), Some(late_ticket))));
    for id in [former, ClientId(99)] {
        rig.executor.step(Event::Client(id, ClientEvent::Input(lines("INCR n").as_slice().into())));
    }
    assert_eq!(rig.ask(0, "GET n"), "2");
}

#[test]
fn a_read_in_front_of_a_committed_write_is_not_repeated() {
    for (requests_for_read, expected) in [(0, "$-1 :1"), (usize::MAX, "closed")] {
        let mut rig = Rig::with_connections(1);
        rig.requests_left = requests_for_read;
        rig.ask_in_vain(0, "GET n");
        rig.requests_left = usize::MAX;
        rig.ask_in_vain(0, "INCR n");

        rig.crash();
        assert_eq!(rig.resume(0), expected);
    }
}

#[test]
fn what_is_too_long_to_keep_closes_only_its_own_connection() {
    let mut rig = Rig::with_connections(4);
    rig.send(0, &ending_in(&["SET", "long"], 2 * MIB));
    assert_eq!(rig.read(0), "+OK");
    rig.ask(1, "GET long");
    rig.ask_in_vain(2, "GETDEL long");
    rig.send(3, &ending_in(&["SET", "long"], MIB));

    rig.crash();
    (0..4).for_each(|index| drop(rig.resume(index)));

    assert_eq!(rig.closed, ["lost_reply", "lost_reply", "request_memory"]);
    assert_eq!(rig.ask(0, "EXISTS long"), ":0");
}

#[test]
fn the_log_holds_the_replies_of_writes_and_no_long_reads() {
    let value = "v".repeat(15_000);
    for (requests, is_recorded) in [
        ("GET page; INCR n", false),
        ("INCR n; GET page", false),
        ("MULTI; GET page; INCR n; EXEC", false),
        ("GETEX page EX 100", false),
        ("EVAL \"redis.call('INCR','n') return redis.call('GET','page')\" 0", false),
        ("GETDEL page", true),
        ("LPOP jobs", true),
        ("BLPOP jobs 0", true),
        ("XREADGROUP GROUP g me STREAMS s >", true),
    ] {
        let mut rig = Rig::with_connections(1);
        rig.ask(0, &format!("SET page {value}; RPUSH jobs {value}; XADD s 1 f {value}; XGROUP CREATE s g 0"));
        rig.entries.clear();

        rig.ask_in_vain(0, requests);
        assert_eq!(rig.entries.concat().len() > 1_000, is_recorded, "{requests}");

        rig.crash();
        assert!(rig.resume(0).ends_with(if is_recorded { &value } else { "closed" }), "{requests}");
    }
}

/// The workers of BullMQ take their jobs in this way.
#[test]
fn a_job_that_a_script_has_taken_outlasts_a_crash() {
    let data = "v".repeat(2_000);
    let mut rig = Rig::with_connections(1);
    rig.ask(0, &format!("HSET job data {data}; RPUSH wait job"));

    rig.ask_in_vain(0, "EVAL \"return redis.call('HGETALL', redis.call('RPOPLPUSH','wait','active'))\" 0");
    rig.crash();
    assert!(rig.resume(0).ends_with(&data));
}

#[test]
fn a_leader_that_has_skipped_batches_does_not_guess() {
    let mut rig = Rig::with_connections(2);
    rig.ask(1, "PING");
    rig.ask_in_vain(0, "INCR n");

    // Like a snapshot, a clone has no notes.
    rig.state = rig.state.clone();
    rig.crash();

    assert_eq!([rig.resume(0), rig.resume(1), rig.ask(1, "GET n")], ["closed", "", "1"]);
    assert_eq!(rig.closed, ["unknown_outcome"]);
}

#[test]
fn a_batch_that_a_large_deletion_has_split_is_not_repeated() {
    for (committed_entries, expected) in [(0, ":1 +OK"), (1, "closed"), (2, ":1 +OK")] {
        let mut rig = Rig::with_connections(1);
        rig.requests_left = committed_entries;
        rig.ask_in_vain(0, "INCR n; FLUSHALL");

        rig.crash();
        assert_eq!(rig.resume(0), expected);
    }
}

#[test]
fn a_client_keeps_its_id_and_its_scripts_through_failovers() {
    let mut rig = Rig::with_connections(1);
    assert_eq!(rig.ask(0, "CLIENT ID; EVAL \"return 1\" 0"), ":1 :1");
    rig.ask(0, "PING");
    for _ in 0..2 {
        rig.crash();
        rig.resume(0);
        rig.ask(0, "PING");
    }

    assert_eq!(rig.ask(0, "CLIENT ID; EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0"), ":1 :1");
    rig.connect();
    assert_eq!(rig.ask(1, "CLIENT KILL ID 1"), ":1");
}

/// arq takes a failed `EXEC` for proof that its job exists already.
#[test]
fn a_watch_fails_only_if_its_key_has_changed_before_or_after_the_failure() {
    let cases = [("SET other 1", "*0"), ("SET k 1", "*-1"), ("SET new 1; DEL new", "*-1"), ("SWAPDB 0 1", "*-1")];
    for ((write, expected), is_before) in cases.into_iter().flat_map(|case| [(case, true), (case, false)]) {
        let mut rig = Rig::with_connections(2);
        rig.ask(0, "SET k 1; COPY k k DB 1; WATCH k new; MULTI");
        rig.hand_over();
        assert_eq!([rig.resume(0), rig.resume(1)], ["", ""]);

        rig.connections[0].is_deaf = true;
        rig.ask(1, if is_before { write } else { "PING" });
        rig.crash();
        rig.resume(1);
        rig.ask(1, if is_before { "PING" } else { write });

        rig.resume(0);
        assert_eq!(rig.ask(0, "EXEC"), expected, "{write}, {is_before}");
    }
}

#[test]
fn a_watch_that_no_executor_has_kept_for_a_while_fails() {
    let lose_link = |rig: &mut Rig| rig.executor.step(Event::Client(rig.connections[0].id, ClientEvent::Lost));
    for interrupt in [Rig::crash, lose_link] {
        let mut rig = Rig::with_connections(1);
        rig.ask(0, "WATCH k");
        rig.connections[0].is_deaf = true;
        interrupt(&mut rig);
        rig.connect();
        rig.ask(1, "SET k 1");

        rig.crash();
        rig.resume(0);
        assert_eq!(rig.ask(0, "MULTI; EXEC; MULTI; EXEC"), "+OK *-1 +OK *0");
    }
}

#[test]
fn scripts_that_are_used_once_do_not_fill_the_map() {
    let mut rig = Rig::with_connections(6);
    for number in 0..6 * 110 {
        rig.ask(number % 6, &format!("EVAL \"return {number}\" 0"));
    }

    assert_eq!((rig.state.tree().len(), rig.entries.len()), (500, 600));
}

#[test]
fn a_blocked_command_keeps_its_deadline_and_its_place_in_a_stream() {
    let mut rig = Rig::with_connections(3);
    rig.ask(0, "BLPOP jobs 3");
    rig.ask(1, "XREAD BLOCK 0 STREAMS s $");
    rig.advance(2 * SECOND);

    rig.crash();
    rig.resume(2);
    rig.ask(2, "XADD s 5-1 f v");
    assert!(rig.resume(1).ends_with("5-1 *2 f v"));

    assert_eq!(rig.resume(0), "");
    rig.advance(SECOND);
    assert_eq!(rig.read(0), "*-1");
}

#[test]
fn a_job_stays_with_a_worker_that_comes_back_and_only_with_that() {
    for change in [Rig::crash, Rig::hand_over] {
        let mut rig = Rig::with_connections(2);
        rig.ask(0, "RPUSH jobs a b c; BLPOP jobs 0");
        rig.ask(1, "BLPOP jobs 0; BLPOP jobs 0");

        change(&mut rig);
        rig.resume(0);
        rig.advance(PATIENCE);
        assert_eq!(rig.ask(0, "LRANGE jobs 0 -1"), "*2 b c");

        // Its host has never acknowledged the job.
        rig.executor.step(Event::Client(rig.connections[0].id, ClientEvent::Closed));
        rig.connect();
        assert_eq!(rig.ask(2, "LRANGE jobs 0 -1"), "*3 a b c");
    }
}

#[test]
fn the_job_of_a_lost_worker_outlasts_leaders_that_fail_while_they_wait_for_it() {
    let mut rig = Rig::with_connections(2);
    rig.ask(0, "RPUSH jobs a b");
    rig.ask_in_vain(1, "BLPOP jobs 0");

    for _ in 0..3 {
        rig.crash();
        rig.resume(0);
        rig.advance(PATIENCE / 2);
        assert_eq!(rig.ask(0, "LRANGE jobs 0 -1"), "*1 b");
    }

    rig.advance(PATIENCE / 2);
    assert_eq!(rig.ask(0, "LRANGE jobs 0 -1"), "*2 a b");
}

#[test]
fn caches_are_emptied_in_whatever_order_their_connections_come_back() {
    for order in [[0, 1, 2], [2, 1, 0]] {
        let mut rig = Rig::with_connections(3);
        rig.ask(0, "SUBSCRIBE __redis__:invalidate");
        rig.ask(1, "CLIENT TRACKING ON REDIRECT 1");
        rig.ask(2, "HELLO 3; CLIENT TRACKING ON BCAST PREFIX k");

        rig.crash();
        order.into_iter().for_each(|index| rig.begin_resuming(index));
        rig.ask(1, "SET key 1");

        assert_eq!(rig.read(0), "*3 message __redis__:invalidate $-1");
        assert_eq!(rig.read(2), ">2 invalidate _ >2 invalidate *1 key");
    }
}

fn subscribed() -> Rig {
    let mut rig = Rig::with_connections(2);
    rig.ask(0, "SUBSCRIBE old; RESET; SUBSCRIBE news other; UNSUBSCRIBE other");
    rig.ask(1, "PUBLISH news 1");
    rig.read(0);
    rig
}

#[test]
fn after_a_planned_change_publishers_wait_for_the_subscribers_but_not_for_ever() {
    for (delay, heard, replies) in [(Duration::ZERO, "*3 message news 2", ":1 *1 news"), (PATIENCE, "closed", ":0 *0")]
    {
        let mut rig = subscribed();
        rig.hand_over();
        rig.resume(1);
        assert_eq!(rig.ask(1, "PUBLISH news 2; PUBSUB CHANNELS"), "");

        rig.advance(delay);
        assert_eq!([rig.resume(0), rig.read(1)], [heard, replies]);
    }
}

#[test]
fn after_a_failure_a_subscriber_stays_only_if_it_has_missed_nothing() {
    for (is_deaf, pause, expected) in [(false, SECOND, ""), (true, SECOND, "closed"), (true, Duration::ZERO, "closed")]
    {
        let mut rig = subscribed();
        rig.connections[0].is_deaf = is_deaf;
        rig.ask(1, "PUBLISH news 2");
        rig.advance(pause);
        rig.read(0);

        rig.crash();
        assert_eq!(rig.resume(0), expected);
    }
}

#[test]
fn a_client_that_waits_for_news_of_the_leader_or_of_all_commands_is_closed() {
    for request in ["SUBSCRIBE +switch-master", "MONITOR"] {
        let mut rig = Rig::with_connections(1);
        rig.ask(0, request);

        rig.hand_over();
        assert_eq!(rig.resume(0), "closed");
    }
}

#[test]
fn no_subscriber_gets_a_message_twice() {
    for (channel, expected) in [("news", "closed"), ("other", ":0")] {
        let mut rig = subscribed();
        rig.ask_in_vain(1, "PUBLISH news 2");
        rig.crash();
        rig.connect();
        rig.ask(2, &format!("SUBSCRIBE {channel}"));

        assert_eq!([rig.resume(1), rig.read(2)], [expected, ""]);
    }
}

#[test]
fn a_message_stays_in_doubt_through_an_executor_that_hands_over() {
    let mut rig = subscribed();
    rig.ask_in_vain(1, "PUBLISH news 2");
    assert_eq!(rig.read(0), "*3 message news 2");

    rig.executor.step(Event::HandoverPlanned { leaving_gateway: None });
    assert_eq!(rig.resume(1), "");
    rig.hand_over();

    assert_eq!([rig.resume(0), rig.resume(1), rig.read(0)], ["", "closed", ""]);
}

/// Nodes of different releases read these bytes.
#[test]
fn notes_and_tickets_are_frozen() {
    let mut rig = Rig::with_connections(1);
    rig.ask(0, "RESET; SUBSCRIBE c; UNSUBSCRIBE; SELECT 2; CLIENT TRACKING ON; SET k v; BLPOP l 1");
    let (ticket, _) = rig.connections[0].session.attach(9);

    let profile = b"\x12\x01\0\0\x02\0\0\0\0\0\0\0\0\x01\0\0\0\0\0".as_slice();
    let blocked = b"\x48\x01\xe8\x07\0".as_slice();
    let edits = [b"\x05\x04\x02\0\x01c\x03\0\x01c\x01", blocked, b"\0", profile].concat();
    let note = [b"\x03\xf0\0\0\0\x82\x01\x01\0\x01\x48\0", edits.as_slice(), b"\0\0\x56+RESET"].concat();
    assert_eq!(rig.entries[0][14..][..note.len()], note);

    let expected = [b"\0\x01\x09\x01\x48\x48", profile, b"\x01", blocked, b"\0\x53\0\0\0"].concat();
    assert_eq!(postcard::to_vec(&ticket).unwrap(), expected);
}

/// The comparison with Redis and the fuzzer rely on this.
#[test]
fn the_connections_of_the_bench_have_sessions() {
    use crate::support::Talk;

    let mut bench = redis_engine::Bench::default();
    let [client, old] = [bench.connect(), bench.connect_without_session()];
    assert_eq!(bench.ask(client, "SELECT 3; SET a 1; MULTI; INCR a"), "+OK +OK +OK +QUEUED");

    bench.replace_leader();

    assert_eq!(bench.ask(client, "EXEC"), "*1 :2");
    assert_eq!(bench.closed, [old].into());
}
