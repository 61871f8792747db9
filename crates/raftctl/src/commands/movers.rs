//! The commands that move data in bulk. Nothing else in this crate needs them, so a first reading can skip this folder.
//!
//! | module | has |
//! |---|---|
//! | `backup`, `export`, `import`, `revert` | the commands of those names |
//! | `etcd`, `redis`, `file` | the sources and targets of a copy |
//! | `preflight`, `batches`, `overload` | what all copies share: the checks before the first write, and the pace of writes |
//! | `redis_client` | a connection to Redis, or to raftd's port for Redis clients |

pub(crate) mod backup;
mod batches;
mod etcd;
pub(crate) mod export;
mod file;
pub(crate) mod import;
mod overload;
mod preflight;
mod redis;
mod redis_client;
pub(crate) mod revert;
