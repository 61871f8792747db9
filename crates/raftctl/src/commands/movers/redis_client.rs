//! The Redis client of `import redis`, `export redis` and `revert --from-backup`. It talks to a Redis, and to the cluster as one.
//!
//! | file | content |
//! |---|---|
//! | `endpoint` | a server, and what survives a lost connection; start here |
//! | `dialer`, `link` | how the cluster is reached; a connection that sends pipelines, and the forms of replies |
//! | `info`, `head` | what is known of a server, and of a key before it is read |
//! | `piece`, `fields`, `stream` | what a read returns, and the commands that write it |
//! | `tally`, `error` | progress and failures |

mod dialer;
pub(crate) mod endpoint;
pub(crate) mod error;
pub(crate) mod fields;
pub(crate) mod head;
pub(crate) mod info;
pub(crate) mod link;
pub(crate) mod piece;
pub(crate) mod stream;
pub(crate) mod tally;
