//! The server's certificates: loaded at startup, and replaced while it runs.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use raft_tls::internal::Side;
use raft_tls::{Certificates, Context, Distrusted, LoadError, Purpose};
use tracing::{info, warn};

use crate::config::{Config, HostPort, NetworkConfig};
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
    pub(crate) failed_handshakes: Arc<AtomicU64>,
    /// The hosts that this server advertises to clients and peers, if the configuration names them.
    hosts: [Option<String>; 2],
}

impl Tls {
    pub(crate) fn load(config: &Config) -> Result<Self, TlsError> {
        let [clients, peers] = load(config.network())?.map(|certificates| certificates.map(Context::new));
        let settings = config.settings();
        let for_peers =
            config.advertise_peer().or(settings.own_cluster_address()).unwrap_or(settings.listen_for_peers());
        let host = |address: &HostPort| (!address.is_wildcard()).then(|| address.host());
        Ok(Self {
            clients,
            peers,
            failed_handshakes: Arc::default(),
            hosts: [&config.client_address(0), for_peers].map(host),
        })
    }

    /// Returns what is wrong with this server's certificates. It starts all the same: its clock may not be set yet.
    pub(crate) fn warnings(&self) -> Vec<LoadError> {
        let of = |(_, context, side): (_, Option<&Context>, _)| Some(context?.certificates().warnings(side));
        self.sides().into_iter().filter_map(of).flatten().collect()
    }

    /// Reads the files again, and takes all that have changed or none. Blocks until the connections that they do not
    /// trust are closed.
    pub(crate) fn reload(&self, config: &NetworkConfig) -> Result<(), TlsError> {
        let mut changed = Vec::new();
        for ((whom, context, side), loaded) in self.sides().into_iter().zip(load(config)?) {
            if let (Some(context), Some(loaded)) = (context, loaded)
                && *context.certificates() != loaded
            {
                loaded.check_renewal(&context.certificates(), side)?;
                changed.push((whom, context, side, loaded));
            }
        }
        // Peers come first, since closing the connections of clients can take seconds.
        for (whom, context, side, loaded) in changed.into_iter().rev() {
            loaded.warnings(side).iter().for_each(|warning| warn!("{warning}"));
            close(whom, &context.replace(loaded));
            info!("reloaded the certificates for {whom}");
        }
        Ok(())
    }

    fn sides(&self) -> [(&'static str, Option<&Context>, Side<'_>); 2] {
        let [for_clients, for_peers] = self.hosts.each_ref().map(|host| Side::Server(host.as_deref()));
        [("clients", self.clients.as_ref(), for_clients), ("peers", self.peers.as_ref(), for_peers)]
    }
}

/// Returns the certificates for clients and for peers.
fn load(config: &NetworkConfig) -> Result<[Option<Certificates>; 2], TlsError> {
    let clients = config.client_files.as_ref().map(|files| Certificates::load(files, Purpose::Clients)).transpose()?;
    let peer_files = config.peer_files.clone().map(|files| files.with_allowed_names(config.peer_names.clone()));
    let peers = peer_files.map(|files| Certificates::load(&files, Purpose::Peers)).transpose()?;
    match [clients, peers] {
        [Some(clients), Some(peers)] if !config.allows_shared_ca && peers.admits_all_from_a_ca_of(&clients) => {
            Err(TlsError::SharedCa)
        }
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
