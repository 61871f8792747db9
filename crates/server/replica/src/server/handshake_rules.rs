//! Admission of connections, decided from a view of the node. Does no I/O.
//!
//! The handshake keeps clusters apart, not members and non-members: a server of a later configuration must reach those
//! that have not received it yet (§4.1), and a joining node must be able to ask. The protocol decides whose messages
//! count, by the node ID and the disk that the handshake has shown.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use raft_core::{ClusterId, ClusterTime, Configuration, DiskId, Incarnation, NodeId};
use raft_net::{
    Announcement, HandshakeRefusal, Hello, LinkKind, PROTOCOL_VERSIONS, PeerHello, Role, VersionRange, Welcome,
};

use crate::machine::StateMachine;
use crate::machine::feature_levels::FeatureLevels;
use crate::messages::peer::LINK_VERSION;
use crate::replica::{Claim, PeerDisk, PeerEvent, PeerIdentity, Replica};

/// What a node shows in handshakes, and checks them against.
#[derive(Clone, Debug)]
pub struct HandshakeView {
    id: NodeId,
    disk: DiskId,
    incarnation: Incarnation,
    process: u64,
    /// What it knows of the disks of its peers.
    peer_disks: Vec<((NodeId, DiskId), PeerDisk)>,
    /// The address advertised to clients.
    client_address: String,
    cluster: Option<ClusterId>,
    /// While the cluster is forming: its listed members. Empty for a joining node, which does not know them.
    listed: Vec<NodeId>,
    /// The members of its configuration, with their disks.
    members: Vec<(NodeId, DiskId)>,
    /// The servers that this leader has been asked to add.
    invited: Vec<NodeId>,
    /// The leader and its client address.
    leader: Option<(NodeId, String)>,
    cluster_time: ClusterTime,
    /// The feature levels that this node supports.
    levels: FeatureLevels,
    /// The feature level of its log.
    level: u32,
    accepts_plaintext: bool,
    leader_priority: Option<u8>,
}

/// The view that a server renews in each iteration, and that the tasks of its connections read.
#[derive(Clone, Debug)]
pub struct SharedView(Arc<Mutex<HandshakeView>>);

impl SharedView {
    pub(super) fn new(view: HandshakeView) -> Self {
        Self(Arc::new(Mutex::new(view)))
    }

    /// Returns the view, which must be dropped before the server is drained.
    pub fn lock(&self) -> MutexGuard<'_, HandshakeView> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The identity that a dialling peer claims; `None` if its node ID is 0.
pub fn identity_of_dialer(hello: &PeerHello) -> Option<PeerIdentity> {
    let id = NodeId::new(hello.id)?;
    Some(PeerIdentity { id, disk: DiskId(hello.disk), incarnation: Incarnation(hello.incarnation) })
}

/// The identity of server `id`, which has sent `welcome`.
const fn identity_of_acceptor(id: NodeId, welcome: &Welcome) -> PeerIdentity {
    PeerIdentity { id, disk: DiskId(welcome.disk), incarnation: Incarnation(welcome.incarnation) }
}

impl PeerEvent {
    /// The event for a server that the search has found at `address`; `None` if its node ID is 0.
    #[must_use]
    pub fn of_found(address: String, welcome: &Welcome) -> Option<Self> {
        let id = NodeId::new(welcome.id)?;
        Some(Self::Found { id, address, cluster: welcome.cluster.map(ClusterId) })
    }
}

/// The kinds of connections that an address accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Serves {
    /// Clients.
    pub clients: bool,
    /// Peers.
    pub peers: bool,
}

