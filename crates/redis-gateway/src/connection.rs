//! One client's socket. The connection knows nothing of the protocol: it moves bytes, and reports how many it has written.

use std::cell::RefCell;
use std::io;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Poll, ready};
use std::time::Duration;

use bytes::BytesMut;
use raft_net::{Socket, Stream};
use redis_engine::{ClientId, Reason};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio::time::{sleep, timeout};

use crate::acknowledgements::Acknowledgements;
use crate::closed::{Closed, RELAY_LOST};
use crate::node::{Caller, ClientGuard};
use crate::upstream::{Event, Mailbox, Upstream};
use crate::window::Window;

const CONGESTED_READ_BYTES: usize = 4 << 10;
const MAX_READ_BYTES: usize = 64 << 10;
/// How long a connection that is closed still waits for its client to read.
const LINGER: Duration = Duration::from_secs(1);

thread_local! {
    /// All connections read into this, so that an idle one has no buffer, and input takes no more memory than its length.
    static SCRATCH: RefCell<Vec<u8>> = RefCell::new(vec![0; MAX_READ_BYTES]);
}

/// Who has ended a connection whose bytes are all written.
enum Ending {
    Executor,
    Upstream,
}

/// Serves a client until its connection or the upstream ends.
pub(crate) async fn serve(
    stream: Stream,
    id: ClientId,
    caller: Caller,
    guard: Rc<dyn ClientGuard>,
    upstream: Upstream,
    closed: &Closed,
) {
    let address = caller.address;
    let mailbox = Rc::new(Mailbox::of_client(&guard));
    let socket = stream.socket().clone();
    // The executor limits what a client has not read. A worker may be busy for minutes.
    let _ = socket.allow_slow_reader();
    let (mut reader, mut writer) = tokio::io::split(stream);
    let _ = upstream.send((id, Event::Opened(caller, guard.entrance(), Rc::clone(&mailbox)))).await;
    let acknowledgements = Acknowledgements::new(&socket, id, &upstream);
    let result = tokio::select! {
        biased;
        () = mailbox.killed.notified() => Err(None),
        written = write(&mut writer, &socket, id, &mailbox, &acknowledgements, &upstream) => written.map_err(reason_of),
        error = read(&mut reader, id, &mailbox.window, &acknowledgements, &upstream) => Err(reason_of(error)),
        never = acknowledgements.keep_reporting() => match never {},
        () = async { upstream.closed().await; sleep(LINGER).await } => Err(Some(RELAY_LOST)),
    };
    // The executor counts the connections that it ends.
    match result {
        Ok(Ending::Executor) | Err(None) => {}
        Ok(Ending::Upstream) => closed.add_one(RELAY_LOST, address),
        Err(Some(reason)) => closed.add_one(reason, address),
    }
    let _ = upstream.send((id, Event::Closed)).await;
    if result.is_ok() {
        finish(reader.unsplit(writer), b"").await;
    }
}

/// The system ends a connection whose client has taken nothing for a minute. Any other error comes from the client.
fn reason_of(error: io::Error) -> Option<Reason> {
    (error.kind() == io::ErrorKind::TimedOut).then_some(Reason::STALLED)
}

/// Returns only if the connection fails.
async fn read(
    reader: &mut (impl AsyncRead + Unpin),
    id: ClientId,
    window: &Window,
    acknowledgements: &Acknowledgements<'_>,
    upstream: &Upstream,
) -> io::Error {
    loop {
        window.room().await;
        match read_some(reader, upstream).await {
            Ok(input) if !input.is_empty() => {
                window.spend(input.len());
                acknowledgements.handle_input().await;
                let _ = upstream.send((id, Event::Input(input))).await;
            }
            // Some libraries close a connection by resetting it. To the executor, the client has then ended it like any other.
            ended => {
                acknowledgements.handle_end(ended.as_ref().err()).await;
                let _ = upstream.send((id, Event::InputEnded)).await;
                let Err(error) = ended else { return std::future::pending().await };
                return error;
            }
        }
    }
}

fn read_some(reader: &mut (impl AsyncRead + Unpin), upstream: &Upstream) -> impl Future<Output = io::Result<BytesMut>> {
    std::future::poll_fn(|context| {
        SCRATCH.with_borrow_mut(|scratch| {
            // Each of thousands of connections may wait for a congested upstream with what it has read.
            let max_bytes = if upstream.capacity() == 0 { CONGESTED_READ_BYTES } else { MAX_READ_BYTES };
            let mut buffer = ReadBuf::new(scratch.split_at_mut(max_bytes).0);
            ready!(Pin::new(&mut *reader).poll_read(context, &mut buffer))?;
            Poll::Ready(Ok(buffer.filled().into()))
        })
    })
}

/// Returns when all is written that the client will get.
async fn write(
    writer: &mut (impl AsyncWrite + Unpin),
    socket: &Socket,
    id: ClientId,
    mailbox: &Mailbox,
    acknowledgements: &Acknowledgements<'_>,
    upstream: &Upstream,
) -> io::Result<Ending> {
    let mut bytes = 0;
    loop {
        let deliveries = mailbox.take(upstream).await;
        if deliveries.is_empty() {
            return Ok(Ending::Upstream);
        }
        for delivery in deliveries {
            // A write to a client that has left succeeds once, so without acknowledgements that must be asked before.
            let may_arrive =
                delivery.wants_report && (socket.acknowledged_bytes().is_some() || !socket.has_peer_closed());
            writer.write_all(&delivery.bytes).await?;
            writer.flush().await?;
            bytes += delivery.bytes.len() as u64;
            if may_arrive {
                acknowledgements.expect(bytes);
            }
            if delivery.wants_report {
                let _ = upstream.send((id, Event::Written { bytes, has_arrived: false })).await;
            }
            if delivery.close.is_some() {
                // The end of the connection returns the jobs that have not arrived.
                acknowledgements.report_all().await;
                return Ok(Ending::Executor);
            }
        }
    }
}

/// Sends the last bytes of a connection. Closing a socket that has unread input resets it, and the client would lose them, so
/// this reads until the client has closed its side.
pub(crate) async fn finish(mut stream: Stream, last: &[u8]) {
    let finishing = async {
        stream.write_all(last).await?;
        stream.shutdown().await?;
        tokio::io::copy(&mut stream, &mut tokio::io::sink()).await
    };
    let _ = timeout(LINGER, finishing).await;
}
