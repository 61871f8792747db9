//! Between raftd's state and etcd's snapshots. For `raftd`.
//!
//! Both directions keep keys with their revisions and versions, leases, roles, users and the data of Redis clients. Neither keeps the history.
//!
//! The file has etcd's own format, so that `etcdutl` accepts it and there is a way back to etcd. The data of Redis clients goes
//! into a bucket that etcd never changes, so it stays valid while etcd runs on the file.

mod export;
mod password;
mod restore;

pub use self::export::Export;
pub use self::restore::restore;

#[cfg(test)]
mod tests;
