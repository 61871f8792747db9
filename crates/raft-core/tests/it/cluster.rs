//! A cluster in memory: servers driven through `Raft::step` alone, a queue for each ordered pair of them, and a disk
//! and a clock for each. The tests decide what is delivered, lost or persisted, and whose time passes.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use raft_core::{
    Body, ChangeRefusal, Config, Configuration, DiskId, Effect, Entry, Incarnation, Input, Instant, LogIndex,
    LogPosition, Member, MemberChange, MemberRole, Message, NodeId, PeerIdentity, ProposalId, Raft, ReadId, RoleName,
    Term,
};

use crate::disk::{Chunk, Disk};
use crate::safety::Safety;

/// The ID of a server: `n(1)` is n1.
pub(crate) fn n(id: u64) -> NodeId {
    NodeId::new(id).unwrap()
}

/// The server `id` with its first disk as a member.
pub(crate) fn member(id: NodeId) -> Member {
    member_on(id, DiskId(u128::from(id.as_u64())))
}

/// The server `id` with another disk as a member.
pub(crate) fn member_on(id: NodeId, disk: DiskId) -> Member {
    Member { disk, address: format!("{id}:1") }
}

/// A running server, its disk and its clock.
pub(crate) struct Node {
    pub(crate) raft: Raft,
    pub(crate) config: Config,
    pub(crate) disk: Disk,
    pub(crate) now: Instant,
    /// Its state machine: the applied positions, each followed by a space.
    pub(crate) state: String,
    pub(crate) applied: LogIndex,
    /// Its state machine diverged from the log, and applies no more entries.
    pub(crate) is_lost: bool,
    /// A follower needs a snapshot at or after this index.
    wanted: Option<LogIndex>,
}

impl Node {
    fn new(config: Config, disk: Disk, now: Instant) -> Self {
        let mut raft = Raft::new(config.clone(), disk.restored(), now).unwrap();
        disk.voted_disk.into_iter().for_each(|voted_disk| raft.restore_voted_disk(voted_disk));
        let (state, applied) = (String::new(), LogIndex(0));
        let mut node = Self { raft, config, disk, now, state, applied, is_lost: false, wanted: None };
        node.restore();
        node
    }

    /// Restores the state machine from the latest snapshot.
    fn restore(&mut self) {
        if let Some((snapshot, data)) = self.disk.snapshot() {
            self.state = String::from_utf8(data.to_vec()).unwrap();
            self.applied = snapshot.last.index;
        }
    }

    /// The identity that the handshakes of its links prove.
    fn identity(&self) -> PeerIdentity {
        let Config { id, disk, incarnation, .. } = self.config;
        PeerIdentity { id, disk, incarnation }
    }

    /// Starts the server from its disk.
    fn start(&mut self) {
        self.disk.recover();
        *self = Self::new(self.config.clone(), self.disk.clone(), self.now);
    }

    fn apply(&mut self, index: LogIndex) {
        if self.is_lost {
            return;
        }
        for entry in self.raft.log().range(self.applied.next(), index) {
            self.state += &format!("{} ", entry.position);
            self.applied = entry.position.index;
        }
        assert_eq!(self.applied, index, "{} has nothing to apply", self.raft.id());
    }
}

/// A message in flight, with the identity that its link proved.
#[derive(Clone, Debug)]
pub(crate) struct Packet {
    pub(crate) disk: DiskId,
    pub(crate) incarnation: Incarnation,
    pub(crate) message: Message,
}

/// An effect of a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Event {
    pub(crate) node: NodeId,
    pub(crate) term: Term,
    pub(crate) effect: Effect,
    /// Whether it is a message that a broken link lost.
    pub(crate) lost: bool,
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lost = if self.lost { " (lost)" } else { "" };
        write!(f, "{}@{} {}{lost}", self.node, self.term, self.effect)
    }
}

