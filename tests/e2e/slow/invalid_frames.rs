//! Invalid frames after a valid handshake, from a client and from a server that claims to be a peer. Each ends with an error response or a
//! closed connection, and affects no other connection.

use bytes::{BufMut, Bytes, BytesMut};
use kv_store::api::{Consistency, Request, RequestBody, RequestErrorKind, Response, ResponseBody, WatchTarget};
use kv_store::{
    ClientId, Command, Envelope, MAX_KEY_BYTES, MAX_VALUE_BYTES, Principal, Query, Revision, SessionHeader, Stamp,
};
use raft_core::{Body, LogIndex, LogPosition, Message, Poll, Term};
use raft_net::{
    ConnectError, Frame, FrameKind, HandshakeRefusal, Hello, LinkKind, PROTOCOL_VERSIONS, PeerHello, Role, Welcome,
    peer,
};
use raftd_tests::Cluster;
use raftd_tests::patience::PATIENCE;
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// The largest frame that the test reads.
const LIMIT: usize = 64 << 20;

fn run<T>(test: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async { tokio::time::timeout(PATIENCE, test).await.expect("a response, or a closed connection") })
}

async fn handshake(address: &str, role: Role, cluster: Option<u128>) -> Result<(TcpStream, Welcome), ConnectError> {
    let hello = Hello { versions: PROTOCOL_VERSIONS, cluster, role };
    let mut announcement = raft_net::Announcement::of_level(kv_store::FEATURE_LEVEL);
    announcement.link_version = 4;

    let (connection, welcome, _) =
        raft_net::connect_announcing(address, &hello, &announcement, PATIENCE, LIMIT).await?;
    Ok((connection.into_inner(), welcome))
}

fn frame(kind: FrameKind, header: &[u8], payload: &[u8]) -> Vec<u8> {
    let (header, payload) = (Bytes::copy_from_slice(header), Bytes::copy_from_slice(payload));
    encoded(&Frame { kind, group: 0, header, payload })
}

fn encoded(frame: &Frame) -> Vec<u8> {
    let mut bytes = BytesMut::new();
    frame.encode(&mut bytes, usize::MAX).unwrap();
    bytes.to_vec()
}

/// The fixed part of a frame with these lengths and this kind, without the rest.
fn prefix(body_bytes: u32, header_bytes: u32, kind: u8, reserved: u8) -> Vec<u8> {
    let mut bytes = Vec::new();
    bytes.put_u32_le(body_bytes);
    bytes.put_u32_le(header_bytes);
    bytes.put_u32_le(0);
    bytes.put_slice(&[kind, reserved, 0, 0]);
    bytes.put_u32_le(0);
    bytes
}

fn flipped(mut bytes: Vec<u8>) -> Vec<u8> {
    *bytes.last_mut().unwrap() ^= 1;
    bytes
}

fn request(body: RequestBody, payload: &[u8]) -> Vec<u8> {
    request_as(7, body, payload)
}

fn request_as(id: u64, body: RequestBody, payload: &[u8]) -> Vec<u8> {
    let request = Request { id, timeout_ms: 10_000, body };
    frame(FrameKind::Request, &postcard::to_vec(&request).unwrap(), payload)
}

fn envelope(command: Command) -> Bytes {
    let session = SessionHeader {
        client: ClientId(9),
        birth: Stamp(0),
        sequence: 1,
        lowest_unanswered: 1,
        deadline: Stamp(1 << 40),
    };
    Envelope { session, principal: Principal::nobody(), command }.encode()
}

fn set(key_bytes: usize, value_bytes: usize) -> Bytes {
    let (key, value) = (Bytes::from(vec![b'k'; key_bytes]), Bytes::from(vec![b'v'; value_bytes]));
    envelope(Command::Set { key, value, if_absent: false })
}

/// Waits until the server closes the connection.
async fn wait_for_close(mut stream: TcpStream) {
    while matches!(stream.read(&mut [0; 4096]).await, Ok(1..)) {}
}

