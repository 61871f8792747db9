//! The errors of typed commands.

use raft_replica::messages::answer::Failure;

/// Why a call has no reply.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CallError {
    /// The cluster has not answered.
    #[error(transparent)]
    Failed(#[from] Failure),
    /// The cluster does not remember whether it has applied the request, and does not apply it now.
    #[error("the request has expired, and may have been applied; read the state to find out")]
    Expired,
    /// The command is too new for some node, by [`App::level_of`](super::App::level_of) or because it sets a field that the node
    /// does not know. Nothing was done.
    #[error(
        "the command needs feature level {needed}, and the cluster is at {current}; upgrade and start all nodes, without `held_at`"
    )]
    BelowLevel {
        /// The command's level.
        needed: u32,
        /// The cluster's level.
        current: u32,
    },
    /// The command does not survive encoding and decoding. Nothing was done.
    #[error("the command cannot be encoded and decoded again: {0}")]
    InvalidCommand(String),
    /// The command was applied, and its reply does not survive encoding and decoding.
    #[error("the command was applied, but its reply cannot be returned: {0}")]
    InvalidReply(String),
}

impl CallError {
    /// Whether this call's command may have been applied, or may be yet. `false` is certain.
    #[must_use]
    pub const fn maybe_applied(&self) -> bool {
        match self {
            Self::Failed(failure) => failure.maybe_applied(),
            Self::Expired | Self::InvalidReply(_) => true,
            Self::BelowLevel { .. } | Self::InvalidCommand(_) => false,
        }
    }
}
