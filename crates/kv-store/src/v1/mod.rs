//! The requests of the first release.

mod builders;
mod command;
mod conversions;
mod outcome;
mod query;
mod transaction;
mod watch;

pub(crate) use self::command::BorrowedCommand;
pub use self::command::{Command, LeaseChoice};
pub use self::outcome::{Effect, OperationResult, Outcome};
pub use self::query::{Answer, Found, Item, Query, RevisionError};
pub use self::transaction::{Comparison, Operation, Transaction};
pub use self::watch::{WatchEvent, WatchTarget};
