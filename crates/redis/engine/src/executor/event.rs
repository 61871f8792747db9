//! All that a driver tells an executor.

use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use redis_state::Progress;

use super::Executor;
use crate::batches::Request;
use crate::closures::Reason;
use crate::environment::{Appearance, ClientId, Cluster, Host, Mode, Peer, User};
use crate::replicas::Replicas;
use crate::reports::Reporting;
use crate::sessions::Ticket;
use crate::topology::{Entrance, Topology};

/// What stays the same for all the life of an executor, beside its settings.
#[derive(Clone, Debug, Default)]
pub struct Setup {
    /// The commands that it serves.
    pub mode: Mode,
    /// What it says about itself.
    pub appearance: Appearance,
    /// For a log that has no space to begin an epoch. The executor then proposes nothing, and is over when anybody else does.
    pub is_read_only: bool,
    /// Present if connections have sessions. The jobs of a lost session are kept for so long, and the subscribers of a planned change
    /// are awaited for half of that.
    pub patience: Option<Duration>,
}

/// Something that has happened. [`Executor::work`] returns what follows from it.
#[derive(Debug)]
pub enum Event {
    /// On one connection.
    Client(ClientId, ClientEvent),
    /// The answer to a request: the state's progress, or `None` if the request has failed.
    Answer(Request, Option<Progress>),

    /// What the node knows about the cluster, and all addresses if it knows them.
    Cluster(Box<(Cluster, Option<Topology>)>),
    /// What the members have on disk. See [`Executor::awaits_replicas`].
    Replicas(Replicas),
    /// Whether the log is out of space. Then writes are refused, and only what has run is still proposed.
    DiskFull(bool),
    /// Replaces [`Settings::quota_bytes`](crate::Settings::quota_bytes), for a node that shares the quota with other data.
    QuotaBytes(u64),
    /// The minimum election timeout, from which follows how old a proof may be for a reply without data.
    ElectionTimeout(Duration),
    /// What `INFO` and `CONFIG GET` ask about the server.
    Host(Box<dyn Host>),
    /// What is reported. From then on, the driver must call [`Executor::take_report`] after each round, and after the end.
    Reporting(Reporting),

    /// The epoch is about to end as planned. See [`Executor::is_ready_to_hand_over`].
    HandoverPlanned {
        /// The gateway whose sessions end with it, because its node stops or leaves the cluster.
        leaving_gateway: Option<u64>,
    },
    /// The leadership stays after all.
    HandoverCancelled,
    /// See [`Executor::drain`].
    Deposed,
    /// What is not committed is given up, and each connection is closed or dismissed once it has got what is. The executor takes no more
    /// answers, and has finished when it has no clients.
    Ended(Reason),
}

/// What happens on a connection.
#[derive(Debug)]
pub enum ClientEvent {
    /// It is new to this executor.
    Opened(Box<Arrival>),
    /// Bytes from its client.
    Input(BytesMut),
    /// The client has closed its half. It still gets the replies to what it has sent.
    InputEnded,
    /// Its replies are written to the socket.
    Written {
        /// So many in all.
        bytes: u64,
        /// Whether they have reached the host of a client that was still there. Until then its receipts stay.
        has_arrived: bool,
    },
    /// The way to its socket holds so many bytes. While memory is plentiful, so many may be delivered ahead of its reports.
    ReplyWindow(usize),
    /// The result of a [`Login`](crate::Login): the user, or the text of an error.
    LoggedIn(Result<Arc<dyn User>, Bytes>),
    /// Its node is about to stop. It gets no more jobs, and is closed when no such client has a receipt.
    Leaving,
    /// The link that relays it has ended. Its session may come back on another.
    Lost,
    /// It has ended, whichever side has closed it.
    Closed,
}

/// A connection that is new to an executor.
#[derive(Debug)]
pub struct Arrival {
    /// Its other side.
    pub peer: Peer,
    /// Present if it has a session, new or not.
    pub ticket: Option<Box<Ticket>>,
    /// Where it was accepted.
    pub entrance: Option<Entrance>,
}

impl ClientEvent {
    /// For a connection whose entrance is unknown.
    #[must_use]
    pub fn opened(peer: Peer, ticket: Option<Box<Ticket>>) -> Self {
        Self::Opened(Box::new(Arrival { peer, ticket, entrance: None }))
    }
}

impl Executor {
    /// Handles an event.
    pub fn step(&mut self, event: Event) {
        match event {
            Event::Client(id, event) => self.step_client(id, event),
            Event::Answer(request, progress) => {
                self.batches.handle_answer(&request, progress, self.server.clock.monotonic());
            }

            Event::Cluster(knowledge) => self.follow_cluster(knowledge.0, knowledge.1),
            Event::Replicas(replicas) => self.server.replicas = replicas,
            Event::DiskFull(is_full) => self.server.db.is_disk_full = is_full || self.is_read_only,
            Event::QuotaBytes(quota_bytes) => self.server.settings.quota_bytes = quota_bytes,
            Event::ElectionTimeout(minimum) => self.batches.proofs.set_election_timeout(minimum),
            Event::Host(host) => self.set_host(host),
            Event::Reporting(reporting) => self.server.activity.set_reporting(reporting),

            Event::HandoverPlanned { leaving_gateway } => self.prepare_handover(leaving_gateway),
            Event::HandoverCancelled => self.cancel_handover(),
            Event::Deposed => self.drain(),
            Event::Ended(reason) => self.end(reason),
        }
    }
}
