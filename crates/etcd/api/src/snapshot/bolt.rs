//! The file format of bbolt, version 2: B+ trees of pages. The root tree lists the buckets, and each bucket is a tree.
//!
//! All numbers are little-endian. The first two pages are copies of the meta page, which names the root.
//!
//! The Rust ports of bbolt map a file into memory and trust it. They can neither reject a corrupt file nor write to a stream,
//! so this module reads and writes the pages itself.

mod layout;
mod read;
mod write;

pub use self::read::Source;
pub(super) use self::read::{Database, has_magic};
pub(super) use self::write::{Items, size_bytes, write};