impl HandshakeView {
    pub(crate) fn of<M: StateMachine, W>(replica: &Replica<M, W>, disk: DiskId, client_address: String) -> Self {
        let mut view = Self {
            id: replica.id(),
            disk,
            incarnation: replica.incarnation(),
            process: replica.process_number(),
            peer_disks: Vec::new(),
            client_address,
            cluster: None,
            listed: replica.status().members.iter().map(|member| member.id).collect(),
            members: Vec::new(),
            invited: Vec::new(),
            leader: None,
            cluster_time: ClusterTime::default(),
            levels: FeatureLevels::default(),
            level: 0,
            accepts_plaintext: false,
            leader_priority: None,
        };

        view.renew(replica);
        view
    }

    /// Runs in every iteration, so it allocates only when something has changed.
    pub(crate) fn renew<M: StateMachine, W>(&mut self, replica: &Replica<M, W>) {
        self.cluster = replica.cluster();
        self.cluster_time = replica.cluster_time();

        self.levels = replica.supported_feature_levels();
        self.level = replica.feature_level();
        self.accepts_plaintext = replica.membership.accepts_plaintext();
        self.leader_priority = replica.leader_priority();

        let leader = replica.leader().and_then(|id| Some((id, replica.client_address(id)?)));
        let shown = self.leader.as_ref().map(|(id, address)| (*id, address.as_str()));
        if shown != leader {
            self.leader = leader.map(|(id, address)| (id, address.to_owned()));
        }

        let members = replica.configuration().into_iter().flat_map(Configuration::members);
        self.members.clear();
        self.members.extend(members.map(|(id, member)| (id, member.disk)));

        self.invited.clear();
        self.invited.extend(replica.membership.awaited_servers());

        self.peer_disks.clear();
        self.peer_disks.extend(replica.rollback_check.disks());
    }

    /// This server's disk.
    pub const fn disk(&self) -> DiskId {
        self.disk
    }

    /// Decides on an incoming connection. `is_connected` says whether a disk has an incoming link open.
    ///
    /// The driver reports `events` to the server even if the connection is rejected: a claim comes from another
    /// cluster, and an operator wants to know of a peer that is too old.
    ///
    /// # Errors
    /// Why it is rejected.
    pub fn accept(
        &self,
        hello: &Hello,
        announced: &Announcement,
        serves: Serves,
        is_connected: impl Fn(NodeId, DiskId) -> bool,
        events: &mut Vec<PeerEvent>,
    ) -> Result<(Welcome, Announcement), HandshakeRefusal> {
        if serves.peers
            && let Some(claim) = self.claim_in(hello, announced)
        {
            events.push(PeerEvent::Claimed(claim));
        }

        let welcome = self.admit(hello, serves)?;
        let mut ours = self.announcement();

        if let Role::Peer(peer) = &hello.role
            && let Some(from) = identity_of_dialer(peer)
        {
            self.check_process(from, announced, events)?;
            events.push(PeerEvent::Announced { from, announced: *announced });
            self.check_announcement(peer.id, announced)?;
            self.check_disk(peer.id, from.disk, is_connected)?;
            ours = self.announcement_about(from.id);
        }

        Ok((welcome, ours))
    }

    /// Decides on the server that has accepted this node's link to `peer`, by the rules of [`Self::accept`].
    ///
    /// # Errors
    /// Why the link is closed again.
    pub fn check_acceptor(
        &self,
        peer: NodeId,
        welcome: &Welcome,
        announced: &Announcement,
        is_connected: impl Fn(NodeId, DiskId) -> bool,
    ) -> Result<(), HandshakeRefusal> {
        self.check_disk(welcome.id, DiskId(welcome.disk), is_connected)?;
        self.check_welcome(peer, welcome)?;
        self.check_announcement(welcome.id, announced)
    }