/// Frames that no client sends, for which the server closes the connection.
fn invalid_frames() -> Vec<(&'static str, Vec<u8>)> {
    let get = request(RequestBody::NodeStatus, b"");
    let hello = Hello { versions: PROTOCOL_VERSIONS, cluster: None, role: Role::Client };
    let vote = Message { term: Term(9), body: Body::RequestVote { last_log: LogPosition::ORIGIN, is_transfer: false } };
    vec![
        ("a frame length of 4 GiB", prefix(u32::MAX, 0, 16, 0)),
        ("a frame length of 2 GiB", prefix(1 << 31, 16, 16, 0)),
        ("a frame just over the limit", prefix(4 << 20, 16, 16, 0)),
        ("a header longer than its body", prefix(4, 5, 16, 0)),
        ("reserved bytes", prefix(0, 0, 16, 1)),
        ("an unknown kind", prefix(0, 0, 99, 0)),
        ("a wrong checksum", flipped(get)),
        ("a second handshake", frame(FrameKind::Hello, &postcard::to_vec(&hello).unwrap(), b"")),
        ("a response", frame(FrameKind::Response, b"", b"")),
        ("a vote", encoded(&peer::encode(&vote))),
        ("a message of a node", frame(FrameKind::Node, &[0, 0, 0], b"")),
        ("a request of no bytes", frame(FrameKind::Request, b"", b"")),
        ("a request of noise", frame(FrameKind::Request, &[0xFF; 64], b"")),
    ]
}

#[test]
fn a_client_that_sends_invalid_frames_is_disconnected() {
    let mut cluster = Cluster::start(1);
    let (ctl, address) = (cluster.ctl(), cluster.address(1));
    ctl.run(&["set", "k", "v"]).done();
    let before = cluster.node(1).resident_bytes();
    for (what, bytes) in invalid_frames() {
        for _ in 0..16 {
            run(async {
                let (mut stream, _) = handshake(&address, Role::Client, None).await.unwrap();
                // The server may close the connection first.
                let _ = stream.write_all(&bytes).await;
                wait_for_close(stream).await;
            });
        }
        assert!(cluster.node(1).is_running(), "{what} ended the server");
        assert_eq!(ctl.run(&["get", "k"]).done()["value"], json!("v"), "after {what}");
    }
    let grown = cluster.node(1).resident_bytes().saturating_sub(before);
    assert!(grown < 32 << 20, "invalid frames cost {grown} bytes");
}

#[test]
fn half_a_frame_blocks_no_other_connection() {
    let cluster = Cluster::start(1);
    let (ctl, address) = (cluster.ctl(), cluster.address(1));
    let whole = request(RequestBody::Write, &set(1, 1_000));
    run(async {
        let mut open = Vec::new();
        for sent in [1, 19, 20, whole.len() - 1] {
            let (mut stream, _) = handshake(&address, Role::Client, None).await.unwrap();
            stream.write_all(&whole[..sent]).await.unwrap();
            open.push(stream);
        }
        ctl.run(&["set", "other", "1"]).done();
        drop(open);
    });
    assert_eq!(ctl.run(&["scan"]).done()["items"].as_array().unwrap().len(), 1, "incomplete writes are not applied");
}

/// The response says why, and that nothing was applied.
#[test]
fn invalid_requests_are_rejected_with_the_reason() {
    use RequestErrorKind::{Invalid, TooLarge};
    let cluster = Cluster::start(1);
    let both_at_the_limit = envelope(Command::CompareAndSwap {
        key: Bytes::from_static(b"k"),
        expected: Bytes::from(vec![b'e'; MAX_VALUE_BYTES]),
        new: Bytes::from(vec![b'n'; MAX_VALUE_BYTES]),
    });
    let good = set(1, 1);
    let unknown_version = [&[2][..], &good[1..]].concat();
    let trailing = [&good[..], b"x"].concat();
    let write = |payload: &[u8]| request(RequestBody::Write, payload);
    let read = |query| request(RequestBody::Read { query, consistency: Consistency::Linearizable }, b"");
    let long_key = Bytes::from(vec![b'k'; MAX_KEY_BYTES + 1]);
    let table = [
        ("no envelope", write(b""), Invalid),
        ("half an envelope", write(&good[..good.len() / 2]), Invalid),
        ("an envelope of another version", write(&unknown_version), Invalid),
        ("trailing bytes after the envelope", write(&trailing), Invalid),
        ("an empty key", write(&set(0, 1)), Invalid),
        ("a key over the limit", write(&set(MAX_KEY_BYTES + 1, 1)), TooLarge),
        ("a value over the limit", write(&set(1, MAX_VALUE_BYTES + 1)), TooLarge),
        ("a request over the limit", write(&both_at_the_limit), TooLarge),
        ("a read of an empty key", read(Query::Get { key: Bytes::new() }), Invalid),
        ("a read of a key over the limit", read(Query::Get { key: long_key }), TooLarge),
    ];
    run(async {
        let (mut stream, _) = handshake(&cluster.address(1), Role::Client, None).await.unwrap();
        let mut buffer = BytesMut::new();
        for (what, bytes, kind) in table {
            let response = ask(&mut stream, &mut buffer, &bytes).await;
            let error = response.body.unwrap_err();
            assert_eq!((error.kind, error.maybe_applied), (kind, false), "{what}: {error}");
        }
        // The connection still serves requests, also at the limits.
        let response = ask(&mut stream, &mut buffer, &write(&set(MAX_KEY_BYTES, MAX_VALUE_BYTES))).await;
        assert!(matches!(response.body, Ok(ResponseBody::Written(Ok(_)))), "at the limits: {:?}", response.body);
        let future = RequestBody::StateHash { revision: Some(Revision(u64::MAX)) };
        let response = ask(&mut stream, &mut buffer, &request(future, b"")).await;
        assert!(matches!(response.body, Ok(ResponseBody::StateHash { hash: None, .. })), "a future revision");
        let empty = read(Query::Scan { prefix: Bytes::new(), from: None, limit: 0, keys_only: false });
        let response = ask(&mut stream, &mut buffer, &empty).await;
        assert!(matches!(response.body, Ok(ResponseBody::Answer(_))), "a page of no keys: {:?}", response.body);
    });
}

