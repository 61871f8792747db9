//! Client-side caching: no invalidation is lost, and the table is bounded. `tests/clients/redis` compares the replies with those of Redis.

use std::collections::BTreeMap;
use std::time::Duration;

use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;
use redis_engine::{Bench, ClientEvent, ClientId, Event, Standing};
use redis_resp::Reply;

use crate::support::{MIB, Talk, bench_with, closures, fill, lines, strings};
use crate::users::user;

fn tracking(bench: &mut Bench, options: &str) -> ClientId {
    let id = bench.connect();
    bench.ask(id, "HELLO 3");
    assert_eq!(bench.ask(id, &format!("CLIENT TRACKING ON {options}")), "+OK");
    id
}

/// A client that keeps what it reads until that is invalidated.
struct Cache {
    id: ClientId,
    copies: BTreeMap<String, Reply>,
}

impl Cache {
    /// Sends requests, and follows all that arrives. In an array, the first string is a key, and its value follows.
    fn send(&mut self, bench: &mut Bench, requests: &str) {
        let mut received = &*bench.send(self.id, &lines(requests));
        while let Some((reply, length)) = Reply::decode(received).unwrap() {
            received = &received[length..];
            if let Reply::Push(items) = &reply {
                self.copies.retain(|key, _| items[1] != Reply::Null && !strings(&items[1]).contains(key));
            } else if let Reply::Array(items) = reply
                && let Some(echo) = items.iter().position(|item| matches!(item, Reply::Bulk(_)))
            {
                self.copies.insert(strings(&items[echo]).remove(0), items[echo + 1].clone());
            }
        }
    }
}

#[test]
fn a_cache_that_follows_its_invalidations_is_never_wrong() {
    const READS: [&str; 3] = [
        "MULTI; ECHO @; GET @; EXEC",
        "MULTI; INCR @; ECHO @; GET @; INCR %; EXEC",
        "EVAL \"return {ARGV[1], redis.call('GET', ARGV[1]), redis.call('INCR', ARGV[2])}\" 0 @ %",
    ];
    const WRITES: [&str; 7] = [
        "INCR @",
        "SET @ 1 PX 90",
        "RENAME @ %",
        "MOVE @ 1",
        "SWAPDB 0 1",
        "FLUSHDB",
        "MULTI; INCR @; LPUSH % a b; DEL %; EXEC",
    ];
    let mut checked = 0;
    for seed in 0..crate::share::share(20).into() {
        let mut random = Pcg64Mcg::seed_from_u64(seed);
        let mut below = |bound: usize| random.next_u32() as usize % bound;
        // The table has room for four copies.
        let mut bench = bench_with(|settings| settings.buffer_bytes = 68 << 10);
        let keys = Vec::from_iter((0..5).map(|number| format!("{number:02000}")));
        let mut caches =
            ["", "", "BCAST"].map(|options| Cache { id: tracking(&mut bench, options), copies: BTreeMap::new() });
        let witness = bench.connect();
        for _ in 0..150 {
            let form = if below(3) > 0 { READS[below(READS.len())] } else { WRITES[below(WRITES.len())] };
            caches[below(3)].send(&mut bench, &form.replace('@', &keys[below(5)]).replace('%', &keys[below(5)]));
            bench.executor.step(Event::DiskFull(below(4) == 0));
            bench.advance(Duration::from_millis(60));
            for cache in &mut caches {
                cache.send(&mut bench, "PING");
                for (key, copy) in &cache.copies {
                    assert_eq!(bench.reply(witness, &format!("GET {key}")), *copy, "seed {seed}, after {form}");
                    checked += 1;
                }
            }
        }
        assert_eq!(closures(&mut bench), []);
    }
    assert!(checked > crate::share::share(20) * 150, "{checked}");
}

#[test]
fn a_full_table_invalidates_each_key_that_it_forgets() {
    let mut bench = bench_with(|settings| settings.buffer_bytes = MIB);
    let id = tracking(&mut bench, "");
    let told: usize = (0..500).map(|key| bench.ask(id, &format!("GET {key:0912}")).matches("invalidate").count()).sum();
    assert_eq!(told, 500 - 128);
    assert!(bench.run("INFO stats").contains("tracking_total_keys:128 "));
}

#[test]
fn an_invalidation_waits_for_the_commit_of_its_change() {
    let mut bench = Bench::default();
    let id = tracking(&mut bench, "");
    bench.ask(id, "GET key");
    let writer = bench.connect();
    bench.executor.step(Event::Client(writer, ClientEvent::Input(lines("SET key 1").as_slice().into())));
    assert!(bench.executor.work().dispatches.iter().all(|dispatch| dispatch.delivery.bytes.is_empty()));
}

#[test]
fn a_client_that_does_not_read_is_closed_and_holds_no_writer_up() {
    let mut bench = bench_with(|settings| settings.buffer_bytes = MIB);
    let id = tracking(&mut bench, "BCAST");
    fill(&mut bench, 2_000, "SET $ 1");
    assert_eq!(closures(&mut bench), [("slow_subscriber", 1)]);
    assert!(bench.send(id, b"").len() < MIB + MIB / 4);
    assert!(bench.closed.contains(&id));
}

#[test]
fn an_element_that_is_pushed_back_is_nobodys_own_write() {
    let mut bench = Bench::default();
    let worker = bench.connect();
    bench.send_unread(worker, "RPUSH jobs a; BLPOP jobs 0");
    let id = tracking(&mut bench, "NOLOOP");
    assert_eq!(bench.ask(id, "LLEN jobs"), ":0");
    bench.executor.step(Event::Client(worker, ClientEvent::Closed));
    assert_eq!(bench.ask(id, "LLEN jobs"), ">2 invalidate *1 jobs :1");
}

#[test]
fn a_user_learns_only_of_its_keys_and_reaches_only_its_connections() {
    let mut bench = Bench::default();
    let stranger = bench.connect();
    let id = bench.connect_as(user(Standing::Restricted));
    assert!(bench.ask(id, &format!("CLIENT TRACKING ON REDIRECT {}", stranger.0)).ends_with("does not exist"));
    bench.ask(id, "HELLO 3; CLIENT TRACKING ON BCAST");
    bench.run("MSET own 1 secret 2; SET secret 3; SELECT 2; SET own 4");
    assert_eq!(bench.ask(id, "PING"), ">2 invalidate *1 own +PONG");
}

#[test]
fn a_copy_is_not_forgotten_for_an_own_write_that_is_undone() {
    let mut bench = Bench::default();
    let id = tracking(&mut bench, "NOLOOP");
    let too_much: String = (0..5).map(|key| format!("SETRANGE {key} {} x; ", 15 * MIB)).collect();
    let replies = bench.ask(id, &format!("GET key; MULTI; SET key 1; CLIENT TRACKING ON NOLOOP; {too_much}EXEC"));
    assert!(replies.contains("were undone") && replies.ends_with(">2 invalidate _"), "{replies}");
}

#[test]
fn a_broadcast_cache_is_emptied_once_if_it_misses_a_change_for_a_lost_right() {
    let mut bench = Bench::default();
    let user = user(Standing::Restricted);
    let id = bench.connect_as(user.clone());
    bench.ask(id, "HELLO 3; CLIENT TRACKING ON BCAST");
    user.is_revoked.store(true, std::sync::atomic::Ordering::Relaxed);
    for expected in [">2 invalidate _ +PONG", "+PONG"] {
        bench.run("INCR own");
        assert_eq!(bench.ask(id, "PING"), expected);
    }
}
