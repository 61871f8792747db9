//! What requests do to the store. Whether a write is a repeat (`session`) or allowed (`auth`) is decided before.
//!
//! | file | decides |
//! |---|---|
//! | `set`, `lease` | what the plain writes of one key do, and the requests about leases |
//! | `write`, `read` | what a write and a read of the model do, as a whole |
//! | `operations` | what each operation does: get, put, delete, increment and transaction |
//! | `compare`, `page` | whether a comparison holds, and how much a request may return |
//! | `rules` | the quota, the limits of leases, and the arithmetic |
//! | `maintenance` | compaction, expiry and setting the quota |
//! | `cost` | how many keys a write will visit, estimated before it is applied |

mod compare;
mod cost;
mod lease;
mod maintenance;
mod operations;
mod page;
mod read;
mod rules;
mod set;
mod write;

pub(crate) use self::lease::{grant_lease, renew_lease, revoke_lease};
pub(crate) use self::maintenance::maintain;
pub(crate) use self::operations::Draft;
pub(crate) use self::page::Budget;
pub(crate) use self::read::read;
pub(crate) use self::set::{compare_and_swap, increment, set, set_leased};
pub(crate) use self::write::{Written, write};
