//! Whom the client asks, and what it makes of servers that are dead, mute, strange or of another opinion.

use std::time::Duration;

use kv_client::{ClientConfig, Consistency, ErrorKind, MemberChange};
use kv_store::api::RequestErrorKind;

use crate::fake::{Cluster, Reaction, bounded, hasty, mute, nobody, patient, stranger};

#[tokio::test]
async fn silent_endpoints_cause_an_error_in_time() {
    let (first, _first) = mute().await;
    let (second, _second) = mute().await;
    let client = hasty([first.as_str(), second.as_str()]);
    let error = client.set("k", "v").await.unwrap_err();
    assert_eq!((error.kind(), error.maybe_applied()), (ErrorKind::Unavailable, false));
    assert_eq!(client.status().await.unwrap_err().kind(), ErrorKind::Unavailable);
}

#[tokio::test]
async fn silent_dead_or_foreign_endpoints_are_skipped() {
    let cluster = Cluster::new(1);
    let server = cluster.server(1).await;
    let (mute, _mute) = mute().await;
    let (dead, strange) = (nobody().await, stranger(b"HTTP/1.1 400 Bad Request\r\n\r\n").await);
    let addresses = [mute.as_str(), dead.as_str(), strange.as_str(), server.address.as_str()];
    let config = ClientConfig { timeout: Duration::from_secs(4), ..ClientConfig::new(addresses) };
    let client = kv_client::ClientBuilder::from(config).build().unwrap();
    client.set("k", "v").await.unwrap();
    // From then on it knows whom to ask.
    let connected = server.handshakes();
    client.set("k", "w").await.unwrap();
    assert_eq!((server.handshakes(), server.requests()), (connected, 2));
}

#[tokio::test]
async fn refused_connection_is_named_in_the_error() {
    let address = nobody().await;
    let error = hasty([address.as_str()]).set("k", "v").await.unwrap_err();
    assert_eq!((error.kind(), error.maybe_applied()), (ErrorKind::Unavailable, false));
    assert!(error.to_string().contains(&address), "{error}");
}

/// A local read is about one node, so it does not move on. Its error must not claim that the other endpoints are down too.
#[tokio::test]
async fn local_read_blames_only_the_first_endpoint() {
    let server = Cluster::new(1).server(1).await;
    let dead = nobody().await;
    let error = hasty([dead.as_str(), server.address.as_str()]).get("k", Consistency::Local).await.unwrap_err();
    assert_eq!((error.kind(), server.handshakes()), (ErrorKind::Unavailable, 0));
    let message = error.to_string();
    assert!(message.starts_with("the first endpoint is unreachable") && message.contains(&dead), "{message}");
}

#[tokio::test]
async fn server_that_sends_garbage_is_replaced_by_another() {
    let cluster = Cluster::new(1);
    let (babbling, sane) = (cluster.server(1).await, cluster.server(2).await);
    babbling.script([Reaction::Babble]);
    let client = patient([babbling.address.as_str(), sane.address.as_str()]);
    assert_eq!(client.increment("n", 1).await.unwrap().result, 1);
    assert_eq!(sane.requests(), 1);
}

#[tokio::test]
async fn leader_is_learned_from_a_response() {
    let cluster = Cluster::new(1);
    let (follower, leader) = (cluster.server(1).await, cluster.server(2).await);
    follower.name_leader(&leader);
    leader.name_leader(&leader);
    let client = patient([follower.address.as_str()]);
    for _ in 0..3 {
        client.increment("n", 1).await.unwrap();
    }
    assert_eq!((follower.requests(), leader.requests()), (1, 2));
    // A local read is about the first endpoint, whoever leads.
    client.get("n", Consistency::Local).await.unwrap();
    assert_eq!((follower.requests(), leader.requests()), (2, 2));
}

