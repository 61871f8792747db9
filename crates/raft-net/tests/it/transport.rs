//! `Transport`: forming a cluster, messages between its members, and the requests of clients.

use std::collections::BTreeMap;

use bytes::{Bytes, BytesMut};
use raft_core::{
    Body, ClusterTime, Configuration, DiskId, Incarnation, Input, LogPosition, Message, NodeId, PeerIdentity, Term,
};
use raft_net::peer::{Received, Transport, TransportError};
use raft_net::{ConnectError, Frame, FrameKind, HandshakeRefusal, Hello, connect};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;

use crate::support::{MAX_FRAME_BYTES, PATIENCE, client_hello, peer_hello};

type Addresses = BTreeMap<NodeId, String>;

fn id(number: u64) -> NodeId {
    NodeId::new(number).unwrap()
}

/// Each test has loopback addresses of its own, so that no other socket takes a port between two starts of a server.
fn addresses(test: u8, count: u64) -> Addresses {
    let [_, high, middle, low] = std::process::id().to_be_bytes();
    let address = |number| format!("127.{}.{middle}.{low}:{}", high + 1, 7_000 + 10 * u64::from(test) + number);
    (1..=count).map(|number| (id(number), address(number))).collect()
}

async fn start(
    number: u64,
    disk: u128,
    addresses: &Addresses,
    stored: &Configuration,
) -> Result<Transport, TransportError> {
    let identity = PeerIdentity { id: id(number), disk: DiskId(disk), incarnation: Incarnation(7) };
    loop {
        // The listener of a dropped transport closes when its task is next polled.
        match timeout(PATIENCE, Transport::start(identity, addresses, stored, |_| {})).await.unwrap() {
            Err(TransportError::Listen { .. }) => tokio::task::yield_now().await,
            started => return started,
        }
    }
}

/// Servers 1 and 2, with the disks 100 and 200.
async fn form(addresses: &Addresses) -> (Transport, Transport) {
    let empty = Configuration::default();
    tokio::try_join!(start(1, 100, addresses, &empty), start(2, 200, addresses, &empty)).unwrap()
}

async fn wait_for(transport: &mut Transport, wanted: &Input) {
    let is_wanted = |received: &Received| matches!(received, Received::Input(input) if input == wanted);
    let arrival = async { while !transport.receive().await.iter().any(is_wanted) {} };
    timeout(PATIENCE, arrival).await.unwrap_or_else(|_| panic!("{wanted:?} did not arrive"));
}

async fn refusal_of(address: &str, hello: &Hello) -> HandshakeRefusal {
    match connect(address, hello, PATIENCE, MAX_FRAME_BYTES).await {
        Err(ConnectError::Refused { refusal, .. }) => refusal,
        other => panic!("{:?}", other.map(|(_, welcome)| welcome)),
    }
}

#[tokio::test]
async fn servers_agree_on_their_members_and_exchange_messages() {
    let (mut first, mut second) = form(&addresses(1, 2)).await;
    assert_eq!((first.members(), first.cluster()), (second.members(), second.cluster()));
    assert!(first.members().has(id(1), DiskId(100)) && first.members().has(id(2), DiskId(200)));

    wait_for(&mut first, &Input::Reachable { peer: id(2) }).await;
    let message =
        Message { term: Term(3), body: Body::RequestVote { last_log: LogPosition::ORIGIN, is_transfer: false } };
    first.send(id(2), &message);
    wait_for(&mut second, &Input::Message { from: id(1), disk: DiskId(100), incarnation: Incarnation(7), message })
        .await;

    drop(second);
    wait_for(&mut first, &Input::Gone { peer: id(2) }).await;
}

