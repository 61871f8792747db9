//! Both ends of a link, with a network in memory between them, in virtual time. The tests play the executor and the connections.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use raft_net::{Socket, Stream};
use redis_engine::{Anybody, ClientId, Delivery, Login, Settings, User, WINDOW_BYTES};
use redis_state::{Draft, Progress};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::{mpsc, watch};
use tokio::task::{JoinHandle, LocalSet, spawn_local};
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tokio_util::sync::CancellationToken;

use super::follower::{Leader, Link};
use super::leader;
use crate::node::{self, Caller, Node, Route, View};
use crate::upstream::{Event, Events, Mailbox, Opening, Switch, Upstream};

const MIB: usize = 1 << 20;
const FAST: f64 = 1e9;
const ID: ClientId = ClientId(1);
/// A write waits once the network holds what it carries in this time, and the socket's buffer is full.
const QUEUE: Duration = Duration::from_millis(200);
const SOCKET_BYTES: usize = 128 << 10;

/// The follower's node, and all behind it.
struct Network {
    round_trip: Duration,
    bytes_per_second: f64,
    view: watch::Sender<View>,
    dialled: Cell<u32>,
    /// Cancelled when a proxy forgets the first connection.
    forgotten: CancellationToken,
    /// The leader's thread is busy until then.
    busy_until: watch::Sender<Instant>,
}

thread_local! {
    /// The leader's. A node must be `Send`, so it cannot hold this.
    static SWITCH: Rc<Switch> = Rc::default();
}

impl Network {
    /// Carries one direction of a connection.
    fn carry(&self, mut from: impl AsyncRead + Unpin + 'static, mut to: impl AsyncWrite + Unpin + 'static) {
        let (delay, bytes_per_second) = (self.round_trip / 2, self.bytes_per_second);
        let forgotten = if self.dialled.get() == 0 { self.forgotten.clone() } else { CancellationToken::new() };
        let busy_until = self.busy_until.subscribe();
        let (packets, mut in_flight) = mpsc::channel(1 << 16);
        spawn_local(async move {
            let mut free_at = Instant::now();
            let mut packet = vec![0; (bytes_per_second as usize / 10).min(16 << 10)];
            while let Ok(length @ 1..) = from.read(&mut packet).await {
                free_at = free_at.max(Instant::now()) + Duration::from_secs_f64(length as f64 / bytes_per_second);
                let _ = packets.send((free_at + delay, packet[..length].to_vec())).await;
                if free_at > Instant::now() + QUEUE {
                    sleep_until(free_at - QUEUE).await;
                }
            }
        });
        spawn_local(async move {
            while let Some((due, packet)) = in_flight.recv().await {
                let due = due.max(*busy_until.borrow());
                sleep_until(due).await;
                if !forgotten.is_cancelled() {
                    let _ = to.write_all(&packet).await;
                }
            }
            if forgotten.is_cancelled() {
                std::future::pending::<()>().await;
            }
            let _ = to.shutdown().await;
        });
    }
}

impl Node for Network {
    fn view(&self) -> watch::Receiver<View> {
        self.view.subscribe()
    }

    async fn dial(&self, _: u64, _: &str) -> io::Result<Stream> {
        let [(ours, near), (theirs, far)] = [(); 2].map(|()| tokio::io::duplex(SOCKET_BYTES));
        let [(from_near, to_near), (from_far, to_far)] = [near, far].map(tokio::io::split);
        self.carry(from_near, to_far);
        self.carry(from_far, to_near);
        self.dialled.update(|dialled| dialled + 1);
        let patience = node::patience(self);
        let (switch, view) = (SWITCH.with(Rc::clone), self.view());
        spawn_local(
            async move { leader::serve(Stream::new(theirs, Socket::default()), &switch, view, patience).await },
        );
        Ok(Stream::new(ours, Socket::default()))
    }

    async fn propose(&self, _: Bytes) -> Option<Progress> {
        None
    }

    async fn read(&self) -> Option<Progress> {
        None
    }

    async fn draft(&self, _: u64) -> Option<Draft> {
        None
    }

    fn user(&self, _: &Caller) -> Arc<dyn User> {
        Arc::new(Anybody)
    }

    async fn log_in(&self, _: Caller, _: Login) -> Result<Arc<dyn User>, Bytes> {
        Err(Bytes::new())
    }
}

