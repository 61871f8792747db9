//! A connection at one upstream. It knows nothing of the protocol: it moves bytes, and reports how many it has written.

use std::cell::RefCell;
use std::io;
use std::pin::Pin;
use std::task::{Poll, ready};
use std::time::Duration;

use bytes::BytesMut;
use raft_net::Socket;
use redis_engine::{ClientId, Dispatch, Notice, Presence, Reason, Session};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio::time::sleep;

use crate::acknowledgements::Acknowledgements;
use crate::clock::SystemClock;
use crate::upstream::{Event, Mailbox, Outlet, Upstream};

const CONGESTED_READ_BYTES: usize = 4 << 10;
const MAX_READ_BYTES: usize = 64 << 10;
/// How long a connection that is closed still waits for its client to read.
pub(crate) const LINGER: Duration = Duration::from_secs(1);

thread_local! {
    /// All connections read into this, so that an idle one has no buffer, and input takes no more memory than its length.
    static SCRATCH: RefCell<Vec<u8>> = RefCell::new(vec![0; MAX_READ_BYTES]);
}

/// Why an attachment has ended.
pub(crate) enum Ending {
    /// The executor has closed the connection, and all its bytes are written.
    Closed,
    /// The upstream has ended or let the session go, and all its bytes are written.
    Detached,
    /// The connection must end at once. There is a reason unless the client or the executor has decided that.
    Broken(Option<Reason>),
}

pub(crate) struct Attachment<'a> {
    pub(crate) id: ClientId,
    pub(crate) socket: &'a Socket,
    pub(crate) outlet: &'a Outlet,
    pub(crate) mailbox: &'a Mailbox,
    pub(crate) session: Option<&'a RefCell<Session>>,
    pub(crate) presence: &'a RefCell<Presence>,
    pub(crate) clock: SystemClock,
}

impl Attachment<'_> {
    /// Passes on the `unanswered` input of earlier attachments, and then serves the socket.
    pub(crate) async fn serve(
        &self,
        reader: &mut (impl AsyncRead + Unpin),
        writer: &mut (impl AsyncWrite + Unpin),
        unanswered: BytesMut,
    ) -> Ending {
        let acknowledgements = Acknowledgements::new(self.socket, self.id, &self.outlet.upstream);

        tokio::select! {
            biased;
            () = self.mailbox.killed.notified() => Ending::Broken(None),
            written = self.write(writer, &acknowledgements) => written.unwrap_or_else(broken_by),
            ending = self.read(reader, unanswered, &acknowledgements) => ending,
            never = acknowledgements.keep_reporting() => match never {},
            () = self.outstay() => Ending::Broken(Some(Reason::RELAY_LOST)),
        }
    }

    /// Returns when a connection that cannot move has had its time to read the last replies.
    async fn outstay(&self) {
        self.outlet.upstream.closed().await;
        sleep(LINGER).await;

        if self.outlet.settled().is_some() {
            // Its client may read only after it has written everything. The session limits what it keeps of that.
            self.mailbox.window.remove_limit();
            std::future::pending::<()>().await;
        }
    }

    async fn report(&self, event: Event) {
        // The writing half notices the end of the upstream.
        let _ = self.outlet.upstream.send((self.id, event)).await;
    }

    /// Returns only if the connection fails.
    async fn read(
        &self,
        reader: &mut (impl AsyncRead + Unpin),
        unanswered: BytesMut,
        acknowledgements: &Acknowledgements<'_>,
    ) -> Ending {
        let window = &self.mailbox.window;
        for input in unanswered.chunks(MAX_READ_BYTES) {
            window.room().await;
            window.spend(input.len());
            self.report(Event::Input(input.into())).await;
        }
        drop(unanswered);

        loop {
            let input = match read_some(reader, &self.outlet.upstream).await {
                Ok(input) if !input.is_empty() => input,
                ended => return self.end_input(ended.err(), acknowledgements).await,
            };

            // At once, since this future may be dropped at its next wait.
            if let Err(reason) = self.keep(&input) {
                return Ending::Broken(Some(reason));
            }

            // Not before the read: a full window must neither hide the end of the input, nor make an early end look like a timeout.
            window.room().await;
            window.spend(input.len());

            // Input shows that the client has gone on, so the executor must know before which replies it had.
            acknowledgements.report().await;
            self.report(Event::Input(input)).await;
        }
    }

    /// Fails if the input can reach neither this upstream nor the next.
    fn keep(&self, input: &[u8]) -> Result<(), Reason> {
        self.presence.borrow_mut().note_input(self.clock.monotonic());

        let Some(mut session) = self.session.map(RefCell::borrow_mut) else { return Ok(()) };
        session.note_input(input);
        if self.mailbox.window.is_unlimited() { session.check_input() } else { Ok(()) }
    }

    /// A close becomes a reset if a reply is unread, and some libraries always reset. What the client has sent runs all the same.
    async fn end_input(&self, error: Option<io::Error>, acknowledgements: &Acknowledgements<'_>) -> Ending {
        self.presence.borrow_mut().note_end();

        let is_reset_deliberate = self.presence.borrow().is_reset_deliberate(self.clock.monotonic());
        acknowledgements.handle_end(error.as_ref(), is_reset_deliberate).await;
        self.report(Event::InputEnded).await;

        let Some(error) = error.filter(|error| !is_reset(error)) else { return std::future::pending().await };
        broken_by(error)
    }

    /// Returns when all is written that the client will get from this upstream.
    async fn write(
        &self,
        writer: &mut (impl AsyncWrite + Unpin),
        acknowledgements: &Acknowledgements<'_>,
    ) -> io::Result<Ending> {
        let socket = self.socket;
        let mut bytes = 0;
        let mut has_reader = true;

        loop {
            let dispatches = self.mailbox.take(&self.outlet.upstream).await;
            if dispatches.is_empty() {
                return Ok(Ending::Detached);
            }

            for Dispatch { delivery, notice } in dispatches {
                let is_dismissed = self.inform_session(notice);

                // A write to a client that has left succeeds once, so without acknowledgements that must be asked before.
                let may_arrive =
                    delivery.wants_report && (socket.acknowledged_bytes().is_some() || !socket.has_peer_closed());
                // After a reset the replies are discarded, so that the rest of the input can run.
                has_reader = has_reader && write_unless_reset(writer, &delivery.bytes).await?;
                bytes += delivery.bytes.len() as u64;

                if may_arrive && has_reader {
                    acknowledgements.expect(bytes);
                }
                if delivery.wants_report {
                    self.report(Event::Written { bytes, has_arrived: false }).await;
                }

                if delivery.close.is_some() {
                    // The end of the connection returns the jobs that have not arrived.
                    acknowledgements.report_all().await;
                    return Ok(Ending::Closed);
                }
                if is_dismissed {
                    return Ok(Ending::Detached);
                }
            }
        }
    }

    /// Returns whether the executor has let the session go.
    fn inform_session(&self, notice: Option<Notice>) -> bool {
        let Some((session, notice)) = self.session.zip(notice) else { return false };

        let mut session = session.borrow_mut();
        session.handle(notice);
        session.is_dismissed()
    }
}

