//! What a node shows of itself: events for its log, counters, metrics and recordings. No decision depends on them.

pub mod counters;
pub mod event;
pub mod metrics;
pub(crate) mod recorder;
pub mod trouble;
