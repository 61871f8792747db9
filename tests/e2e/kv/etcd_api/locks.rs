//! Locks and elections through the gateway.

use etcd_api::*;
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_calls::*;

#[tokio::test]
async fn a_waiting_lock_outlasts_an_outage() {
    let mut cluster = Cluster::start(3);
    let client = connect(&cluster.address(1)).await;
    for lease in [1, 2] {
        grant(&client, lease).await;
    }
    let key = client.call::<LockResponse>(Method::Lock, &campaign(1)).await.unwrap().key;
    let (mut watcher, waiter) = (Watcher::open(&client, [of_key("l/2")]).await, client.clone());
    assert!(watcher.next().await.created);
    let waiting = tokio::spawn(async move { waiter.call::<LockResponse>(Method::Lock, &campaign(2)).await });
    watcher.next().await;
    [2, 3].into_iter().for_each(|id| cluster.node(id).kill());
    // This takes as long as a request may.
    client.call::<RangeResponse>(Method::Range, &all_keys()).await.unwrap_err();
    cluster.start_all();
    client.call::<HeaderResponse>(Method::Unlock, &UnlockRequest { key }).await.unwrap();
    assert_eq!(waiting.await.unwrap().unwrap().key, "l/2");
}

#[tokio::test]
async fn native_locks_see_the_contenders_of_etcd() {
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    let native = kv_client::Client::connect(kv_client::ClientConfig::new(cluster.endpoints())).unwrap();
    for lease in [0xff, -0xff] {
        grant(&client, lease).await;
        let key = client.call::<LockResponse>(Method::Lock, &campaign(lease)).await.unwrap().key;
        assert_eq!(native.holder("l").await.unwrap().unwrap().key, key);
        client.call::<HeaderResponse>(Method::Unlock, &UnlockRequest { key }).await.unwrap();
    }
    put(&client, "l/ff", "a key of the program, without that lease").await;
    assert_eq!(native.holder("l").await.unwrap(), None);
}
