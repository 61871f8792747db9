//! Servers and clients as processes on this machine: what `cargo xtask cluster`, the benches and the tests share.
//!
//! | module | does |
//! |---|---|
//! | [`cargo`] | builds the programs |
//! | [`certificates`] | creates CAs and certificates |
//! | [`hosts`] | creates hosts with a slow or faulty network between them |
//! | [`log`] | reads the end of a log |
//! | [`ports`] | reserves ports that no other cluster takes |
//! | [`process`] | starts a process, waits for its `ready` line, signals it, and kills it when dropped |
//! | [`skips`] | records the tests that this machine cannot run |
//! | [`wait`] | waits for file descriptors, with a timeout |
//!
//! The programs are run, never linked, so that `cargo xtask` compiles quickly.

pub mod cargo;
pub mod certificates;
pub mod hosts;
pub mod log;
mod platform;
pub mod ports;
pub mod process;
pub mod skips;
pub mod wait;

pub use hosts::Hosts;
pub use ports::Ports;
pub use process::Process;

/// Whether the programs are built with their portable forms, although the system may have more.
pub const IS_PORTABLE: bool = cfg!(feature = "portable");
