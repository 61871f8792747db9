//! Parts of an entry, read without the rest: for estimates, prefetching and admission, which decide no result.

use std::convert::Infallible;

use bytes::Bytes;
use serde::Deserialize;
use xxhash_rust::xxh3::xxh3_64;

use super::any::AnyWrite;
use super::entry::split_sender;
use super::envelope::{AnyEnvelope, SessionHeader, command_of, session_of};
use crate::model::{Access, Accesses, KeysRef, Write};
use crate::plain::Command;

/// The beginning of a [`Command`], with the same numbers of variants.
#[derive(Deserialize)]
enum Beginning<'a> {
    Set(&'a [u8]),
    Delete(&'a [u8]),
    DeletePrefix,
    CompareAndSwap(&'a [u8]),
    Increment(&'a [u8]),
    Transact,
    SetLeased(&'a [u8]),
    GrantLease,
    KeepAlive,
    RevokeLease,
}

/// A larger write is bulk work, even if it only deletes.
const MAX_RELEASE_BYTES: usize = 16 << 10;

/// What a write means to a node that cannot take all of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Intent {
    /// It renews a lease.
    Renew,
    /// It revokes a lease, or only deletes keys that it names. That is how every kind of lock is released.
    Release,
    /// Anything else.
    Change,
}

impl Intent {
    /// That of the write in `entry`.
    pub fn of_entry(entry: &Bytes) -> Self {
        match beginning(entry) {
            Some(Beginning::KeepAlive) => Self::Renew,
            Some(Beginning::Delete(_) | Beginning::RevokeLease) => Self::Release,
            Some(Beginning::Transact) | None if entry.len() <= MAX_RELEASE_BYTES => match write_of(entry) {
                Some(AnyWrite::Model(write)) => Self::of_write(&write),
                Some(AnyWrite::Plain(command)) => Self::of_command(&command),
                None => Self::Change,
            },
            Some(
                Beginning::Set(_)
                | Beginning::DeletePrefix
                | Beginning::CompareAndSwap(_)
                | Beginning::Increment(_)
                | Beginning::Transact
                | Beginning::SetLeased(_)
                | Beginning::GrantLease,
            )
            | None => Self::Change,
        }
    }

    /// That of a command.
    pub fn of_command(command: &Command) -> Self {
        match command {
            Command::KeepAlive { .. } => Self::Renew,
            Command::RevokeLease { .. } => Self::Release,
            Command::Delete { .. } | Command::Transact(_) if !command.adds_data() => Self::of_deletions(command),
            Command::Set { .. }
            | Command::Delete { .. }
            | Command::DeletePrefix { .. }
            | Command::CompareAndSwap { .. }
            | Command::Increment { .. }
            | Command::Transact(_)
            | Command::SetLeased { .. }
            | Command::GrantLease { .. } => Self::Change,
        }
    }

    /// That of a write of the model.
    pub fn of_write(write: &Write) -> Self {
        match write {
            Write::Op(op) | Write::Outlined(op, _) if !op.adds_data() => Self::of_deletions(op),
            Write::Op(_)
            | Write::Outlined(..)
            | Write::GrantLease { .. }
            | Write::Compact(_)
            | Write::Import(_)
            | Write::Roster(_) => Self::Change,
        }
    }

    /// That of a write that sets no key.
    fn of_deletions(write: &impl Accesses) -> Self {
        let mut deletes = false;
        let names_all = write.check_each(&mut |access| {
            let Access::Write(keys) = access else { return Ok(()) };
            deletes = true;
            if matches!(keys, KeysRef::Key(_)) { Ok(()) } else { Err(()) }
        });

        if deletes && names_all.is_ok() { Self::Release } else { Self::Change }
    }
}

/// Hashes of the keys that the write in `entry` names and may change, or of the lease that it grants or revokes.
pub fn subjects(entry: &Bytes) -> Vec<u64> {
    let Some(write) = write_of(entry) else { return Vec::new() };
    if let AnyWrite::Plain(Command::RevokeLease { id }) | AnyWrite::Model(Write::GrantLease { id: Some(id), .. }) =
        write
    {
        return vec![id.0.get()];
    }

    let mut hashes = Vec::new();
    let Ok(()) = write.check_each::<Infallible>(&mut |access| {
        if let Access::Write(KeysRef::Key(key)) = access {
            hashes.push(xxh3_64(key));
        }
        Ok(())
    });
    hashes
}

fn write_of(entry: &Bytes) -> Option<AnyWrite> {
    Some(AnyEnvelope::decode(entry, without_sender(entry)).ok()?.write)
}

fn without_sender(entry: &[u8]) -> &[u8] {
    split_sender(entry).map_or(entry, |(_, action)| action)
}

fn beginning(entry: &[u8]) -> Option<Beginning<'_>> {
    postcard::from_bytes(command_of(without_sender(entry))?).ok()
}

/// The session of a client's write; `None` for a change of users, and for an entry of the cluster itself.
pub fn session_of_write(entry: &[u8]) -> Option<SessionHeader> {
    session_of(without_sender(entry))
}

/// The key of the command in `entry`; `None` for any other entry than a command on one key.
pub(crate) fn only_key(entry: &[u8]) -> Option<&[u8]> {
    match beginning(entry)? {
        Beginning::Set(key)
        | Beginning::Delete(key)
        | Beginning::CompareAndSwap(key)
        | Beginning::Increment(key)
        | Beginning::SetLeased(key) => Some(key),
        Beginning::DeletePrefix
        | Beginning::Transact
        | Beginning::GrantLease
        | Beginning::KeepAlive
        | Beginning::RevokeLease => None,
    }
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU64;

    use super::*;
    use crate::model::{Compare, Get, Identity, Keys, Op, Put, Txn};
    use crate::{ClientId, ClusterCommand, LeaseChoice, LeaseId, Operation, Principal, Stamp, Test, Transaction};

    fn session() -> SessionHeader {
        SessionHeader::only(ClientId(7), Stamp(1), Stamp(2))
    }

    fn entry_of(op: Op) -> Bytes {
        Identity::OWNER.attribute(&Write::Op(op).seal(&session(), &Principal::nobody()))
    }

    fn guarded(then: Vec<Op>) -> Op {
        Op::Txn(Txn {
            compares: vec![Compare::new(Keys::Key("guard".into()), Test::Present)],
            then,
            otherwise: Vec::new(),
        })
    }

    #[test]
    fn only_a_write_that_deletes_named_keys_and_nothing_else_is_a_release() {
        let delete = || Op::Delete(Keys::Key("lock".into()));
        let get = || Op::Get(Get::all(Keys::Prefix("l".into())));
        for op in [delete(), guarded(vec![get(), guarded(vec![delete()])])] {
            assert_eq!(Intent::of_entry(&entry_of(op)), Intent::Release);
        }

        let others = [Op::Put(Put::new("other", "value")), Op::Delete(Keys::Prefix("l".into()))];
        let mixed = others.map(|other| guarded(vec![delete(), other]));
        for op in mixed.into_iter().chain([guarded(vec![get()]), guarded(vec![delete(); MAX_RELEASE_BYTES])]) {
            assert_eq!(Intent::of_entry(&entry_of(op)), Intent::Change);
        }

        let then = vec![Operation::Delete { key: "lock".into() }];
        let simple =
            session().seal(&Principal::nobody(), &Command::Transact(Transaction { then, ..Transaction::default() }));
        assert_eq!(Intent::of_entry(&simple), Intent::Release);
    }

    #[test]
    fn a_release_shares_a_subject_only_with_what_it_undoes() {
        let seal = |command| session().seal(&Principal::nobody(), &command);
        let unlock = subjects(&seal(Command::Delete { key: "guard".into() }));
        assert_eq!(subjects(&entry_of(Op::Put(Put::new("guard", "holder")))), unlock);
        assert!(!subjects(&entry_of(guarded(vec![Op::Put(Put::new("data", "value"))]))).contains(&unlock[0]));

        let id = LeaseId(NonZeroU64::MIN);
        let grant = Write::GrantLease { id: Some(id), ttl_ms: 1 }.seal(&session(), &Principal::nobody());
        assert_eq!(subjects(&grant), subjects(&seal(Command::RevokeLease { id })));
    }

    #[test]
    fn they_are_those_of_the_command_with_or_without_a_sender() {
        let (key, value, if_absent) = (|| Bytes::from("key"), || Bytes::from("value"), false);
        let with_key = [
            Command::Set { key: key(), value: value(), if_absent },
            Command::Delete { key: key() },
            Command::CompareAndSwap { key: key(), expected: value(), new: value() },
            Command::Increment { key: key(), by: 1 },
            Command::SetLeased { key: key(), value: value(), if_absent, lease: LeaseChoice::Own { ttl_ms: 1 } },
        ];
        let without = [
            Command::DeletePrefix { prefix: key() },
            Command::Transact(Transaction::default()),
            Command::GrantLease { ttl_ms: 1 },
            Command::KeepAlive { id: LeaseId(NonZeroU64::MIN) },
            Command::RevokeLease { id: LeaseId(NonZeroU64::MIN) },
        ];
        let (session, principal) = (session(), Principal::new(value()));
        for command in with_key.iter().chain(&without) {
            let entry = session.seal(principal.as_ref().unwrap(), command);
            let expected = with_key.contains(command).then_some(&b"key"[..]);
            assert_eq!(only_key(&entry), expected, "{command:?}");
            assert_eq!(only_key(&Identity::OWNER.attribute(&entry)), expected, "{command:?}");
            assert_eq!(session_of_write(&Identity::OWNER.attribute(&entry)), Some(session));
            assert_eq!(Intent::of_entry(&entry), Intent::of_command(command));
            assert_eq!(Intent::of_entry(&entry) == Intent::Renew, matches!(command, Command::KeepAlive { .. }));
            assert!((0..entry.len()).all(|end| only_key(&entry[..end]).is_none_or(|found| Some(found) == expected)));
        }
        assert_eq!(only_key(&ClusterCommand::Expire.encode()), None);
    }
}
