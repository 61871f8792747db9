//! The log on disk.
//!
//! | module | what it does |
//! |---|---|
//! | `segment`, `batch` | the format |
//! | `sectors`, `filler`, `tags` | how a written sector differs from an unwritten one |
//! | `writer`, `active_segment` | append batches, and begin new segments |
//! | `spares` | reuses or removes the files of compacted segments |
//! | `reader`, `replay` | read valid batches, and apply them to a log in memory |
//! | `recovery` | decides what an invalid batch is: torn or corrupt |
//! | `salvage`, `fragment` | reads past corruption |
//! | `lookup` | reads entries back while the server runs |
//! | `scrub` | looks for corruption while the server runs |

pub(crate) mod active_segment;
pub(crate) mod batch;
mod buffered_file;
mod filler;
pub(crate) mod fragment;
pub(crate) mod lookup;
mod reader;
pub(crate) mod recovery;
pub(crate) mod replay;
pub(crate) mod salvage;
pub(crate) mod scrub;
mod sectors;
pub(crate) mod segment;
pub(crate) mod spares;
pub(crate) mod stream;
mod tags;
pub(crate) mod writer;
