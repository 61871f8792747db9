//! The file format of bbolt, version 2: B+ trees of pages. The root tree lists the buckets, and each bucket is a tree.
//!
//! All numbers are little-endian. The first two pages are copies of the meta page, which names the root.

mod layout;
mod read;
mod write;

pub use self::read::Source;
pub(super) use self::read::{Database, has_magic};
pub(super) use self::write::{Items, size_bytes, write};
