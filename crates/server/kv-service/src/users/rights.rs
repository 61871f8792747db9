//! Whether a request has its right, and whether this node's users are recent enough to say.
//!
//! A follower may lag, and a restarted node begins with its snapshot. So a request waits for a read index (§6.4) if
//! outdated users could let it pass, or deny what was just granted. Only reads that ask for this node's own state go by
//! its own users, and only once it has applied every change of them in its log. A node whose log does not enable users
//! yet serves the past without a leader, like any node of a cluster without users.
//!
//! A node that has left the cluster never learns of another change, so it serves its own state only to its operator.

use bytes::Bytes;
use kv_store::Principal;
use kv_store::api::{BackupPart, Consistency, RequestError, RequestErrorKind};
use kv_store::auth::{AUTH_LEVEL, Denial, Identity, Right};
use kv_store::protocol::{ApiCall, Inquiry, LogEntry, UserCall};
use raft_core::{LogIndex, LogPosition, Payload};

use super::Users;
use crate::context::{Context, Node};
use crate::errors::{denied, rejection};
use crate::request::PendingRequest;

/// Whether the users in this node's state may decide about a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Rights {
    Current,
    /// Not before a read index.
    Unconfirmed,
}

/// How a request comes to meet current rights.
enum Route {
    /// It waits for a read index anyway, and is checked again then.
    Linearizable,
    /// The store decides. Its content is too large to wait here, so its client retries instead.
    Log,
    /// The leader decides, and its client retries likewise.
    Leader,
    /// It reads the past, which any node knows, but by the rights of the present.
    History,
    /// It reads this node's state.
    Local,
    /// It reads this node's snapshot, which may be ahead of its state.
    Snapshot,
    /// A follower forwards it without its sender.
    Forwarded,
}

impl Route {
    /// `None` for a call that is not checked on arrival.
    const fn of(call: &ApiCall) -> Option<Self> {
        use Consistency::{Lease, Linearizable, Local, LocalFrom};
        Some(match call {
            ApiCall::Write { .. } => Self::Log,
            ApiCall::Read(_, Linearizable | Lease)
            | ApiCall::ListAnnex(_, Linearizable | Lease)
            | ApiCall::Members(_)
            | ApiCall::CopyLog(_)
            | ApiCall::Backup(BackupPart::Begin { consistency: Linearizable | Lease }) => Self::Linearizable,
            ApiCall::Read(_, Local | LocalFrom { .. })
            | ApiCall::ListAnnex(_, Local | LocalFrom { .. })
            | ApiCall::StateHash(_)
            | ApiCall::Inquiry(_) => Self::Local,
            ApiCall::ReadAt(..) | ApiCall::Watch { .. } => Self::History,
            ApiCall::Backup(_) => Self::Snapshot,
            ApiCall::Transfer { first, .. } => match Self::of(first) {
                // The parts of a transfer wait for no read index of their own.
                Some(Self::Linearizable) => Self::History,
                route => return route,
            },
            ApiCall::ChangeMembers(..) => Self::Leader,
            ApiCall::TransferLeadership(_) => Self::Forwarded,
            // They need no right.
            ApiCall::Unwatch(_)
            | ApiCall::EndTransfer(_)
            | ApiCall::Credit(_)
            | ApiCall::Progress
            | ApiCall::Status(_) => return None,
            // They are checked when they are read.
            ApiCall::Users(_) | ApiCall::Events(_) => return None,
        })
    }
}

impl Users {
    /// Decides about a request on arrival.
    pub(crate) fn admit(
        &mut self,
        request: &PendingRequest,
        call: &ApiCall,
        context: &Context<'_, '_>,
    ) -> Result<Rights, RequestError> {
        self.check_token(request, call, context)?;

        let Some(route) = Route::of(call) else { return Ok(Rights::Current) };
        if request.identity == Identity::OWNER {
            return Ok(Rights::Current);
        }
        // Its connections are no data, and show who has yet to leave a removed node.
        if !matches!(call, ApiCall::Inquiry(Inquiry::Clients)) {
            self.check_membership(request, &route, context)?;
        }
        self.check_initialized(context)?;

        let (node, auth) = (&*context.node, context.store().auth());
        let verdict = self.callers.check(request, call.right(), auth);
        let mut is_behind = || self.unapplied.exist(node);
        let is_named = || self.callers.name(request.id.connection).is_some();
        let is_follower = || node.leader() != Some(node.id());

        let is_in_doubt = match (&verdict, route) {
            (Ok(()), Route::Log) => false,
            (_, Route::Log | Route::Leader) if is_behind() => return Err(behind()),
            (Err(_), Route::Log | Route::Leader) if is_named() && !node.has_leader() => return Err(behind()),
            (_, Route::Log | Route::Leader) | (Ok(()), Route::Linearizable) => false,
            (Err(_), Route::Local | Route::Snapshot) if !node.has_leader() => is_behind(),
            // A client without any proof costs the leader nothing.
            (Err(_), _) => is_named() || is_behind(),
            (Ok(()), Route::History) => auth.is_enabled() || is_behind(),
            (Ok(()), Route::Local) => is_behind(),
            (Ok(()), Route::Snapshot) => is_behind() || is_restoring(node),
            (Ok(()), Route::Forwarded) => is_follower() || is_behind(),
        };

        if is_in_doubt { Ok(Rights::Unconfirmed) } else { verdict.map(|()| Rights::Current) }
    }

