//! What etcd keeps in its database. It is the same from version 3.4 on, except for entries that only concern its own log.

use bytes::Bytes;

use crate::messages::{Permission, UserAddOptions};

/// Each version of each key, by [`revision_key`].
pub(super) const KEYS: &str = "key";
pub(super) const LEASES: &str = "lease";
pub(super) const META: &str = "meta";
pub(super) const AUTH: &str = "auth";
pub(super) const USERS: &str = "authUsers";
pub(super) const ROLES: &str = "authRoles";
/// They describe the cluster that a snapshot is from, which a restore replaces.
pub(super) const OF_THE_CLUSTER: [&str; 4] = ["alarm", "cluster", "members", "members_removed"];
/// Our own, for the data of Redis clients: the blocks that a backup has for it, by their numbers. etcd keeps it, and never reads it.
pub(super) const REDIS: &str = "raftdRedis";

/// In [`META`]: up to which revision the history is compacted, or about to be.
pub(super) const COMPACTIONS: [&str; 2] = ["finishedCompactRev", "scheduledCompactRev"];
pub(super) const APPLIED_INDEX: &str = "consistent_index";
/// In [`AUTH`].
pub(super) const IS_ENABLED: &str = "authEnabled";
pub(super) const AUTH_REVISION: &str = "authRevision";

/// The checksum follows a multiple of this size, which is how it is recognized.
pub(super) const SECTOR_BYTES: u64 = 512;
pub(super) const CHECKSUM_BYTES: usize = 32;

/// A snapshot without its keys.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Contents {
    /// The store's revision.
    pub revision: i64,
    /// The leases.
    pub leases: Vec<Lease>,
    /// Whether requests need a user.
    pub is_auth_enabled: bool,
    /// The users.
    pub users: Vec<User>,
    /// The roles.
    pub roles: Vec<Role>,
}

/// `leasepb.Lease`, with fields of our own. etcd skips those, and drops them when it writes the lease again.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Lease {
    /// Its ID.
    #[prost(int64, tag = 1)]
    pub id: i64,
    /// Its TTL in seconds.
    #[prost(int64, tag = 2)]
    pub ttl: i64,
    /// The seconds that it has left; 0 if that is not recorded.
    #[prost(int64, tag = 3)]
    pub remaining_ttl: i64,
    /// The same two in milliseconds, or nothing.
    #[prost(uint64, repeated, tag = 1001)]
    pub milliseconds: Vec<u64>,
    /// Whether it is the TTL of a single key.
    #[prost(bool, tag = 1002)]
    pub is_of_key: bool,
}

/// `authpb.User`.
#[derive(Clone, PartialEq, prost::Message)]
pub struct User {
    /// Its name.
    #[prost(string, tag = 1)]
    pub name: String,
    /// The hash of its password in text form.
    #[prost(bytes = "bytes", tag = 2)]
    pub password: Bytes,
    /// Its roles, in order.
    #[prost(string, repeated, tag = 3)]
    pub roles: Vec<String>,
    /// Whether it has no password.
    #[prost(message, optional, tag = 4)]
    pub options: Option<UserAddOptions>,
}

/// `authpb.Role`.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Role {
    /// Its name.
    #[prost(string, tag = 1)]
    pub name: String,
    /// Its permissions, in the order of their keys.
    #[prost(message, repeated, tag = 2)]
    pub permissions: Vec<Permission>,
}

/// The key of the change with this number within a revision.
pub(super) fn revision_key(revision: i64, change: u64, is_deletion: bool) -> Vec<u8> {
    [&revision.to_be_bytes()[..], b"_", &change.to_be_bytes(), if is_deletion { b"t" } else { b"" }].concat()
}

/// The revision in such a key, and whether the change is a deletion.
pub(super) fn parse_revision_key(key: &[u8]) -> Option<(i64, bool)> {
    let (revision, rest) = key.split_first_chunk()?;
    let mark = rest.strip_prefix(b"_")?.get(8..).filter(|mark| matches!(mark, [] | [b't']))?;
    Some((i64::from_be_bytes(*revision), !mark.is_empty())).filter(|(revision, _)| *revision >= 0)
}
