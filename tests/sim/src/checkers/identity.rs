//! Identity (rule 2): servers of one cluster accept each other, and a new disk is a voter only by a configuration.

use raft_core::{Configuration, MemberRole, NodeId};
use raft_net::HandshakeRefusal;

use super::Violation;
use crate::node::Node;

/// Has no state.
#[derive(Debug)]
pub(crate) struct Identity;

impl Identity {
    /// `from` has dialled `wanted` and reached `to`, and one of them has rejected the handshake. That needs a reason.
    pub(crate) fn refused(
        &self,
        nodes: &[Node],
        from: &Node,
        to: &Node,
        wanted: NodeId,
        refusal: &HandshakeRefusal,
    ) -> Result<(), Violation> {
        let cluster_of = |node: &Node| node.process.as_ref()?.server.replica().cluster();
        let are_of_one_cluster = cluster_of(from).is_some() && cluster_of(from) == cluster_of(to);

        let has_reason = match *refusal {
            HandshakeRefusal::BelowFeatureLevel { supported, level, .. } => {
                supported < level && [from, to].into_iter().any(|node| supports(node) == Some(supported))
            }
            HandshakeRefusal::WrongNode { .. } => to.id != wanted,
            HandshakeRefusal::ForeignDisk { id } => {
                let processes = nodes.iter().filter(|node| node.id.as_u64() == id && node.process.is_some());
                processes.count() > 1
            }
            // The acceptor has not noticed the end of the process before.
            HandshakeRefusal::RunsTwice { .. } => from.starts > 1,
            _ => false,
        };
        if has_reason || !are_of_one_cluster {
            return Ok(());
        }

        let what = format!("{} and {} are of one cluster, and do not connect: {refusal}", from.id, to.id);
        Err(Violation::new("Members are admitted", what))
    }

    /// Whether `node` runs and is a voter in `configuration`, with its present disk.
    pub(crate) fn votes(node: &Node, configuration: &Configuration) -> bool {
        let runs_with = |disk| node.process.as_ref().is_some_and(|process| process.identity.disk == disk);
        configuration.member(node.id).is_some_and(|member| runs_with(member.disk))
            && configuration.member_role(node.id) == Some(&MemberRole::Voter)
    }
}

/// The highest feature level of the program that runs there.
fn supports(node: &Node) -> Option<u32> {
    node.process.as_ref().map(|process| process.server.replica().supported_feature_levels().supported)
}
