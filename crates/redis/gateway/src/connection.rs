//! One client's socket, from its first upstream to its last.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use raft_net::{Socket, Stream};
use redis_engine::{ClientId, Contact, InputBudget, Presence, Reason, Session, SessionId};
use tokio::io::{AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::attachment::{Attachment, Ending, LINGER, read_some};
use crate::clock::SystemClock;
use crate::closed::{Closed, NO_NEXT_LEADER};
use crate::node::{Caller, ClientGuard};
use crate::upstream::{Event, Mailbox, Opening, Outlet, Switch};

const NOT_EXECUTED: &[u8] = b"-LOADING raftd had no leader, and runs no late write for a connection that is closed\r\n";

/// What the connections of a gateway share.
pub(crate) struct Connections {
    /// The gateway's part of each [`SessionId`].
    pub(crate) gateway: u64,
    pub(crate) switch: Rc<Switch>,
    pub(crate) budget: Rc<InputBudget>,
    pub(crate) closed: Arc<Closed>,
    pub(crate) stopping: CancellationToken,
    /// How long a new connection waits for a leader.
    pub(crate) patience: Duration,
    pub(crate) clock: SystemClock,
    pub(crate) contact: RefCell<Contact>,
}

/// What stays of a connection from one upstream to the next.
struct Connection {
    socket: Socket,
    reader: ReadHalf<Stream>,
    writer: WriteHalf<Stream>,
    session: RefCell<Session>,
    presence: RefCell<Presence>,
}

impl Connection {
    /// Checks that what has waited for a leader may go to `outlet`.
    async fn check_resending(
        &mut self,
        outlet: &Outlet,
        now: Duration,
        absent_until: Option<Duration>,
    ) -> Result<(), Reason> {
        let presence = self.presence.get_mut();
        if self.socket.has_peer_closed() {
            presence.note_end();
        }
        let doubt = presence.doubt(now, absent_until);

        // What still lies in the socket has waited too.
        if doubt.is_some()
            && let Ok(Ok(input)) = timeout(Duration::ZERO, read_some(&mut self.reader, &outlet.upstream)).await
        {
            self.session.get_mut().note_input(&input);
        }
        self.session.get_mut().check_resending(doubt)
    }
}

impl Connections {
    /// Serves a client until its connection ends, or no upstream can go on with it.
    pub(crate) async fn serve(
        &self,
        stream: Stream,
        caller: Caller,
        guard: Rc<dyn ClientGuard>,
        mut outlet: Outlet,
        leaderless_since: Option<Duration>,
    ) {
        let id = self.switch.next_client();
        let mut connection = self.open(stream, id);
        let mut mailbox = Rc::new(Mailbox::of_client(&guard, &connection.socket));

        if let Some(since) = leaderless_since {
            connection.presence.get_mut().note_waiting(since);
            if let Err(reason) = connection.check_resending(&outlet, self.clock.monotonic(), None).await {
                self.closed.add_one(reason, caller.address);
                return finish(connection.reader.unsplit(connection.writer), NOT_EXECUTED).await;
            }
        }

        loop {
            // The executor counts the connections that it ends.
            outlet = match self.attach(id, &mut connection, (&caller, &*guard), &outlet, &mailbox).await {
                Ending::Closed => break,
                Ending::Broken(None) => return,
                Ending::Broken(Some(reason)) => return self.closed.add_one(reason, caller.address),
                Ending::Detached => match self.next_outlet(outlet, &mut connection).await {
                    Ok(next) => next,
                    Err(reason) => break self.closed.add_one(reason, caller.address),
                },
            };
            mailbox = Rc::new(mailbox.successor());
        }

        finish(connection.reader.unsplit(connection.writer), b"").await;
    }

    fn open(&self, stream: Stream, id: ClientId) -> Connection {
        let socket = stream.socket().clone();
        // The executor limits what a client has not read. A worker may be busy for minutes.
        let _ = socket.allow_slow_reader();
        let (reader, writer) = tokio::io::split(stream);

        let session = Session::new(SessionId { gateway: self.gateway, connection: id.0 }, Rc::clone(&self.budget));
        Connection { socket, reader, writer, session: RefCell::new(session), presence: RefCell::default() }
    }

    /// Serves the connection at one upstream.
    async fn attach(
        &self,
        id: ClientId,
        connection: &mut Connection,
        (caller, guard): (&Caller, &dyn ClientGuard),
        outlet: &Outlet,
        mailbox: &Rc<Mailbox>,
    ) -> Ending {
        let Connection { socket, reader, writer, session, presence } = connection;
        presence.get_mut().note_attachment(self.clock.monotonic());
        let (ticket, unanswered) = session.get_mut().attach(outlet.generation);
        let session = outlet.settled.is_some().then_some(&*session);

        let opening = Box::new(Opening {
            caller: caller.clone(),
            entrance: guard.entrance(),
            ticket: session.map(|_| ticket),
            mailbox: Rc::clone(mailbox),
        });
        let _ = outlet.upstream.send((id, Event::Opened(opening))).await;

        let attachment = Attachment { id, socket, outlet, mailbox, session, presence, clock: self.clock };
        let ending = attachment.serve(reader, writer, unanswered).await;
        let _ = outlet.upstream.send((id, Event::Closed)).await;
        ending
    }

    async fn next_outlet(&self, former: Outlet, connection: &mut Connection) -> Result<Outlet, Reason> {
        connection.session.get_mut().detach(former.settled())?;
        connection.presence.get_mut().note_waiting(self.clock.monotonic());

        // A link stays open for as long as anybody could send on it.
        let generation = former.generation;
        drop(former);

        // This wait begins with the failure, so it must leave time for a second election.
        let next = self.stopping.run_until_cancelled(self.switch.outlet(generation, 2 * self.patience)).await;
        let next = next.ok_or(Reason::STOPPING)?.ok_or(NO_NEXT_LEADER)?;

        let now = self.clock.monotonic();
        let woke_at = connection.socket.time_since_pause().and_then(|awake| now.checked_sub(awake));
        let absent_until = self.contact.borrow().absent_until(woke_at);
        connection.check_resending(&next, now, absent_until).await?;
        Ok(next)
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
