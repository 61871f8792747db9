//! Requests about the cluster itself: its members, their status, their Redis data, and their protocol events.

pub(crate) mod log_copy;
mod members;
mod one_node;
pub(crate) mod redis_data;
pub(crate) mod status;
