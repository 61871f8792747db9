//! The addresses in a configuration: a wrong one never gets in, and an outdated one is corrected.

use raft_core::{Configuration, NodeId, Payload};

use super::{Step, Verdict, writes_in};
use crate::node::{Node, index_of};

/// Each member has listened at the address that a new configuration gives it. It may have left since it was asked.
pub(crate) fn check_written(step: &Step<'_>, nodes: &[Node]) -> Verdict {
    for entry in writes_in(&step.work.disk_jobs).flat_map(|write| &write.entries) {
        let Payload::Configuration(configuration) = &entry.payload else { continue };

        for (id, member) in configuration.members() {
            let has_listened =
                |node: &Node| node.peer_address == member.address || node.former_addresses.contains(&member.address);
            if !nodes.get(index_of(id)).is_some_and(has_listened) {
                return Err(format!("{} has {id} at {}, where it has never listened", entry.position, member.address));
            }
        }
    }

    Ok(())
}

/// Once the faults have ended, the configuration has each member where it listens.
pub(crate) fn check_corrected(nodes: &[Node], committed: &Configuration, leader: NodeId) -> Verdict {
    for node in nodes {
        let Some(member) = committed.member(node.id) else { continue };

        // A leader may be behind a router, so silence at its own address does not prove that its list is right.
        let cannot_know = node.id == leader && node.config.advertise_peer.is_none();
        if member.address != node.peer_address && !cannot_know {
            return Err(format!(
                "{} listens at {}, and is configured at {}",
                node.id, node.peer_address, member.address
            ));
        }
    }

    Ok(())
}
