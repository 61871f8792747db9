//! `export` and `import file`: keys as JSON lines, and back. Both stream, so a store of any size takes a few MiB.
//!
//! | file | content |
//! |---|---|
//! | `export`, `import` | the two commands |
//! | `record` | one key in JSON: ours, and Consul's |
//! | `reader` | finding the records of a file, with their lines |
//! | `input` | a file or a pipe that can be read twice |

pub(super) mod export;
pub(super) mod import;
mod input;
mod reader;
mod record;
mod writer;
