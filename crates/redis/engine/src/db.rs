//! The databases, as a command sees them.
//!
//! [`Db`] alone handles expiry, types, rights and empty collections, and notes what `WATCH` and waiting clients must learn. So a
//! command is only its own logic. The bytes in the replicated map are those of [`redis_state::layout`].
//!
//! | file | content |
//! |---|---|
//! | `keys` | finding, storing, deleting and copying whole keys |
//! | `strings`, `stored_string` | writing and reading strings, of which long ones lie in chunks |
//! | `collection` | the elements of a collection, on which `types` builds |
//! | `fields`, `field_expiry` | the deadlines of hash fields, and what happens when they pass |
//! | `keyspace` | whole databases: scans, expiry in the background, flushing |
//! | `last_writes` | which uncommitted writes a request has seen |
//! | `replies` | replies that may be large |
//! | `effects`, `events`, `cursors` | what else a command causes; keyspace notifications; the positions of scans |

mod collection;
mod core;
mod cursors;
mod effects;
mod events;
mod field_expiry;
mod fields;
mod keys;
mod keyspace;
mod last_writes;
mod replies;
mod stored_string;
mod strings;

use redis_state::layout;

pub(crate) use self::collection::Version;
pub(crate) use self::core::{Collection, CommandMark, Db, NOTIFICATIONS};
pub(crate) use self::effects::{Effect, End, Key, Popped, Wait};
pub(crate) use self::events::{Class, Classes};
pub(crate) use self::layout::{DATABASES, Kind, Region, SCRIPTS};
pub(crate) use self::stored_string::StoredString;
pub(crate) use self::strings::Patch;
