//! The files of `etcdctl snapshot save`: a database of bbolt with etcd's buckets, followed by its SHA-256.
//!
//! | file | content |
//! |---|---|
//! | `bolt` | the pages of bbolt, read and written without knowing what they hold |
//! | `records` | etcd's buckets, and the messages in them |
//! | `reader`, `writer` | a whole file |

mod bolt;
mod error;
mod reader;
mod records;
mod writer;

pub use self::bolt::Source;
pub use self::error::SnapshotError;
pub use self::reader::{Snapshot, is_snapshot};
pub use self::records::{Contents, Lease, Role, User};
pub use self::writer::SnapshotWriter;

#[cfg(test)]
mod tests;
