//! Transactions that both put and delete a key. etcd means to reject them, but its check misses an open-ended deletion, and a
//! deletion in a later nested transaction. raftd accepts the same ones, and changes the key at most once.

use etcd_api::*;
use raftd_tests::etcd_bulk::*;
use raftd_tests::etcd_calls::{ALL, Watcher, put, put_of, revision_of};

use super::pair::{Pair, Version};
use super::server::{Protocol, Response};
use super::watches::Watch;

fn open_ended_deletion() -> RequestOp {
    delete_op(DeleteRangeRequest { range_end: ALL, ..drain_prefix() })
}

#[tokio::test]
async fn a_key_that_is_both_put_and_deleted_ends_in_its_last_state() {
    const KEYS: usize = 2_000;
    let Some(mut pair) = Pair::start(Version::V3_5).await else { return };
    let fill: Vec<_> = (0..KEYS).map(|number| put_of(key(number), "old")).collect();
    let nested = |op| txn_op(txn_of([op]));
    // The first key exists before the transaction, and the second does not.
    for number in [1, KEYS] {
        let put = put_op(PutRequest { prev_kv: true, ..put_of(key(number), "new") });
        for (first, second, new_keys) in [
            (open_ended_deletion(), put.clone(), usize::from(number == KEYS)),
            (put.clone(), open_ended_deletion(), 0),
            (nested(put), nested(delete_op(drain_prefix())), 0),
        ] {
            pair.delete(drain_prefix()).await.unwrap();
            for txn in batches(&fill) {
                pair.txn(txn).await.unwrap();
            }
            let live = Watch::open(&mut pair, watch_prefix()).await.unwrap();
            pair.txn(txn_of([first, range_op(read_prefix()), second, range_op(read_prefix())])).await.unwrap();
            assert_eq!(live.compare_events(&mut pair).await, KEYS + new_keys);
        }
    }
    pair.assert_no_difference();
}

#[tokio::test]
async fn a_key_that_is_created_and_deleted_again_takes_a_revision_only_in_etcd() {
    let Some(pair) = Pair::start(Version::V3_5).await else { return };
    let txn = txn_of([put_op(put_of(key(1), "")), open_ended_deletion()]);
    for (server, revision, expected) in [
        (&pair.etcd, 2, &[(event_type::PUT, 2), (event_type::DELETE, 2), (event_type::PUT, 3)][..]),
        (&pair.raftd, 1, &[(event_type::PUT, 2)]),
    ] {
        let done: TxnResponse = server.call(Protocol::Grpc, Method::Txn, &txn).await.unwrap();
        let deleted = done.responses[1].response_delete_range.as_ref().unwrap().deleted;
        assert_eq!((done.revision(), deleted), (revision, 1), "{}", server.name);

        let next = put(&server.client, key(1), "").await;
        let mut watcher =
            Watcher::open(&server.client, [WatchCreateRequest { start_revision: 2, ..watch_prefix() }]).await;
        let events: Vec<_> =
            watcher.events_until(next).await.iter().map(|event| (event.kind, revision_of(event))).collect();
        assert_eq!(events, expected, "{}", server.name);
    }
}

/// This transaction would crash etcd, so only raftd gets it. Afterwards both must still have the same keys and revision.
#[tokio::test]
async fn a_put_cannot_keep_the_value_of_a_key_that_its_transaction_has_deleted() {
    let Some(mut pair) = Pair::start(Version::V3_5).await else { return };
    pair.put(put_of(key(1), "old")).await.unwrap();
    let txn = txn_of([open_ended_deletion(), put_op(PutRequest { ignore_value: true, ..put_of(key(1), "") })]);
    let failure = pair.raftd.call::<TxnResponse>(Protocol::Grpc, Method::Txn, &txn).await.unwrap_err();
    assert_eq!(failure.body["message"], "etcdserver: key not found");
    assert_eq!(pair.range(read_prefix()).await.unwrap().count, 1);
    pair.assert_no_difference();
}

/// etcd would keep the deletion and discard the put, and crash at the next read. So only raftd is compacted.
#[tokio::test]
async fn a_key_that_is_deleted_and_put_again_survives_a_compaction_at_that_revision() {
    let Some(mut pair) = Pair::start(Version::V3_5).await else { return };
    pair.put(put_of(key(1), "old")).await.unwrap();
    pair.txn(txn_of([open_ended_deletion(), put_op(put_of(key(1), "new"))])).await.unwrap();

    let compaction = CompactionRequest { revision: pair.revision, physical: true };
    pair.raftd.call::<HeaderResponse>(Protocol::Grpc, Method::Compact, &compaction).await.unwrap();

    assert_eq!(pair.range(read_prefix()).await.unwrap().count, 1);
    pair.assert_no_difference();
}
