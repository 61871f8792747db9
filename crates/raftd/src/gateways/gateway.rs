//! What a protocol owes the server. No method has a default, so a missing duty does not compile.
//!
//! Serving is not among them, because three gateways take HTTP requests and one takes a stream. Either comes only with a
//! `Connection` of the registry, which is counted and listed, and which `Clients::admit` lets in.

use futures_util::future::BoxFuture;
use kv_service::Observer;
use raft_node::metrics::Limit;

use crate::clients::requests::Requests;
use crate::metrics::{Families, NodeSample};

pub(super) trait Gateway: Send + Sync {
    /// Who counts its requests, audits them, and logs the slow ones.
    fn requests(&self) -> Requests<'_>;

    /// Its limits, with their use where that is known. There is no sample while the node recovers.
    fn limits(&self, node: Option<&NodeSample>) -> Vec<Limit>;

    /// Adds the metrics that only this protocol has.
    fn add_metrics(&self, all: &mut Families, node: Option<&NodeSample>);

    /// What it runs in the event loop, if it must know more of the node than `Cluster` says.
    fn observer(&self) -> Option<Box<dyn Observer>>;

    /// Its work in this step of a shutdown, if it has more to end than connections on the HTTP threads.
    fn stop(&self, step: Shutdown) -> Option<BoxFuture<'_, ()>>;
}

#[derive(Clone, Copy)]
pub(super) enum Shutdown {
    /// Logins and commits still work.
    BeforeNode,
    AfterNode,
}
