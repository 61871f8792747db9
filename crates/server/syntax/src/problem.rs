//! What can be wrong with the value of a setting.

use std::time::Duration;

use raft_core::NodeId;

use crate::address::AddressError;
use crate::path::TildeError;
use crate::units::{ByteSize, Period, UnitError};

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
        "a request with the largest key and value has up to {}; raise max-request-bytes to that, or lower max-key-bytes or \
         max-value-bytes",
        ByteSize(*.needed_bytes)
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
    /// A path begins with `~`.
    #[error(transparent)]
    Tilde(#[from] TildeError),
}

/// An unknown log format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("expected pretty or json")]
pub struct UnknownLogFormat;
