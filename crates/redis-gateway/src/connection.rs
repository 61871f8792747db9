//! One client's socket. The connection knows nothing of the protocol: it moves bytes, and reports how many it has written.

use std::io;
use std::rc::Rc;
use std::time::Duration;

use bytes::BytesMut;
use raft_net::{Socket, Stream};
use redis_engine::ClientId;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{sleep, timeout};

use crate::node::Caller;
use crate::upstream::{Event, Mailbox, Upstream};
use crate::window::Window;

const MIN_READ_BYTES: usize = 4 << 10;
const MAX_READ_BYTES: usize = 64 << 10;
/// How long a connection that is closed still waits for its client to read.
const LINGER: Duration = Duration::from_secs(1);

/// Serves a client until its connection or the upstream ends.
pub(crate) async fn serve(stream: Stream, id: ClientId, caller: Caller, upstream: Upstream) {
    let (mailbox, socket) = (Rc::new(Mailbox::default()), stream.socket().clone());
    // The executor limits what a client has not read. A worker may be busy for minutes.
    let _ = socket.allow_slow_reader();
    let (mut reader, mut writer) = tokio::io::split(stream);
    let _ = upstream.send((id, Event::Opened(caller, Rc::clone(&mailbox)))).await;
    let is_orderly = tokio::select! {
        biased;
        () = mailbox.killed.notified() => false,
        written = write(&mut writer, &socket, id, &mailbox, &upstream) => written.is_ok(),
        _ = read(&mut reader, id, &mailbox.window, &upstream) => false,
        () = async { upstream.closed().await; sleep(LINGER).await } => false,
    };
    let _ = upstream.send((id, Event::Closed)).await;
    if is_orderly {
        finish(reader.unsplit(writer), b"").await;
    }
}

/// Returns only if the connection fails.
async fn read(
    reader: &mut (impl AsyncRead + Unpin),
    id: ClientId,
    window: &Window,
    upstream: &Upstream,
) -> io::Result<()> {
    let (mut buffer, mut wanted_bytes) = (BytesMut::new(), MIN_READ_BYTES);
    loop {
        window.room().await;
        if buffer.capacity() < wanted_bytes / 4 {
            buffer.reserve(wanted_bytes);
        }
        // Some libraries close a connection by resetting it. To the executor, the client has then ended it like any other.
        let result = reader.read_buf(&mut buffer).await;
        let count = *result.as_ref().unwrap_or(&0);
        window.spend(count);
        // An idle connection keeps a small buffer, and a pipeline gets a large one.
        wanted_bytes = (count * 4).clamp(MIN_READ_BYTES, MAX_READ_BYTES);
        let event = if count == 0 { Event::InputEnded } else { Event::Input(buffer.split()) };
        if upstream.send((id, event)).await.is_err() || count == 0 {
            result?;
            return std::future::pending().await;
        }
    }
}

/// Returns when all is written that the client will get.
async fn write(
    writer: &mut (impl AsyncWrite + Unpin),
    socket: &Socket,
    id: ClientId,
    mailbox: &Mailbox,
    upstream: &Upstream,
) -> io::Result<()> {
    let mut bytes = 0;
    loop {
        let deliveries = mailbox.take(upstream).await;
        // A write to a client that has left succeeds once, so that must be asked before.
        let report = deliveries.iter().any(|delivery| delivery.wants_report).then(|| !socket.has_peer_closed());
        for delivery in &deliveries {
            writer.write_all(&delivery.bytes).await?;
            bytes += delivery.bytes.len() as u64;
        }
        writer.flush().await?;
        if let Some(was_present) = report {
            let _ = upstream.send((id, Event::Written { bytes, was_present })).await;
        }
        if deliveries.is_empty() || deliveries.iter().any(|delivery| delivery.close.is_some()) {
            return Ok(());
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
