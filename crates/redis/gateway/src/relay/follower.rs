//! The link to the leader as an upstream.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;
use std::time::Duration;

use raft_net::{Socket, Stream};
use redis_engine::{ClientId, Close, Delivery, Dispatch, WINDOW_BYTES};
use tokio::io::{ReadHalf, WriteHalf};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::frames::{self, Down, ENDING, MAX_PAYLOAD_BYTES, Preface, RELAY_MAGIC, Reader, Up, invalid};
use super::gauge::{self, Gauge};
use super::outbox::Outbox;
use super::silence;
use crate::clock::{SystemClock, since_1970};
use crate::node::{self, Node};
use crate::upstream::{Event, Events, MAX_EVENTS, Mailbox, Opening, Settled};
use crate::window::Advance;

/// A link's advance is at most one of so many shares of the buffers. That is a quarter of what the executor lets wait for its turn.
const ADVANCE_SHARES: usize = 32;
/// What waits for a link may take one of so many shares, as at the executor. Beyond that no socket is read.
const OUTBOX_SHARES: usize = 8;

/// The node that a link leads to.
pub(crate) struct Leader<N> {
    /// This node.
    pub(crate) node: Rc<N>,
    pub(crate) id: u64,
    pub(crate) address: String,
}

pub(crate) struct Link {
    reader: Reader<ReadHalf<Stream>>,
    writer: WriteHalf<Stream>,
    socket: Socket,
    pub(crate) gauge: Rc<Gauge>,
    /// `None` if the leader's connections have no sessions.
    pub(crate) settled: Option<Settled>,
    /// For how long the leader's executor had served when it greeted this link.
    pub(crate) executor_age: Duration,
}

/// TCP goes on sending for a socket that is only closed. The commands on a link that was given up would then run when the network heals.
struct DiscardsUnsent<'a>(Option<&'a Socket>);

impl Drop for DiscardsUnsent<'_> {
    fn drop(&mut self) {
        self.0.inspect(|socket| socket.abort());
    }
}

/// What the two directions of a link share.
struct Shared {
    mailboxes: RefCell<BTreeMap<ClientId, Rc<Mailbox>>>,
    gauge: Rc<Gauge>,
    advance: Rc<Advance>,
    max_advance_bytes: usize,
}

impl Link {
    /// Connects to the leader, and waits until it has an executor.
    pub(crate) async fn open(leader: &Leader<impl Node>) -> io::Result<Self> {
        let cluster_id = leader.node.view().borrow().cluster_id;
        let stream = leader.node.dial(leader.id, &leader.address).await?;
        let socket = stream.socket().clone();
        // The leader reads nothing while a script runs or its log is congested.
        socket.allow_slow_reader()?;
        let ((reader, mut writer), mut out) = (tokio::io::split(stream), RELAY_MAGIC.to_vec());
        frames::put(&Up::Hello { cluster_id, unix_ms: since_1970().as_millis() as u64 }, frames::AGE, &mut out);
        let greeted_at = Instant::now();
        frames::send(&mut writer, &mut out).await?;
        let mut reader = Reader::new(reader);
        let executor_age = frames::age_in(&reader.next::<Down>().await?.1);
        let executor_age = executor_age.ok_or_else(|| invalid("the leader's first frame is no greeting"))?;

        match reader.next().await? {
            (Down::Ready, payload) => {
                let settled = frames::settled_in(&payload).map(|settled| Settled::new(settled.into()));
                let gauge = Rc::new(Gauge::new(&socket, Some(greeted_at.elapsed())));
                Ok(Self { reader, writer, socket, gauge, settled, executor_age })
            }
            (Down::Delivery { .. } | Down::Notice, _) => Err(invalid("the leader's first frame is a delivery")),
        }
    }

