//! The threads, sockets and clock of a node. This module acts; `replica` decides.

pub(crate) mod accept;
mod client_connection;
pub(crate) mod client_handle;
pub(crate) mod context;
pub(crate) mod data_dir;
pub(crate) mod dial;
pub(crate) mod event;
mod frame_reader;
pub(crate) mod handshake;
pub(crate) mod limits;
pub(crate) mod listeners;
pub(crate) mod log_reader;
pub(crate) mod log_writer;
pub(crate) mod machine_worker;
pub(crate) mod network;
pub(crate) mod open_files;
mod peer_connection;
pub(crate) mod peer_links;
pub(crate) mod peer_router;
mod resume;
pub(crate) mod snapshot_worker;
