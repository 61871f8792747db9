//! The processes that links reach, and the incarnations of their senders.
//!
//! Two processes may have the same ID for a while: a member got an empty disk, the new disk took its place, and then
//! the old one is started again. Behind one address they alternate. A message for one must not reach the other: a vote
//! could elect a server that nobody voted for, and heartbeats would tell a displaced disk that it is still a member.
//!
//! So a message names the disk or the process where that matters, and is dropped if its link reaches another one, as if
//! it had been lost. A driver that does not report its links ([`crate::Raft::note_link`]) guarantees this itself.

use alloc::collections::BTreeMap;

use crate::membership::configuration::Configuration;
use crate::types::{DiskId, Incarnation, NodeId};

/// One process of a server, as authenticated by the handshake of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct PeerIdentity {
    /// The server's ID.
    pub id: NodeId,
    /// Its disk.
    pub disk: DiskId,
    /// Its incarnation.
    pub incarnation: Incarnation,
}

/// The recipient of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Recipient {
    /// Any process with this ID: only the leader of the term can use the message.
    Id(NodeId),
    /// The server with this disk.
    Disk(NodeId, DiskId),
    /// The process that sent the request.
    Process(PeerIdentity),
}

impl Recipient {
    pub(crate) const fn id(self) -> NodeId {
        match self {
            Self::Id(id) | Self::Disk(id, _) | Self::Process(PeerIdentity { id, .. }) => id,
        }
    }
}

/// Maximum number of non-members whose incarnation is remembered. Non-members may send messages (§4.1), but must not
/// use up memory.
const MAX_TRACKED_NON_MEMBERS: usize = 64;

/// What the incarnation in a message says about its sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Freshness {
    Current,
    /// The sender has restarted since its last message.
    Restarted,
    /// The message is from before the sender's last restart.
    Stale,
}

/// The processes of peers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Links {
    /// The process that each link reaches, as far as the driver has reported it.
    reached: BTreeMap<NodeId, PeerIdentity>,
    /// The latest incarnation of each sender, and its disk.
    incarnations: BTreeMap<NodeId, (DiskId, Incarnation)>,
}

impl Links {
    /// The link to this ID now reaches this process.
    pub(crate) fn note(&mut self, process: PeerIdentity) {
        self.reached.insert(process.id, process);
    }

    /// Whether a message sent now reaches its recipient.
    pub(crate) fn reaches(&self, recipient: Recipient) -> bool {
        self.reached.get(&recipient.id()).is_none_or(|reached| match recipient {
            Recipient::Id(_) => true,
            Recipient::Disk(_, disk) => reached.disk == disk,
            Recipient::Process(process) => *reached == process,
        })
    }

    /// Notes the incarnation of a message's sender. A process with a member's ID and another disk voids nothing
    /// that the member said.
    pub(crate) fn note_incarnation(&mut self, sender: PeerIdentity, members: &Configuration) -> Freshness {
        let PeerIdentity { id: peer, disk, incarnation } = sender;
        let freshness = match self.incarnations.get(&peer) {
            None => Freshness::Current,
            Some((known, _)) if *known != disk => {
                if members.has(peer, *known) {
                    return Freshness::Current;
                }
                Freshness::Restarted
            }
            Some((_, known)) => match incarnation.cmp(known) {
                core::cmp::Ordering::Less => return Freshness::Stale,
                core::cmp::Ordering::Equal => return Freshness::Current,
                core::cmp::Ordering::Greater => Freshness::Restarted,
            },
        };

        if self.incarnations.contains_key(&peer)
            || members.has(peer, disk)
            || self.incarnations.len() < MAX_TRACKED_NON_MEMBERS + members.len()
        {
            self.incarnations.insert(peer, (disk, incarnation));
        }

        freshness
    }
}
