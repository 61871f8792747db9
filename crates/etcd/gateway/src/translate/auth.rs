//! Tokens and permissions.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use bytes::Bytes;
use etcd_api::{Code, Status, permission_type};
use kv_client::{Credentials, Keys, Permission, Token};
use kv_store::Stamp;

/// The token of etcd's clients: the native one with its user. Every node of the cluster accepts it.
pub(crate) fn token(user: &str, token: &Token) -> String {
    BASE64_URL_SAFE_NO_PAD.encode(postcard::to_vec(&(user, token)).expect("only memory is written to"))
}

/// The user that a token names, and its proof. A malformed token becomes one that is never valid, so the node decides about
/// both: it ignores them while users are not enabled.
pub(crate) fn parts(token: &str) -> (String, Token) {
    let bytes = BASE64_URL_SAFE_NO_PAD.decode(token.strip_prefix("Bearer ").unwrap_or(token)).unwrap_or_default();
    postcard::from_bytes(&bytes).unwrap_or_else(|_| (String::new(), Token::new(Stamp(0), [0; 32])))
}

/// Whether a token has the form of those that raftd issues.
pub(crate) fn names_a_user(token: &str) -> bool {
    !parts(token).0.is_empty()
}

pub(crate) fn credentials(token: &str) -> Credentials {
    let (user, token) = parts(token);
    Credentials::from_token(user, token)
}

pub(crate) fn permission(perm_type: i32) -> Result<Permission, Status> {
    match perm_type {
        permission_type::READ => Ok(Permission::Read),
        permission_type::WRITE => Ok(Permission::Write),
        permission_type::READWRITE => Ok(Permission::ReadWrite),
        _ => Err(Status::new(Code::InvalidArgument, "invalid permType: expected READ, WRITE or READWRITE")),
    }
}

/// The permissions of a role in the order of their keys, as etcd has them.
pub(crate) fn all_granted(permissions: &BTreeMap<Keys, Permission>) -> Result<Vec<etcd_api::Permission>, Status> {
    let mut all =
        permissions.iter().map(|(keys, permission)| granted(keys, *permission)).collect::<Result<Vec<_>, _>>()?;
    all.sort_by(|one, other| one.key.cmp(&other.key));
    Ok(all)
}

pub(crate) fn granted(keys: &Keys, permission: Permission) -> Result<etcd_api::Permission, Status> {
    let zero = || Bytes::from_static(&[0]);
    let perm_type = match permission {
        Permission::Read => permission_type::READ,
        Permission::Write => permission_type::WRITE,
        Permission::ReadWrite => permission_type::READWRITE,
        _ => return Err(Status::new(Code::Unimplemented, "the role has a permission that etcd's API cannot express")),
    };
    let key = if keys.start().is_empty() { zero() } else { keys.start().clone() };
    let range_end = if matches!(keys, Keys::Key(_)) { Bytes::new() } else { keys.end().unwrap_or_else(zero) };
    Ok(etcd_api::Permission { perm_type, key, range_end })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_permission_is_listed_as_it_was_granted() {
        for (key, range_end) in [("a", ""), ("a", "b"), ("a", "c"), ("a", "\0"), ("\0", "\0")] {
            let sent = etcd_api::Permission {
                perm_type: permission_type::WRITE,
                key: key.into(),
                range_end: range_end.into(),
            };
            assert_eq!(granted(&super::super::keys(&sent.key, &sent.range_end), Permission::Write), Ok(sent));
        }
    }
}
