//! The threads, sockets and clock of a node. This module acts; `replica` decides.

#[cfg(unix)]
pub(crate) mod accept;
#[cfg(unix)]
mod client_connection;
pub(crate) mod client_handle;
pub(crate) mod context;
pub(crate) mod data_dir;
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
pub(crate) mod log_reader;
pub(crate) mod log_writer;
pub(crate) mod machine_worker;
#[cfg(unix)]
pub(crate) mod network;
#[cfg(unix)]
pub(crate) mod open_files;
#[cfg(unix)]
mod peer_connection;
pub(crate) mod peer_links;
#[cfg(unix)]
pub(crate) mod peer_router;
mod resume;
pub(crate) mod snapshot_worker;
