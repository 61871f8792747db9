//! The context that all incoming connections share.

use std::sync::{Arc, Mutex};

use tokio::sync::mpsc;
use tokio_util::task::TaskTracker;

use super::client_handle::ClientSlots;
use super::event::{ClientEvent, PeerEvent};
use super::peer_links::PeerLinkRegistry;
use crate::config::Limits;
use crate::io::logging::Logger;
use crate::server::handshake_rules::HandshakeView;

/// The maximum size of a frame from a peer.
pub(crate) const MAX_PEER_FRAME_BYTES: usize = 8 << 20;

/// The context that all incoming connections share.
#[derive(Clone)]
pub(crate) struct AcceptContext {
    pub(crate) view: Arc<Mutex<HandshakeView>>,
    pub(crate) logger: Logger,
    pub(crate) limits: Limits,
    pub(crate) peers: mpsc::Sender<PeerEvent>,
    pub(crate) clients: mpsc::Sender<ClientEvent>,
    pub(crate) slots: ClientSlots,
    pub(crate) peer_links: PeerLinkRegistry,
    /// The tasks that serve clients. A stopping node waits for them to write the last responses.
    pub(crate) serving: TaskTracker,
}