/// The servers and the network between them.
pub(crate) struct Cluster {
    pub(crate) nodes: BTreeMap<NodeId, Node>,
    /// Second processes with the ID of a server and a disk of their own. Links reach the ones in `nodes`.
    pub(crate) twins: BTreeMap<NodeId, Node>,
    /// By receiver, then sender.
    queues: BTreeMap<(NodeId, NodeId), VecDeque<Packet>>,
    /// Broken directed links (from, to).
    cut: BTreeSet<(NodeId, NodeId)>,
    /// Whether writes wait for [`Cluster::persist`]; otherwise they are persisted at once.
    pub(crate) manual_disk: bool,
    /// Whether leaders are notified of each chunk that they have sent, so that the next one follows at once.
    pub(crate) streams_chunks: bool,
    /// The chunks of this step that its leader has not been told of.
    sent_chunks: Vec<(NodeId, LogPosition, Range<u64>)>,
    /// The events since they were last taken.
    pub(crate) events: Vec<Event>,
    pub(crate) safety: Safety,
    proposals: u64,
    reads: u64,
}

impl Cluster {
    pub(crate) fn new(count: u64, manual_disk: bool, configure: impl Fn(&mut Config)) -> Self {
        let initial = Configuration::of_voters((1..=count).map(|id| (n(id), member(n(id)))));
        let start = |id| {
            let mut config = Config::new(n(id), DiskId(u128::from(id)), Incarnation(1), id);
            configure(&mut config);
            let disk = Disk::new(initial.clone());
            (n(id), Node::new(config, disk, Instant(0)))
        };
        let mut cluster = Self {
            nodes: (1..=count).map(start).collect(),
            twins: BTreeMap::new(),
            queues: BTreeMap::new(),
            cut: BTreeSet::new(),
            manual_disk,
            streams_chunks: false,
            sent_chunks: Vec::new(),
            events: Vec::new(),
            safety: Safety::default(),
            proposals: 0,
            reads: 0,
        };
        cluster.note_links();
        cluster
    }

    /// All links have completed their handshakes.
    fn note_links(&mut self) {
        let identities: Vec<PeerIdentity> = self.nodes.values().map(Node::identity).collect();
        for (&id, node) in &mut self.nodes {
            identities.iter().filter(|peer| peer.id != id).for_each(|&peer| node.raft.note_link(peer));
        }
    }

    /// Starts a server with an empty disk, which knows no cluster. If it was running, it has lost its disk.
    ///
    /// Returns the previous process with its ID, which no link reaches any more.
    pub(crate) fn start_new(&mut self, id: NodeId, disk: DiskId) -> Option<Node> {
        let like = self.nodes.values().next().unwrap();
        let config = Config {
            id,
            disk,
            incarnation: Incarnation(1),
            seed: like.config.seed + id.as_u64(),
            ..like.config.clone()
        };
        let node = Node::new(config, Disk::new(Configuration::default()), like.now);
        let before = self.nodes.insert(id, node);
        self.relink(id);
        before
    }

    /// Starts a second process with the ID of a server, on an empty disk. Links now reach this one.
    pub(crate) fn start_twin(&mut self, id: NodeId, disk: DiskId) {
        if let Some(first) = self.start_new(id, disk) {
            self.twins.insert(id, first);
        }
    }

    /// Links now reach the other process with this ID. Both keep running.
    pub(crate) fn switch(&mut self, id: NodeId) {
        if let (Some(reached), Some(twin)) = (self.nodes.get_mut(&id), self.twins.get_mut(&id)) {
            std::mem::swap(reached, twin);
            self.relink(id);
        }
    }

    /// All links to an ID now reach another process, and lose their messages.
    fn relink(&mut self, id: NodeId) {
        self.queues.retain(|(to, _), _| *to != id);
        self.note_links();
    }

    pub(crate) fn ids(&self) -> Vec<NodeId> {
        self.nodes.keys().copied().collect()
    }

    pub(crate) fn raft(&self, id: NodeId) -> &Raft {
        &self.nodes[&id].raft
    }

    fn node(&mut self, id: NodeId) -> &mut Node {
        self.nodes.get_mut(&id).unwrap()
    }

