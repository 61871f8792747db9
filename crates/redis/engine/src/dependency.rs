//! What a reply depends on, and so must wait for (ADR 0056).
//!
//! The executor runs ahead of the log, so a reply can be false in two ways: it may show a write that is never committed, or another
//! epoch may have begun without the executor knowing. A commit rules out the first. A *proof* rules out the second: a read of the
//! state, or the commit of a batch, that begins after the request has run and finds the epoch unchanged.

/// What a request has relied on. Each variant includes those before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Dependency {
    /// Only its own connection.
    #[default]
    Connection,
    /// That the epoch is the present one, and keys that have not changed after the batch with this part.
    Keys { part: u64 },
    /// All that has run.
    Everything,
}

/// How far commits and proofs have come, or must come before a reply leaves.
///
/// The marks of one connection's replies never fall in the derived order, and none is reached before an earlier one. So replies that
/// are released in that order stay in theirs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Watermark {
    /// The whole batch with this part is committed.
    pub(crate) part: u64,
    /// The proof with this number, or a later one, has succeeded.
    pub(crate) proof: u64,
}

impl Watermark {
    /// The lowest mark that includes both.
    pub(crate) fn join(self, other: Self) -> Self {
        Self { part: self.part.max(other.part), proof: self.proof.max(other.proof) }
    }
}

/// Where the executor stands at the end of a round.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Horizon {
    pub(crate) reached: Watermark,
    pub(crate) sealed_part: u64,
    pub(crate) has_open_changes: bool,
    /// The first proof that begins after the round.
    pub(crate) next_proof: u64,
    pub(crate) has_recent_proof: bool,
}

impl Horizon {
    /// The mark for replies of this round, which follow others with the mark `earlier` on their connection.
    pub(crate) fn mark_for(&self, dependency: Dependency, earlier: Watermark) -> Watermark {
        let last_part = self.sealed_part + u64::from(self.has_open_changes);
        let own = match dependency {
            Dependency::Connection if self.has_recent_proof => Watermark::default(),
            // `PING` is a health check, which a node without a majority must not pass.
            Dependency::Connection => Watermark { part: 0, proof: self.next_proof },
            // A change that was undone may have named a part that never comes.
            Dependency::Keys { part } => Watermark { part: part.min(last_part), proof: self.next_proof },
            Dependency::Everything => Watermark { part: last_part, proof: self.next_proof },
        };
        // With what is reached anyway, replies that wait for the same event have the same mark.
        let mark = own.join(earlier).join(self.reached);

        // The open batch is proposed after this round, so its commit is also a proof.
        let waits_for_open_batch = mark.part > self.sealed_part;
        if waits_for_open_batch { Watermark { proof: 0, ..mark } } else { mark }
    }
}
