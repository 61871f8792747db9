//! Clients share a log that is too slow for all of them.

use std::time::Duration;

use redis_engine::{ClientId, Settings};

use crate::overload_rig::{BYTES_PER_SECOND, Rig};

const SECOND: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(5);
const PATIENT: Duration = Duration::from_secs(100);

/// Ways to write the value `$` under the key `#`.
const SET: &str = "SET # $";
const SCRIPT: &str = "EVAL 'return redis.call(\"SET\", KEYS[1], ARGV[1])' 1 # $";
const TRANSACTION: &str = "MULTI; SET # $; EXEC";
const SCRIPT_IN_TRANSACTION: &str = "MULTI; EVAL 'return redis.call(\"SET\", KEYS[1], ARGV[1])' 1 # $; EXEC";
const NEW_SCRIPT: &str = "EVAL 'return redis.call(\"SET\", KEYS[1], 1) -- # $' 1 #";
const SCRIPT_THAT_DELETES_FIRST: &str =
    "EVAL 'redis.call(\"DEL\", KEYS[1]) redis.call(\"SET\", KEYS[1], ARGV[1])' 1 # $";
const PIPELINE: &str = "SET #a $; SET #b $; SET #c $; SET #d $";

/// Sends one of those with a new key, and with so many bytes in all its values.
fn write(rig: &mut Rig, form: &str, size_bytes: usize, timeout: Duration) -> ClientId {
    let value = "v".repeat(size_bytes / form.matches('$').count());
    let requests = form.replace('#', &format!("k{}", rig.calls.len())).replace('$', &value);
    rig.call(&requests, timeout)
}

/// A hundred patient clients have sent what takes the log ten seconds.
fn with_crowd(form: &str) -> Rig {
    let mut rig = Rig::new(Settings::default());
    assert_eq!(rig.ask("SET lock mine PX 60000", TIMEOUT), "+OK");

    for _ in 0..100 {
        write(&mut rig, form, BYTES_PER_SECOND / 10, PATIENT);
    }
    rig
}

/// Offers `factor` times the capacity for some seconds, from clients that time out.
fn offer(rig: &mut Rig, form: &str, size_bytes: usize, factor: usize, seconds: usize) {
    let per_tenth = factor * BYTES_PER_SECOND / size_bytes / 10;
    for _ in 0..10 * seconds {
        for _ in 0..per_tenth {
            write(rig, form, size_bytes, TIMEOUT);
        }
        rig.pass(SECOND / 10);
    }
}

#[test]
fn a_small_write_passes_a_crowd_of_large_ones_and_all_are_served() {
    for form in [SET, SCRIPT, TRANSACTION, SCRIPT_IN_TRANSACTION, NEW_SCRIPT, SCRIPT_THAT_DELETES_FIRST, PIPELINE] {
        let mut rig = with_crowd(form);
        for small in [SET, SCRIPT, TRANSACTION] {
            write(&mut rig, small, 10, 2 * SECOND);
            rig.pass(SECOND);
        }

        rig.pass(10 * SECOND);
        assert!(rig.calls.values().all(|call| call.answered_at.is_some()), "{form}");
        assert_eq!(rig.executor.statistics().errors, 0, "{form}");
    }
}

#[test]
fn reads_and_giving_back_need_no_turn() {
    let if_mine = |action| {
        format!("EVAL 'if redis.call(\"GET\", KEYS[1]) == ARGV[1] then return redis.call({action}) end' 1 lock mine")
    };

    for (requests, time_to_live) in [
        ("DEL lock", ":-2"),
        ("UNLINK lock", ":-2"),
        ("WATCH lock; GET lock; MULTI; DEL lock; EXEC", ":-2"),
        (&if_mine("\"DEL\", KEYS[1]"), ":-2"),
        ("PEXPIRE lock 900000", ":900"),
        (&if_mine("\"PEXPIRE\", KEYS[1], 900000"), ":900"),
        ("SET lock other", ":60"),
    ] {
        let mut rig = with_crowd(SCRIPT_THAT_DELETES_FIRST);
        rig.call(requests, PATIENT);

        let reply = rig.ask("EVAL 'return redis.call(\"TTL\", KEYS[1])' 1 lock", TIMEOUT);
        assert_eq!(reply, time_to_live, "{requests}");
    }
}

#[test]
fn a_crowd_of_deletions_has_a_limit_too() {
    let mut rig = Rig::new(Settings::default());
    let key = |number| format!("{number:01000}");
    rig.ask(&Vec::from_iter((0..100).map(|number| format!("SET {} v", key(number)))).join("; "), PATIENT);
    write(&mut rig, SET, 2 * BYTES_PER_SECOND, PATIENT);

    let before = rig.executor.statistics().commands;
    (0..100).for_each(|number| _ = rig.call(&format!("DEL {}", key(number)), PATIENT));
    assert!((5..20).contains(&(rig.executor.statistics().commands - before)));

    rig.pass(TIMEOUT);
    assert_eq!(rig.ask("DBSIZE", TIMEOUT), ":1");
}

