//! The errors of commands, and the exit codes.

/// The exit code of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Exit(pub u8);

impl Exit {
    /// Success.
    pub(crate) const DONE: Self = Self(0);
    /// Negative result (absent key, value not swapped, nothing deleted), or a value of the wrong type.
    pub(crate) const NEGATIVE: Self = Self(1);
    /// Invalid usage, or over a size limit.
    pub(crate) const USAGE: Self = Self(2);
    /// No node is reachable.
    pub(crate) const UNAVAILABLE: Self = Self(3);
    /// A node is reachable, but did not answer in time.
    pub(crate) const NO_ANSWER: Self = Self(4);
    /// The credentials are missing or wrong, or the user lacks a right.
    pub(crate) const DENIED: Self = Self(5);
    /// The servers rejected it.
    pub(crate) const REFUSED: Self = Self(6);
}

/// The kind of a failure: the `"error"` of its JSON form.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FailureKind {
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
    pub(crate) const fn name(self) -> &'static str {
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
    pub(crate) const fn exit(self) -> Exit {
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

/// Why a command failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CommandError {
    /// The name of the command. The shell fills this in from the command's row, and sets `writes` if the row does.
    pub(crate) op: String,
    /// Whether the command may write. Only then is `maybe_applied` shown.
    pub(crate) writes: bool,
    pub(crate) kind: FailureKind,
    /// Overrides `kind`, which cannot get a variant for this because programs match it exhaustively.
    pub(crate) is_denied: bool,
    /// Whether the user has stopped the command. Only the text form says so: programs know `kind` and its exit code.
    pub(crate) is_cancelled: bool,
    /// What happened and what to do.
    pub(crate) message: String,
    /// The part of `message` that the diagnosis of an outage may replace.
    pub(crate) symptom: Option<Box<str>>,
    /// `false` guarantees that nothing was or will be applied.
    pub(crate) maybe_applied: bool,
    /// The oldest retained revision, if the requested one is compacted.
    pub(crate) oldest: Option<u64>,
    /// The revision at which a watch or an import can resume.
    pub(crate) resume: Option<u64>,
}

impl CommandError {
    /// Creates the error of a command that has not changed anything.
    pub(crate) fn new(kind: FailureKind, message: impl Into<String>) -> Self {
        Self {
            op: String::new(),
            writes: false,
            kind,
            is_denied: false,
            is_cancelled: false,
            message: message.into(),
            symptom: None,
            maybe_applied: false,
            oldest: None,
            resume: None,
        }
    }

    pub(crate) fn usage(message: impl Into<String>) -> Self {
        Self::new(FailureKind::Usage, message)
    }

    /// Marks it as the user's own decision.
    pub(crate) fn cancelled(self) -> Self {
        Self { is_cancelled: true, ..self }
    }

    /// Creates the error for a standard output that cannot be written.
    pub(crate) fn unwritable(error: &std::io::Error) -> Self {
        Self::new(FailureKind::Server, format!("cannot write the result: {error}"))
    }

    /// The `"error"` of its JSON form, and the first word of its text form.
    pub(crate) const fn name(&self) -> &'static str {
        if self.is_denied { "denied" } else { self.kind.name() }
    }

    pub(crate) const fn exit(&self) -> Exit {
        if self.is_denied { Exit::DENIED } else { self.kind.exit() }
    }
}

impl From<kv_client::Error> for CommandError {
    fn from(error: kv_client::Error) -> Self {
        Self {
            symptom: error.symptom().map(Into::into),
            is_denied: error.is_denied(),
            maybe_applied: error.maybe_applied(),
            oldest: error.oldest().map(|oldest| oldest.0),
            ..Self::new(kind_of(error.kind()), error.to_string())
        }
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
