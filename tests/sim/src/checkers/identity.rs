//! Disk identity: what may keep two servers apart, and when a disk is a voter.

use raft_core::{Configuration, MemberRole, NodeId};
use raft_net::HandshakeRefusal;
use raft_replica::guards::Circumstance;

use crate::node::Node;

/// A handshake in which `from` has dialled `wanted` and reached `to`, and which one of them has rejected.
pub(crate) struct Rejection<'a> {
    pub(crate) nodes: &'a [Node],
    pub(crate) from: &'a Node,
    pub(crate) to: &'a Node,
    pub(crate) wanted: NodeId,
    pub(crate) refusal: &'a HandshakeRefusal,
}

impl Rejection<'_> {
    /// Whether a circumstance holds for these two servers, at this moment.
    pub(crate) fn has(&self, circumstance: Circumstance) -> bool {
        let Self { nodes, from, to, wanted, refusal } = *self;

        match (circumstance, refusal) {
            (Circumstance::Stranger, _) => cluster_of(from).is_none() || cluster_of(from) != cluster_of(to),
            (Circumstance::WrongAddress, _) => to.id != wanted,
            (Circumstance::Clone, _) => {
                let copies = nodes.iter().filter(|node| node.disk_id == from.disk_id && node.process.is_some());
                copies.count() > 1
            }
            (Circumstance::Restart, _) => is_linked_to_former_process(to, from),
            (Circumstance::OldProgram, &HandshakeRefusal::BelowFeatureLevel { supported, level, .. }) => {
                supported < level && [from, to].into_iter().any(|node| supports(node) == Some(supported))
            }
            (Circumstance::ReplacedDisk, &HandshakeRefusal::ForeignDisk { id }) => {
                let processes = nodes.iter().filter(|node| node.id.as_u64() == id && node.process.is_some());
                processes.count() > 1
            }
            _ => false,
        }
    }
}

/// Whether `node` runs and is a voter in `configuration`, with its present disk.
pub(crate) fn votes(node: &Node, configuration: &Configuration) -> bool {
    let runs_with = |disk| node.process.as_ref().is_some_and(|process| process.identity.disk == disk);
    configuration.member(node.id).is_some_and(|member| runs_with(member.disk))
        && configuration.member_role(node.id) == Some(&MemberRole::Voter)
}

/// Whether `node` has not noticed yet that the process of `peer` which its link has reached is over.
fn is_linked_to_former_process(node: &Node, peer: &Node) -> bool {
    let reached = node.process.as_ref().and_then(|process| process.reached.get(&peer.id));
    let running = peer.process.as_ref().map(|process| &process.identity);

    reached.is_some() && reached != running
}

fn cluster_of(node: &Node) -> Option<raft_core::ClusterId> {
    node.process.as_ref()?.server.replica().cluster()
}

/// The highest feature level of the program that runs there.
fn supports(node: &Node) -> Option<u32> {
    node.process.as_ref().map(|process| process.server.replica().supported_feature_levels().supported)
}
