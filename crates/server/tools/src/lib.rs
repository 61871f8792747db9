//! The subcommands of `raftd` that work on files, and never run inside a server. The public API is what the crate `raftd`
//! exports again, such as their flags.
//!
//! | module | content |
//! |---|---|
//! | `init` | `raftd init`, which writes the settings and certificates of a cluster |
//! | `offline` | the tools for stopped nodes: `raftd log`, `replay`, `verify`, `restore`, `recover` |
//! | `archive` | `raftd archive`, which copies the log of a cluster and replays it to any moment |
//! | `error`, `marker` | why a tool fails, and the file that keeps etcd out of a data directory; the server uses both too |

pub mod archive;
pub mod error;
pub mod init;
pub mod marker;
pub mod offline;
pub mod other_machine;
mod shell;

pub use error::error_line;
pub use offline::flags::{LogFlags, RecoverFlags, ReplayFlags, RestoreFlags, Show, VerifyFlags};
