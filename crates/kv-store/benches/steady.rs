//! The cost of a write once the history is full, and of a snapshot of such a store.
//!
//! `cargo bench -p kv-store --bench steady`, on Linux. 100,000 keys of 16 bytes with values of 128, written in no order.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, missing_docs, reason = "a benchmark that fails may panic")]

use std::time::Duration;

use bytes::Bytes;
use kv_store::{ClientId, Command, Envelope, KvStore, Limits, Policy, Principal, RestoringStore, SessionHeader, Stamp};

const KEYS: u64 = 100_000;
const WRITES: u64 = 500_000;
const ROUNDS: usize = 5;
/// As in a server.
const PREFETCHED: usize = 32;
/// The budget of a piece.
const BUDGET_BYTES: usize = 64 * 1024;

/// Writes of keys in no order, encoded in advance: that is the client's work.
fn writes(from: u64) -> Vec<Bytes> {
    let write = |sequence: u64| {
        let session = SessionHeader {
            client: ClientId(1),
            birth: Stamp(0),
            sequence,
            lowest_unanswered: sequence,
            deadline: Stamp(u64::MAX),
        };
        let key = Bytes::from(format!("key/{:012}", sequence.wrapping_mul(0x9E37_79B9_7F4A_7C15) % KEYS));
        let command = Command::Set { key, value: Bytes::from(vec![b'v'; 128]), if_absent: false };
        Envelope { session, principal: Principal::nobody(), command }.encode()
    };
    (from..from + WRITES).map(write).collect()
}

/// Applies them, with the maintenance of the leader.
fn apply(store: &mut KvStore, writes: &[Bytes]) -> Duration {
    let policy = Policy { quota_bytes: None, ..Policy::default() };
    let begin = now();
    for (place, write) in writes.iter().enumerate() {
        if place.is_multiple_of(PREFETCHED) {
            store.prefetch(writes[place..].iter().take(PREFETCHED));
        }
        let index = store.applied_index() + 1;
        store.apply(index, Stamp(index), write).unwrap();
        if index.is_multiple_of(256) {
            while let Some(command) = store.due_maintenance(Stamp(index), &policy) {
                let index = store.applied_index() + 1;
                store.apply(index, Stamp(index), &command.encode()).unwrap();
            }
        }
    }
    now() - begin
}

/// The processor time of this process.
fn now() -> Duration {
    let statistics = std::fs::read_to_string("/proc/self/schedstat").unwrap();
    Duration::from_nanos(statistics.split(' ').next().unwrap().parse().unwrap())
}

fn median(mut times: Vec<Duration>) -> Duration {
    times.sort_unstable();
    times[times.len() / 2]
}

fn main() {
    let mut store = KvStore::default();
    let mut next = 1;
    let mut more = |store: &mut KvStore| {
        let writes = writes(next);
        next += WRITES;
        apply(store, &writes)
    };
    for _ in 0..4 {
        more(&mut store);
    }
    let per = |time: Duration, count: u64| time.as_nanos() / u128::from(count);
    let written = median((0..ROUNDS).map(|_| more(&mut store)).collect());
    println!("a write: {} ns", per(written, WRITES));
    let versions = store.revision().0 - store.oldest_revision().0;
    let mut pieces = Vec::new();
    let take = || {
        let begin = now();
        let mut cursor = store.begin_snapshot();
        pieces.clear();
        pieces.extend(std::iter::from_fn(|| store.snapshot_chunk(&mut cursor, BUDGET_BYTES)));
        now() - begin
    };
    let taken = median(std::iter::repeat_with(take).take(ROUNDS).collect());
    let size: usize = pieces.iter().map(Bytes::len).sum();
    println!("a snapshot: {} ns a version, {} bytes, {versions} versions", per(taken, versions), size);
    let restore = || {
        let begin = now();
        let mut restoring = RestoringStore::new(Limits::default());
        for piece in &pieces {
            restoring.push(piece).unwrap();
        }
        let restored = restoring.finish().unwrap();
        let took = now() - begin;
        assert!(restored.state_hash() == store.state_hash());
        took
    };
    let restored = median(std::iter::repeat_with(restore).take(ROUNDS).collect());
    println!("a restore: {} ns a version", per(restored, versions));
}
