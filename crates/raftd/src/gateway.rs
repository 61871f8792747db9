//! Native clients on behalf of other protocols' connections. They reach this node through memory, as the caller of that
//! connection, so that users, limits, the audit log and exactly-once retries work as for any client.

use std::sync::Arc;
use std::time::Duration;

use kv_client::{Client, ClientConfig, Credentials, Options};
use raft_net::{InProcess, Stream};
use raft_node::Caller;
use raft_node::metrics::Limit;
use tokio::sync::{Semaphore, mpsc};

/// The most clients at a time. Further requests are rejected.
const MAX_CLIENTS: usize = 64;

/// The connections that the node has to serve.
pub(crate) type Arrivals = mpsc::Receiver<(Stream, Caller)>;

/// Creates the clients.
pub(crate) struct Gateway {
    address: String,
    node: mpsc::Sender<(Stream, Caller)>,
    max_clients: usize,
    slots: Arc<Semaphore>,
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
        let ((node, arrivals), max_clients) = (mpsc::channel(MAX_CLIENTS), MAX_CLIENTS.min(max_connections / 8));
        (Self { address, node, max_clients, slots: Arc::new(Semaphore::new(max_clients)) }, arrivals)
    }

    pub(crate) fn limit(&self) -> Limit {
        Limit::new("viewer_connections", self.max_clients)
    }

    pub(crate) fn client(
        &self,
        caller: &Caller,
        credentials: Option<Credentials>,
        timeout: Duration,
    ) -> Result<Client, GatewayError> {
        let slot = Arc::clone(&self.slots).try_acquire_owned().map_err(|_| GatewayError::Full(self.max_clients))?;
        let (node, caller) = (self.node.clone(), caller.clone());
        let accept = move |stream| {
            let _held_by_the_client = &slot;
            // The queue is full only while the node recovers or stops.
            let _ = node.try_send((stream, caller.clone()));
        };
        let mut options = Options::default();
        (options.credentials, options.is_one_shot) = (credentials, true);
        options.in_process = Some(InProcess::new(accept));
        Ok(Client::with_options(ClientConfig { timeout, ..ClientConfig::new([&self.address]) }, options)?)
    }
}
