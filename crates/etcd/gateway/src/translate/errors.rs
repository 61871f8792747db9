//! The errors of etcd, to the letter: its clients compare the texts.

use std::borrow::Cow;

use etcd_api::{Code, Status};
use kv_client::{ChangeError, Error, ErrorKind, Refusal};

macro_rules! errors {
    ($($name:ident: $code:ident $text:literal,)*) => {$(
        pub(crate) const $name: Status = Status { code: Code::$code, message: Cow::Borrowed(concat!("etcdserver: ", $text)) };
    )*};
}

errors! {
    EMPTY_KEY: InvalidArgument "key is not provided",
    KEY_NOT_FOUND: InvalidArgument "key not found",
    VALUE_PROVIDED: InvalidArgument "value is provided",
    LEASE_PROVIDED: InvalidArgument "lease is provided",
    TOO_MANY_OPS: InvalidArgument "too many operations in txn request",
    DUPLICATE_KEY: InvalidArgument "duplicate key given in txn request",
    INVALID_SORT: InvalidArgument "invalid sort option",
    REQUEST_TOO_LARGE: InvalidArgument "request is too large",
    COMPACTED: OutOfRange "mvcc: required revision has been compacted",
    FUTURE_REVISION: OutOfRange "mvcc: required revision is a future revision",
    NO_SPACE: ResourceExhausted "mvcc: database space exceeded",
    TOO_MANY_REQUESTS: ResourceExhausted "too many requests",
    LEASE_NOT_FOUND: NotFound "requested lease not found",
    LEASE_EXISTS: FailedPrecondition "lease already exists",
    TTL_TOO_LARGE: OutOfRange "too large lease TTL",
    BAD_TRANSFEREE: FailedPrecondition "bad leader transferee",
    MEMBER_EXISTS: FailedPrecondition "member ID already exist",
    PEER_URL_EXISTS: FailedPrecondition "Peer URLs already exists",
    NOT_ENOUGH_STARTED: FailedPrecondition "re-configuration failed due to not enough started members",
    BAD_MEMBER_URLS: InvalidArgument "given member URLs are invalid",
    MEMBER_NOT_FOUND: NotFound "member not found",
    NOT_A_LEARNER: FailedPrecondition "can only promote a learner member",
    LEARNER_NOT_READY: FailedPrecondition "can only promote a learner member which is in sync with leader",
    TOO_MANY_LEARNERS: FailedPrecondition "too many learner members in cluster",
    NO_LEADER: Unavailable "no leader",
    TIMEOUT: Unavailable "request timed out",
    STOPPED: Unavailable "server stopped",
    AUTH_NOT_ENABLED: FailedPrecondition "authentication is not enabled",
    AUTH_FAILED: InvalidArgument "authentication failed, invalid user ID or password",
    INVALID_TOKEN: Unauthenticated "invalid auth token",
    USER_EMPTY: InvalidArgument "user name is empty",
    ROLE_EMPTY: InvalidArgument "role name is empty",
    PERMISSION_DENIED: PermissionDenied "permission denied",
    PERMISSION_MISSING: InvalidArgument "permission not given",
    USER_EXISTS: FailedPrecondition "user name already exists",
    USER_NOT_FOUND: FailedPrecondition "user name not found",
    ROLE_EXISTS: FailedPrecondition "role name already exists",
    ROLE_NOT_FOUND: FailedPrecondition "role name not found",
    ROLE_NOT_GRANTED: FailedPrecondition "role is not granted to the user",
    PERMISSION_NOT_GRANTED: FailedPrecondition "permission is not granted to the role",
    ROOT_USER_MISSING: FailedPrecondition "root user does not exist",
    ROOT_ROLE_MISSING: FailedPrecondition "root user does not have root role",
    INVALID_AUTH_MANAGEMENT: InvalidArgument "invalid auth management",
}

pub(crate) const NOT_CONFIDENTIAL: Status = Status {
    code: Code::PermissionDenied,
    message: Cow::Borrowed(
        "passwords and tokens are rejected on a connection that is neither encrypted nor local; use TLS",
    ),
};

