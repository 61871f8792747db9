//! The effect of each command.
//!
//! Does not own: whether a command is a repeat (`session`).
//!
//! | file | decides |
//! |---|---|
//! | this one | commands of the first release, and the leader's |
//! | `ops`, `transaction` | operations; transactions of the first release as operations |
//! | `draft`, `compare`, `page` | what an operation does, and how much it may return |
//! | `rules` | the quota, the limits of leases, the arithmetic |

mod compare;
mod draft;
pub(crate) mod expected;
pub(crate) mod ops;
mod page;
mod rules;
mod transaction;

use self::rules::{NS_PER_MS, check_lease_count, check_quota, check_value, incremented, ttl_ns};
use crate::model::{
    ClusterCommand, EXPIRED_KEYS_PER_COMMAND, LeaseEnd, LeaseId, MAX_KEYS_PER_COMMAND, MAX_TTL_MS, Refusal, Stamp,
    check_key,
};
use crate::store::{Key, Store};
use crate::v1::{Command, Effect, LeaseChoice, Outcome};

/// Applies a command as one revision at cluster time `now`, or refuses it and changes nothing.
pub(crate) fn execute(store: &mut Store, command: &Command, now: Stamp) -> Result<Outcome, Refusal> {
    check_limits(command)?;
    let effect = match command {
        Command::GrantLease { ttl_ms } => grant(store, *ttl_ms, now, false).map(|id| leased(id, *ttl_ms))?,
        Command::KeepAlive { id } => keep_alive(store, *id, now)?,
        Command::RevokeLease { id } => revoke(store, *id)?,
        Command::SetLeased { key, value, if_absent, lease } => set_leased(store, key, value, *if_absent, *lease, now)?,
        Command::Set { key, value, if_absent } => {
            let set = !(*if_absent && store.value(key).is_some());
            if set {
                put(store, key, value, None)?;
            }
            Effect::Set { set }
        }
        Command::Delete { key } => {
            Effect::Deleted { keys: store.change(|change| change.remove(key)).into(), more: false }
        }
        Command::DeletePrefix { prefix } => {
            let (keys, more) = store.keys(prefix, MAX_KEYS_PER_COMMAND);
            remove(store, &keys);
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

/// Applies a command of the leader.
pub(crate) fn execute_for_cluster(store: &mut Store, command: &ClusterCommand, now: Stamp) -> Outcome {
    match *command {
        ClusterCommand::Compact { aged, history_bytes } => store.compact(aged, history_bytes),
        ClusterCommand::Expire => expire(store, now),
        ClusterCommand::SetQuota { quota_bytes } => store.set_quota(quota_bytes),
    }
    Outcome { revision: store.revision(), effect: Effect::Kept }
}

/// Writes a value if there is room for it.
fn put(store: &mut Store, key: &[u8], value: &[u8], lease: Option<LeaseId>) -> Result<(), Refusal> {
    check_room(store, key, value)?;
    store.change(|change| change.put(key, value, lease, false));
    Ok(())
}

/// Deletes keys, which are in order, in one revision.
fn remove(store: &mut Store, keys: &[Key]) {
    store.change(|change| keys.iter().for_each(|key| _ = change.remove(key.bytes())));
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
    remove_with_lease(store, &keys, LeaseEnd::Revoked);
    if !more {
        store.leases_mut().remove(id);
    }
    Ok(Effect::Revoked { keys: keys.len() as u64, more })
}

/// Expires the leases that are due.
fn expire(store: &mut Store, now: Stamp) {
    let mut keys = Vec::new();
    let mut ended = Vec::new();
    for id in store.leases().ended(now) {
        let Some(lease) = store.leases().get(id) else { continue };
        let room = EXPIRED_KEYS_PER_COMMAND - keys.len();
        keys.extend(lease.keys.iter().take(room).cloned());
        if lease.keys.len() > room || ended.len() == EXPIRED_KEYS_PER_COMMAND {
            break;
        }
        ended.push(id);
    }
    keys.sort_unstable();
    remove_with_lease(store, &keys, LeaseEnd::Expired);
    ended.into_iter().for_each(|id| store.leases_mut().remove(id));
}

fn remove_with_lease(store: &mut Store, keys: &[Key], end: LeaseEnd) {
    remove(store, keys);
    if !keys.is_empty() {
        store.note_lease_end(end);
    }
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
