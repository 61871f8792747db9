//! Servers that are far away, or that vanish without closing their connections.

use std::time::Duration;

use kv_client::{Client, KeysNotice, KeysWatchRequest};
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use crate::fake::{Cluster, Reaction, Server, mute, patient};

/// Passes bytes to a server only while it is open. It closes no connection.
struct Gate {
    address: String,
    is_open: watch::Sender<bool>,
    accepted: watch::Receiver<usize>,
}

impl Gate {
    async fn before(server: &Server, is_open: bool) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let (is_open, state) = watch::channel(is_open);
        let (count, accepted) = watch::channel(0);
        let target = server.address.clone();
        tokio::spawn(async move {
            while let Ok((near, _)) = listener.accept().await {
                count.send_modify(|count| *count += 1);
                tokio::spawn(carry(near, TcpStream::connect(&target).await.unwrap(), state.clone()));
            }
        });
        Self { address, is_open, accepted }
    }

    async fn wait_for_connections(&self, count: usize) {
        self.accepted.clone().wait_for(|accepted| *accepted >= count).await.unwrap();
    }
}

async fn carry(mut near: TcpStream, mut far: TcpStream, mut is_open: watch::Receiver<bool>) {
    while is_open.wait_for(|is_open| *is_open).await.is_ok() {
        tokio::select! {
            biased;
            _ = is_open.changed() => {}
            _ = copy_bidirectional(&mut near, &mut far) => return,
        }
    }
}

#[tokio::test]
async fn a_slow_handshake_goes_on_while_the_next_endpoint_is_tried() {
    let cluster = Cluster::new(1);
    let (distant, silent) = (cluster.server(1).await, cluster.server(2).await);
    let (first, second) = (Gate::before(&distant, false).await, Gate::before(&silent, false).await);
    let client = patient([first.address.as_str(), second.address.as_str()]);
    let arrives_late = async {
        second.wait_for_connections(1).await;
        first.is_open.send_replace(true);
    };
    let (written, ()) = tokio::join!(client.increment("n", 1), arrives_late);
    assert_eq!(written.unwrap().result, 1);
    assert_eq!((distant.requests(), silent.requests()), (1, 0));
}

/// Otherwise a client whose calls are all served by a near follower would never reach a distant leader.
#[tokio::test]
async fn a_handshake_goes_on_after_its_call_has_ended() {
    let server = Cluster::new(1).server(1).await;
    let gate = Gate::before(&server, false).await;
    let client = patient([gate.address.as_str()]);
    tokio::select! {
        result = client.increment("n", 1) => panic!("{result:?}"),
        () = gate.wait_for_connections(1) => {}
    }
    gate.is_open.send_replace(true);
    let mut polls = tokio::time::interval(Duration::from_millis(5));
    while client.round_trip().is_none() {
        polls.tick().await;
    }
    assert_eq!(server.requests(), 0);
}

#[tokio::test]
async fn a_stream_of_watches_waits_for_a_slow_endpoint() {
    let server = Cluster::new(1).server(1).await;
    let gate = Gate::before(&server, false).await;
    let (silent, _silent) = mute().await;
    let client = patient([gate.address.as_str(), silent.as_str()]);
    let arrives_late = async {
        // The second handshake begins after each endpoint has had its time alone.
        gate.wait_for_connections(2).await;
        gate.is_open.send_replace(true);
    };
    tokio::join!(client.watch_stream(), arrives_late).0.unwrap();
}

/// A retry would find the transfer in progress, or send the value again behind the first copy.
#[tokio::test]
async fn the_nodes_have_the_whole_timeout_for_a_transfer_of_leadership_or_a_large_write() {
    let server = Cluster::new(1).server(1).await;
    let client = Client::builder([&server.address]).timeout(Duration::from_secs(600)).build().unwrap();
    server.script(vec![Reaction::Needs(Duration::from_secs(300)); 2]);
    client.transfer_leadership(None).await.unwrap();
    assert_eq!(server.left_of_script(), 1);
    server.script([Reaction::Babble]);
    client.set("k", vec![b'v'; 1 << 20]).await.unwrap();
    assert_eq!(server.left_of_script(), 1, "it was sent once");
}

#[tokio::test]
async fn a_watch_leaves_a_node_that_has_fallen_silent() {
    let cluster = Cluster::with_operations(1);
    let servers = [cluster.server(1).await, cluster.server(2).await];
    let gates = [Gate::before(&servers[0], true).await, Gate::before(&servers[1], true).await];
    let client = patient(gates.iter().map(|gate| gate.address.as_str()));
    let mut watch = client.watch_keys(KeysWatchRequest::key("k")).await.unwrap();
    let watched = gates.iter().find(|gate| *gate.accepted.borrow() > 0).unwrap();
    watched.is_open.send_replace(false);

    patient([servers[0].address.as_str()]).set("k", "v").await.unwrap();
    let KeysNotice::Change(change) = watch.next().await.unwrap() else { panic!("no change") };
    assert_eq!(change.key, "k");
}

/// Returns once the server has received the first renewal of a lock that was just taken.
async fn first_renewal(server: &Server) {
    let before = server.requests();
    let mut polls = tokio::time::interval(Duration::from_millis(5));
    while server.requests() == before {
        polls.tick().await;
    }
}

#[tokio::test]
async fn a_renewal_leaves_a_silent_leader_while_the_lease_has_time() {
    let server = Cluster::new(1).server(1).await;
    let client = patient([server.address.as_str()]);
    let ttl = Duration::from_secs(4);
    let _lock = client.lock("l", "", ttl).await.unwrap();
    first_renewal(&server).await;
    let allowed = server.latest_timeout().saturating_sub(3 * client.round_trip().unwrap());
    assert!(allowed <= ttl / 8, "{allowed:?}");
}

#[tokio::test]
async fn a_tool_gives_a_large_write_the_time_to_cross_narrow_links() {
    let server = Cluster::new(1).server(1).await;
    let client = patient([server.address.as_str()]);
    let (timeout, value) = (Duration::from_secs(30), vec![b'v'; 1 << 20]);
    client.set("k", value.clone()).await.unwrap();
    assert!(server.latest_timeout() <= timeout, "a program's timeout is a promise");
    client.outlasting_transfers().set("k", value).await.unwrap();
    assert!(server.latest_timeout() > timeout);
}
