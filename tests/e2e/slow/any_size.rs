//! Requests that touch tens of thousands of keys, and responses of hundreds of megabytes.
//!
//! `large_responses.rs` checks their consistency, and `etcd_differential` compares large requests with etcd.

use std::io::{BufRead, BufReader};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use etcd_api::*;
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_bulk::*;
use raftd_tests::etcd_calls::*;
use raftd_tests::http::post;
use raftd_tests::noise::noise;
use raftd_tests::shorthand::text;
use serde_json::{Value, json};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

const LEASE: i64 = 0x7f;

fn follower(cluster: &Cluster) -> u64 {
    cluster.leader() % 3 + 1
}

#[tokio::test]
async fn a_small_deletion_stays_in_a_transaction_that_counts_many_keys() {
    const KEYS: usize = 41_000;
    let cluster = Cluster::start(3);
    let client = connect(&cluster.address(follower(&cluster))).await;
    fill_prefix(&client, KEYS, "v", 0).await;
    for key in ["small/1", "small/2", "small/3"] {
        put(&client, key, "v").await;
    }
    let before = put(&client, "guard", "").await;

    let small = RangeRequest { key: "small/".into(), range_end: "small0".into(), ..RangeRequest::default() };
    let ops = [
        range_op(count_prefix()),
        delete_op(DeleteRangeRequest { key: small.key.clone(), range_end: small.range_end.clone(), prev_kv: false }),
        range_op(small.clone()),
        put_op(put_of("marker", "")),
    ];
    let guard = Compare { key: "guard".into(), version: 1, ..Compare::default() };
    let done: TxnResponse =
        client.call(Method::Txn, &TxnRequest { compare: vec![guard], ..txn_of(ops) }).await.unwrap();
    assert_eq!((done.succeeded, done.header.unwrap().revision), (true, before + 1));
    let counts = [0, 2].map(|index| done.responses[index].response_range.as_ref().unwrap().count);
    assert_eq!((counts, done.responses[1].response_delete_range.as_ref().unwrap().deleted), ([KEYS as i64, 0], 3));
    assert_eq!(range(&client, RangeRequest { revision: before + 1, ..small }).await.count, 0);
}

#[tokio::test]
async fn raftctl_deletes_thirty_thousand_keys_in_one_revision() {
    const KEYS: usize = 30_000;
    let cluster = Cluster::start(3);
    let node = follower(&cluster);
    let (client, ctl) = (connect(&cluster.address(node)).await, cluster.ctl_of(node).with("--timeout", "60s"));
    grant(&client, LEASE).await;
    for (command, deleted) in [
        (&["del", "--prefix", "k/"][..], "/deleted"),
        (&["txn", "if exists(--prefix k/) then del --prefix k/; set marker 1"], "/results/0/deleted"),
        (&["lease", "revoke", "7f"], "/deleted"),
    ] {
        let before = fill_prefix(&client, KEYS, "v", LEASE).await;
        let answer = ctl.run(command).done();
        assert_eq!(answer.pointer(deleted), Some(&KEYS.into()), "{command:?}: {answer}");
        assert_eq!(current_revision(&client).await, before + 1, "{command:?}");
        assert_eq!([count_at(&client, before).await, count_at(&client, before + 1).await], [KEYS, 0], "{command:?}");
    }
    cluster.common_hash();
}

