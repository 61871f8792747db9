//! Clients that ask for much and read nothing, beside others, on a node with little memory.

use std::io::BufRead;

use bytes::Bytes;
use etcd_api::*;
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_bulk::start_call;
use raftd_tests::etcd_calls::*;
use raftd_tests::http::request_streaming;

/// The etcd API gets 32 MiB of it, and the node's unread responses 16 MiB.
const LITTLE_MEMORY: [&str; 2] = ["--memory", "256MiB"];

async fn watchers(client: &Client, count: usize) -> Vec<Watcher> {
    let mut watchers = Vec::new();
    for _ in 0..count {
        let mut watcher = Watcher::open(client, [of_key("k")]).await;
        assert!(watcher.next().await.created);
        watchers.push(watcher);
    }
    watchers
}

/// One copy of one event for each stuck watcher would not fit into the node's budget.
#[tokio::test]
async fn a_burst_reaches_every_watcher_at_its_own_pace_and_stuck_ones_cost_little() {
    let mut cluster = Cluster::start_with(1, &LITTLE_MEMORY);
    let address = cluster.address(1);
    let mut stuck = Vec::new();
    for _ in 0..3 {
        stuck.extend(watchers(&connect(&address).await, 90).await);
    }
    let (_, stuck_in_http) = request_streaming(&address, "GET", "/kv/k?watch", &[], b"").unwrap();
    let client = connect(&address).await;
    let mut reading = watchers(&client, 20).await;

    let value = Bytes::from(vec![b'v'; 1 << 20]);
    let write = || put(&client, "k", value.clone());
    let revisions: [i64; 3] = tokio::join!(write(), write(), write()).into();
    let last = revisions.into_iter().max().unwrap();
    for watcher in &mut reading {
        assert_eq!(watcher.events_until(last).await.len(), revisions.len());
    }

    put(&client, "other", value).await;
    let peak_bytes = cluster.node(1).peak_resident_bytes();
    assert!(peak_bytes < 256 << 20, "the node has needed {peak_bytes} bytes");

    for watcher in stuck.iter_mut().step_by(30) {
        assert_eq!(watcher.events_until(last).await.len(), revisions.len());
    }
    let events = stuck_in_http.lines().map(Result::unwrap).filter(|line| line.contains(r#""event":"set""#));
    assert_eq!(events.take(revisions.len()).count(), revisions.len());
}

#[tokio::test]
async fn unread_responses_refuse_only_the_large_calls_of_their_own_connections() {
    let cluster = Cluster::start_with(1, &LITTLE_MEMORY);
    let modest = connect(&cluster.address(1)).await;
    let value = Bytes::from(vec![b'v'; 90_000]);
    for number in 0..8 {
        put(&modest, format!("{number}"), value.clone()).await;
    }

    let mut unread = Vec::new();
    for lease in 1..=4 {
        let greedy = connect(&cluster.address(1)).await;
        grant(&greedy, lease).await;
        for _ in 0..30 {
            unread.push(start_call::<RangeResponse>(&greedy, Method::Range, all_keys()).await);
        }
        let refusal = greedy.call::<RangeResponse>(Method::Range, &all_keys()).await.unwrap_err();
        assert_eq!(refusal.code, Code::ResourceExhausted);

        let renewed: LeaseResponse = greedy.call(Method::LeaseKeepAlive, &LeaseId { id: lease }).await.unwrap();
        assert!(renewed.ttl > 0);
        greedy.call::<HeaderResponse>(Method::LeaseRevoke, &LeaseId { id: lease }).await.unwrap();
    }

    assert_eq!(range(&modest, all_keys()).await.kvs.len(), 8);
    put(&modest, "large", vec![b'v'; 1 << 20]).await;
}
