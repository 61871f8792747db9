//! Why an import from Redis ends early, and how to go on.

use std::fmt;

use crate::error::{CommandError, FailureKind};
use crate::words::printable;

/// How many keys a message names.
const MAX_NAMED: usize = 5;

/// One of the two servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Side {
    Source,
    Cluster,
}

impl fmt::Display for Side {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Source => "the source",
            Self::Cluster => "the cluster",
        })
    }
}

/// Keys with what is wrong with them: the first few, and their number.
#[derive(Debug, Default)]
pub(super) struct Findings {
    named: Vec<String>,
    count: usize,
}

impl Findings {
    pub(super) fn add(&mut self, database: u32, key: &[u8], finding: &str) {
        self.count += 1;
        if self.named.len() < MAX_NAMED {
            self.named.push(format!("{} in database {database} {finding}", printable(key)));
        }
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.count == 0
    }
}

impl fmt::Display for Findings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.named.join(", "))?;
        match self.count - self.named.len() {
            0 => Ok(()),
            more => write!(f, ", and {more} more"),
        }
    }
}

#[derive(Debug, thiserror::Error)]
pub(super) enum ImportError {
    #[error("{0}")]
    Usage(String),
    #[error("the cluster has Redis keys; pass --replace to delete them first")]
    NotEmpty,
    #[error("the cluster cannot hold some keys: {0}; shrink or delete them in the source")]
    Unfit(Findings),
    #[error("the copy differs from the source: {0}; stop all writers on both sides, and repeat with --replace")]
    Differs(Findings),
    #[error("the source was written to during the import; stop its writers, and repeat with --replace")]
    Written,
    /// The connection is of no further use, and the outcome of its last commands is unknown.
    #[error("no connection to {0}: {1}")]
    Lost(Side, String),
    #[error("{0} denies access: {1}")]
    Denied(Side, String),
    #[error("{side} refuses {request}: {reason}")]
    Refused { side: Side, request: String, reason: String },
    #[error("{0} has sent a reply that Redis would not send")]
    Unexpected(Side),
    #[error("{0}")]
    Cluster(#[from] kv_client::Error),
    #[error("interrupted")]
    Interrupted,
}

impl ImportError {
    pub(super) fn into_command_error(self, has_written: bool) -> CommandError {
        let of_kind = |kind| CommandError::new(kind, "");
        let failed = match &self {
            Self::Usage(_) => of_kind(FailureKind::Usage),
            Self::NotEmpty | Self::Differs(_) | Self::Written => of_kind(FailureKind::Conflict),
            Self::Unfit(_) => of_kind(FailureKind::TooLarge),
            Self::Lost(..) => of_kind(FailureKind::Unavailable),
            Self::Denied(..) => CommandError { is_denied: true, ..of_kind(FailureKind::Usage) },
            Self::Refused { reason, .. } if reason.starts_with("OOM") => of_kind(FailureKind::NoSpace),
            Self::Refused { .. } | Self::Unexpected(_) => of_kind(FailureKind::Server),
            Self::Cluster(error) => error.clone().into(),
            Self::Interrupted => of_kind(FailureKind::Timeout),
        };
        let needs_advice = has_written && !matches!(self, Self::Differs(_) | Self::Written);
        let advice = if needs_advice { "; the copy is incomplete, repeat it with --replace" } else { "" };
        CommandError { message: format!("{self}{advice}"), maybe_applied: has_written, ..failed }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_names_the_first_keys_and_counts_the_others() {
        let mut findings = Findings::default();
        (0..8).for_each(|database| findings.add(database, b"k", "is odd"));
        assert!(findings.to_string().ends_with("k in database 4 is odd, and 3 more"), "{findings}");
    }
}
