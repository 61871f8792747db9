//! Every request gets exactly one response, unless its server's process ends.

use std::collections::{BTreeMap, BTreeSet};

use kv_store::api::{Request, RequestBody, Response};
use raft_net::{Frame, FrameKind};
use raft_node::ConnectionId;

use super::{Step, Verdict};

/// Pending requests: how many copies of each have no response yet.
#[derive(Debug, Default)]
pub(crate) struct Answers {
    open: BTreeMap<(usize, ConnectionId, u64), u64>,
    /// Watches, which may be pending at the end.
    watches: BTreeSet<(usize, ConnectionId, u64)>,
}

impl Answers {
    /// A request arrives at a server.
    pub(crate) fn asked(&mut self, node: usize, _: u64, connection: ConnectionId, frame: &Frame) {
        if let Ok(request) = postcard::from_bytes::<Request>(&frame.header) {
            let index = (node, connection, request.id);
            *self.open.entry(index).or_default() += 1;
            if matches!(request.body, RequestBody::Watch { .. }) {
                self.watches.insert(index);
            }
        }
    }

    /// A server's process has ended, and its requests with it.
    pub(crate) fn end(&mut self, node: usize) {
        self.open.retain(|(at, ..), _| *at != node);
    }

    pub(crate) fn observe(&mut self, step: &Step<'_>) -> Verdict {
        let replies = step.work.replies.frames.iter().filter(|(_, frame)| frame.kind == FrameKind::Response);
        for (connection, frame) in replies {
            let response: Response = postcard::from_bytes(&frame.header)
                .map_err(|error| format!("n{} answers with what is no response: {error}", step.node + 1))?;
            let index = (step.node, *connection, response.id);
            match self.open.get_mut(&index) {
                Some(1) => drop(self.open.remove(&index)),
                Some(copies) => *copies -= 1,
                None => return Err(format!("n{} answers request {} again", step.node + 1, response.id)),
            }
        }
        Ok(())
    }

    /// At the end none may be pending.
    pub(crate) fn check_none_left(&self) -> Verdict {
        match self.open.keys().find(|index| !self.watches.contains(index)) {
            None => Ok(()),
            Some((node, _, id)) => Err(format!("n{} never answered request {id}", node + 1)),
        }
    }
}