/// A link with one connection.
struct Relay {
    network: Rc<Network>,
    serving: JoinHandle<io::Result<()>>,
    /// The connection's side.
    upstream: Upstream,
    mailbox: Rc<Mailbox>,
    /// The executor's side.
    events: Events,
    of_link: Rc<Mailbox>,
}

impl Relay {
    async fn open(round_trip_ms: u64, bytes_per_second: f64) -> Self {
        let network = Rc::new(Network {
            round_trip: Duration::from_millis(round_trip_ms),
            bytes_per_second,
            view: watch::Sender::new(View { route: Route::Own { term: 1 }, ..View::default() }),
            dialled: Cell::new(0),
            forgotten: CancellationToken::new(),
            busy_until: watch::Sender::new(Instant::now()),
        });
        let mut events = SWITCH.with(|switch| switch.open(None));
        let leader = Leader { node: Rc::clone(&network), id: 1, address: String::new() };
        let link = Link::open(&leader).await.unwrap();
        let (upstream, relayed) = mpsc::channel(256);
        let [stopping, ending] = [(); 2].map(|()| CancellationToken::new());
        let serving = spawn_local(link.serve(leader, Settings::default().buffer_bytes, relayed, stopping, ending));

        let mailbox = Rc::new(Mailbox::default());
        let caller = Caller::at(([127, 0, 0, 1], 1).into());
        let opened =
            Event::Opened(Box::new(Opening { caller, entrance: None, ticket: None, mailbox: Rc::clone(&mailbox) }));
        upstream.send((ID, opened)).await.unwrap();
        let Some((_, Event::Opened(opening))) = events.recv().await else { panic!("it was not relayed") };
        Self { network, serving, upstream, mailbox, events, of_link: opening.mailbox }
    }

    /// Sends input as the window allows, and credits it as it arrives. Returns the time that takes, and the most that was in flight.
    async fn upload(&mut self, size_bytes: usize) -> (Duration, usize) {
        const READ_BYTES: usize = 64 << 10;
        let began = Instant::now();
        let (mut sent_bytes, mut arrived_bytes, mut most_bytes) = (0, 0, 0);
        while arrived_bytes < size_bytes {
            tokio::select! {
                () = self.mailbox.window.room(), if sent_bytes < size_bytes => {
                    self.mailbox.window.spend(READ_BYTES);
                    self.upstream.send((ID, Event::Input(BytesMut::zeroed(READ_BYTES)))).await.unwrap();
                    sent_bytes += READ_BYTES;
                }
                event = self.events.recv() => if let (client, Event::Input(input)) = event.unwrap() {
                    arrived_bytes += input.len();
                    self.of_link.add(Delivery { client, credit_bytes: input.len(), ..Delivery::default() });
                },
            }
            most_bytes = most_bytes.max(sent_bytes - arrived_bytes);
        }
        (began.elapsed(), most_bytes)
    }
}

async fn locally(test: impl Future<Output = ()>) {
    LocalSet::new().run_until(test).await;
}

