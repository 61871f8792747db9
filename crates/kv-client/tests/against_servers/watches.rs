//! How watches share connections, and when they resume.

use kv_client::{Client, ErrorKind, KeysNotice, KeysWatch, KeysWatchRequest, Revision};
use kv_store::api::{RequestBody, RequestErrorKind};

use crate::fake::{Cluster, Reaction, bounded, patient};

async fn watch(client: &Client, key: usize) -> KeysWatch {
    client.watch_keys(KeysWatchRequest::key(key.to_string())).await.unwrap()
}

#[tokio::test]
async fn watches_share_connections_that_close_with_the_last() {
    let server = Cluster::new(1).server(1).await;
    let client = patient([server.address.as_str()]);
    let mut watches = Vec::new();
    for key in 0..600 {
        watches.push(watch(&client, key).await);
    }
    assert_eq!(server.handshakes(), 3, "256 share one");
    // Those that end make room.
    watches.drain(512..);
    watches.push(watch(&client, 0).await);
    assert_eq!(server.handshakes(), 4, "the third connection had no watch left");
    watches.pop();
    drop(watches);
    let _watch = watch(&client, 0).await;
    assert_eq!(server.handshakes(), 5);
}

#[tokio::test]
async fn dropped_watch_is_ended_at_the_server() {
    let server = Cluster::new(1).server(1).await;
    let client = patient([server.address.as_str()]);
    let (_kept, ended) = (watch(&client, 0).await, watch(&client, 1).await);
    drop(ended);
    // Asked behind it, on the same connection.
    let _next = watch(&client, 2).await;
    let unwatched = server.bodies().iter().filter(|body| matches!(body, RequestBody::Unwatch { id: 1 })).count();
    assert_eq!(unwatched, 1);
    assert_eq!(server.handshakes(), 1);
}

/// A server may take fewer requests of one connection than we have watches (`max-requests-in-flight`).
#[tokio::test]
async fn connection_that_rejects_a_watch_gets_no_more() {
    let server = Cluster::new(1).server(1).await;
    let client = bounded([server.address.as_str()]);
    let _first = watch(&client, 0).await;
    server.script([Reaction::BeSilent]);
    let _second = watch(&client, 1).await;
    assert_eq!(server.handshakes(), 2);
}

#[tokio::test]
async fn watch_fails_with_the_reason_of_a_node_although_later_attempts_get_no_response() {
    let server = Cluster::new(1).server(1).await;
    server.script([Reaction::Fail(RequestErrorKind::NoLeader)]);
    server.script((0..100).map(|_| Reaction::BeSilent));
    let failed = bounded([server.address.as_str()]).watch_keys(KeysWatchRequest::key("k")).await;
    assert_eq!(failed.unwrap_err().kind(), ErrorKind::NoLeader);
}

async fn next_key(watch: &mut KeysWatch) -> bytes::Bytes {
    let KeysNotice::Change(change) = watch.next().await.unwrap() else { panic!("no change") };
    change.key
}

#[tokio::test]
async fn watches_of_both_forms_share_a_connection() {
    let server = Cluster::new(1).server(1).await;
    let writer = patient([server.address.as_str()]);
    for key in ["a", "b", "c"] {
        writer.set(key, "").await.unwrap();
    }
    let (client, handshakes) = (patient([server.address.as_str()]), server.handshakes());
    let _first = watch(&client, 0).await;
    let mut range = client.watch_keys(KeysWatchRequest::range("b", "z").starting_at(Revision(1))).await.unwrap();
    let mut key = client.watch_keys(KeysWatchRequest::key("c").starting_at(Revision(1))).await.unwrap();
    assert_eq!([next_key(&mut key).await, next_key(&mut range).await], ["c", "b"]);
    assert_eq!(server.handshakes(), handshakes + 1);
}

#[tokio::test]
async fn cancelled_watch_resumes_at_its_cursor_unless_the_reason_is_final() {
    let cluster = Cluster::new(1);
    let (server, other) = (cluster.server(1).await, cluster.server(2).await);
    let (client, writer) = (patient([server.address.as_str()]), patient([other.address.as_str()]));
    let compacted = RequestErrorKind::Compacted { oldest: Revision(9) };
    server.script([Reaction::CancelWatch(RequestErrorKind::Stopping), Reaction::CancelWatch(compacted)]);
    writer.set("a", "").await.unwrap();
    let mut watch = client.watch_keys(KeysWatchRequest::prefix("").starting_at(Revision(1))).await.unwrap();
    writer.set("b", "").await.unwrap();
    assert_eq!([next_key(&mut watch).await, next_key(&mut watch).await], ["a", "b"]);
    let error = watch.next().await.unwrap_err();
    assert_eq!((error.kind(), error.oldest(), watch.resume()), (ErrorKind::Compacted, Some(Revision(9)), Revision(3)));
}

#[tokio::test]
async fn watch_that_needs_a_user_is_not_retried() {
    let server = Cluster::new(1).server(1).await;
    server.script([Reaction::Fail(RequestErrorKind::Unauthenticated)]);
    let error = patient([server.address.as_str()]).watch_keys(KeysWatchRequest::key("k")).await.unwrap_err();
    assert!(error.is_unauthenticated(), "{error}");
}

#[tokio::test]
async fn slow_reader_does_not_download_a_large_revision_over_and_over() {
    let server = Cluster::new(1).server(1).await;
    let client = patient([server.address.as_str()]);
    let keys = (100..164).map(|number| number.to_string());
    for key in keys.clone() {
        client.set(key, vec![0; 256 << 10]).await.unwrap();
    }
    let deletion = client.delete_prefix("").await.unwrap().revision;
    let mut watch =
        client.watch_keys(KeysWatchRequest::prefix("").starting_at(deletion).with_previous()).await.unwrap();
    for key in keys {
        assert_eq!(next_key(&mut watch).await, key);
        // Meanwhile the server sends on.
        for _ in 0..20 {
            tokio::task::yield_now().await;
        }
    }
    let cancelled = server.bodies().iter().filter(|body| matches!(body, RequestBody::Unwatch { .. })).count();
    assert!(
        (1..=4).contains(&cancelled),
        "room for 1, 3, 7, 15 and 31 MiB must do for 16: cancelled {cancelled} times"
    );
}
