//! A member's report that its state is missing or behind.
//!
//! [`PeerMessage`] is released, and can get no further variant. So a report travels as the state hash of an index that
//! no log reaches, which earlier releases ignore.

use std::time::Duration;

use raft_core::LogIndex;

use super::peer::PeerMessage;

/// The index of a [`PeerMessage::StateHash`] that is a report.
pub(crate) const REPORT_INDEX: LogIndex = LogIndex(u64::MAX);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StateReport {
    /// A committed entry has waited so long to be applied.
    Behind(Duration),
    /// The state is quarantined, or being restored.
    Unusable,
}

impl StateReport {
    pub(crate) const fn to_message(self) -> PeerMessage {
        let hash = match self {
            Self::Behind(lag) => lag.as_millis(),
            Self::Unusable => u128::MAX,
        };
        PeerMessage::StateHash { index: REPORT_INDEX, hash }
    }

    pub(crate) fn from_hash(hash: u128) -> Self {
        u64::try_from(hash).map_or(Self::Unusable, |lag_ms| Self::Behind(Duration::from_millis(lag_ms)))
    }
}
