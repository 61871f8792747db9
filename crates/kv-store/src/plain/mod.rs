//! The plain requests: [`Command`] for writes and [`Query`] for reads. Nothing is added here.
//!
//! They stay because logs hold them and programs name them, and clients still prefer them: every server understands them. They
//! are also the only way to renew, revoke and list leases. The rest of the server does not know them; a test of the workspace
//! lists the files that may.
//!
//! Commands keep their own executor. If they were converted to operations, replayed logs and clusters of two releases would
//! diverge: the first operation moves an empty store to revision 1, and changes the version of snapshots.
//!
//! | file | content |
//! |---|---|
//! | `command`, `transaction`, `query`, `watch`, `outcome`, `builders` | the types |
//! | `dispatch`, `execute_transaction`, `execute_query` | what they do, mostly by the functions of `execute` |
//! | `access`, `conversions` | their view as the model, from which rights and limits follow |
//! | `describe` | their words in logs |

mod access;
mod builders;
mod command;
mod conversions;
mod describe;
mod dispatch;
mod execute_query;
mod execute_transaction;
mod outcome;
mod query;
mod transaction;
mod watch;

pub(crate) use self::command::BorrowedCommand;
pub use self::command::Command;
pub(crate) use self::dispatch::dispatch;
pub(crate) use self::execute_query::{item_at, query, query_at};
pub use self::outcome::{Effect, OperationResult, Outcome};
pub use self::query::{Answer, Found, Item, Query, RevisionError};
pub use self::transaction::{Comparison, Operation, Transaction};
pub use self::watch::{WatchEvent, WatchTarget};
