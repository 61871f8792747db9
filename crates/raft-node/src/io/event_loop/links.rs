//! The loop's side of the connections to peers: the links that the server wants, its inquiries, and its search.

use std::collections::BTreeMap;

use raft_core::{Instant, NodeId};
use raft_net::peer::{LinkEvent, LinkSender, Recipient, SendError};
use raft_net::{LinkKind, Welcome};
use raft_replica::machine::StateMachine;
use raft_replica::messages::peer::PeerMessage;
use raft_replica::replica::work::Search;
use raft_replica::replica::{Inquiry, PeerEvent};
use raft_replica::server::service::Service;
use tokio::sync::mpsc;
use tokio_util::task::AbortOnDropHandle;

use super::EventLoop;
use crate::io::logging::Subject;
use crate::io::net::dial::{self, PeerDialer, PeerLinks};
use crate::io::net::event::PeerReport;

/// All that this node dials.
pub(in crate::io) struct Links {
    open: BTreeMap<NodeId, PeerLinks>,
    dialer: PeerDialer,
    /// Addresses to dial for peers instead of their advertised ones.
    overrides: BTreeMap<NodeId, String>,
    /// The queue for the results of inquiries and of the search.
    results: mpsc::Sender<PeerReport>,
    search: Option<AbortOnDropHandle<()>>,
}

impl Links {
    pub(in crate::io) const fn new(
        dialer: PeerDialer,
        overrides: BTreeMap<NodeId, String>,
        results: mpsc::Sender<PeerReport>,
    ) -> Self {
        Self { open: BTreeMap::new(), dialer, overrides, results, search: None }
    }

    pub(super) fn is_connected(&self, peer: NodeId) -> bool {
        self.open.get(&peer).is_some_and(|links| links.control.is_up() && links.bulk.is_up())
    }

    pub(super) fn senders(&self) -> impl Iterator<Item = &LinkSender> + Clone {
        self.open.values().flat_map(|links| [&links.control, &links.bulk])
    }
}

impl<M: StateMachine, S: Service<M>> EventLoop<M, S> {
    // --- events --------------------------------------------------------------------------------------------------

    pub(super) fn handle_peer_report(&mut self, PeerReport { event, size_bytes }: PeerReport) {
        let now = self.clock.now();

        if let PeerEvent::Message { from, message } = &event {
            self.collector.note_received(now, from.id, message, size_bytes);
        }

        // The peer is reachable, so links to it need not wait for their next attempt. A vote could be waiting for one.
        if let PeerEvent::IncomingLinkUp { peer, .. } = &event
            && let Some(links) = self.links.open.get(peer)
        {
            links.control.reconnect_now();
            links.bulk.reconnect_now();
        }

        self.server.step(now, event.into());
    }

    pub(super) fn handle_link_event(&mut self, event: LinkEvent) {
        match event {
            LinkEvent::Up { peer, link, welcome } => {
                self.logger.info(Subject::Link(peer, link), "connected");
                let Some(peer) = NodeId::new(peer) else { return };

                self.handle_link_up(peer, link, welcome);
            }
            LinkEvent::Down { peer, link, reason, is_gone } => {
                self.logger.info(Subject::Link(peer, link), format!("not connected: {reason}"));
                let Some(peer) = NodeId::new(peer) else { return };

                self.report(PeerEvent::LinkDown { peer, link });
                if is_gone {
                    self.report(PeerEvent::Gone { peer });
                }
            }
        }
    }

    fn handle_link_up(&mut self, peer: NodeId, link: LinkKind, welcome: Welcome) {
        let mut announced = None;

        if let Some(links) = self.links.open.get_mut(&peer) {
            if link == LinkKind::Control {
                links.reached = Some(Recipient::from(&welcome));
            }

            // The event may be from a link that has been replaced by one that knows nothing yet.
            let sender = links.of(link);
            if sender.is_up() {
                announced = Some(sender.announced());
            }
        }

        let events = self.server.handshakes().lock().events_of_link(peer, link, welcome, announced);
        for event in events {
            self.report(event);
        }
    }

    // --- work ----------------------------------------------------------------------------------------------------

    /// Opens links to the `wanted` peers, and closes all others.
    pub(super) fn update_links(&mut self, mut wanted: BTreeMap<NodeId, String>) {
        for (peer, addresses) in &mut wanted {
            if let Some(address) = self.links.overrides.get(peer) {
                addresses.clone_from(address);
            }
        }

        for (peer, links) in std::mem::take(&mut self.links.open) {
            if wanted.get(&peer).is_some_and(|addresses| links.suffice_for(addresses)) {
                self.links.open.insert(peer, links);
                continue;
            }

            self.collector.remove_peer(peer);
            self.report(PeerEvent::LinkDown { peer, link: LinkKind::Control });
            self.report(PeerEvent::LinkDown { peer, link: LinkKind::Bulk });
        }

        for (peer, addresses) in wanted {
            self.links.open.entry(peer).or_insert_with(|| self.links.dialer.open_links(peer, addresses));
        }
    }

    pub(super) fn send(&mut self, now: Instant, to: NodeId, message: PeerMessage) {
        let Some(links) = self.links.open.get(&to) else {
            self.report(PeerEvent::SendFailed { to, message, why: SendError::NotConnected });
            return;
        };

        let frame = message.to_frame();
        let size_bytes = frame.size_bytes();
        let sent = match (message.link(), links.reached) {
            (LinkKind::Control, Some(reached)) => links.control.try_send_to(reached, frame),
            // The link may be up, but the server does not know yet which process it reaches.
            (LinkKind::Control, None) => Err(SendError::NotConnected),
            (LinkKind::Bulk, _) => links.bulk.try_send(frame),
        };

        self.collector.note_sent(now, to, &message, sent.is_ok().then_some(size_bytes));
        if let Err(why) = sent {
            self.report(PeerEvent::SendFailed { to, message, why });
        }
    }

    pub(super) fn inquire(&self, inquiry: Inquiry) {
        let address = self.links.overrides.get(&inquiry.id).unwrap_or(&inquiry.address).clone();
        let dialer = self.links.dialer.clone();
        let logger = self.logger.clone();
        let results = self.links.results.clone();

        tokio::spawn(async move {
            let (answer, announced) = dial::inquire(address, &dialer, &logger).await.unzip();
            // The loop may have ended.
            let _ = results.send(PeerEvent::Inquired { inquiry, answer, announced }.into()).await;
        });
    }

    pub(super) fn update_search(&mut self, search: Search) {
        let links = &mut self.links;

        links.search = match search {
            Search::Begin(addresses) => {
                let task =
                    dial::find_members(addresses, links.dialer.clone(), self.logger.clone(), links.results.clone());
                Some(AbortOnDropHandle::new(tokio::spawn(task)))
            }
            Search::End => None,
        };
    }
}
