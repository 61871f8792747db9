//! Hands each command of the first release to the function in `execute` that does its work. Logs hold these commands, so
//! their effect is frozen.

use super::{Command, Effect, Outcome};
use crate::execute::{compare_and_swap, grant_lease, increment, renew_lease, revoke_lease, set, set_leased};
use crate::model::{MAX_KEYS_PER_COMMAND, MAX_VALUE_BYTES, Part, Refusal, Stamp, check_key, check_size};
use crate::store::Store;

/// Applies a command as one revision at cluster time `now`, or refuses it and changes nothing.
pub(crate) fn dispatch(store: &mut Store, command: &Command, now: Stamp) -> Result<Outcome, Refusal> {
    check_limits(command)?;
    let effect = match *command {
        Command::Set { ref key, ref value, if_absent } => Effect::Set { set: set(store, key, value, if_absent)? },
        Command::SetLeased { ref key, ref value, if_absent, lease } => {
            Effect::Set { set: set_leased(store, key, value, if_absent, lease, now)? }
        }
        Command::CompareAndSwap { ref key, ref expected, ref new } => {
            Effect::Swapped { swapped: compare_and_swap(store, key, expected, new)? }
        }
        Command::Increment { ref key, by } => Effect::Incremented { value: increment(store, key, by)? },
        Command::Delete { ref key } => {
            Effect::Deleted { keys: store.change(|change| change.remove(key)).into(), more: false }
        }
        Command::DeletePrefix { ref prefix } => {
            let (keys, more) = store.keys(prefix, MAX_KEYS_PER_COMMAND);
            store.remove(&keys);
            Effect::Deleted { keys: keys.len() as u64, more }
        }
        Command::Transact(ref transaction) => transaction.perform(store, now)?,
        Command::GrantLease { ttl_ms } => Effect::Leased { id: grant_lease(store, ttl_ms, now, false)?, ttl_ms },
        Command::KeepAlive { id } => Effect::Leased { id, ttl_ms: renew_lease(store, id, now)? },
        Command::RevokeLease { id } => revoke_lease(store, id).map(|(keys, more)| Effect::Revoked { keys, more })?,
    };
    Ok(Outcome { revision: store.revision(), effect })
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
