//! A request to `raftctl`. Programs match [`Command`] exhaustively, so new commands are added here.

use std::path::PathBuf;
use std::time::Duration;

use crate::command::{Command, READS_STANDARD_INPUT, ValueSource};
use crate::failure::{Failure, FailureKind};
use crate::ops::OpsRequest;
use crate::users::UsersRequest;
use crate::{import, record};

/// Why there is no [`Command`] for a request.
pub(crate) const NO_COMMAND: &str = "only `raftctl::run` executes this command; programs can use `kv_client::Client`";

/// A valid command line.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Request {
    /// A released command.
    Command(Command),
    /// `user`, `role`, `auth`
    Users(UsersRequest),
    /// `del --all`
    DeleteAll,
    /// `health`
    Health,
    /// `backup -`
    BackupToOutput,
    /// `top`
    Top { interval: Duration, count: Option<u64> },
    /// `record`
    Record(record::Plan),
    /// A form that needs the store's operations.
    Ops(OpsRequest),
    /// `import`
    Import(Box<import::Plan>),
}

impl Request {
    /// The name of the command: the `"op"` of its answer.
    pub(crate) const fn op(&self) -> &'static str {
        match self {
            Self::Command(command) => command.op(),
            Self::Users(request) => request.op(),
            Self::DeleteAll => "del",
            Self::Health => "health",
            Self::BackupToOutput => "backup",
            Self::Top { .. } => "top",
            Self::Record(_) => "record",
            Self::Ops(request) => request.op(),
            Self::Import(_) => "import",
        }
    }

    /// Whether its failures have the field `maybe_applied`.
    pub(crate) const fn writes(&self) -> bool {
        match self {
            Self::Command(command) => command.writes(),
            Self::Ops(request) => request.writes(),
            Self::DeleteAll | Self::Users(_) | Self::Import(_) => true,
            Self::Health | Self::BackupToOutput | Self::Top { .. } | Self::Record(_) => false,
        }
    }

    /// Whether it is a `watch`, which the REPL runs in the background.
    pub(crate) const fn is_watch(&self) -> bool {
        matches!(self, Self::Command(Command::Watch { .. }) | Self::Ops(OpsRequest::Watch { .. }))
    }

    /// Whether it may delete every key by mistake: `del --prefix "$APP"` with an empty variable.
    pub(crate) const fn may_delete_all_by_mistake(&self) -> bool {
        matches!(self, Self::Command(Command::DeletePrefix { prefix }) if prefix.is_empty())
    }

    /// As [`Command::one_shot_only`].
    pub(crate) const fn one_shot_only(&self) -> Option<&'static str> {
        match self {
            Self::Command(command) => command.one_shot_only(),
            Self::Ops(OpsRequest::Set { value: Some(ValueSource::StandardInput), .. }) => Some(READS_STANDARD_INPUT),
            Self::Users(_) | Self::Ops(_) => None,
            Self::Import(_) => Some("`import` takes over Ctrl-C; run `raftctl import` on its own"),
            Self::BackupToOutput => Some(
                "`backup -` writes to standard output, which carries the results here; run `raftctl backup -` on its own",
            ),
            Self::Top { .. } => Some("`top` takes over the output; run `raftctl top` on its own"),
            Self::DeleteAll | Self::Health | Self::Record(_) => None,
        }
    }

    /// Converts to the nearest released command, for programs that use the library.
    pub(crate) fn into_released(self) -> Result<Command, Failure> {
        if matches!(self, Self::Users(_) | Self::Record(_) | Self::Ops(_) | Self::Import(_)) {
            return Err(Failure::unsent(self.op(), self.writes(), FailureKind::Usage, NO_COMMAND));
        }
        Ok(self.into())
    }
}

/// Converts to the nearest released command.
impl From<Request> for Command {
    fn from(request: Request) -> Self {
        match request {
            Request::Command(command) => command,
            Request::Users(_) | Request::Record(_) | Request::Ops(_) | Request::Import(_) => {
                Self::Help { topic: Some(request.op().to_owned()) }
            }
            Request::DeleteAll => Self::DeletePrefix { prefix: Vec::new() },
            Request::Health => Self::Scan { prefix: Vec::new(), from: None, limit: 1, keys_only: true, revision: None },
            Request::Top { .. } => Self::Status,
            Request::BackupToOutput => Self::Backup { file: PathBuf::from("-") },
        }
    }
}
