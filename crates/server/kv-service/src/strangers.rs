//! Clients on other hosts that have not proven who they are. They get only the status, unless users decide about their requests.

use std::collections::BTreeSet;

use kv_store::api::RequestError;
use raft_node::{Caller, ConnectionId};
use tracing::warn;

use crate::catch_up::CatchUp;
use crate::context::Context;
use crate::users::Users;

#[derive(Debug, Default)]
pub(crate) struct Strangers {
    connections: BTreeSet<ConnectionId>,
    /// Whether the node listens where they can reach it.
    pub(crate) are_expected: bool,
    /// Whether they can, and the node knows that there are no users.
    pub(crate) are_refused: bool,
}

impl Strangers {
    pub(crate) fn handle_connected(&mut self, connection: ConnectionId, caller: &Caller) {
        if caller.needs_users {
            self.connections.insert(connection);
        }
    }

    pub(crate) fn handle_left(&mut self, connection: ConnectionId) {
        self.connections.remove(&connection);
    }

    /// Decides about a request, on arrival and again when it reads: users may have been disabled while it has waited.
    pub(crate) fn check(
        &self,
        connection: ConnectionId,
        users: &mut Users,
        catch_up: CatchUp,
        context: &Context<'_, '_>,
    ) -> Result<(), RequestError> {
        if !self.connections.contains(&connection) || context.store().is_auth_enabled() {
            return Ok(());
        }

        // The cluster may have users that this node does not know yet. Its clients should then try another node.
        users.check_applied(context)?;
        Err(if catch_up == CatchUp::Done { RequestError::other_host() } else { crate::users::behind() })
    }

    /// Such a node looks ready, so its log and its status say why clients fail.
    pub(crate) fn observe(&mut self, users: &mut Users, catch_up: CatchUp, context: &Context<'_, '_>) {
        if !self.are_expected || context.store().is_auth_enabled() {
            self.are_refused = false;
        } else if !self.are_refused && catch_up == CatchUp::Done && users.check_applied(context).is_ok() {
            self.are_refused = true;
            warn!("{}", RequestError::other_host().message);
        }
    }
}
