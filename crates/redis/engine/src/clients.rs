//! What the executor remembers about connections. None of it is replicated: the next executor learns it from their sessions.
//!
//! | file | content |
//! |---|---|
//! | `client` | one connection |
//! | `incoming`, `outgoing` | its requests that have not run, and its replies between their commit and its socket |
//! | `parcel`, `outbox` | the replies of a round for one connection; all connections, and their replies |
//! | `postponed` | whose request must run again |
//! | `channels` | who has subscribed to what |
//! | `watches`, `early_changes` | who has sent `WATCH` for which key; what has changed before a watcher was resumed |
//! | `tracking` | who may have cached which key |
//! | `waiters` | who is blocked on which key, and until when |

mod channels;
mod client;
mod early_changes;
mod incoming;
mod outbox;
mod outgoing;
mod parcel;
mod postponed;
mod tracking;
mod waiters;
mod watches;

pub(crate) use self::channels::{Channels, Subscription, count_receivers};
pub(crate) use self::client::{Client, Replies, Transaction};
pub(crate) use self::incoming::{Incoming, request_bytes};
pub(crate) use self::outbox::Clients;
pub(crate) use self::parcel::Parcel;
pub use self::parcel::{Close, Delivery, Dispatch};
pub(crate) use self::postponed::{Obstacle, Postponed};
pub(crate) use self::tracking::{Copies, Rights, Scope, Tracker, Trackers};
pub(crate) use self::waiters::{Waiter, Waiters};
pub(crate) use self::watches::Watches;