/// Until the level rises, a command deletes at most 10,000 keys, and the node has to complete the request with further ones.
#[tokio::test]
async fn a_cluster_that_is_held_at_feature_level_3_completes_large_requests() {
    const KEYS: usize = 12_000;
    let cluster = Cluster::start_with(3, &["--max-feature-level", "3"]);
    let client = connect(&cluster.address(follower(&cluster))).await;
    grant(&client, LEASE).await;
    let filled = fill_prefix(&client, KEYS, vec![b'v'; 200], LEASE).await;
    let all = range(&client, read_prefix()).await.kvs;
    assert!(all.iter().map(|item| item.key.clone()).eq((0..KEYS).map(key)), "{} keys", all.len());
    let last = range(&client, RangeRequest { sort_order: sort_order::DESCEND, limit: 1, ..read_prefix() }).await;
    assert_eq!((&last.kvs[..], last.count, last.more), (&all[KEYS - 1..], KEYS as i64, true));

    let mut watcher =
        Watcher::open(&client, [WatchCreateRequest { start_revision: filled + 1, ..watch_prefix() }]).await;
    let drained = delete(&client, DeleteRangeRequest { prev_kv: false, ..drain_prefix() }).await;
    assert_eq!((drained.deleted, count_at(&client, 0).await), (KEYS as i64, 0));
    let events = watcher.events_until(drained.header.unwrap().revision).await;
    assert!(events.iter().map(|event| event.prev_kv.as_ref()).eq(all.iter().map(Some)), "{} events", events.len());
    drop(watcher);

    fill_prefix(&client, KEYS, "v", LEASE).await;
    client.call::<HeaderResponse>(Method::LeaseRevoke, &LeaseId { id: LEASE }).await.unwrap();
    assert_eq!(count_at(&client, 0).await, 0);
    assert_eq!(cluster.ctl().run(&["status"]).done()["feature_level"]["level"], 3);
    cluster.common_hash();
}

/// A Kubernetes API server fills its cache with pages of 10,000 keys, whatever their size, and never asks for fewer.
#[tokio::test]
async fn a_page_of_large_secrets_is_served_in_grpc_and_in_json() {
    const KEYS: usize = 280;
    const JSON_KEYS: usize = 130;
    let cluster = Cluster::start_with(1, &["--snapshot-threshold", "1GiB"]);
    let (client, secret) = (connect(&cluster.address(1)).await, Bytes::from(noise(1_000_000)));
    fill_prefix(&client, KEYS, secret.clone(), 0).await;

    let page = range(&client, RangeRequest { limit: 10_000, ..read_prefix() }).await;
    assert_eq!((page.kvs.len(), page.count, page.more), (KEYS, KEYS as i64, false));
    assert!(page.kvs.into_iter().enumerate().all(|(number, item)| item.key == key(number) && item.value == secret));

    let request = RangeRequest { limit: JSON_KEYS as i64, ..read_prefix() };
    let (status, text) = post(&cluster.address(1), "/v3/kv/range", &[], &request.to_json()).unwrap();
    assert_eq!(status, 200, "{text}");
    let (page, secret) = (serde_json::from_str::<Value>(&text).unwrap(), BASE64_STANDARD.encode(secret));
    let items = page["kvs"].as_array().unwrap();
    assert_eq!((items.len(), &page["count"], &page["more"]), (JSON_KEYS, &KEYS.to_string().into(), &true.into()));
    assert!(items.iter().all(|item| item["value"] == secret));
}

#[tokio::test(flavor = "multi_thread")]
async fn sixty_readers_are_served_without_a_copy_of_the_data_for_each() {
    const READERS: usize = 60;
    const KEYS: usize = 80;
    const VALUE_BYTES: usize = 100_000;
    // A quarter of what the responses have together.
    const MAX_GROWTH_BYTES: u64 = (READERS * KEYS * VALUE_BYTES / 4) as u64;
    let mut cluster = Cluster::start_with(1, &["--quota-bytes", "32MiB", "--history-bytes", "8MiB"]);
    let address = cluster.address(1);
    fill_prefix(&connect(&address).await, KEYS, vec![b'v'; VALUE_BYTES], 0).await;
    let before_bytes = cluster.node(1).peak_resident_bytes();

    let mut readers = JoinSet::new();
    for (number, address) in vec![address; READERS].into_iter().enumerate() {
        if number % 10 == 0 {
            readers.spawn_blocking(move || {
                let (_, text) = post(&address, "/v3/kv/range", &[], &read_prefix().to_json()).unwrap();
                serde_json::from_str::<Value>(&text).unwrap()["kvs"].as_array().expect(&text).len()
            });
        } else {
            readers.spawn(async move { range(&connect(&address).await, read_prefix()).await.kvs.len() });
        }
    }
    assert_eq!(readers.join_all().await, [KEYS; READERS]);
    let growth_bytes = cluster.node(1).peak_resident_bytes().saturating_sub(before_bytes);
    assert!(growth_bytes < MAX_GROWTH_BYTES, "the node has grown by {} MiB", growth_bytes >> 20);
}

