//! Between raftd's state and etcd's snapshots (ADR 0047). For `raftd`.
//!
//! Both directions keep keys with their revisions and versions, leases, roles, users and the data of Redis clients. Neither keeps the history.

mod export;
mod password;
mod restore;

pub use self::export::Export;
pub use self::restore::restore;

#[cfg(test)]
mod tests;
