//! What connections and their upstream exchange, and how a connection finds one.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::{Rc, Weak};
use std::time::Duration;

use bytes::BytesMut;
use raft_net::Socket;
use raft_net::internal::WeakSocket;
use redis_engine::topology::Entrance;
use redis_engine::{ClientId, Delivery, Dispatch, Ticket, Usage};
use redis_state::Progress;
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::Instant;

use crate::node::{Caller, ClientGuard};
use crate::window::ReadWindow;

/// With so many events that the upstream has not taken, connections stop reading their sockets.
pub(crate) const MAX_EVENTS: usize = 256;

/// What happens on a connection.
#[derive(Debug)]
pub(crate) enum Event {
    Opened(Box<Opening>),
    Input(BytesMut),
    /// The client has closed its half.
    InputEnded,
    /// So many bytes in all are written to the socket. They have arrived if the client was still there, and its host has acknowledged them.
    Written {
        bytes: u64,
        has_arrived: bool,
    },
    /// The link that relays this connection holds so many bytes of replies.
    ReplyWindow(usize),
    /// The follower that relays these is about to stop. It is one event, since a worker's connections must end together.
    Leaving(Vec<ClientId>),
    /// The link that relays this connection has ended.
    Lost,
    Closed,
}

/// A connection that is new to an upstream.
#[derive(Debug)]
pub(crate) struct Opening {
    pub(crate) caller: Caller,
    pub(crate) entrance: Option<Entrance>,
    /// Present if it has a session.
    pub(crate) ticket: Option<Box<Ticket>>,
    pub(crate) mailbox: Rc<Mailbox>,
}

/// The way to an upstream. It is closed when that ends.
pub(crate) type Upstream = mpsc::Sender<(ClientId, Event)>;
pub(crate) type Events = mpsc::Receiver<(ClientId, Event)>;

/// The latest [`Executor::settled`](redis_engine::Executor::settled) whose deliveries are in the mailboxes.
pub(crate) type Settled = Rc<Cell<Option<Progress>>>;

/// An upstream, with what sessions need to know about it.
#[derive(Clone, Debug)]
pub(crate) struct Outlet {
    pub(crate) upstream: Upstream,
    /// Counts the upstreams of the gateway, from 1.
    pub(crate) generation: u64,
    /// `None` if its executor knows no sessions.
    pub(crate) settled: Option<Settled>,
    pub(crate) opened_at: Instant,
}

impl Outlet {
    pub(crate) fn settled(&self) -> Option<Progress> {
        self.settled.as_ref()?.get()
    }
}

/// The deliveries that wait to be written. The executor bounds them, by what the connections report as written.
#[derive(Debug, Default)]
pub(crate) struct Mailbox {
    deliveries: RefCell<Vec<Dispatch>>,
    arrived: Notify,
    /// Notified for a delivery that closes at once, which must not wait behind a write.
    pub(crate) killed: Notify,
    /// Takes the credits, which must not wait behind a write either.
    pub(crate) window: ReadWindow,
    /// Takes the usage, if this is the mailbox of a socket. It must not outlive its connection.
    guard: Option<Weak<dyn ClientGuard>>,
    socket: WeakSocket,
    /// Its requests and written bytes at earlier executors, and with this one.
    earlier_totals: (u64, u64),
    totals: Cell<(u64, u64)>,
    /// The latest usages that wait to be sent, if this is the mailbox of a link.
    usages: RefCell<BTreeMap<ClientId, Usage>>,
    usage_arrived: Notify,
}

impl Mailbox {
    pub(crate) fn of_client(guard: &Rc<dyn ClientGuard>, socket: &Socket) -> Self {
        Self { guard: Some(Rc::downgrade(guard)), socket: socket.downgrade(), ..Self::default() }
    }

    /// An empty one for the same connection at its next upstream.
    pub(crate) fn successor(&self) -> Self {
        let totals = self.totals.get();
        let (guard, socket) = (self.guard.clone(), self.socket.clone());
        Self { guard, socket, earlier_totals: totals, totals: Cell::new(totals), ..Self::default() }
    }

    /// For how long the process has run since it was last paused, if this is the mailbox of a socket.
    pub(crate) fn time_since_pause(&self) -> Option<Duration> {
        self.socket.upgrade()?.time_since_pause()
    }

    pub(crate) fn add_usage(&self, id: ClientId, mut usage: Usage) {
        let Some(guard) = &self.guard else {
            self.usages.borrow_mut().insert(id, usage);
            return self.usage_arrived.notify_one();
        };

        let (requests, written_bytes) = self.earlier_totals;
        usage.requests += requests;
        usage.written_bytes += written_bytes;
        self.totals.set((usage.requests, usage.written_bytes));

        if let Some(guard) = guard.upgrade() {
            guard.note_usage(usage);
        }
    }

    /// Waits for the usages of a link's connections, and takes them.
    pub(crate) async fn take_usages(&self) -> BTreeMap<ClientId, Usage> {
        self.usage_arrived.notified().await;
        self.usages.take()
    }

