//! The links that peers have open to this node.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use raft_core::{DiskId, Incarnation, NodeId, PeerIdentity};
use raft_net::LinkKind;
use tokio_util::sync::CancellationToken;

/// The maximum number of open links of both kinds: those of the largest cluster and as many of joining nodes.
const MAX_OPEN_LINKS: usize = 256;

/// A peer's disk and one of its links.
type LinkKey = (NodeId, DiskId, LinkKind);

/// The open links, at most one of each kind per peer. A new link replaces the old one: a peer that lost power never
/// closes its links, and what is unread on them is from an earlier incarnation. Another disk is another peer, even with
/// the same node ID.
#[derive(Clone, Debug, Default)]
pub(crate) struct PeerLinkRegistry(Arc<Mutex<BTreeMap<LinkKey, OpenLink>>>);

#[derive(Debug)]
struct OpenLink {
    incarnation: Incarnation,
    /// Cancelled when a newer link replaces this one.
    replaced: CancellationToken,
}

impl PeerLinkRegistry {
    /// Registers a link and replaces an older one. The returned token is cancelled when this link is replaced itself.
    ///
    /// # Errors
    /// If a later incarnation of the peer has a link open: this one is delayed, or from a process on a copy of the
    /// peer's directory. Or if there are too many links.
    pub(crate) fn register(&self, from: PeerIdentity, link: LinkKind) -> Result<CancellationToken, String> {
        let mut links = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let key = (from.id, from.disk, link);
        match links.get(&key) {
            Some(open) if open.incarnation > from.incarnation => {
                return Err(
                    "a newer process of this node is connected; is it running twice, on copies of one data directory?"
                        .to_owned(),
                );
            }
            None if links.len() >= MAX_OPEN_LINKS => {
                return Err(format!("peers have {MAX_OPEN_LINKS} open links, the limit"));
            }
            Some(_) | None => {}
        }

        let replaced = CancellationToken::new();
        let open = OpenLink { incarnation: from.incarnation, replaced: replaced.clone() };
        let old = links.insert(key, open);
        if let Some(old) = old {
            old.replaced.cancel();
        }

        Ok(replaced)
    }

    /// Ends the open link of this disk, whichever process it is from.
    pub(super) fn close(&self, from: PeerIdentity, link: LinkKind) {
        let open = self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(&(from.id, from.disk, link));
        if let Some(open) = open {
            open.replaced.cancel();
        }
    }

    /// Whether the peer has a link open.
    pub(crate) fn is_open(&self, id: NodeId, disk: DiskId) -> bool {
        let links = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        links.range((id, disk, LinkKind::Control)..=(id, disk, LinkKind::Bulk)).next().is_some()
    }

    /// Removes a link that ended without being replaced.
    pub(super) fn unregister(&self, from: PeerIdentity, link: LinkKind) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(&(from.id, from.disk, link));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(disk: u128, incarnation: u64) -> PeerIdentity {
        PeerIdentity { id: NodeId::new(2).unwrap(), disk: DiskId(disk), incarnation: Incarnation(incarnation) }
    }

    #[test]
    fn new_link_replaces_the_old_one_unless_it_is_from_an_earlier_start() {
        let links = PeerLinkRegistry::default();
        let register = |link, incarnation| links.register(peer(7, incarnation), link);
        let first = register(LinkKind::Bulk, 3).unwrap();
        let control = register(LinkKind::Control, 3).unwrap();
        let again = register(LinkKind::Bulk, 3).unwrap();
        assert!(first.is_cancelled());
        assert!(register(LinkKind::Bulk, 2).is_err(), "from an earlier start");
        assert!(!again.is_cancelled());
        let restarted = register(LinkKind::Bulk, 4).unwrap();
        assert!(again.is_cancelled() && !restarted.is_cancelled());
        assert!(!control.is_cancelled(), "the other kind is unaffected");

        links.unregister(peer(7, 4), LinkKind::Bulk);
        register(LinkKind::Bulk, 1).unwrap();
        assert!(!restarted.is_cancelled(), "it was removed before");
    }

    #[test]
    fn each_disk_is_a_separate_peer_within_the_limit() {
        let links = PeerLinkRegistry::default();
        let old = links.register(peer(1, 9), LinkKind::Control).unwrap();
        for disk in 2..=MAX_OPEN_LINKS as u128 {
            links.register(peer(disk, 1), LinkKind::Control).unwrap();
        }
        assert!(!old.is_cancelled());
        links.register(peer(0, 1), LinkKind::Control).unwrap_err();
        assert!(links.is_open(peer(2, 1).id, DiskId(2)) && !links.is_open(peer(2, 1).id, DiskId(0)));
        links.register(peer(1, 9), LinkKind::Control).unwrap();
        links.unregister(peer(2, 1), LinkKind::Control);
        links.register(peer(0, 1), LinkKind::Control).unwrap();
    }
}