    /// The events of a link that has come up, in their order: the server must know whom the link reaches before it
    /// sends on it. `announced` is missing if the link has ended again.
    #[must_use]
    pub fn events_of_link(
        &self,
        peer: NodeId,
        link: LinkKind,
        welcome: Welcome,
        announced: Option<Announcement>,
    ) -> Vec<PeerEvent> {
        let process = identity_of_acceptor(peer, &welcome);
        let mut events = Vec::new();

        if let Some(announced) = announced {
            events.push(PeerEvent::Announced { from: process, announced });

            // Former peers cannot dial a server that has lost its address together with its disk.
            let claim = self.claim_by(welcome.cluster, self.id, &announced);
            events.extend(claim.map(PeerEvent::Claimed));
        }
        if link == LinkKind::Control {
            events.push(PeerEvent::Reached(process));
        }
        events.push(PeerEvent::LinkUp { peer, link, client_address: welcome.client_address });

        events
    }

    /// Accepts or rejects a connection by its hello alone.
    ///
    /// # Errors
    /// Why it is rejected.
    pub fn admit(&self, hello: &Hello, serves: Serves) -> Result<Welcome, HandshakeRefusal> {
        if let (Some(theirs), Some(ours)) = (hello.cluster, self.cluster)
            && theirs != ours.0
        {
            return Err(HandshakeRefusal::WrongCluster { ours: ours.0, theirs });
        }

        match &hello.role {
            Role::Client if !serves.clients => return Err(HandshakeRefusal::ClientsNotServedHere),
            Role::Peer(_) if !serves.peers => return Err(HandshakeRefusal::PeersNotServedHere),
            Role::Client | Role::Inquiry => {}
            Role::Peer(peer) => {
                if peer.to != self.id.as_u64() {
                    return Err(HandshakeRefusal::WrongNode { wanted: peer.to, here: self.id.as_u64() });
                }
                self.check_peer(peer.id, hello.cluster)?;
            }
        }

        Ok(self.welcome())
    }

    /// The claim of a dialler that belongs to another cluster, and has a member with another disk at this address.
    pub fn claim_in(&self, hello: &Hello, announced: &Announcement) -> Option<Claim> {
        let Role::Peer(peer) = &hello.role else { return None };
        let id = NodeId::new(peer.to)?;

        self.claim_by(hello.cluster, id, announced)
    }

    /// The claim of a server of `cluster` that takes this one for its member `id`.
    fn claim_by(&self, cluster: Option<u128>, id: NodeId, announced: &Announcement) -> Option<Claim> {
        let cluster = ClusterId(cluster?);

        let is_other_disk = announced.to_disk? != self.disk.0;
        (is_other_disk && self.cluster != Some(cluster)).then_some(Claim { cluster, id })
    }

    /// While a link reaches one process of a disk, another one must not replace it. After a restart, the link
    /// breaks with its next message. So without proof of a clone, the dialler is only asked to try again.
    fn check_process(
        &self,
        from: PeerIdentity,
        announced: &Announcement,
        events: &mut Vec<PeerEvent>,
    ) -> Result<(), HandshakeRefusal> {
        let peer_disk = self.peer_disk(from.id, from.disk);
        let Some((linked, process)) = peer_disk.linked.zip(announced.process) else { return Ok(()) };

        if linked == process {
            Ok(())
        } else if peer_disk.clone == Some(process) {
            Err(HandshakeRefusal::RunsTwice { id: from.id.as_u64() })
        } else {
            events.push(PeerEvent::Rival { from, process });
            Err(HandshakeRefusal::Starting)
        }
    }

    /// While a member is connected, a process with another disk uses its node ID by mistake.
    fn check_disk(
        &self,
        id: u64,
        disk: DiskId,
        is_connected: impl Fn(NodeId, DiskId) -> bool,
    ) -> Result<(), HandshakeRefusal> {
        let member = self.members.iter().find(|(member, _)| member.as_u64() == id);
        let Some(&(member, of_member)) = member else { return Ok(()) };

        if of_member != disk && is_connected(member, of_member) {
            return Err(HandshakeRefusal::ForeignDisk { id });
        }
        Ok(())
    }

