//! Streams of watches.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use etcd_api::*;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_calls::*;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::{Cluster, http};
use serde_json::json;

/// The stalled stream is behind by many times what all buffers on its way hold.
#[tokio::test]
async fn a_watcher_that_does_not_read_delays_nobody_and_misses_nothing() {
    let cluster = Cluster::start(1);
    let (slow, client) = (connect(&cluster.address(1)).await, connect(&cluster.address(1)).await);
    let (mut stalled, mut reading) =
        (Watcher::open(&slow, [of_key("k")]).await, Watcher::open(&client, [of_key("k")]).await);
    assert!(stalled.next().await.created && reading.next().await.created);
    let value = Bytes::from(vec![b'v'; 128 << 10]);
    for _ in 0..200 {
        let revision = put(&client, "k", value.clone()).await;
        assert_eq!(reading.events_until(revision).await.len(), 1);
    }
    assert!(stalled.events_until(201).await.iter().map(revision_of).eq(2..=201));
}

#[tokio::test]
async fn watches_are_created_and_cancelled_as_in_etcd() {
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    for _ in 2..=5 {
        put(&client, "k", "").await;
    }
    client.call::<HeaderResponse>(Method::Compact, &CompactionRequest { revision: 4, physical: false }).await.unwrap();
    let watches = [
        WatchCreateRequest { start_revision: 8, watch_id: 1, ..of_key("k") },
        WatchCreateRequest { watch_id: 1, ..of_key("k") },
        WatchCreateRequest { range_end: "a".into(), ..of_key("k") },
        WatchCreateRequest { start_revision: 3, ..of_key("k") },
        of_key(vec![b'k'; 1_600_000]),
        of_key("quiet"),
    ];
    let mut watcher = Watcher::open(&client, watches).await;
    for expected in [
        r#"{"watch_id":"1","created":true}"#,
        r#"{"watch_id":"-1","created":true,"canceled":true,"cancel_reason":"mvcc: duplicate watch ID provided on the WatchStream"}"#,
        r#"{"watch_id":"-1","created":true,"canceled":true,"cancel_reason":"mvcc: watcher range is empty"}"#,
        r#"{"created":true}"#,
        r#"{"canceled":true,"compact_revision":"4"}"#,
        r#"{"watch_id":"-1","created":true,"canceled":true,"cancel_reason":"rpc error: code = InvalidArgument desc = the key has 1600000 bytes, the limit is 1572864"}"#,
        r#"{"watch_id":"3","created":true}"#,
    ] {
        let mut response = watcher.next().await;
        assert_eq!((response.header.take().unwrap().revision, &*response.to_json()), (5, expected));
    }
    for _ in 6..=8 {
        put(&client, "k", "").await;
    }
    assert!(watcher.events_until(8).await.iter().map(revision_of).eq([8]), "it has waited for its start");
    watcher.requests.try_send(cancellation(1)).unwrap();
    assert!(watcher.next().await.canceled);
    let revision = (put(&client, "k", "").await, put(&client, "quiet", "").await).1;
    assert!(watcher.events_until(revision).await.iter().map(revision_of).eq([revision]));
}

fn cancellation(watch_id: i64) -> WatchRequest {
    WatchRequest { cancel_request: Some(WatchCancelRequest { watch_id }), ..WatchRequest::default() }
}

/// A follower starts a watch of the past at once, and asks the leader for a new one. So it answers this burst out of order.
#[tokio::test]
async fn a_burst_of_requests_is_answered_in_order_and_each_watch_gets_its_events_once() {
    const WATCHES: i64 = 1_500;
    let cluster = Cluster::start(3);
    let follower = cluster.leader() % 3 + 1;
    let client = connect(&cluster.address(follower)).await;
    let past = put(&client, "k", "").await;
    let start_of = |watch_id: i64| [0, past, past + 2, 0, 0][watch_id as usize % 5];

    let mut watcher = Watcher::open(&client, [WatchCreateRequest { watch_id: -5, ..of_key("other") }]).await;
    let mut expected = vec![(-5, true)];
    for watch_id in 1..=WATCHES {
        let create = WatchCreateRequest { watch_id, start_revision: start_of(watch_id), ..of_key("k") };
        watcher.requests.try_send(WatchRequest { create_request: Some(create), ..WatchRequest::default() }).unwrap();
        expected.push((watch_id, true));
        if watch_id % 7 == 0 {
            watcher.requests.try_send(cancellation(watch_id)).unwrap();
            expected.push((watch_id, false));
        }
    }

    let (mut answers, mut events) = (Vec::new(), BTreeMap::<i64, Vec<i64>>::new());
    while answers.len() < expected.len() {
        let response = watcher.next().await;
        if response.events.is_empty() {
            answers.push((response.watch_id, response.created));
        } else {
            assert_eq!(answers.iter().rfind(|(id, _)| *id == response.watch_id), Some(&(response.watch_id, true)));
            events.entry(response.watch_id).or_default().extend(response.events.iter().map(revision_of));
        }
    }
    assert_eq!(answers, expected);

    put(&client, "k", "").await;
    let last = put(&client, "k", "").await;
    let mut open = BTreeSet::from_iter((1..=WATCHES).filter(|watch_id| watch_id % 7 != 0));
    while !open.is_empty() {
        let WatchResponse { watch_id, events: more, .. } = watcher.next().await;
        let received = events.entry(watch_id).or_default();
        received.extend(more.iter().map(revision_of));
        if received.last() == Some(&last) {
            let first = if start_of(watch_id) == 0 { past + 1 } else { start_of(watch_id) };
            assert!(open.remove(&watch_id) && received.iter().copied().eq(first..=last), "{watch_id}: {received:?}");
        }
    }
}

