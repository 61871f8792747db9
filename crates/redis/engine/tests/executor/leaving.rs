//! A command belongs to its client, and ends with it.

use redis_engine::{ClientEvent, Doubt, Event, Presence};

use crate::session_rig::{PATIENCE, Rig};
use crate::support::lines;

/// How a worker waits, how a job is added, and a request whose reply ends with `job` while that waits.
const QUEUES: [(&str, &str, &str); 7] = [
    ("BRPOP q 0", "LPUSH q job", "LPOP q"),
    ("BLMPOP 0 1 q LEFT", "LPUSH q job", "LPOP q"),
    ("BLMOVE q active LEFT LEFT 0", "LPUSH q job", "LPOP q"),
    ("BRPOPLPUSH q active 0", "LPUSH q job", "LPOP q"),
    ("BZPOPMIN q 0", "ZADD q 1 job", "ZRANGE q 0 0"),
    ("BZMPOP 0 1 q MIN", "ZADD q 1 job", "ZRANGE q 0 0"),
    ("XREADGROUP GROUP g gone BLOCK 0 STREAMS s >", "XADD s * f job", "XREADGROUP GROUP g next STREAMS s >"),
];
const PRODUCER: usize = 0;
const WORKER: usize = 1;

fn with_group() -> Rig {
    let mut rig = Rig::with_connections(3);
    rig.ask(PRODUCER, "XGROUP CREATE s g $ MKSTREAM");
    rig
}

fn end_input(rig: &mut Rig) {
    rig.executor.step(Event::Client(rig.connections[WORKER].id, ClientEvent::InputEnded));
}

#[test]
fn only_reads_are_resent_for_a_client_that_may_have_left() {
    let mut presence = Presence::default();
    presence.note_end();
    let long = "GET k\r\n".repeat(1_000);

    for (answered, unanswered, is_resent) in [
        ("SET k v", "", true),
        ("MULTI; SET k v", "", true),
        ("PING", "AUTH secret\r\nSELECT 1\r\nGET k\r\nINFO\r\nXREAD BLOCK 0 STREAMS s $\r\n", true),
        ("PING", "GET k\r\nDEL k\r\n", false),
        ("PING", "GET k\r\nDE", false),
        ("PING", "BRPOP q 0\r\n", false),
        ("PING", "PUBLISH news 1\r\n", false),
        ("PING", "EVALSHA 1234 0\r\n", false),
        ("MULTI; SET k v", "EXEC\r\n", false),
        ("PING", &long, false),
    ] {
        let mut rig = Rig::with_connections(1);
        rig.ask(0, answered);
        rig.send(0, unanswered.as_bytes());

        let session = &rig.connections[0].session;
        assert_eq!(session.check_resending(presence.doubt(PATIENCE, None)).is_ok(), is_resent, "{unanswered:.30}");
        assert_eq!(session.check_resending(None), Ok(()));
    }
}

#[test]
fn after_an_absence_an_open_connection_keeps_its_wait_for_a_job_but_no_write() {
    for (wait, add, _) in QUEUES {
        for (unanswered, is_resent) in
            [(wait.to_owned(), true), (format!("{add}; {wait}"), false), (format!("{wait}; {add}"), false)]
        {
            let mut rig = Rig::with_connections(1);
            rig.send(0, &lines(&unanswered));

            let session = &rig.connections[0].session;
            assert_eq!(session.check_resending(Some(Doubt::NodeWasAbsent)).is_ok(), is_resent, "{unanswered}");
        }
    }
}

/// As with `echo SET k v | nc`.
#[test]
fn a_brief_planned_change_drops_no_write_of_a_closed_connection() {
    for (is_planned, request, is_sent) in
        [(true, "SET k v", true), (true, "BRPOP q 0", false), (false, "SET k v", false)]
    {
        let mut rig = Rig::with_connections(1);
        rig.ask(0, "PING");
        let settled = rig.executor.settled();
        if is_planned {
            rig.hand_over();
        }

        let session = &mut rig.connections[0].session;
        session.note_input(&lines(request));
        session.detach(settled).unwrap();
        assert_eq!(session.check_resending(Some(Doubt::ClosedAtOnce)).is_ok(), is_sent, "{request}");
    }
}

#[test]
fn a_worker_that_leaves_just_after_it_has_moved_gets_no_job() {
    for (wait, add, look) in QUEUES {
        let mut rig = with_group();
        rig.ask(WORKER, wait);
        rig.crash();
        rig.resume(PRODUCER);
        rig.ask(PRODUCER, add);

        rig.begin_resuming(WORKER);
        end_input(&mut rig);

        assert_eq!(rig.read(WORKER), "closed", "{wait}");
        assert!(rig.ask(PRODUCER, look).ends_with("job"), "{wait}");
    }
}

#[test]
fn a_worker_that_leaves_during_a_planned_change_gets_no_job() {
    for (wait, add, look) in QUEUES {
        let mut rig = with_group();
        rig.ask(2, "SUBSCRIBE news");
        rig.hand_over();

        // The new leader waits for the subscriber.
        for (client, request) in [(PRODUCER, add), (WORKER, wait)] {
            rig.resume(client);
            rig.ask(client, request);
        }
        end_input(&mut rig);
        rig.advance(PATIENCE);

        assert_eq!(rig.read(WORKER), "closed", "{wait}");
        assert!(rig.ask(PRODUCER, look).ends_with("job"), "{wait}");
    }
}

/// As with `echo BRPOP q 0 | nc`.
#[test]
fn a_worker_that_closes_its_half_gets_a_job_that_is_there_already() {
    for (wait, add, _) in QUEUES {
        let mut rig = with_group();
        rig.ask(PRODUCER, add);

        rig.send(WORKER, &lines(wait));
        end_input(&mut rig);

        assert!(rig.read(WORKER).contains("job"), "{wait}");
    }
}