/// Only the leader changes the members; whoever was asked first names it.
#[tokio::test]
async fn membership_change_finds_the_leader() {
    let cluster = Cluster::new(1);
    let (follower, leader) = (cluster.server(1).await, cluster.server(2).await);
    follower.name_leader(&leader);
    follower.script([Reaction::Fail(RequestErrorKind::LeaderChanged)]);
    let client = patient([follower.address.as_str()]);
    let add = MemberChange::Add { id: 4, address: "h:1".to_owned(), becomes_voter: false };
    let members = client.change_members(add.clone()).await.unwrap();
    assert_eq!((members.voters, members.learners), (vec![1, 2, 3], vec![4]));
    assert_eq!((follower.requests(), leader.requests()), (0, 1), "the one that failed did nothing");

    leader.script([Reaction::Fail(RequestErrorKind::Conflict)]);
    let error = client.change_members(MemberChange::Remove { id: 4 }).await.unwrap_err();
    assert_eq!((error.kind(), error.maybe_applied()), (ErrorKind::Conflict, false));
    // What may have been done already is asked for again: it is the same thing.
    leader.script([Reaction::ApplyAndHangUp]);
    client.change_members(add).await.unwrap();
    assert_eq!(client.members().await.unwrap().learners, Vec::<u64>::new());
}

#[tokio::test]
async fn unreachable_leader_is_ignored() {
    let cluster = Cluster::new(1);
    let follower = cluster.server(1).await;
    let gone = cluster.server(2).await;
    follower.name_leader(&gone);
    drop(gone);
    let client = patient([follower.address.as_str()]);
    for expected in 1..=3 {
        assert_eq!(client.increment("n", 1).await.unwrap().result, expected);
    }
}

/// Two followers, each of which takes the other for the leader, for as long as the client lasts.
#[tokio::test]
async fn requests_to_servers_that_name_each_other_are_bounded() {
    const REFUSALS: usize = 1_000;
    let cluster = Cluster::new(1);
    let (one, other) = (cluster.server(1).await, cluster.server(2).await);
    one.name_leader(&other);
    other.name_leader(&one);
    for server in [&one, &other] {
        server.script(vec![Reaction::Fail(RequestErrorKind::LeaderChanged); REFUSALS]);
    }
    let error = hasty([one.address.as_str()]).set("k", "v").await.unwrap_err();
    assert!(!error.maybe_applied(), "{error}");
    let asked = 2 * REFUSALS - one.left_of_script() - other.left_of_script();
    assert!((2..100).contains(&asked), "{asked} requests in 300 ms");
}

#[tokio::test]
async fn request_waits_for_a_change_of_leader() {
    let cluster = Cluster::new(1);
    let server = cluster.server(1).await;
    server.script([
        Reaction::Fail(RequestErrorKind::NoLeader),
        Reaction::Fail(RequestErrorKind::LeaderChanged),
        Reaction::Fail(RequestErrorKind::Stopping),
    ]);
    let client = patient([server.address.as_str()]);
    assert_eq!(client.increment("n", 1).await.unwrap().result, 1);
    assert_eq!(cluster.state().envelopes.len(), 1);
}

#[tokio::test]
async fn responses_may_arrive_in_any_order() {
    let cluster = Cluster::new(1);
    let server = cluster.server(1).await;
    server.script([Reaction::AnswerAfterNext, Reaction::AnswerAfterNext]);
    let client = patient([server.address.as_str()]);
    let set = |key: &'static str| {
        let client = client.clone();
        async move { client.set(key, key).await.unwrap().revision.0 }
    };
    let (a, b, c) = tokio::join!(set("a"), set("b"), set("c"));
    let mut revisions = [a, b, c];
    revisions.sort_unstable();
    assert_eq!(revisions, [1, 2, 3]);
    for key in ["a", "b", "c"] {
        assert_eq!(cluster.value(key).as_deref(), Some(key));
    }
}

#[tokio::test]
async fn node_of_another_cluster_is_rejected() {
    let (ours, theirs) = (Cluster::new(1), Cluster::new(2));
    let (first, other) = (ours.server(1).await, theirs.server(1).await);
    // The first endpoint answers, then is gone; what is left belongs to somebody else.
    let client = bounded([first.address.as_str(), other.address.as_str()]);
    client.set("k", "v").await.unwrap();
    first.script(vec![Reaction::ApplyAndHangUp; 100]);
    drop(first);
    assert!(client.set("k", "w").await.is_err());
    assert_eq!(other.requests(), 0);
    assert_eq!(theirs.state().envelopes.len(), 0);
}

