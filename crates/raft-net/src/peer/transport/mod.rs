//! All the networking of a server whose cluster has fixed members: both halves of its links, and its clients.
//!
//! It forms the cluster (`formation`), accepts connections (`incoming`), and turns what happens into inputs of the
//! protocol. It has no encryption, no authentication and no membership changes: for those, use `raft-node`, or build on
//! [`open_link`] and [`accept`](crate::accept).

mod formation;
mod incoming;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use raft_core::{ClusterId, ClusterTime, Configuration, Input, Message, NodeId, PeerIdentity};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use self::formation::cluster_of;
use super::{LinkConfig, LinkEvent, LinkSender, encode, link_of, open_link};
use crate::frame::Frame;
use crate::handshake::{Hello, LinkKind, PROTOCOL_VERSIONS, PeerHello, Role, Welcome};

/// The largest frame that is sent, or received from a peer.
const MAX_FRAME_BYTES: usize = 8 << 20;
/// How much may wait for [`Transport::receive`]. Beyond it no socket is read, and TCP slows the senders down.
const MAX_WAITING: usize = 256;

/// Connects a server to the other members of its cluster, and accepts its clients at the same address.
///
/// Dropping it closes the listener and all connections.
pub struct Transport {
    members: Configuration,
    local: Arc<Local>,
    links: BTreeMap<(NodeId, LinkKind), LinkSender>,
    received: mpsc::Receiver<Received>,
    /// The peers for which entries were dropped since the last call of `receive`.
    unreachable: BTreeSet<NodeId>,
    tasks: JoinSet<()>,
}

/// What [`Transport::receive`] returns.
#[derive(Debug)]
pub enum Received {
    /// An input for `Raft::step`: a peer's message, or a change in the state of a link.
    Input(Input),
    /// A client's request. Each connection may have 64 without a response, each of up to 4 MiB.
    Request {
        /// The request.
        frame: Frame,
        /// `responder.send(frame)` queues the response, of up to 8 MiB. It never waits or fails.
        responder: mpsc::OwnedPermit<Frame>,
    },
}

/// Why a [`Transport`] cannot start.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TransportError {
    /// The addresses do not include this server's.
    #[error("the list of nodes has no address for {0}; list all nodes, this one too")]
    NotListed(NodeId),
    /// The addresses are for other IDs than those of the members.
    #[error("the cluster was formed with {0}, and its members cannot change; list exactly these nodes")]
    OtherMembers(Configuration),
    /// The server's own address cannot be used.
    #[error("cannot listen at {address}: {source}")]
    Listen {
        /// The address.
        address: String,
        /// The reason.
        source: io::Error,
    },
    /// A member knows this server with another disk.
    #[error(
        "{peer} has formed a cluster in which {id} has another disk. A node that has lost its term, vote and log must not \
         take part again: start it with its original data, or start a new cluster"
    )]
    LostDisk {
        /// This server.
        id: NodeId,
        /// The member.
        peer: NodeId,
    },
    /// A peer has formed a cluster with other servers than those that this one has met.
    #[error("{0} has formed a cluster with other nodes; give all nodes the same list, and their original data")]
    OtherCluster(NodeId),
}

/// What the tasks of a transport share.
struct Local {
    identity: PeerIdentity,
    addresses: BTreeMap<NodeId, String>,
    received: mpsc::Sender<Received>,
    log: Box<dyn Fn(&str) + Send + Sync>,
    status: Mutex<Status>,
}

/// The part of a handshake that changes.
struct Status {
    /// Empty until the cluster has formed.
    members: Configuration,
    leader: Option<NodeId>,
    /// `None` until the server is ready for clients.
    time: Option<ClusterTime>,
}

impl Transport {
    /// Listens at this server's address, and opens the links to the others. `addresses` has the `HOST:PORT` of every
    /// member, this one included. `log` gets a line whenever a link connects or fails, and must not block.
    ///
    /// `stored` is what [`Transport::members`] returned at an earlier start, and empty at the first. Then this waits until
    /// it has met **all** the others, to learn their disk IDs. Store the members durably before the first `Raft::step`.
    /// Draw the disk ID at random when the disk is empty, and store it before this call: that is how the others recognise a
    /// server that has lost its data.
    ///
    /// # Errors
    /// If the addresses are wrong, or the others have formed their cluster without this disk.
    pub async fn start(
        identity: PeerIdentity,
        addresses: &BTreeMap<NodeId, String>,
        stored: &Configuration,
        log: impl Fn(&str) + Send + Sync + 'static,
    ) -> Result<Self, TransportError> {
        let address = addresses.get(&identity.id).ok_or(TransportError::NotListed(identity.id))?;
        let has_stored_ids = addresses.keys().copied().eq(stored.members().map(|(id, _)| id));
        if !stored.is_empty() && !has_stored_ids {
            return Err(TransportError::OtherMembers(stored.clone()));
        }

        let listener = crate::listen(address).and_then(TcpListener::from_std);
        let listener = listener.map_err(|source| TransportError::Listen { address: address.clone(), source })?;

        let (sender, received) = mpsc::channel(MAX_WAITING);
        let status = Mutex::new(Status { members: stored.clone(), leader: None, time: None });
        let local =
            Arc::new(Local { identity, addresses: addresses.clone(), received: sender, log: Box::new(log), status });
        let mut tasks = JoinSet::new();
        tasks.spawn(incoming::accept_all(listener, Arc::clone(&local)));

        let members = if stored.is_empty() { formation::meet_all(&local).await? } else { stored.clone() };
        local.status().members = members.clone();

        let mut transport =
            Self { members, local, links: BTreeMap::new(), received, unreachable: BTreeSet::new(), tasks };
        transport.open_links();
        Ok(transport)
    }

