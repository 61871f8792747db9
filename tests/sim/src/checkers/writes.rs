//! What several checkers say about a client's write.

use kv_store::{ClientId, Refusal};

/// A write, named by its session and sequence.
pub(crate) type WriteId = (ClientId, u64);

/// Whether the store refuses what the command asks for, and remembers that.
pub(crate) const fn is_about_the_command(refusal: &Refusal) -> bool {
    matches!(
        refusal,
        Refusal::WrongType(_)
            | Refusal::TooLarge { .. }
            | Refusal::EmptyKey
            | Refusal::NoSpace { .. }
            | Refusal::NoSuchLease { .. }
            | Refusal::Compacted { .. }
    )
}
