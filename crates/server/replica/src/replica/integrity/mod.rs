//! What a server does about a disk or a state that is wrong.

pub(super) mod disk_full;
pub(super) mod log_repair;
pub(super) mod scrub;
pub(super) mod state_check;
