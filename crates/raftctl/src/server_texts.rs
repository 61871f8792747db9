//! The only place that depends on the wording of a raftd server's messages.
//!
//! The protocol has no code for these meanings. Servers of every release must be understood, so the words here can only grow.

use kv_store::MAX_TRANSACTION_OPERATIONS;

/// What a node's trouble or an error can say.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Meaning {
    /// The node has no leader, and does not know why.
    NoLeader,
    /// Its disk has forgotten votes or entries.
    RolledBack,
    /// The cure may be a recovery, or a backup.
    AdvisesRecovery,
    /// The request needs a higher feature level.
    LevelTooLow,
    /// A transaction is too long for the plain form. A limit that the operator has lowered does not count.
    TooLongForPlainForm,
}

pub(crate) fn says(text: &str, meaning: Meaning) -> bool {
    match meaning {
        Meaning::NoLeader => text.starts_with("no leader is known"),
        Meaning::RolledBack => text.starts_with("the data directory was rolled back"),
        Meaning::AdvisesRecovery => text.contains("recover`") || text.contains("restore a backup"),
        Meaning::LevelTooLow => text.contains("need feature level"),
        Meaning::TooLongForPlainForm => {
            text.contains(&format!("in one list, the limit is {MAX_TRANSACTION_OPERATIONS}"))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A timeout quotes the node's troubles. Taking it for a refusal would hide that the write may have been applied.
    #[test]
    fn advice_that_mentions_a_level_is_no_refusal() {
        let refusal = "large values need feature level 1, which waits for n3; see `raftctl status`";
        let advice = "check that their program has not changed without a new feature level";

        assert!(says(refusal, Meaning::LevelTooLow));
        assert!(!says(advice, Meaning::LevelTooLow));
    }
}
