//! `raftctl` and Prometheus metrics for your own state machine on `raft-node`.
//!
//! ```no_run
//! # use raft_node::{NodeConfig, StateMachine, errors::StartError, network::Network};
//! # async fn run(config: NodeConfig, machine: impl StateMachine) -> Result<(), StartError> {
//! let node = raftd_admin::start(Network::default(), config, machine)?;
//! let text = raftd_admin::metrics(&node.handle()).await; // for your `/metrics`
//! # Ok(())
//! # }
//! ```
//!
//! The node's port then answers `raftctl status`, `health`, `member`, `leader transfer` and `backup`. Without TLS, it accepts
//! changes and backups only over loopback.

pub mod catalog;
pub mod families;
mod service;

use raft_node::{Handle, Network, Node, NodeConfig, Service, StartError, StateMachine};

use self::catalog::RaftSample;
use self::families::{Families, Format};
pub use self::service::Admin;

/// The README's example is compiled as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;

/// Starts a node that also serves `raftctl`. If `network` is encrypted, clients must authenticate as peers do.
///
/// # Errors
/// Like [`Node::start`].
pub fn start<M: StateMachine>(
    mut network: Network,
    config: NodeConfig,
    machine: M,
) -> Result<Node<M, Admin>, StartError> {
    network.encrypts_clients = true;
    Node::start_behind(network, config, machine, Admin::new())
}

/// Returns the metrics of any node in Prometheus' text format, under raftd's names; `None` if the node has stopped.
pub async fn metrics<M: StateMachine, S: Service<M>>(node: &Handle<M, S>) -> Option<String> {
    let metrics = node.metrics().await?;
    let of_replica = node.query(|replica| {
        (replica.status(), replica.feature_level(), replica.is_disk_full(), replica.snapshot_flaw().is_some())
    });
    let (status, feature_level, is_disk_full, has_flaw) = of_replica.await?;

    // A full disk and a removal are no trouble to the node, but clients should prefer another.
    let is_ready = metrics.trouble.is_none() && !is_disk_full && !status.is_removed;

    let mut all = Families::default();
    all.gauge("raftd_server_is_live", "Whether the event loop runs.").set(true);
    all.gauge("raftd_server_is_ready", "Whether the node can serve.").set(is_ready);
    all.gauge("raftd_app_snapshots_fail", "Whether the state does not survive encoding and decoding.").set(has_flaw);

    RaftSample { status: &status, metrics: &metrics, feature_level, is_disk_full }.add_to(&mut all);
    catalog::add_limits(&mut all, &metrics.limits);
    Some(all.encode(Format::Prometheus))
}
