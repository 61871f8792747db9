//! The context that all incoming connections share.

use raft_replica::config::Limits;
use raft_replica::server::handshake_rules::SharedView;
use tokio::sync::mpsc;
use tokio_util::task::TaskTracker;

use super::client_handle::ClientSlots;
use super::event::{ClientReport, PeerReport};
use super::peer_links::PeerLinkRegistry;
use crate::io::logging::Logger;

/// The context that all incoming connections share.
#[derive(Clone)]
pub(crate) struct AcceptContext {
    pub(crate) view: SharedView,
    pub(crate) logger: Logger,
    pub(crate) limits: Limits,
    pub(crate) peers: mpsc::Sender<PeerReport>,
    pub(crate) clients: mpsc::Sender<ClientReport>,
    pub(crate) slots: ClientSlots,
    pub(crate) peer_links: PeerLinkRegistry,
    /// The tasks that serve clients. A stopping node waits for them to write the last responses.
    pub(crate) serving: TaskTracker,
}
