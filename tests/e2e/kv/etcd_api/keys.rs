//! Keys and leases: large values, expiry, locks, and what happens when the leader is killed.

use bytes::Bytes;
use etcd_api::*;
use kv_client::Consistency;
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_calls::*;
use tokio::sync::mpsc;

#[tokio::test(flavor = "multi_thread")]
async fn each_put_through_a_follower_succeeds_once_while_the_leader_is_killed() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader();
    let client = connect(&cluster.address(leader % 3 + 1)).await;
    let mut watcher = Watcher::open(&client, [WatchCreateRequest { key: "k".into(), ..Default::default() }]).await;
    assert!(watcher.next().await.created);
    let write = |client: Client| async move {
        for _ in 0..50 {
            put(&client, "k", "").await;
        }
    };
    let writers: tokio::task::JoinSet<()> = (0..16).map(|_| write(client.clone())).collect();
    let mut events = watcher.events_until(100).await;
    cluster.node(leader).kill();
    writers.join_all().await;
    assert_eq!(range(&client, all_keys()).await.kvs[0].version, 800);
    events.extend(watcher.events_until(801).await);
    assert!(events.iter().map(revision_of).eq(2..=801));
}

#[tokio::test]
async fn values_of_one_and_a_half_mebibytes_reach_native_clients_and_outlive_a_restart() {
    let mut cluster = Cluster::start(1);
    let (client, value) = (connect(&cluster.address(1)).await, Bytes::from(vec![b'v'; 1536 << 10]));
    assert_eq!([put(&client, "a", value.clone()).await, put(&client, "b", value.clone()).await], [2, 3]);
    for (size_bytes, reason) in
        [(value.len() + 1, "etcdserver: request is too large"), (3 << 20, "grpc: received message larger")]
    {
        let failure = client.call::<PutResponse>(Method::Put, &put_of("c", vec![0; size_bytes])).await.unwrap_err();
        assert!(failure.message.starts_with(reason), "{failure}");
    }
    let backup = cluster.folder().join("backup").display().to_string();
    assert_eq!(cluster.ctl().run(&["backup", &backup]).code, 0, "it takes a snapshot");
    cluster.kill_all();
    cluster.start_all();
    let native = kv_client::Client::builder(cluster.endpoints()).build().unwrap();
    let item = native.get("b", Consistency::Linearizable).await.unwrap().item.unwrap();
    assert_eq!((item.value == value, item.mod_revision.0), (true, 3));
    let both = range(&connect(&cluster.address(1)).await, all_keys()).await;
    assert!(both.kvs.len() == 2 && both.kvs.iter().all(|kv| kv.value == value));
}

#[tokio::test]
async fn a_lease_is_kept_alive_in_order_and_expires() {
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    let grant =
        async |ttl| client.call::<LeaseResponse>(Method::LeaseGrant, &LeaseGrantRequest { ttl, id: 0 }).await.unwrap();
    let (long, short) = (grant(3_600).await, grant(0).await);
    assert!(long.id > 0 && short.id > 0 && short.ttl == 2, "{long:?} {short:?}");
    client.call::<PutResponse>(Method::Put, &PutRequest { lease: short.id, ..put_of("k", "") }).await.unwrap();
    let create = WatchCreateRequest { key: "k".into(), start_revision: 3, prev_kv: true, ..Default::default() };
    let expiry = Watcher::open(&client, [create]).await.events_until(3).await.remove(0);
    assert_eq!((expiry.kind, expiry.prev_kv.unwrap().lease), (event_type::DELETE, short.id));

    let (requests, receiver) = mpsc::channel(4);
    [long.id, short.id, 0, long.id].into_iter().for_each(|id| requests.try_send(LeaseId { id }).unwrap());
    drop(requests);
    let (mut responses, mut renewed) =
        (client.stream::<LeaseResponse>(Method::LeaseKeepAlive, receiver).await.unwrap(), Vec::new());
    while let Some(response) = responses.next().await.unwrap() {
        renewed.push((response.id, response.ttl));
    }
    assert_eq!(renewed, [(long.id, 3_600), (short.id, 0), (0, 0), (long.id, 3_600)]);
}

#[tokio::test]
async fn a_cluster_below_the_feature_level_says_what_it_waits_for() {
    let cluster = Cluster::start_with(1, &["--max-feature-level", "2"]);
    let failure =
        connect(&cluster.address(1)).await.call::<PutResponse>(Method::Put, &put_of("k", "")).await.unwrap_err();
    assert!(failure.message.contains("need feature level 3, which waits for node 1 (held)"), "{failure}");
}

#[tokio::test]
async fn a_lock_passes_to_the_next_contender_that_still_waits() {
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    let lock = |lease| {
        let client = client.clone();
        tokio::spawn(async move {
            client
                .call::<LeaseResponse>(Method::LeaseGrant, &LeaseGrantRequest { ttl: 3_600, id: lease })
                .await
                .unwrap();
            client
                .call::<LockResponse>(Method::Lock, &CampaignRequest { name: "l".into(), lease, value: "".into() })
                .await
        })
    };
    let key = lock(10).await.unwrap().unwrap().key;
    assert_eq!(key, "l/a");
    let all = WatchCreateRequest { key: ALL, range_end: ALL, start_revision: 3, ..Default::default() };
    let (mut watcher, impatient) = (Watcher::open(&client, [all]).await, lock(11));
    watcher.events_until(3).await;
    let patient = lock(12);
    watcher.events_until(4).await;
    impatient.abort();
    assert_eq!(watcher.events_until(5).await[0].kind, event_type::DELETE);
    client.call::<HeaderResponse>(Method::Unlock, &UnlockRequest { key }).await.unwrap();
    let held = patient.await.unwrap().unwrap();
    assert_eq!((held.key, held.header.unwrap().revision), ("l/c".into(), 6), "not before the first has released it");
}

#[tokio::test]
async fn a_range_stream_returns_the_keys_of_a_range() {
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    fill(&client, 100).await;
    let chunk: RangeStreamResponse = client.call(Method::RangeStream, &all_keys()).await.unwrap();
    let streamed = chunk.range_response.unwrap();
    assert_eq!((streamed.count, streamed.kvs), (100, range(&client, all_keys()).await.kvs));
}
