//! The data model, through `raftctl`, `kv-client` and the etcd API.

mod etcd_api;
mod history;
mod local_reads;
mod locks;
mod watches;
