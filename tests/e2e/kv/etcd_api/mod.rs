//! The etcd API of real servers. `tests/clients/etcd` has real programs as its clients, and `tests/e2e/slow` compares it with etcd.

mod keys;
mod locks;
mod neighbours;
mod outages;
mod requests;
mod rights;
mod watches;
mod websocket;
mod wire;
