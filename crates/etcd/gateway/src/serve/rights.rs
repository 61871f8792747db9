//! Where etcd's rights differ from those of the native API.
//!
//! etcd allows every user to read the own account, and leases with readable keys. The gateway reads these as the node, and checks
//! here what the caller may see of them. etcd also requires a login for what the native status shows to all.

use bytes::Bytes;
use etcd_api::Status;
use kv_client::{Client, Directory, Keys};
use kv_store::auth::ROOT;

use super::{Call, Local};
use crate::node::Identity;
use crate::translate::errors;

/// Checks that the caller has a name, if users are enabled. As in etcd, that of a certificate need not be a user's.
pub(super) async fn require_name(call: &Call, local: &Local) -> Result<(), Status> {
    match &call.identity {
        Identity::Anonymous if local.has_users() => Err(errors::USER_EMPTY),
        Identity::Token(_) if local.has_users() => {
            let client = call.node.shared_client(&call.identity)?;
            client.readable_keys().await.map(drop).map_err(|error| call.failure(error))
        }
        Identity::Anonymous | Identity::Token(_) | Identity::User(_) | Identity::Owner => Ok(()),
    }
}

/// Checks that the caller has the role `root`, if users are enabled. The node decides about the hash, which needs no leader either.
pub(super) async fn require_root(call: &Call, local: &Local) -> Result<(), Status> {
    if !local.has_users() {
        return Ok(());
    }

    let client = call.node.shared_client(&call.identity)?;
    client.node_state_hash(None).await.map(drop).map_err(|error| call.failure(error))
}

/// Returns the caller's own user and roles if it is a user without the role `root`. The node decides about any other caller.
pub(super) async fn limited_account(call: &Call) -> Result<Option<Directory>, Status> {
    if call.identity == Identity::Anonymous {
        return Ok(None);
    }
    let status = call.node.shared_client(&call.identity)?.auth_status().await.map_err(|error| call.failure(error))?;
    let Some(name) = status.user else { return Ok(None) };

    let mut own = owner(call)?.users_and_roles().await.map_err(errors::of)?;
    own.users.retain(|user| user.name == name);
    let has_role = |wanted: &str| own.users.iter().flat_map(|user| &user.roles).any(|role| role == wanted);
    if own.users.is_empty() || has_role(ROOT) {
        return Ok(None);
    }

    own.roles.retain(|role| has_role(&role.name));
    Ok(Some(own))
}

/// A client with all rights. Nothing that it reads may reach the caller unchecked.
pub(super) fn owner(call: &Call) -> Result<Client, Status> {
    Ok(call.node.shared_client(&Identity::Owner)?.within(call.timeout))
}

/// The disjoint ranges that a caller may read, in order.
pub(super) struct Readable(Vec<Keys>);

impl Readable {
    /// Asks this node. After a linearizable read, its rights are at least as recent as what was read.
    pub(super) async fn of(call: &Call) -> Result<Self, Status> {
        call.client().await?.readable_keys().await.map(Self).map_err(|error| call.failure(error))
    }

    pub(super) fn check(&self, keys: &[Bytes]) -> Result<(), Status> {
        if keys.iter().all(|key| self.contains(key)) { Ok(()) } else { Err(errors::PERMISSION_DENIED) }
    }

    fn contains(&self, key: &Bytes) -> bool {
        let (started, _) = self.0.split_at(self.0.partition_point(|range| range.start() <= key));
        started.last().is_some_and(|range| range.contains(key))
    }
}
