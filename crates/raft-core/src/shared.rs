//! The state that a server has in every role (Figure 3.1, "persistent" and "volatile state on all servers"), and the
//! only code that changes it.

use alloc::vec::Vec;
use core::time::Duration;

use crate::chunks::IncomingSnapshot;
use crate::config::{Config, Restored};
use crate::durability::Durability;
use crate::effect::Effect;
use crate::entry::{Entry, Snapshot};
use crate::links::{Freshness, Links, PeerIdentity, Recipient};
use crate::log::Log;
use crate::membership::Membership;
use crate::message::{Body, Message, Poll};
use crate::random::Random;
use crate::reason::ProtocolViolation;
use crate::types::{ClusterTime, DiskId, HardState, Instant, LogIndex, LogPosition, NodeId, Term};
use crate::write::WriteNumber;

/// State that outlives a change of role.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Shared {
    pub(crate) config: Config,
    /// The time of this step; never goes backwards.
    pub(crate) now: Instant,
    /// The latest term this server has seen.
    current_term: Term,
    /// The candidate that got this term's vote.
    voted_for: Option<NodeId>,
    /// The disk of the candidate that got this term's vote. `None` without a vote, or if an earlier version did not
    /// record it.
    voted_disk: Option<DiskId>,
    /// The minimum recovery point, if the disk has lost entries ([`HardState::floor`]).
    floor: Option<LogPosition>,
    /// If the disk has lost entries: the first of those it still has after the gap, complete up to the floor.
    pub(crate) rest: Option<LogPosition>,
    pub(crate) log: Log,
    pub(crate) membership: Membership,
    /// The latest snapshot on disk. It includes at least what the log has discarded.
    snapshot: Option<Snapshot>,
    /// The state machine is lost: a leader's snapshot at or after this index is needed.
    pub(crate) wanted_snapshot: Option<LogIndex>,
    commit_index: LogIndex,
    /// The size of the entries in memory after the commit index ([`Entry::size_bytes`]).
    uncommitted_bytes: usize,
    /// The log is known to match that of the current term's leader up to here, so a follower commits no further (Figure
    /// 3.1, "index of last new entry"). It belongs to the term, not to the role: a follower that became a candidate and
    /// returned is not sent acknowledged entries again.
    leader_match_index: LogIndex,
    /// The leader's snapshot in transfer to this server. It resumes after a silence, and in a later term of its sender.
    pub(crate) incoming: Option<IncomingSnapshot>,
    pub(crate) durability: Durability,
    /// How long there was a leader since the last entry arrived: cluster time has advanced by at least that much.
    led_since_entry: Duration,
    /// When the log on disk last grew, or this server started: its entries were created before (`lease`).
    pub(crate) log_last_grew: Instant,
    /// Entries up to here grant no lease to any server, as the leader said that transferred leadership to this server.
    pub(crate) released: LogPosition,
    pub(crate) links: Links,
    /// A server in contact with a leader reported that this one was removed, and this one has heard no leader since.
    pub(crate) removal_reported: bool,
    /// After a slow vote of its own: until when it waits for those of the others, unless it hears a leader (`disk_health`).
    pub(crate) awaits_votes_until: Option<Instant>,
    random: Random,
    /// The number of this server's last pre-vote round.
    pub(crate) last_poll: Poll,
    effects: Vec<Effect>,
}

impl Shared {
    pub(crate) fn new(config: Config, restored: Restored, outline: &[Entry], now: Instant) -> Self {
        let Restored { hard_state, initial, snapshot, base, entries, rest } = restored;

        let mut membership = Membership::new(initial);
        if let Some(snapshot) = &snapshot {
            membership.restart_after(snapshot.configuration_index, snapshot.configuration.clone());
        }

        let covered = snapshot.as_ref().map_or(LogPosition::ORIGIN, |snapshot| snapshot.last);
        for entry in outline.iter().chain(&entries).filter(|entry| entry.position.index > covered.index) {
            if let Some(configuration) = entry.configuration() {
                membership.append(entry.position.index, configuration.clone());
            }
        }

        // A log with entries has their stamps; an empty one continues at the snapshot's.
        let base_stamp = snapshot.as_ref().map_or(ClusterTime::default(), |snapshot| snapshot.stamp);
        let log = Log::with_outline(base, base_stamp, outline, entries);
        let uncommitted_bytes = log.size_bytes_after(covered.index);

        Self {
            now,
            current_term: hard_state.term,
            voted_for: hard_state.voted_for,
            voted_disk: None,
            floor: hard_state.floor,
            rest,
            durability: Durability::new(log.last_index()),
            log,
            membership,
            snapshot,
            wanted_snapshot: None,
            commit_index: covered.index,
            uncommitted_bytes,
            leader_match_index: LogIndex(0),
            incoming: None,
            led_since_entry: Duration::ZERO,
            log_last_grew: now,
            released: LogPosition::ORIGIN,
            links: Links::default(),
            removal_reported: false,
            awaits_votes_until: None,
            random: Random::new(config.seed),
            last_poll: Poll::default(),
            effects: Vec::new(),
            config,
        }
    }

