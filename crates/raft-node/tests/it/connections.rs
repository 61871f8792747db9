//! Connections to a `Node` over loopback: clients with a service, and peers.

use std::collections::BTreeMap;

use bytes::{Bytes, BytesMut};
use raft_core::Instant;
use raft_net::{
    ConnectError, Connection, Frame, FrameCodec, FrameKind, HandshakeRefusal, Hello, LinkKind, PROTOCOL_VERSIONS,
    PeerHello, Role, Welcome,
};
use raft_node::network::Network;
use raft_node::{Access, Answer, ConnectionId, Node, NodeConfig, Replies, Service};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::JoinSet;
use tokio_util::codec::{Decoder, Encoder};

use crate::cluster::n;
use crate::machine::{List, command, length_in};
use crate::node::{TIMEOUT, leader_of, single_node_config};

/// Serves clients: a request's payload is a command. Without one, the response has as many KiB as the header says.
#[derive(Debug, Default)]
struct ListService;

impl Service<List> for ListService {
    type Waiter = (ConnectionId, Bytes);

    fn handle_frame(
        &mut self,
        now: Instant,
        connection: ConnectionId,
        frame: Frame,
        node: &mut Access<'_, List, Self::Waiter>,
        replies: &mut Replies,
    ) {
        if frame.payload.is_empty() {
            let size = usize::from(frame.header[0]) << 10;
            replies.frames.push((connection, response(frame.header, vec![0; size].into())));
        } else {
            node.propose((connection, frame.header), frame.payload, now.after(TIMEOUT));
        }
    }

    fn handle_answer(
        &mut self,
        _: Instant,
        (connection, header): Self::Waiter,
        answer: Answer,
        _: &mut Access<'_, List, Self::Waiter>,
        replies: &mut Replies,
    ) {
        let payload = match answer {
            Answer::Applied(reply) => reply,
            Answer::ReadReady | Answer::Transferred(_) | Answer::Members(_) | Answer::State(_) | Answer::Failed(_) => {
                Bytes::new()
            }
        };
        replies.frames.push((connection, response(header, payload)));
    }
}

fn response(header: Bytes, payload: Bytes) -> Frame {
    Frame { kind: FrameKind::Response, group: 0, header, payload }
}

fn request(number: u64) -> Frame {
    let header = Bytes::copy_from_slice(&number.to_le_bytes());
    Frame { kind: FrameKind::Request, group: 0, header, payload: command(number) }
}

fn encoded(frames: impl IntoIterator<Item = Frame>) -> BytesMut {
    let mut bytes = BytesMut::new();
    frames.into_iter().for_each(|frame| FrameCodec::new(1 << 20).encode(frame, &mut bytes).unwrap());
    bytes
}

/// Reads one frame; `None` at the end of the connection.
async fn next(stream: &mut (impl AsyncReadExt + Unpin), buffer: &mut BytesMut) -> Option<Frame> {
    loop {
        if let Some(frame) = FrameCodec::new(1 << 20).decode(buffer).unwrap() {
            return Some(frame);
        }
        if matches!(stream.read_buf(buffer).await, Ok(0) | Err(_)) {
            return None;
        }
    }
}

async fn connect(address: &str, role: Role) -> Result<(Connection, Welcome), ConnectError> {
    let hello = Hello { versions: PROTOCOL_VERSIONS, cluster: None, role };
    let mut announcement = raft_net::Announcement::of_level(0);
    announcement.link_version = 4;

    let (connection, welcome, _) =
        raft_net::connect_announcing(address, &hello, &announcement, TIMEOUT, 1 << 20).await?;
    Ok((connection, welcome))
}

async fn client_of<S: Service<List>>(node: &Node<List, S>) -> tokio::net::TcpStream {
    let stream = connect(&node.address().to_string(), Role::Client).await.unwrap().0.into_inner();

    // As any client does. The kernel would end the connection once the node has taken nothing for as long as a peer may.
    raft_net::allow_slow_reader(&stream).unwrap();
    stream
}

// --- clients over the network ------------------------------------------------------------------------------------

