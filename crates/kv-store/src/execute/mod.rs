//! What the requests of the model do to the store. Whether a write is a repeat (`session`) or allowed (`auth`) is decided before.
//!
//! A plain `set`, `get` or `del` does not come here: it travels as a request of the first release, and is executed in `v1`.
//!
//! | file | decides |
//! |---|---|
//! | `write`, `read` | what a write and a read do, as a whole |
//! | `operations` | what each operation does: get, put, delete, increment and transaction |
//! | `compare`, `page` | whether a comparison holds, and how much a request may return |
//! | `rules` | the quota, the limits of leases, and the arithmetic |
//! | `maintenance` | compaction, expiry and setting the quota |
//! | `cost` | how many keys a write will visit, estimated before it is applied |

mod compare;
mod cost;
mod maintenance;
mod operations;
mod page;
mod read;
mod rules;
mod write;

pub(crate) use self::maintenance::maintain;
pub(crate) use self::operations::Draft;
pub(crate) use self::page::Budget;
pub(crate) use self::read::read;
pub(crate) use self::rules::{check_lease_count, check_quota, incremented, ttl_ns};
pub(crate) use self::write::{Written, write};