#[tokio::test]
async fn entries_that_cannot_be_sent_are_reported_and_a_restart_needs_no_peer() {
    let addresses = addresses(2, 2);
    let members = form(&addresses).await.0.members().clone();
    let mut alone = start(1, 100, &addresses, &members).await.unwrap();

    let body = Body::InstallSnapshot { last: LogPosition::ORIGIN, offset: 0, data: Bytes::new(), done: false };
    alone.send(id(2), &Message { term: Term(1), body });

    // The links have not run yet, so this is not the report of a broken link.
    assert!(matches!(alone.receive().await[..], [Received::Input(Input::Unreachable { peer })] if peer == id(2)));
}

#[tokio::test]
async fn another_disk_or_another_list_is_refused() {
    let three = addresses(3, 3);
    let two = addresses(3, 2);
    let (first, second) = form(&two).await;
    drop(second);

    let emptied = start(2, 201, &two, &Configuration::default()).await;
    assert!(matches!(emptied, Err(TransportError::LostDisk { .. })), "{:?}", emptied.err());
    let longer = start(2, 200, &three, first.members()).await;
    assert!(matches!(longer, Err(TransportError::OtherMembers(_))), "{:?}", longer.err());

    let foreign = refusal_of(&two[&id(1)], &peer_hello()).await;
    assert!(matches!(foreign, HandshakeRefusal::WrongCluster { .. }), "{foreign}");
    let misdirected = refusal_of(&two[&id(1)], &Hello { cluster: None, ..peer_hello() }).await;
    assert_eq!(misdirected, HandshakeRefusal::WrongNode { wanted: 2, here: 1 });
}

#[tokio::test]
async fn a_server_does_not_form_a_cluster_that_differs_from_that_of_a_peer() {
    let three = addresses(4, 3);
    let member = |(id, address): (&NodeId, &String)| {
        (*id, raft_core::Member { disk: DiskId(id.as_u64().into()), address: address.clone() })
    };
    let _first = start(1, 1, &three, &Configuration::of_voters(three.iter().map(member))).await.unwrap();

    let second = start(2, 2, &addresses(4, 2), &Configuration::default()).await;
    assert!(matches!(second, Err(TransportError::OtherCluster(peer)) if peer == id(1)), "{:?}", second.err());
}

#[tokio::test]
async fn a_client_learns_the_leader_and_gets_all_responses_after_it_has_stopped_sending() {
    // More than one connection may have open.
    const REQUESTS: u32 = 200;

    let addresses = addresses(5, 1);
    let mut server = start(1, 100, &addresses, &Configuration::default()).await.unwrap();
    assert_eq!(refusal_of(&addresses[&id(1)], &client_hello()).await, HandshakeRefusal::Starting);
    server.set_status(Some(id(1)), ClusterTime(42));

    let (connection, welcome) = connect(&addresses[&id(1)], &client_hello(), PATIENCE, MAX_FRAME_BYTES).await.unwrap();
    assert_eq!((welcome.leader, welcome.cluster_time_ns), (Some((1, addresses[&id(1)].clone())), 42));

    let mut requests = BytesMut::new();
    for number in 0..REQUESTS {
        Frame::new(FrameKind::Request, &number, Bytes::new()).encode(&mut requests, MAX_FRAME_BYTES).unwrap();
    }
    let mut socket = connection.into_inner();
    socket.write_all(&requests).await.unwrap();
    socket.shutdown().await.unwrap();

    let mut numbers = Vec::new();
    while numbers.len() < REQUESTS as usize {
        let batch = timeout(PATIENCE, server.receive()).await.unwrap();
        assert!(batch.len() <= 64, "{} requests are open", batch.len());

        for received in batch {
            let Received::Request { frame, responder } = received else { panic!("{received:?}") };
            numbers.push(frame.fields::<u32>().unwrap());
            responder.send(frame);
        }
    }
    assert_eq!(numbers, Vec::from_iter(0..REQUESTS));

    let mut responses = Vec::new();
    timeout(PATIENCE, socket.read_to_end(&mut responses)).await.unwrap().unwrap();
    assert_eq!(responses, requests);
}
