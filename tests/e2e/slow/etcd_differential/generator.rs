//! Random requests. They draw from so few keys, values and leases that they keep colliding, and some are invalid.

use bytes::Bytes;
use etcd_api::*;
use raftd_tests::etcd_bulk::{delete_op, put_op, range_op, txn_op};
use raftd_tests::etcd_calls::{ALL, put_of};
use rand_core::Rng;
use rand_pcg::Pcg64;

use super::ties;

/// The first and the last key, neighbours, and prefixes of each other.
const KEYS: [&[u8]; 9] = [b"\0", b"a", b"a\0", b"a/1", b"a/2", b"a0", b"b", b"c\xff", b"\xff"];

/// A key that only open-ended ranges contain, so a put of it is never rejected as a duplicate.
const AFTER_ALL_KEYS: &[u8] = b"\xff\xff";

pub(super) struct Generator {
    /// The current revision, near which requests choose theirs.
    pub(super) revision: i64,
    random: Pcg64,
    keys: Vec<Bytes>,
    writes: Writes,
    /// The revisions in which a transaction may have put a key that it had deleted.
    revivals: Vec<i64>,
}

/// What the operations of the transaction under construction may have done so far, whichever branches run.
#[derive(Default)]
struct Writes {
    put_keys: Vec<Bytes>,
    has_deleted_a_put: bool,
    /// The lowest key of an open-ended deletion.
    deleted_from: Option<Bytes>,
}

impl Writes {
    fn note_deletion(&mut self, DeleteRangeRequest { key, range_end, .. }: &DeleteRangeRequest) {
        let is_open_ended = *range_end == ALL;
        self.has_deleted_a_put |=
            self.put_keys.iter().any(|put| put == key || (put > key && (is_open_ended || put < range_end)));
        if is_open_ended {
            self.deleted_from = self.deleted_from.take().into_iter().chain([key.clone()]).min();
        }
    }
}

impl Generator {
    /// Creates a generator whose keys start with `prefix`, except the one that stands for the open end of a range.
    pub(super) fn new(seed: u64, prefix: &[u8]) -> Self {
        let keys = KEYS.map(|key| if key == ALL { ALL } else { [prefix, key].concat().into() }).into();
        Self { revision: 1, random: Pcg64::new(seed.into(), 0), keys, writes: Writes::default(), revivals: Vec::new() }
    }

    pub(super) fn below(&mut self, end: i64) -> i64 {
        i64::from(self.random.next_u32()) % end
    }

    pub(super) fn chance(&mut self, one_in: i64) -> bool {
        self.below(one_in) == 0
    }

    pub(super) fn lease(&mut self) -> i64 {
        [1, 2, i64::MAX][self.below(3) as usize]
    }

    /// A revision, which may be compacted, in the future, or negative.
    pub(super) fn recent(&mut self) -> i64 {
        if self.chance(30) { -self.below(3) } else { self.revision + 2 - self.below(60) }
    }

    /// The same for a compaction. etcd crashes after one at a revival, so `overlaps` tests that with raftd alone.
    pub(super) fn compaction(&mut self) -> i64 {
        let mut revision = self.recent();
        while self.revivals.contains(&revision) {
            revision += 1;
        }
        revision
    }

    pub(super) fn range(&mut self) -> RangeRequest {
        let (key, range_end) = if self.chance(3) { (ALL, ALL) } else { self.keys() };
        let mut revision = |one_in| if self.chance(one_in) { self.recent() } else { 0 };
        RangeRequest {
            key,
            range_end,
            revision: revision(4),
            min_mod_revision: revision(8),
            max_mod_revision: revision(8),
            min_create_revision: revision(8),
            max_create_revision: revision(8),
            limit: self.below(5) - 1,
            sort_order: self.variant(3),
            sort_target: if self.chance(3) { sort_target::KEY } else { self.below(5) as i32 },
            serializable: self.chance(3),
            keys_only: self.chance(4),
            count_only: self.chance(8),
        }
    }

    /// A put, which may have several reasons to fail at once.
    pub(super) fn put(&mut self) -> PutRequest {
        let key = self.key();
        // etcd panics if a put keeps the value or the lease of a key that its transaction has deleted.
        let may_keep = self.writes.deleted_from.as_ref().is_none_or(|from| key < from);
        let (ignore_value, ignore_lease) = (may_keep && self.chance(10), may_keep && self.chance(10));
        let value = if ignore_value && !self.chance(8) { Bytes::new() } else { self.value() };
        let lease = if self.chance(if ignore_lease { 8 } else { 4 }) { self.lease() } else { 0 };
        PutRequest { lease, prev_kv: self.chance(2), ignore_value, ignore_lease, ..put_of(key, value) }
    }

