//! Connections to the peer address of another member, with the certificates and the `--dial` of its links.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use raft_core::NodeId;
use raft_net::{Dialer, Encryption, Stream};

use super::tls::Tls;
use crate::config::{Config, HostPort, TlsMode};

/// More than a cluster has members.
const MAX_DIALERS: usize = 64;

pub(crate) struct PeerDialer {
    /// Present if peers are dialled with TLS.
    encryption: Option<raft_tls::Context>,
    dial: BTreeMap<NodeId, HostPort>,
    /// By address. A dialer remembers its lookup, so a name server that hangs does not collect one for each request.
    dialers: Mutex<BTreeMap<String, Arc<Dialer>>>,
}

impl PeerDialer {
    pub(crate) fn new(config: &Config, tls: &Tls) -> Self {
        Self {
            encryption: tls.peers.clone().filter(|_| config.network().peer_tls >= TlsMode::Dial),
            dial: config.dial().clone(),
            dialers: Mutex::default(),
        }
    }

    /// Connects to member `id`, whose configured address is `address`.
    pub(crate) async fn connect(&self, id: NodeId, address: String, limit: Duration) -> io::Result<Stream> {
        let dialer = self.dialer(self.dial.get(&id).map_or(address, ToString::to_string));
        let encryption = self.encryption.as_ref().map(|context| context as &dyn Encryption);
        dialer.stream(encryption, limit).await.map_err(io::Error::other)
    }

    fn dialer(&self, address: String) -> Arc<Dialer> {
        let mut dialers = self.dialers.lock().unwrap_or_else(PoisonError::into_inner);
        if dialers.len() >= MAX_DIALERS {
            dialers.clear();
        }
        Arc::clone(dialers.entry(address).or_insert_with_key(|address| Arc::new(Dialer::new(address))))
    }
}
