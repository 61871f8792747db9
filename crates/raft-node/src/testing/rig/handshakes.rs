//! What servers learn of each other in handshakes, which take no time here.

use raft_core::NodeId;
use raft_net::{Announcement, Hello, LinkKind, Welcome};

use super::{Program, Rig, address_of};
use crate::replica::{Inquiry, PeerEvent};
use crate::server::handshake_rules::{HandshakeView, Serves};

/// Each server has one address for all.
const SERVES: Serves = Serves { clients: true, peers: true };

impl<P: Program> Rig<P> {
    /// Delivers the announcement in the handshake of a link from `from` to `to`.
    pub fn announce(&mut self, from: NodeId, to: NodeId) {
        if self.unannounced.contains(&(from, to)) {
            return;
        }

        let identity = self.running(from).identity;
        let announced = self.announcement_of(from);

        self.give(to, PeerEvent::Announced { from: identity, announced });
    }

    fn announcement_of(&mut self, id: NodeId) -> Announcement {
        let mut announced = self.running(id).server.handshakes().lock().announcement();
        announced.link_version = self.server(id).link_version;
        announced
    }

    pub(super) fn answer_inquiry(&mut self, id: NodeId, inquiry: Inquiry) {
        let hello = HandshakeView::address_check();
        let there = self.server_at(&inquiry.address);
        let answer = there.and_then(|there| self.welcome_of(there, &hello));
        let announced = there.map(|there| self.announcement_of(there));

        self.give(id, PeerEvent::Inquired { inquiry, answer, announced });
    }

    /// Asks once at each address of a server's search.
    pub(super) fn search(&mut self, id: NodeId) {
        for address in self.running(id).search.clone() {
            let hello = self.running(id).server.handshakes().lock().inquiry();

            if let Some(there) = self.server_at(&address)
                && self.can_connect(id, there)
                && let Some(welcome) = self.welcome_of(there, &hello)
                && let Some(found) = PeerEvent::of_found(address, &welcome)
            {
                self.give(id, found);
            }
        }
    }

    /// Delivers the claims of those that dial a server.
    pub(super) fn hear_claims(&mut self, id: NodeId) {
        let mut claims = Vec::new();

        for other in self.awake() {
            let dialler = self.running(other);
            if !dialler.peers.contains_key(&id) || !self.can_connect(other, id) {
                continue;
            }

            let theirs = dialler.server.handshakes().lock();
            let ours = self.running(id).server.handshakes().lock();
            claims.extend(ours.claim_in(&theirs.hello(id, LinkKind::Control), &theirs.announcement_to(id)));
        }

        for claim in claims {
            self.give(id, PeerEvent::Claimed(claim));
        }
    }

    /// The running server that responds at `address`.
    fn server_at(&self, address: &str) -> Option<NodeId> {
        let moved = self.moved.get(address).copied();
        let there = moved.or_else(|| self.ids().into_iter().find(|id| address_of(*id) == address))?;

        self.is_running(there).then_some(there)
    }

    fn can_connect(&self, one: NodeId, other: NodeId) -> bool {
        !self.cut.contains(&(one, other)) && !self.cut.contains(&(other, one))
    }

    fn welcome_of(&self, id: NodeId, hello: &Hello) -> Option<Welcome> {
        self.running(id).server.handshakes().lock().admit(hello, SERVES).ok()
    }
}
