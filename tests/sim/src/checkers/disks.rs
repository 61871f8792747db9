//! Acknowledged means durable: what a disk has confirmed is there after any crash, and what is committed is
//! confirmed by the disks of a majority.
//!
//! Each disk has a shadow: the hard state and log after its confirmed writes, and the writes in flight.
//! A server that starts must have the shadow's state after some of the latter, in order. What its snapshot covers is compared
//! by its state hash (`state_hash`).

use std::collections::{BTreeMap, VecDeque};

use raft_core::{Body, Configuration, Entry, Half, HardState, LogIndex, LogPosition, Message, NodeId, Term, Write};
use raft_node::Replica;
use raft_replica::disk::jobs::DiskCompletion;
use raft_replica::disk::jobs::DiskJob;
use raft_replica::messages::peer::PeerMessage;
use raft_storage::Formation;

use super::ledger::Ledger;
use super::{Step, Verdict, Violation, writes_in};
use crate::node::index_of;

const CONFIRMED: &str = "What a disk confirmed is there after a crash";

/// The shadows of all disks.
#[derive(Debug)]
pub(crate) struct Disks {
    shadows: Vec<Shadow>,
    /// The server whose second machine has the last one.
    twin: Option<usize>,
    /// Where the log of each candidate ended, by term.
    candidates: BTreeMap<(usize, Term), LogPosition>,
}

#[derive(Clone, Debug, Default)]
struct Shadow {
    hard_state: HardState,
    log: ShadowLog,
    /// In flight.
    on_the_way: VecDeque<Write>,
    is_formed: bool,
    /// What the disk had confirmed before it lost it: it counted for every server that had heard of it by then.
    lost: ShadowLog,
    /// Where the lost log ended, until there is one as up to date: until then the server must vote as if it still had it.
    owes: LogPosition,
    /// What was committed when the server last started.
    committed: LogPosition,
}

/// A log that may begin after a snapshot.
#[derive(Clone, Debug, Default)]
struct ShadowLog {
    base: LogPosition,
    entries: Vec<Entry>,
}

impl ShadowLog {
    fn last(&self) -> LogPosition {
        self.entries.last().map_or(self.base, |entry| entry.position)
    }

    /// The position in `entries` after `index`.
    fn position_after(&self, index: LogIndex) -> usize {
        usize::try_from(index.0.saturating_sub(self.base.index.0)).unwrap_or(usize::MAX).min(self.entries.len())
    }

    /// Whether a restart finds the entry, in the log or covered by the snapshot.
    fn has(&self, position: LogPosition) -> bool {
        let next = self.position_after(position.index.previous());
        position.index <= self.base.index || self.entries.get(next).is_some_and(|ours| ours.position == position)
    }

    /// What counts beside a snapshot that ends at `covered`: the entries after it, if the log holds that position; else
    /// the log is older than the snapshot, and nothing of it counts.
    fn after(&self, covered: LogPosition) -> &[Entry] {
        let holds = covered == self.base || (covered.index > self.base.index && self.has(covered));
        if holds { self.entries.get(self.position_after(covered.index)..).unwrap_or_default() } else { &[] }
    }
}

impl Shadow {
    fn take(&mut self, write: Write) {
        if let Some(hard_state) = write.hard_state {
            self.hard_state = hard_state;
        }
        if let Some(base) = write.restart_after {
            self.log = ShadowLog { base, entries: Vec::new() };
        }
        if let Some(from) = write.truncate_from {
            self.log.entries.truncate(self.log.position_after(from.previous()));
        }
        self.log.entries.extend(write.entries);
        self.pay();
    }

    /// The server is free again once its log is as up to date. Or once it knows up to where it misses nothing that counts: no
    /// leader may commit entries any more that it had acknowledged and that were not committed.
    fn pay(&mut self) {
        if let Some(floor) = self.hard_state.floor.filter(|floor| *floor >= self.committed) {
            self.owes = self.owes.min(floor);
        }
        let has_what_counts = self.hard_state.floor.is_none() && self.log.last() >= self.committed;
        if has_what_counts || self.log.last() >= self.owes {
            self.owes = LogPosition::ORIGIN;
        }
    }

    fn has(&self, entry: &Entry) -> bool {
        self.log.has(entry.position) || self.lost.has(entry.position)
    }
}

impl Disks {
    pub(crate) fn new(nodes: usize, twin: Option<usize>) -> Self {
        Self { shadows: vec![Shadow::default(); nodes], twin, candidates: BTreeMap::new() }
    }

