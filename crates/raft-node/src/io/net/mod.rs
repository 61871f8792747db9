//! The sockets of a node: how connections are accepted and dialled, and the tasks that serve them.

#[cfg(unix)]
pub(crate) mod accept;
#[cfg(unix)]
mod client_connection;
pub(crate) mod client_handle;
pub(crate) mod context;
#[cfg(unix)]
pub(crate) mod deadline;
#[cfg(unix)]
pub(crate) mod departure;
#[cfg(unix)]
pub(crate) mod dial;
pub(crate) mod event;
#[cfg(unix)]
mod frame_reader;
#[cfg(unix)]
pub(crate) mod handshake;
#[cfg(unix)]
pub(crate) mod limits;
#[cfg(unix)]
pub(crate) mod listeners;
#[cfg(unix)]
pub(crate) mod network;
#[cfg(unix)]
pub(crate) mod open_files;
#[cfg(unix)]
pub(crate) mod other_hosts;
#[cfg(unix)]
mod peer_connection;
pub(crate) mod peer_links;
#[cfg(unix)]
pub(crate) mod peer_router;
