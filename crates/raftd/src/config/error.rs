//! What can be wrong with a configuration. Each error ends the process with exit status 2; its message names the source
//! of the value and what to write instead.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use raft_core::NodeId;

use super::address::AddressError;
use super::compat::{Given, Setting};
use super::log::UnknownLogFormat;
use super::row::Row;
use super::source::{Value, describe};
use crate::units::{ByteSize, Period, UnitError};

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
        settings: Vec<Setting>,
    },
    /// A value is invalid, by itself or together with another one.
    #[error("{given}: {problem}")]
    Invalid {
        /// The value and its source.
        given: Box<Given>,
        /// What is wrong with it. Part of the message, so not its source.
        problem: Problem,
    },
    /// The value of a setting that [`Setting`] does not name is invalid.
    #[error("{given}: {problem}")]
    InvalidExtra {
        /// The value and its source.
        given: String,
        /// What is wrong with it. Part of the message, so not its source.
        problem: Problem,
    },
    /// `--cluster` and `--join` exclude each other.
    #[error("--cluster forms a new cluster and --join enters an existing one; use only one of them")]
    ClusterAndJoin,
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
        // Only settings of the first release are required, since a later one would break existing configurations.
        Self::Missing { settings: rows.into_iter().filter_map(Setting::of).collect() }
    }

    pub(super) fn invalid(row: &Row, Value { text, origin }: &Value, problem: Problem) -> Self {
        let text = text.to_string_lossy();
        match Setting::of(row) {
            Some(setting) => {
                let given = Given { setting, text: text.into_owned(), origin: origin.clone() };
                Self::Invalid { given: Box::new(given), problem }
            }
            None => Self::InvalidExtra { given: describe(row, &text, origin), problem },
        }
    }
}

/// What is wrong with a value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Problem {
    /// Not a number, size or duration.
    #[error(transparent)]
    Unit(#[from] UnitError),
    /// Not an address.
    #[error(transparent)]
    Address(#[from] AddressError),
    /// Not a log format.
    #[error(transparent)]
    LogFormat(#[from] UnknownLogFormat),
    /// Not a log filter.
    #[error("expected a filter such as debug or info,raft_node=trace")]
    LogFilter,
    /// Node 0.
    #[error("node IDs start at 1")]
    IdZero,
    /// The name of the data directory is empty.
    #[error("the name of the data directory is empty")]
    NoDirectory,
    /// An item of a list is not `ID=HOST:PORT`.
    #[error("invalid item \"{item}\": expected ID=HOST:PORT")]
    NotAMember {
        /// The item.
        item: String,
    },
    /// A list is empty, or has nothing between two commas.
    #[error("an item of the list is empty")]
    EmptyItem,
    /// An item of a list is invalid.
    #[error("\"{item}\": {problem}")]
    Item {
        /// The item.
        item: String,
        /// What is wrong with it.
        problem: Box<Problem>,
    },
    /// An ID is listed twice.
    #[error("node {} is listed twice", .id.as_u64())]
    IdTwice {
        /// The ID.
        id: NodeId,
    },
    /// Two members have one address.
    #[error("{address} is listed for nodes {} and {}; each member needs its own address", .first.as_u64(), .second.as_u64())]
    AddressTwice {
        /// The address.
        address: String,
        /// The first member with it.
        first: NodeId,
        /// The second one.
        second: NodeId,
    },
    /// More members than a cluster can have.
    #[error("{count} members are too many; a cluster has at most {most}, usually 3 or 5")]
    TooManyMembers {
        /// The number of members.
        count: usize,
        /// The limit.
        most: usize,
    },
    /// The cluster does not contain this node.
    #[error(
        "node {} is not listed; to add it to a running cluster, replace --cluster with --join HOST:PORT of a member; to form \
         a new cluster, list it on every node or correct --id",
        .id.as_u64()
    )]
    SelfNotInCluster {
        /// This node.
        id: NodeId,
    },
    /// `--dial` names this node.
    #[error("node {} is this node, which does not dial itself", .id.as_u64())]
    DialsItself {
        /// This node.
        id: NodeId,
    },
    /// The node listens on a wildcard and advertises no address to clients.
    #[error(
        "clients cannot connect to a wildcard address; pass --advertise HOST:PORT, the address that they can reach"
    )]
    AdvertiseMissing,
    /// A wildcard in an address that others connect to.
    #[error("others cannot connect to the wildcard address {address}; use one that they can reach")]
    Wildcard {
        /// The address.
        address: String,
    },
    /// A number, size or duration is out of range.
    #[error("expected a value from {least} to {most}")]
    OutOfRange {
        /// The smallest value, in the syntax of the setting.
        least: String,
        /// The largest value.
        most: String,
    },
    /// An election timeout that is not `MIN..MAX`.
    #[error("expected a range MIN..MAX, such as 150ms..300ms")]
    NotARange,
    /// The range is reversed or too narrow: with too little randomness, votes keep being split (§9.3).
    #[error("the maximum must be at least twice the minimum, as in {}..{}", Period(*.min), Period(*.min * 2))]
    RangeTooNarrow {
        /// The minimum.
        min: Duration,
    },
    /// A single lost heartbeat would start an election.
    #[error(
        "the heartbeat interval must be less than half the minimum election timeout ({}), so less than {}ms",
        Period(*.election_min), *.election_min_half_ms
    )]
    HeartbeatTooSlow {
        /// The minimum election timeout.
        election_min: Duration,
        /// Half of it, rounded up, in milliseconds.
        election_min_half_ms: u128,
    },
    /// The largest key and the largest value do not fit one request.
    #[error(
        "a request with the largest key and value has up to {}; raise {} to that, or lower {} or {}",
        ByteSize(*.needed_bytes), Setting::MaxRequestBytes, Setting::MaxKeyBytes, Setting::MaxValueBytes
    )]
    RequestBelowValue {
        /// The size of the largest such request.
        needed_bytes: u64,
    },
    /// A joining node listens on a wildcard and advertises no address to peers.
    #[error(
        "peers cannot connect to a wildcard address; pass --advertise-peer HOST:PORT, the address that they can reach"
    )]
    AdvertisePeerMissing,
    /// The value does not have the form that this text describes.
    #[error("expected {0}")]
    Expected(&'static str),
    /// The setting has no effect without the one of this name.
    #[error("this also needs --{0}")]
    Needs(&'static str),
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
    /// It is encoded in UTF-16, not in UTF-8.
    #[error("the configuration file {} is in UTF-16; save it as UTF-8, or convert it with `iconv -f UTF-16 -t UTF-8`", .path.display())]
    Utf16 {
        /// The file.
        path: PathBuf,
    },
    /// It is not UTF-8.
    #[error("{}:{line}: the file is not valid UTF-8; save it as UTF-8", .path.display())]
    NotUnicode {
        /// The file.
        path: PathBuf,
        /// The line, from 1.
        line: usize,
    },
    /// It is not valid TOML, repeats a key, or has a value of the wrong type for a key that [`Setting`] does not name.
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
        setting: Setting,
    },
    /// A value of the wrong type.
    #[error("{}:{line}: {setting} must be {wanted}, not {found}", .path.display())]
    WrongType {
        /// The file.
        path: PathBuf,
        /// The line, from 1.
        line: usize,
        /// The setting.
        setting: Setting,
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

fn names(settings: &[Setting]) -> String {
    let names: Vec<String> = settings.iter().map(|setting| format!("--{setting}")).collect();
    let verb = if names.len() == 1 { "is" } else { "are" };
    format!("{} {verb}", names.join(", "))
}