#[tokio::test]
async fn every_watch_of_a_stream_gets_a_large_deletion() {
    const WATCHES: usize = 150;
    const KEYS: usize = 250;
    const VALUE_BYTES: usize = 10_000;
    const MAX_GROWTH_BYTES: u64 = (WATCHES * KEYS * VALUE_BYTES / 4) as u64;
    let mut cluster = Cluster::start(3);
    let node = follower(&cluster);
    let client = connect(&cluster.address(node)).await;
    fill_prefix(&client, KEYS, vec![b'v'; VALUE_BYTES], 0).await;
    let all = range(&client, read_prefix()).await.kvs;
    let mut watcher = Watcher::open(&client, vec![watch_prefix(); WATCHES]).await;
    for _ in 0..WATCHES {
        assert!(watcher.next().await.created);
    }
    let before_bytes = cluster.node(node).peak_resident_bytes();

    delete(&client, DeleteRangeRequest { prev_kv: false, ..drain_prefix() }).await;
    let mut served = Vec::new();
    for _ in 0..WATCHES {
        let WatchResponse { watch_id, events, .. } = watcher.next().await;
        let is_whole = events.iter().map(|event| event.prev_kv.as_ref()).eq(all.iter().map(Some));
        assert!(is_whole, "watch {watch_id} has got {} events", events.len());
        served.push(watch_id);
    }
    served.sort_unstable();
    assert!(served.into_iter().eq(0..WATCHES as i64), "each watch gets the revision once");
    let growth_bytes = cluster.node(node).peak_resident_bytes().saturating_sub(before_bytes);
    assert!(growth_bytes < MAX_GROWTH_BYTES, "the node has grown by {} MiB", growth_bytes >> 20);
}

#[tokio::test]
async fn reads_and_deletions_are_not_limited_to_one_native_page() {
    const KEYS: i64 = 45_000;
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    fill(&client, KEYS as usize).await;
    let first = range(&client, RangeRequest { limit: 1, ..all_keys() }).await;
    assert_eq!((first.kvs.len(), first.more, first.count), (1, true, KEYS));
    let last = range(&client, RangeRequest { limit: 1, sort_order: sort_order::DESCEND, ..all_keys() }).await;
    assert_eq!(last.kvs[0].key, "44999");

    let read = RequestOp {
        request_range: Some(Box::new(RangeRequest { key: "30".into(), ..all_keys() })),
        ..Default::default()
    };
    let write = |key| RequestOp { request_put: Some(Box::new(put_of(key, "new"))), ..RequestOp::default() };
    let txn = TxnRequest { success: vec![read.clone(), write("44998")], ..TxnRequest::default() };
    let seen = client.call::<TxnResponse>(Method::Txn, &txn).await.unwrap().responses.remove(0).response_range.unwrap();
    assert!(seen.kvs.len() == 15_000 && seen.kvs.iter().all(|kv| kv.value == "v"), "it reads before it writes");
    let txn = TxnRequest { success: vec![write("44997"), read, write("44996")], ..TxnRequest::default() };
    let seen = client.call::<TxnResponse>(Method::Txn, &txn).await.unwrap().responses.remove(1).response_range.unwrap();
    let new = seen.kvs.iter().filter(|kv| kv.value == "new").map(|kv| &kv.key);
    assert!(seen.kvs.len() == 15_000 && new.eq(["44997", "44998"]), "it reads between its writes");

    let delete = DeleteRangeRequest { key: ALL, range_end: "12".into(), prev_kv: true };
    let deleted: DeleteRangeResponse = client.call(Method::DeleteRange, &delete).await.unwrap();
    assert_eq!((deleted.deleted, deleted.prev_kvs.len()), (12_000, 12_000));
    let revision = deleted.header.unwrap().revision;
    client.call::<HeaderResponse>(Method::Compact, &CompactionRequest { revision, physical: false }).await.unwrap();
    assert_eq!(range(&client, RangeRequest { count_only: true, revision, ..all_keys() }).await.count, KEYS - 12_000);
    let before =
        client.call::<RangeResponse>(Method::Range, &RangeRequest { revision: revision - 1, ..all_keys() }).await;
    assert_eq!(before.unwrap_err().message, "etcdserver: mvcc: required revision has been compacted");
}

