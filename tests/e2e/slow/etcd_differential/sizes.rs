//! Requests that are large in one dimension: the keys that they touch, their operations, or the length of keys and values.
//!
//! `Pair` compares every response. What the tests assert themselves is about etcd's response, and shows that a request does what
//! it is meant to do.

use bytes::Bytes;
use etcd_api::*;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_bulk::*;
use raftd_tests::etcd_calls::{ALL, put_of};
use raftd_tests::noise::noise;
use rand_core::Rng;
use rand_pcg::Pcg64;

use super::pair::{Pair, Version};
use super::server::Protocol::{self, Grpc, Json};
use super::setting;
use super::watches::Watch;

/// More than the 40,000 keys that a command may visit below feature level 4.
const GRPC_KEYS: usize = 42_000;
/// JSON takes ten times as long per key in an unoptimised build.
const JSON_KEYS: usize = 1_100;
/// etcd's limit for a request, which includes the key and a header.
const MAX_REQUEST_BYTES: usize = 1536 << 10;

/// Runs a scenario on an empty store for each number of keys, and in each protocol.
async fn at_each_size(scenario: impl AsyncFn(&mut Pair, usize)) {
    let [grpc_keys, json_keys] = setting("ETCD_KEYS").map_or([GRPC_KEYS, JSON_KEYS], |keys| [keys; 2]);
    run(&[(0, Grpc), (0, Json), (1, Grpc), (1, Json), (json_keys, Json), (grpc_keys, Grpc)], scenario).await;
}

async fn run(sizes: &[(usize, Protocol)], scenario: impl AsyncFn(&mut Pair, usize)) {
    let Some(mut pair) = Pair::start(Version::V3_5).await else { return };
    for (size, protocol) in sizes {
        eprintln!("size {size} in {protocol:?}");
        pair.protocol = *protocol;
        // raftd closes a connection without requests, and the gRPC connection has had none during a run in JSON.
        pair.raftd.client = connect(&pair.raftd.address).await;
        pair.put(put_of("other", "")).await.unwrap();
        pair.delete(DeleteRangeRequest { key: ALL, range_end: ALL, prev_kv: false }).await.unwrap();
        pair.compact(pair.revision).await.unwrap();
        scenario(&mut pair, *size).await;
        pair.assert_no_difference();
    }
}

/// Writes keys in a random order and with random values, so that each sort target orders them differently, and has ties.
async fn write(pair: &mut Pair, numbers: impl Iterator<Item = usize>, lease: i64) {
    let mut random = Pcg64::new(pair.revision as u128, 0);
    let put = |number| PutRequest { lease, ..put_of(key(number), format!("v{}", random.next_u32() % 10_000)) };
    let mut puts: Vec<_> = numbers.map(put).collect();
    for index in 1..puts.len() {
        puts.swap(index, random.next_u32() as usize % (index + 1));
    }
    for txn in batches(&puts) {
        pair.txn(txn).await.unwrap();
    }
}

fn delete_between(first: usize, end: usize) -> DeleteRangeRequest {
    DeleteRangeRequest { key: key(first), range_end: key(end), prev_kv: false }
}

async fn open(pair: &mut Pair, request: WatchCreateRequest) -> Watch {
    Watch::open(pair, request).await.expect("the watch is valid")
}

#[tokio::test]
async fn reads_in_every_order_and_at_every_revision() {
    at_each_size(async |pair, keys| {
        write(pair, (0..keys).filter(|number| number % 10 != 9), 0).await;
        let created = pair.revision;
        write(pair, (0..keys).step_by(7), 0).await;
        let rewritten = pair.revision;
        pair.delete(delete_between(keys / 2, keys * 6 / 10)).await.unwrap();
        let deleted = pair.revision;
        write(pair, (9..keys).step_by(10), 0).await;
        let revisions = [created, rewritten, deleted, 0];

        // The lengths of the cycles have no common factor, so that orders, targets, limits and revisions meet in many combinations.
        for case in 0..15 {
            let read = RangeRequest {
                sort_order: case as i32 % 3,
                sort_target: case as i32 % 5,
                limit: [1, 2, 10, 100, 500, 3, keys as i64 / 20 + 1][case % 7],
                revision: revisions[case % 4],
                keys_only: case % 11 > 7,
                ..read_prefix()
            };
            pair.range(read).await.unwrap();
        }
        for revision in revisions {
            let (from, to) = (key(keys * 55 / 100), key(keys * 9 / 10 + 1));
            pair.range(RangeRequest { revision, ..count_prefix() }).await.unwrap();
            pair.range(RangeRequest { revision, key: from.clone(), range_end: to, ..count_prefix() }).await.unwrap();
            pair.range(RangeRequest { revision, key: from, limit: 500, ..read_prefix() }).await.unwrap();
        }
        let page = RangeRequest { limit: 100, ..read_prefix() };
        for filtered in [
            RangeRequest { min_mod_revision: pair.revision, ..read_prefix() },
            RangeRequest {
                max_mod_revision: created - 1,
                revision: deleted,
                sort_order: sort_order::DESCEND,
                ..page.clone()
            },
            RangeRequest {
                min_create_revision: created,
                revision: rewritten,
                sort_target: sort_target::VALUE,
                ..page.clone()
            },
            RangeRequest { max_create_revision: created, min_mod_revision: created + 1, ..page },
        ] {
            pair.range(filtered).await.unwrap();
        }
        for (sort_target, revision) in [(sort_target::KEY, rewritten), (sort_target::MOD, 0)] {
            let whole = RangeRequest { sort_order: sort_order::DESCEND, sort_target, revision, ..read_prefix() };
            assert!(pair.range(whole).await.unwrap().kvs.len() >= keys * 8 / 10);
        }
    })
    .await;
}

