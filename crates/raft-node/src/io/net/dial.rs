//! Dials peers, and finds the members at the addresses that a node was given to join.

use std::sync::Arc;
use std::time::Duration;

use raft_core::NodeId;
use raft_net::peer::{LinkAnnouncements, LinkConfig, LinkEvent, LinkOptions, LinkSender, Recipient, open_link_through};
use raft_net::{Announcement, ConnectError, Dialer, Encryption, HandshakeRefusal, Hello, LinkKind, Welcome};
use raft_replica::messages::peer_frames::MAX_PEER_FRAME_BYTES;
use raft_replica::replica::PeerEvent;
use raft_replica::replica::work::may_keep_links;
use raft_replica::server::handshake_rules::{HandshakeView, SharedView};
use tokio::sync::mpsc;

use super::event::PeerReport;
use super::peer_links::PeerLinkRegistry;
use crate::io::logging::{Logger, Subject};
use crate::io::os_random::draw_seed;

/// How often a joining node asks the addresses it was given.
const INQUIRE_INTERVAL: Duration = Duration::from_secs(1);
/// How long a server has to respond, beside the round trips of the handshake.
const INQUIRE_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone)]
pub(crate) struct PeerDialer {
    pub(crate) encryption: Option<Arc<dyn Encryption>>,
    /// This node's identity and the members.
    pub(crate) view: SharedView,
    /// The links that peers have open to this node.
    pub(crate) peer_links: PeerLinkRegistry,
    /// How links detect a broken network.
    pub(crate) options: LinkOptions,
    /// The queue for changes of the links' state.
    pub(crate) events: mpsc::Sender<LinkEvent>,
}

/// The links that this node has opened to one peer.
pub(crate) struct PeerLinks {
    /// The addresses that the links dial, separated by commas.
    address: String,
    pub(crate) control: LinkSender,
    /// The process that the control link reaches, as the server knows it. Control messages are meant for that process:
    /// no vote may reach another one.
    pub(crate) reached: Option<Recipient>,
    pub(crate) bulk: LinkSender,
}

impl PeerLinks {
    /// Whether they may stay if `addresses` are to be dialled from now on.
    pub(crate) fn suffice_for(&self, addresses: &str) -> bool {
        may_keep_links(&self.address, addresses, self.control.is_up())
    }

    pub(crate) const fn of(&self, link: LinkKind) -> &LinkSender {
        match link {
            LinkKind::Control => &self.control,
            LinkKind::Bulk => &self.bulk,
        }
    }
}

impl PeerDialer {
    /// Opens the control and the bulk link to a peer. Must be called within the loop's runtime.
    pub(crate) fn open_links(&self, peer: NodeId, address: String) -> PeerLinks {
        let control = self.open(peer, &address, LinkKind::Control);
        let bulk = self.open(peer, &address, LinkKind::Bulk);
        PeerLinks { address, control, reached: None, bulk }
    }

    fn open(&self, peer: NodeId, address: &str, link: LinkKind) -> LinkSender {
        let view = self.view.clone();
        let hello = Box::new(move || view.lock().hello(peer, link));

        let view = self.view.clone();
        let ours = Box::new(move || view.lock().announcement_to(peer));

        let view = self.view.clone();
        let peer_links = self.peer_links.clone();
        let check = Box::new(move |welcome: &Welcome, announced: &Announcement| {
            let is_connected = |id, disk| peer_links.is_open(id, disk);
            let verdict = view.lock().check_acceptor(peer, welcome, announced, is_connected);
            verdict.map_err(|refusal| refusal.to_string())
        });

        let config = LinkConfig {
            peer: peer.as_u64(),
            address: address.to_owned(),
            link,
            max_frame_bytes: MAX_PEER_FRAME_BYTES,
            hello,
            // The welcome is checked together with the announcement.
            check: Box::new(|_| Ok(())),
            events: self.events.clone(),
            seed: draw_seed(),
        };
        open_link_through(self.encryption.clone(), config, LinkAnnouncements { ours, check }, self.options)
    }

    /// Runs a handshake, and closes the connection.
    async fn ask(&self, dialer: &Dialer, hello: &Hello) -> Result<(Welcome, Announcement), ConnectError> {
        let (encryption, nothing) = (self.encryption.as_deref(), Announcement::default());
        let (_, welcome, announced) =
            dialer.open(encryption, hello, &nothing, INQUIRE_TIMEOUT, MAX_PEER_FRAME_BYTES).await?;
        Ok((welcome, announced))
    }
}

/// Returns which server responds at `address`; `None` if none does that accepts peers.
pub(crate) async fn inquire(address: String, peers: &PeerDialer, logger: &Logger) -> Option<(Welcome, Announcement)> {
    let dialer = Dialer::new(&address).allowing_for_distance();
    let inquiry = HandshakeView::address_check();
    let clients_only_probe = peers.view.lock().clients_only_probe();

    // An address for clients alone answers inquiries too. An address for peers rejects this hello because it names
    // another node.
    let (probed, answer) = tokio::join!(peers.ask(&dialer, &clients_only_probe), peers.ask(&dialer, &inquiry));
    if let Err(ConnectError::Refused { refusal: HandshakeRefusal::PeersNotServedHere, .. }) = probed {
        let text = format!("{address} accepts only clients, not peers (see `NodeConfig::peer_listen`)");
        logger.info(Subject::Node, text);
        return None;
    }

    match answer {
        Ok(answer) => Some(answer),
        Err(error) => {
            logger.info(Subject::Node, format!("checked an address and found no node there: {error}"));
            None
        }
    }
}

/// Asks which servers respond at `addresses`, repeatedly, until the receiver is dropped.
pub(crate) async fn find_members(
    addresses: Vec<String>,
    peers: PeerDialer,
    logger: Logger,
    found: mpsc::Sender<PeerReport>,
) {
    let dialers: Vec<Dialer> =
        addresses.into_iter().map(|address| Dialer::new(address).allowing_for_distance()).collect();
    loop {
        for dialer in &dialers {
            let hello = peers.view.lock().inquiry();
            match peers.ask(dialer, &hello).await {
                Ok((welcome, _)) => {
                    let Some(event) = PeerEvent::of_found(dialer.address().to_owned(), &welcome) else { continue };
                    if found.send(event.into()).await.is_err() {
                        return;
                    }
                }
                Err(error) => logger.info(Subject::Node, format!("no member found: {error}")),
            }
        }
        tokio::time::sleep(INQUIRE_INTERVAL).await;
    }
}
