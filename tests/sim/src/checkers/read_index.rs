//! Read indexes (§6.4): the one that a follower gets includes all that was committed when it asked.
//!
//! A stale read needs a client at the right server and key; a stale read index is visible at once.

use std::collections::BTreeMap;

use raft_core::{Body, Incarnation, LogIndex, Message, ReadId};
use raft_replica::messages::peer::PeerMessage;

use super::ledger::Ledger;
use super::{Step, Verdict};

pub(crate) const PROPERTY: &str = "A read index includes what was committed before the read";

/// What was committed when each read index was first requested, by machine, process and read.
#[derive(Debug, Default)]
pub(crate) struct ReadIndexes(BTreeMap<(usize, u64, ReadId), LogIndex>);

impl ReadIndexes {
    pub(crate) fn observe(&mut self, step: &Step<'_>, ledger: &Ledger) {
        for (_, message) in &step.work.messages {
            if let PeerMessage::Raft(Message { body: Body::ReadIndex { id, .. }, .. }) = message {
                self.0.entry((step.node, step.number, *id)).or_insert(LogIndex(ledger.length() as u64));
            }
        }
    }

    /// A message has arrived at the process with this number and incarnation.
    pub(crate) fn check_received(
        &mut self,
        node: usize,
        (number, own): (u64, Incarnation),
        message: &PeerMessage,
    ) -> Verdict {
        let PeerMessage::Raft(Message { body: Body::ReadIndexReply { id, incarnation, index }, .. }) = *message else {
            return Ok(());
        };
        if incarnation != own {
            return Ok(());
        }
        match self.0.remove(&(node, number, id)) {
            Some(committed) if index < committed => Err(format!(
                "n{} gets the read index {index}, though {committed} was committed when it asked",
                node + 1
            )),
            _ => Ok(()),
        }
    }
}
