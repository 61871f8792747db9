//! What can be requested.

pub(crate) mod backup;
mod builders;
pub(crate) mod cluster;
pub(crate) mod kv;
pub(crate) mod lock;
pub(crate) mod txn;
mod users;