    pub(crate) fn add(&self, dispatch: impl Into<Dispatch>) {
        let Dispatch { delivery, notice } = dispatch.into();
        if delivery.close == Some(redis_engine::Close::Now) {
            self.killed.notify_one();
        }
        self.window.credit(delivery.credit_bytes);
        let Delivery { client, credit_bytes, .. } = delivery;
        let is_only_credit = notice.is_none() && delivery == Delivery { client, credit_bytes, ..Delivery::default() };
        let mut deliveries = self.deliveries.borrow_mut();
        match deliveries.last_mut() {
            // They would pile up for a client that sends and never reads.
            Some(Dispatch { delivery: last, .. }) if is_only_credit && last.client == client => {
                last.credit_bytes = last.credit_bytes.saturating_add(credit_bytes);
            }
            _ => deliveries.push(Dispatch { delivery, notice }),
        }
        self.arrived.notify_one();
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.deliveries.borrow().is_empty()
    }

    /// Waits for deliveries, and takes them. Returns none once the upstream has ended and all are taken.
    pub(crate) async fn take(&self, upstream: &Upstream) -> Vec<Dispatch> {
        while self.is_empty() && !upstream.is_closed() {
            tokio::select! {
                biased;
                () = self.arrived.notified() => {}
                () = upstream.closed() => {}
            }
        }
        self.deliveries.take()
    }
}

/// The present upstream of a gateway, and the connections that wait for one.
#[derive(Debug, Default)]
pub(crate) struct Switch {
    present: watch::Sender<Option<Outlet>>,
    /// Each connection that waits holds a receiver of `present`, and notifies this.
    demand: Notify,
    /// Whether a link to the leader is being opened.
    is_dialling: watch::Sender<bool>,
    last_client: Cell<u64>,
    last_generation: Cell<u64>,
}

impl Switch {
    pub(crate) fn next_client(&self) -> ClientId {
        self.last_client.set(self.last_client.get() + 1);
        ClientId(self.last_client.get())
    }

    /// Makes a new upstream the present one, and returns its events.
    pub(crate) fn open(&self, settled: Option<Settled>) -> Events {
        let (upstream, events) = mpsc::channel(MAX_EVENTS);
        self.last_generation.update(|generation| generation + 1);
        let generation = self.last_generation.get();
        self.present.send_replace(Some(Outlet { upstream, generation, settled, opened_at: Instant::now() }));
        events
    }

    /// Lets new connections wait for the next upstream.
    pub(crate) fn close(&self) {
        self.present.send_replace(None);
    }

    /// Runs an attempt to reach the leader. New connections wait for its end, however distant the leader is.
    pub(crate) async fn while_dialling<T>(&self, attempt: impl Future<Output = T>) -> T {
        self.is_dialling.send_replace(true);
        let result = attempt.await;
        self.is_dialling.send_replace(false);
        result
    }

    /// Waits for an upstream of a generation above `after`; `None` if there is none after `patience`, and the attempt to reach the leader fails.
    pub(crate) async fn outlet(&self, after: u64, patience: Duration) -> Option<Outlet> {
        let mut present = self.present.subscribe();
        self.demand.notify_waiters();
        let is_usable = |outlet: &Outlet| outlet.generation > after && !outlet.upstream.is_closed();
        let found = present.wait_for(|outlet| outlet.as_ref().is_some_and(is_usable));
        let given_up = async {
            tokio::time::sleep(patience).await;
            let _ = self.is_dialling.subscribe().wait_for(|is_dialling| !is_dialling).await;
        };
        tokio::select! {
            biased;
            found = found => found.ok()?.clone(),
            () = given_up => None,
        }
    }

    /// Returns when `upstream` takes no more new connections.
    pub(crate) async fn replaced(&self, upstream: &Upstream) {
        let is_other =
            |present: &Option<Outlet>| present.as_ref().is_none_or(|present| !present.upstream.same_channel(upstream));
        let _ = self.present.subscribe().wait_for(is_other).await;
    }

    /// Returns when a connection waits for an upstream.
    pub(crate) async fn demanded(&self) {
        if self.present.receiver_count() == 0 {
            self.demand.notified().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_connection_waits_for_a_distant_leader_until_the_attempt_ends() {
        let patience = Duration::from_secs(2);
        for is_reached in [true, false] {
            let switch = Switch::default();
            let dialling = async {
                switch.while_dialling(tokio::time::sleep(3 * patience)).await;
                is_reached.then(|| switch.open(None))
            };
            let (_events, found) = tokio::join!(dialling, switch.outlet(0, patience));
            assert_eq!(found.is_some(), is_reached);
        }
    }

    #[test]
    fn credits_add_up_for_each_client() {
        let credit = |id, credit_bytes| Delivery { client: ClientId(id), credit_bytes, ..Delivery::default() };
        let reply = |credit_bytes| Delivery { bytes: b"+".into(), ..credit(1, credit_bytes) };
        let mailbox = Mailbox::default();
        for delivery in [credit(1, 1), credit(1, 2), reply(0), credit(1, 4), credit(2, 8)] {
            mailbox.add(delivery);
        }
        assert_eq!(mailbox.deliveries.take(), [credit(1, 3), reply(4), credit(2, 8)].map(Dispatch::from));
    }
}