#[tokio::test]
async fn a_deletion_returns_and_reports_every_key() {
    at_each_size(async |pair, keys| {
        write(pair, 0..keys, 0).await;
        let before = pair.revision;
        let live = open(pair, WatchCreateRequest { fragment: true, ..watch_prefix() }).await;
        assert_eq!(pair.delete(drain_prefix()).await.unwrap().prev_kvs.len(), keys);
        assert_eq!(live.compare_events(pair).await, keys);

        let replay = WatchCreateRequest { start_revision: before + 1, prev_kv: false, ..watch_prefix() };
        assert!(open(pair, replay).await.compare_events(pair).await >= keys);
        assert_eq!(pair.range(RangeRequest { revision: before, ..count_prefix() }).await.unwrap().count, keys as i64);
        pair.range(RangeRequest { revision: before + 1, ..read_prefix() }).await.unwrap();
    })
    .await;
}

#[tokio::test]
async fn a_revoked_lease_deletes_its_keys_in_one_revision() {
    at_each_size(async |pair, keys| {
        const ID: i64 = 7;
        pair.call::<LeaseResponse>(Method::LeaseGrant, LeaseGrantRequest { ttl: 36_000, id: ID }).await.unwrap();
        write(pair, 0..keys, ID).await;
        // These keys are detached again, and must survive.
        write(pair, (50..keys).step_by(100), 0).await;
        let list = LeaseTimeToLiveRequest { id: ID, keys: true };
        let attached = pair.call::<LeaseTimeToLiveResponse>(Method::LeaseTimeToLive, list).await.unwrap().keys.len();

        let live = open(pair, WatchCreateRequest { prev_kv: false, ..watch_prefix() }).await;
        pair.call::<HeaderResponse>(Method::LeaseRevoke, LeaseId { id: ID }).await.unwrap();
        assert_eq!(live.compare_events(pair).await, attached);
        assert_eq!(pair.range(read_prefix()).await.unwrap().kvs.len(), keys - attached);
    })
    .await;
}

#[tokio::test]
async fn transactions_compare_read_and_write_large_ranges() {
    at_each_size(async |pair, keys| {
        write(pair, 0..keys, 0).await;
        pair.put(put_of(key(keys), "w")).await.unwrap();
        compare_ranges(pair).await;
        fail_after_a_deletion(pair).await;
        read_between_writes(pair, keys).await;
    })
    .await;
}

/// Only the last key of the range has the value `w` and the current revision, so a comparison has to visit all keys.
async fn compare_ranges(pair: &mut Pair) {
    let of = |target, result| Compare { target, result, key: PREFIX, range_end: PREFIX_END, ..Compare::default() };
    for (compare, holds) in [
        (Compare { version: 1, ..of(compare_target::VERSION, compare_result::EQUAL) }, true),
        (Compare { mod_revision: pair.revision, ..of(compare_target::MOD, compare_result::LESS) }, false),
        (Compare { value: "w".into(), ..of(compare_target::VALUE, compare_result::NOT_EQUAL) }, false),
    ] {
        let always =
            [of(compare_target::LEASE, compare_result::EQUAL), of(compare_target::CREATE, compare_result::GREATER)];
        let txn = TxnRequest {
            compare: always.into_iter().take(if holds { 2 } else { 0 }).chain([compare]).collect(),
            success: vec![put_op(put_of("outcome", "held"))],
            failure: vec![put_op(put_of("outcome", "failed"))],
        };
        assert_eq!(pair.txn(txn).await.unwrap().succeeded, holds);
    }
}

