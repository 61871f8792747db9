//! The first start: a server learns the disk IDs of the others from their handshakes.
//!
//! A member is an ID with its disk, and the ID of a cluster is derived from all its disks. Servers exchange messages only if
//! their cluster IDs are equal, so they agree on the members.
//!
//! A server that has lost its data comes back with a new disk ID, and must meet *all* the others again. Each of them that has
//! ever counted its vote or its acknowledgement had stored the old disk ID before, and rejects the new one. So no second
//! cluster can form that has forgotten a committed entry, unless all servers that held the entry have lost their data.

use std::time::Duration;

use raft_core::{Configuration, DiskId, Member, NodeId};

use super::{Local, MAX_FRAME_BYTES, TransportError};
use crate::dial::Dialer;
use crate::handshake::{ConnectError, HandshakeRefusal, LinkKind, Welcome};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// Short, so that all servers are ready soon after the last one has started.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// The ID of the cluster with these members; `None` before it has formed.
pub(super) fn cluster_of(members: &Configuration) -> Option<u128> {
    members.members().map(|(_, member)| member.disk.0).reduce(u128::wrapping_add)
}

/// Waits until every other server has accepted this one, and returns the members.
pub(super) async fn meet_all(local: &Local) -> Result<Configuration, TransportError> {
    let welcomes = collect_welcomes(local).await?;

    let others = welcomes.iter().map(|(peer, welcome)| (*peer, DiskId(welcome.disk)));
    let disks = others.chain([(local.identity.id, local.identity.disk)]);
    let members =
        Configuration::of_voters(disks.map(|(id, disk)| (id, Member { disk, address: local.address_of(id) })));

    let is_foreign = |welcome: &Welcome| welcome.cluster.is_some() && welcome.cluster != cluster_of(&members);
    match welcomes.iter().find(|(_, welcome)| is_foreign(welcome)) {
        Some((peer, _)) => Err(TransportError::OtherCluster(*peer)),
        None => Ok(members),
    }
}

/// Dials the servers in turn, so that one that is down does not delay the rejection by another.
async fn collect_welcomes(local: &Local) -> Result<Vec<(NodeId, Welcome)>, TransportError> {
    let mut missing = Vec::from_iter(local.peers().map(|(peer, address)| (peer, Dialer::new(address), String::new())));
    let mut welcomes = Vec::new();

    while !missing.is_empty() {
        for (peer, dialer, logged) in std::mem::take(&mut missing) {
            match dialer.connect(&local.hello(peer, LinkKind::Control), CONNECT_TIMEOUT, MAX_FRAME_BYTES).await {
                Ok((_, welcome)) => welcomes.push((peer, welcome)),
                Err(ConnectError::Refused { refusal: HandshakeRefusal::ForeignDisk { .. }, .. }) => {
                    return Err(TransportError::LostDisk { id: local.identity.id, peer });
                }
                Err(error) => {
                    let line = format!("the first start needs all nodes; waiting for {peer}: {error}");
                    if line != logged {
                        (local.log)(&line);
                    }

                    missing.push((peer, dialer, line));
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
            }
        }
    }

    Ok(welcomes)
}
