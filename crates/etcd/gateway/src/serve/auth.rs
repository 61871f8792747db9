//! The service `Auth`, on the users and roles of raftd.

use etcd_api::{
    AuthRoleGetResponse, AuthRoleGrantPermissionRequest, AuthRoleRevokePermissionRequest, AuthRolesResponse,
    AuthStatusResponse, AuthUserAddRequest, AuthUserGrantRoleRequest, AuthUserListResponse, AuthUserRevokeRoleRequest,
    AuthenticateResponse, Code, Empty, HeaderResponse, Login, Name, PasswordChange, RoleName, Status,
};
use kv_client::{Change, Credentials, Directory, Keys, Password, Permission};
use kv_store::auth::ROOT;

use super::{Call, rights};
use crate::translate::{auth, errors, keys};

type Done = Result<HeaderResponse, Status>;

pub(crate) async fn authenticate(call: Call, Login { name, password }: Login) -> Result<AuthenticateResponse, Status> {
    if !status_of(&call).await? {
        return Err(errors::AUTH_NOT_ENABLED);
    }
    let credentials = Credentials::new(name.clone(), confidential(&call, password)?.ok_or(errors::AUTH_FAILED)?);
    // Any request logs in first.
    let verdict = call.node.client_with(&call.origin.caller, Some(credentials.clone()))?.auth_status().await;
    verdict.map_err(|error| if error.is_denied() { errors::AUTH_FAILED } else { errors::of(error) })?;
    let token = auth::token(&name, &credentials.token().ok_or(errors::AUTH_NOT_ENABLED)?);
    Ok(AuthenticateResponse { header: call.present_header().await?, token })
}

pub(crate) async fn status(call: Call, _: Empty) -> Result<AuthStatusResponse, Status> {
    Ok(AuthStatusResponse { enabled: status_of(&call).await?, header: call.present_header().await? })
}

pub(crate) async fn enable(call: Call, _: Empty) -> Done {
    let Directory { users, .. } = directory(&call).await?;
    let root = users.iter().find(|user| user.name == ROOT).ok_or(errors::ROOT_USER_MISSING)?;
    if !root.roles.iter().any(|role| role == ROOT) {
        return Err(errors::ROOT_ROLE_MISSING);
    }
    change(&call, Change::EnableExisting).await
}

pub(crate) async fn disable(call: Call, _: Empty) -> Done {
    change(&call, Change::Disable).await
}

pub(crate) async fn add_user(call: Call, request: AuthUserAddRequest) -> Done {
    if request.name.is_empty() {
        return Err(errors::USER_EMPTY);
    }
    let has_password = !request.options.is_some_and(|options| options.no_password);
    let password = if has_password { confidential(&call, request.password)? } else { None };
    change(&call, Change::AddUser { user: request.name, password }).await
}

pub(crate) async fn delete_user(call: Call, request: Name) -> Done {
    change(&call, Change::DeleteUser { user: request.name }).await
}

pub(crate) async fn change_password(call: Call, request: PasswordChange) -> Done {
    // Ignoring the hash would remove the password, and lock its user out.
    if request.password.is_empty() && !request.hashed_password.is_empty() {
        return Err(Status::new(Code::Unimplemented, "raftd cannot set a hashedPassword; send the password itself"));
    }
    change(&call, Change::SetPassword { user: request.name, password: confidential(&call, request.password)? }).await
}

pub(crate) async fn grant_role(call: Call, request: AuthUserGrantRoleRequest) -> Done {
    change(&call, Change::GrantRole { user: request.user, role: request.role }).await
}

pub(crate) async fn revoke_role(call: Call, request: AuthUserRevokeRoleRequest) -> Done {
    change(&call, Change::RevokeRole { user: request.name, role: request.role }).await
}

pub(crate) async fn add_role(call: Call, request: Name) -> Done {
    if request.name.is_empty() {
        return Err(errors::ROLE_EMPTY);
    }
    match change(&call, Change::AddRole { role: request.name.clone() }).await {
        // It is built in here, and etcd's instructions begin with adding it.
        Err(status) if status == errors::ROLE_EXISTS && request.name == ROOT => {
            Ok(HeaderResponse { header: call.present_header().await? })
        }
        done => done,
    }
}

pub(crate) async fn delete_role(call: Call, request: RoleName) -> Done {
    change(&call, Change::DeleteRole { role: request.role }).await
}

