//! The reply to an entry, as sessions keep it and as the leader sends it to the node that forwarded the entry.

use bytes::Bytes;

use crate::execute::Written;
use crate::model::{Refusal, Revision};
use crate::v1::{Effect, Outcome};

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
    /// The reply to a write of the model. Released programs match [`Effect`] exhaustively, so it has no variants for these:
    /// an operation counts as a transaction whose results are apart, and a compaction as a deletion of revisions.
    pub(crate) fn of_model(written: Result<Written, Refusal>, revision: Revision) -> Self {
        let (effect, results) = match written {
            Ok(Written::Ran { succeeded, results }) => (Effect::Transacted { succeeded, results: Vec::new() }, results),
            Ok(Written::Granted { id, ttl_ms }) => (Effect::Leased { id, ttl_ms }, Bytes::new()),
            Ok(Written::Compacted { revisions, more }) => (Effect::Deleted { keys: revisions, more }, Bytes::new()),
            Err(refusal) => return Err(refusal).into(),
        };
        Self { outcome: Ok(Outcome { revision, effect }), results }
    }

    /// The reply to an entry that is not a client's write.
    pub(crate) fn done(revision: Revision) -> Self {
        Ok(Outcome { revision, effect: Effect::Kept }).into()
    }

    /// Its encoded size, which is the same on every replica, unlike its size in memory.
    pub fn size_bytes(&self) -> usize {
        let outcome = postcard::serialize_with_flavor(&self.outcome, postcard::ser_flavors::Size::default());
        outcome.expect("counting cannot fail") + self.results.len()
    }

    /// Adds its bytes: the outcome in postcard, then the results.
    pub fn encode(&self, out: &mut Vec<u8>) {
        *out = postcard::to_extend(&self.outcome, std::mem::take(out)).expect("only memory is written to");
        out.extend_from_slice(&self.results);
    }

    /// Reads its bytes.
    ///
    /// # Errors
    /// If they are truncated, or of a later version.
    pub fn decode(bytes: &[u8]) -> Result<Self, postcard::Error> {
        let (outcome, results) = postcard::take_from_bytes(bytes)?;
        Ok(Self { outcome, results: Bytes::copy_from_slice(results) })
    }
}
