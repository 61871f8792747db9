//! A state of the model: the servers, the messages on their way, what may still go wrong, and what has been promised.

use std::rc::Rc;

use raft_core::{Body, Configuration, Effect, Entry, Incarnation, LogIndex, NodeId, ReadId, RoleName, Term};

use crate::envelope::Envelope;
use crate::hashed::Hashed;
use crate::reaction::{Event, Reaction, react};
use crate::scopes::Budget;
use crate::search::Plant;
use crate::server::{Disk, Server};

/// Who led which term, or was to.
pub(crate) type Leaders = Vec<(Term, NodeId)>;

/// An entry that a server took for committed, the first to do so.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Commitment {
    pub(crate) entry: Entry,
    /// The server's term.
    pub(crate) term: Term,
    /// The configuration that was in effect there.
    pub(crate) configuration: Configuration,
}

/// What cannot be taken back: the properties are about it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct History {
    /// Whoever has led, in order of terms.
    pub(crate) leaders: Leaders,
    /// What some server took for committed, from index 1.
    pub(crate) committed: Vec<Hashed<Commitment>>,
    /// Who has stood because a leader wanted it, and in which term.
    pub(crate) wanted: Leaders,
    /// Two servers took different entries for committed at this index.
    pub(crate) conflict: Option<LogIndex>,
    /// The reads without an answer, each with what was committed when it started.
    pub(crate) reads: Vec<(ReadId, LogIndex)>,
    /// A read got an index below that.
    pub(crate) has_stale_read: bool,
    /// A follower's read got its index.
    pub(crate) has_follower_read: bool,
    /// A leader has served a follower from its disk.
    pub(crate) has_sent_evicted: bool,
    /// An assertion of the protocol's own failed at this server.
    pub(crate) panicked: Option<NodeId>,
}

/// A state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Cluster {
    servers: Vec<Hashed<Server>>,
    /// In the order of their hashes, so that equal networks are equal states; equal messages stand there as often as
    /// they were sent.
    network: Vec<Hashed<Envelope>>,
    pub(crate) budget: Budget,
    pub(crate) history: Hashed<History>,
}

impl Cluster {
    pub(crate) fn new(disks: impl IntoIterator<Item = (NodeId, Disk)>, leaders: Leaders, budget: Budget) -> Self {
        let start = |(id, disk)| Hashed::new(Server::start(id, Incarnation(1), disk, 0));
        Self {
            servers: disks.into_iter().map(start).collect(),
            network: Vec::new(),
            budget,
            history: Hashed::new(History { leaders, ..History::default() }),
        }
    }

    /// The same for equal states.
    pub(crate) fn key(&self) -> u64 {
        let keys = self.servers.iter().map(Hashed::key).chain(self.network.iter().map(Hashed::key));
        keys.fold(0, |sum: u64, key| sum.rotate_left(7) ^ key)
    }

    pub(crate) fn servers(&self) -> impl Iterator<Item = &Server> {
        self.servers.iter().map(|server| &**server)
    }

    pub(crate) fn server(&self, id: NodeId) -> &Hashed<Server> {
        self.servers.iter().find(|server| server.raft.id() == id).expect("one of the servers")
    }

    /// The messages on their way, each once.
    pub(crate) fn messages(&self) -> impl Iterator<Item = &Hashed<Envelope>> {
        let is_first = |place: usize| {
            place.checked_sub(1).is_none_or(|before| self.network.get(before) != self.network.get(place))
        };
        self.network.iter().enumerate().filter(move |(place, _)| is_first(*place)).map(|(_, envelope)| envelope)
    }

    // --- what happens --------------------------------------------------------------------------------------------

    pub(crate) fn deliver(&mut self, envelope: &Hashed<Envelope>, plant: Plant) {
        self.step(envelope.to, Event::Receive(envelope), plant);
    }

    pub(crate) fn take_off_the_network(&mut self, envelope: &Hashed<Envelope>) {
        let place = self.network.iter().position(|other| other == envelope).expect("a message on its way");
        self.network.remove(place);
    }

    /// A leader's disk returns the evicted entries that `follower` waits for.
    pub(crate) fn read_for(&mut self, id: NodeId, follower: NodeId, plant: Plant) {
        self.step(id, Event::ReadFor(follower), plant);
        self.history.change(|history| history.has_sent_evicted = true);
    }

    pub(crate) fn begin_read(&mut self, id: NodeId, read: ReadId, plant: Plant) {
        self.history.change(|history| history.reads.push((read, LogIndex(history.committed.len() as u64))));
        self.step(id, Event::Read(read), plant);
    }

    pub(crate) fn crash(&mut self, id: NodeId, kept: usize, plant: Plant) {
        self.advance(id, Event::Crash { kept, evicts: self.budget.evicts, plant });
        // Its connections went with it.
        self.network.retain(|envelope| envelope.to != id);
    }

    /// Replaces a server with what `event` makes of it, and leaves the effects to the caller.
    pub(crate) fn advance(&mut self, id: NodeId, event: Event<'_>) -> Option<Rc<Reaction>> {
        let server = self.servers.iter_mut().find(|server| server.raft.id() == id).expect("one of the servers");
        let reaction = react(server, event);
        match &reaction {
            Some(reaction) => *server = reaction.server.clone(),
            None => self.history.change(|history| history.panicked = Some(id)),
        }
        reaction
    }

