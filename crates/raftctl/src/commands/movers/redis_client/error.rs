//! Why a copy ends early, and how to go on.

use std::fmt;

use crate::error::{CommandError, FailureKind};
use crate::words::printable;

/// How many keys a message names, and how many a dry run does.
const MAX_NAMED: usize = 5;
const MAX_LISTED: usize = 1_000;

/// One of the two servers, as messages name it. The cluster keeps its name in both directions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    Source,
    Target,
    Cluster,
}

impl fmt::Display for Side {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Source => "the source",
            Self::Target => "the target",
            Self::Cluster => "the cluster",
        })
    }
}

/// Keys with what is wrong with them: the first few, and their number.
#[derive(Debug)]
pub(crate) struct Findings {
    max_named: usize,
    named: Vec<String>,
    count: usize,
}

impl Default for Findings {
    fn default() -> Self {
        Self { max_named: MAX_NAMED, named: Vec::new(), count: 0 }
    }
}

impl Findings {
    pub(crate) fn naming_many() -> Self {
        Self { max_named: MAX_LISTED, ..Self::default() }
    }

    pub(crate) fn add(&mut self, database: u32, key: &[u8], finding: &str) {
        self.count += 1;
        if self.named.len() < self.max_named {
            self.named.push(format!("{} in database {database} {finding}", printable(key)));
        }
    }

    pub(crate) const fn is_empty(&self) -> bool {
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
pub(crate) enum CopyError {
    #[error("{0}")]
    Usage(String),
    /// A check that all copies share has failed.
    #[error("{1}")]
    Obstacle(FailureKind, String),
    #[error("{0} has Redis keys; pass --replace to delete them first")]
    NotEmpty(Side),
    #[error("the cluster cannot hold some keys: {0}; shrink or delete them in the source")]
    Unfit(Findings),
    #[error("the copy differs from the source: {0}; stop all writers on both sides, and repeat with --replace")]
    Differs(Findings),
    #[error("{0} was written to during the copy; stop its writers, and repeat with --replace")]
    Written(Side),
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

impl From<CopyError> for CommandError {
    fn from(error: CopyError) -> Self {
        error.into_command_error(false)
    }
}

impl CopyError {
    pub(crate) fn into_command_error(self, has_written: bool) -> CommandError {
        let of_kind = |kind| CommandError::new(kind, "");
        let failed = match &self {
            Self::Usage(_) => of_kind(FailureKind::Usage),
            Self::Obstacle(kind, _) => of_kind(*kind),
            Self::NotEmpty(_) | Self::Differs(_) | Self::Written(_) => of_kind(FailureKind::Conflict),
            Self::Unfit(_) => of_kind(FailureKind::TooLarge),
            Self::Lost(..) => of_kind(FailureKind::Unavailable),
            Self::Denied(..) => CommandError { is_denied: true, ..of_kind(FailureKind::Usage) },
            Self::Refused { reason, .. } if reason.starts_with("OOM") => of_kind(FailureKind::NoSpace),
            Self::Refused { .. } | Self::Unexpected(_) => of_kind(FailureKind::Server),
            Self::Cluster(error) => error.clone().into(),
            Self::Interrupted => of_kind(FailureKind::Timeout),
        };
        let needs_advice = has_written && !matches!(self, Self::Differs(_) | Self::Written(_));
        let advice = if needs_advice { "; the copy is incomplete, repeat it with --replace" } else { "" };
        CommandError { message: format!("{self}{advice}"), writes: true, maybe_applied: has_written, ..failed }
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
