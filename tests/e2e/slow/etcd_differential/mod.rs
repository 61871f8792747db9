//! The same requests to raftd and to a real etcd, in gRPC and in JSON. Responses, errors and the events of watches must be
//! equal in every field and in their order, revisions included.
//!
//! | module | content |
//! |---|---|
//! | `random`, `generator` | random requests, valid and invalid, that collide on a few keys |
//! | `sizes` | large ranges, transactions, leases, keys and values |
//! | `overlaps` | transactions that both put and delete a key |
//! | `pair`, `server` | sends a request to both servers, and compares the responses |
//! | `watches` | compares the events of a watch |
//! | `ties` | checks a sorted read whose equal items are in another order than etcd's |
//! | `report` | describes a difference |
//!
//! The comparison allows for these differences and no others, each in one place:
//!
//! | difference | reason | place |
//! |---|---|---|
//! | the IDs of cluster and member, the term, and the time that a lease has left | they differ between two runs of etcd | `server::Response` |
//! | the order of a lease's keys, and of the list of leases | etcd iterates over a hash map | `server::Response` |
//! | the order of ties in a sort | etcd's sort is not stable | `ties` |
//! | how a watch's events are divided into responses | it depends on timing | `watches::Stream::events_until` |
//! | a key that one transaction both puts and deletes has at most one event | a revision changes a key once | `watches::last_changes` |
//! | the form of errors in JSON | the versions of etcd differ, and raftd follows 3.5 | `pair::Version::reconcile` |
//!
//! `ETCD_ROUNDS=1000` makes the random tests longer, and `ETCD_KEYS=200000` runs `sizes` at full size.

mod generator;
mod overlaps;
mod pair;
mod random;
mod report;
mod server;
mod sizes;
mod ties;
mod watches;

/// The number in an environment variable, if it is set.
fn setting(name: &str) -> Option<usize> {
    std::env::var(name).ok().map(|text| text.parse().unwrap_or_else(|error| panic!("invalid {name}: {error}")))
}
