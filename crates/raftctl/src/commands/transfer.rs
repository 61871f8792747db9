//! `export` and `import file`: keys as JSON lines, and back. Both stream, so a store of any size takes a few MiB.
//!
//! | file | content |
//! |---|---|
//! | `export`, `import` | the two commands |
//! | `record` | one key in JSON: ours, and Consul's |
//! | `reader` | finding the records of a file, with their lines |
//! | `input` | a file or a pipe that can be read twice |
//! | `backup_file`, `writer` | the keys of a backup, and transactions in flight; `revert` reads backups too |

pub(super) mod backup_file;
pub(super) mod export;
pub(super) mod import;
pub(super) mod input;
mod reader;
mod record;
mod writer;
