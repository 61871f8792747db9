//! Failures of commands, and the exit codes.

/// The exit code of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exit(pub u8);

impl Exit {
    /// Success.
    pub const DONE: Self = Self(0);
    /// Negative result (absent key, value not swapped, nothing deleted), or a value of the wrong type.
    pub const NEGATIVE: Self = Self(1);
    /// Invalid usage, or over a size limit.
    pub const USAGE: Self = Self(2);
    /// No node is reachable.
    pub const UNAVAILABLE: Self = Self(3);
    /// A node is reachable, but did not answer in time.
    pub const NO_ANSWER: Self = Self(4);
    /// The credentials are missing or wrong, or the user lacks a right.
    pub const DENIED: Self = Self(5);
    /// The servers rejected it.
    pub const REFUSED: Self = Self(6);
}

/// The kind of a failure: the `"error"` of its JSON form.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureKind {
    /// The command line is invalid.
    Usage,
    /// A line, key, value or request is over its size limit.
    TooLarge,
    /// The value is not an integer, or the result overflows.
    WrongType,
    /// No node is reachable.
    Unavailable,
    /// A node is reachable, but did not answer in time.
    Timeout,
    /// The reachable nodes know no leader.
    NoLeader,
    /// The servers have too many pending requests.
    Overloaded,
    /// The servers' disks are full.
    NoSpace,
    /// The session expired, so it is unknown whether an earlier attempt was applied.
    SessionExpired,
    /// Another change of the same kind is in progress.
    Conflict,
    /// The requested revision is compacted.
    Compacted,
    /// The lease is unknown: expired, revoked or never granted.
    NoSuchLease,
    /// Any other error of the servers.
    Server,
}

impl FailureKind {
    /// Its name in JSON and in text.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Usage => "usage",
            Self::TooLarge => "too_large",
            Self::WrongType => "wrong_type",
            Self::Unavailable => "unavailable",
            Self::Timeout => "timeout",
            Self::NoLeader => "no_leader",
            Self::Overloaded => "overloaded",
            Self::NoSpace => "no_space",
            Self::SessionExpired => "session_expired",
            Self::Conflict => "conflict",
            Self::Compacted => "compacted",
            Self::NoSuchLease => "no_such_lease",
            Self::Server => "server",
        }
    }

    /// The exit code of a command that fails with it.
    #[must_use]
    pub const fn exit(self) -> Exit {
        match self {
            Self::WrongType => Exit::NEGATIVE,
            Self::Usage | Self::TooLarge => Exit::USAGE,
            Self::Unavailable => Exit::UNAVAILABLE,
            Self::Timeout | Self::NoLeader => Exit::NO_ANSWER,
            Self::Overloaded
            | Self::NoSpace
            | Self::SessionExpired
            | Self::Conflict
            | Self::Compacted
            | Self::NoSuchLease
            | Self::Server => Exit::REFUSED,
        }
    }
}

/// A failed command.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}: {message}", kind.name())]
pub struct Failure {
    /// The name of the command, as typed.
    pub op: String,
    /// The kind.
    pub kind: FailureKind,
    /// What happened and what to do.
    pub message: String,
    /// For writes: `false` guarantees that nothing was or will be applied. `None` for reads.
    pub maybe_applied: Option<bool>,
    /// The oldest retained revision, if the requested one is compacted.
    pub oldest: Option<u64>,
    /// The revision at which a failed watch can resume.
    pub resume: Option<u64>,
}

impl Failure {
    /// The failure of a command that was not sent. `writes` says whether `op` is a write.
    #[must_use]
    pub fn unsent(op: &str, writes: bool, kind: FailureKind, message: impl Into<String>) -> Self {
        let (op, message) = (op.to_owned(), message.into());
        Self { op, kind, message, maybe_applied: writes.then_some(false), oldest: None, resume: None }
    }

    /// The failure of the command `op` because of a client error.
    #[must_use]
    pub fn from_client(op: &str, writes: bool, error: &kv_client::Error) -> Self {
        Self {
            op: op.to_owned(),
            kind: kind_of(error.kind()),
            message: error.to_string(),
            maybe_applied: writes.then_some(error.maybe_applied()),
            oldest: error.oldest().map(|oldest| oldest.0),
            resume: None,
        }
    }
}

/// The failure of any request. Programs match [`FailureKind`] exhaustively, so the kind `denied` is added here.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Failed {
    pub(crate) failure: Failure,
    is_denied: bool,
}

impl Failed {
    /// As [`Failure::from_client`].
    pub(crate) fn from_client(op: &str, writes: bool, error: &kv_client::Error) -> Self {
        Self { failure: Failure::from_client(op, writes, error), is_denied: error.is_denied() }
    }

    /// The same failure with the kind `denied`.
    pub(crate) fn denied(failure: Failure) -> Self {
        Self { failure, is_denied: true }
    }

    /// The name of its kind.
    pub(crate) const fn name(&self) -> &'static str {
        if self.is_denied { "denied" } else { self.failure.kind.name() }
    }

    pub(crate) const fn exit(&self) -> Exit {
        if self.is_denied { Exit::DENIED } else { self.failure.kind.exit() }
    }
}

impl From<Failure> for Failed {
    fn from(failure: Failure) -> Self {
        Self { failure, is_denied: false }
    }
}

const fn kind_of(kind: kv_client::ErrorKind) -> FailureKind {
    use kv_client::ErrorKind;
    match kind {
        ErrorKind::Timeout => FailureKind::Timeout,
        ErrorKind::NoLeader => FailureKind::NoLeader,
        ErrorKind::Unavailable => FailureKind::Unavailable,
        ErrorKind::Overloaded => FailureKind::Overloaded,
        ErrorKind::NoSpace => FailureKind::NoSpace,
        ErrorKind::SessionExpired => FailureKind::SessionExpired,
        ErrorKind::TooLarge => FailureKind::TooLarge,
        ErrorKind::WrongType => FailureKind::WrongType,
        ErrorKind::Invalid => FailureKind::Usage,
        ErrorKind::Conflict => FailureKind::Conflict,
        ErrorKind::Compacted => FailureKind::Compacted,
        ErrorKind::NoSuchLease => FailureKind::NoSuchLease,
        ErrorKind::Server => FailureKind::Server,
    }
}

/// Why a command failed, before it is known which command it was.
pub(crate) enum CommandError {
    /// The cluster did not execute it.
    Client(kv_client::Error),
    /// An input, or a file of this machine, is invalid.
    Input(FailureKind, String),
    /// It failed after it had written.
    Applied(FailureKind, String),
}

impl From<kv_client::Error> for CommandError {
    fn from(error: kv_client::Error) -> Self {
        Self::Client(error)
    }
}

impl CommandError {
    /// The failure of the command `op`; `writes` says whether it is a write.
    pub(crate) fn into_failure(self, op: &str, writes: bool) -> Failed {
        match self {
            Self::Client(error) => Failed::from_client(op, writes, &error),
            Self::Input(kind, message) => Failure::unsent(op, writes, kind, message).into(),
            Self::Applied(kind, message) => {
                Failure { maybe_applied: Some(true), ..Failure::unsent(op, writes, kind, message) }.into()
            }
        }
    }
}
