//! Every request gets exactly one response, unless its server's process ends.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kv_store::api::{Request, RequestBody, Response};
use raft_core::Instant;
use raft_net::Frame;
use raft_node::ConnectionId;

use super::Verdict;

pub(crate) const PROPERTY: &str = "Every request gets one response";

/// A server, one of its connections, and the ID of a request.
type RequestKey = (usize, ConnectionId, u64);

#[derive(Debug, Default)]
pub(crate) struct Answers {
    open: BTreeMap<RequestKey, Open>,
    /// Watches, which may be pending at the end.
    watches: BTreeSet<RequestKey>,
}

/// A pending request.
#[derive(Debug)]
struct Open {
    /// How many copies of it have no response yet.
    copies: u64,
    /// When the first one arrived, by its server's clock.
    arrived: Instant,
    timeout: Duration,
}

/// A response, and how long its request has waited at the server.
pub(crate) struct Answered {
    pub(crate) response: Response,
    pub(crate) waited: Duration,
    pub(crate) timeout: Duration,
}

impl Answers {
    /// A request arrives at a server.
    pub(crate) fn asked(&mut self, node: usize, arrived: Instant, connection: ConnectionId, frame: &Frame) {
        if let Ok(request) = postcard::from_bytes::<Request>(&frame.header) {
            let index = (node, connection, request.id);
            let timeout = Duration::from_millis(request.timeout_ms.into());

            self.open.entry(index).or_insert(Open { copies: 0, arrived, timeout }).copies += 1;
            if matches!(request.body, RequestBody::Watch { .. }) {
                self.watches.insert(index);
            }
        }
    }

    /// A server's process has ended, and its requests with it.
    pub(crate) fn end(&mut self, node: usize) {
        self.open.retain(|(at, ..), _| *at != node);
    }

    /// A server sends a response, at `now` by its clock.
    pub(crate) fn answered(
        &mut self,
        node: usize,
        now: Instant,
        connection: ConnectionId,
        frame: &Frame,
    ) -> Result<Answered, String> {
        let response: Response = postcard::from_bytes(&frame.header)
            .map_err(|error| format!("n{} answers with what is no response: {error}", node + 1))?;

        let index = (node, connection, response.id);
        let Some(open) = self.open.get_mut(&index) else {
            return Err(format!("n{} answers request {} again", node + 1, response.id));
        };
        let Open { arrived, timeout, .. } = *open;
        let answered = Answered { response, waited: now.since(arrived), timeout };

        open.copies -= 1;
        if open.copies == 0 {
            self.open.remove(&index);
        }
        Ok(answered)
    }

    /// At the end none may be pending.
    pub(crate) fn check_none_left(&self) -> Verdict {
        match self.open.keys().find(|index| !self.watches.contains(index)) {
            None => Ok(()),
            Some((node, _, id)) => Err(format!("n{} never answered request {id}", node + 1)),
        }
    }
}
