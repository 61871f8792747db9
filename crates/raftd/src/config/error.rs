//! What can be wrong with a configuration. Each error ends the process with exit status 2; its message names the source
//! of the value and what to write instead.

use std::io;
use std::path::PathBuf;

use raftd_syntax::Problem;

use super::reader::Reader;
use super::row::Row;
use super::source::{Value, describe};
use crate::units::ByteSize;

/// Why a configuration is rejected.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ConfigError {
    /// The configuration file cannot be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// An environment variable that begins with `RAFTD_` and is not a setting.
    #[error("unknown environment variable {name}: correct or unset it{}", did_you_mean(.suggestion))]
    UnknownVariable {
        /// Its name.
        name: String,
        /// What was probably meant.
        suggestion: Option<String>,
    },
    /// An environment variable's value is not Unicode.
    #[error("the environment variable {name} is not valid UTF-8")]
    VariableNotUnicode {
        /// Its name.
        name: String,
    },
    /// Required settings are missing.
    #[error("{} missing, and a new node needs --cluster or --join; see raftd --help, or try raftd --dev", names(.settings))]
    Missing {
        /// The settings.
        settings: Vec<&'static str>,
    },
    /// A value is invalid, by itself or together with another one.
    #[error("{given}: {problem}")]
    Invalid {
        /// The value and its source.
        given: String,
        /// What is wrong with it. Part of the message, so not its source.
        problem: Problem,
    },
    /// `--cluster` and `--join` exclude each other.
    #[error("--cluster forms a new cluster and --join enters an existing one; use only one of them")]
    ClusterAndJoin,
    /// Any host could act as a peer.
    #[error(
        "anyone who can reach {listen} could act as a peer, and read and write everything; create certificates with \
         `raftd init`, or on a private network set --insecure (RAFTD_INSECURE=true)"
    )]
    OpenToPeers {
        /// The address for peers.
        listen: String,
    },
    /// `RUST_LOG` is invalid.
    #[error("invalid RUST_LOG=\"{value}\": expected a filter such as debug or info,raft_node=trace")]
    LogFilter {
        /// The value.
        value: String,
        /// What is wrong with it.
        source: tracing_subscriber::filter::ParseError,
    },
    /// The name given to [`ServerBuilder::set`](crate::ServerBuilder::set) is not that of a setting.
    #[error("unknown setting \"{name}\"{}", did_you_mean(.suggestion))]
    UnknownSetting {
        /// The name.
        name: String,
        /// What was probably meant.
        suggestion: Option<String>,
    },
}

impl ConfigError {
    pub(super) fn missing<'a>(rows: impl IntoIterator<Item = &'a Row>) -> Self {
        Self::Missing { settings: rows.into_iter().map(|row| row.name).collect() }
    }

    /// Returns the error that the value of a setting has this problem.
    pub(super) fn invalid(reader: &Reader<'_>, row: &Row, problem: Problem) -> Self {
        let Some(Value { text, origin }) = reader.value(row.name) else { return Self::missing([row]) };
        Self::Invalid { given: describe(row, &text.to_string_lossy(), origin), problem }
    }
}

/// Why the configuration file cannot be read.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FileError {
    /// It cannot be opened or read.
    #[error("cannot read the configuration file {}", .path.display())]
    Unreadable {
        /// The file.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// It is a directory.
    #[error("the configuration file {} is a directory; pass the file in it", .path.display())]
    Directory {
        /// The directory.
        path: PathBuf,
    },
    /// It is larger than any configuration.
    #[error("the configuration file {} is larger than {}; check --config", .path.display(), ByteSize(*.limit_bytes))]
    TooLarge {
        /// The file.
        path: PathBuf,
        /// The limit.
        limit_bytes: u64,
    },
    /// It is neither UTF-8 nor UTF-16 with a byte-order mark.
    #[error("{}:{line}: the file is not valid UTF-8; save it as UTF-8", .path.display())]
    NotUnicode {
        /// The file.
        path: PathBuf,
        /// The line, from 1.
        line: usize,
    },
    /// It is not valid TOML, repeats a key, or has a value of the wrong type for a key that is no setting.
    #[error("{}:{line}: {message}, at \"{text}\"", .path.display())]
    Syntax {
        /// The file.
        path: PathBuf,
        /// The line, from 1.
        line: usize,
        /// What is wrong there.
        message: String,
        /// The line's text.
        text: String,
    },
    /// A key that is not a setting.
    #[error("{}:{line}: unknown setting \"{key}\"{}", .path.display(), did_you_mean(.suggestion))]
    UnknownKey {
        /// The file.
        path: PathBuf,
        /// The line, from 1.
        line: usize,
        /// The key.
        key: String,
        /// What was probably meant.
        suggestion: Option<String>,
    },
    /// A setting that is given twice, once with `_` and once with `-`.
    #[error("{}:{line}: {setting} is given twice; \"_\" and \"-\" are the same in a key", .path.display())]
    Duplicate {
        /// The file.
        path: PathBuf,
        /// The line of the second, from 1.
        line: usize,
        /// The setting.
        setting: &'static str,
    },
    /// A value of the wrong type.
    #[error("{}:{line}: {setting} must be {wanted}, not {found}", .path.display())]
    WrongType {
        /// The file.
        path: PathBuf,
        /// The line, from 1.
        line: usize,
        /// The setting.
        setting: &'static str,
        /// What is wanted.
        wanted: &'static str,
        /// What was found.
        found: &'static str,
    },
}

fn did_you_mean(suggestion: &Option<String>) -> String {
    match suggestion {
        Some(suggestion) => format!("; did you mean {suggestion}?"),
        None => "; see raftd --help".to_owned(),
    }
}

fn names(settings: &[&str]) -> String {
    let names: Vec<String> = settings.iter().map(|setting| format!("--{setting}")).collect();
    let verb = if names.len() == 1 { "is" } else { "are" };
    format!("{} {verb}", names.join(", "))
}
