//! Logs with large deletions and with expiries, written at the feature levels whose rules differ.
//!
//! Below level 4, a command removes at most 10,000 keys, and leases that are due together end in one revision. The keys that are
//! left are the same at every level, and so is their hash. Only the revisions show that a log was replayed by the wrong rules.

use std::fs::write;

use kv_store::MAX_KEYS_PER_COMMAND;

use super::{SMALL, word};
use crate::patience::until;
use crate::releases::session::Session;

/// A few more than one command may remove below level 4.
const MANY: usize = MAX_KEYS_PER_COMMAND + 100;
/// The keys in one transaction, within the limit of level 0.
const BATCH: usize = 100;
/// The keys with a TTL of their own. They are written so fast that several are due together.
const BRIEF: usize = 40;

/// The first release's commands: a deletion by prefix, and TTLs.
pub(super) fn level_0(session: &mut Session) -> String {
    start_at(session, 0);
    expire_and_delete(session);
    replays_of_store(session)
}

/// The last level with limits on a revision.
pub(super) fn level_3(session: &mut Session) -> String {
    with_leases(session, 3)
}

/// The first level without them.
pub(super) fn level_4(session: &mut Session) -> String {
    with_leases(session, 4)
}

/// Redis data, whose deletions are logged pair by pair.
pub(super) fn level_5(session: &mut Session) -> String {
    with_redis(session, 5)
}

/// Redis data, whose deletions are one change each.
pub(super) fn level_8(session: &mut Session) -> String {
    with_redis(session, 8)
}

fn start_at(session: &mut Session, level: u32) {
    let member = session.cluster().member(1);
    session.run(&format!("start 1 --cluster {member} {SMALL} --max-feature-level {level}"));
    until(|| session.run("http /version").concat(), |version| version.contains(&format!("\"feature_level\":{level}")));
    session.run("raftctl set kept 1");
}

fn with_leases(session: &mut Session, level: u32) -> String {
    start_at(session, level);
    expire_and_delete(session);

    session.run("raftctl lease grant 240h --id 7e");
    fill(session, "r/", "--lease 7e");
    session.run("raftctl lease revoke 7e");

    // The lease must outlast the writing of its keys.
    session.run("raftctl lease grant 20s --id 7f");
    fill(session, "e/", "--lease 7f");
    await_expiry(session, "e/");

    replays_of_store(session)
}

fn expire_and_delete(session: &mut Session) {
    run_script(session, (0..BRIEF).map(|key| format!("set brief/{key} 1 --ttl 1s")));
    await_expiry(session, "brief/");

    fill(session, "d/", "");
    session.run("raftctl del --prefix d/");
}

fn fill(session: &mut Session, prefix: &str, flags: &str) {
    let sets = Vec::from_iter((0..MANY).map(|key| format!("set {prefix}{key} 1 {flags}")));
    run_script(session, sets.chunks(BATCH).map(|batch| format!("txn 'then {}'", batch.join("; "))));
}

fn run_script(session: &mut Session, lines: impl Iterator<Item = String>) {
    write(session.folder().join("script"), Vec::from_iter(lines).join("\n")).expect("the folder is writable");
    session.run("raftctl < script && rm script");
}

fn await_expiry(session: &mut Session, prefix: &str) {
    let scan = format!("raftctl scan {prefix} --keys --limit 1");
    until(|| session.run(&scan).concat(), |answer| !answer.contains(&format!("\"key\":\"{prefix}")));
}

fn replays_of_store(session: &mut Session) -> String {
    let replays = replays_after(session, &["op=del", "revoke", "expire"]);
    let events = format!("raftctl watch --prefix brief/ --from 1 --count {}", 2 * BRIEF);
    format!("{replays}start 1\nraftctl scan\n{events}\nraftctl incr kept\nstop")
}

fn with_redis(session: &mut Session, level: u32) -> String {
    start_at(session, level);
    let repeated = |word: fn(usize) -> String| String::from_iter((0..2_000).map(word));
    let pairs = repeated(|key| format!(" k{key} 1"));
    let names = repeated(|key| format!(" k{key}"));

    let brief = String::from_iter((0..BRIEF).map(|key| format!(" ; SET brief{key} 1 PX 300")));
    session.run(&format!("redis SET kept 1 ; SADD brief{names} ; PEXPIRE brief 300{brief}"));
    until(|| session.run("raftctl du redis/0/brief").concat(), |usage| !usage.contains("redis/0/brief"));

    session.run(&format!("redis MSET{pairs} ; DEL{names}"));
    session.run(&format!("redis HSET hash{pairs} ; DEL hash"));
    session.run(&format!("redis RPUSH list{names} ; LTRIM list 0 1"));
    session.run(&format!("redis SELECT 1 ; MSET{pairs} ; FLUSHDB"));

    let replays = replays_after(session, &["op=redis"]);
    format!("{replays}start 1\nraftctl scan\nredis DBSIZE ; LRANGE list 0 -1 ; INCR kept ; SELECT 1 ; DBSIZE\nstop")
}

/// Stops the node. Returns the commands that print its revision and hashes after each entry that has one of these words.
fn replays_after(session: &mut Session, words: &[&str]) -> String {
    session.run("stop");
    let mut entries = session.run("raftd log --data-dir n1");
    entries.retain(|entry| words.iter().any(|word| entry.contains(word)));
    assert!(!entries.is_empty(), "no entry has one of {words:?}");

    let replay = |entry| format!("raftd replay --data-dir n1 --to {}\n", word(&[entry], "index"));
    "raftd verify --data-dir n1\n".to_owned() + &String::from_iter(entries.into_iter().map(replay))
}
