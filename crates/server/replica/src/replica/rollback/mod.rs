//! Disks that are rolled back or copied. `membership::copied_cluster` has the check for a copy of a whole cluster.

pub(super) mod detection;
pub(super) mod fork;