async fn ask(stream: &mut TcpStream, buffer: &mut BytesMut, request: &[u8]) -> Response {
    stream.write_all(request).await.unwrap();
    postcard::from_bytes(&next(stream, buffer).await.header).unwrap()
}

async fn next(stream: &mut TcpStream, buffer: &mut BytesMut) -> Frame {
    loop {
        if let Some(frame) = Frame::decode(buffer, LIMIT).unwrap() {
            return frame;
        }
        assert_ne!(stream.read_buf(buffer).await.unwrap(), 0, "closed without a response");
    }
}

/// The ID of a watch is that of its request.
#[test]
fn watch_ids_that_are_in_use_or_unknown() {
    let cluster = Cluster::start(1);
    let watch = |id, from| {
        let target = WatchTarget::Key(Bytes::from_static(b"k"));
        request_as(id, RequestBody::Watch { target, from: Some(Revision(from)), previous: false }, b"")
    };
    let unwatch = |id, watch| request_as(id, RequestBody::Unwatch { id: watch }, b"");
    run(async {
        let (mut stream, _) = handshake(&cluster.address(1), Role::Client, None).await.unwrap();
        let mut buffer = BytesMut::new();
        let response = ask(&mut stream, &mut buffer, &unwatch(1, 99)).await;
        assert_eq!((response.id, response.body), (1, Ok(ResponseBody::Unwatched)), "unknown watch");
        // A watch may start at the next revision.
        stream.write_all(&watch(2, 1)).await.unwrap();
        assert_eq!(next(&mut stream, &mut buffer).await.kind, FrameKind::Push, "the watch has started");
        let response = ask(&mut stream, &mut buffer, &watch(2, 1)).await;
        assert_eq!(response.body.unwrap_err().kind, RequestErrorKind::Invalid, "the ID is in use");
        let (mut other, _) = handshake(&cluster.address(1), Role::Client, None).await.unwrap();
        let response = ask(&mut other, &mut BytesMut::new(), &unwatch(1, 2)).await;
        assert_eq!(response.id, 1, "watches of other connections are unknown");
        let ended = ask(&mut stream, &mut buffer, &unwatch(3, 2)).await;
        assert_eq!((ended.id, ended.body), (2, Ok(ResponseBody::Unwatched)), "the watch was still active");
    });
}

/// Closing a connection with unread responses resets it.
#[test]
fn responses_to_a_closed_connection_are_dropped() {
    let mut cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    assert_eq!(ctl.run_with_input(&["set", "k", "-"], &vec![b'v'; MAX_VALUE_BYTES]).code, 0);
    let before = cluster.node(1).resident_bytes();
    let query = Query::Get { key: Bytes::from_static(b"k") };
    let get = request(RequestBody::Read { query, consistency: Consistency::Local }, b"");
    for _ in 0..100 {
        run(async {
            let (mut stream, _) = handshake(&cluster.address(1), Role::Client, None).await.unwrap();
            stream.write_all(&get.repeat(4)).await.unwrap();
            assert_ne!(stream.read(&mut [0; 100]).await.unwrap(), 0);
        });
    }
    assert_eq!(ctl.run(&["get", "k"]).code, 0);
    let grown = cluster.node(1).resident_bytes().saturating_sub(before);
    assert!(grown < 64 << 20, "400 MiB of unread responses cost {grown} bytes");
}

