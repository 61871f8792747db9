//! The leader's end of a link. To the executor it is as many connections as the follower has.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;
use std::time::Duration;

use bytes::BytesMut;
use raft_net::{Socket, Stream};
use redis_engine::{ClientId, Close, Delivery, Dispatch};
use tokio::io::{AsyncReadExt, ReadHalf, WriteHalf};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::frames::{self, Down, ENDING, MAX_PAYLOAD_BYTES, Preface, RELAY_MAGIC, Reader, Up, invalid};
use super::gauge::{self, Gauge};
use super::silence;
use crate::node::{Route, View};
use crate::upstream::{Event, Mailbox, Opening, Outlet, Switch, Upstream};

/// A follower that is silent for so long has stalled, although its host answers. Its clients are disconnected, so that they are handed no more jobs.
const MAX_SILENCE: Duration = Duration::from_secs(10);

/// The connections of one link, by the follower's numbers and by ours.
#[derive(Default)]
struct Relayed {
    ours: BTreeMap<u64, ClientId>,
    theirs: BTreeMap<ClientId, u64>,
    /// Of the connection that opens next.
    ticket: Preface,
}

/// Serves a link until it or the epoch ends.
pub(crate) async fn serve(
    mut stream: Stream,
    switch: &Switch,
    view: watch::Receiver<View>,
    patience: Duration,
) -> io::Result<()> {
    let socket = stream.socket().clone();
    stream.read_exact(&mut [0; RELAY_MAGIC.len()]).await?;
    let (reader, mut writer) = tokio::io::split(stream);
    let mut reader = Reader::new(reader);
    let (Up::Hello { cluster_id, .. }, question) = timeout(MAX_SILENCE, reader.next()).await?? else {
        return Err(invalid("the first frame is no greeting"));
    };
    // A node that is starting does not know its cluster yet.
    if view.borrow().route == Route::Unknown {
        return Ok(());
    }
    if cluster_id != view.borrow().cluster_id {
        return Err(invalid("it belongs to another cluster"));
    }
    // A node that does not lead would only relay further.
    let leads = || matches!(view.borrow().route, Route::Own { .. });
    let outlet = if leads() { switch.outlet(0, patience).await } else { None };
    let Some(outlet) = outlet.filter(|_| leads()) else { return Ok(()) };
    let upstream = &outlet.upstream;

    if question == frames::AGE {
        let mut answer = Vec::new();
        frames::put_age(outlet.opened_at.elapsed(), &mut answer);
        frames::send(&mut writer, &mut answer).await?;
    }

    let (mailbox, relayed) = (Rc::new(Mailbox::default()), RefCell::default());
    let gauge = Gauge::new(&socket, None);
    let silence = || wait_for_loss(&socket, silence::limit(patience, &gauge));
    let ended = tokio::select! {
        biased;
        ended = send(&mut writer, switch, &mailbox, &outlet, &relayed, &gauge) => ended,
        failed = receive(&mut reader, silence, switch, &mailbox, upstream, &relayed, &gauge) => failed,
    };
    for id in relayed.into_inner().theirs.into_keys() {
        let _ = upstream.send((id, Event::Lost)).await;
    }
    ended
}

/// Runs while nothing arrives on a link, and returns when the follower counts as gone.
async fn wait_for_loss(socket: &Socket, limit: Duration) -> io::Error {
    let stall_limit = MAX_SILENCE.max(limit);
    tokio::select! {
        error = silence::of_host(socket, limit) => error,
        () = sleep(stall_limit) => silence::error("it has sent nothing", stall_limit),
    }
}

async fn receive<F: Future<Output = io::Error>>(
    reader: &mut Reader<ReadHalf<Stream>>,
    silence: impl Fn() -> F,
    switch: &Switch,
    mailbox: &Rc<Mailbox>,
    upstream: &Upstream,
    relayed: &RefCell<Relayed>,
    gauge: &Gauge,
) -> io::Result<()> {
    let all = || Vec::from_iter(relayed.borrow().theirs.keys().copied());
    loop {
        let (header, payload) = reader.next_unless(&silence).await?;
        if header == Up::Heartbeat {
            if payload == ENDING {
                let _ = upstream.send((ClientId::default(), Event::Leaving(all()))).await;
            } else if let Some(signal) = frames::signal_in(&payload) {
                let window_before = gauge.window_bytes();
                gauge.handle(signal);
                if gauge.window_bytes() > window_before {
                    announce_window(all(), gauge, upstream).await;
                }
            }
            continue;
        }
        // The room is taken first, so that no connection is forgotten between here and the executor.
        let Ok(room) = upstream.reserve().await else { continue };
        let Some((id, event)) = relayed.borrow_mut().translate(header, payload, switch, mailbox)? else { continue };
        let is_new = matches!(event, Event::Opened(..));
        room.send((id, event));
        if is_new {
            announce_window([id], gauge, upstream).await;
        }
    }
}

