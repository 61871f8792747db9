//! Thousands of watches and streams of the etcd API.

use etcd_api::*;
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_calls::*;

#[tokio::test]
async fn one_stream_has_ten_thousand_watches() {
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    let mut watcher = Watcher::open(&client, (0..10_000).map(|number| of_key(format!("{number:05}")))).await;
    for id in 0..10_000 {
        let created = watcher.next().await;
        assert_eq!((created.created, created.canceled, created.watch_id), (true, false, id));
    }
    fill(&client, 10_000).await;
    watcher.requests.try_send(WatchRequest { progress_request: Some(Empty {}), ..WatchRequest::default() }).unwrap();
    let mut notified = Vec::new();
    let progress = loop {
        let response = watcher.next().await;
        let [event] = &*response.events else { break response };
        assert_eq!(event.kv.as_ref().unwrap().key, format!("{:05}", response.watch_id));
        notified.push(response.watch_id);
    };
    notified.sort_unstable();
    assert!(notified.into_iter().eq(0..10_000), "progress comes after all events");
    assert_eq!((progress.watch_id, progress.header.unwrap().revision), (-1, 101));
}

#[tokio::test]
async fn a_node_with_default_settings_serves_five_thousand_streams() {
    let cluster = Cluster::start(1);
    let (client, mut watchers) = (connect(&cluster.address(1)).await, Vec::new());
    for _ in 0..5_000 {
        watchers.push(Watcher::open(&client, [of_key("k")]).await);
    }
    for watcher in &mut watchers {
        assert!(watcher.next().await.created);
    }
    let revision = put(&client, "k", "v").await;
    for watcher in &mut watchers {
        assert_eq!(watcher.events_until(revision).await.len(), 1);
    }
    let metrics = raftd_tests::http::scrape(&cluster.address(1));
    let used = |limit| metrics[&format!("raftd_limit_used{{limit=\"{limit}\"}}")];
    assert!(used("etcd_streams") == 5_000.0 && used("clients") < 10.0, "they leave native clients their room");
}