    /// Checks that server `id` may exchange messages with this one. `theirs` is its cluster, if it has one.
    fn check_peer(&self, id: u64, theirs: Option<u128>) -> Result<(), HandshakeRefusal> {
        let id = NodeId::new(id).ok_or(HandshakeRefusal::UnknownPeer { id })?;
        if id == self.id {
            return Err(HandshakeRefusal::ForeignDisk { id: id.as_u64() });
        }

        let may_speak = match self.cluster {
            // Servers of this cluster, and those without one, which may want to join.
            Some(_) => true,
            // A joining node accepts any server that belongs to a cluster. A listed member accepts the others.
            None => self.listed.contains(&id) || (self.listed.is_empty() && theirs.is_some()),
        };
        if may_speak { Ok(()) } else { Err(HandshakeRefusal::UnknownPeer { id: id.as_u64() }) }
    }

    fn welcome(&self) -> Welcome {
        Welcome {
            version: PROTOCOL_VERSIONS.max,
            cluster: self.cluster.map(|cluster| cluster.0),
            id: self.id.as_u64(),
            disk: self.disk.0,
            incarnation: self.incarnation.0,
            client_address: self.client_address.clone(),
            cluster_time_ns: self.cluster_time.0,
            leader: self.leader.as_ref().map(|(id, address)| (id.as_u64(), address.clone())),
        }
    }

    /// The hello that asks which server answers at an address.
    #[must_use]
    pub fn inquiry(&self) -> Hello {
        Hello { versions: PROTOCOL_VERSIONS, cluster: self.cluster.map(|cluster| cluster.0), role: Role::Inquiry }
    }

    /// The hello for an [`Inquiry`](crate::replica::Inquiry). It names no cluster, so that a server of another one answers too,
    /// and the operator can learn whose address it is.
    #[must_use]
    pub const fn address_check() -> Hello {
        Hello { versions: PROTOCOL_VERSIONS, cluster: None, role: Role::Inquiry }
    }

    /// A hello that every address for peers rejects, as it names node 0. So an address for clients alone can be told
    /// from one for peers.
    pub fn clients_only_probe(&self) -> Hello {
        let mut hello = self.hello(self.id, LinkKind::Control);
        if let Role::Peer(peer) = &mut hello.role {
            peer.to = 0;
        }
        hello
    }

    /// The hello for a link to peer `to`.
    #[must_use]
    pub fn hello(&self, to: NodeId, link: LinkKind) -> Hello {
        let peer = PeerHello {
            link,
            id: self.id.as_u64(),
            to: to.as_u64(),
            disk: self.disk.0,
            incarnation: self.incarnation.0,
            client_address: self.client_address.clone(),
        };
        Hello { versions: PROTOCOL_VERSIONS, cluster: self.cluster.map(|cluster| cluster.0), role: Role::Peer(peer) }
    }

    /// The announcement to a peer that connects to this node.
    #[must_use]
    pub fn announcement(&self) -> Announcement {
        let mut announcement = Announcement::of_level(self.levels.supported).with_raise_to(self.levels.raise_to);
        announcement.accepts_plaintext = self.accepts_plaintext;
        announcement.leader_priority = self.leader_priority;
        announcement.link_version = LINK_VERSION;
        announcement.process = Some(self.process);
        announcement
    }

    /// The announcement to peer `to` when this node connects to it. Names the disk that it expects there, once it knows
    /// the members.
    #[must_use]
    pub fn announcement_to(&self, to: NodeId) -> Announcement {
        let mut announcement = self.announcement_about(to);
        announcement.is_invitation = self.invited.contains(&to);
        announcement
    }

    /// Names the disk of a member, and what this node has heard from it.
    fn announcement_about(&self, member: NodeId) -> Announcement {
        let mut announcement = self.announcement().with_to_disk(self.disk_of(member));
        if let Some(disk) = announcement.to_disk {
            announcement.promises = self.peer_disk(member, DiskId(disk)).promises;
        }
        announcement
    }