    /// The members with their disk IDs: the value for `Restored::initial`.
    #[must_use]
    pub const fn members(&self) -> &Configuration {
        &self.members
    }

    /// The ID of the cluster, which is derived from the disk IDs of its members.
    #[must_use]
    pub fn cluster(&self) -> ClusterId {
        ClusterId(cluster_of(&self.members).unwrap_or_default())
    }

    /// Sends the message of an `Effect::Send`. It never waits. If a link is down or full, the message is lost, and the
    /// protocol repeats what matters. A command in it may have up to 4 MiB.
    pub fn send(&mut self, to: NodeId, message: &Message) {
        let kind = link_of(message);
        let Some(link) = self.links.get(&(to, kind)) else { return };

        let is_lost = link.try_send(encode(message)).is_err();
        if is_lost && kind == LinkKind::Bulk {
            self.unreachable.insert(to);
        }
    }

    /// Waits until something has arrived, and returns all that has, so that one sync of the disk can serve all of it.
    /// Nothing is lost if the future is dropped, for example by a timeout.
    pub async fn receive(&mut self) -> Vec<Received> {
        let mut all = Vec::new();
        if self.unreachable.is_empty() || !self.received.is_empty() {
            self.received.recv_many(&mut all, MAX_WAITING).await;
        }

        let unreachable = std::mem::take(&mut self.unreachable);
        all.extend(unreachable.into_iter().map(|peer| Received::Input(Input::Unreachable { peer })));
        all
    }

    /// Sets what new clients learn from their handshake: the leader, and the cluster time from which they compute their
    /// deadlines. Until the first call, clients are asked to retry.
    pub fn set_status(&self, leader: Option<NodeId>, time: ClusterTime) {
        let mut status = self.local.status();
        status.leader = leader;
        status.time = Some(time);
    }

    fn open_links(&mut self) {
        let cluster = cluster_of(&self.members);
        let (events, link_events) = mpsc::channel(MAX_WAITING);

        for (peer, address) in self.local.peers() {
            for link in [LinkKind::Control, LinkKind::Bulk] {
                let hello = self.local.hello(peer, link);
                let check = move |welcome: &Welcome| {
                    if welcome.cluster == cluster {
                        Ok(())
                    } else {
                        Err("it is not a member of this cluster".to_owned())
                    }
                };

                let config = LinkConfig {
                    peer: peer.as_u64(),
                    address: address.to_owned(),
                    link,
                    max_frame_bytes: MAX_FRAME_BYTES,
                    hello: Box::new(move || hello.clone()),
                    check: Box::new(check),
                    events: events.clone(),
                    seed: self.local.identity.id.as_u64(),
                };
                self.links.insert((peer, link), open_link(config));
            }
        }

        self.tasks.spawn(report_links(link_events, Arc::clone(&self.local)));
    }
}

/// Turns the events of the links into inputs and log lines.
async fn report_links(mut events: mpsc::Receiver<LinkEvent>, local: Arc<Local>) {
    while let Some(event) = events.recv().await {
        let (LinkEvent::Up { peer, link, .. } | LinkEvent::Down { peer, link, .. }) = event;
        let Some(peer) = NodeId::new(peer) else { continue };

        // Votes use the control link, and entries the bulk link. Both mostly fail together, so only one is logged.
        let input = match (link, event) {
            (LinkKind::Control, LinkEvent::Up { .. }) => {
                (local.log)(&format!("connected to {peer}"));
                Some(Input::Reachable { peer })
            }
            (LinkKind::Control, LinkEvent::Down { reason, is_gone, .. }) => {
                (local.log)(&format!("not connected to {peer}: {reason}"));
                is_gone.then_some(Input::Gone { peer })
            }
            (LinkKind::Bulk, LinkEvent::Up { .. }) => None,
            (LinkKind::Bulk, LinkEvent::Down { .. }) => Some(Input::Unreachable { peer }),
        };

        if let Some(input) = input {
            local.deliver(Received::Input(input)).await;
        }
    }
}

impl Local {
    fn status(&self) -> MutexGuard<'_, Status> {
        self.status.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The other servers and their addresses.
    fn peers(&self) -> impl Iterator<Item = (NodeId, &str)> {
        let all = self.addresses.iter().map(|(id, address)| (*id, address.as_str()));
        all.filter(|(id, _)| *id != self.identity.id)
    }

    fn address_of(&self, id: NodeId) -> String {
        self.addresses.get(&id).cloned().unwrap_or_default()
    }

    fn hello(&self, to: NodeId, link: LinkKind) -> Hello {
        let PeerIdentity { id, disk, incarnation } = self.identity;
        let peer = PeerHello {
            link,
            id: id.as_u64(),
            to: to.as_u64(),
            disk: disk.0,
            incarnation: incarnation.0,
            client_address: self.address_of(id),
        };

        Hello { versions: PROTOCOL_VERSIONS, cluster: cluster_of(&self.status().members), role: Role::Peer(peer) }
    }

    async fn deliver(&self, received: Received) {
        // It fails only when the transport is dropped, which also ends the calling task.
        let _ = self.received.send(received).await;
    }
}
