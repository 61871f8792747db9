//! The released form of an executor, whose connections have no sessions: one method for each event.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use redis_state::{Draft, Progress};

use super::event::{ClientEvent, Event, Setup};
use super::{Executor, Round};
use crate::batches::Request;
use crate::clients::Delivery;
use crate::environment::{ClientId, Clock, Cluster, Peer, Settings, User};
use crate::server::Login;

/// What an executor wants done.
#[derive(Debug, Default)]
pub struct Actions {
    /// For the node, in this order. Each must be answered with [`Executor::handle_answer`].
    pub requests: Vec<Request>,
    /// For the connections, in this order.
    pub deliveries: Vec<Delivery>,
    /// Each must be answered with [`Executor::handle_login`].
    pub logins: Vec<Login>,
}

impl Executor {
    /// Starts the executor of the epoch that `draft` belongs to.
    #[must_use]
    pub fn new(draft: Draft, settings: Settings, clock: Box<dyn Clock>, seed: u64) -> Self {
        Self::start(draft, settings, clock, seed, Setup::default())
    }

    /// Notes what the node knows about the cluster.
    pub fn set_cluster(&mut self, cluster: Cluster) {
        self.step(Event::Cluster(Box::new((cluster, None))));
    }

    /// Handles a new connection.
    pub fn handle_connected(&mut self, id: ClientId, peer: Peer) {
        self.step(Event::Client(id, ClientEvent::opened(peer, None)));
    }

    /// Handles bytes from a connection.
    pub fn handle_input(&mut self, id: ClientId, bytes: BytesMut) {
        self.step(Event::Client(id, ClientEvent::Input(bytes)));
    }

    /// Handles a client that has closed its half of the connection. It still gets the replies to what it has sent.
    pub fn handle_input_ended(&mut self, id: ClientId) {
        self.step(Event::Client(id, ClientEvent::InputEnded));
    }

    /// Handles the report that so many bytes in all have reached the host of a client that was still there.
    pub fn handle_written(&mut self, id: ClientId, written_bytes: u64) {
        self.step(Event::Client(id, ClientEvent::Written { bytes: written_bytes, has_arrived: true }));
    }

    /// The same for bytes that are only written to the socket. The client may be gone, so its receipts stay.
    pub fn handle_written_in_doubt(&mut self, id: ClientId, written_bytes: u64) {
        self.step(Event::Client(id, ClientEvent::Written { bytes: written_bytes, has_arrived: false }));
    }

    /// Handles the end of a connection, whichever side has closed it.
    pub fn handle_disconnected(&mut self, id: ClientId) {
        self.step(Event::Client(id, ClientEvent::Closed));
    }

    /// Handles the result of a [`Login`]: the user, or the text of an error.
    pub fn handle_login(&mut self, id: ClientId, result: Result<Arc<dyn User>, Bytes>) {
        self.step(Event::Client(id, ClientEvent::LoggedIn(result)));
    }

    /// Handles the answer to a request: the state's progress, or `None` if the request has failed.
    pub fn handle_answer(&mut self, request: &Request, progress: Option<Progress>) {
        self.step(Event::Answer(request.clone(), progress));
    }

    /// Executes what has arrived, and returns the actions.
    pub fn flush(&mut self) -> Actions {
        let Round { requests, dispatches, logins, .. } = self.work();
        Actions { requests, deliveries: dispatches.into_iter().map(|dispatch| dispatch.delivery).collect(), logins }
    }
}
