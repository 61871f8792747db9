//! Watches of `kv-client` on real servers: several on one connection, one of which is not read.

use std::collections::BTreeMap;

use bytes::Bytes;
use kv_client::{Client, ClientConfig, Notice, Operation, Transaction, Watch, WatchRequest};
use kv_store::api::{WatchEvent, WatchTarget};
use raftd_tests::Cluster;

const PART_BYTES: usize = 60 << 10;
const PARTS: usize = 20;
const REVISIONS: usize = 4;

async fn watch(client: &Client, prefix: &'static str) -> Watch {
    let target = WatchTarget::Prefix(prefix.into());
    client.watch(WatchRequest { target, from: None, previous: false }).await.unwrap()
}

async fn event(watch: &mut Watch) -> WatchEvent {
    loop {
        if let Notice::Event(event) = watch.next().await.unwrap() {
            return event;
        }
    }
}

/// The unread events exceed the client's buffer, and end in the middle of a revision.
#[tokio::test]
async fn an_unread_watch_blocks_no_other_and_misses_nothing() {
    let cluster = Cluster::start(3);
    let client = Client::connect(ClientConfig::new([cluster.address(1)])).unwrap();
    let (mut unread, mut read) = (watch(&client, "big/").await, watch(&client, "small/").await);
    let mut revisions = Vec::new();
    for number in 0..REVISIONS {
        let value = Bytes::from(vec![b'v'; PART_BYTES]);
        let set = |part| Operation::Set { key: format!("big/{part:02}").into(), value: value.clone() };
        let transaction = Transaction { then: (0..PARTS).map(set).collect(), ..Transaction::default() };
        revisions.push(client.transact(transaction).await.unwrap().revision);
        let small = client.set("small/k", number.to_string()).await.unwrap();
        assert_eq!(event(&mut read).await.revision, small.revision);
    }
    let mut received: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for number in 0..REVISIONS * PARTS {
        let event = event(&mut unread).await;
        assert_eq!(event.last, number % PARTS == PARTS - 1, "event {number}");
        received.entry(event.revision).or_default().push(event.key);
    }
    assert_eq!(received.keys().copied().collect::<Vec<_>>(), revisions);
    for keys in received.values() {
        assert_eq!(keys.len(), PARTS);
        assert!(keys.is_sorted_by(|one, next| one < next), "each key once, in order: {keys:?}");
    }
}
