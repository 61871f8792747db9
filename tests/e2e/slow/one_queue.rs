//! Writes of every client wait in the node's queue, and nowhere before it. A stalled disk keeps them there.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};

use etcd_api::*;
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_calls::*;
use raftd_tests::http::scrape;
use raftd_tests::patience::until;
use tokio::task::{JoinSet, block_in_place};

/// Requests may take twice the longest election timeout.
const PATIENT: [&str; 2] = ["--election-timeout", "500ms..10s"];
/// Three times as many as a native connection has in flight.
const FLOOD: usize = 3_000;

const PENDING: &str = r#"raftd_limit_used{limit="pending_writes"}"#;
const SHED: &str = "raftd_server_proposals_shed_total";

fn wait_for(address: &str, series: &str, least: usize) {
    block_in_place(|| until(|| scrape(address)[series], |count| *count >= least as f64));
}

/// Each task returns the revision of its write.
fn flood(client: &Client, count: usize, size_bytes: usize) -> JoinSet<i64> {
    let write = |client: Client| async move { put(&client, "bulk", vec![b'v'; size_bytes]).await };
    vec![client.clone(); count].into_iter().map(write).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_release_and_a_modest_client_pass_a_flood_of_the_same_gateway() {
    let mut cluster = Cluster::start_with(1, &PATIENT);
    let address = cluster.address(1);
    let greedy = connect(&address).await;
    let modest = connect(&address).await;
    grant(&greedy, 1).await;
    let key = greedy.call::<LockResponse>(Method::Lock, &campaign(1)).await.unwrap().key;

    let Some(stalled) = cluster.node(1).stall_disk() else { return };
    let bulk = flood(&greedy, FLOOD, 2_000);
    wait_for(&address, PENDING, FLOOD);

    let small = tokio::spawn(async move { put(&modest, "small", "v").await });
    let unlock =
        tokio::spawn(async move { greedy.call::<HeaderResponse>(Method::Unlock, &UnlockRequest { key }).await });
    wait_for(&address, PENDING, FLOOD + 2);
    drop(stalled);

    let mut revisions = bulk.join_all().await;
    revisions.sort_unstable();
    let early = revisions[FLOOD / 10];
    assert!(small.await.unwrap() < early);
    assert!(unlock.await.unwrap().unwrap().header.unwrap().revision < early);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_burst_beyond_the_memory_of_the_queue_is_served() {
    let mut cluster = Cluster::start_with(1, &PATIENT);
    let address = cluster.address(1);
    let greedy = connect(&address).await;
    put(&greedy, "ready", "").await;

    let Some(stalled) = cluster.node(1).stall_disk() else { return };
    let bulk = flood(&greedy, 1_600, 50_000);
    wait_for(&address, PENDING, 700);

    let modest = connect(&address).await;
    let beside = flood(&modest, 20, 50_000);
    wait_for(&address, PENDING, 820);
    drop(stalled);

    bulk.join_all().await;
    beside.join_all().await;
    assert_eq!(scrape(&address)[SHED], 0.0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_waiting_write_is_dropped_when_its_client_leaves_but_not_at_a_half_close() {
    let mut cluster = Cluster::start_with(1, &PATIENT);
    let address = cluster.address(1);
    let client = connect(&address).await;
    put(&client, "ready", "").await;

    let Some(stalled) = cluster.node(1).stall_disk() else { return };
    let bulk = flood(&client, 200, 2_000);
    wait_for(&address, PENDING, 200);

    let value = "v".repeat(2_000);
    let mut staying = TcpStream::connect(&address).unwrap();
    write!(staying, "PUT /kv/half-closed HTTP/1.1\r\nHost: {address}\r\nContent-Length: 2000\r\n\r\n{value}").unwrap();
    let leaving = client.clone();
    let over_grpc = tokio::spawn(async move { put(&leaving, "left-grpc", value).await });
    wait_for(&address, PENDING, 202);

    staying.shutdown(Shutdown::Write).unwrap();
    over_grpc.abort();
    wait_for(&address, SHED, 1);
    drop(stalled);

    let mut response = String::new();
    block_in_place(|| staying.read_to_string(&mut response)).unwrap();
    assert!(response.starts_with("HTTP/1.1 20"), "{response}");

    bulk.join_all().await;
    let keys: Vec<_> = range(&client, all_keys()).await.kvs.into_iter().map(|item| item.key).collect();
    assert_eq!(keys, ["bulk", "half-closed", "ready"]);
}
