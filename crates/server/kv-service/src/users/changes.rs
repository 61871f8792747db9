//! Changes of users and roles on their way to the log, and the initial password of root.

use std::time::Duration;

use bytes::Bytes;
use kv_store::SessionHeader;
use kv_store::api::{RequestError, RequestErrorKind};
use kv_store::auth::{AUTH_LEVEL, Change, Identity, PasswordHash, ROOT};
use kv_store::protocol::LogEntry;
use raft_core::Instant;

use super::{Purpose, REDIS_USER, Users, Work};
use crate::context::{Context, Node};
use crate::errors::rejection;
use crate::level::check_level;
use crate::passwords::is_no_password;
use crate::request::{PendingRequest, Waiting};

/// The pause between two attempts to enable users with the initial password.
const INITIAL_PAUSE: Duration = Duration::from_millis(100);

#[derive(Debug)]
pub(super) struct InitialRoot {
    hash: PasswordHash,
    next_attempt: Instant,
    /// Why the last attempt was not made.
    obstacle: String,
    /// Whether the log has changes of users that wait for a leader, as after a restart. Then the password may well be set.
    is_in_doubt: bool,
}

impl InitialRoot {
    pub(super) fn new(hash: PasswordHash) -> Self {
        Self {
            hash,
            next_attempt: Instant::default(),
            obstacle: "the cluster has no leader yet".to_owned(),
            is_in_doubt: false,
        }
    }
}

impl Users {
    pub(super) fn change(
        &mut self,
        request: Box<PendingRequest>,
        session: SessionHeader,
        change: Change,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        check_level(change.level(), "users", context.node)?;
        if matches!(change, Change::Enable { .. } | Change::EnableExisting) {
            check_peers(context.node)?;
        }

        // The daemon applies the Redis password as the owner, through a relayed connection.
        let is_of_daemon = request.identity == Identity::OWNER && self.callers.is_relayed(request.id.connection);
        if self.has_redis_password && !is_of_daemon {
            check_redis_password(&change)?;
        }

        match change.password().cloned() {
            Some(password) => {
                return self.enqueue(None, Work { request, password, purpose: Purpose::Change(session, change) });
            }
            None => propose(request, session, change.with_password(None), context),
        }
        Ok(())
    }

    /// A new cluster with an initial password is never open to everybody.
    pub(super) fn check_initialized(&self, context: &Context<'_, '_>) -> Result<(), RequestError> {
        let Some(initial) = self.initial_root.as_ref().filter(|_| !context.store().auth().was_enabled()) else {
            return Ok(());
        };

        let message = if initial.is_in_doubt {
            "this node cannot confirm its users until it has a leader; start a majority of the nodes".to_owned()
        } else {
            format!("this node serves nothing until the initial root password is set: {}", initial.obstacle)
        };
        Err(rejection(RequestErrorKind::NoLeader, message))
    }

    /// Returns the entry that sets the initial password, if it is due. Only the first one in the log has an effect.
    pub(crate) fn due_initialization(&mut self, context: &mut Context<'_, '_>) -> Option<Bytes> {
        self.initial_root.take_if(|_| context.store().auth().was_enabled());
        let initial = self.initial_root.as_mut().filter(|initial| initial.next_attempt <= context.now)?;
        initial.next_attempt = context.now.after(INITIAL_PAUSE);
        let has_changes = self.unapplied.exist(context.node);
        initial.is_in_doubt = has_changes && !context.node.has_leader();
        if has_changes || !context.node.has_leader() {
            return None;
        }
        let Err(error) = check_level(AUTH_LEVEL, "users", context.node).and_then(|()| check_peers(context.node)) else {
            "it is being committed".clone_into(&mut initial.obstacle);

            // A stand-in must not replace the password that root was given before users were enabled.
            let prepared = context.store().auth().password(ROOT).filter(|_| is_no_password(&initial.hash));
            let hash = prepared.map_or(&initial.hash, |(_, hash)| hash).clone();
            return Some(LogEntry::InitialRoot { sender: Identity::OWNER, hash }.encode());
        };
        if error.kind == RequestErrorKind::NotReady && error.message != initial.obstacle {
            tracing::warn!(target: "raftd::service::users", "cannot set the initial root password yet; serving no clients until then: {error}");
        }
        initial.obstacle = error.message;
        None
    }
}

pub(super) fn propose(
    request: Box<PendingRequest>,
    session: SessionHeader,
    change: Change<PasswordHash>,
    context: &mut Context<'_, '_>,
) {
    let entry = LogEntry::ChangeUsers { sender: request.identity, session, change: Box::new(change) }.encode();
    let deadline = request.deadline;
    context.node.propose(Waiting::client(request), entry, deadline);
}

/// Refuses a change that the next leader would undo when it applies its Redis password.
fn check_redis_password(change: &Change) -> Result<(), RequestError> {
    let cure = if let Change::AddUser { user, password: Some(_) } | Change::SetPassword { user, .. } = change
        && user == REDIS_USER
    {
        "sets the password of this user; change that setting on all nodes, and restart them"
    } else if matches!(change, Change::DeleteUser { user } if user == REDIS_USER) {
        "needs this user; revoke its roles, or first remove that setting from all nodes"
    } else if *change == Change::Disable {
        "keeps users enabled; first remove that setting from all nodes"
    } else {
        return Ok(());
    };

    let message = format!("the nodes' Redis password (--redis-password-file or RAFTD_REDIS_PASSWORD) {cure}");
    Err(rejection(RequestErrorKind::Invalid, message))
}

/// Peers vouch for the senders of the entries that they forward, so not everybody may pose as one.
fn check_peers(node: &Node<'_>) -> Result<(), RequestError> {
    let Some(id) = node.members_accepting_plaintext().first().map(|id| id.as_u64()) else { return Ok(()) };
    let message = format!(
        "node {id} accepts peers without TLS on an address other than loopback or through a proxy, or has not been \
         reached; start all members with --peer-cert-file and --peer-tls require first, or on a private network with \
         --allow-plaintext-passwords"
    );
    Err(rejection(RequestErrorKind::NotReady, message))
}
