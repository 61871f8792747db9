//! A server from the end of its recovery until it has stopped.

use tokio_util::sync::DropGuard;

use super::node::Database;
use crate::exit::RunError;
use crate::net::{Arrivals, HttpThreads, LocalClients, RootSocket};
use crate::redis::Redis;

/// A server that has recovered and listens. Dropping it stops the server without waiting.
pub(crate) struct Running {
    /// Comes before the node, so that its file is removed while the directory is still locked.
    pub(super) root_socket: RootSocket,
    pub(super) node: Database,
    pub(super) local_clients: LocalClients,
    pub(super) arrivals: Arrivals,
    pub(super) http_threads: HttpThreads,
    pub(super) http_threads_guard: DropGuard,
    pub(super) redis: Redis,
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
                ended = self.node.ended() => return ended.map_err(RunError::failed),
                Some((stream, caller)) = self.arrivals.recv() => self.node.serve_client(stream, caller),
                (stream, root) = self.root_socket.accept(&handle) => self.node.serve_client(stream, root),
            }
        }
    }

    /// Shuts the server down gracefully. When this returns, its ports and its data directory are free.
    pub(crate) async fn stop(self) -> Result<(), RunError> {
        // First, because it needs logins and commits.
        self.redis.release_node().await;
        drop(self.root_socket);
        drop(self.arrivals);
        self.http_threads.stopping.cancel();
        let ended = self.node.shutdown().await;
        tokio::join!(self.redis.stop(), self.http_threads.drain());
        drop(self.http_threads_guard);
        ended.map_err(RunError::failed)
    }
}
