//! Streams. The entries, the groups, their consumers and their pending entries are sections of one collection.
//!
//! | file | content |
//! |---|---|
//! | `entries` | the stream itself: adding, deleting and trimming, and counting how far a group has read |
//! | `groups` | a group, with its consumers and pending entries |
//! | `id`, `layout` | the IDs of entries; the bytes of all sections |

mod entries;
mod groups;
mod id;
mod layout;

pub(crate) use self::entries::{NODE_ENTRIES, Stream, Threshold, Trim};
pub(crate) use self::groups::{Consumer, Group};
pub(crate) use self::id::{INVALID_ID, Id};
pub(crate) use self::layout::Pending;