/// A transaction that fails at its last operation must leave no trace of its first.
async fn fail_after_a_deletion(pair: &mut Pair) {
    for last in [
        put_op(PutRequest { lease: 404, ..put_of("other", "") }),
        put_op(PutRequest { ignore_value: true, ..put_of("missing", "") }),
        range_op(RangeRequest { revision: pair.revision + 1, ..count_prefix() }),
    ] {
        pair.txn(txn_of([delete_op(drain_prefix()), last])).await.unwrap_err();
        assert!(pair.range(count_prefix()).await.unwrap().count > 0);
    }
}

async fn read_between_writes(pair: &mut Pair, keys: usize) {
    let before = pair.revision;
    let replace = |key| put_op(PutRequest { prev_kv: true, ..put_of(key, "new") });
    let last_keys = RangeRequest { sort_order: sort_order::DESCEND, limit: 10, ..read_prefix() };
    let txn = TxnRequest {
        compare: Vec::new(),
        success: vec![
            replace(key(keys + 1)),
            delete_op(delete_between(keys / 2, keys * 6 / 10)),
            range_op(read_prefix()),
            replace(key(keys)),
            range_op(last_keys.clone()),
            // This deletion comes later but starts at a lower key, and it overlaps the first one.
            txn_op(txn_of([
                delete_op(DeleteRangeRequest { prev_kv: true, ..delete_between(keys / 4, keys * 55 / 100) }),
                range_op(count_prefix()),
            ])),
            range_op(RangeRequest { min_mod_revision: before + 1, ..read_prefix() }),
            range_op(RangeRequest { revision: before, ..last_keys }),
            replace(Bytes::from("k/-")),
            range_op(RangeRequest { limit: 10, ..read_prefix() }),
        ],
        // A read that would fail does no harm in the branch that does not run.
        failure: vec![range_op(RangeRequest { revision: i64::MAX, ..read_prefix() })],
    };
    let live = open(pair, WatchCreateRequest { prev_kv: false, ..watch_prefix() }).await;
    pair.txn(txn).await.unwrap();
    assert_eq!(live.compare_events(pair).await, 3 + keys * 6 / 10 - keys / 4);
}

/// etcd allows 128 operations along each path through the nested transactions, which multiply to many thousands.
#[tokio::test]
async fn nested_transactions_have_thousands_of_operations() {
    run(&[(11, Json), (24, Grpc)], async |pair, width| {
        let leaves = width.pow(3);
        write(pair, (0..leaves).step_by(2), 0).await;
        let leaf = |index: usize| {
            // The factor is a prime, so each key has one operation, and they are not in key order.
            let key = key(index * 7_919 % leaves);
            match index % 5 {
                0 => delete_op(DeleteRangeRequest { key, prev_kv: true, ..DeleteRangeRequest::default() }),
                1 => range_op(RangeRequest {
                    range_end: [&key[..key.len() - 1], b":"].concat().into(),
                    key,
                    ..Default::default()
                }),
                _ => put_op(PutRequest { prev_kv: index.is_multiple_of(2), ..put_of(key, "new") }),
            }
        };
        let if_exists = |index: usize| TxnRequest {
            compare: vec![Compare { key: key(index), result: compare_result::GREATER, ..Compare::default() }],
            success: (index * width..(index + 1) * width).map(leaf).collect(),
            failure: (index * width..(index + 1) * width).rev().step_by(2).map(leaf).collect(),
        };
        let middle = |index: usize| txn_op(txn_of((index * width..(index + 1) * width).map(if_exists).map(txn_op)));
        let live = open(pair, watch_prefix()).await;
        pair.txn(txn_of((0..width).map(middle))).await.unwrap();
        assert!(live.compare_events(pair).await > leaves / 3);
        pair.range(read_prefix()).await.unwrap();

        let nest = |innermost, depth| (1..depth).fold(innermost, |inner, _| txn_of([txn_op(inner)]));
        let deep_put = || txn_of([put_op(PutRequest { prev_kv: true, ..put_of(key(0), "deep") })]);
        pair.txn(nest(deep_put(), 128)).await.unwrap();
        pair.txn(nest(deep_put(), 129)).await.unwrap_err();
        pair.txn(nest(txn_of([]), 129)).await.unwrap();
        pair.txn(nest(txn_of([]), 130)).await.unwrap_err();
        let puts = |count| txn_of((0..count).map(|number| put_op(put_of(key(number), ""))));
        pair.txn(puts(128)).await.unwrap();
        pair.txn(puts(129)).await.unwrap_err();
        pair.txn(txn_of([txn_op(puts(128))])).await.unwrap_err();
    })
    .await;
}