/// Returns `false` if the client has reset the connection.
async fn write_unless_reset(writer: &mut (impl AsyncWrite + Unpin), bytes: &[u8]) -> io::Result<bool> {
    let writing = async {
        writer.write_all(bytes).await?;
        writer.flush().await
    };

    match writing.await {
        Ok(()) => Ok(true),
        Err(error) if is_reset(&error) => Ok(false),
        Err(error) => Err(error),
    }
}

/// Only the first call after a reset reports it as such. Later writes find a broken pipe.
fn is_reset(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::ConnectionReset | io::ErrorKind::BrokenPipe)
}

/// The system ends a connection whose client has taken nothing for a minute. Any other error comes from the client.
fn broken_by(error: io::Error) -> Ending {
    Ending::Broken((error.kind() == io::ErrorKind::TimedOut).then_some(Reason::STALLED))
}

pub(crate) fn read_some(
    reader: &mut (impl AsyncRead + Unpin),
    upstream: &Upstream,
) -> impl Future<Output = io::Result<BytesMut>> {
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

#[cfg(test)]
mod tests {
    use redis_engine::WINDOW_BYTES;
    use tokio::time::{Instant, timeout};

    use super::*;
    use crate::upstream::Switch;

    /// Returns how much of this input is passed on without any credit, and whether its end is.
    async fn passed_on(input: &[u8]) -> (usize, bool) {
        let switch = Switch::default();
        let mut events = switch.open(None);
        let outlet = switch.outlet(0, Duration::ZERO).await.unwrap();
        let attachment = Attachment {
            id: ClientId(1),
            socket: &Socket::default(),
            outlet: &outlet,
            mailbox: &Mailbox::default(),
            session: None,
            presence: &RefCell::default(),
            clock: SystemClock { start: Instant::now() },
        };
        let _ = timeout(LINGER, attachment.serve(&mut &*input, &mut tokio::io::sink(), BytesMut::new())).await;

        let events = Vec::from_iter(std::iter::from_fn(|| events.try_recv().ok()));
        let input_bytes = events.iter().map(|(_, event)| if let Event::Input(input) = event { input.len() } else { 0 });
        (input_bytes.sum(), matches!(events.last(), Some((_, Event::InputEnded))))
    }

    #[tokio::test(start_paused = true)]
    async fn a_full_window_holds_back_further_input_but_not_its_end() {
        assert_eq!(passed_on(&vec![0; WINDOW_BYTES]).await, (WINDOW_BYTES, true));
        assert_eq!(passed_on(&vec![0; WINDOW_BYTES + 1]).await, (WINDOW_BYTES, false));
    }
}