#[test]
fn idle_clients_use_little_memory() {
    const CLIENTS: u64 = 400;
    let mut cluster = Cluster::start(1);
    let before = cluster.node(1).resident_bytes();
    run(async {
        let mut idle = Vec::new();
        for _ in 0..CLIENTS {
            idle.push(handshake(&cluster.address(1), Role::Client, None).await.unwrap());
        }
        cluster.ctl().run(&["set", "k", "v"]).done();
        let each = cluster.node(1).resident_bytes().saturating_sub(before) / CLIENTS;
        assert!(each < 64 << 10, "an idle client costs {each} bytes");
    });
}

#[test]
fn peers_of_another_cluster_or_with_a_wrong_id_are_rejected() {
    let cluster = Cluster::start(3);
    cluster.leader();
    let address = cluster.address(1);
    let client = |address: String| run(async move { handshake(&address, Role::Client, None).await.unwrap().1 });
    let (here, member) = (client(address.clone()), client(cluster.address(2)));
    let as_member = PeerHello {
        link: LinkKind::Control,
        id: 2,
        to: 1,
        disk: member.disk,
        incarnation: member.incarnation,
        client_address: "127.0.0.1:1".to_owned(),
    };
    let other_cluster = here.cluster.unwrap() ^ 1;
    let table = [
        ("another cluster", Some(other_cluster), as_member.clone()),
        ("id 0", here.cluster, PeerHello { id: 0, ..as_member.clone() }),
        ("our own id", here.cluster, PeerHello { id: 1, disk: here.disk, ..as_member.clone() }),
        ("another node's address", here.cluster, PeerHello { to: 3, ..as_member }),
    ];
    for (what, cluster_id, hello) in table {
        let rejected = run(handshake(&address, Role::Peer(hello), cluster_id)).map(|(_, welcome)| welcome);
        let Err(ConnectError::Refused { refusal, .. }) = rejected else { panic!("{what}: {rejected:?}") };
        let is_expected = match what {
            "another cluster" => matches!(refusal, HandshakeRefusal::WrongCluster { .. }),
            "our own id" => matches!(refusal, HandshakeRefusal::ForeignDisk { id: 1 }),
            "another node's address" => matches!(refusal, HandshakeRefusal::WrongNode { wanted: 3, here: 1 }),
            _ => matches!(refusal, HandshakeRefusal::UnknownPeer { .. }),
        };
        assert!(is_expected, "{what}: {refusal}");
    }
}

#[test]
fn a_peer_that_sends_invalid_messages_is_disconnected() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader();
    let (target, impersonated) = (leader, leader % 3 + 1);
    let ctl = cluster.ctl();
    ctl.run(&["set", "k", "v"]).done();
    let target_address = cluster.address(target);
    let impersonated_address = cluster.address(impersonated);
    let member = run(async { handshake(&impersonated_address, Role::Client, None).await.unwrap().1 });
    let poll = Body::PreVote { poll: Poll(1), last_log: LogPosition::new(Term(u64::MAX), LogIndex(u64::MAX)) };
    let invalid = [
        ("the highest term", encoded(&peer::encode(&Message { term: Term(u64::MAX), body: poll }))),
        ("a message of noise", frame(FrameKind::Raft, &[0xFF; 64], b"")),
        ("trailing bytes after a message", frame(FrameKind::Raft, &[1, 8, 1], b"behind")),
        ("a node message of noise", frame(FrameKind::Node, &[0xFF; 64], b"")),
        ("a list of a million members", frame(FrameKind::Node, &vec![1; 1 << 20], b"")),
        ("a client's request", request(RequestBody::NodeStatus, b"")),
        ("a frame length of 4 GiB", prefix(u32::MAX, 0, 32, 0)),
        ("a second handshake", frame(FrameKind::Hello, b"", b"")),
    ];
    for (what, bytes) in invalid {
        run(async {
            let hello = PeerHello {
                link: LinkKind::Bulk,
                id: impersonated,
                to: target,
                disk: member.disk,
                incarnation: member.incarnation,
                client_address: impersonated_address.clone(),
            };
            let (mut stream, _) = handshake(&target_address, Role::Peer(hello), member.cluster).await.unwrap();
            let _ = stream.write_all(&bytes).await;
            wait_for_close(stream).await;
        });
        for id in cluster.ids() {
            assert!(cluster.node(id).is_running(), "{what} ended node {id}");
        }
        ctl.run(&["set", "k", what]).done();
    }
    assert!(ctl.run(&["status"]).done()["term"].as_u64().unwrap() < 1_000, "the term was not adopted");
    cluster.common_hash();
}
