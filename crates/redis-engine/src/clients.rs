//! What the executor remembers about connections. None of it is replicated, so it ends with the epoch.
//!
//! | file | content |
//! |---|---|
//! | `client` | one connection |
//! | `outbox` | all connections, and the bytes for them that belong to the open batch |
//! | `channels` | who has subscribed to what |
//! | `watches` | who has sent `WATCH` for which key |
//! | `waiters` | who is blocked on which key, and until when |

mod channels;
mod client;
mod outbox;
mod waiters;
mod watches;

pub(crate) use self::channels::{Channels, Subscription};
pub(crate) use self::client::{Client, Replies, Transaction};
pub(crate) use self::outbox::Clients;
pub use self::outbox::{Close, Delivery};
pub(crate) use self::waiters::{Waiter, Waiters};
pub(crate) use self::watches::Watches;
