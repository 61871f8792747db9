//! Parts of an entry, read without the rest: for estimates, prefetching and admission, which decide no result.

use serde::Deserialize;

use super::entry::split_sender;
use super::envelope::{SessionHeader, command_of, session_of};

/// The beginning of a [`Command`](crate::Command), with the same numbers of variants.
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

/// Whether `entry` renews a lease.
pub fn is_renewal(entry: &[u8]) -> bool {
    matches!(beginning(entry), Some(Beginning::KeepAlive))
}

/// The key of the command in `entry`; `None` for any other entry than a command on one key.
pub(crate) fn only_key(entry: &[u8]) -> Option<&[u8]> {
    match beginning(entry)? {
        Beginning::Set(key)
        | Beginning::Delete(key)
        | Beginning::CompareAndSwap(key)
        | Beginning::Increment(key)
        | Beginning::SetLeased(key) => Some(key),
        Beginning::DeletePrefix | Beginning::Transact | Beginning::GrantLease | Beginning::KeepAlive => None,
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;
    use crate::model::Identity;
    use crate::{ClientId, ClusterCommand, Command, LeaseChoice, LeaseId, Principal, Stamp, Transaction};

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
            Command::KeepAlive { id: LeaseId(std::num::NonZeroU64::MIN) },
        ];
        let (session, principal) = (SessionHeader::only(ClientId(7), Stamp(1), Stamp(2)), Principal::new(value()));
        for command in with_key.iter().chain(&without) {
            let entry = session.seal(principal.as_ref().unwrap(), command);
            let expected = with_key.contains(command).then_some(&b"key"[..]);
            assert_eq!(only_key(&entry), expected, "{command:?}");
            assert_eq!(only_key(&Identity::OWNER.attribute(&entry)), expected, "{command:?}");
            assert_eq!(session_of_write(&Identity::OWNER.attribute(&entry)), Some(session));
            assert_eq!(is_renewal(&entry), matches!(command, Command::KeepAlive { .. }));
            assert!((0..entry.len()).all(|end| only_key(&entry[..end]).is_none_or(|found| Some(found) == expected)));
        }
        assert_eq!(only_key(&ClusterCommand::Expire.encode()), None);
    }
}