    /// The indexes of all machines with this node ID.
    fn machines(&self, id: NodeId) -> impl Iterator<Item = usize> {
        let second = self.twin.filter(|twin| *twin == index_of(id)).map(|_| self.shadows.len() - 1);
        std::iter::once(index_of(id)).chain(second)
    }

    /// Whether the disk knows its cluster.
    pub(crate) fn is_formed(&self, node: usize) -> bool {
        self.shadows.get(node).is_some_and(|shadow| shadow.is_formed)
    }

    /// A server gives jobs to its disk.
    pub(crate) fn handed_out(&mut self, node: usize, jobs: &[DiskJob]) {
        if let Some(shadow) = self.shadows.get_mut(node) {
            shadow.on_the_way.extend(writes_in(jobs).cloned());
        }
    }

    /// The disk has confirmed these; `formation` is what its storage holds.
    pub(crate) fn done(&mut self, node: usize, done: &[DiskCompletion], formation: Option<&Formation>) {
        let Some(shadow) = self.shadows.get_mut(node) else { return };
        for done in done {
            match done {
                DiskCompletion::Persisted(number) => {
                    while let Some(write) = shadow.on_the_way.pop_front_if(|write| write.number <= *number) {
                        shadow.take(write);
                    }
                }
                DiskCompletion::FormationSynced => {
                    shadow.is_formed |= formation.is_some_and(|formation| formation.formed);
                }
                DiskCompletion::Full | DiskCompletion::HasSpace => {}
            }
        }
    }