#[test]
fn a_script_that_must_wait_takes_effect_once() {
    for script in [
        "redis.call(\"PUBLISH\", \"news\", 1) return redis.call(\"INCR\", \"n\")",
        "return redis.pcall(\"INCR\", \"n\")",
        "while true do local n = redis.pcall(\"INCR\", \"n\") if n == 1 then return n end end",
    ] {
        let mut rig = with_crowd(SET);
        let subscriber = rig.call("SUBSCRIBE news", PATIENT);

        assert_eq!(rig.ask(&format!("EVAL '{script}' 0; GET n"), TIMEOUT), ":1 1", "{script}");
        assert_eq!(rig.calls[&subscriber].replies().matches("message").count(), script.matches("PUBLISH").count());
        assert_eq!(rig.executor.statistics().errors, 0, "{script}");
    }
}

#[test]
fn most_of_the_capacity_serves_clients_that_time_out() {
    for (form, size_bytes, factor) in [
        (SET, 2_000, 2),
        (SET, 4_000, 10),
        (SET, 40_000, 2),
        (SET, 40_000, 10),
        (SCRIPT, 20_000, 2),
        (TRANSACTION, 20_000, 2),
        (PIPELINE, 40_000, 10),
    ] {
        let mut rig = Rig::new(Settings::default());
        offer(&mut rig, form, size_bytes, factor, 12);
        let steady = rig.now();
        offer(&mut rig, form, size_bytes, factor, 8);

        let succeeded = rig.calls.values().filter(|call| call.answered_at > Some(steady)).count();
        let percent = 100 * succeeded * size_bytes / (8 * BYTES_PER_SECOND);
        assert!(percent >= 85, "{percent} % for {form} with {size_bytes} bytes, at {factor} times the capacity");
    }
}

#[test]
fn nothing_runs_for_a_client_that_has_given_up() {
    let mut rig = with_crowd(SET);
    for form in [SET, SCRIPT, TRANSACTION, PIPELINE] {
        write(&mut rig, form, BYTES_PER_SECOND / 10, SECOND);
    }

    rig.pass(12 * SECOND);
    assert_eq!(rig.ask("DBSIZE", TIMEOUT), ":101");
}

/// As with `echo SET k v | nc`.
#[test]
fn a_client_that_closes_at_once_has_its_writes_applied() {
    let mut rig = with_crowd(SET);
    for delay_ms in [0, 400] {
        write(&mut rig, PIPELINE, BYTES_PER_SECOND / 10, Duration::from_millis(delay_ms));
    }

    rig.pass(12 * SECOND);
    assert_eq!(rig.ask("DBSIZE", TIMEOUT), ":109");
}

#[test]
fn neither_a_large_write_nor_a_patient_client_starves_in_a_crowd() {
    let mut rig = Rig::new(Settings::default());
    offer(&mut rig, SET, 10_000, 4, 8);

    let large = write(&mut rig, SET, 100_000, TIMEOUT);
    let patient = Vec::from_iter((0..10).map(|_| write(&mut rig, SET, 10_000, 2 * TIMEOUT)));
    offer(&mut rig, SET, 10_000, 4, 10);

    assert!(patient.iter().chain([&large]).all(|id| rig.calls[id].answered_at.is_some()));
}

#[test]
fn no_modest_write_fails_beside_a_greedy_pipeline() {
    let mut rig = Rig::new(Settings::default());
    let value = "v".repeat(2_000);
    let bulk = Vec::from_iter((0..1_000).map(|number| format!("SET bulk{number} {value}")));
    let greedy = rig.call(&bulk.join("; "), PATIENT);

    for _ in 0..120 {
        write(&mut rig, SET, 2_000, 2 * SECOND);
        rig.pass(SECOND / 10);
    }

    rig.pass(2 * SECOND);
    assert!(rig.calls.values().all(|call| call.answered_at.is_some()));
    assert!(rig.calls[&greedy].answered_at > Some(10 * SECOND));
}

#[test]
fn nobody_is_read_while_the_writes_that_wait_fill_their_share_of_the_buffers() {
    let mut rig = Rig::new(Settings { buffer_bytes: 8 << 20, ..Settings::default() });
    for writers in 1..=13 {
        write(&mut rig, SET, 100_000, PATIENT);
        assert_eq!(rig.executor.is_congested(), writers == 13);
    }

    rig.pass(SECOND);
    assert!(!rig.executor.is_congested());
}
