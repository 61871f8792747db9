//! The socket in the data directory whose clients are `root`, for when the password is lost. A user who can open it can
//! read the data anyway.
//!
//! It exists only with users: scripts that copy a data directory may expect nothing but files in it. A node that restarts
//! without a leader cannot apply its log, so the decision is based on its settings and its unapplied entries.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use kv_service::{ClientService, KvMachine};
use kv_store::auth::ROOT;
use raft_net::{Socket, Stream};
use raft_node::{Caller, Handle};
use tokio::net::UnixListener;
use tracing::{info, warn};

/// How often the state is checked for users, and a failed call is repeated.
const INTERVAL: Duration = Duration::from_secs(1);

/// Dropping it removes the file.
pub(crate) struct RootSocket {
    path: PathBuf,
    listener: Option<UnixListener>,
}

impl RootSocket {
    /// Removes the socket that a crash has left. The node must hold the directory's lock.
    pub(crate) fn new(data_dir: &Path) -> Self {
        let socket = Self { path: data_dir.join("raftd.sock"), listener: None };
        socket.remove();
        socket
    }

    /// Waits for the next client. Loses none if it is cancelled.
    pub(crate) async fn accept(&mut self, node: &Handle<KvMachine, ClientService>) -> (Stream, Caller) {
        let mut has_failed = false;
        loop {
            match self.try_accept(node).await {
                Ok(stream) => {
                    info!("a client has connected as root through {}", self.path.display());
                    let mut root = Caller::default();
                    root.user = Some(ROOT.to_owned());
                    return (stream, root);
                }
                Err(_) if std::mem::replace(&mut has_failed, true) => {}
                Err(error) => warn!("cannot serve {}: {error}; retrying", self.path.display()),
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    async fn try_accept(&mut self, node: &Handle<KvMachine, ClientService>) -> io::Result<Stream> {
        let listener = match &self.listener {
            Some(listener) => listener,
            None => {
                while node.with_service(|service, replica| service.expects_users(replica)).await != Some(true) {
                    tokio::time::sleep(INTERVAL).await;
                }
                self.listener.insert(UnixListener::from_std(raft_net::listen_privately(&self.path)?)?)
            }
        };
        Ok(Stream::new(listener.accept().await?.0, Socket::default()))
    }

    fn remove(&self) {
        // Mostly there is none.
        let _ = std::fs::remove_file(&self.path);
    }
}

impl Drop for RootSocket {
    fn drop(&mut self) {
        if self.listener.is_some() {
            self.remove();
        }
    }
}
