//! What servers learn of each other in handshakes, which take no time here.

use raft_core::NodeId;
use raft_net::{Announcement, HandshakeRefusal, Hello, LinkKind, Welcome};
use raft_replica::replica::{Inquiry, PeerEvent};
use raft_replica::server::handshake_rules::{HandshakeView, Serves};

use super::{Program, Rig, address_of};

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

    /// Lets `from` dial `to` again, by all the rules of a real handshake. Nothing happens if it could not reach it.
    ///
    /// # Errors
    /// Why either side rejects the other. That changes nothing for their messages.
    pub fn shake_hands(&mut self, from: NodeId, to: NodeId) -> Result<(), HandshakeRefusal> {
        let is_awake = |id| self.awake().any(|awake| awake == id);
        if from == to || !is_awake(from) || !is_awake(to) || !self.can_connect(from, to) {
            return Ok(());
        }

        let dialler = self.running(from).server.handshakes().lock().clone();
        let acceptor = self.running(to).server.handshakes().lock().clone();
        let hello = dialler.hello(to, LinkKind::Control);
        // No node here runs on two disks at once.
        let is_connected = |_, _| false;

        let mut events = Vec::new();
        let accepted = acceptor.accept(&hello, &dialler.announcement_to(to), SERVES, is_connected, &mut events);
        self.handle_all(to, events);

        let (welcome, announced) = accepted?;
        dialler.check_acceptor(to, &welcome, &announced, is_connected)?;
        self.handle_all(from, dialler.events_of_link(to, LinkKind::Control, welcome, Some(announced)));
        Ok(())
    }

    fn handle_all(&mut self, id: NodeId, events: Vec<PeerEvent>) {
        if self.is_running(id) {
            events.into_iter().for_each(|event| self.give(id, event));
            self.flush(id);
        }
    }

    fn announcement_of(&mut self, id: NodeId) -> Announcement {
        self.running(id).server.handshakes().lock().announcement()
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