    pub(crate) const fn id(&self) -> NodeId {
        self.config.id
    }

    pub(crate) const fn hard_state(&self) -> HardState {
        HardState { term: self.current_term, voted_for: self.voted_for, floor: self.floor }
    }

    pub(crate) const fn current_term(&self) -> Term {
        self.current_term
    }

    pub(crate) const fn voted_for(&self) -> Option<NodeId> {
        self.voted_for
    }

    pub(crate) const fn floor(&self) -> Option<LogPosition> {
        self.floor
    }

    pub(crate) const fn voted_disk(&self) -> Option<DiskId> {
        self.voted_disk
    }

    /// Restores the disk of the candidate that got this term's vote, if there was a vote.
    pub(crate) fn restore_voted_disk(&mut self, disk: DiskId) {
        self.voted_disk = self.voted_for.map(|_| disk);
    }

    pub(crate) const fn commit_index(&self) -> LogIndex {
        self.commit_index
    }

    /// The size of the entries not known to be committed.
    pub(crate) const fn uncommitted_bytes(&self) -> usize {
        self.uncommitted_bytes
    }

    pub(crate) const fn leader_match_index(&self) -> LogIndex {
        self.leader_match_index
    }

    /// The other members.
    pub(crate) fn peers(&self) -> impl Iterator<Item = NodeId> + Clone {
        let own = self.id();
        self.membership.current().members().map(|(id, _)| id).filter(move |&id| id != own)
    }

    /// Whether this server is a voter, in either half.
    pub(crate) fn is_voter(&self) -> bool {
        let current = self.membership.current();
        current.has(self.id(), self.config.disk) && current.is_voter(self.id())
    }

    /// Whether it may start an election.
    pub(crate) fn may_campaign(&self) -> bool {
        self.membership.may_campaign(self.id(), self.config.disk, self.commit_index)
    }

    /// A random time in [T, 2T] from now (§3.4).
    pub(crate) fn random_election_deadline(&mut self) -> Instant {
        let (min, max) = (self.config.election_timeout_min, self.config.election_timeout_max);
        self.now.after(self.random.duration_between(min, max))
    }

    /// A random time in [0, T/2] from now, for an election that need not wait for the timeout.
    pub(crate) fn random_early_deadline(&mut self) -> Instant {
        let max = self.config.election_timeout_min / 2;
        self.now.after(self.random.duration_between(Duration::ZERO, max))
    }

    // --- term and vote -----------------------------------------------------------------------------------------------

    /// Enters a later term, without a vote. The only place where `current_term` changes.
    ///
    /// # Panics
    /// If the term is not later.
    pub(crate) fn advance_term(&mut self, term: Term) {
        assert!(term > self.current_term, "terms only rise: {term} after {}", self.current_term);

        self.current_term = term;
        self.voted_for = None;
        self.voted_disk = None;
        self.leader_match_index = LogIndex(0);

        // A message that still waits for the disk speaks for the earlier term.
        self.durability.drop_held_messages();
        self.durability.write_hard_state(self.hard_state());
    }

    /// Votes for `candidate` with its disk. Repeating a vote changes nothing.
    ///
    /// # Panics
    /// If this term's vote went to another candidate.
    pub(crate) fn vote_for(&mut self, candidate: NodeId, disk: DiskId) {
        match self.voted_for {
            Some(chosen) => {
                assert_eq!((chosen, self.voted_disk), (candidate, Some(disk)), "one vote per term (§3.4)");
            }
            None => {
                self.voted_for = Some(candidate);
                self.voted_disk = Some(disk);
                self.durability.write_hard_state(self.hard_state());
            }
        }
    }

    // --- log ---------------------------------------------------------------------------------------------------------

    pub(crate) fn append(&mut self, entries: Vec<Entry>) {
        if !entries.is_empty() {
            self.led_since_entry = Duration::ZERO;
        }

        let size_before = self.log.size_bytes();
        self.log.append(&entries);
        let last = self.log.last_position();
        assert!(last.term <= self.current_term(), "an entry of a later term: {last}");

        self.uncommitted_bytes += self.log.size_bytes() - size_before;

        for entry in &entries {
            if let Some(configuration) = entry.configuration() {
                self.membership.append(entry.position.index, configuration.clone());
                self.emit_configuration();
            }
        }

        self.durability.write_entries(entries);
    }

    /// There was a leader, perhaps this server, for `duration` more.
    pub(crate) fn add_led_time(&mut self, duration: Duration) {
        self.led_since_entry = self.led_since_entry.saturating_add(duration);
    }

