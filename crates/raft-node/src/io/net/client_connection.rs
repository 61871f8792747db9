//! The connections of clients: requests in, responses out.
//!
//! A request holds one of the connection's permits until its response is written. So the node stops reading from a
//! client that sends without reading. Unread responses are also limited in bytes, over all clients: beyond the limit,
//! connections with more than an equal share are closed.

use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::BytesMut;
use raft_net::{Frame, FrameCodec, FrameKind, StreamConnection, Writer};
use raft_replica::messages::replies::ConnectionId;
use raft_replica::server::caller::Caller;
use raft_replica::server::event::ClientEvent;
use tokio::sync::{Semaphore, mpsc};
use tokio_util::codec::Encoder;
use tokio_util::sync::CancellationToken;

use super::client_handle::{ClientHandle, Unread};
use super::context::AcceptContext;
use super::event::ClientReport;
use super::frame_reader::{IDLE_AFTER, KEPT_BYTES, Reader};
use crate::io::logging::Subject;

/// The most requests that go to the loop together. Its queue holds many times that.
const MAX_BATCH: usize = 32;
/// The approximate size of one write.
const WRITE_BYTES: usize = 64 << 10;
/// How long a client may read nothing of what is written to it. Then it counts as gone.
pub(super) const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

/// How many pushed frames may be queued for a client, besides one for each of its requests and one for each response. A
/// service waits for earlier ones to be written before it sends that many ([`crate::Service::handle_pushed`]).
const MAX_WAITING_PUSHES: usize = 1_024;

/// The clients of a gateway share its connection, so none may stop the node from reading it. The gateway bounds their
/// requests, and the node's own limits refuse them long before this one is reached.
const MAX_RELAYED_REQUESTS: usize = 1 << 20;

pub(super) async fn serve(connection: StreamConnection, caller: Caller, context: &AcceptContext) {
    if connection.get_ref().socket().allow_slow_reader().is_err() {
        return;
    }

    let limits = context.limits;
    let id = ConnectionId(context.slots.counts.clients_ever.fetch_add(1, Ordering::Relaxed) as u64);
    let max_requests = if caller.is_relayed { MAX_RELAYED_REQUESTS } else { limits.max_requests_in_flight };
    let permits = Semaphore::new(max_requests);
    let unread = Arc::new(Unread::new(limits, &context.slots.counts, &caller));
    let closing = CancellationToken::new();

    let (frames, queued) = mpsc::channel(2 * max_requests + MAX_WAITING_PUSHES);
    let handle = ClientHandle { frames, unread: Arc::clone(&unread), closing: closing.clone() };
    if context.clients.send(ClientReport::Opened { connection: id, handle, caller }).await.is_err() {
        return;
    }

    let (mut reader, writer) = Reader::split(connection, limits.max_client_frame_bytes, &context.logger);
    let mut write = pin!(write_replies(writer, queued, &unread, &permits, (id, context)));
    let read = read_requests(&mut reader, id, &permits, context);
    let left = ClientReport::Event(id, ClientEvent::Left);

    tokio::select! {
        () = read => {
            // The client may have closed only its half and still expect responses. The loop drops the handle after the
            // last one.
            let _ = context.clients.send(left).await;
            tokio::select! { () = &mut write => {} () = closing.cancelled() => {} }
        }
        () = &mut write => { let _ = context.clients.send(left).await; }
        () = closing.cancelled() => {}
    }
}

/// Passes requests to the loop, as many at a time as there are permits. Those that have arrived together go together.
async fn read_requests(reader: &mut Reader, id: ConnectionId, permits: &Semaphore, context: &AcceptContext) {
    while let Some(first) = reader.next_frame(&"a client").await {
        let Ok(permit) = permits.acquire().await else { return };
        permit.forget();
        let room = permits.available_permits().min(MAX_BATCH - 1);
        let further: Vec<Frame> = std::iter::from_fn(|| reader.arrived_frame(&"a client")).take(room).collect();
        permits.forget_permits(further.len());

        let Ok(places) = context.clients.reserve_many(1 + further.len()).await else { return };
        for (place, frame) in places.zip(std::iter::once(first).chain(further)) {
            place.send(ClientReport::Event(id, ClientEvent::Frame(frame)));
        }
    }
}

/// Returns the next response. An idle client, one of thousands perhaps, keeps no large buffer.
async fn next_reply(queued: &mut mpsc::Receiver<Frame>, buffer: &mut BytesMut) -> Option<Frame> {
    if buffer.capacity() > 2 * WRITE_BYTES {
        *buffer = BytesMut::new();
    }

    if buffer.capacity() > KEPT_BYTES {
        match tokio::time::timeout(IDLE_AFTER, queued.recv()).await {
            Ok(frame) => return frame,
            Err(_) => *buffer = BytesMut::new(),
        }
    }

    queued.recv().await
}

/// Writes responses as they come, all that are queued in one system call, and releases their permits.
async fn write_replies(
    mut writer: Writer,
    mut queued: mpsc::Receiver<Frame>,
    unread: &Unread,
    permits: &Semaphore,
    (id, context): (ConnectionId, &AcceptContext),
) {
    let mut codec = FrameCodec::new(usize::MAX);
    let mut buffer = BytesMut::new();

    while let Some(frame) = next_reply(&mut queued, &mut buffer).await {
        let (mut next, mut count, mut size_bytes) = (Some(frame), 0, 0);
        let (mut pushed, mut pushed_bytes) = (0, 0);
        while let Some(frame) = next {
            size_bytes += frame.size_bytes();
            let is_pushed = frame.kind == FrameKind::Push;
            pushed += usize::from(is_pushed);
            pushed_bytes += if is_pushed { frame.size_bytes() } else { 0 };
            count += usize::from(!is_pushed);

            if codec.encode(frame, &mut buffer).is_err() {
                return;
            }
            next = if buffer.len() < WRITE_BYTES { queued.try_recv().ok() } else { None };
        }

        if let Err(error) = writer.write_out(&buffer, WRITE_TIMEOUT).await {
            if error.kind() == io::ErrorKind::TimedOut {
                let text =
                    format!("closed a client's connection: it has read nothing for {} s", WRITE_TIMEOUT.as_secs());
                context.logger.info(Subject::Node, text);
            }
            return;
        }

        buffer.clear();
        unread.take(size_bytes - pushed_bytes);
        permits.add_permits(count);

        if pushed > 0 {
            let pushed = ClientReport::Event(id, ClientEvent::Pushed { frames: pushed, size_bytes: pushed_bytes });
            if context.clients.send(pushed).await.is_err() {
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A large buffer is freed with the next response, a medium one once the client is idle.
    #[tokio::test(start_paused = true)]
    async fn idle_client_keeps_no_reply_buffer() {
        let (frames, mut queued) = mpsc::channel(1);
        let reply = Frame::new(FrameKind::Response, &(), bytes::Bytes::new());
        frames.try_send(reply.clone()).unwrap();
        let mut buffer = BytesMut::with_capacity(1 << 20);
        next_reply(&mut queued, &mut buffer).await.unwrap();
        assert_eq!(buffer.capacity(), 0);

        buffer.reserve(WRITE_BYTES);
        frames.try_send(reply).unwrap();
        next_reply(&mut queued, &mut buffer).await.unwrap();
        assert!(buffer.capacity() >= WRITE_BYTES, "the client is busy");
        let idle = tokio::time::timeout(2 * IDLE_AFTER, next_reply(&mut queued, &mut buffer)).await;
        assert!(idle.is_err());
        assert_eq!(buffer.capacity(), 0);
    }
}
