//! What a program calls: the node that it starts, and the handle through which it writes, reads and administers.

// Rustdoc lists the methods of `Handle` in the order of their modules.
pub(crate) mod call;
pub(crate) mod handle;
mod leadership;
mod timers;
mod view;

#[cfg(unix)]
pub(crate) mod backup;
#[cfg(unix)]
pub(crate) mod node;
mod open_session;
