//! The interfaces of earlier releases, as conversions to today's. Nothing else in the crate uses them.
//!
//! They are deprecated only under this workspace's own lints, which keeps our code away from them. Their users get no
//! warning, because the interface that replaces them is not promised to stay.
#![cfg_attr(clippy, allow(deprecated, reason = "they use each other"))]

mod former_names;
pub(crate) mod paths;
#[cfg_attr(clippy, deprecated(note = "only for earlier programs; use `Server::step`"))]
mod replica;
#[cfg_attr(clippy, deprecated(note = "only for earlier programs; use `Server::start`, `step` and `drain`"))]
mod server;
mod votes;