#[tokio::test]
async fn a_cancellation_makes_room_for_the_watch_that_follows_it() {
    const MAX_RANGE_WATCHES: i64 = 4_096;
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    let of_range = |number: i64| WatchCreateRequest { range_end: format!("z{number}").into(), ..of_key("a") };
    let mut watcher = Watcher::open(&client, (0..MAX_RANGE_WATCHES).map(of_range)).await;
    for _ in 0..MAX_RANGE_WATCHES {
        assert!(!watcher.next().await.canceled);
    }

    let creation = |number| WatchRequest { create_request: Some(of_range(number)), ..WatchRequest::default() };
    for request in (0..100).map(cancellation).chain((0..101).map(creation)) {
        watcher.requests.try_send(request).unwrap();
    }
    for (count, created, canceled) in [(100, false, true), (100, true, false), (1, true, true)] {
        for _ in 0..count {
            let response = watcher.next().await;
            assert_eq!((response.created, response.canceled), (created, canceled));
        }
    }
}

/// Otherwise a burst of cancellations would fill the gateway's connection, which the node closes once the client pauses.
#[tokio::test]
async fn a_gateway_takes_no_requests_while_many_responses_are_unread() {
    let cluster = Cluster::start(1);
    let client = kv_client::Client::builder([cluster.address(1)]).timeout(PATIENCE).build().unwrap();
    let mut stream = client.paced_watch_stream().await.unwrap();

    for _ in 0..3 {
        let mut cycles = 0;
        while stream.takes_requests() {
            let watch = stream.start_relayed(kv_client::KeysWatchRequest::key("k"), false, false);
            stream.cancel(watch);
            cycles += 1;
            assert!(cycles < 1_000);
        }
        // Each request has a response, also that of a watch which was cancelled before it began.
        for _ in 0..2 * cycles {
            assert_eq!(tokio::time::timeout(PATIENCE, stream.next_relayed()).await.unwrap().unwrap(), None);
        }
        assert!(stream.takes_requests());
    }
}

/// What the node has pushed for it has used up the credit of the stream, although nothing is sent to the client.
#[tokio::test]
async fn a_watch_that_is_cancelled_while_it_catches_up_does_not_stall_its_stream() {
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    for _ in 0..8 {
        put(&client, "large", vec![b'v'; 200_000]).await;
    }

    let mut watcher = Watcher::open(&client, [of_key("k")]).await;
    assert!(watcher.next().await.created);
    for watch_id in 1..=10 {
        let create = WatchCreateRequest { watch_id, start_revision: 2, ..of_key("large") };
        watcher.requests.try_send(WatchRequest { create_request: Some(create), ..WatchRequest::default() }).unwrap();
        watcher.requests.try_send(cancellation(watch_id)).unwrap();
        while !watcher.next().await.canceled {}

        let revision = put(&client, "k", "").await;
        assert_eq!(watcher.events_until(revision).await.len(), 1);
    }
}