    /// The cluster time at which this server would continue if it were elected now: the last stamp, plus the
    /// time with a leader since that entry arrived. Entries arrive after they were created, so this never runs ahead of
    /// an earlier leader's clock, and nothing expires early.
    pub(crate) fn cluster_time(&self) -> ClusterTime {
        let led_ns = u64::try_from(self.led_since_entry.as_nanos()).unwrap_or(u64::MAX);
        ClusterTime(self.log.last_stamp().0.saturating_add(led_ns))
    }

    /// Removes a conflicting suffix of the log.
    ///
    /// # Panics
    /// If that would remove a committed entry (§3.6.3: it never can).
    pub(crate) fn truncate_from(&mut self, from: LogIndex) {
        assert!(
            from > self.commit_index,
            "truncation at {from} would remove committed entries up to {}",
            self.commit_index
        );
        assert!(from > self.leader_match_index, "truncation at {from} would remove entries that match the leader's");

        self.uncommitted_bytes -= self.log.size_bytes_after(from.previous());
        self.log.truncate_from(from);
        let has_changed = self.membership.truncate_from(from);
        self.durability.write_truncation(from);

        if has_changed {
            self.emit_configuration();
        }
    }

    fn emit_configuration(&mut self) {
        let (index, configuration) = (self.membership.index(), self.membership.current().clone());
        self.effects.push(Effect::ConfigurationChanged { index, configuration });
    }

    // --- snapshots ---------------------------------------------------------------------------------------------------

    pub(crate) const fn snapshot(&self) -> Option<&Snapshot> {
        self.snapshot.as_ref()
    }

    /// Notes a snapshot on disk, if it is the latest.
    ///
    /// Returns whether it is.
    pub(crate) fn note_snapshot(&mut self, snapshot: Snapshot) -> bool {
        let is_latest = self.snapshot.as_ref().is_none_or(|known| known.last.index < snapshot.last.index);
        if is_latest {
            self.snapshot = Some(snapshot);
        }
        is_latest
    }

    /// Discards the beginning of the log.
    ///
    /// # Panics
    /// If no snapshot includes it.
    pub(crate) fn compact(&mut self, through: LogIndex) {
        let covered = self.snapshot.as_ref().map_or(LogIndex(0), |snapshot| snapshot.last.index);
        assert!(through <= covered, "compaction through {through}; the snapshot covers {covered}");

        self.log.compact(through);
        self.membership.compact(through);
    }

    /// Replaces the log by a snapshot. Apart from [`Shared::truncate_from`], this is the only code that removes
    /// uncommitted entries: a majority has committed others in their place.
    ///
    /// # Panics
    /// If the snapshot includes no more than what is committed here.
    pub(crate) fn replace_log_with_snapshot(&mut self, snapshot: Snapshot) {
        let last = snapshot.last;
        assert!(last.index > self.commit_index, "a snapshot at {last} over committed {}", self.commit_index);

        self.log.restart_after(last, snapshot.stamp);
        let before = (self.membership.index(), self.membership.current().clone());
        self.membership.restart_after(snapshot.configuration_index, snapshot.configuration.clone());

        self.durability.write_restart(last);
        if self.membership.current().feature_level() > before.1.feature_level() {
            // The driver marks the directory for later versions with this write, and nothing is acknowledged before it
            // is durable.
            self.durability.write_hard_state(self.hard_state());
        }

        self.commit_index = last.index;
        self.uncommitted_bytes = 0;
        self.snapshot = Some(snapshot);
        self.led_since_entry = Duration::ZERO;
        self.log_last_grew = self.now;

        if (before.0, &before.1) != (self.membership.index(), self.membership.current()) {
            self.emit_configuration();
        }
    }

    /// The disk has confirmed all writes up to `number`. The log grew no later than now, even if the clock was read
    /// before its entries arrived.
    pub(crate) fn confirm(&mut self, number: WriteNumber) {
        let before = self.durability.durable_index();
        self.durability.confirm(number);
        if self.durability.durable_index() > before {
            self.log_last_grew = self.now;
        }
    }

    /// Advances the commit index; never moves it back.
    pub(crate) fn advance_commit(&mut self, index: LogIndex) {
        assert!(index <= self.log.last_index(), "commit {index} past the log's end");

        if index > self.commit_index {
            let committed = self.log.range(self.commit_index.next(), index);
            self.uncommitted_bytes -= committed.map(Entry::size_bytes).sum::<usize>();
            self.commit_index = index;
            self.effects.push(Effect::Committed { index });
        }
    }

    /// Advances the commit index to a leader's, as far as the logs are known to match.
    pub(crate) fn learn_commit(&mut self, commit: LogIndex) {
        self.advance_commit(commit.min(self.leader_match_index).max(self.commit_index));
    }