    /// The leader of the latest term that has one.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        let leaders = self.nodes.values().filter(|node| node.raft.role() == RoleName::Leader);
        leaders.max_by_key(|node| node.raft.term()).map(|node| node.raft.id())
    }

    /// Replaces the contents of a server's disk, and restarts the server.
    pub(crate) fn prepare(&mut self, id: NodeId, change: impl FnOnce(&mut Disk)) {
        let node = self.node(id);
        change(&mut node.disk);
        node.start();
        self.note_links();
    }

    // --- inputs ------------------------------------------------------------------------------------------------------

    pub(crate) fn step(&mut self, id: NodeId, input: Input) {
        self.step_with(id, |raft, now, effects| raft.step(now, input, effects));
    }

    pub(crate) fn raise_feature_level(&mut self, id: NodeId, level: u32) -> Result<(), ChangeRefusal> {
        self.step_with(id, |raft, now, effects| raft.raise_feature_level(now, level, effects))
    }

    fn note_chunk_sent(&mut self, id: NodeId, to: NodeId, last: LogPosition, sent: Range<u64>) {
        self.step_with(id, |raft, now, effects| raft.note_chunk_sent(now, to, last, sent, effects));
    }

    fn step_with<T>(&mut self, id: NodeId, step: impl FnOnce(&mut Raft, Instant, &mut Vec<Effect>) -> T) -> T {
        let mut effects = Vec::new();
        let node = self.node(id);
        let outcome = step(&mut node.raft, node.now, &mut effects);
        for effect in effects {
            self.execute(id, effect);
        }
        self.check_counts(id);
        for (to, last, sent) in std::mem::take(&mut self.sent_chunks) {
            self.note_chunk_sent(id, to, last, sent);
        }
        if !self.manual_disk {
            self.persist(id, usize::MAX);
        }
        outcome
    }

    /// The counters of a server match its log and its disk.
    fn check_counts(&self, id: NodeId) {
        let Node { raft, disk, .. } = &self.nodes[&id];
        let uncommitted = raft.log().range(raft.commit_index().next(), raft.log().last_index());
        assert_eq!(raft.uncommitted_bytes(), uncommitted.map(Entry::size_bytes).sum::<usize>(), "uncommitted at {id}");
        assert_eq!(raft.unsynced_bytes(), disk.unsynced_bytes(), "unsynced at {id}");
    }

    fn execute(&mut self, id: NodeId, effect: Effect) {
        self.safety.check(&self.nodes, id, &effect);
        let mut event = Event { node: id, term: self.raft(id).term(), effect, lost: false };
        match &event.effect {
            Effect::Send { to, message } => {
                event.term = message.term;
                event.lost = self.is_lost(id, *to);
                if !event.lost {
                    let Config { disk, incarnation, .. } = self.nodes[&id].config;
                    let packet = Packet { disk, incarnation, message: message.clone() };
                    self.queues.entry((*to, id)).or_default().push_back(packet);
                }
            }
            Effect::Write(write) => {
                let node = self.node(id);
                node.disk.submit(write.clone(), node.raft.voted_disk());
            }
            Effect::Committed { index } => {
                self.node(id).apply(*index);
                self.safety.check_state(&self.nodes[&id]);
            }
            Effect::SendSnapshot { to, term, last, offset, max_bytes } => {
                event.term = *term;
                let is_lost = self.is_lost(id, *to);
                let sent = if is_lost { None } else { self.send_chunk(id, *to, (*term, *last, *offset, *max_bytes)) };
                event.lost = sent.is_none();
                if let Some((end, false)) = sent.filter(|_| self.streams_chunks) {
                    self.sent_chunks.push((*to, *last, *offset..end));
                }
            }
            Effect::StoreChunk { last, offset, data, done } => {
                let (last, offset, data, done) = (*last, *offset, data.clone(), *done);
                let mut files = self.nodes.values().filter_map(|node| node.disk.snapshots.get(&last));
                let is_plausible = |data: &[u8]| data.ends_with(format!("{last} ").as_bytes());
                let whole = files.find(|(_, data)| is_plausible(data)).cloned();
                self.node(id).disk.submit_chunk(Chunk { last, offset, data, done, whole });
            }
            Effect::SnapshotInstalled { last } => {
                let node = self.node(id);
                node.restore();
                assert_eq!(node.applied, last.index, "{id} has another snapshot on its disk");
                node.is_lost = false;
                node.apply(node.raft.commit_index());
                self.safety.check_state(&self.nodes[&id]);
            }
            Effect::SnapshotWanted { at_least } => self.node(id).wanted = Some(*at_least),
            Effect::Compacted { through } => self.node(id).disk.compact(*through),
            Effect::ConfigurationChanged { .. } => self.safety.check_configuration(&self.nodes[&id].raft),
            Effect::ProposalAccepted { .. }
            | Effect::ChangeAccepted { .. }
            | Effect::ChangeRefused { .. }
            | Effect::ProposalRefused { .. }
            | Effect::ReadReady { .. }
            | Effect::ReadFailed { .. }
            | Effect::RoleChanged { .. }
            | Effect::LeaderKnown { .. }
            | Effect::Recovered { .. }
            | Effect::SnapshotRefused { .. }
            | Effect::HandsOver { .. }
            | Effect::TransferFailed { .. }
            | Effect::Misbehaved { .. } => {}
        }
        self.events.push(event);
    }

    /// Whether a message is lost: its link is broken, or its receiver is down.
    fn is_lost(&self, from: NodeId, to: NodeId) -> bool {
        self.cut.contains(&(from, to)) || !self.nodes.contains_key(&to)
    }

    /// Reads a chunk of a snapshot and sends it. Returns its end and whether it is the last one; `None` if its file
    /// is missing.
    fn send_chunk(
        &mut self,
        from: NodeId,
        to: NodeId,
        (term, last, offset, max_bytes): (Term, LogPosition, u64, usize),
    ) -> Option<(u64, bool)> {
        let sender = &self.nodes[&from];
        let (_, data) = sender.disk.snapshots.get(&last)?;
        let start = usize::try_from(offset).ok().filter(|start| *start <= data.len())?;
        let end = start.saturating_add(max_bytes).min(data.len());
        let done = end == data.len();
        let body = Body::InstallSnapshot { last, offset, data: data.slice(start..end), done };
        let Config { disk, incarnation, .. } = sender.config;
        let packet = Packet { disk, incarnation, message: Message { term, body } };
        self.queues.entry((to, from)).or_default().push_back(packet);
        Some((end as u64, done))
    }

    /// Takes a snapshot of the entries that a server has applied and has on disk (§5.1).
    pub(crate) fn take_snapshot(&mut self, id: NodeId) {
        let node = self.node(id);
        let known = node.raft.snapshot().map_or(LogIndex(0), |snapshot| snapshot.last.index);
        if node.applied > node.raft.durable_index() || node.applied <= known || node.is_lost {
            return;
        }
        let snapshot = node.raft.describe_snapshot(node.applied).unwrap();
        node.disk.snapshots.insert(snapshot.last, (snapshot.clone(), Bytes::from(node.state.clone())));
        self.step(id, Input::SnapshotTaken(snapshot));
        self.remove_snapshots(id);
    }

    /// Takes the snapshots that followers need, where possible.
    pub(crate) fn take_wanted_snapshots(&mut self) {
        for id in self.ids() {
            let node = self.node(id);
            if node.wanted.take_if(|wanted| *wanted <= node.applied).is_some() {
                self.take_snapshot(id);
            }
        }
    }

    /// A server's state machine diverged.
    pub(crate) fn lose_state(&mut self, id: NodeId) {
        let node = self.node(id);
        if !node.is_lost {
            (node.state, node.is_lost) = ("lost".to_owned(), true);
            let applied = node.applied;
            self.step(id, Input::StateLost { applied });
        }
    }

    /// Corrupts a snapshot's file.
    pub(crate) fn corrupt_snapshot(&mut self, id: NodeId, last: LogPosition) {
        let (_, data) = self.node(id).disk.snapshots.get_mut(&last).unwrap();
        *data = data.iter().map(|byte| byte ^ 1).collect();
    }

    /// Removes the files of snapshots that are no longer in use.
    fn remove_snapshots(&mut self, id: NodeId) {
        let node = self.node(id);
        node.disk.keep_snapshots(&node.raft.snapshots_in_use());
    }

    pub(crate) fn propose(&mut self, id: NodeId, commands: &[String]) {
        self.proposals += 1;
        let commands = commands.iter().map(|command| Bytes::copy_from_slice(command.as_bytes())).collect();
        self.step(id, Input::Propose { id: ProposalId(self.proposals), commands });
    }

    pub(crate) fn change(&mut self, id: NodeId, changes: Vec<MemberChange>) {
        self.proposals += 1;
        self.step(id, Input::ChangeMembership { id: ProposalId(self.proposals), changes });
    }

    pub(crate) fn read(&mut self, id: NodeId) {
        self.reads += 1;
        self.safety.begin_read(id, ReadId(self.reads));
        self.step(id, Input::Read { id: ReadId(self.reads) });
    }

    /// Delivers a made-up message.
    pub(crate) fn inject(&mut self, to: NodeId, from: NodeId, incarnation: Incarnation, message: Message) {
        self.inject_from(to, PeerIdentity { id: from, disk: member(from).disk, incarnation }, message);
    }

    /// The same, from any process.
    pub(crate) fn inject_from(&mut self, to: NodeId, from: PeerIdentity, message: Message) {
        self.safety.is_deceived = true;
        let PeerIdentity { id: from, disk, incarnation } = from;
        self.step(to, Input::Message { from, disk, incarnation, message });
    }

    // --- time --------------------------------------------------------------------------------------------------------

    /// Advances a server's clock to its next wakeup and ticks it.
    pub(crate) fn wake(&mut self, id: NodeId) {
        let node = self.node(id);
        node.now = node.now.max(node.raft.next_wakeup());
        self.step(id, Input::Tick);
    }

    /// The same for a leader, whose timer is too late for announcing a commit: the heartbeat carries that instead.
    pub(crate) fn wake_for_heartbeat(&mut self, id: NodeId) {
        let node = self.node(id);
        let (mut ahead, mut effects) = (node.raft.clone(), Vec::new());
        ahead.step(ahead.next_wakeup(), Input::Tick, &mut effects);
        let is_announcement = |effect: &Effect| {
            matches!(effect, Effect::Send { message: Message { body: Body::AppendEntries { .. }, .. }, .. })
        };
        if effects.iter().all(is_announcement) {
            node.now = node.now.max(ahead.next_wakeup());
        }
        self.wake(id);
    }

    /// Advances a server's clock.
    pub(crate) fn pass_time(&mut self, id: NodeId, duration: Duration) {
        let until = self.nodes[&id].now.after(duration);
        while self.raft(id).next_wakeup() <= until {
            self.wake(id);
        }
        self.node(id).now = until;
    }

    // --- disk --------------------------------------------------------------------------------------------------------

    /// Persists `count` pending writes as one batch. Without a manual disk, also the writes that follow from them.
    pub(crate) fn persist(&mut self, id: NodeId, count: usize) {
        if let Some(number) = self.node(id).disk.persist(count) {
            self.step(id, Input::Persisted(number));
        }
        if let Some(input) = self.node(id).disk.store_chunk() {
            self.step(id, input);
        }
    }

    /// Kills a server and starts it from its disk as a new incarnation.
    pub(crate) fn restart(&mut self, id: NodeId) {
        let node = self.node(id);
        node.disk.crash();
        node.config.incarnation.0 += 1;
        node.config.seed = node.config.seed.wrapping_add(1_000);
        node.start();
        self.note_links();
    }

    /// A server's disk loses its entries from `from` on, and the server is restarted. It knows its last position, or at
    /// least that this was not beyond `floor`. From `rest` on it still has the entries, apart from its log.
    pub(crate) fn lose_entries(
        &mut self,
        id: NodeId,
        from: LogIndex,
        floor: Option<LogPosition>,
        rest: Option<LogIndex>,
    ) {
        let node = self.node(id);
        node.disk.crash();
        let last = node.disk.entries.last().map(|entry| entry.position);
        node.disk.hard_state.floor = node.disk.hard_state.floor.max(floor.or(last));
        node.disk.rest = rest.and_then(|rest| node.disk.position(rest));
        node.disk.entries.retain(|entry| entry.position.index < from);
        self.restart(id);
    }

    // --- network -----------------------------------------------------------------------------------------------------

    /// The (receiver, sender) pairs with messages in flight.
    pub(crate) fn busy_links(&self) -> Vec<(NodeId, NodeId)> {
        self.queues.iter().filter(|(_, queue)| !queue.is_empty()).map(|(&link, _)| link).collect()
    }

    pub(crate) fn queue(&mut self, to: NodeId, from: NodeId) -> &mut VecDeque<Packet> {
        self.queues.entry((to, from)).or_default()
    }

    /// Delivers the oldest message of a link.
    pub(crate) fn deliver_one(&mut self, to: NodeId, from: NodeId) -> bool {
        let Some(Packet { disk, incarnation, message }) = self.queue(to, from).pop_front() else { return false };
        self.step(to, Input::Message { from, disk, incarnation, message });
        true
    }

    /// Delivers the messages that are in flight now, but none that they cause.
    pub(crate) fn deliver_round(&mut self) {
        for (to, from) in self.busy_links() {
            for _ in 0..self.queue(to, from).len() {
                self.deliver_one(to, from);
            }
        }
    }

    /// Persists and delivers until nothing is left to do without the passing of time.
    pub(crate) fn stabilize(&mut self) {
        for _ in 0..10_000 {
            for id in self.ids() {
                self.persist(id, usize::MAX);
            }
            self.deliver_round();
            if self.busy_links().is_empty() && self.nodes.values().all(|node| node.disk.is_idle()) {
                return;
            }
        }
        panic!("10,000 rounds of messages without an end");
    }

    pub(crate) fn cut(&mut self, from: NodeId, to: NodeId) {
        self.cut.insert((from, to));
    }

    pub(crate) fn heal(&mut self) {
        self.cut.clear();
    }

    // --- state -------------------------------------------------------------------------------------------------------

    /// Whether there is one leader that all members follow, with equal and fully committed logs.
    pub(crate) fn agrees(&self) -> bool {
        let Some(leader) = self.leader() else { return false };
        let last = self.raft(leader).log().last_position();
        self.members().into_iter().all(|id| {
            let raft = self.raft(id);
            raft.leader() == Some(leader) && raft.log().last_position() == last && raft.commit_index() == last.index
        })
    }

    /// The members of the leader's configuration; all servers if there is no leader.
    pub(crate) fn members(&self) -> Vec<NodeId> {
        let leader = self.leader().map(|leader| self.raft(leader).configuration());
        leader.map_or_else(|| self.ids(), |configuration| configuration.members().map(|(id, _)| id).collect())
    }

    /// Whether no membership change is in progress or due.
    pub(crate) fn is_settled(&self) -> bool {
        let Some(leader) = self.leader() else { return false };
        let raft = self.raft(leader);
        let is_due = |role: &MemberRole| *role == MemberRole::Learner { becomes_voter: true };
        raft.configuration_index() <= raft.commit_index()
            && !raft.configuration().is_joint()
            && !raft.configuration().member_roles().any(|(_, _, role)| is_due(role))
    }

    pub(crate) fn commits(&self) -> BTreeMap<NodeId, LogIndex> {
        self.nodes.iter().map(|(&id, node)| (id, node.raft.commit_index())).collect()
    }
}