#[tokio::test]
async fn status_lists_all_members_without_a_quorum() {
    let cluster = Cluster::new(1);
    let server = cluster.server(1).await;
    let dead = nobody().await;
    server.name_members(&[(1, Some(&server.address)), (2, Some(&dead)), (3, None)]);
    let status = patient([server.address.as_str()]).status().await.unwrap();
    let nodes: Vec<_> =
        status.nodes.iter().map(|node| (node.id, node.address.as_deref(), node.status.is_some())).collect();
    assert_eq!(nodes, [(1, Some(server.address.as_str()), true), (2, Some(dead.as_str()), false), (3, None, false)]);
    assert_eq!(status.leader, None);
}

#[tokio::test]
async fn state_hashes_are_compared_at_one_revision() {
    let cluster = Cluster::new(1);
    let (first, second) = (cluster.server(1).await, cluster.server(2).await);
    for server in [&first, &second] {
        server.name_members(&[(1, Some(&first.address)), (2, Some(&second.address))]);
    }
    let client = patient([first.address.as_str()]);
    client.set("k", "v").await.unwrap();
    let report = client.state_hash(None).await.unwrap();
    assert!(report.is_equal());
    assert_eq!((report.revision.0, report.hashes.len()), (1, 2));
    assert_eq!(report.hashes[&1], Some(cluster.state().store.state_hash()));
    assert!(second.requests() > 0);

    client.set("k", "w").await.unwrap();
    let earlier = client.state_hash(Some(report.revision)).await.unwrap();
    assert_eq!(earlier, report);
}

#[tokio::test]
async fn hash_of_a_future_revision_is_none_after_the_timeout() {
    let cluster = Cluster::new(1);
    let server = cluster.server(1).await;
    server.name_members(&[(1, Some(&server.address))]);
    let client = bounded([server.address.as_str()]);
    let report = client.state_hash(Some(kv_store::Revision(7))).await.unwrap();
    assert_eq!(report.hashes[&1], None);
    assert!(!report.is_equal());
}

/// Such as each worker of a web server has, or each test. A connection makes progress in the runtime that opened it alone.
#[test]
fn client_works_in_every_runtime() {
    let runtime = || tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let (tell, told) = std::sync::mpsc::sync_channel(1);
    let (_stop, stopped) = tokio::sync::oneshot::channel::<()>();
    std::thread::spawn(move || {
        runtime().block_on(async {
            let server = Cluster::new(1).server(1).await;
            tell.send(server.address.clone()).unwrap();
            // Until the test has ended.
            let _ = stopped.await;
        });
    });
    let client = patient([told.recv().unwrap().as_str()]);
    let count = || client.increment("n", 1);
    let (first, second) = (runtime(), runtime());
    assert_eq!(first.block_on(count()).unwrap().result, 1);
    assert_eq!(second.block_on(count()).unwrap().result, 2, "the first one stands still");
    assert_eq!(first.block_on(count()).unwrap().result, 3);
    drop((first, second));
    assert_eq!(runtime().block_on(count()).unwrap().result, 4, "those before have ended");
}

/// A server without a cluster gets a new connection for each attempt, and may have room for only one.
#[tokio::test]
async fn a_retry_closes_the_connection_that_it_replaces() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let client = patient([listener.local_addr().unwrap().to_string().as_str()]);
    let first_is_closed = async {
        let limits = raft_net::AcceptLimits { handshake_timeout: Duration::from_secs(30), max_frame_bytes: 1 << 20 };
        let welcome = raft_net::Welcome {
            version: 1,
            cluster: None,
            id: 1,
            disk: 1,
            incarnation: 1,
            client_address: String::new(),
            cluster_time_ns: 0,
            leader: None,
        };
        let (stream, _) = listener.accept().await.unwrap();
        let (connection, _) = raft_net::accept(stream, &limits, |_| Ok(welcome)).await.unwrap();
        let _ = tokio::io::copy(&mut connection.into_inner(), &mut tokio::io::sink()).await;
    };
    tokio::select! {
        () = first_is_closed => {}
        result = client.set("a", "1") => panic!("the first connection stayed open until {result:?}"),
    }
}