/// `etcdctl watch` asks for a leader, and exits if its resumed stream is refused.
#[tokio::test]
async fn a_watch_that_needs_a_leader_resumes_at_a_node_that_is_starting() {
    let mut cluster = Cluster::start(3);
    let revision = put(&connect(&cluster.address(1)).await, "k", "v").await;
    cluster.kill_all();

    // With this timeout, node 1 keeps the stream for minutes.
    cluster.set_flags(&["--election-timeout", "50s..100s"]);
    cluster.node(1).start();
    let impatient = connect(&cluster.address(1)).await.with_metadata("hasleader", "true").unwrap();
    let resumed = WatchCreateRequest { start_revision: revision + 1, ..of_key("k") };
    let mut watcher = Watcher::open(&impatient, [resumed]).await;

    cluster.set_flags(&[""; 0]);
    cluster.start_all();
    let later = put(&connect(&cluster.address(2)).await, "k", "again").await;
    assert_eq!(watcher.events_until(later).await.len(), 1);
}

/// The other nodes may start much later, or this one may be cut off from them.
#[tokio::test]
async fn a_node_that_starts_alone_lets_a_watch_that_needs_a_leader_try_again() {
    let mut cluster = Cluster::start(3);
    let revision = put(&connect(&cluster.address(1)).await, "k", "v").await;
    cluster.kill_all();

    cluster.node(1).start();
    let impatient = connect(&cluster.address(1)).await.with_metadata("hasleader", "true").unwrap();
    let resumed = WatchCreateRequest { start_revision: revision + 1, ..of_key("k") };
    let mut watcher = Watcher::open(&impatient, [resumed]).await;

    let end = loop {
        match watcher.responses.next().await {
            Ok(response) => assert!(response.unwrap().created),
            Err(end) => break end,
        }
    };
    assert_eq!((end.code, &*end.message), (Code::Unavailable, "this node cannot reach its cluster; use another node"));
}

/// After "no leader" clients give up their watches, and those of Python after any error.
#[tokio::test]
async fn a_node_without_a_leader_ends_only_the_streams_that_need_one() {
    let mut cluster = Cluster::start(3);
    let patient = connect(&cluster.address(1)).await;
    let impatient = patient.clone().with_metadata("hasleader", "true").unwrap();
    let revision = put(&patient, "k", "v").await;
    let mut watchers = [Watcher::open(&patient, [of_key("k")]).await, Watcher::open(&impatient, [of_key("k")]).await];
    for watcher in &mut watchers {
        assert!(watcher.next().await.created);
    }
    let mut native = cluster.ctl_of(1).with("--timeout", "2s").script();
    native.ask("watch k");
    [2, 3].into_iter().for_each(|id| cluster.node(id).kill());
    let [mut waiting, mut ending] = watchers;
    let end = ending.responses.next().await.unwrap_err();
    assert_eq!((end.code, &*end.message), (Code::Unavailable, "etcdserver: no leader"));
    assert_eq!(native.next()["error"], "no_leader", "a native watch tries other nodes");
    let mut from_past = Watcher::open(&patient, [WatchCreateRequest { start_revision: 1, ..of_key("k") }]).await;
    assert_eq!(from_past.events_until(revision).await.len(), 1, "the history needs no leader");
    let mut from_now = Watcher::open(&patient, [of_key("k")]).await;
    let later = WatchCreateRequest { start_revision: revision + 2, ..of_key("k") };
    let mut from_later = Watcher::open(&patient, [later]).await;
    let response = from_now.next().await;
    assert_eq!((response.created, response.header.unwrap().revision), (true, revision));
    let local = RangeRequest { serializable: true, ..all_keys() };
    assert_eq!(
        impatient.call::<RangeResponse>(Method::Range, &local).await.unwrap_err().message,
        "etcdserver: no leader"
    );
    assert_eq!(range(&patient, local).await.header.unwrap().revision, revision);
    let health: HealthCheckResponse = patient.call(Method::HealthCheck, &Empty {}).await.unwrap();
    assert_eq!(health.status, serving_status::SERVING, "as in etcd, it is a liveness probe");

    cluster.start_all();
    assert!(from_later.next().await.created);
    let revision = put(&patient, "k", "again").await;
    for watcher in [&mut waiting, &mut from_past, &mut from_now] {
        assert_eq!(watcher.events_until(revision).await.len(), 1);
    }
    let revision = put(&patient, "k", "later").await;
    assert_eq!(from_later.events_until(revision).await.len(), 1);
}

#[tokio::test]
async fn a_removed_node_sends_its_watchers_elsewhere() {
    let cluster = Cluster::start(3);
    let client = connect(&cluster.address(3)).await;
    let mut watcher = Watcher::open(&client, [of_key("k")]).await;
    assert!(watcher.next().await.created);
    cluster.ctl().run(&["member", "remove", "3"]).done();
    let end = watcher.responses.next().await.unwrap_err();

    // The node ends that connection. A client that insists on another is refused too.
    let gauge = r#"raftd_network_connections{protocol="etcd",transport="plaintext"}"#;
    until(|| http::scrape(&cluster.address(3))[gauge], |open| *open == 0.0);
    let client = connect(&cluster.address(3)).await;
    let refusal = Watcher::open(&client, [of_key("k")]).await.responses.next().await.unwrap_err();
    for status in [end, refusal] {
        assert!(status.code == Code::Unavailable && !status.message.starts_with("etcdserver"), "{status:?}");
    }
}