/// The values are more than one round of sorting holds, and some are larger than a page.
#[tokio::test]
async fn many_megabytes_are_sorted_by_value() {
    run(&[(400, Grpc)], async |pair, keys| {
        let letters = Bytes::from(noise(200_000));
        for number in 0..keys {
            pair.put(put_of(key(number), letters.slice(number * 300..))).await.unwrap();
        }

        let by_value = RangeRequest { sort_target: sort_target::VALUE, ..read_prefix() };
        for (sort_order, limit, keys_only) in
            [(sort_order::ASCEND, 0, false), (sort_order::ASCEND, 0, true), (sort_order::DESCEND, 350, true)]
        {
            pair.range(RangeRequest { sort_order, limit, keys_only, ..by_value.clone() }).await.unwrap();
        }
    })
    .await;
}

#[tokio::test]
async fn values_fill_a_whole_request() {
    // Twelve values make a revision of 18 MiB.
    run(&[(2, Json), (12, Grpc)], async |pair, keys| {
        let largest = Bytes::from(noise(MAX_REQUEST_BYTES - 64));
        for number in 0..keys {
            pair.put(put_of(key(number), largest.slice(number..))).await.unwrap();
        }
        pair.put(put_of(key(0), vec![0; MAX_REQUEST_BYTES + 1])).await.unwrap_err();
        let by_value =
            RangeRequest { sort_order: sort_order::ASCEND, sort_target: sort_target::VALUE, ..read_prefix() };
        pair.range(RangeRequest { keys_only: true, ..by_value }).await.unwrap();

        let first = pair.revision + 1;
        let touch = |number| put_op(PutRequest { ignore_value: true, prev_kv: true, ..put_of(key(number), "") });
        let fragments = open(pair, WatchCreateRequest { fragment: true, ..watch_prefix() }).await;
        pair.txn(txn_of((0..keys).rev().map(touch))).await.unwrap();
        assert_eq!(fragments.compare_events(pair).await, keys);
        let whole = WatchCreateRequest { start_revision: first, prev_kv: false, ..watch_prefix() };
        assert!(open(pair, whole).await.compare_events(pair).await >= keys);

        let compare =
            Compare { target: compare_target::VALUE, key: key(1), value: largest.slice(1..), ..Compare::default() };
        assert!(pair.txn(TxnRequest { compare: vec![compare], ..TxnRequest::default() }).await.unwrap().succeeded);
        let ops = [put_op(put_of(key(keys), "")), range_op(read_prefix()), delete_op(delete_between(0, keys))];
        pair.txn(txn_of(ops)).await.unwrap();
    })
    .await;
}

#[tokio::test]
async fn keys_have_up_to_a_hundred_kibibytes() {
    run(&[(4_097, Json), (65_536, Grpc), (100 << 10, Json), (100 << 10, Grpc)], async |pair, key_bytes| {
        // The keys differ only in their last byte.
        let long = |last: u8| Bytes::from([&PREFIX[..], &vec![b'k'; key_bytes - PREFIX.len() - 1], &[last]].concat());
        let bounded = WatchCreateRequest { key: long(1), range_end: long(4), ..watch_prefix() };
        let live = open(pair, bounded).await;
        pair.call::<LeaseResponse>(Method::LeaseGrant, LeaseGrantRequest { ttl: 3_600, id: 7 }).await.unwrap();
        pair.txn(txn_of([4, 2, 0, 3].map(|last| put_op(put_of(long(last), vec![last]))))).await.unwrap();
        pair.put(PutRequest { lease: 7, prev_kv: true, ..put_of(long(2), "leased") }).await.unwrap();
        let between = RangeRequest { key: long(1), range_end: long(4), limit: 1, ..RangeRequest::default() };
        assert_eq!(pair.range(between.clone()).await.unwrap().count, 2);

        let txn = TxnRequest {
            compare: vec![Compare { key: long(3), range_end: long(5), version: 1, ..Compare::default() }],
            success: vec![
                delete_op(DeleteRangeRequest { key: long(3), range_end: long(5), prev_kv: true }),
                range_op(RangeRequest { sort_order: sort_order::DESCEND, ..between }),
            ],
            failure: Vec::new(),
        };
        assert!(pair.txn(txn).await.unwrap().succeeded);
        let list = LeaseTimeToLiveRequest { id: 7, keys: true };
        pair.call::<LeaseTimeToLiveResponse>(Method::LeaseTimeToLive, list).await.unwrap();
        pair.call::<HeaderResponse>(Method::LeaseRevoke, LeaseId { id: 7 }).await.unwrap();
        assert_eq!(live.compare_events(pair).await, 5);
    })
    .await;
}
