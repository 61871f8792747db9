//! Which member should lead, and why the leader has changed.

pub(super) mod leader_changes;
pub(super) mod priority;
pub(super) mod succession;