    /// The log matches the leader's up to `index`. Only advances within a term.
    ///
    /// # Panics
    /// If the log does not reach that far.
    pub(crate) fn advance_leader_match(&mut self, index: LogIndex) {
        assert!(index <= self.log.last_index(), "match {index} past the log's end");
        self.leader_match_index = self.leader_match_index.max(index);
    }

    /// Lowers the floor to this term's read index (§6.4). The floor may be higher than the lost log ever was, and then
    /// no log would reach it. The read index covers everything that was committed when it was requested. This
    /// incarnation requested it, so what earlier ones acknowledged does not count for later commits.
    pub(crate) fn note_read_index(&mut self, index: LogIndex) {
        // A read index is never below the term's first no-op.
        let counts = LogPosition::new(self.current_term, index);

        if self.floor.is_some_and(|floor| floor > counts) {
            self.floor = Some(counts);
            self.durability.write_floor(self.hard_state());
            self.clear_floor();
        }
    }

    /// Clears the floor once the log *on disk* is as up-to-date: the hard state is written before the log.
    pub(crate) fn clear_floor(&mut self) {
        let durable = self.log.position(self.durability.durable_index());
        if let Some(floor) = self.floor
            && durable.is_some_and(|durable| durable >= floor)
        {
            self.floor = None;
            self.durability.write_floor(self.hard_state());
            self.effects.push(Effect::Recovered { floor });
        }
    }

    // --- peers -------------------------------------------------------------------------------------------------------

    /// Notes the incarnation of a message's sender.
    pub(crate) fn note_incarnation(&mut self, sender: PeerIdentity) -> Freshness {
        let freshness = self.links.note_incarnation(sender, self.membership.current());
        if freshness == Freshness::Restarted {
            self.durability.drop_messages_held_for(sender.id);
        }

        freshness
    }

    // --- effects -----------------------------------------------------------------------------------------------------

    pub(crate) fn emit(&mut self, effect: Effect) {
        self.effects.push(effect);
    }

    pub(crate) fn report(&mut self, peer: NodeId, what: ProtocolViolation) {
        self.effects.push(Effect::Misbehaved { peer, what });
    }

    /// Sends a message in the current term: now, or once the disk has what it promises. A leader's or
    /// candidate's message to a member is for the disk that the configuration names.
    pub(crate) fn send(&mut self, to: NodeId, body: Body) {
        let recipient = if body.is_from_leader_or_candidate() { self.member(to) } else { Recipient::Id(to) };
        self.send_to(recipient, body);
    }

    /// Replies to a vote request: to the process that sent it, and no other with its ID.
    pub(crate) fn reply_to_candidate(&mut self, to: PeerIdentity, body: Body) {
        self.send_to(Recipient::Process(to), body);
    }

    fn send_to(&mut self, to: Recipient, body: Body) {
        let message = Message { term: self.current_term(), body };
        if let Some(message) = self.durability.release_or_hold(to, message) {
            self.emit_message(to, message);
        }
    }

    /// The message is lost if its link reaches another process.
    fn emit_message(&mut self, to: Recipient, message: Message) {
        if self.links.reaches(to) {
            self.effects.push(Effect::Send { to: to.id(), message });
        }
    }

    /// The member `id` with its disk; if it was just removed, any process with its ID.
    pub(crate) fn member(&self, id: NodeId) -> Recipient {
        self.membership.current().member(id).map_or(Recipient::Id(id), |member| Recipient::Disk(id, member.disk))
    }

    /// Sends to the other voters of both halves.
    pub(crate) fn send_to_voters(&mut self, body: &Body) {
        let own = self.id();
        let voters: Vec<NodeId> = self.membership.current().voters().filter(|&voter| voter != own).collect();
        for voter in voters {
            self.send(voter, body.clone());
        }
    }

    /// Sends the messages that waited for a write that is now confirmed.
    pub(crate) fn send_released(&mut self) {
        let released: Vec<(Recipient, Message)> = self.durability.take_released().collect();
        for (to, message) in released {
            self.emit_message(to, message);
        }
    }

    /// Begins a step at `now`. During the step, its effects are collected here, after those that `effects` already has.
    pub(crate) fn begin_step(&mut self, now: Instant, effects: &mut Vec<Effect>) {
        self.now = self.now.max(now);

        // The first step also emits the effects of the start.
        effects.append(&mut self.effects);
        core::mem::swap(&mut self.effects, effects);
    }

    /// Ends the step: returns its effects, with its one write.
    pub(crate) fn finish_step(&mut self, effects: &mut Vec<Effect>) {
        if let Some(write) = self.durability.take_write(self.log.last_index(), self.now) {
            self.effects.push(Effect::Write(write));
        }

        core::mem::swap(&mut self.effects, effects);
    }
}