async fn start_serving(directory: &TempDir, change: impl FnOnce(&mut NodeConfig)) -> Node<List, ListService> {
    let mut config = single_node_config(directory);
    change(&mut config);
    let node = Node::start_behind(Network::default(), config, List::default(), ListService).unwrap();
    leader_of(&node.handle()).await;
    node
}

#[tokio::test]
async fn flooding_client_gets_one_response_per_request() {
    const REQUESTS: u64 = 20_000;
    let directory = TempDir::new().unwrap();
    let node = start_serving(&directory, |config| config.limits.max_requests_in_flight = 16).await;
    let (mut reader, mut writer) = client_of(&node).await.into_split();
    let flood = async move {
        writer.write_all(&encoded((0..REQUESTS).map(request))).await.unwrap();
        writer
    };
    let answers = async {
        let (mut buffer, mut places) = (BytesMut::new(), BTreeMap::new());
        while places.len() < usize::try_from(REQUESTS).unwrap() {
            let frame = next(&mut reader, &mut buffer).await.expect("a response to each request");
            let number = u64::from_le_bytes(frame.header[..].try_into().unwrap());
            assert_eq!(places.insert(number, length_in(&frame.payload)), None, "one response each");
        }
        places
    };
    let (_writer, places) = tokio::join!(flood, answers);
    assert!(places.into_iter().all(|(number, place)| place == number + 1), "in the order of one connection");
    node.shutdown().await.unwrap();
}

#[tokio::test]
async fn half_closed_client_gets_all_its_responses() {
    let directory = TempDir::new().unwrap();
    let node = start_serving(&directory, |_| {}).await;
    let mut stream = client_of(&node).await;
    stream.write_all(&encoded((0..100).map(request))).await.unwrap();
    stream.shutdown().await.unwrap();
    let mut buffer = BytesMut::new();
    for _ in 0..100 {
        next(&mut stream, &mut buffer).await.expect("a response to each request");
    }
    assert_eq!(next(&mut stream, &mut buffer).await, None);
    node.shutdown().await.unwrap();
}

#[tokio::test]
async fn client_that_does_not_read_is_disconnected() {
    let directory = TempDir::new().unwrap();
    let node = start_serving(&directory, |config| config.limits.max_unread_reply_bytes = 1 << 20).await;
    let mut stream = client_of(&node).await;
    let large = Frame { kind: FrameKind::Request, group: 0, header: Bytes::from_static(&[255]), payload: Bytes::new() };
    let wants_much = encoded([large]);
    // Ends when the node closes the connection. Otherwise this would hang, as the node has stopped reading.
    while stream.write_all(&wants_much).await.is_ok() {}
    let mut other = client_of(&node).await;
    other.write_all(&encoded([request(1)])).await.unwrap();
    assert!(next(&mut other, &mut BytesMut::new()).await.is_some(), "others are served");
    node.shutdown().await.unwrap();
}

#[tokio::test]
async fn stopping_node_sends_its_last_responses() {
    let directory = TempDir::new().unwrap();
    let node = start_serving(&directory, |_| {}).await;
    let mut stream = client_of(&node).await;
    // More than the sockets buffer, so the node has unsent responses when it stops.
    let large = Frame { kind: FrameKind::Request, group: 0, header: Bytes::from_static(&[255]), payload: Bytes::new() };
    stream.write_all(&encoded(std::iter::repeat_n(large, 40))).await.unwrap();
    let mut buffer = BytesMut::new();
    // All requests arrived together, so after the first response all are answered.
    assert!(next(&mut stream, &mut buffer).await.is_some());
    let address = node.address();
    let answers = async {
        for _ in 1..40 {
            next(&mut stream, &mut buffer).await.expect("a response to each request");
        }
        assert_eq!(next(&mut stream, &mut buffer).await, None);
    };
    let (stopped, ()) = tokio::join!(node.shutdown(), answers);
    stopped.unwrap();
    assert!(tokio::net::TcpStream::connect(address).await.is_err(), "the node does not listen any more");
}