/// Sets how far the executor's replies to these connections may be ahead.
async fn announce_window(connections: impl IntoIterator<Item = ClientId>, gauge: &Gauge, upstream: &Upstream) {
    for id in connections {
        let _ = upstream.send((id, Event::ReplyWindow(gauge.window_bytes()))).await;
    }
}

impl Relayed {
    /// Returns the event that a frame stands for, if any, and notes the connection that it opens or closes.
    fn translate(
        &mut self,
        header: Up,
        payload: BytesMut,
        switch: &Switch,
        mailbox: &Rc<Mailbox>,
    ) -> io::Result<Option<(ClientId, Event)>> {
        let Self { ours, theirs, ticket } = self;
        let (client, event) = match header {
            Up::Hello { .. } | Up::Heartbeat => return Ok(None),
            Up::Ticket => return ticket.add(payload).map(|()| None),
            Up::Opened(client, caller) => {
                let entrance = frames::entrance_in(&payload);
                let opening = Opening { caller, entrance, ticket: ticket.take()?, mailbox: Rc::clone(mailbox) };
                theirs.insert(*ours.entry(client).or_insert_with(|| switch.next_client()), client);
                (client, Event::Opened(Box::new(opening)))
            }
            Up::Input(client) => (client, Event::Input(payload)),
            Up::InputEnded(client) => (client, Event::InputEnded),
            Up::Written { client, bytes, has_arrived } => (client, Event::Written { bytes, has_arrived }),
            Up::Closed(client) => (client, Event::Closed),
        };
        let id = *ours.get(&client).ok_or_else(|| invalid("a frame names no open connection"))?;
        if matches!(event, Event::Closed) {
            ours.remove(&client);
            theirs.remove(&id);
        }
        Ok(Some((id, event)))
    }
}

/// Returns when the epoch has ended and all its deliveries are sent.
async fn send(
    writer: &mut WriteHalf<Stream>,
    switch: &Switch,
    mailbox: &Mailbox,
    outlet: &Outlet,
    relayed: &RefCell<Relayed>,
    gauge: &Gauge,
) -> io::Result<()> {
    let upstream = &outlet.upstream;
    let mut heartbeats = gauge::heartbeats();
    let mut out = Vec::new();
    let mut announced = outlet.settled();
    frames::put_settled(announced, &mut out);
    let mut replaced = std::pin::pin!(switch.replaced(upstream));
    let mut is_ending = false;
    let mut settled = announced;

    loop {
        // It must not overtake a delivery.
        if mailbox.is_empty() {
            settled = outlet.settled();
        }
        if std::mem::replace(&mut announced, settled) != settled {
            frames::put_settled(settled, &mut out);
        }

        frames::send(writer, &mut out).await?;
        let deliveries = tokio::select! {
            biased;
            () = &mut replaced, if !is_ending => {
                is_ending = true;
                frames::put(&Down::Ready, ENDING, &mut out);
                continue;
            }
            signal = gauge.next_signal(&mut heartbeats) => {
                frames::put_signal(&Down::Ready, signal, &mut out);
                continue;
            }
            usages = mailbox.take_usages() => {
                for (id, usage) in usages {
                    if let Some(client) = relayed.borrow().theirs.get(&id) {
                        frames::put_usage(*client, usage, &mut out);
                    }
                }
                continue;
            }
            deliveries = mailbox.take(upstream) => deliveries,
        };
        if deliveries.is_empty() {
            return Ok(());
        }
        settled = outlet.settled();

        for Dispatch { delivery, notice } in deliveries {
            let Delivery { client, bytes, wants_report, close, credit_bytes } = delivery;
            let Some(client) = relayed.borrow().theirs.get(&client).copied() else { continue };
            if let Some(notice) = notice {
                Preface::put(&Down::Notice, &notice, &mut out);
            }

            let (closes, is_killed) = (close.is_some(), close == Some(Close::Now));
            frames::put(&Down::Delivery { client, wants_report, closes, is_killed, credit_bytes }, &bytes, &mut out);
            gauge.note_sent(bytes.len(), &Down::Ready, &mut out);
            if out.len() >= MAX_PAYLOAD_BYTES {
                frames::send(writer, &mut out).await?;
            }
        }
    }
}
