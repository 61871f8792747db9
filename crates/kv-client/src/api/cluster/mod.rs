//! Requests about the cluster itself: its members, their status, and their protocol events.

mod members;
mod one_node;
pub(crate) mod status;