#[tokio::test]
async fn busy_keep_alive_streams_share_a_connection() {
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    let grant = LeaseGrantRequest { ttl: 600, id: i64::MAX };
    client.call::<LeaseResponse>(Method::LeaseGrant, &grant).await.unwrap();
    // More requests than fit into the window of a stream; then more than one native client can have in flight.
    for (stream_count, request_count) in [(5, 4_500), (500, 40)] {
        let mut streams = JoinSet::new();
        for client in std::iter::repeat_n(client.clone(), stream_count) {
            streams.spawn(async move {
                let (requests, receiver) = mpsc::channel(request_count);
                (0..request_count).for_each(|_| requests.try_send(LeaseId { id: grant.id }).unwrap());
                let mut responses = client.stream::<LeaseResponse>(Method::LeaseKeepAlive, receiver).await.unwrap();
                for _ in 0..request_count {
                    assert_eq!(responses.next().await.unwrap().unwrap().ttl, 600);
                }
            });
        }
        streams.join_all().await;
    }
}

/// Its plan is more than a pipe holds, so the command waits for its reader before it writes.
#[test]
fn a_large_revert_leaves_alone_what_has_changed_since_it_looked() {
    for flags in [&[][..], &["--max-request-bytes", "64KiB", "--max-value-bytes", "1KiB"]] {
        let cluster = Cluster::start_with(1, flags);
        let ctl = cluster.ctl().with("--timeout", "60s");
        let long = |number| format!("a/{number:02}{}", "k".repeat(4_000));
        let keys = (0..20).map(long).chain((0..11_000).map(|number| format!("b/{number:05}")));
        let file: String = keys.map(|key| json!({"key": key, "value": "good"}).to_string()).collect();
        let good = ctl.run_with_input(&["import", "file", "-"], file.as_bytes()).done()["revision"].to_string();
        text(&ctl, "del --prefix a/\ndel --prefix b/\nset c/new 1");

        let mut revert =
            ctl.clone().with("--output", "text").command(&["revert", "--all", "--to", &good]).spawn().unwrap();
        let mut plan = BufReader::with_capacity(16, revert.stdout.take().unwrap());
        assert!(plan.fill_buf().unwrap().starts_with(b"set a/00"));
        text(&ctl, "set b/10999 later\nset c/new later");
        let last = plan.lines().last().unwrap().unwrap();
        let output = revert.wait_with_output().unwrap();
        assert!(last.starts_with("set 11019 and deleted 0, "), "{last} {output:?}");
        let (warning, mut note) = str::from_utf8(&output.stderr).unwrap().split_once('\n').unwrap();
        assert!(warning.starts_with("warning: the keys of the store appear in several revisions"), "{warning}");
        if flags.contains(&"--max-value-bytes") {
            // The journal's value would be a key of 4,000 bytes.
            note = note.strip_prefix("warning: no journal").unwrap().split_once('\n').unwrap().1;
        }
        assert_eq!(
            (output.status.code(), note),
            (Some(1), "left 2 keys alone that changed meanwhile, starting with b/10999\n")
        );
        assert_eq!(text(&ctl, "get b/10998\nget b/10999\nget c/new\ncount"), "good\nlater\nlater\n11021\n");
    }
}
