//! Locks and elections through the gateway.

use etcd_api::*;
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_calls::*;
use raftd_tests::patience::PATIENCE;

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

/// Each name is a lock or an election of its own, and all meet one outage. That outlasts the time of every request.
#[tokio::test]
async fn calls_that_miss_their_deadlines_in_an_outage_leave_no_key() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader();
    let client = connect(&cluster.address(leader)).await;
    let hasty = client.clone().with_metadata("grpc-timeout", "100m").unwrap();
    for lease in [1, 2] {
        grant(&client, lease).await;
    }
    let request = |name: &str, lease| CampaignRequest { name: name.to_owned().into(), ..campaign(lease) };

    // This one gives up while it waits for another holder.
    let held = client.call::<LockResponse>(Method::Lock, &request("held", 1)).await.unwrap().key;
    let mut watcher = Watcher::open(&client, [of_key("held/2")]).await;
    assert!(watcher.next().await.created);
    let (waiter, behind) = (client.clone(), request("held", 2));
    let waiting = tokio::spawn(async move { waiter.call::<LockResponse>(Method::Lock, &behind).await });
    watcher.next().await;

    let followers: Vec<_> = cluster.ids().into_iter().filter(|id| *id != leader).collect();
    followers.iter().for_each(|id| cluster.node(*id).pause());
    waiting.abort();

    // These give up while their keys are being written: one alone, and one together with its retry.
    let (alone, repeated) = (request("alone", 2), request("repeated", 2));
    let (first, second, third) = tokio::join!(
        hasty.call::<LockResponse>(Method::Lock, &alone),
        hasty.call::<CampaignResponse>(Method::Campaign, &repeated),
        hasty.call::<CampaignResponse>(Method::Campaign, &repeated),
    );
    assert!(first.is_err() && second.is_err() && third.is_err());
    client.call::<RangeResponse>(Method::Range, &all_keys()).await.unwrap_err();

    // Only the former leader has the longest log, so its entries are committed.
    cluster.node(followers[1]).kill();
    cluster.node(followers[0]).resume();
    client.call::<HeaderResponse>(Method::Unlock, &UnlockRequest { key: held }).await.unwrap();

    for name in ["held", "alone", "repeated"] {
        let next = request(name, 1);
        let locked = tokio::time::timeout(PATIENCE, client.call::<LockResponse>(Method::Lock, &next)).await;
        assert!(matches!(locked, Ok(Ok(_))), "{name}: {locked:?}");
    }
}

#[tokio::test]
async fn native_locks_see_the_contenders_of_etcd() {
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    let native = kv_client::Client::builder(cluster.endpoints()).build().unwrap();
    for lease in [0xff, -0xff] {
        grant(&client, lease).await;
        let key = client.call::<LockResponse>(Method::Lock, &campaign(lease)).await.unwrap().key;
        assert_eq!(native.holder("l").await.unwrap().unwrap().key, key);
        client.call::<HeaderResponse>(Method::Unlock, &UnlockRequest { key }).await.unwrap();
    }
    put(&client, "l/ff", "a key of the program, without that lease").await;
    assert_eq!(native.holder("l").await.unwrap(), None);
}
