//! The connections that others open: who is accepted, and how their frames reach the server.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use raft_core::{Configuration, DiskId, Incarnation, Input, NodeId};
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::JoinSet;

use super::formation::cluster_of;
use super::{Local, MAX_FRAME_BYTES, Received};
use crate::frame::Frame;
use crate::handshake::{
    AcceptLimits, Connection, HandshakeError, HandshakeRefusal, Hello, PROTOCOL_VERSIONS, PeerHello, Role, Welcome,
    accept, read_frame,
};
use crate::peer::decode;

const LIMITS: AcceptLimits =
    AcceptLimits { handshake_timeout: Duration::from_secs(2), max_frame_bytes: MAX_FRAME_BYTES };
/// Half of the 1,024 open files that a process usually may have, so that peers and the disk get theirs.
const MAX_CLIENTS: usize = 512;
/// Further connections wait in the kernel's queue, where they take no file.
const MAX_HANDSHAKES: usize = 128;
/// A request of this size still fits into a message to a peer.
const MAX_REQUEST_BYTES: usize = MAX_FRAME_BYTES / 2;
/// A client with so many requests without a response is not read.
const MAX_OPEN_REQUESTS: usize = 64;
/// Accepting fails while the process has no file descriptor left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Serves each connection in a task of its own. They all end with this future.
pub(super) async fn accept_all(listener: TcpListener, local: Arc<Local>) {
    let clients = Arc::new(Semaphore::new(MAX_CLIENTS));
    let handshakes = Arc::new(Semaphore::new(MAX_HANDSHAKES));
    let mut connections = JoinSet::new();

    loop {
        let next = async {
            let slot = Arc::clone(&handshakes).acquire_owned().await.expect("the semaphore is never closed");
            (listener.accept().await, slot)
        };

        tokio::select! {
            (accepted, slot) = next => match accepted {
                Ok((stream, _)) => drop(connections.spawn(serve(stream, slot, Arc::clone(&local), Arc::clone(&clients)))),
                Err(_) => tokio::time::sleep(ACCEPT_PAUSE).await,
            },
            Some(_) = connections.join_next() => {}
        }
    }
}

async fn serve(stream: TcpStream, handshake_slot: OwnedSemaphorePermit, local: Arc<Local>, clients: Arc<Semaphore>) {
    let mut client_slot = None;
    let decide = |hello: &Hello| {
        if hello.role == Role::Client {
            let too_many = HandshakeRefusal::TooManyConnections { limit: MAX_CLIENTS as u64 };
            client_slot = Some(clients.try_acquire().map_err(|_| too_many)?);
        }
        welcome(&local, hello)
    };

    // A rejected dialer learns the reason, and reports it.
    let Ok((connection, hello)) = accept(stream, &LIMITS, decide).await else { return };
    drop(handshake_slot);

    match hello.role {
        Role::Client => serve_client(connection, &local).await,
        Role::Peer(peer) if hello.cluster.is_some() => {
            if let Err(error) = receive_messages(connection, &peer, &local).await {
                (local.log)(&format!("closed a link from n{}: {error}", peer.id));
            }
        }
        // These have only asked who this server is.
        Role::Peer(_) | Role::Inquiry => {}
    }
}

/// Decides whether a dialer is accepted.
fn welcome(local: &Local, hello: &Hello) -> Result<Welcome, HandshakeRefusal> {
    let status = local.status();
    let cluster = cluster_of(&status.members);

    match (cluster, hello.cluster) {
        (Some(ours), Some(theirs)) if ours != theirs => return Err(HandshakeRefusal::WrongCluster { ours, theirs }),
        (None, Some(_)) => return Err(HandshakeRefusal::Starting),
        _ => {}
    }
    if hello.role == Role::Client && status.time.is_none() {
        return Err(HandshakeRefusal::Starting);
    }
    if let Role::Peer(peer) = &hello.role {
        check_peer(local, &status.members, peer)?;
    }

    Ok(Welcome {
        version: PROTOCOL_VERSIONS.max,
        cluster,
        id: local.identity.id.as_u64(),
        disk: local.identity.disk.0,
        incarnation: local.identity.incarnation.0,
        client_address: local.address_of(local.identity.id),
        cluster_time_ns: status.time.unwrap_or_default().0,
        leader: status.leader.map(|leader| (leader.as_u64(), local.address_of(leader))),
    })
}

fn check_peer(local: &Local, members: &Configuration, peer: &PeerHello) -> Result<(), HandshakeRefusal> {
    let here = local.identity.id.as_u64();
    if peer.to != here {
        return Err(HandshakeRefusal::WrongNode { wanted: peer.to, here });
    }

    let Some((id, _)) = local.peers().find(|(id, _)| id.as_u64() == peer.id) else {
        return Err(HandshakeRefusal::UnknownPeer { id: peer.id });
    };
    if !members.is_empty() && !members.has(id, DiskId(peer.disk)) {
        return Err(HandshakeRefusal::ForeignDisk { id: peer.id });
    }

    Ok(())
}

/// The receiving half of a link. It ends with the connection, or with the first invalid frame.
async fn receive_messages(connection: Connection, peer: &PeerHello, local: &Local) -> Result<(), Box<dyn Error>> {
    let from = NodeId::new(peer.id).expect("the handshake has found it among the members");
    let disk = DiskId(peer.disk);
    let incarnation = Incarnation(peer.incarnation);
    let mut parts = connection.into_parts();

    loop {
        let frame = match read_frame(&mut parts.io, &mut parts.read_buf, MAX_FRAME_BYTES).await {
            Ok(frame) => frame,
            // This server's own link to the peer reports that.
            Err(HandshakeError::Closed | HandshakeError::Io(_)) => return Ok(()),
            Err(error) => return Err(error.into()),
        };

        let message = decode(&frame)?;
        local.deliver(Received::Input(Input::Message { from, disk, incarnation, message })).await;
    }
}

/// Ends when the client has stopped sending, and all its responses are written.
async fn serve_client(connection: Connection, local: &Local) {
    let mut parts = connection.into_parts();
    let (mut reader, mut writer) = parts.io.split();
    let (responses, mut outgoing) = mpsc::channel::<Frame>(MAX_OPEN_REQUESTS);

    let read_requests = async move {
        while let Ok(frame) = read_frame(&mut reader, &mut parts.read_buf, MAX_REQUEST_BYTES).await
            && let Ok(responder) = responses.clone().reserve_owned().await
        {
            local.deliver(Received::Request { frame, responder }).await;
        }
    };

    let write_responses = async move {
        while let Some(frame) = outgoing.recv().await {
            let mut bytes = BytesMut::new();
            if frame.encode(&mut bytes, MAX_FRAME_BYTES).is_err() || writer.write_all(&bytes).await.is_err() {
                return;
            }
        }
    };

    // The connection ends with its writer, so that a client does not wait for a response that cannot be sent.
    let read_then_wait = async {
        read_requests.await;
        std::future::pending().await
    };
    tokio::select! {
        () = read_then_wait => {}
        () = write_responses => {}
    }
}
