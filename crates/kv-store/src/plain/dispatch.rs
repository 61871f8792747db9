//! Hands each plain command to the function in `execute` that does its work. Logs hold these commands, so
//! their effect is frozen.

use bytes::Bytes;

use super::{Command, Effect};
use crate::execute::{self, Begun, Origin, Rules, Task, Written};
use crate::model::{Keys, MAX_KEY_BYTES, MAX_VALUE_BYTES, Op, OpResult, Part, Refusal, Stamp, check_size};
use crate::store::Store;

/// Applies a command as one revision at cluster time `now` and this feature level, or begins to. A refusal changes nothing.
pub(crate) fn dispatch(store: &mut Store, command: &Command, now: Stamp, level: u32) -> Result<Begun<Effect>, Refusal> {
    check_limits(command)?;

    let run = |op| Ok(Begun::Task(Task::run(op, Rules::of(Origin::Command, level))));
    Ok(Begun::Done(match *command {
        Command::Set { ref key, ref value, if_absent } => {
            Effect::Set { set: execute::set(store, key, value, if_absent)? }
        }
        Command::SetLeased { ref key, ref value, if_absent, lease } => {
            Effect::Set { set: execute::set_leased(store, key, value, if_absent, lease, now)? }
        }
        Command::CompareAndSwap { ref key, ref expected, ref new } => {
            Effect::Swapped { swapped: execute::compare_and_swap(store, key, expected, new)? }
        }
        Command::Increment { ref key, by } => Effect::Incremented { value: execute::increment(store, key, by)? },
        Command::Delete { ref key } => Effect::Deleted { keys: execute::delete(store, key).into(), more: false },
        Command::DeletePrefix { ref prefix } => return run(Op::Delete(Keys::Prefix(prefix.clone()))),
        Command::Transact(ref transaction) => return run(Op::Txn(transaction.clone().into())),
        Command::GrantLease { ttl_ms } => {
            Effect::Leased { id: execute::grant_lease(store, ttl_ms, now, false)?, ttl_ms }
        }
        Command::KeepAlive { id } => Effect::Leased { id, ttl_ms: execute::renew_lease(store, id, now)? },
        Command::RevokeLease { id } => match execute::revoke_lease(store, id, level)? {
            Begun::Done(written) => Effect::of(written, Some(command)).0,
            Begun::Task(task) => return Ok(Begun::Task(task)),
        },
    }))
}

impl Effect {
    /// The effect of a write and its encoded results, if it has them apart. `command` is the write, if it was one.
    ///
    /// Released programs match effects exhaustively, so there are no variants for the model: an operation counts as a
    /// transaction, and a compaction as a deletion of revisions.
    pub(crate) fn of(written: Written, command: Option<&Command>) -> (Self, Bytes) {
        let effect = match written {
            Written::Ran { succeeded, results } => {
                return (Self::Transacted { succeeded, results: Vec::new() }, results);
            }
            Written::Listed(results) => match (command, &*results) {
                (Some(Command::Transact(transaction)), _) => transaction.effect(results),
                (_, &[OpResult::Deleted { keys, more }]) => Self::Deleted { keys, more },
                (_, _) => unreachable!("only transactions and deletions of a prefix run as operations"),
            },
            Written::Granted { id, ttl_ms } => Self::Leased { id, ttl_ms },
            Written::Stored(set) => Self::Set { set },
            Written::Ended { keys, more } => Self::Revoked { keys, more },
            Written::Compacted { revisions, more } => Self::Deleted { keys: revisions, more },
        };

        (effect, Bytes::new())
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

pub(super) fn check_value(value: &[u8]) -> Result<(), Refusal> {
    check_size(Part::Value, value.len(), MAX_VALUE_BYTES)
}

pub(super) fn check_key(key: &[u8]) -> Result<(), Refusal> {
    crate::model::check_key(key, MAX_KEY_BYTES)
}
