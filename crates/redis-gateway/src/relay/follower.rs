//! The link to the leader as an upstream.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;
use std::time::Duration;

use raft_net::Stream;
use redis_engine::{ClientId, Close, Delivery};
use tokio::io::{ReadHalf, WriteHalf};
use tokio::time::{interval, timeout};
use tokio_util::sync::CancellationToken;

use super::frames::{self, Down, ENDING, MAX_PAYLOAD_BYTES, RELAY_MAGIC, Reader, Up, invalid};
use crate::clock::since_1970;
use crate::upstream::{Event, Events, MAX_EVENTS, Mailbox};

const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);
/// A leader whose epoch has ended closes even a client that does not read within a third of this time.
const MAX_SILENCE_AT_END: Duration = Duration::from_secs(30);

type Mailboxes = RefCell<BTreeMap<ClientId, Rc<Mailbox>>>;

pub(crate) struct Link {
    reader: Reader<ReadHalf<Stream>>,
    writer: WriteHalf<Stream>,
}

impl Link {
    /// Greets the leader, and waits until it has an executor.
    pub(crate) async fn open(stream: Stream, cluster_id: u128) -> io::Result<Self> {
        // The leader reads nothing while a script runs or its log is congested.
        stream.socket().allow_slow_reader()?;
        let ((reader, mut writer), mut out) = (tokio::io::split(stream), RELAY_MAGIC.to_vec());
        frames::put(&Up::Hello { cluster_id, unix_ms: since_1970().as_millis() as u64 }, &[], &mut out);
        frames::send(&mut writer, &mut out).await?;
        let mut reader = Reader::new(reader);
        match reader.next().await? {
            (Down::Ready, _) => Ok(Self { reader, writer }),
            (Down::Delivery { .. }, _) => Err(invalid("the leader's first frame is a delivery")),
        }
    }

    /// Relays until the link fails, or has no connections and can get none. It passes `stopping` on to the leader, and cancels `ending`
    /// when the leader announces the end of its epoch.
    pub(crate) async fn serve(
        mut self,
        mut events: Events,
        stopping: CancellationToken,
        ending: CancellationToken,
    ) -> io::Result<()> {
        let mailboxes = Mailboxes::default();
        tokio::select! {
            biased;
            failed = receive(&mut self.reader, &mailboxes, &ending) => failed,
            ended = send(&mut self.writer, &mut events, &mailboxes, &stopping) => ended,
        }
    }
}

async fn receive(
    reader: &mut Reader<ReadHalf<Stream>>,
    mailboxes: &Mailboxes,
    ending: &CancellationToken,
) -> io::Result<()> {
    loop {
        let (header, bytes) = if ending.is_cancelled() {
            timeout(MAX_SILENCE_AT_END, reader.next()).await??
        } else {
            reader.next().await?
        };
        let Down::Delivery { client, wants_report, closes, is_killed, credit_bytes } = header else {
            if bytes == ENDING {
                ending.cancel();
            } else if let Some((client, usage)) = frames::usage_in(&bytes)
                && let Some(mailbox) = mailboxes.borrow().get(&ClientId(client))
            {
                mailbox.add_usage(ClientId(client), usage);
            }
            continue;
        };
        let (client, close) =
            (ClientId(client), closes.then_some(if is_killed { Close::Now } else { Close::AfterWriting }));
        if let Some(mailbox) = mailboxes.borrow().get(&client) {
            mailbox.add(Delivery { client, bytes: bytes.into(), wants_report, close, credit_bytes });
        }
    }
}

async fn send(
    writer: &mut WriteHalf<Stream>,
    events: &mut Events,
    mailboxes: &Mailboxes,
    stopping: &CancellationToken,
) -> io::Result<()> {
    let (mut arrived, mut out, mut heartbeats) = (Vec::new(), Vec::new(), interval(HEARTBEAT_INTERVAL));
    let mut stopped = std::pin::pin!(stopping.cancelled());
    let mut is_stopping = false;
    let mut has_unannounced = false;
    loop {
        tokio::select! {
            count = events.recv_many(&mut arrived, MAX_EVENTS) => if count == 0 {
                return Ok(());
            },
            () = &mut stopped, if !is_stopping => is_stopping = true,
            _ = heartbeats.tick() => frames::put(&Up::Heartbeat, &[], &mut out),
        }
        for (id @ ClientId(client), event) in arrived.drain(..) {
            let header = match event {
                Event::Input(bytes) => {
                    bytes.chunks(MAX_PAYLOAD_BYTES).for_each(|chunk| frames::put(&Up::Input(client), chunk, &mut out));
                    continue;
                }
                Event::Opened(caller, entrance, mailbox) => {
                    mailboxes.borrow_mut().insert(id, mailbox);
                    has_unannounced = true;
                    frames::put(&Up::Opened(client, caller), &frames::payload_of(entrance), &mut out);
                    continue;
                }
                Event::InputEnded => Up::InputEnded(client),
                Event::Written { bytes, was_present } => Up::Written { client, bytes, was_present },
                Event::Leaving(_) => unreachable!("only the leader's end of a link sends it"),
                Event::Closed => {
                    mailboxes.borrow_mut().remove(&id);
                    Up::Closed(client)
                }
            };
            frames::put(&header, &[], &mut out);
        }
        // It is repeated for connections that have opened since.
        if is_stopping && std::mem::take(&mut has_unannounced) {
            frames::put(&Up::Heartbeat, ENDING, &mut out);
        }
        frames::send(writer, &mut out).await?;
        out.shrink_to(MAX_PAYLOAD_BYTES);
    }
}