    /// How a server that has lost entries votes (CTRL): for a log that misses what it may have acknowledged it grants at most a
    /// conditional vote.
    pub(crate) fn voted(&mut self, step: &Step<'_>) -> Verdict {
        let owes = self.shadows.get(step.node).map_or(LogPosition::ORIGIN, |shadow| shadow.owes);
        for (to, message) in &step.work.messages {
            let PeerMessage::Raft(Message { term, body }) = message else { continue };
            match body {
                Body::RequestVote { last_log, .. } => drop(self.candidates.insert((step.node, *term), *last_log)),
                Body::RequestVoteReply { verdict: raft_core::VoteDecision::Granted } => {
                    let logs = self.machines(*to).filter_map(|machine| self.candidates.get(&(machine, *term)));
                    let theirs = logs.max().copied().unwrap_or_default();
                    if theirs < owes {
                        return Err(format!(
                            "n{} votes for {to} with a log up to {theirs}, and had acknowledged {owes}",
                            step.node + 1
                        ));
                    }
                }
                Body::RequestVoteReply { verdict: raft_core::VoteDecision::Reserved(lost) }
                    if lost.up_to < owes
                        || (owes > LogPosition::ORIGIN
                            && !(lost.after.index < owes.index && owes.index <= lost.up_to.index)) =>
                {
                    return Err(format!("n{} has lost {owes}, and says only that it lost {lost}", step.node + 1));
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// The ledger has grown: a majority of the voters' disks must have its last entry, in both halves of a configuration
    /// that the leader used when it committed the entry: it may have appended the next one at once.
    pub(crate) fn committed(&self, ledger: &Ledger, in_use: [Option<&Configuration>; 2]) -> Verdict {
        let Some(last) = ledger.last() else { return Ok(()) };
        let [before, after] = in_use.map(|configuration| {
            configuration.map_or_else(|| Err("no configuration".to_owned()), |one| self.are_majority(last, one))
        });
        before.or(after)
    }

    fn are_majority(&self, last: &Entry, configuration: &Configuration) -> Verdict {
        let has = |machine: usize| self.shadows.get(machine).is_some_and(|shadow| shadow.has(last));
        let has_it = |id: &NodeId| self.machines(*id).any(has);
        for half in Half::BOTH {
            let voters = configuration.voters_in(half).count();
            let holders = configuration.voters_in(half).filter(has_it).count();
            if holders * 2 <= voters {
                return Err(format!("{} is committed on {holders} disks of {configuration}", last.position));
            }
        }
        Ok(())
    }

    /// A stopped server's disk is replaced by an empty one.
    pub(crate) fn wiped(&mut self, node: usize) {
        if let Some(shadow) = self.shadows.get_mut(node) {
            *shadow = Shadow { lost: std::mem::take(&mut shadow.log), ..Shadow::default() };
        }
    }

    /// A new disk votes: what the old one had no longer counts.
    pub(crate) fn admitted(&mut self, node: usize) {
        if let Some(shadow) = self.shadows.get_mut(node) {
            shadow.lost = ShadowLog::default();
        }
    }

    /// A server starts from its disk, with this `log` after its snapshot. If the disk `has_lost` something, and confirmed entries are missing, the server must know
    /// up to where. `ledger` has what is committed.
    pub(crate) fn recovered<M: raft_node::StateMachine, W>(
        &mut self,
        node: usize,
        replica: &Replica<M, W>,
        log: &[Entry],
        has_lost: bool,
        ledger: &Ledger,
    ) -> Result<(), Violation> {
        let Some(shadow) = self.shadows.get_mut(node) else { return Ok(()) };
        shadow.committed = ledger.last().map_or(LogPosition::ORIGIN, |last| last.position);
        let Some(raft) = replica.raft() else {
            if shadow.is_formed || shadow.log.last() != LogPosition::ORIGIN {
                let what = format!("n{} has forgotten its cluster", node + 1);
                return Err(Violation::new(CONFIRMED, what));
            }
            shadow.on_the_way.clear();
            return Ok(());
        };
        let covered = raft.snapshot().map_or(LogPosition::ORIGIN, |snapshot| snapshot.last);
        let found = log.to_vec();
        let configured = found.iter().rfind(|entry| matches!(entry.payload, raft_core::Payload::Configuration(_)));
        if let Some(entry) = configured.filter(|entry| entry.position.index != raft.configuration_index()) {
            return Err(Violation::new(CONFIRMED, format!("n{} has forgotten the configuration of {entry}", node + 1)));
        }
        let hard_state = raft.hard_state();
        let is_lacking = has_lost && raft.is_recovering();
        // Without its snapshot a server may need an older part of the log than before.
        let is_all_of = |log: &ShadowLog| has_lost && covered < log.base && found.ends_with(&log.entries);
        let reaches = |log: &ShadowLog| is_lacking && hard_state.floor >= Some(log.last());
        let promised = |of_disk: HardState| {
            // New corruption may raise the minimum recovery point, and never lowers it.
            let is_raised = is_lacking && hard_state.floor >= of_disk.floor;
            // One that the log reaches is cleared at once.
            let kept = of_disk.floor.filter(|floor| raft.log().last_position() < *floor);
            HardState { floor: if is_raised { hard_state.floor } else { kept }, ..of_disk }
        };
        let mut log_is_known = found == shadow.log.after(covered) || reaches(&shadow.log) || is_all_of(&shadow.log);
        let mut hard_state_is_known = hard_state == promised(shadow.hard_state);
        let confirmed = (shadow.hard_state, shadow.log.last());
        let mut later = shadow.clone();
        for write in std::mem::take(&mut shadow.on_the_way) {
            // A write too large for one batch takes several; a crash in between keeps the first ones.
            let kept_to = write.restart_after.unwrap_or_else(|| later.log.last()).index;
            let kept_to = write.truncate_from.map_or(kept_to, LogIndex::previous);
            later.take(write);
            let whole = later.log.after(covered);
            let kept = whole.iter().take_while(|entry| entry.position.index <= kept_to).count();
            log_is_known |= found.len() >= kept && whole.get(..found.len()) == Some(found.as_slice());
            log_is_known |= reaches(&later.log) || is_all_of(&later.log);
            hard_state_is_known |= hard_state == promised(later.hard_state);
        }
        if !log_is_known || !hard_state_is_known {
            let what = format!(
                "n{} had confirmed {:?} with a log up to {}, and comes back with {hard_state:?}, a snapshot up to {covered} \
                 and a log up to {}",
                node + 1,
                confirmed.0,
                confirmed.1,
                raft.log().last_position()
            );
            return Err(Violation::new(CONFIRMED, what));
        }
        // What was found counts as confirmed from now on: recovery made it durable.
        let log = ShadowLog { base: covered, entries: found };
        if is_lacking {
            shadow.owes = shadow.owes.max(shadow.log.last());
            // If the disk was replaced, what the old one had is included already.
            if shadow.log.last() > LogPosition::ORIGIN {
                shadow.lost = std::mem::take(&mut shadow.log);
            }
        }
        shadow.hard_state = hard_state;
        shadow.log = log;
        shadow.pay();
        shadow.is_formed = true;
        Ok(())
    }
}