    /// Relays until the link fails, or has no connections and can get none. It passes `stopping` on to the leader, and cancels `ending`
    /// when the leader announces the end of its epoch.
    pub(crate) async fn serve(
        self,
        leader: Leader<impl Node>,
        buffer_bytes: usize,
        mut events: Events,
        stopping: CancellationToken,
        ending: CancellationToken,
    ) -> io::Result<()> {
        let Self { mut reader, mut writer, socket, gauge, settled, .. } = self;
        let mut unsent = DiscardsUnsent(Some(&socket));
        let max_advance_bytes = buffer_bytes / ADVANCE_SHARES;
        let shared = Shared { mailboxes: RefCell::default(), gauge, advance: Rc::default(), max_advance_bytes };
        let settled = settled.unwrap_or_default();
        let silence = || wait_for_loss(&leader, &socket, &shared.gauge, &ending);
        tokio::select! {
            biased;
            failed = receive(&mut reader, silence, &shared, &settled, &ending) => failed?,
            ended = send(&mut writer, &mut events, &shared, buffer_bytes / OUTBOX_SHARES, &stopping) => ended?,
        }

        unsent.0.take();
        Ok(())
    }
}

/// Runs while nothing arrives on a link, and returns when that cannot be explained by a busy leader.
async fn wait_for_loss(
    leader: &Leader<impl Node>,
    socket: &Socket,
    gauge: &Gauge,
    ending: &CancellationToken,
) -> io::Error {
    let limit = silence::limit(node::patience(&*leader.node), gauge);
    // A proxy acknowledges what it cannot deliver. But a leader that can greet a second link could have sent a heartbeat on this one.
    let is_bypassed = async {
        sleep(limit).await;
        while !matches!(timeout(2 * limit, Box::pin(Link::open(leader))).await, Ok(Ok(_))) {
            sleep(limit / 2).await;
        }
        sleep(limit / 2).await;
    };
    tokio::select! {
        error = silence::of_host(socket, limit) => error,
        () = is_bypassed => silence::error("it answers another connection, and has sent nothing on this one", limit),
        // A leader that has announced its end is not busy, and another one waits for its clients.
        () = sleep(limit), if ending.is_cancelled() => silence::error("it has sent nothing", limit),
    }
}

async fn receive<F: Future<Output = io::Error>>(
    reader: &mut Reader<ReadHalf<Stream>>,
    silence: impl Fn() -> F,
    shared: &Shared,
    settled: &Settled,
    ending: &CancellationToken,
) -> io::Result<()> {
    let Shared { mailboxes, gauge, advance, max_advance_bytes } = shared;
    let mut notice = Preface::default();

    loop {
        let (header, bytes) = reader.next_unless(&silence).await?;
        let Down::Delivery { client, wants_report, closes, is_killed, credit_bytes } = header else {
            if header == Down::Notice {
                notice.add(bytes)?;
            } else if let Some(progress) = frames::settled_in(&bytes) {
                settled.set(progress);
            } else if bytes == ENDING {
                ending.cancel();
            } else if let Some(signal) = frames::signal_in(&bytes) {
                gauge.handle(signal);
                let wanted_bytes = gauge.window_bytes().saturating_sub(WINDOW_BYTES);
                advance.resize(wanted_bytes.min(*max_advance_bytes), gauge.round_trip());
            } else if let Some((client, usage)) = frames::usage_in(&bytes)
                && let Some(mailbox) = mailboxes.borrow().get(&ClientId(client))
            {
                mailbox.add_usage(ClientId(client), usage);
            }
            continue;
        };
        let (client, close) =
            (ClientId(client), closes.then_some(if is_killed { Close::Now } else { Close::AfterWriting }));
        let delivery = Delivery { client, bytes: bytes.into(), wants_report, close, credit_bytes };
        let dispatch = Dispatch { delivery, notice: notice.take()? };
        if let Some(mailbox) = mailboxes.borrow().get(&client) {
            mailbox.add(dispatch);
        }
    }
}

