//! The links that peers open to this node. The peer sends, this node receives.

use raft_core::PeerIdentity;
use raft_net::{LinkKind, PeerHello, StreamConnection};
use raft_replica::messages::peer::PeerMessage;
use raft_replica::messages::peer_frames::MAX_PEER_FRAME_BYTES;
use raft_replica::replica::PeerEvent;
use raft_replica::server::handshake_rules;

use super::context::AcceptContext;
use super::event::PeerReport;
use super::frame_reader::Reader;
use crate::io::logging::Subject;

pub(super) async fn serve(connection: StreamConnection, hello: &PeerHello, context: &AcceptContext) {
    let Some(from) = handshake_rules::identity_of_dialer(hello) else { return };
    let id = from.id;
    let link = hello.link;

    // A copy may have connected before this node's own link has reached the member.
    if context.view.lock().is_linked_to(from) {
        context.peer_links.close(from, link);
    }

    let replaced = match context.peer_links.register(from, link) {
        Ok(replaced) => replaced,
        Err(reason) => {
            let text = format!("closed the {link:?} link of {id}: {reason}");
            context.logger.warn(Subject::Peer(id), text);
            return;
        }
    };

    let opened = PeerEvent::IncomingLinkUp { peer: id, link, client_address: hello.client_address.clone() };
    if context.peers.send(opened.into()).await.is_err() {
        return;
    }

    tokio::select! {
        () = listen(connection, from, link, context) => {
            context.peer_links.unregister(from, link);
            // The loop may have ended.
            let _ = context.peers.send(PeerEvent::IncomingLinkDown { peer: id, link }.into()).await;
        }
        // The report of the newer link implies the loss of this one.
        () = replaced.cancelled() => {}
    }
}

/// Passes the peer's messages to the event loop until the link ends.
async fn listen(connection: StreamConnection, from: PeerIdentity, link: LinkKind, context: &AcceptContext) {
    let (mut reader, _writer) = Reader::split(connection, MAX_PEER_FRAME_BYTES, &context.logger);
    while let Some(frame) = reader.next_frame(&from.id).await {
        let size_bytes = frame.size_bytes();
        match PeerMessage::from_frame(frame) {
            Ok(message) => {
                let event = PeerEvent::Message { from, message };
                if context.peers.send(PeerReport { event, size_bytes }).await.is_err() {
                    return;
                }
            }
            Err(error) => {
                let id = from.id;
                let text = format!("closed the {link:?} link from {id}: {error}; is it running another version?");
                context.logger.warn(Subject::Peer(id), text);
                return;
            }
        }
    }
}