pub(crate) const RESPONSE_TOO_LARGE: Status = Status {
    code: Code::ResourceExhausted,
    message: Cow::Borrowed(
        "the response would exceed 2 GiB; read fewer keys at once, with a limit or with RangeStream",
    ),
};

pub(crate) const FOREIGN_RESULTS: Status =
    Status { code: Code::Internal, message: Cow::Borrowed("the results are not those of the request") };

/// Clients retry a login after this code, and give up their watches after any other.
pub(crate) const TOO_MANY_CLIENTS: Status = Status {
    code: Code::Unavailable,
    message: Cow::Borrowed(
        "this node is at its limit gateway_clients of logins and tokens in use; retry, or raise --max-connections",
    ),
};

pub(crate) const TOO_MANY_STREAMS: Status = Status {
    code: Code::Unavailable,
    message: Cow::Borrowed(
        "this node is at its limit etcd_streams of watch streams and waiting locks; use another node, or raise \
         --max-connections",
    ),
};

/// The same reason in a form after which clients resume their watches. Go's client and jetcd give them up for good after any
/// code but `Unavailable`, and after "no leader", which they expect only if they have asked for a leader.
pub(crate) fn resumable(status: Status, needs_leader: bool) -> Status {
    if status == NO_LEADER && !needs_leader {
        Status::new(Code::Unavailable, "this node cannot reach its cluster; use another node")
    } else if status == TOO_MANY_REQUESTS {
        Status { code: Code::Unavailable, ..status }
    } else {
        status
    }
}

/// The error of etcd for a native one. One that etcd does not have keeps its text.
pub(crate) fn of(error: Error) -> Status {
    let own = |code| Status::new(code, error.to_string());
    if let Some(status) = error.refusal().and_then(of_refusal) {
        return status;
    }
    match error.kind() {
        _ if error.is_unauthenticated() => USER_EMPTY,
        _ if error.is_denied() => PERMISSION_DENIED,
        // Clients take every other error for a sign that nothing was applied.
        _ if error.maybe_applied() => TIMEOUT,
        ErrorKind::Timeout | ErrorKind::SessionExpired => TIMEOUT,
        ErrorKind::NoLeader => NO_LEADER,
        ErrorKind::Overloaded => TOO_MANY_REQUESTS,
        ErrorKind::NoSpace => NO_SPACE,
        ErrorKind::Compacted => COMPACTED,
        ErrorKind::NoSuchLease => LEASE_NOT_FOUND,
        ErrorKind::Unavailable => own(Code::Unavailable),
        ErrorKind::TooLarge | ErrorKind::Invalid | ErrorKind::WrongType => own(Code::InvalidArgument),
        ErrorKind::Conflict | ErrorKind::Server => own(Code::FailedPrecondition),
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the kind of the error decides about the others")]
const fn of_refusal(refusal: &Refusal) -> Option<Status> {
    Some(match refusal {
        Refusal::EmptyKey => EMPTY_KEY,
        Refusal::NoSuchKey => KEY_NOT_FOUND,
        Refusal::TooLarge { .. } => REQUEST_TOO_LARGE,
        Refusal::TooManyParts => TOO_MANY_OPS,
        Refusal::LeaseExists { .. } => LEASE_EXISTS,
        Refusal::TtlOutOfRange => TTL_TOO_LARGE,
        Refusal::FutureRevision { .. } => FUTURE_REVISION,
        Refusal::AuthChange(ChangeError::UserExists) => USER_EXISTS,
        Refusal::AuthChange(ChangeError::UnknownUser) => USER_NOT_FOUND,
        Refusal::AuthChange(ChangeError::RoleExists) => ROLE_EXISTS,
        Refusal::AuthChange(ChangeError::UnknownRole) => ROLE_NOT_FOUND,
        Refusal::AuthChange(ChangeError::NotGranted) => ROLE_NOT_GRANTED,
        Refusal::AuthChange(ChangeError::RootUser | ChangeError::RootRole) => INVALID_AUTH_MANAGEMENT,
        _ => return None,
    })
}