async fn send(
    writer: &mut WriteHalf<Stream>,
    events: &mut Events,
    shared: &Shared,
    max_waiting_bytes: usize,
    stopping: &CancellationToken,
) -> io::Result<()> {
    let (mut round, mut out, mut heartbeats) = (Vec::new(), Vec::new(), gauge::heartbeats());
    let mut stopped = std::pin::pin!(stopping.cancelled());
    let mut is_stopping = false;
    let mut has_unannounced = false;
    let mut intake = Intake::new(events, max_waiting_bytes);

    loop {
        let has_waiting = !intake.outbox.is_empty();
        tokio::select! {
            biased;
            () = &mut stopped, if !is_stopping => is_stopping = true,
            signal = shared.gauge.next_signal(&mut heartbeats) => frames::put_signal(&Up::Heartbeat, signal, &mut out),
            is_open = intake.receive() => if !is_open && !has_waiting {
                return Ok(());
            },
            () = std::future::ready(()), if has_waiting => {}
        }

        let now = intake.clock.monotonic();
        intake.outbox.take_round(&mut round, now);
        // The announcement of the end must not overtake any input.
        while is_stopping && !intake.outbox.is_empty() {
            intake.outbox.take_round(&mut round, now);
        }

        for (id, event) in round.drain(..) {
            has_unannounced |= matches!(event, Event::Opened(_));
            put_event(id, event, shared, &mut out);
        }
        // It is repeated for connections that have opened since.
        if is_stopping && std::mem::take(&mut has_unannounced) {
            frames::put(&Up::Heartbeat, ENDING, &mut out);
        }

        intake.receive_during(frames::send(writer, &mut out)).await?;
        out.shrink_to(MAX_PAYLOAD_BYTES);
    }
}

/// Moves the events of connections into the outbox.
struct Intake<'a> {
    events: &'a mut Events,
    arrived: Vec<(ClientId, Event)>,
    outbox: Outbox,
    max_waiting_bytes: usize,
    clock: SystemClock,
}

impl<'a> Intake<'a> {
    fn new(events: &'a mut Events, max_waiting_bytes: usize) -> Self {
        let clock = SystemClock { start: Instant::now() };
        Self { events, arrived: Vec::new(), outbox: Outbox::default(), max_waiting_bytes, clock }
    }

    /// Waits for room and for events. Returns `false` if no more can come.
    async fn receive(&mut self) -> bool {
        if self.outbox.size_bytes > self.max_waiting_bytes {
            return std::future::pending().await;
        }
        let count = self.events.recv_many(&mut self.arrived, MAX_EVENTS).await;

        let now = self.clock.monotonic();
        for (id, event) in self.arrived.drain(..) {
            self.outbox.add(id, event, now);
        }
        count > 0
    }

    /// Goes on receiving while a write waits for the link. In the channel, events would wait in the order of their arrival.
    async fn receive_during<T>(&mut self, write: impl Future<Output = T>) -> T {
        let mut write = std::pin::pin!(write);
        loop {
            tokio::select! {
                biased;
                result = &mut write => return result,
                true = self.receive() => {}
            }
        }
    }
}

fn put_event(id @ ClientId(client): ClientId, event: Event, shared: &Shared, out: &mut Vec<u8>) {
    let Shared { mailboxes, gauge, advance, .. } = shared;

    match event {
        Event::Input(bytes) => {
            bytes.chunks(MAX_PAYLOAD_BYTES).for_each(|chunk| frames::put(&Up::Input(client), chunk, out));
            gauge.note_sent(bytes.len(), &Up::Heartbeat, out);
        }
        Event::Opened(opening) => {
            let Opening { caller, entrance, ticket, mailbox } = *opening;
            mailbox.window.share(advance);
            mailboxes.borrow_mut().insert(id, mailbox);

            if let Some(ticket) = ticket {
                Preface::put(&Up::Ticket, &ticket, out);
            }
            frames::put(&Up::Opened(client, caller), &frames::payload_of(entrance), out);
        }
        Event::InputEnded => frames::put(&Up::InputEnded(client), &[], out),
        Event::Written { bytes, has_arrived } => frames::put(&Up::Written { client, bytes, has_arrived }, &[], out),
        Event::Leaving(_) | Event::ReplyWindow(_) | Event::Lost => {
            unreachable!("only the leader's end of a link sends it")
        }
        Event::Closed => {
            // The leader does not know a connection that was abandoned before its first turn.
            if mailboxes.borrow_mut().remove(&id).is_some() {
                frames::put(&Up::Closed(client), &[], out);
            }
        }
    }
}
