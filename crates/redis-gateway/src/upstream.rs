//! What connections and their upstream exchange, and how a connection finds one.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::{Rc, Weak};
use std::time::Duration;

use bytes::BytesMut;
use redis_engine::topology::Entrance;
use redis_engine::{ClientId, Delivery, Usage};
use tokio::sync::{Notify, mpsc, watch};

use crate::node::{Caller, ClientGuard};
use crate::window::Window;

/// With so many events that the upstream has not taken, connections stop reading their sockets.
pub(crate) const MAX_EVENTS: usize = 256;

/// What happens on a connection.
#[derive(Debug)]
pub(crate) enum Event {
    Opened(Caller, Option<Entrance>, Rc<Mailbox>),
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
    Closed,
}

/// The way to an upstream. It is closed when that ends.
pub(crate) type Upstream = mpsc::Sender<(ClientId, Event)>;
pub(crate) type Events = mpsc::Receiver<(ClientId, Event)>;

/// The deliveries that wait to be written. The executor bounds them, by what the connections report as written.
#[derive(Debug, Default)]
pub(crate) struct Mailbox {
    deliveries: RefCell<Vec<Delivery>>,
    arrived: Notify,
    /// Notified for a delivery that closes at once, which must not wait behind a write.
    pub(crate) killed: Notify,
    /// Takes the credits, which must not wait behind a write either.
    pub(crate) window: Window,
    /// Takes the usage, if this is the mailbox of a socket. It must not outlive its connection.
    guard: Option<Weak<dyn ClientGuard>>,
    /// The latest usages that wait to be sent, if this is the mailbox of a link.
    usages: RefCell<BTreeMap<ClientId, Usage>>,
    usage_arrived: Notify,
}

impl Mailbox {
    pub(crate) fn of_client(guard: &Rc<dyn ClientGuard>) -> Self {
        Self { guard: Some(Rc::downgrade(guard)), ..Self::default() }
    }

    pub(crate) fn add_usage(&self, id: ClientId, usage: Usage) {
        let Some(guard) = &self.guard else {
            self.usages.borrow_mut().insert(id, usage);
            return self.usage_arrived.notify_one();
        };
        if let Some(guard) = guard.upgrade() {
            guard.note_usage(usage);
        }
    }

    /// Waits for the usages of a link's connections, and takes them.
    pub(crate) async fn take_usages(&self) -> BTreeMap<ClientId, Usage> {
        self.usage_arrived.notified().await;
        self.usages.take()
    }

    pub(crate) fn add(&self, delivery: Delivery) {
        if delivery.close == Some(redis_engine::Close::Now) {
            self.killed.notify_one();
        }
        self.window.credit(delivery.credit_bytes);
        let Delivery { client, credit_bytes, .. } = delivery;
        let is_only_credit = delivery == Delivery { client, credit_bytes, ..Delivery::default() };
        let mut deliveries = self.deliveries.borrow_mut();
        match deliveries.last_mut() {
            // They would pile up for a client that sends and never reads.
            Some(last) if is_only_credit && last.client == client => {
                last.credit_bytes = last.credit_bytes.saturating_add(credit_bytes);
            }
            _ => deliveries.push(delivery),
        }
        self.arrived.notify_one();
    }

    /// Waits for deliveries, and takes them. Returns none once the upstream has ended and all are taken.
    pub(crate) async fn take(&self, upstream: &Upstream) -> Vec<Delivery> {
        while self.deliveries.borrow().is_empty() && !upstream.is_closed() {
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
    present: watch::Sender<Option<Upstream>>,
    /// Each connection that waits holds a receiver of `present`, and notifies this.
    demand: Notify,
    /// Whether a link to the leader is being opened.
    is_dialling: watch::Sender<bool>,
    last_client: Cell<u64>,
}

impl Switch {
    pub(crate) fn next_client(&self) -> ClientId {
        self.last_client.set(self.last_client.get() + 1);
        ClientId(self.last_client.get())
    }

    /// Makes a new upstream the present one, and returns its events.
    pub(crate) fn open(&self) -> Events {
        let (upstream, events) = mpsc::channel(MAX_EVENTS);
        self.present.send_replace(Some(upstream));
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

    /// Waits for an upstream; `None` if there is none after `patience`, and the attempt to reach the leader fails.
    pub(crate) async fn upstream(&self, patience: Duration) -> Option<Upstream> {
        let mut present = self.present.subscribe();
        self.demand.notify_waiters();
        let found = present.wait_for(|upstream| upstream.as_ref().is_some_and(|upstream| !upstream.is_closed()));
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
            |present: &Option<Upstream>| present.as_ref().is_none_or(|present| !present.same_channel(upstream));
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
                is_reached.then(|| switch.open())
            };
            let (_events, found) = tokio::join!(dialling, switch.upstream(patience));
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
        assert_eq!(mailbox.deliveries.take(), [credit(1, 3), reply(4), credit(2, 8)]);
    }
}
