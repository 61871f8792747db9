//! A machine whose state is on disk, and its snapshots.

pub mod machine;
pub mod snapshot;
