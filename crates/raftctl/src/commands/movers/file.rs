//! Keys as JSON lines, for `export` and `import file`. Both stream, so a store of any size takes a few MiB.
//!
//! | file | content |
//! |---|---|
//! | `import` | the command |
//! | `record` | one key in JSON: ours, and Consul's |
//! | `reader` | finding the records of a file, with their lines |
//! | `input` | a file or a pipe that can be read twice |
//! | `output` | the lines of an export, of which no part passes for the whole |
//! | `overlap` | which keys of a file the cluster has already |
//! | `backup_file`, `writer` | the keys of a backup, and transactions in flight; `revert` reads backups too |

pub(crate) mod backup_file;
pub(super) mod import;
pub(crate) mod input;
pub(super) mod output;
mod overlap;
mod reader;
pub(super) mod record;
mod writer;
