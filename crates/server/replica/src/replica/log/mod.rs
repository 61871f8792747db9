//! The log beyond the protocol: entries that are on disk only, copies for an archive, and members that are behind.

pub(super) mod catch_up;
pub(super) mod evicted;
pub(super) mod log_copy;
