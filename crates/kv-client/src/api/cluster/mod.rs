//! Requests about the cluster itself: its members, their status, and their protocol events.

mod members;
mod recording;
pub(crate) mod status;
