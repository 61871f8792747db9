//! Why an import ends early, and how to go on.

use etcd_api::{Code, Status};

use super::tally::{Phase, Tally};
use crate::commands::movers::preflight::Obstacle;
use crate::error::{CommandError, FailureKind};

#[derive(Debug, thiserror::Error)]
pub(super) enum ImportError {
    #[error("{0}")]
    Usage(String),
    #[error("the cluster has keys where etcd's would go; pass --replace to delete them first, or --merge to keep them")]
    NotEmpty,
    #[error("{0}")]
    Obstacle(#[from] Obstacle),
    #[error("etcd: {0}")]
    Etcd(Status),
    #[error(
        "etcd has compacted a revision that the import needs; pause or slow its compaction, and repeat with --replace"
    )]
    Compacted,
    #[error("the copy differs from etcd: {0}; make sure that nothing else writes here, and repeat with --replace")]
    Differs(String),
    #[error("cannot import the key {key}: {reason}")]
    TooLarge { key: String, reason: String },
    #[error("{0}")]
    Cluster(#[from] kv_client::Error),
    #[error("interrupted")]
    Interrupted,
}

impl ImportError {
    pub(super) fn into_command_error(self, tally: &Tally) -> CommandError {
        let of_kind = |kind| CommandError::new(kind, "");
        let mut failed = match &self {
            Self::Usage(_) => of_kind(FailureKind::Usage),
            Self::NotEmpty | Self::Differs(_) => of_kind(FailureKind::Conflict),
            Self::Obstacle(obstacle) => obstacle.clone().into(),
            Self::Etcd(status) if is_denial(status) => CommandError { is_denied: true, ..of_kind(FailureKind::Usage) },
            Self::Etcd(Status { code: Code::Unavailable, .. }) => of_kind(FailureKind::Unavailable),
            Self::Etcd(_) => of_kind(FailureKind::Server),
            Self::Compacted => of_kind(FailureKind::Compacted),
            Self::TooLarge { .. } => of_kind(FailureKind::TooLarge),
            Self::Cluster(error) => error.clone().into(),
            Self::Interrupted => of_kind(FailureKind::Timeout),
        };
        let next = tally.imported.etcd_revision + 1;
        let advice = match (&self, tally.phase) {
            (Self::Compacted | Self::Differs(_), _) => String::new(),
            (Self::TooLarge { .. }, Phase::Checking) => "; shrink or delete it in etcd".to_owned(),
            // Resuming would meet the same key again.
            (Self::TooLarge { .. }, _) => "; shrink or delete it in etcd, and repeat with --replace".to_owned(),
            (_, Phase::Following | Phase::CatchingUp | Phase::Comparing) => {
                failed.resume = Some(next.cast_unsigned());
                format!("; resume with --from {next}")
            }
            _ if tally.has_written => "; the copy is incomplete, repeat it with --replace".to_owned(),
            (_, Phase::Connecting | Phase::Checking | Phase::Copying) => String::new(),
        };
        failed.message = format!("{self}{advice}");
        failed.maybe_applied = tally.has_written;
        failed
    }
}

/// etcd reports a wrong password and a missing user as invalid arguments.
fn is_denial(status: &Status) -> bool {
    matches!(status.code, Code::PermissionDenied | Code::Unauthenticated)
        || ["authentication failed", "user name is empty"].iter().any(|text| status.message.contains(text))
}