    fn peer_disk(&self, id: NodeId, disk: DiskId) -> PeerDisk {
        let found = self.peer_disks.iter().find(|(key, _)| *key == (id, disk));
        found.map(|(_, peer_disk)| *peer_disk).unwrap_or_default()
    }

    /// Whether this node's control link is up, and reaches this process.
    pub fn is_linked_to(&self, process: PeerIdentity) -> bool {
        let peer_disk = self.peer_disk(process.id, process.disk);
        peer_disk.linked.is_some() && peer_disk.reached == Some(process)
    }

    fn disk_of(&self, member: NodeId) -> Option<u128> {
        self.members.iter().find(|(id, _)| *id == member).map(|(_, disk)| disk.0)
    }

    /// Checks what server `id` announces, on a link in either direction: a server that cannot read the messages or the log gets no links.
    ///
    /// # Errors
    /// If it has to be upgraded.
    pub fn check_announcement(&self, id: u64, announced: &Announcement) -> Result<(), HandshakeRefusal> {
        // Every release can show this refusal.
        if announced.link_version < LINK_VERSION {
            let [ours, theirs] = [LINK_VERSION, announced.link_version].map(|version| version as _);
            let [ours, theirs] = [ours, theirs].map(|version| VersionRange { min: version, max: version });
            return Err(HandshakeRefusal::VersionUnsupported { ours, theirs });
        }

        let supported = announced.feature_level;
        let level = self.level;

        if supported < level { Err(HandshakeRefusal::BelowFeatureLevel { id, supported, level }) } else { Ok(()) }
    }

    /// Checks the response to this node's hello.
    ///
    /// # Errors
    /// Why it is not the expected server.
    pub fn check_welcome(&self, expected: NodeId, welcome: &Welcome) -> Result<(), HandshakeRefusal> {
        if welcome.id != expected.as_u64() {
            return Err(HandshakeRefusal::WrongNode { wanted: expected.as_u64(), here: welcome.id });
        }
        if let (Some(theirs), Some(ours)) = (welcome.cluster, self.cluster)
            && theirs != ours.0
        {
            return Err(HandshakeRefusal::WrongCluster { ours: ours.0, theirs });
        }

        self.check_peer(welcome.id, welcome.cluster)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dialler_announces_the_disk_it_expects() {
        let id = |id| NodeId::new(id).unwrap();
        let view = HandshakeView {
            id: id(1),
            disk: DiskId(0xA),
            incarnation: Incarnation(1),
            process: 5,
            peer_disks: Vec::new(),
            client_address: "h1:1".to_owned(),
            cluster: Some(ClusterId(7)),
            listed: Vec::new(),
            members: vec![(id(1), DiskId(0xA)), (id(2), DiskId(0xB))],
            invited: vec![id(4)],
            leader: None,
            cluster_time: ClusterTime(0),
            levels: FeatureLevels::up_to(2).held_at(Some(1)),
            level: 1,
            accepts_plaintext: false,
            leader_priority: None,
        };
        assert_eq!(view.announcement_to(id(2)).to_disk, Some(0xB));
        assert_eq!(view.announcement_to(id(3)).to_disk, None, "no member");
        assert_eq!([2, 3, 4].map(|to| view.announcement_to(id(to)).is_invitation), [false, false, true]);
        let mut of_acceptor = Announcement::of_level(2).with_raise_to(Some(1));
        of_acceptor.link_version = 4;
        of_acceptor.process = Some(5);
        assert_eq!(view.announcement(), of_acceptor);

        let check = |level, link_version| {
            let mut announced = Announcement::of_level(level);
            announced.link_version = link_version;
            view.check_announcement(2, &announced)
        };
        assert_eq!(check(1, 4), Ok(()));
        assert!(matches!(check(1, 3), Err(HandshakeRefusal::VersionUnsupported { .. })));
        let refusal = HandshakeRefusal::BelowFeatureLevel { id: 2, supported: 0, level: 1 };
        assert_eq!(check(0, 4), Err(refusal));
    }
}
