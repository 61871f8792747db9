//! What `raftd`, its tools and `raftctl` all read or write: durations, sizes, paths and addresses as people write them, the first
//! bytes of files, and the progress line.
//!
//! ```
//! assert_eq!(raftd_syntax::units::parse_bytes("64KiB"), Ok(65_536));
//! ```
//!
//! Its public API is what the crate `raftd` exports again.

#[cfg(feature = "settings")]
mod address;
pub mod file_kinds;
#[cfg(feature = "settings")]
pub mod lists;
pub mod path;
#[cfg(feature = "settings")]
mod problem;
pub mod progress;
pub mod undo_file;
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