pub(crate) async fn grant_permission(call: Call, request: AuthRoleGrantPermissionRequest) -> Done {
    let granted = request.perm.ok_or(errors::PERMISSION_MISSING)?;
    let (keys, permission) = (keys(&granted.key, &granted.range_end), auth::permission(granted.perm_type)?);
    if request.name == ROOT {
        // It has them all. The list is read to check that the caller is root.
        directory(&call).await?;
        return Ok(HeaderResponse { header: call.present_header().await? });
    }
    change(&call, Change::GrantPermission { role: request.name, keys, permission }).await
}

pub(crate) async fn revoke_permission(call: Call, request: AuthRoleRevokePermissionRequest) -> Done {
    let keys = keys(&request.key, &request.range_end);
    let revoked = change(&call, Change::RevokePermission { role: request.role, keys }).await;
    revoked.map_err(|status| if status == errors::ROLE_NOT_GRANTED { errors::PERMISSION_NOT_GRANTED } else { status })
}

pub(crate) async fn users(call: Call, _: Empty) -> Result<AuthUserListResponse, Status> {
    let users = directory(&call).await?.users.into_iter().map(|user| user.name).collect();
    Ok(AuthUserListResponse { header: call.present_header().await?, users })
}

pub(crate) async fn user(call: Call, request: Name) -> Result<AuthRolesResponse, Status> {
    let is_own = |own: &Directory| own.users.iter().any(|user| user.name == request.name);
    let user = own_or_all(&call, is_own).await?.users.into_iter().find(|user| user.name == request.name);
    Ok(AuthRolesResponse { roles: user.ok_or(errors::USER_NOT_FOUND)?.roles, header: call.present_header().await? })
}

pub(crate) async fn roles(call: Call, _: Empty) -> Result<AuthRolesResponse, Status> {
    let Directory { users, roles, .. } = directory(&call).await?;
    // The built-in role is listed once a user has it.
    let root = users.into_iter().flat_map(|user| user.roles).find(|role| role == ROOT);
    let mut roles: Vec<_> = roles.into_iter().map(|role| role.name).chain(root).collect();
    roles.sort();
    Ok(AuthRolesResponse { header: call.present_header().await?, roles })
}

pub(crate) async fn role(call: Call, request: RoleName) -> Result<AuthRoleGetResponse, Status> {
    let is_own = |own: &Directory| own.roles.iter().any(|role| role.name == request.role);
    let perm = match own_or_all(&call, is_own).await?.roles.into_iter().find(|role| role.name == request.role) {
        Some(role) => auth::all_granted(&role.permissions)?,
        None if request.role == ROOT => vec![auth::granted(&Keys::Prefix("".into()), Permission::ReadWrite)?],
        None => return Err(errors::ROLE_NOT_FOUND),
    };
    Ok(AuthRoleGetResponse { header: call.present_header().await?, perm })
}

/// Whether users are enabled.
async fn status_of(call: &Call) -> Result<bool, Status> {
    let status = call.node.shared_client(&call.identity)?.auth_status().await;
    status.map(|status| status.is_enabled).map_err(|error| call.failure(error))
}

async fn directory(call: &Call) -> Result<Directory, Status> {
    call.node.shared_client(&call.identity)?.users_and_roles().await.map_err(|error| call.failure(error))
}

/// The caller's own user and roles if those suffice, and else all, which only root may read.
async fn own_or_all(call: &Call, suffice: impl FnOnce(&Directory) -> bool) -> Result<Directory, Status> {
    match rights::limited_account(call).await?.filter(suffice) {
        Some(own) => Ok(own),
        None => directory(call).await,
    }
}

async fn change(call: &Call, change: Change) -> Done {
    call.own_client()?
        .change_auth(change)
        .await
        .map(|revision| call.done(revision))
        .map_err(|error| call.failure(error))
}

/// A password from a connection that may carry one. An empty one is none: it never authenticates.
fn confidential(call: &Call, password: String) -> Result<Option<Password>, Status> {
    if password.is_empty() {
        return Ok(None);
    }
    if !call.node.takes_secrets_from(&call.origin.caller) {
        return Err(errors::NOT_CONFIDENTIAL);
    }
    Password::new(password).map(Some).map_err(|error| Status::new(Code::InvalidArgument, error.to_string()))
}
