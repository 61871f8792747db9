//! Native clients on behalf of other protocols' connections. They reach this node through memory, as the caller of that
//! connection, so that users, limits, the audit log and exactly-once retries work as for any client.

use std::sync::Arc;
use std::time::Duration;

use kv_client::{Client, ClientConfig, Credentials, Options};
use raft_net::{InProcess, Stream};
use raft_node::Caller;
use raft_node::metrics::Limit;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

/// The most clients of viewers at a time. Further requests are rejected.
const MAX_VIEWERS: usize = 64;
/// The time for a request of an etcd client, as in etcd.
const ETCD_TIMEOUT: Duration = Duration::from_secs(7);

/// The connections that the node has to serve.
pub(crate) type Arrivals = mpsc::Receiver<(Stream, Caller)>;

/// Creates the clients.
#[derive(Clone)]
pub(crate) struct Gateway {
    address: String,
    node: mpsc::Sender<(Stream, Caller)>,
    max_clients: usize,
    slots: Arc<Semaphore>,
    viewer_slots: Arc<Semaphore>,
}

/// Why there is no client.
#[derive(Debug, thiserror::Error)]
pub(crate) enum GatewayError {
    #[error("this node serves {0} connections of viewers, its limit; close some pages")]
    Full(usize),
    #[error(transparent)]
    Client(#[from] kv_client::Error),
}

impl Gateway {
    /// `address` names the node in errors. Each client is one more of its connections, so they get half of what other
    /// protocols leave to native clients, at most.
    pub(crate) fn new(address: String, max_connections: usize) -> (Self, Arrivals) {
        let max_clients = (max_connections / 8).min(Semaphore::MAX_PERMITS);
        let (node, arrivals) = mpsc::channel(max_clients.max(1));
        let [slots, viewer_slots] = [max_clients, MAX_VIEWERS].map(|slots| Arc::new(Semaphore::new(slots)));
        (Self { address, node, max_clients, slots, viewer_slots }, arrivals)
    }

    pub(crate) fn limits(&self) -> [Limit; 2] {
        [Limit::new("viewer_connections", self.max_viewers()), Limit::new("gateway_clients", self.max_clients)]
    }

    fn max_viewers(&self) -> usize {
        self.max_clients.min(MAX_VIEWERS)
    }

    /// A client for the live view.
    pub(crate) fn client(
        &self,
        caller: &Caller,
        credentials: Option<Credentials>,
        timeout: Duration,
    ) -> Result<Client, GatewayError> {
        let slot =
            Arc::clone(&self.viewer_slots).try_acquire_owned().map_err(|_| GatewayError::Full(self.max_viewers()))?;
        let mut options = Options::default();
        (options.credentials, options.is_one_shot) = (credentials, true);
        self.connect(caller.clone(), options, timeout, Some(slot))
    }

    /// The gateway of etcd's clients.
    pub(crate) fn etcd(&self) -> etcd_gateway::Gateway {
        let this = self.clone();
        // Streams of watches have a client each. They must leave room for those that all other calls share.
        let own_slots = Arc::new(Semaphore::new(self.max_clients * 3 / 4));
        etcd_gateway::Gateway::new(Box::new(move |theirs, credentials| {
            let (mut caller, mut options) = (Caller::default(), Options::default());
            (caller.address, caller.is_encrypted, caller.user) =
                (theirs.address, theirs.is_encrypted, theirs.user.clone());
            (options.credentials, options.is_one_shot) = (credentials, caller.address.is_some());
            let slot = caller.address.map(|_| Arc::clone(&own_slots).try_acquire_owned()).transpose().ok()?;
            this.connect(caller, options, ETCD_TIMEOUT, slot).ok()
        }))
    }

    fn connect(
        &self,
        caller: Caller,
        mut options: Options,
        timeout: Duration,
        slot_of_its_kind: Option<OwnedSemaphorePermit>,
    ) -> Result<Client, GatewayError> {
        let slot = Arc::clone(&self.slots).try_acquire_owned().map_err(|_| GatewayError::Full(self.max_viewers()))?;
        let node = self.node.clone();
        options.in_process = Some(InProcess::new(move |stream| {
            let _held_by_the_client = (&slot, &slot_of_its_kind);
            // The queue is full only while the node recovers or stops.
            let _ = node.try_send((stream, caller.clone()));
        }));
        Ok(Client::with_options(ClientConfig { timeout, ..ClientConfig::new([&self.address]) }, options)?)
    }
}
