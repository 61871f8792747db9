//! One vote per term (§3.4), counted where it matters: among the votes that a server has *sent*, in all its starts.

use std::collections::BTreeMap;

use raft_core::{Body, NodeId, Term};
use raft_replica::messages::peer::PeerMessage;

use super::{Step, Verdict};

/// The vote of each server in each term, by the messages it has sent.
#[derive(Debug)]
pub(crate) struct OneVote {
    votes: Vec<BTreeMap<Term, NodeId>>,
}

impl OneVote {
    pub(crate) fn new(nodes: usize) -> Self {
        Self { votes: vec![BTreeMap::new(); nodes] }
    }

    /// The server has another disk, and so is another voter.
    pub(crate) fn forget(&mut self, node: usize) {
        if let Some(votes) = self.votes.get_mut(node) {
            votes.clear();
        }
    }

    pub(crate) fn observe(&mut self, step: &Step<'_>) -> Verdict {
        let (Some(raft), Some(votes)) = (step.raft(), self.votes.get_mut(step.node)) else { return Ok(()) };
        for (to, message) in &step.work.messages {
            let PeerMessage::Raft(message) = message else { continue };
            let chosen = match message.body {
                Body::RequestVoteReply { verdict } if verdict.is_vote() => *to,
                // A candidate votes for itself.
                Body::RequestVote { .. } => raft.id(),
                _ => continue,
            };
            let before = *votes.entry(message.term).or_insert(chosen);
            if before != chosen {
                return Err(format!("n{} votes for {chosen} in term {} after {before}", step.node + 1, message.term));
            }
        }
        Ok(())
    }
}
