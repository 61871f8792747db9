//! The server's certificates: loaded at startup, and replaced while it runs.

use std::time::Duration;

use raft_tls::{Certificates, Context, Distrusted, LoadError, Purpose};
use tracing::{info, warn};

use crate::config::NetworkConfig;
use crate::exit::RunError;

/// The pause between closing two connections, so that their clients do not all return at once.
const CLOSE_INTERVAL: Duration = Duration::from_millis(2);

/// Why certificates are not used.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TlsError {
    #[error(transparent)]
    File(#[from] LoadError),
    #[error(
        "clients and peers have a CA in common, so any client could act as a peer; set --peer-cert-allowed-name to a name \
         that only the certificates of servers have"
    )]
    SharedCa,
}

impl From<TlsError> for RunError {
    fn from(error: TlsError) -> Self {
        Self::Usage(error.to_string())
    }
}

/// TLS towards clients and towards peers, where it is configured. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tls {
    pub(crate) clients: Option<Context>,
    pub(crate) peers: Option<Context>,
}

impl Tls {
    pub(crate) fn load(config: &NetworkConfig) -> Result<Self, TlsError> {
        let [clients, peers] = load(config)?.map(|certificates| certificates.map(Context::new));
        Ok(Self { clients, peers })
    }

    /// Returns why others will reject this server's certificates. It starts all the same: its clock may not be set yet.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = LoadError> {
        [&self.clients, &self.peers]
            .into_iter()
            .flatten()
            .filter_map(|context| context.certificates().check_own().err())
    }

    /// Reads the files again, and takes all that have changed or none. Blocks until the connections that they do not
    /// trust are closed.
    pub(crate) fn reload(&self, config: &NetworkConfig) -> Result<(), TlsError> {
        let mut changed = Vec::new();
        let [clients, peers] = load(config)?;
        for (whom, context, loaded) in [("peers", &self.peers, peers), ("clients", &self.clients, clients)] {
            if let (Some(context), Some(loaded)) = (context, loaded)
                && *context.certificates() != loaded
            {
                loaded.check_own()?;
                changed.push((whom, context, loaded));
            }
        }
        for (whom, context, loaded) in changed {
            close(whom, &context.replace(loaded));
            info!("reloaded the certificates for {whom}");
        }
        Ok(())
    }
}

/// Returns the certificates for clients and for peers.
fn load(config: &NetworkConfig) -> Result<[Option<Certificates>; 2], TlsError> {
    let clients = config.client_files.as_ref().map(|files| Certificates::load(files, Purpose::Clients)).transpose()?;
    let peer_files = config.peer_files.clone().map(|files| files.with_allowed_names(config.peer_names.clone()));
    let peers = peer_files.map(|files| Certificates::load(&files, Purpose::Peers)).transpose()?;
    match [clients, peers] {
        [Some(clients), Some(peers)] if peers.admits_all_from_a_ca_of(&clients) => Err(TlsError::SharedCa),
        loaded => Ok(loaded),
    }
}

fn close(whom: &str, distrusted: &[Distrusted]) {
    if let Some(Distrusted { reason, .. }) = distrusted.first() {
        warn!("closing untrusted connections of {whom}, {} in all; the first: {reason}", distrusted.len());
    }
    for connection in distrusted {
        connection.socket.close();
        std::thread::sleep(CLOSE_INTERVAL);
    }
}