#[tokio::test]
async fn clients_beyond_the_limit_are_rejected_until_a_slot_is_free() {
    let directory = TempDir::new().unwrap();
    let node = start_serving(&directory, |config| config.limits.max_clients = 1).await;
    let first = client_of(&node).await;
    let address = node.address().to_string();
    let refused = connect(&address, Role::Client).await.unwrap_err();
    let ConnectError::Refused { refusal, .. } = refused else { panic!("{refused}") };
    assert_eq!(refusal, HandshakeRefusal::TooManyConnections { limit: 1 });
    drop(first);
    crate::trio::eventually(async || connect(&address, Role::Client).await.is_ok()).await;
    node.shutdown().await.unwrap();
}

/// As after a network failure that affected all of them.
#[tokio::test]
async fn thousand_simultaneous_clients_are_accepted() {
    const CLIENTS: usize = 1_000;
    // Both ends of each connection are in this process.
    let allowed = getrlimit(Resource::Nofile);
    setrlimit(Resource::Nofile, Rlimit { current: allowed.maximum, ..allowed }).unwrap();
    let directory = TempDir::new().unwrap();
    let node = start_serving(&directory, |config| config.limits.max_clients = CLIENTS).await;
    let address = node.address().to_string();
    let mut connecting = JoinSet::new();
    for _ in 0..CLIENTS {
        let address = address.clone();
        connecting.spawn(async move { connect(&address, Role::Client).await });
    }
    let connected = connecting.join_all().await;
    let refused = connected.iter().find_map(|connected| connected.as_ref().err());
    assert!(refused.is_none(), "{refused:?}");
    node.shutdown().await.unwrap();
}

#[tokio::test]
async fn node_without_a_service_rejects_clients() {
    let directory = TempDir::new().unwrap();
    let node = Node::start(single_node_config(&directory), List::default()).unwrap();
    let refused = connect(&node.address().to_string(), Role::Client).await.unwrap_err();
    let ConnectError::Refused { refusal, .. } = refused else { panic!("{refused}") };
    assert_eq!(refusal, HandshakeRefusal::ClientsNotServedHere);
    node.shutdown().await.unwrap();
}

// --- peers over the network --------------------------------------------------------------------------------------

fn peer(id: u64, incarnation: u64) -> Role {
    let client_address = "127.0.0.1:1".to_owned();
    Role::Peer(PeerHello { link: LinkKind::Control, id, to: 1, disk: 77, incarnation, client_address })
}

#[tokio::test]
async fn unlisted_peer_and_duplicate_node_id_are_rejected_during_formation() {
    let directory = TempDir::new().unwrap();
    let mut config = single_node_config(&directory);
    config.cluster.insert(n(2), "127.0.0.1:1".to_owned());
    let node = Node::start(config, List::default()).unwrap();
    for expected in [HandshakeRefusal::ForeignDisk { id: 1 }, HandshakeRefusal::UnknownPeer { id: 9 }] {
        let id = if matches!(expected, HandshakeRefusal::ForeignDisk { .. }) { 1 } else { 9 };
        let refused = connect(&node.address().to_string(), peer(id, 1)).await.unwrap_err();
        let ConnectError::Refused { refusal, .. } = refused else { panic!("{refused}") };
        assert_eq!(refusal, expected);
    }
    node.shutdown().await.unwrap();
}

#[tokio::test]
async fn new_link_of_a_peer_replaces_its_old_one() {
    let directory = TempDir::new().unwrap();
    let mut config = single_node_config(&directory);
    config.cluster.insert(n(2), "127.0.0.1:1".to_owned());
    let node = Node::start(config, List::default()).unwrap();
    let address = node.address().to_string();
    let mut buffer = BytesMut::new();
    let mut old = connect(&address, peer(2, 5)).await.unwrap().0.into_inner();
    // Far more than a node could keep open.
    for incarnation in 6..200 {
        let mut new = connect(&address, peer(2, incarnation)).await.unwrap().0.into_inner();
        assert_eq!(next(&mut old, &mut buffer).await, None, "closed by the node");
        std::mem::swap(&mut old, &mut new);
    }
    let mut late = connect(&address, peer(2, 5)).await.unwrap().0.into_inner();
    assert_eq!(next(&mut late, &mut buffer).await, None, "from an earlier start");
    node.shutdown().await.unwrap();
}