#[tokio::test(start_paused = true)]
async fn the_window_of_a_distant_follower_grows_to_a_large_value() {
    locally(async {
        let mut relay = Relay::open(120, FAST).await;
        for round_trips in [5, 1] {
            let (time, _) = relay.upload(8 * MIB).await;
            assert!(time <= relay.network.round_trip * round_trips, "{time:?}");
            sleep(relay.network.round_trip).await;
        }
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_narrow_link_is_kept_busy_and_its_queue_stays_short() {
    locally(async {
        let (time, most_bytes) = Relay::open(300, 1e6).await.upload(40 * MIB).await;
        assert!(time < Duration::from_secs(44), "{time:?}");
        assert!(most_bytes <= 8 * WINDOW_BYTES, "{most_bytes}");
    })
    .await;
}

/// Clients open a connection, send a request, and close it after five seconds unless all of that has arrived.
struct Crowd {
    upstream: Upstream,
    /// The bytes that are missing at the leader, by the port of the client.
    missing: RefCell<BTreeMap<u16, usize>>,
}

impl Crowd {
    const TIMEOUT: Duration = Duration::from_secs(5);

    /// Returns whether the request has arrived in time.
    async fn send(self: Rc<Self>, port: u16, size_bytes: usize) -> bool {
        let id = ClientId(port.into());
        let caller = Caller::at(([127, 0, 0, 1], port).into());
        let opening = Opening { caller, entrance: None, ticket: None, mailbox: Rc::default() };
        self.missing.borrow_mut().insert(port, size_bytes);

        let deadline = Instant::now() + Self::TIMEOUT;
        for event in [Event::Opened(Box::new(opening)), Event::Input(BytesMut::zeroed(size_bytes))] {
            self.upstream.send((id, event)).await.unwrap();
        }
        sleep_until(deadline).await;

        let has_arrived = self.missing.borrow()[&port] == 0;
        for event in [Event::InputEnded, Event::Closed] {
            self.upstream.send((id, event)).await.unwrap();
        }
        has_arrived
    }

    async fn receive(self: Rc<Self>, mut events: Events) {
        let mut ports = BTreeMap::new();
        while let Some((id, event)) = events.recv().await {
            if let Event::Opened(opening) = event {
                ports.insert(id, opening.caller.address.port());
            } else if let Event::Input(input) = event {
                *self.missing.borrow_mut().get_mut(&ports[&id]).unwrap() -= input.len();
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_overloaded_link_carries_small_requests_and_those_of_clients_that_wait() {
    const BYTES_PER_SECOND: usize = 200_000;

    for (size_bytes, factor) in [(40_000, 2), (40_000, 10), (2_000, 2), (2_000, 10)] {
        locally(async {
            let relay = Relay::open(30, BYTES_PER_SECOND as f64).await;
            let crowd = Rc::new(Crowd { upstream: relay.upstream, missing: RefCell::default() });
            spawn_local(Rc::clone(&crowd).receive(relay.events));

            let mut ports = 2..u16::MAX;
            let mut send = |size_bytes| spawn_local(Rc::clone(&crowd).send(ports.next().unwrap(), size_bytes));
            let (mut small, mut large) = (Vec::new(), Vec::new());
            for _ in 0..300 {
                small.push(send(100));
                large.extend((0..factor * BYTES_PER_SECOND / size_bytes / 10).map(|_| send(size_bytes)));
                sleep(Duration::from_millis(100)).await;
            }

            // Those of ten seconds, after the first timeouts and before the queue drains.
            let mut arrived_bytes = 0;
            for request in large.drain(large.len() * 2 / 5..large.len() * 11 / 15) {
                arrived_bytes += usize::from(request.await.unwrap()) * size_bytes;
            }
            assert!(arrived_bytes >= 8 * BYTES_PER_SECOND, "{arrived_bytes} with {size_bytes} bytes, {factor} times");
            for request in small {
                assert!(request.await.unwrap(), "{size_bytes} bytes, {factor} times");
            }
        })
        .await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_frame_may_take_longer_than_any_silence() {
    locally(async {
        let mut relay = Relay::open(700, 4e3).await;
        relay.upload(64 << 10).await;
        assert!(!relay.serving.is_finished());
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn the_executor_learns_how_many_replies_the_link_holds() {
    locally(async {
        let mut relay = Relay::open(120, FAST).await;
        for _ in 0..8 {
            relay.of_link.add(Delivery { client: ID, bytes: vec![0; MIB / 8], ..Delivery::default() });
        }
        while !matches!(relay.events.recv().await, Some((ID, Event::ReplyWindow(bytes))) if bytes >= 4 * MIB) {}
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn both_ends_give_up_a_link_that_a_proxy_has_forgotten() {
    locally(async {
        let mut relay = Relay::open(20, FAST).await;
        sleep(Duration::from_secs(60)).await;
        assert_eq!(relay.network.dialled.get(), 1, "an idle link is not silent");
        relay.network.forgotten.cancel();
        let ended = timeout(2 * node::patience(&*relay.network), relay.serving).await;
        assert_eq!(ended.unwrap().unwrap().unwrap_err().kind(), io::ErrorKind::TimedOut);
        while !matches!(relay.events.recv().await, Some((ID, Event::Lost))) {}
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_link_outlasts_a_long_script() {
    locally(async {
        let mut relay = Relay::open(20, FAST).await;
        sleep(Duration::from_secs(1)).await;
        relay.network.busy_until.send_replace(Instant::now() + Duration::from_secs(8));
        sleep(Duration::from_secs(60)).await;
        relay.upload(MIB).await;
        assert!(!relay.serving.is_finished());
    })
    .await;
}