    /// Lets `event` happen to a server, with all its effects.
    pub(crate) fn step(&mut self, id: NodeId, event: Event<'_>, plant: Plant) {
        let before = self.server(id).clone();
        let Some(reaction) = self.advance(id, event) else { return };
        let server = &reaction.server;
        let mut configuration = before.raft.configuration();
        let mut written = None;
        for effect in &reaction.effects {
            match effect {
                Effect::Send { to, message } => {
                    self.send(Envelope {
                        from: id,
                        to: *to,
                        incarnation: server.incarnation,
                        message: message.clone(),
                    });
                }
                Effect::Write(write) => written = Some(write.number),
                Effect::Committed { index } => {
                    self.history.change(|history| history.note_committed(server, *index, configuration));
                }
                Effect::ConfigurationChanged { configuration: next, .. } => configuration = next,
                Effect::RoleChanged { to: RoleName::Leader, .. } => {
                    self.history.change(|history| note(&mut history.leaders, server.raft.term(), id));
                }
                Effect::ReadReady { id, index } => {
                    self.history.change(|history| history.note_read(server, *id, *index))
                }
                Effect::ReadFailed { id, .. } => {
                    self.history.change(|history| history.reads.retain(|(read, _)| read != id))
                }
                Effect::SendSnapshot { .. }
                | Effect::StoreChunk { .. }
                | Effect::SnapshotInstalled { .. }
                | Effect::SnapshotWanted { .. }
                | Effect::SnapshotRefused { .. }
                | Effect::Recovered { .. }
                | Effect::Compacted { .. } => unreachable!("nobody takes a snapshot or loses entries in the model"),
                // These are for clients and for the log.
                Effect::RoleChanged { .. }
                | Effect::ProposalAccepted { .. }
                | Effect::ChangeAccepted { .. }
                | Effect::ChangeRefused { .. }
                | Effect::ProposalRefused { .. }
                | Effect::LeaderKnown { .. }
                | Effect::HandsOver { .. }
                | Effect::TransferFailed { .. }
                | Effect::Misbehaved { .. } => {}
            }
        }
        if self.budget.evicts {
            self.advance(id, Event::Evict);
        }
        let server = self.server(id).clone();
        self.network.retain(|envelope| envelope.to != id || !is_spent(envelope, &server));
        if let Some(number) = written.filter(|_| plant == Plant::ConfirmsBeforeTheDisk) {
            self.step(id, Event::ConfirmEarly(number), plant);
        }
    }

    fn send(&mut self, envelope: Envelope) {
        if matches!(envelope.message.body, Body::RequestVote { is_transfer: true, .. }) {
            self.history.change(|history| note(&mut history.wanted, envelope.message.term, envelope.from));
        }
        let envelope = Hashed::new(envelope);
        if is_spent(&envelope, self.server(envelope.to)) {
            return;
        }
        let place = self.network.partition_point(|other| other.key() < envelope.key());
        self.network.insert(place, envelope);
    }
}

/// Whether a reply means nothing to its receiver any more: it changes nothing, and never will, as terms and polls only
/// rise. What was already counted, or comes too late, is taken off the network, or every state would come up many times.
fn is_spent(envelope: &Hashed<Envelope>, receiver: &Hashed<Server>) -> bool {
    let is_leader = receiver.raft.role() == RoleName::Leader;
    let is_reply = match envelope.message.body {
        Body::PreVoteReply { .. } | Body::RequestVoteReply { .. } => true,
        // A leader notes when it heard a follower.
        Body::AppendEntriesReply(_) | Body::HeartbeatReply { .. } => !is_leader,
        Body::PreVote { .. }
        | Body::RequestVote { .. }
        | Body::AppendEntries { .. }
        | Body::InstallSnapshot { .. }
        | Body::InstallSnapshotReply { .. }
        | Body::SnapshotRequest { .. }
        | Body::Heartbeat { .. }
        | Body::TimeoutNow { .. }
        | Body::ReadIndex { .. }
        | Body::ReadIndexReply { .. } => false,
    };
    let changes_nothing = |reaction: Rc<Reaction>| reaction.effects.is_empty() && reaction.server == *receiver;
    is_reply && react(receiver, Event::Receive(envelope)).is_some_and(changes_nothing)
}

fn note(leaders: &mut Leaders, term: Term, id: NodeId) {
    if let Err(place) = leaders.binary_search(&(term, id)) {
        leaders.insert(place, (term, id));
    }
}

impl History {
    fn note_read(&mut self, server: &Server, id: ReadId, index: LogIndex) {
        for (_, committed) in self.reads.extract_if(.., |(read, _)| *read == id) {
            self.has_stale_read |= index < committed;
        }
        self.has_follower_read |= server.raft.role() == RoleName::Follower;
    }

    fn note_committed(&mut self, server: &Server, index: LogIndex, configuration: &Configuration) {
        for entry in server.log().take_while(|entry| entry.position.index <= index) {
            let known = self.committed.iter().find(|known| known.entry.position.index == entry.position.index);
            match known {
                Some(known) if known.entry != *entry => self.conflict = Some(entry.position.index),
                Some(_) => {}
                None => self.committed.push(Hashed::new(Commitment {
                    entry: entry.clone(),
                    term: server.raft.term(),
                    configuration: configuration.clone(),
                })),
            }
        }
    }
}