/// `100 Continue` shows that the node asks for the body before it responds. A client may also leave its body open.
#[test]
fn a_stream_behind_a_proxy_reads_its_request_before_it_responds() {
    use std::io::{BufRead, BufReader, Write};

    let cluster = Cluster::start(1);
    let (address, create) = (cluster.address(1), r#"{"create_request":{"key":"aw=="}}"#);
    let headers = "X-Forwarded-For: 127.0.0.1\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked";
    for end_of_body in ["0\r\n\r\n", ""] {
        let stream = std::net::TcpStream::connect(&address).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        let mut lines = BufReader::new(&stream).lines().map(Result::unwrap);

        write!(&stream, "POST /v3/watch HTTP/1.1\r\nHost: {address}\r\n{headers}\r\n\r\n").unwrap();
        assert_eq!(lines.next().unwrap(), "HTTP/1.1 100 Continue");

        write!(&stream, "{:x}\r\n{create}\r\n{end_of_body}", create.len()).unwrap();
        assert!(lines.any(|line| line.contains(r#""created":true"#)));
    }
}

/// The node has room for 24 streams.
#[tokio::test]
async fn streams_leave_room_for_other_calls_and_end_with_their_clients() {
    use std::io::{BufRead, BufReader, Read, Write};

    let cluster = Cluster::start_with(1, &["--max-connections", "32"]);
    let (address, create) = (cluster.address(1), r#"{"create_request":{"key":"aw=="}}"#);
    let watch = || {
        let mut stream = BufReader::new(std::net::TcpStream::connect(&address).unwrap());
        let head = format!("POST /v3/watch HTTP/1.1\r\nHost: {address}\r\nContent-Length: {}", create.len());
        stream.get_mut().write_all(format!("{head}\r\n\r\n{create}").as_bytes()).unwrap();
        let first = stream.by_ref().lines().map(Result::unwrap).find(|line| line.starts_with('{')).unwrap();
        // With the rest of its chunk: to close a connection with unread bytes would reset it.
        stream.read_line(&mut String::new()).unwrap();
        (first, stream)
    };
    let (client, mut others) = (connect(&address).await, Vec::new());
    for _ in 0..21 {
        others.push(Watcher::open(&client, [of_key("k")]).await);
        assert!(others.last_mut().unwrap().next().await.created);
    }
    let streams = [watch(), watch(), watch()];
    assert!(streams.iter().all(|(first, _)| first.contains(r#""created":true"#)), "{streams:?}");
    let refusal = watch().0;
    assert!([r#""grpc_code":14"#, "etcd_streams", "--max-connections"].iter().all(|part| refusal.contains(part)));
    put(&client, "other", "").await;
    drop(streams);
    until(|| watch().0, |first| first.contains(r#""created":true"#));
}

#[tokio::test]
async fn a_node_that_has_a_revision_from_a_snapshot_delivers_its_events_in_the_order_written() {
    let mut cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    cluster.node(1).wait_for_log(&format!("feature level {}", kv_store::FEATURE_LEVEL));
    let puts = ["Yw==", "YQ==", "Yg=="].map(|key| json!({"requestPut": {"key": key}}));
    let written = http::post(&cluster.address(1), "/v3/kv/txn", &[], &json!({"success": puts}).to_string());
    assert_eq!(written.unwrap().0, 200);
    // A backup takes a snapshot, and must be one that earlier releases can verify.
    let backup = ctl.run(&["backup", "-"]).stdout;
    assert!(!backup.is_empty() && kv_store::protocol::preface_bytes(&backup) == 0);
    cluster.node(1).terminate();
    cluster.node(1).start();
    cluster.leader();

    let client = connect(&cluster.address(1)).await;
    let all = WatchCreateRequest { start_revision: 2, range_end: "z".into(), ..of_key("a") };
    let mut watcher = Watcher::open(&client, [all]).await;
    assert!(watcher.next().await.created);
    let keys: Vec<Bytes> = watcher.events_until(2).await.into_iter().map(|event| event.kv.unwrap().key).collect();
    assert_eq!(keys, ["c", "a", "b"]);
}
