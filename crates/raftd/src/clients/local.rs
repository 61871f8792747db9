//! Native clients that reach this node through memory: for the live view, for the HTTP and etcd APIs, and for a program that embeds
//! the server. One that acts for a connection of another protocol is that connection's caller, so users, limits, the audit
//! log and exactly-once retries work as for any client.

use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use kv_client::{Client, ClientBuilder, Credentials};
use raft_net::{InProcess, Stream};
use raft_node::Caller;
use raft_node::metrics::Limit;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

use super::registry::max_foreign_connections;
use crate::config::Timers;

/// The most clients of viewers at a time. Further requests are rejected.
const MAX_VIEWERS: usize = 64;
/// The time for a request, unless an election takes longer.
const MIN_TIMEOUT: Duration = Duration::from_secs(5);

/// The connections that the node has to serve.
pub(crate) type Arrivals = mpsc::Receiver<(Stream, Caller)>;

/// Creates the clients in this process.
#[derive(Clone)]
pub(crate) struct LocalClients {
    address: Arc<RwLock<String>>,
    node: mpsc::Sender<(Stream, Caller)>,
    /// The time for a request of a gateway. It outlasts the loss of a leader and the election of the next.
    pub(crate) timeout: Duration,
    max_connections: usize,
    slots: Arc<Semaphore>,
    stream_slots: Arc<Semaphore>,
    viewer_slots: Arc<Semaphore>,
}

/// Why there is no client.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum LocalClientError {
    #[error("this node serves {0} connections of viewers, its limit; close some pages")]
    Full(usize),
    #[error(transparent)]
    Client(#[from] kv_client::Error),
}

impl LocalClients {
    /// `address` names the node in errors. There may be as many clients as connections, and a stream for each connection
    /// that other protocols may have.
    pub(crate) fn new(address: String, max_connections: usize, timers: Timers) -> (Self, Arrivals) {
        let max_connections = max_connections.min(Semaphore::MAX_PERMITS / 3);
        let (node, arrivals) = mpsc::channel(max_connections);
        let [slots, stream_slots, viewer_slots] =
            [max_connections, max_foreign_connections(max_connections), max_viewers(max_connections)]
                .map(|slots| Arc::new(Semaphore::new(slots)));
        let address = Arc::new(RwLock::new(address));
        let timeout = MIN_TIMEOUT.max(2 * timers.election_timeout_max);
        (Self { address, node, timeout, max_connections, slots, stream_slots, viewer_slots }, arrivals)
    }

    /// Changes how later clients name the node.
    pub(super) fn set_address(&self, address: String) {
        *self.address.write().unwrap_or_else(PoisonError::into_inner) = address;
    }

    pub(crate) fn limits(&self) -> [Limit; 4] {
        let max_streams = max_foreign_connections(self.max_connections);
        [
            Limit::of_time("http_request_seconds", self.timeout),
            Limit::new("viewer_connections", max_viewers(self.max_connections)),
            // Idle clients stay until their room is needed, so their number says nothing.
            Limit::new("gateway_clients", self.max_connections),
            Limit::new("etcd_streams", max_streams).with_use(max_streams - self.stream_slots.available_permits()),
        ]
    }

    /// Creates a client for the live view.
    pub(crate) fn for_viewer(
        &self,
        caller: &Caller,
        credentials: Option<Credentials>,
        timeout: Duration,
    ) -> Result<Client, LocalClientError> {
        let slot = Arc::clone(&self.viewer_slots).try_acquire_owned().map_err(|_| self.full())?;
        let builder = self.relaying(caller.clone(), credentials, Some(slot))?;
        Ok(builder.timeout(timeout).one_shot().build()?)
    }

    /// Creates a client for another member that relays events to its viewer. It acts as the node itself.
    pub(crate) fn for_member(&self, timeout: Duration) -> Result<Client, LocalClientError> {
        self.for_viewer(&owner(), None, timeout)
    }

    /// Creates a client for the node's own changes of users.
    #[cfg(feature = "redis")]
    pub(crate) fn for_owner(&self) -> Result<Client, LocalClientError> {
        Ok(self.for_caller(&owner(), None)?.one_shot().build()?)
    }

    /// Configures a client for a connection of another protocol.
    pub(crate) fn for_caller(
        &self,
        caller: &Caller,
        credentials: Option<Credentials>,
    ) -> Result<ClientBuilder, LocalClientError> {
        Ok(self.relaying(caller.clone(), credentials, None)?.timeout(self.timeout))
    }

    /// The room for requests that wait for events.
    pub(crate) fn stream_slots(&self) -> Arc<Semaphore> {
        Arc::clone(&self.stream_slots)
    }

    /// Configures a client for the program that embeds the server. The node treats it like a native client from the network.
    pub(crate) fn for_program(&self) -> ClientBuilder {
        self.builder(Caller::default(), Vec::new())
    }

    fn full(&self) -> LocalClientError {
        LocalClientError::Full(max_viewers(self.max_connections))
    }

    fn relaying(
        &self,
        mut caller: Caller,
        credentials: Option<Credentials>,
        slot_of_its_kind: Option<OwnedSemaphorePermit>,
    ) -> Result<ClientBuilder, LocalClientError> {
        let slot = Arc::clone(&self.slots).try_acquire_owned().map_err(|_| self.full())?;
        caller.is_relayed = true;
        let builder = self.builder(caller, slot_of_its_kind.into_iter().chain([slot]).collect()).relayed();
        Ok(match credentials {
            Some(credentials) => builder.credentials(credentials),
            None => builder,
        })
    }

    fn builder(&self, caller: Caller, slots: Vec<OwnedSemaphorePermit>) -> ClientBuilder {
        let node = self.node.clone();
        let server = InProcess::new(move |stream| {
            let _held_by_the_client = &slots;
            // The queue is full only while the node recovers or stops.
            let _ = node.try_send((stream, caller.clone()));
        });
        let address = self.address.read().unwrap_or_else(PoisonError::into_inner).clone();
        Client::builder([address]).in_process(server)
    }
}

fn owner() -> Caller {
    let mut owner = Caller::default();
    owner.user = Some(kv_store::auth::ROOT.to_owned());
    owner
}

fn max_viewers(max_connections: usize) -> usize {
    (max_connections / 8).min(MAX_VIEWERS)
}
