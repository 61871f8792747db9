//! The driver of a real node: its threads, sockets and clock. This module acts; `server` decides.

#[cfg(unix)]
mod event_loop;
mod logging;
pub(crate) mod monotonic_clock;
pub(crate) mod net;
pub(crate) mod os_random;
pub(crate) mod remote;
#[cfg(unix)]
pub(crate) mod startup;
#[cfg(unix)]
mod threads;
