//! From a snapshot of etcd to a store.

use std::collections::BTreeMap;
use std::fmt::Display;

use etcd_api::KeyValue;
use etcd_api::snapshot::{Contents, Lease, Snapshot, SnapshotError, Source};
use kv_store::auth::{Change, PasswordHash, ROOT};
use kv_store::ops::MAX_OP_TTL_MS;
use kv_store::protocol::{Import, ImportedLease, ImportedValue, Quoted};
use kv_store::{FEATURE_LEVEL, Keys, KvStore, LeaseId, Revision};

use super::password;
use crate::translate::{auth, keys, lease_id};

/// Builds the store that a snapshot holds. It continues far above the snapshot's revision. `redis` gets the blocks of its
/// Redis data, in order.
///
/// # Errors
/// If the file is damaged, or holds something that raftd cannot.
pub fn restore(
    source: &dyn Source,
    redis: impl FnMut(&[u8]) -> Result<(), SnapshotError>,
) -> Result<KvStore, SnapshotError> {
    let (snapshot, mut store) = (Snapshot::open(source)?, KvStore::default());
    let contents = snapshot.contents();
    let nothing = Import { source_revision: Revision(contents.revision.cast_unsigned()), ..Import::default() };
    store.raise_feature_level(FEATURE_LEVEL);
    store.load(&nothing).map_err(|refusal| beyond("its revision", refusal))?;

    let leases: BTreeMap<LeaseId, _> = contents.leases.iter().filter_map(lease).collect();
    for (id, lease) in &leases {
        let import = Import { leases: [(*id, *lease)].into(), ..nothing.clone() };
        store.load(&import).map_err(|refusal| beyond(format_args!("the lease {id}"), refusal))?;
    }
    snapshot.for_each_key(|KeyValue { key, create_revision, mod_revision, version, value, lease }| {
        let value = ImportedValue {
            bytes: value,
            create_revision: Revision(create_revision.cast_unsigned()),
            mod_revision: Revision(mod_revision.cast_unsigned()),
            version: version.cast_unsigned(),
            // etcd also keeps a key whose lease is missing.
            lease: lease_id(lease).filter(|id| leases.contains_key(id)),
        };
        let import = Import { keys: [(key.clone(), Some(value))].into(), ..nothing.clone() };
        store.load(&import).map_err(|refusal| beyond(format_args!("the key {}", Quoted(&key)), refusal))
    })?;
    for change in users_and_roles(contents)? {
        let what = change.to_string();
        store.load_users(change).map_err(|error| beyond(format_args!("its users and roles ({what})"), error))?;
    }
    snapshot.for_each_redis_block(redis)?;
    Ok(store)
}

fn beyond(what: impl Display, why: impl Display) -> SnapshotError {
    SnapshotError::Invalid(format!("raftd cannot take {what}: {why}"))
}

fn lease(lease: &Lease) -> Option<(LeaseId, ImportedLease)> {
    let ms = |seconds: i64| seconds.max(1).cast_unsigned().saturating_mul(1_000).min(MAX_OP_TTL_MS);
    let (ttl_ms, left_ms) = match *lease.milliseconds {
        [ttl_ms, left_ms] => (ttl_ms, left_ms),
        _ => (ms(lease.ttl), ms(if lease.remaining_ttl > 0 { lease.remaining_ttl } else { lease.ttl })),
    };
    Some((lease_id(lease.id)?, ImportedLease { ttl_ms, left_ms, is_of_key: lease.is_of_key }))
}

fn users_and_roles(contents: &Contents) -> Result<Vec<Change<PasswordHash>>, SnapshotError> {
    let mut changes = Vec::new();
    // The role root is built in, and has all rights.
    for role in contents.roles.iter().filter(|role| role.name != ROOT) {
        changes.push(Change::AddRole { role: role.name.clone() });
        for granted in &role.permissions {
            let permission = auth::permission(granted.perm_type).map_err(|status| beyond("a permission", status))?;
            let keys = keys(&granted.key, &granted.range_end);
            // Older versions of etcd accept a range that has no keys.
            if !matches!(&keys, Keys::Range { from, to: Some(to) } if from >= to) {
                changes.push(Change::GrantPermission { role: role.name.clone(), keys, permission });
            }
        }
    }
    for user in &contents.users {
        let is_without = user.password.is_empty() || user.options.as_ref().is_some_and(|options| options.no_password);
        let unknown =
            || beyond(format_args!("the password of {:?}", user.name), "expected bcrypt with a cost of 4 to 20");
        let password = (!is_without).then(|| password::from_text(&user.password).ok_or_else(unknown)).transpose()?;
        changes.push(Change::AddUser { user: user.name.clone(), password });
        changes.extend(user.roles.iter().map(|role| Change::GrantRole { user: user.name.clone(), role: role.clone() }));
    }
    changes.extend(contents.is_auth_enabled.then_some(Change::EnableExisting));
    Ok(changes)
}
