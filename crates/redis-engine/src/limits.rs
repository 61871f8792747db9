//! The limits. docs/guide/redis.md states them for users.

use std::time::Duration;

/// The size of a key, a string or an element. Its entries keep the log busy for some tens of milliseconds.
pub(crate) const MAX_VALUE_BYTES: usize = 16 << 20;
/// The size of a request, of the commands that `MULTI` has queued, and of the changes of one command, transaction or script.
pub(crate) const MAX_TRANSACTION_BYTES: usize = 64 << 20;
/// The number of arguments of a request.
pub(crate) const MAX_ARGUMENTS: usize = 2 << 20;
/// The size of a reply that repeats data.
pub(crate) const MAX_REPLY_BYTES: usize = 256 << 20;
/// With so many bytes of replies that it has not read, a client's next command waits, and a message for it ends its connection.
pub(crate) const MAX_UNREAD_BYTES: u64 = 32 << 20;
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