    /// Checks that the token with which a connection has logged in is still valid. What it has begun before continues.
    fn check_token(
        &self,
        request: &PendingRequest,
        call: &ApiCall,
        context: &Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let connection = request.id.connection;
        if !context.store().is_auth_enabled() || !self.callers.has_expired(connection, context.now) {
            return Ok(());
        }

        // The status of users needs no right, but it tells a gateway who the caller is.
        let needs_user = call.right() != Right::None || matches!(call, ApiCall::Users(UserCall::Status));
        // A native stream of watches logs in only once. Its user could as well have kept a watch of all its keys open.
        let is_of_native_stream = matches!(call, ApiCall::Watch { .. }) && !self.callers.is_relayed(connection);

        if needs_user && !is_of_native_stream { Err(invalid_token()) } else { Ok(()) }
    }

    /// Checks that a request does not read the state of a node that has left the cluster.
    fn check_membership(
        &self,
        request: &PendingRequest,
        route: &Route,
        context: &Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let needs_membership = match route {
            // A leader takes part in these.
            Route::Linearizable | Route::Log | Route::Leader | Route::Forwarded => false,
            Route::History | Route::Local => true,
            // This may be the last copy of the data. Without users there is no socket of root to save it through.
            Route::Snapshot => context.store().is_auth_enabled() || !self.callers.is_local(request.id.connection),
        };
        if !needs_membership || !has_left(context.node) {
            return Ok(());
        }

        let message = "this node serves no data, because it was removed from the cluster or has not joined it; use another \
                       node. To save its state, run `raftctl backup --read local` on its machine, through raftd.sock in \
                       its data directory if users are enabled";
        Err(rejection(RequestErrorKind::NoLeader, message.to_owned()))
    }

    /// Checks that this node has applied every change of users in its log.
    pub(crate) fn check_applied(&mut self, context: &Context<'_, '_>) -> Result<(), RequestError> {
        self.check_initialized(context)?;
        if self.unapplied.exist(context.node) || is_restoring(context.node) { Err(behind()) } else { Ok(()) }
    }

    /// Returns the entry for a client's envelope, as it was sent.
    pub(crate) fn attribute(
        &self,
        request: &PendingRequest,
        principal: &Principal,
        encoded: Bytes,
        context: &Context<'_, '_>,
    ) -> Result<Bytes, RequestError> {
        if !context.store().is_auth_enabled() {
            return Ok(encoded);
        }

        let claimed = principal.as_bytes();
        if !claimed.is_empty() && self.callers.name(request.id.connection).map(str::as_bytes) != Some(claimed) {
            let message = "the principal of the request is not the user of its connection; leave it empty";
            return Err(rejection(RequestErrorKind::Denied, message.to_owned()));
        }

        Ok(request.identity.attribute(&encoded))
    }
}

/// The error for an entry that the store has denied.
pub(crate) fn refused(denial: Denial) -> RequestError {
    // This node had admitted the sender, so the users have changed since. The retry gets the verdict.
    if denial == Denial::Unauthenticated { behind() } else { denied(denial) }
}

/// Clients of every version retry after this kind.
pub(crate) fn behind() -> RequestError {
    let message = "this node cannot confirm that its users are up to date; retry, or use another node";
    rejection(RequestErrorKind::NoLeader, message.to_owned())
}

pub(super) fn invalid_token() -> RequestError {
    let message = "the token is invalid or has expired; authenticate with the password";
    rejection(RequestErrorKind::Unauthenticated, message.to_owned())
}

/// Whether this node knows that it is no member, so that no change of users will reach it.
pub(crate) fn has_left(node: &Node<'_>) -> bool {
    // After a restart it cannot tell whether its removal was committed, until a member says so. None may ever do that.
    let is_unlisted =
        || node.configuration().is_some_and(|listed| !listed.is_empty() && listed.member(node.id()).is_none());

    node.is_removed() || node.is_displaced() || (!node.has_leader() && is_unlisted())
}

fn is_restoring(node: &Node<'_>) -> bool {
    let snapshot = node.snapshot();
    node.feature_level() >= AUTH_LEVEL && snapshot.is_some_and(|snapshot| snapshot.last.index > node.applied_index())
}

/// Finds changes of users in the part of the log that is not applied yet. Each entry is examined once at most.
#[derive(Debug, Default)]
pub(super) struct UnappliedChanges {
    examined: LogPosition,
    last_change: LogIndex,
}

impl UnappliedChanges {
    pub(super) fn exist(&mut self, node: &Node<'_>) -> bool {
        let Some(log) = node.log().filter(|_| node.feature_level() >= AUTH_LEVEL) else {
            return false;
        };

        let applied = node.applied_index();
        if log.is_evicted(applied.next()) {
            // They cannot be examined before they are read back.
            return true;
        }

        if log.position(self.examined.index) != Some(self.examined) {
            // The log was truncated or compacted.
            *self = Self::default();
        }

        for entry in log.range(self.examined.index.max(applied).next(), log.last_index()) {
            if matches!(&entry.payload, Payload::Command(command) if LogEntry::may_change_users(command)) {
                self.last_change = entry.position.index;
            }
        }
        self.examined = log.last_position();

        self.last_change > applied
    }
}
