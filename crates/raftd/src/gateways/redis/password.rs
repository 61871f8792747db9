//! `--redis-password-file`, the counterpart of Redis' `requirepass`.
//!
//! Backups and the data browser reach Redis keys too, so the password must guard every protocol. It is therefore that of an
//! ordinary user. Each leader sets it before it serves: no two nodes race for it, and no connection is open that a change would revoke.
//!
//! Where this password is the only one, its user must be able to manage the cluster. A cluster that has other users keeps its other
//! keys from it.

use bytes::Bytes;
use kv_service::{REDIS_USER as USER, is_no_password};
use kv_store::auth::{Change, Directory, Keys, Password, Permission, ROOT, UserInfo};
use raft_node::Caller;
use tracing::{info, warn};

use crate::clients::login::LoginError;
use crate::clients::{Clients, LocalClientError};

/// All keys and channels of Redis, as permissions name them.
pub(super) const ALL_OF_REDIS: Keys = Keys::Prefix(Bytes::from_static(b"redis/"));
/// The role that has them.
const ROLE: &str = "redis-password";

/// Enables users, and lets `default` log in with `password`. It writes nothing if that is so already.
pub(super) async fn enforce(password: &Password, clients: &Clients) -> Result<(), LoginError> {
    let owner = clients.local.for_owner()?;
    let change = async |change: Change| {
        info!("applying the Redis password: {change}");
        owner.change_auth(change).await.map_err(LocalClientError::from)
    };
    let Directory { users, roles, .. } = owner.users_and_roles().await.map_err(LocalClientError::from)?;
    let find = |name| users.iter().find(|user| user.name == name);
    let role = if has_other_users(&users, clients) { ROLE } else { ROOT };

    if !clients.cluster.has_users() {
        let has_root = find(ROOT).is_some_and(|root| root.roles.iter().any(|role| role == ROOT));
        change(if has_root { Change::EnableExisting } else { Change::Enable { password: None } }).await?;
    }
    // The password comes last, so a user without one and without roles is what an interrupted leader has left.
    let is_new = find(USER).is_none_or(|user| user.roles.is_empty() && !user.has_password);
    if find(USER).is_none() {
        change(Change::AddUser { user: USER.to_owned(), password: None }).await?;
    }
    if is_new && role == ROLE {
        if !roles.iter().any(|role| role.name == ROLE) {
            change(Change::AddRole { role: ROLE.to_owned() }).await?;
        }
        change(Change::GrantPermission {
            role: ROLE.to_owned(),
            keys: ALL_OF_REDIS,
            permission: Permission::ReadWrite,
        })
        .await?;
    }
    if is_new {
        change(Change::GrantRole { user: USER.to_owned(), role: role.to_owned() }).await?;
    } else if find(USER).is_some_and(|user| user.roles.is_empty()) {
        warn!("the user {USER} has no role, so the Redis password permits nothing; see `raftctl user grant`");
    }
    if is_new || !is_current(password, clients).await? {
        change(Change::SetPassword { user: USER.to_owned(), password: Some(password.clone()) }).await?;
    }
    Ok(())
}

/// Whether there is any user besides those that the Redis password itself brings.
fn has_other_users(users: &[UserInfo], clients: &Clients) -> bool {
    let is_root_unused = clients.cluster.auth().password(ROOT).is_some_and(|(_, hash)| is_no_password(hash));
    users.iter().any(|user| user.name != USER && !(user.name == ROOT && is_root_unused))
}

/// The verdict is remembered, so the first client does not wait for it again.
async fn is_current(password: &Password, clients: &Clients) -> Result<bool, LoginError> {
    match clients.passwords.verify(&Caller::default(), USER, password.expose()).await {
        Ok(_) => Ok(true),
        Err(LoginError::WrongPassword) => Ok(false),
        Err(error) => Err(error),
    }
}
