//! Whether this process has caught up with its cluster since its start.
//!
//! A node starts from its snapshot, and applies the log only as far as a leader confirms it. So its state may be older than
//! what it has served before. The proof that it no longer is, is a read index that this process has requested and applied (§6.4).

use std::time::Duration;

use raft_core::Instant;
use raft_node::Answer;

use crate::context::Node;
use crate::request::{Continuation, PendingRequest, Waiting};

/// After this time, the node asks for a later index.
const TIMEOUT: Duration = Duration::from_secs(5);
const RETRY_PAUSE: Duration = Duration::from_millis(20);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CatchUp {
    Due(Instant),
    Requested,
    Done,
}

impl CatchUp {
    /// Returns whether it has made a request to the node.
    pub(crate) fn advance(&mut self, now: Instant, node: &mut Node<'_>) -> bool {
        let is_due = matches!(*self, Self::Due(at) if now >= at) && node.has_leader();
        if is_due {
            *self = Self::Requested;
            node.read(Waiting::client(PendingRequest::of_service(now, Continuation::CatchUp)), now.after(TIMEOUT));
        }
        is_due
    }

    pub(crate) fn handle_answer(&mut self, now: Instant, answer: &Answer) {
        *self = if *answer == Answer::ReadReady { Self::Done } else { Self::Due(now.after(RETRY_PAUSE)) };
    }

    /// Until it has caught up: how many entries of its log the state lacks.
    pub(crate) fn later_entries(self, node: &Node<'_>) -> Option<u64> {
        let last = node.log().map_or(0, |log| log.last_index().0);
        (self != Self::Done).then(|| last.saturating_sub(node.applied_index().0))
    }
}
