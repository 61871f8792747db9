//! The latencies of client requests, by operation and outcome.
//!
//! A latency is the difference of two times that the node passes to the service anyway, so it costs no clock read.

use kv_store::Refusal;
use kv_store::api::{Consistency, RequestError, RequestErrorKind, ResponseBody};
use kv_store::protocol::ApiCall;
use raft_core::Instant;
use raft_node::metrics::Histogram;

/// The kind of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallKind {
    /// A request that goes into the log.
    Write,
    /// A linearizable read.
    Read,
    /// A read that the leader answers under its lease.
    LeaseRead,
    /// A local read, or a read of a past revision.
    LocalRead,
    /// A piece of a backup.
    Backup,
    /// A login, or a request about users and roles.
    Auth,
    /// Status, members, leadership, hashes. A watch counts only if it does not start.
    Other,
}

impl CallKind {
    const ALL: [Self; 7] =
        [Self::Write, Self::Read, Self::LeaseRead, Self::LocalRead, Self::Backup, Self::Auth, Self::Other];

    pub(crate) const fn of(call: &ApiCall) -> Self {
        match call {
            ApiCall::Write { .. } => Self::Write,
            ApiCall::Read(_, consistency) | ApiCall::ListAnnex(_, consistency) => Self::of_read(*consistency),
            ApiCall::ReadAt(..) => Self::LocalRead,
            ApiCall::Backup(_) | ApiCall::CopyLog(_) => Self::Backup,
            ApiCall::Transfer { first, .. } => Self::of(first),
            ApiCall::Users(_) => Self::Auth,
            ApiCall::Watch { .. }
            | ApiCall::Unwatch(_)
            | ApiCall::EndTransfer(_)
            | ApiCall::Credit(_)
            | ApiCall::Progress
            | ApiCall::Inquiry(_)
            | ApiCall::Status(_)
            | ApiCall::Events(_)
            | ApiCall::StateHash(_)
            | ApiCall::Members(_)
            | ApiCall::ChangeMembers(..)
            | ApiCall::TransferLeadership(_) => Self::Other,
        }
    }

    const fn of_read(consistency: Consistency) -> Self {
        match consistency {
            Consistency::Linearizable => Self::Read,
            Consistency::Lease => Self::LeaseRead,
            Consistency::Local | Consistency::LocalFrom { .. } => Self::LocalRead,
        }
    }

    /// Its label in the metrics.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Write => "write",
            Self::Read => "read",
            Self::LeaseRead => "lease_read",
            Self::LocalRead => "local_read",
            Self::Backup => "backup",
            Self::Auth => "auth",
            Self::Other => "other",
        }
    }
}

/// How a request ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// It succeeded.
    Ok,
    /// The request itself is at fault: too large, an unknown lease, a compacted revision.
    Rejected,
    /// The user is not authenticated, or lacks a right.
    Denied,
    /// There is no leader, it has changed, or this node is stopping.
    Unavailable,
    /// Its deadline passed.
    Timeout,
    /// The cluster refused it to keep up with other requests.
    Overloaded,
    /// A disk or the quota is full.
    NoSpace,
}

impl Outcome {
    /// All outcomes, in the order of their numbers.
    pub const ALL: [Self; 7] =
        [Self::Ok, Self::Rejected, Self::Denied, Self::Unavailable, Self::Timeout, Self::Overloaded, Self::NoSpace];

    pub(crate) fn of(response: &Result<ResponseBody, RequestError>) -> Self {
        use RequestErrorKind as Kind;
        match response.as_ref().map_err(|error| error.kind) {
            Err(Kind::Denied | Kind::Unauthenticated) => Self::Denied,
            Err(Kind::NoLeader | Kind::LeaderChanged | Kind::Stopping) => Self::Unavailable,
            Err(Kind::Timeout | Kind::NotElected) | Ok(ResponseBody::Written(Err(Refusal::DeadlinePassed))) => {
                Self::Timeout
            }
            Err(Kind::Overloaded) | Ok(ResponseBody::Written(Err(Refusal::Overloaded { .. }))) => Self::Overloaded,
            Err(Kind::NoSpace) | Ok(ResponseBody::Written(Err(Refusal::NoSpace { .. }))) => Self::NoSpace,
            Err(_) | Ok(ResponseBody::Written(Err(_))) => Self::Rejected,
            Ok(_) => Self::Ok,
        }
    }

    /// Its label in the metrics.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Rejected => "rejected",
            Self::Denied => "denied",
            Self::Unavailable => "unavailable",
            Self::Timeout => "timeout",
            Self::Overloaded => "overloaded",
            Self::NoSpace => "no_space",
        }
    }
}

/// What a request is, and when it was received.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Receipt {
    pub(crate) operation: CallKind,
    pub(crate) at: Instant,
}

/// One histogram for each operation and outcome.
#[derive(Clone, Debug, Default)]
pub struct Latencies(Box<[[Histogram; Outcome::ALL.len()]; CallKind::ALL.len()]>);

impl Latencies {
    pub(crate) fn record(&mut self, receipt: Receipt, outcome: Outcome, now: Instant) {
        self.of(receipt.operation, outcome).record(now.since(receipt.at));
    }

    /// The histogram of these requests.
    pub fn of(&mut self, operation: CallKind, outcome: Outcome) -> &mut Histogram {
        let histogram = self.0.get_mut(operation as usize).and_then(|row| row.get_mut(outcome as usize));
        histogram.expect("`ALL` lists every variant")
    }

    /// Adds the requests of `other`.
    pub fn merge(&mut self, other: &Self) {
        for (operation, outcome, histogram) in other.iter() {
            self.of(operation, outcome).merge(histogram);
        }
    }

    /// Returns all histograms.
    pub fn iter(&self) -> impl Iterator<Item = (CallKind, Outcome, &Histogram)> {
        CallKind::ALL.into_iter().zip(self.0.iter()).flat_map(|(operation, row)| {
            Outcome::ALL.into_iter().zip(row).map(move |(outcome, histogram)| (operation, outcome, histogram))
        })
    }
}
