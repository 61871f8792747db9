//! The errors that clients receive.

use kv_store::api::{RequestError, RequestErrorKind};
use kv_store::auth::Denial;
use raft_node::{Access, ChangeRefusal, Failure, StateMachine};

/// The error for a request that is certainly never applied.
#[must_use]
pub const fn rejection(kind: RequestErrorKind, message: String) -> RequestError {
    RequestError { kind, message, maybe_applied: false }
}

pub(crate) fn denied(denial: Denial) -> RequestError {
    let kind =
        if denial == Denial::Unauthenticated { RequestErrorKind::Unauthenticated } else { RequestErrorKind::Denied };
    rejection(kind, denial.to_string())
}

/// The error for a request that the node could not complete.
#[must_use]
pub fn request_error(failure: Failure) -> RequestError {
    let kind = match failure {
        Failure::NoLeader | Failure::Removed => RequestErrorKind::NoLeader,
        Failure::NotLeader | Failure::LeaderChanged | Failure::Overwritten => RequestErrorKind::LeaderChanged,
        Failure::Timeout => RequestErrorKind::Timeout,
        Failure::Overloaded => RequestErrorKind::Overloaded,
        Failure::TooLarge => RequestErrorKind::TooLarge,
        Failure::Stopping => RequestErrorKind::Stopping,
        Failure::NotAVoter => RequestErrorKind::Invalid,
        Failure::NobodyToSucceed => RequestErrorKind::NoSuccessor,
        Failure::TransferUnderWay => RequestErrorKind::Conflict,
        Failure::SuccessorNotElected => RequestErrorKind::NotElected,
        Failure::NoSpace => RequestErrorKind::NoSpace,
        Failure::ChangeRefused(refusal) => change_error_kind(refusal),
        Failure::NotMet { .. } | Failure::NotBegun => RequestErrorKind::Timeout,
        Failure::CopyLost => RequestErrorKind::NotReady,
    };
    let message = if let Failure::NotMet { id } = failure {
        let id = id.as_u64();
        format!(
            "no join request from node {id}, and no other response; check its address, or start it with \
             `--id {id} --join` and an address of this cluster, then add it again"
        )
    } else {
        failure.to_string()
    };
    RequestError { kind, message, maybe_applied: failure.maybe_applied() }
}

/// The cause of a failure, if the node knows more than the failure says. For `raftd-admin`.
pub fn cause<M: StateMachine, W>(failure: Failure, node: &Access<'_, M, W>) -> Option<String> {
    let flaw = node.snapshot_failure().filter(|_| failure == Failure::CopyLost).map(str::to_owned);
    let trouble = node.trouble().filter(|_| matches!(failure, Failure::NoLeader | Failure::Timeout));
    flaw.or(trouble.map(|trouble| trouble.to_string()))
}

fn change_error_kind(refusal: ChangeRefusal) -> RequestErrorKind {
    match refusal {
        ChangeRefusal::UnderWay { .. } => RequestErrorKind::Conflict,
        ChangeRefusal::UnknownMember { .. }
        | ChangeRefusal::IdInUse { .. }
        | ChangeRefusal::NotYetALearner { .. }
        | ChangeRefusal::AnotherServer { .. }
        | ChangeRefusal::AnotherCluster { .. }
        | ChangeRefusal::NoVoterLeft
        | ChangeRefusal::TooManyVoters
        | ChangeRefusal::TooManyLearners
        | ChangeRefusal::AddressTooLong { .. }
        | ChangeRefusal::BelowFeatureLevel { .. } => RequestErrorKind::Invalid,
        ChangeRefusal::NotReached { .. } => RequestErrorKind::Timeout,
        // Temporary conditions: a later attempt may succeed.
        ChangeRefusal::NotLeader { .. }
        | ChangeRefusal::HandingOver { .. }
        | ChangeRefusal::TermNotCommitted
        | ChangeRefusal::StillAlive { .. }
        | ChangeRefusal::NotCaughtUp { .. }
        | ChangeRefusal::Silent { .. }
        | ChangeRefusal::MajoritySilent
        | _ => RequestErrorKind::NotReady,
    }
}
