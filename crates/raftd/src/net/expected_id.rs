//! The ID of a node that has etcd's flags and a new data directory (ADR 0054).
//!
//! Those flags name no ID, and one that follows from the node's URLs is wrong after a move or a restore. But the cluster dials
//! each member and each node that it expects, and names the ID in its handshake. So the node listens for that before it starts.

use std::time::Duration;

use raft_core::NodeId;
use raft_net::{AcceptLimits, Announcement, HandshakeRefusal, Hello, Role, Stream};
use raft_replica::replica::claim_wait;
use raft_tls::{ClientHello, Purpose};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

use super::detection::Detected;
use super::tls::Tls;
use crate::clients::admission::{self, Host, Proof};
use crate::config::{Config, NetworkConfig};

/// How long a node waits that is to join a cluster. Members of earlier releases dial at least every second and a half.
const JOINING_WAIT: Duration = Duration::from_secs(2);
/// The most handshakes at a time. A peer that is turned away dials again.
const MAX_HANDSHAKES: usize = 64;

/// Returns the ID by which a cluster dials this node; `None` if none does so in time.
pub(crate) async fn expected_id(config: &Config, tls: &Tls) -> Option<NodeId> {
    let (settings, network) = (config.settings(), config.network());
    let addresses = [settings.listen_for_peers()].into_iter().chain(&settings.peer_also_listen);
    // The start reports an address that cannot be used.
    let sockets = addresses.filter_map(|address| TcpListener::from_std(network.listen(address).ok()?).ok());
    let sockets: Vec<TcpListener> = sockets.collect();
    if sockets.is_empty() {
        return None;
    }
    let listening = Listening { network: network.clone(), tls: tls.clone(), is_joining: !config.join().is_empty() };
    let to_be_dialled = claim_wait(settings.election_timeout.min);
    let patience = if listening.is_joining { JOINING_WAIT.max(to_be_dialled) } else { to_be_dialled };
    tokio::time::timeout(patience, listening.until_dialled(&sockets)).await.ok()
}

#[derive(Clone)]
struct Listening {
    network: NetworkConfig,
    tls: Tls,
    is_joining: bool,
}

impl Listening {
    async fn until_dialled(&self, sockets: &[TcpListener]) -> NodeId {
        let mut handshakes = JoinSet::new();
        loop {
            let accepting = futures_util::future::select_all(sockets.iter().map(|socket| Box::pin(socket.accept())));
            tokio::select! {
                (accepted, ..) = accepting => {
                    if let Some((tcp, _)) = accepted.ok().filter(|_| handshakes.len() < MAX_HANDSHAKES) {
                        handshakes.spawn(self.clone().read_id(tcp));
                    }
                }
                Some(ended) = handshakes.join_next() => {
                    if let Ok(Some(id)) = ended {
                        return id;
                    }
                }
            }
        }
    }

    /// Reads a peer's hello, and asks the peer to come back.
    async fn read_id(self, tcp: TcpStream) -> Option<NodeId> {
        let (stream, proof) = self.secure(Stream::tcp(tcp).ok()?).await?;
        let host = if stream.socket().is_within_host() { Host::Own } else { Host::Other };
        let is_peer = admission::check_peer(&self.network, proof, host).is_ok();
        let mut expected = None;
        let note = |hello: &Hello, announced: &Announcement| {
            expected = self.id_in(hello, announced).filter(|_| is_peer);
            Err(HandshakeRefusal::Starting)
        };
        let limits = AcceptLimits { handshake_timeout: JOINING_WAIT, max_frame_bytes: 0 };
        // The result is that rejection.
        let _ = raft_net::accept_stream(stream, &limits, note).await;
        expected
    }

    async fn secure(&self, mut stream: Stream) -> Option<(Stream, Proof)> {
        if Detected::in_stream(&mut stream).await.ok()? != Detected::Tls {
            return Some((stream, Proof::Plaintext));
        }
        let hello = ClientHello::read(stream).await.ok().filter(|hello| hello.purpose() == Purpose::Peers)?;
        let accepted = self.tls.peers.as_ref()?.accept(hello).await.ok()?;
        accepted.has_certificate.then_some((accepted.stream, Proof::PeerCertificate))
    }

    /// A founder takes only the ID of a member, which has a disk. A joining node also takes that of an invitation. Neither takes
    /// that of a removed member, which may be dialled for a moment longer.
    fn id_in(&self, hello: &Hello, announced: &Announcement) -> Option<NodeId> {
        let Role::Peer(peer) = &hello.role else { return None };
        let is_invited = self.is_joining && announced.is_invitation;
        NodeId::new(peer.to).filter(|_| is_invited || announced.to_disk.is_some())
    }
}
