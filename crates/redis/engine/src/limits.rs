//! The limits. docs/reference/limits.md states those that users can act on.

use std::ops::RangeInclusive;
use std::time::Duration;

/// The size of a key, a string or an element. Its entries keep the log busy for some tens of milliseconds.
pub(crate) const MAX_VALUE_BYTES: usize = 16 << 20;
/// The size of a request, of the commands that `MULTI` has queued, and of the changes of one command, transaction or script.
pub(crate) const MAX_TRANSACTION_BYTES: usize = 64 << 20;
/// The number of arguments of a request.
pub(crate) const MAX_ARGUMENTS: usize = 2 << 20;
/// The least and the most that one request may use for its reply and for what it computes. The least holds several values.
pub(crate) const REQUEST_ROOM_BYTES: RangeInclusive<usize> = 64 << 20..=1 << 30;
/// A reply copies at most this much of a collection, and refers to the rest. Its client's next command then waits until it is read.
pub(crate) const MAX_COPIED_BYTES: usize = 256 << 10;
/// A reply up to this size never waits for memory, so that the large replies of others do not delay it.
pub(crate) const SMALL_REPLY_BYTES: usize = 16 << 10;
/// What an idle connection takes: its task, its socket and its entries in the tables.
pub(crate) const CONNECTION_BYTES: usize = 4 << 10;
/// A client that reads nothing for this long is closed, if others need the memory that it holds.
pub(crate) const MAX_STALL: Duration = Duration::from_secs(10);
/// With so many bytes of replies that it has not read, a client's next command waits, and a message for it ends its connection.
pub(crate) const MAX_UNREAD_BYTES: usize = 32 << 20;
/// With so many bytes of changes and replies that wait for a commit, no further command is executed.
pub(crate) const MAX_UNCOMMITTED_BYTES: usize = 8 << 20;
/// A connection reads no more once so many bytes of its input have not been [credited](crate::Delivery::credit_bytes).
///
/// A client can send much faster than its commands run. What it sends ahead must wait in its own socket, and not in a queue
/// that it shares with others.
pub const WINDOW_BYTES: usize = 256 << 10;
/// The requests that wait for their turn may take one of so many shares of all buffers. It takes dozens of full windows.
pub(crate) const BACKLOG_SHARES: usize = 8;
/// How many messages, one for each receiver, a transaction may have published when it changes a subscription.
pub(crate) const MAX_ADDRESSED_MESSAGES: usize = 250_000;
/// How long a transaction may run, or a command that matches patterns or combines sets. It is generous, since Redis has no limit.
pub(crate) const MAX_REQUEST_TIME: Duration = Duration::from_secs(30);
/// How long a script may run.
pub(crate) const MAX_SCRIPT_TIME: Duration = Duration::from_secs(5);
/// The most that `slowlog-max-len` can be. An entry takes up to 10 KiB.
pub(crate) const MAX_SLOW_ENTRIES: i64 = 1_024;
/// The table of the keys that clients have cached may be as large as one of so many shares of all buffers.
pub(crate) const TRACKING_SHARES: usize = 8;
/// How many prefixes one client may track. Each is compared with all others.
pub(crate) const MAX_PREFIXES: usize = 1_024;
/// The size of a request to a sentinel, which serves clients that have not logged in.
pub(crate) const MAX_SENTINEL_REQUEST_BYTES: usize = 64 << 10;
