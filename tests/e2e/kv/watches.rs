//! Watches on real servers, through `raftctl` and `kv-client`: no event is missed or repeated.

use std::collections::BTreeMap;

use bytes::Bytes;
use kv_client::{Client, KeyChange, KeysNotice, KeysWatch, KeysWatchRequest, Operation, Transaction};
use raftd_tests::Cluster;
use raftd_tests::patience::PATIENCE;
use raftd_tests::shorthand::{done, text};
use serde_json::json;

use super::{LEASE, set};

const PART_BYTES: usize = 60 << 10;

const PARTS: usize = 20;

const REVISIONS: usize = 4;

async fn watch(client: &Client, prefix: &'static str) -> KeysWatch {
    client.watch_keys(KeysWatchRequest::prefix(prefix)).await.unwrap()
}

async fn event(watch: &mut KeysWatch) -> KeyChange {
    loop {
        if let KeysNotice::Change(event) = watch.next().await.unwrap() {
            return *event;
        }
    }
}

/// The unread events exceed the client's buffer, and end in the middle of a revision.
#[tokio::test]
async fn an_unread_watch_blocks_no_other_and_misses_nothing() {
    let cluster = Cluster::start(3);
    let client = kv_client::Client::builder([cluster.address(1)]).build().unwrap();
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

/// Each node in turn is killed and restarted.
#[test]
fn a_watch_resumes_without_gaps_or_duplicates() {
    let mut cluster = Cluster::start(3);
    let ctl = cluster.ctl();
    let before = set(&ctl, "w/before", "0");
    let mut watch = ctl.script();
    let first = watch.ask("watch --prefix w/ --prev --count 11");
    assert_eq!(first, json!({"ok": true, "op": "watch", "revision": before}));
    let mut revision = before;
    for id in cluster.ids() {
        cluster.node(id).kill();
        revision = set(&ctl, "w/k", &id.to_string());
        set(&ctl, "elsewhere", "x");
        let mut event =
            json!({"event": "set", "key": "w/k", "value": id.to_string(), "revision": revision, "last": true});
        if id > 1 {
            event["prev"] = json!((id - 1).to_string());
        }
        assert_eq!(watch.next(), event);
        cluster.node(id).start();
        // Both watched changes of the transaction, at one revision.
        revision = ctl.run(&["txn", "then set w/b 1; set w/a 1; set x 1"]).done()["revision"].as_u64().expect("one");
        let (a, b) = (watch.next(), watch.next());
        assert_eq!((&a["key"], &a["last"], &a["revision"]), (&json!("w/a"), &json!(false), &json!(revision)));
        assert_eq!((&b["key"], &b["last"], &b["revision"]), (&json!("w/b"), &json!(true), &json!(revision)));
    }
    ctl.run(&["del", "--prefix", "w/a"]).done();
    let gone = json!({"event": "del", "key": "w/a", "prev": "1", "revision": revision + 1, "last": true});
    assert_eq!(watch.next(), gone);
    ctl.run(&["del", "w/b"]).done();
    assert_eq!(watch.next()["event"], json!("del"));
    assert_eq!(watch.finish(), 0, "it succeeds after --count events");

    // Every node serves the same events from its history.
    for id in cluster.ids() {
        let from = before.to_string();
        let events = cluster.ctl_of(id).run(&["watch", "--prefix", "w/", "--from", &from, "--count", "12"]);
        assert_eq!(events.code, 0, "{events:?}");
        assert_eq!(events.text().lines().count(), 13, "{events:?}");
    }
}

#[test]
fn a_watch_follows_a_range_and_says_why_keys_went() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    let from = done(&ctl, "lease grant 1h --id 7f")["revision"].as_u64().unwrap() + 1;
    text(&ctl, "set b 1 --lease 7f\nset z 1\nlease revoke 7f\nset c 2 --ttl 1ms");
    let watch = format!("watch --from-key b --to d --from {from}");
    let mut script = ctl.script();
    assert_eq!(script.ask(&format!("{watch} --count 4 --full --prev"))["op"], "watch");
    let [set, revoked, _, expired] = [(); 4].map(|()| script.next());
    assert_eq!((&set["lease"], &set["version"]), (&json!(LEASE), &json!(1)));
    assert_eq!((&revoked["cause"], &revoked["prev"]), (&json!("revoked"), &json!("1")));
    assert_eq!((&expired["key"], &expired["cause"]), (&json!("c"), &json!("expired")));
    let revoked_at = from + 2;
    assert_eq!(text(&ctl, &format!("{watch} --count 2")), format!("{from} set b\t1\n{revoked_at} del b\n"));
    let full = text(&ctl, &format!("watch b --from {revoked_at} --count 1 --full"));
    assert_eq!(full, format!("{revoked_at} del b\t(revoked)\n"));
}

#[tokio::test]
async fn a_watch_of_a_range_resumes_at_other_nodes_without_a_gap() {
    use kv_client::{ClientConfig, Keys, KeysNotice, KeysWatchRequest, Op, Put, Txn};

    let mut cluster = Cluster::start(3);
    let client =
        kv_client::ClientBuilder::from(ClientConfig { timeout: PATIENCE, ..ClientConfig::new(cluster.endpoints()) })
            .build()
            .unwrap();
    let write = Op::Txn(Txn { then: ["a", "b", "c"].map(|key| Op::Put(Put::new(key, ""))).into(), ..Txn::default() });
    let first = client.execute(write.clone()).await.unwrap().revision;
    let request =
        KeysWatchRequest { keys: Keys::range("a".into(), Some("c".into())), from: Some(first), previous: false };
    let (mut watch, mut seen) = (client.watch_keys(request).await.unwrap(), Vec::new());
    // Whichever node serves it is killed, and the watch is always in the middle of a revision then.
    for (id, changes) in [(1, 1), (2, 3), (3, 5), (1, 8)] {
        while seen.len() < changes {
            if let KeysNotice::Change(change) = watch.next().await.unwrap() {
                seen.push((change.key, change.current.unwrap().version));
            }
        }
        cluster.node(id).kill();
        client.execute(write.clone()).await.unwrap();
        cluster.node(id).start();
    }
    let expected = (1..=4).flat_map(|version| [("a".into(), version), ("b".into(), version)]);
    assert_eq!(seen, expected.collect::<Vec<_>>());
}
