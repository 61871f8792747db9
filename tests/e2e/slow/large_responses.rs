//! Large requests and responses are atomic, complete and consistent, through the leader and through a follower.
//!
//! `any_size.rs` has the cases that need tens of thousands of keys or hundreds of megabytes.

use std::collections::BTreeMap;
use std::io::{BufRead, Read};
use std::time::Instant;

use bytes::Bytes;
use etcd_api::*;
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_bulk::*;
use raftd_tests::etcd_calls::*;
use raftd_tests::http::post_streaming;
use raftd_tests::patience::PATIENCE;
use tokio::task::JoinSet;

const COMPACTED: &str = "etcdserver: mvcc: required revision has been compacted";

/// Runs a scenario with the address of the leader, and then with that of a follower.
async fn through_leader_and_follower(flags: &[&str], scenario: impl AsyncFn(&str)) {
    let cluster = Cluster::start_with(3, flags);
    for (role, offset) in [("the leader", 0), ("a follower", 1)] {
        eprintln!("through {role}");
        scenario(&cluster.address((cluster.leader() - 1 + offset) % 3 + 1)).await;
    }
    cluster.common_hash();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_queue_is_drained_in_one_revision_while_a_producer_adds_to_it() {
    const KEYS: usize = 6_000;
    through_leader_and_follower(&[], async |address| {
        let consumer = connect(address).await;
        fill_prefix(&consumer, KEYS, "v", 0).await;
        let producer = connect(address).await;
        let produce = async {
            for number in KEYS..usize::MAX {
                put(&producer, key(number), "new").await;
            }
        };
        let drained = tokio::select! {
            drained = delete(&consumer, drain_prefix()) => drained,
            () = produce => unreachable!("the producer never stops"),
        };
        let revision = drained.header.unwrap().revision;
        let before = range(&consumer, RangeRequest { revision: revision - 1, ..read_prefix() }).await;
        assert!(before.kvs.len() >= KEYS, "only {} keys were left one revision earlier", before.kvs.len());
        assert_eq!(drained.deleted, before.count);
        assert!(drained.prev_kvs == before.kvs, "it returns exactly the keys that it has deleted");
        assert_eq!(count_at(&consumer, revision).await, 0);
    })
    .await;
}

/// All etcd clients of a node share one session. If it had to keep their previous values, it would refuse most writes.
#[tokio::test(flavor = "multi_thread")]
async fn concurrent_puts_with_large_previous_values_take_one_log_entry_each() {
    const CLIENTS: usize = 32;
    const PUTS: u8 = 3;
    through_leader_and_follower(&[], async |address| {
        let client = connect(address).await;
        let log_index = async || client.call::<StatusResponse>(Method::Status, &Empty {}).await.unwrap().raft_index;
        let value = |round| Bytes::from(vec![round; 70_000]);
        fill_prefix(&client, CLIENTS, value(0), 0).await;
        let first = log_index().await;
        let write = |(number, client): (usize, Client)| async move {
            for round in 1..=PUTS {
                let request = PutRequest { prev_kv: true, ..put_of(key(number), value(round)) };
                let previous = client.call::<PutResponse>(Method::Put, &request).await.unwrap().prev_kv.unwrap();
                assert!(previous.key == key(number) && previous.value == value(round - 1), "put {round} of {number}");
            }
        };
        vec![client.clone(); CLIENTS].into_iter().enumerate().map(write).collect::<JoinSet<()>>().join_all().await;
        // The margin is for the cluster's own entries, and for the retries after an election.
        let (entries, puts) = (log_index().await - first, CLIENTS as u64 * u64::from(PUTS));
        assert!(entries <= 2 * puts, "{puts} puts took {entries} entries");
    })
    .await;
}

#[tokio::test]
async fn the_chunks_of_a_range_stream_merge_into_the_response_of_range() {
    const KEYS: usize = 1_500;
    through_leader_and_follower(&[], async |address| {
        let client = connect(address).await;
        let past = fill_prefix(&client, KEYS, vec![b'v'; 3_000], 0).await;
        delete(&client, DeleteRangeRequest { key: key(100), range_end: key(200), prev_kv: false }).await;
        let left = KEYS as i64 - 100;
        // A client accepts messages of 4 MiB by default, so the larger responses must come in several chunks.
        for (request, min_chunks) in [
            (read_prefix(), 2),
            (RangeRequest { revision: past, ..read_prefix() }, 2),
            (RangeRequest { limit: 1, ..read_prefix() }, 1),
            (RangeRequest { limit: left - 1, ..read_prefix() }, 2),
            (RangeRequest { limit: left, serializable: true, ..read_prefix() }, 2),
            (RangeRequest { keys_only: true, sort_order: sort_order::ASCEND, ..read_prefix() }, 1),
            (count_prefix(), 1),
            (RangeRequest { key: key(0), ..RangeRequest::default() }, 1),
            (RangeRequest { key: key(100), range_end: key(200), ..RangeRequest::default() }, 1),
        ] {
            let expected = range(&client, request.clone()).await;
            let mut chunks = start_call(&client, Method::RangeStream, request.clone()).await;
            let (merged, count) = merge(next_chunk(&mut chunks).await.unwrap(), &mut chunks).await;
            assert_eq!(summary(&merged), summary(&expected), "{request:?}");
            assert!(merged.kvs == expected.kvs && count >= min_chunks, "{count} chunks for {request:?}");
        }
        for invalid in [RangeRequest::default(), RangeRequest { revision: i64::MAX, ..read_prefix() }] {
            let expected = client.call::<RangeResponse>(Method::Range, &invalid).await.unwrap_err();
            assert_eq!(client.call::<RangeStreamResponse>(Method::RangeStream, &invalid).await, Err(expected));
        }
    })
    .await;
}

#[tokio::test]
async fn a_read_completes_although_its_revision_is_compacted_while_it_is_sent() {
    // The response is larger than the buffers between the node and a client that does not read.
    const KEYS: usize = 120;
    through_leader_and_follower(&[], async |address| {
        let client = connect(address).await;
        fill_prefix(&client, KEYS, vec![b'v'; 100_000], 0).await;
        let expected = range(&client, read_prefix()).await;

        let mut grpc = start_call::<RangeResponse>(&connect(address).await, Method::Range, read_prefix()).await;
        let mut chunks = start_call(&connect(address).await, Method::RangeStream, read_prefix()).await;
        let first_chunk = next_chunk(&mut chunks).await.unwrap();
        let (_, mut json) = post_streaming(address, "/v3/kv/range", &read_prefix().to_json()).unwrap();
        json.fill_buf().unwrap();

        let deleted = delete(&client, DeleteRangeRequest { prev_kv: false, ..drain_prefix() }).await;
        let compaction = CompactionRequest { revision: deleted.header.unwrap().revision, physical: true };
        client.call::<HeaderResponse>(Method::Compact, &compaction).await.unwrap();
        assert!(is_compacted(&client, compaction.revision - 1).await, "the readers do not hold up the compaction");

        let is_expected =
            |response: RangeResponse| summary(&response) == summary(&expected) && response.kvs == expected.kvs;
        assert!(is_expected(grpc.next().await.unwrap().unwrap()), "Range");
        assert!(is_expected(merge(first_chunk, &mut chunks).await.0), "RangeStream");
        let mut text = Vec::new();
        json.read_to_end(&mut text).unwrap();
        assert!(is_expected(RangeResponse::from_json(&text).unwrap()), "Range in JSON");
    })
    .await;
}

#[tokio::test]
async fn a_revision_that_exceeds_the_history_reaches_its_writer_and_its_watches() {
    const KEYS: usize = 1_000;
    through_leader_and_follower(&["--history-bytes", "64KiB"], async |address| {
        let client = connect(address).await;
        fill_prefix(&client, KEYS, vec![b'v'; 6_000], 0).await;
        let before = range(&client, read_prefix()).await.kvs;
        let mut watchers = Vec::new();
        for fragment in [false, true] {
            let mut watcher = Watcher::open(&client, [WatchCreateRequest { fragment, ..watch_prefix() }]).await;
            assert!(watcher.next().await.created);
            watchers.push(watcher);
        }

        let drained = delete(&client, drain_prefix()).await;
        assert!(drained.prev_kvs == before, "the deletion has returned {} keys", drained.prev_kvs.len());
        // The latest revision is always retained, so further writes have to push this one out of the history.
        let (revision, began) = (drained.header.unwrap().revision, Instant::now());
        while !is_compacted(&client, revision - 1).await {
            assert!(began.elapsed() < PATIENCE, "the history is never compacted");
            put(&client, "other", "").await;
        }

        for watcher in &mut watchers {
            let mut events = Vec::new();
            loop {
                let response = watcher.next().await;
                assert!(!response.canceled, "after {} events: {response:?}", events.len());
                events.extend(response.events);
                if !response.fragment {
                    break;
                }
            }
            assert!(events.iter().all(|event| event.kind == event_type::DELETE && revision_of(event) == revision));
            assert!(
                events.iter().map(|event| event.prev_kv.as_ref()).eq(before.iter().map(Some)),
                "{} events",
                events.len()
            );
        }
    })
    .await;
}

#[tokio::test]
async fn leases_that_expire_together_have_one_revision_each() {
    const LEASES: usize = 8;
    const KEYS_PER_LEASE: usize = 5;
    let mut cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    let attached = loop {
        let grant = |client: Client| async move {
            client.call::<LeaseResponse>(Method::LeaseGrant, &LeaseGrantRequest { ttl: 2, id: 0 }).await.unwrap().id
        };
        let leases = vec![client.clone(); LEASES].into_iter().map(grant).collect::<JoinSet<i64>>().join_all().await;
        let attach = |number| put_op(PutRequest { lease: leases[number % LEASES], ..put_of(key(number), "") });
        match client.call::<TxnResponse>(Method::Txn, &txn_of((0..LEASES * KEYS_PER_LEASE).map(attach))).await {
            Ok(response) => break response.header.unwrap().revision,
            // On a busy machine, a lease may expire before it has keys.
            Err(failure) => assert_eq!(failure.code, Code::NotFound, "{failure}"),
        }
    };

    let mut watcher =
        Watcher::open(&client, [WatchCreateRequest { start_revision: attached + 1, ..watch_prefix() }]).await;
    let mut leases_by_revision = BTreeMap::<i64, Vec<i64>>::new();
    while leases_by_revision.values().flatten().count() < LEASES * KEYS_PER_LEASE {
        for event in watcher.next().await.events {
            leases_by_revision.entry(revision_of(&event)).or_default().push(event.prev_kv.unwrap().lease);
        }
    }
    let is_one_lease = |leases: &Vec<i64>| *leases == [leases[0]; KEYS_PER_LEASE];
    assert!(leases_by_revision.values().all(is_one_lease), "{leases_by_revision:?}");

    cluster.kill_all();
    cluster.start_all();
    assert_eq!(current_revision(&connect(&cluster.address(1)).await).await, attached + LEASES as i64);
}

async fn next_chunk(chunks: &mut Responses<RangeStreamResponse>) -> Option<RangeResponse> {
    chunks.next().await.unwrap().map(|chunk| chunk.range_response.unwrap())
}

/// Merges the rest of a stream into its first chunk, and counts the chunks. As in etcd, only the last one has more than keys.
async fn merge(mut merged: RangeResponse, chunks: &mut Responses<RangeStreamResponse>) -> (RangeResponse, usize) {
    let mut count = 1;
    while let Some(chunk) = next_chunk(chunks).await {
        assert_eq!((merged.header, merged.count, merged.more), (None, 0, false), "chunk {count} is not the last");
        merged.kvs.extend(chunk.kvs);
        merged = RangeResponse { kvs: merged.kvs, ..chunk };
        count += 1;
    }
    (merged, count)
}

async fn is_compacted(client: &Client, revision: i64) -> bool {
    let read = client.call::<RangeResponse>(Method::Range, &RangeRequest { revision, ..count_prefix() }).await;
    read.inspect_err(|failure| assert_eq!(failure.message, COMPACTED)).is_err()
}

/// The revision, the count, `more`, and the number of keys: unlike the keys themselves, these are short enough to print.
fn summary(response: &RangeResponse) -> (i64, i64, bool, usize) {
    (response.header.as_ref().unwrap().revision, response.count, response.more, response.kvs.len())
}

/// With the larger values, a page is too long to be collected.
#[tokio::test]
async fn each_page_counts_the_keys_that_were_left_at_its_revision() {
    for value_bytes in [1, 200_000] {
        let cluster = Cluster::start(1);
        let client = connect(&cluster.address(1)).await;
        let revision = fill_prefix(&client, 12, vec![b'v'; value_bytes], 0).await;
        let (mut request, mut pages) = (RangeRequest { limit: 5, revision, ..read_prefix() }, Vec::new());
        for number in 0..3 {
            let page = range(&client, request.clone()).await;
            request.key = [&page.kvs.last().unwrap().key[..], &[0]].concat().into();
            pages.push((page.kvs.len(), page.count, page.more));
            put(&client, key(100 + number), "later").await;
        }
        assert_eq!(pages, [(5, 12, true), (5, 7, true), (2, 2, false)]);
    }
}
