//! Servers and clients as processes on this machine: what `cargo xtask cluster`, the benches and the tests share.
//!
//! [`Server`] launches every real node, with the flags of its [`System`].
//!
//! The programs are run, never linked, so that `cargo xtask` compiles quickly.

pub mod cargo;
pub mod certificates;
pub mod child;
pub mod log;
pub mod numbers;
pub mod patience;
pub mod ports;
pub mod process;
mod server;
pub mod shipped;
pub mod skips;
mod system;
pub mod tools;
pub mod usage;
pub mod wait;

pub use ports::Ports;
pub use process::Process;
pub use server::Server;
pub use system::{Peers, System};

/// Whether the programs are built with their portable forms, although the system may have more.
pub const IS_PORTABLE: bool = cfg!(feature = "portable");
