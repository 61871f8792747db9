//! All that replicas run for Redis clients: an ordered map of bytes, which one writer at a time changes.
//!
//! ```
//! let mut state = redis_state::State::default();
//! let epoch = state.apply(&redis_state::Entry::Begin.encode()).epoch;
//! let mut draft = state.draft(epoch).expect("the epoch has just begun");
//! draft.put(b"key", b"value");
//! draft.seal().iter().for_each(|entry| _ = state.apply(entry));
//! assert_eq!(state.tree().get(b"key"), Some(&b"value"[..]));
//! ```
//!
//! The leader executes commands on a [`Draft`], and the log carries only the changes that result. So no command, no clock and no
//! interpreter is a part of the log's format. This crate is a part of raftd.
//!
//! | module | content |
//! |---|---|
//! | `state` | the state machine, and the epochs that fence a writer; start here |
//! | `draft` | the writer's copy, which records its changes and cuts them into entries |
//! | `entry`, `change`, `encoding` | the bytes in the log |
//! | `level` | the feature levels of the entries and of their writer |
//! | `notes` | what a writer leaves for its successor, so that connections outlive it |
//! | `snapshot` | the bytes in a snapshot |
//! | `layout`, `field_deadlines` | how the executor stores databases in the map; applying an entry does not depend on it |
//! | `usage`, `names`, `elements` | for tools: the number and the sizes of keys, the keys that an entry changes, and what a collection holds |
//! | `tree` | the map: a B+ tree that counts, and whose clones share their memory |

mod change;
mod draft;
pub mod elements;
mod encoding;
mod entry;
pub mod field_deadlines;
pub mod layout;
mod level;
pub mod names;
pub mod notes;
mod snapshot;
mod state;
#[cfg(test)]
mod tests;
mod tree;
pub mod usage;

pub use change::Change;
pub use draft::{Draft, Mark};
pub use entry::{Entry, Part, Progress};
pub use level::{FEATURE_LEVEL, WRITER_LEVEL};
pub use snapshot::{Restoring, Snapshot, SnapshotError};
pub use state::State;
pub use tree::{Excerpt, Order};
pub use tree::{Pairs, Tree};

/// The README's example is compiled as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