    pub(super) fn delete(&mut self) -> DeleteRangeRequest {
        let (key, range_end) = self.keys();
        DeleteRangeRequest { key, range_end, prev_kv: self.chance(2) }
    }

    pub(super) fn txn(&mut self) -> TxnRequest {
        let mut txn = self.nested_txn(2);
        let writes = std::mem::take(&mut self.writes);

        // If a transaction only creates a key and deletes it again, etcd has a new revision and raftd has none. `overlaps` tests
        // that. Here a further put keeps the revisions of both in step.
        if writes.has_deleted_a_put {
            for branch in [&mut txn.success, &mut txn.failure] {
                branch.push(put_op(put_of(AFTER_ALL_KEYS, "")));
            }
        }

        if writes.deleted_from.is_some() && !writes.put_keys.is_empty() {
            self.revivals.push(self.revision + 1);
        }
        txn
    }

    /// A watch from `start_revision` on. Its range may be empty, which both servers must reject.
    pub(super) fn watch(&mut self, start_revision: i64) -> WatchCreateRequest {
        let (key, range_end) = if self.chance(3) { (ALL, ALL) } else { self.keys() };
        let filter = self.below(4) as i32;
        WatchCreateRequest {
            key,
            range_end,
            start_revision,
            filters: Vec::from_iter((filter < 2).then_some(filter)),
            prev_kv: self.chance(2),
            fragment: self.chance(2),
            ..WatchCreateRequest::default()
        }
    }

    /// A key, which is rarely empty and so invalid.
    fn key(&mut self) -> Bytes {
        let index = self.below(KEYS.len() as i64) as usize;
        if self.chance(400) { Bytes::new() } else { self.keys[index].clone() }
    }

    fn value(&mut self) -> Bytes {
        ["", "x", "y", "xy"][self.below(4) as usize].into()
    }

    /// One key, or a range that may be empty, reversed or open-ended.
    fn keys(&mut self) -> (Bytes, Bytes) {
        let (key, end) = (self.key(), if self.chance(8) { ALL } else { self.key() });
        (key, if self.chance(2) { Bytes::new() } else { end })
    }

    /// One of the `count` values of an enum, and sometimes an unknown one.
    fn variant(&mut self, count: i32) -> i32 {
        if self.chance(10) { count } else { self.below(count.into()) as i32 }
    }

    fn compare(&mut self) -> Compare {
        let (key, range_end) = self.keys();
        let compare =
            Compare { result: self.variant(4), target: self.variant(5), key, range_end, ..Compare::default() };
        let revision = if self.chance(2) { 0 } else { self.recent() };
        match compare.target {
            compare_target::VERSION => Compare { version: self.below(4) - 1, ..compare },
            compare_target::CREATE => Compare { create_revision: revision, ..compare },
            compare_target::MOD => Compare { mod_revision: revision, ..compare },
            compare_target::VALUE => Compare { value: self.value(), ..compare },
            _ => Compare { lease: if self.chance(2) { 0 } else { self.lease() }, ..compare },
        }
    }

    fn nested_txn(&mut self, depth: u32) -> TxnRequest {
        let compare = (0..self.below(3)).map(|_| self.compare()).collect();
        let mut branch = || (0..self.below(4)).flat_map(|_| self.ops(depth)).collect();
        TxnRequest { compare, success: branch(), failure: branch() }
    }

    /// One operation. If it is a sorted read, the read of its candidates comes first.
    fn ops(&mut self, depth: u32) -> Vec<RequestOp> {
        match self.below(8) {
            _ if self.chance(400) => vec![RequestOp::default()],
            0 | 1 => {
                let read = self.range();
                ties::candidates_of(&read).into_iter().chain([read]).map(range_op).collect()
            }
            2 | 3 => {
                let delete = self.delete();
                self.writes.note_deletion(&delete);
                vec![delete_op(delete)]
            }
            4 if depth > 0 => vec![txn_op(self.nested_txn(depth - 1))],
            _ => {
                let put = self.put();
                self.writes.put_keys.push(put.key.clone());
                vec![put_op(put)]
            }
        }
    }
}
