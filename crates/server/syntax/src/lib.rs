//! Durations, sizes, paths and addresses as people write them, and the progress line, for `raftd`, its tools and `raftctl`.
//!
//! ```
//! assert_eq!(raftd_syntax::units::parse_bytes("64KiB"), Ok(65_536));
//! ```
//!
//! Its public API is what the crate `raftd` exports again.

#[cfg(feature = "settings")]
mod address;
#[cfg(feature = "settings")]
#[doc(hidden)]
pub mod lists;
pub mod path;
#[cfg(feature = "settings")]
mod problem;
#[doc(hidden)]
pub mod progress;
pub mod units;

#[cfg(feature = "settings")]
pub use self::{
    address::{AddressError, HostPort},
    problem::{Problem, UnknownLogFormat},
};

/// The README's example is compiled as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
