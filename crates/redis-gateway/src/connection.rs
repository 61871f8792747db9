//! One client's socket, from its first upstream to its last.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use raft_net::Stream;
use redis_engine::{InputBudget, Reason, Session, SessionId};
use tokio::io::AsyncWriteExt;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::attachment::{Attachment, Ending, LINGER};
use crate::closed::{Closed, NO_NEXT_LEADER};
use crate::node::{Caller, ClientGuard};
use crate::upstream::{Event, Mailbox, Opening, Outlet, Switch};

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
}

impl Connections {
    /// Serves a client until its connection ends, or no upstream can go on with it.
    pub(crate) async fn serve(&self, stream: Stream, caller: Caller, guard: Rc<dyn ClientGuard>, mut outlet: Outlet) {
        let socket = stream.socket().clone();
        // The executor limits what a client has not read. A worker may be busy for minutes.
        let _ = socket.allow_slow_reader();
        let (mut reader, mut writer) = tokio::io::split(stream);

        let id = self.switch.next_client();
        let session_id = SessionId { gateway: self.gateway, connection: id.0 };
        let session = RefCell::new(Session::new(session_id, Rc::clone(&self.budget)));
        let mut mailbox = Rc::new(Mailbox::of_client(&guard));

        loop {
            let kept = outlet.settled.is_some().then_some(&session);
            let (ticket, unanswered) = session.borrow().attach(outlet.generation);
            let opening = Box::new(Opening {
                caller: caller.clone(),
                entrance: guard.entrance(),
                ticket: kept.map(|_| ticket),
                mailbox: Rc::clone(&mailbox),
            });
            let _ = outlet.upstream.send((id, Event::Opened(opening))).await;

            let attachment = Attachment { id, socket: &socket, outlet: &outlet, mailbox: &mailbox, session: kept };
            let ending = attachment.serve(&mut reader, &mut writer, unanswered).await;
            let _ = outlet.upstream.send((id, Event::Closed)).await;

            // The executor counts the connections that it ends.
            outlet = match ending {
                Ending::Closed => break,
                Ending::Broken(None) => return,
                Ending::Broken(Some(reason)) => return self.closed.add_one(reason, caller.address),
                Ending::Detached => match self.next_outlet(outlet, &session).await {
                    Ok(next) => next,
                    Err(reason) => break self.closed.add_one(reason, caller.address),
                },
            };
            mailbox = Rc::new(mailbox.successor());
        }

        finish(reader.unsplit(writer), b"").await;
    }

    async fn next_outlet(&self, former: Outlet, session: &RefCell<Session>) -> Result<Outlet, Reason> {
        session.borrow_mut().detach(former.settled())?;

        // A link stays open for as long as anybody could send on it.
        let generation = former.generation;
        drop(former);

        // This wait begins with the failure, so it must leave time for a second election.
        let next = self.stopping.run_until_cancelled(self.switch.outlet(generation, 2 * self.patience)).await;
        next.ok_or(Reason::STOPPING)?.ok_or(NO_NEXT_LEADER)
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
