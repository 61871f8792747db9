//! The reply to an entry, as sessions keep it and as the leader sends it to the node that forwarded the entry.

use bytes::Bytes;

use crate::encoding::Unreadable;
use crate::model::{OpResult, Outline, Refusal, Revision};
use crate::plain::{Effect, OperationResult, Outcome};

/// The reply to a command, the same for every retry.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Reply {
    /// What the command did, or why it was refused.
    pub outcome: Result<Outcome, Refusal>,
    /// The results of an operation ([`crate::ops::OpResult::from_payload`]); empty for other commands.
    pub results: Bytes,
}

impl From<Result<Outcome, Refusal>> for Reply {
    fn from(outcome: Result<Outcome, Refusal>) -> Self {
        Self { outcome, results: Bytes::new() }
    }
}

impl Reply {
    /// The reply to a write, after which the store is at `revision`.
    pub(crate) fn of(done: Result<(Effect, Bytes), Refusal>, revision: Revision) -> Self {
        match done {
            Ok((effect, results)) => Self { outcome: Ok(Outcome { revision, effect }), results },
            Err(refusal) => Err(refusal).into(),
        }
    }

    /// The reply to an entry that is not a client's write.
    pub(crate) fn done(revision: Revision) -> Self {
        Ok(Outcome { revision, effect: Effect::Kept }).into()
    }

    /// How many keys the write has deleted. Unlike those that it sets, the request does not name them.
    pub fn deleted_keys(&self) -> u64 {
        let sum = |results: &[OpResult]| -> u64 {
            results.iter().map(|result| if let OpResult::Deleted { keys, .. } = result { *keys } else { 0 }).sum()
        };
        match self.outcome.as_ref().map(|outcome| &outcome.effect) {
            Ok(Effect::Deleted { keys, .. } | Effect::Revoked { keys, .. }) => *keys,
            Ok(Effect::Transacted { results, .. }) => match Outline::from_payload(&self.results) {
                Some(outline) => sum(outline.facts()),
                None => {
                    let of_plain = || results.iter().filter_map(OperationResult::to_model).collect();
                    sum(&OpResult::from_payload(&self.results).unwrap_or_else(of_plain))
                }
            },
            Ok(_) | Err(_) => 0,
        }
    }

    /// Its encoded size, which is the same on every replica, unlike its size in memory.
    pub fn size_bytes(&self) -> usize {
        let outcome = postcard::serialized_size(&self.outcome);
        outcome.expect("counting cannot fail") + self.results.len()
    }

    /// Adds its bytes: the outcome in postcard, then the results.
    pub fn encode(&self, out: &mut Vec<u8>) {
        postcard::to_extend(&self.outcome, out).expect("only memory is written to");
        out.extend_from_slice(&self.results);
    }

    /// Reads its bytes. The results share their memory.
    ///
    /// # Errors
    /// If they are truncated, or of a later version.
    pub fn decode(bytes: &Bytes) -> Result<Self, Unreadable> {
        let (outcome, results) = postcard::take_from_bytes(bytes)?;
        Ok(Self { outcome, results: bytes.slice_ref(results) })
    }
}
