//! What a program calls: the node that it starts, and the handle through which it writes, reads and administers.

#[cfg(unix)]
pub(crate) mod backup;
pub(crate) mod call;
pub(crate) mod handle;
mod leadership;
#[cfg(unix)]
pub(crate) mod node;
mod open_session;
mod view;
