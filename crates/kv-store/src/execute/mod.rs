//! What requests do to the store. Whether a write is a repeat (`session`) or allowed (`auth`) is decided before.
//!
//! | file | decides |
//! |---|---|
//! | `set`, `lease` | what the plain writes of one key do, and the requests about leases |
//! | `write`, `read` | what a write and a read of the model do, as a whole |
//! | `task` | how a long write is divided into slices |
//! | `operations`, `compare` | what each operation does: get, put, delete, increment and transaction |
//! | `draft`, `edits` | the writes of a transaction until it is decided, and their way into the store |
//! | `list`, `page` | the pages of long reads, and how much one response may return |
//! | `survey` | the history of keys, and the age of revisions |
//! | `rules` | the quota, the limits of leases, and the arithmetic |
//! | `import` | how keys and leases of another store are taken over |
//! | `maintenance` | compaction, expiry and setting the quota |
//! | `old_levels` | where writes stop below feature level 4, for the logs that hold such entries |
//! | `cost` | how many keys a write will visit, estimated before it is applied |

mod compare;
mod cost;
mod draft;
mod edits;
mod import;
mod lease;
mod list;
mod maintenance;
pub(crate) mod old_levels;
mod operations;
mod page;
mod read;
mod rules;
mod set;
mod survey;
mod task;
mod write;

pub(crate) use self::import::import;
pub(crate) use self::lease::{grant_lease, renew_lease};
pub(crate) use self::maintenance::maintain;
pub(crate) use self::operations::{Origin, Rules};
pub(crate) use self::read::{Results, read};
pub(crate) use self::rules::check_revision;
pub(crate) use self::set::{compare_and_swap, delete, increment, set, set_leased};
pub(crate) use self::task::{Begun, Task, Written};
pub(crate) use self::write::{revoke_lease, write};
