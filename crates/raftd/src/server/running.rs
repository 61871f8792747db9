//! A server from the end of its recovery until it has stopped.

use std::time::Duration;

use raft_node::NodeError;
use raft_storage::WriteError;
use tokio_util::sync::DropGuard;
use tracing::info;

use super::node::Database;
use super::parts::Parts;
use crate::config::Config;
use crate::exit::RunError;
use crate::net::{HttpThreads, RootSocket};

/// How often a node that is to stop after its removal checks for that.
const REMOVAL_INTERVAL: Duration = Duration::from_millis(500);

/// A server that has recovered and listens. Dropping it stops the server without waiting.
pub(crate) struct Running {
    /// Comes before the node, so that its file is removed while the directory is still locked.
    pub(super) root_socket: RootSocket,
    pub(super) node: Database,
    pub(super) parts: Parts,
    pub(super) http_threads: HttpThreads,
    pub(super) http_threads_guard: DropGuard,
}

/// A supervisor must not start the node on whatever has taken the place of its directory.
fn run_error(error: NodeError) -> RunError {
    if matches!(error, NodeError::Disk(WriteError::Replaced { .. })) {
        return RunError::directory_refused(error);
    }
    RunError::failed(error)
}

impl Running {
    pub(crate) const fn node(&self) -> &Database {
        &self.node
    }

    /// Passes the connections that do not come from the network to the node. Returns only if the node ends on its own,
    /// for example because its disk has failed. The future may be dropped at any time without losing a connection.
    pub(crate) async fn serve(&mut self) -> Result<(), RunError> {
        let handle = self.node.handle();
        loop {
            tokio::select! {
                ended = self.node.ended() => return ended.map_err(run_error),
                Some((stream, caller)) = self.parts.arrivals.recv() => self.node.serve_client(stream, caller),
                (stream, root) = self.root_socket.accept(&handle) => self.node.serve_client(stream, root),
            }
        }
    }

    /// Waits until the node has been removed from its cluster, if it is to stop then.
    pub(crate) fn removal(&self, config: &Config) -> impl Future<Output = ()> + use<> {
        let (handle, exits) = (self.node.handle(), config.settings().exit_when_removed);
        async move {
            if !exits {
                return std::future::pending().await;
            }
            // At the second check, the client that has asked this node for its removal has its response.
            let mut checks_in_a_row = 0;
            while checks_in_a_row < 2 {
                tokio::time::sleep(REMOVAL_INTERVAL).await;
                let is_removed = handle.with_service(|_, replica| replica.is_removed()).await == Some(true);
                checks_in_a_row = if is_removed { checks_in_a_row + 1 } else { 0 };
            }
            info!("this node is no longer a member: stopping");
        }
    }

    /// Shuts the server down gracefully. When this returns, its ports and its data directory are free.
    pub(crate) async fn stop(self) -> Result<(), RunError> {
        self.parts.gateways.release_node().await;
        drop(self.root_socket);
        drop(self.parts.arrivals);
        self.http_threads.stopping.cancel();
        let ended = self.node.shutdown().await;
        tokio::join!(self.parts.gateways.stop(), self.http_threads.drain());
        drop(self.http_threads_guard);
        ended.map_err(RunError::failed)
    }
}
