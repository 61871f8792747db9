//! What the commands of the first release do. Logs hold them, so their effect is frozen.
//!
//! **Never execute [`Command::Set`] as a put of the model.** The model's first write moves an empty store to revision 1 and
//! changes the version of snapshots, and it allows larger values. A replayed log, or a cluster of two releases, would diverge.

use super::{Command, Effect, LeaseChoice, Outcome};
use crate::execute::{check_lease_count, check_quota, incremented, ttl_ns};
use crate::model::{
    LeaseEnd, LeaseId, MAX_KEYS_PER_COMMAND, MAX_TTL_MS, MAX_VALUE_BYTES, Part, Refusal, Stamp, check_key, check_size,
};
use crate::store::{NS_PER_MS, Store};

/// Applies a command as one revision at cluster time `now`, or refuses it and changes nothing.
pub(crate) fn execute(store: &mut Store, command: &Command, now: Stamp) -> Result<Outcome, Refusal> {
    check_limits(command)?;
    let effect = match command {
        Command::GrantLease { ttl_ms } => grant(store, *ttl_ms, now, false).map(|id| leased(id, *ttl_ms))?,
        Command::KeepAlive { id } => keep_alive(store, *id, now)?,
        Command::RevokeLease { id } => revoke(store, *id)?,
        Command::SetLeased { key, value, if_absent, lease } => set_leased(store, key, value, *if_absent, *lease, now)?,
        Command::Set { key, value, if_absent } => set(store, key, value, *if_absent)?,
        Command::Delete { key } => {
            Effect::Deleted { keys: store.change(|change| change.remove(key)).into(), more: false }
        }
        Command::DeletePrefix { prefix } => {
            let (keys, more) = store.keys(prefix, MAX_KEYS_PER_COMMAND);
            store.remove(&keys);
            Effect::Deleted { keys: keys.len() as u64, more }
        }
        Command::CompareAndSwap { key, expected, new } => {
            let lease = store.value(key).filter(|value| *value.bytes == **expected).map(|value| value.lease);
            if let Some(lease) = lease {
                put(store, key, new, lease)?;
            }
            Effect::Swapped { swapped: lease.is_some() }
        }
        Command::Increment { key, by } => {
            let old = store.value(key);
            let value = incremented(old.map(|old| &*old.bytes), *by)?;
            put(store, key, value.to_string().as_bytes(), old.and_then(|old| old.lease))?;
            Effect::Incremented { value }
        }
        Command::Transact(transaction) => transaction.perform(store, now)?,
    };
    Ok(Outcome { revision: store.revision(), effect })
}

/// The plain `set` of every client, and the plain `Put` of etcd's.
fn set(store: &mut Store, key: &[u8], value: &[u8], if_absent: bool) -> Result<Effect, Refusal> {
    let set = !(if_absent && store.value(key).is_some());
    if set {
        put(store, key, value, None)?;
    }
    Ok(Effect::Set { set })
}

/// Writes a value if there is room for it.
fn put(store: &mut Store, key: &[u8], value: &[u8], lease: Option<LeaseId>) -> Result<(), Refusal> {
    check_room(store, key, value)?;
    store.change(|change| change.put(key, value, lease, false));
    Ok(())
}

/// Whether there is room for this value of a key. Its present value is looked up only near the quota.
fn check_room(store: &Store, key: &[u8], value: &[u8]) -> Result<(), Refusal> {
    if store.has_room_for(key, value.len()) { Ok(()) } else { check_quota(store, store.growth(key, value.len())) }
}

// --- leases ------------------------------------------------------------------------------------------------------

const fn leased(id: LeaseId, ttl_ms: u64) -> Effect {
    Effect::Leased { id, ttl_ms }
}

fn grant(store: &mut Store, ttl_ms: u64, now: Stamp, is_of_key: bool) -> Result<LeaseId, Refusal> {
    let ttl_ns = ttl_ns(ttl_ms, MAX_TTL_MS)?;
    check_lease_count(store.leases().len())?;
    Ok(store.leases_mut().grant(ttl_ns, now, is_of_key))
}

fn keep_alive(store: &mut Store, id: LeaseId, now: Stamp) -> Result<Effect, Refusal> {
    if !store.leases_mut().keep_alive(id, now) {
        return Err(Refusal::NoSuchLease { id });
    }
    let ttl_ns = store.leases().get(id).map_or(0, |lease| lease.ttl_ns);
    Ok(leased(id, ttl_ns / NS_PER_MS))
}

fn set_leased(
    store: &mut Store,
    key: &[u8],
    value: &[u8],
    if_absent: bool,
    choice: LeaseChoice,
    now: Stamp,
) -> Result<Effect, Refusal> {
    if let LeaseChoice::Granted(id) = choice
        && store.leases().live(id, now).is_none()
    {
        return Err(Refusal::NoSuchLease { id });
    }
    if if_absent && store.value(key).is_some() {
        return Ok(Effect::Set { set: false });
    }
    check_room(store, key, value)?;
    let lease = match choice {
        LeaseChoice::Granted(id) => id,
        LeaseChoice::Own { ttl_ms } => grant(store, ttl_ms, now, true)?,
    };
    store.change(|change| change.put(key, value, Some(lease), false));
    Ok(Effect::Set { set: true })
}

fn revoke(store: &mut Store, id: LeaseId) -> Result<Effect, Refusal> {
    let Some(lease) = store.leases().get(id) else { return Err(Refusal::NoSuchLease { id }) };
    let keys: Vec<_> = lease.keys.iter().take(MAX_KEYS_PER_COMMAND).cloned().collect();
    let more = lease.keys.len() > keys.len();
    store.remove_with_lease(&keys, LeaseEnd::Revoked);
    if !more {
        store.leases_mut().remove(id);
    }
    Ok(Effect::Revoked { keys: keys.len() as u64, more })
}

fn check_limits(command: &Command) -> Result<(), Refusal> {
    match command {
        Command::Set { key, value, .. } | Command::SetLeased { key, value, .. } => {
            check_key(key)?;
            check_value(value)
        }
        // The expected value is only compared. Over the limit, it equals no value.
        Command::CompareAndSwap { key, expected: _, new } => {
            check_key(key)?;
            check_value(new)
        }
        Command::Delete { key } | Command::Increment { key, by: _ } => check_key(key),
        // Any prefix is valid: the empty one is that of all keys, one over the limit that of none.
        Command::DeletePrefix { prefix: _ }
        | Command::GrantLease { ttl_ms: _ }
        | Command::KeepAlive { id: _ }
        | Command::RevokeLease { id: _ } => Ok(()),
        Command::Transact(transaction) => transaction.check(),
    }
}

pub(super) fn check_value(value: &[u8]) -> Result<(), Refusal> {
    check_size(Part::Value, value.len(), MAX_VALUE_BYTES)
}
