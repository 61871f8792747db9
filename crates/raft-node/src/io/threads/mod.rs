//! The threads that block, so that the event loop need not.

pub(crate) mod log_reader;
pub(crate) mod log_writer;
pub(crate) mod machine;
pub(crate) mod snapshots;
