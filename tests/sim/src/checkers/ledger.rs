//! State Machine Safety (Figure 3.2), and committed entries stay committed: all servers commit the same entries at the same
//! indexes, for ever.
//!
//! The ledger is the one committed log of the run: the first server that commits an index adds its entry, all others are
//! compared. A reference store applies it, so that responses to clients and the state of each server can be compared at
//! any index and revision.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use kv_store::ops::{Get, Op, Put, Write};
use kv_store::protocol::LogEntry;
use kv_store::{
    ClusterCommand, Command, Item, Keys, KvStore, Limits, Operation, Outcome, Refusal, Reply, Revision, Stamp,
    StateHash,
};
use raft_core::{LogIndex, LogPosition, Payload, Term};
use redis_state::State;

use super::leases::Leases;
use super::redis_log::RedisLog;
use super::rights::Rights;
use super::table_model::TableModel;
use super::writes::{WriteId, is_about_the_command};
use super::{Step, Verdict};
use crate::coverage::{Count, Coverage};
use crate::envelope::{self, Content};
use crate::table;

/// The outcome of a write, with its results if it is an operation.
pub(crate) type Applied = (Outcome, Bytes);

/// The committed log of a run, and its effects.
#[derive(Debug)]
pub(crate) struct Ledger {
    entries: Vec<raft_core::Entry>,
    /// The latest term in which each may have been committed.
    committed_in: Vec<Term>,
    /// Up to where each server was compared.
    compared: Vec<LogIndex>,
    /// The log that each server has started with. It may commit entries that it has never had in memory.
    logs_at_start: BTreeMap<usize, Vec<raft_core::Entry>>,
    /// Applies all of it, and compacts nothing.
    reference: KvStore,
    /// Applies all of it as servers do, with compactions.
    replica: KvStore,
    /// The state of every server after each entry, in short.
    marks: Vec<Mark>,
    leases: Leases,
    pub(super) redis: RedisLog,
    pub(crate) rights: Rights,
    pub(crate) table: TableModel,
    /// Each write: its reply where it was applied.
    writes: BTreeMap<WriteId, WriteRecord>,
    keys: BTreeSet<Bytes>,
}

/// What all servers have in common that have applied the same entries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Mark {
    pub(crate) hash: StateHash,
    auth_hash: u128,
    /// With the parts of an unfinished batch, and without them.
    redis_hashes: (u128, u128),
    pub(crate) revision: Revision,
    pub(crate) oldest: Revision,
    pub(crate) history_bytes: u64,
    pub(crate) live_bytes: u64,
}

impl Mark {
    /// Of the two parts of a state machine.
    pub(crate) fn of(store: &KvStore, redis: &State) -> Self {
        Self {
            hash: store.state_hash(),
            auth_hash: store.auth().hash(),
            redis_hashes: (redis.hash(), redis.tree().hash()),
            revision: store.revision(),
            oldest: store.oldest_revision(),
            history_bytes: store.history_bytes(),
            live_bytes: store.live_bytes(),
        }
    }
}

/// What became of a write.
#[derive(Clone, Debug, Default)]
pub(crate) struct WriteRecord {
    /// The outcome when it was applied; `None`: only refused so far.
    pub(crate) applied: Option<Applied>,
    /// A refusal of the command itself, which is a reply like any other.
    pub(crate) refused: Option<Refusal>,
}

impl Ledger {
    pub(crate) fn new(nodes: usize) -> Self {
        Self {
            entries: Vec::new(),
            committed_in: Vec::new(),
            compared: vec![LogIndex(0); nodes],
            logs_at_start: BTreeMap::new(),
            reference: KvStore::new(Limits::default()),
            replica: KvStore::new(Limits::default()),
            marks: Vec::new(),
            leases: Leases::default(),
            redis: RedisLog::default(),
            rights: Rights::default(),
            table: TableModel::default(),
            writes: BTreeMap::new(),
            keys: BTreeSet::new(),
        }
    }

    /// A restarted server is compared from the beginning again.
    pub(crate) fn forget(&mut self, node: usize) {
        if let Some(compared) = self.compared.get_mut(node) {
            *compared = LogIndex(0);
        }
    }

    /// All entries, in order.
    pub(crate) fn entries(&self) -> &[raft_core::Entry] {
        &self.entries
    }

    /// How many entries are committed.
    pub(crate) const fn length(&self) -> usize {
        self.entries.len()
    }

    /// The last committed entry.
    pub(crate) fn last(&self) -> Option<&raft_core::Entry> {
        self.entries.last()
    }

    /// The last entry that was committed in a term before `term`. What counts is when it was committed: an entry of an
    /// earlier term may be committed by a later leader.
    pub(crate) fn last_committed_before(&self, term: Term) -> Option<LogPosition> {
        let until = self.committed_in.partition_point(|&committed| committed < term);
        until.checked_sub(1).and_then(|last| self.entries.get(last)).map(|entry| entry.position)
    }

    /// The state of a server after entry `index`, in short.
    pub(crate) fn mark(&self, index: LogIndex) -> Option<Mark> {
        let position = usize::try_from(index.0).ok()?.checked_sub(1);
        position.map_or(Some(Mark::default()), |position| self.marks.get(position).copied())
    }

    /// The oldest revision that any server can read.
    pub(crate) fn oldest(&self) -> Revision {
        self.replica.oldest_revision()
    }

    /// The store as servers have it.
    pub(crate) const fn replica(&self) -> &KvStore {
        &self.replica
    }

    /// The reference.
    pub(crate) const fn reference(&self) -> &KvStore {
        &self.reference
    }

    /// What became of a write; `None`: it is not in the log.
    pub(crate) fn record(&self, write: &WriteId) -> Option<&WriteRecord> {
        self.writes.get(write)
    }

    /// The keys with `prefix` at `revision`, in order.
    pub(crate) fn scan(&self, prefix: &Bytes, revision: Revision) -> Vec<Item> {
        let from_prefix = self.keys.range(prefix.clone()..).take_while(|key| key.starts_with(prefix));
        from_prefix.filter_map(|key| self.reference.get_at(key, revision)).collect()
    }

    pub(crate) fn note_log_at_start(&mut self, node: usize, log: Vec<raft_core::Entry>) {
        self.logs_at_start.insert(node, log);
    }

    fn evicted(&self, node: usize, position: LogPosition) -> Option<raft_core::Entry> {
        let log = self.logs_at_start.get(&node)?;
        let entry = log.get(log.partition_point(|entry| entry.position.index < position.index));
        entry.filter(|entry| entry.position == position).cloned()
    }

    pub(crate) fn observe(&mut self, step: &Step<'_>, coverage: &mut Coverage) -> Verdict {
        let Some(raft) = step.raft() else { return Ok(()) };
        let commit = raft.commit_index();
        let Some(compared) = self.compared.get(step.node).copied() else { return Ok(()) };
        let base = raft.log().base();
        if base.index > compared {
            self.check_covered(step.node, base)?;
        }
        for index in compared.max(base.index).0 + 1..=commit.0 {
            let index = LogIndex(index);
            let evicted = raft.log().position(index).filter(|_| raft.log().is_evicted(index));
            if let Some(position) = evicted.filter(|_| raft.snapshot().is_some_and(|of| index <= of.last.index)) {
                self.check_covered(step.node, position)?;
                continue;
            }
            let evicted = evicted.and_then(|position| self.evicted(step.node, position));
            let entry = raft
                .log()
                .entry(index)
                .or(evicted.as_ref())
                .ok_or_else(|| format!("n{} commits {index} without having it", step.node + 1))?;
            let position = usize::try_from(index.0 - 1).unwrap_or(usize::MAX);
            match self.entries.get(position) {
                Some(known) if known == entry => {}
                Some(known) => {
                    return Err(format!(
                        "n{} commits {}, but {} was committed there before",
                        step.node + 1,
                        entry.position,
                        known.position
                    ));
                }
                None => self.append(entry, raft.term(), coverage)?,
            }
        }
        if let Some(compared) = self.compared.get_mut(step.node) {
            *compared = commit.max(*compared);
        }
        Ok(())
    }

    /// A snapshot must end at a committed entry. (Its content is compared by `state_hash`.)
    fn check_covered(&self, node: usize, base: LogPosition) -> Verdict {
        let position = usize::try_from(base.index.0 - 1).unwrap_or(usize::MAX);
        match self.entries.get(position).map(|entry| entry.position) {
            Some(known) if known == base => Ok(()),
            known => Err(format!("n{} has a snapshot up to {base}, where {known:?} was committed", node + 1)),
        }
    }

    fn append(&mut self, entry: &raft_core::Entry, term: Term, coverage: &mut Coverage) -> Verdict {
        if let Some(last) = self.entries.last()
            && (entry.stamp < last.stamp || entry.position.term < last.position.term)
        {
            return Err(format!("entry {} has an earlier stamp or term than the one before it", entry.position));
        }
        self.entries.push(entry.clone());
        let before = self.committed_in.last().copied().unwrap_or(Term(0));
        self.committed_in.push(before.max(term));
        match &entry.payload {
            Payload::Command(command) => match redis_state::Entry::decode(command) {
                Some(of_redis) if self.replica.feature_level() >= redis_state::FEATURE_LEVEL => {
                    self.replica.skip_entry(entry.position.index.0);
                    self.redis.apply(of_redis, command, coverage)?;
                }
                _ => self.apply(entry, command, coverage)?,
            },
            Payload::Configuration(configuration) => {
                for store in [&mut self.reference, &mut self.replica] {
                    store.raise_feature_level(configuration.feature_level());
                }
            }
            Payload::Noop => {}
        }
        self.marks.push(Mark::of(&self.replica, self.redis.replica()));
        Ok(())
    }

    fn apply(&mut self, entry: &raft_core::Entry, command: &Bytes, coverage: &mut Coverage) -> Verdict {
        let (before, position) = (self.reference.revision(), entry.position);
        let (index, stamp) = (position.index.0, Stamp(entry.stamp.0));
        let reply = self.replica.apply_with_results(index, stamp, command);
        if reply.outcome == Err(Refusal::Unreadable) {
            return Err(format!("entry {position} is no command, or above the feature level"));
        }
        let (session, content) = match LogEntry::decode(command) {
            Ok(LogEntry::ChangeUsers { change, .. }) => {
                if self.reference.apply(index, stamp, command).is_ok() {
                    self.rights.changed(*change, before, coverage);
                }
                return Ok(());
            }
            Ok(LogEntry::Maintenance(upkeep)) => {
                return self.apply_upkeep(index, stamp, &upkeep, coverage);
            }
            _ => envelope::open(command).map_err(|error| format!("entry {position} is no command: {error}"))?,
        };
        let id = (session.client, session.sequence);
        if let Content::Op(compaction @ Write::Compact(_)) = &content {
            coverage.add(Count::CompactedByClient, reply.outcome.is_ok().into());
            let _ = self.reference.apply(index, stamp, &replace_write(command, compaction, &NO_COMPACTION));
        } else if let (Content::Op(write), Err(Refusal::Compacted { .. })) = (&content, &reply.outcome) {
            self.check_compacted(id, &content)?;

            // Even an operation that is refused moves an empty store to revision 1.
            let no_read = Write::Op(Op::GetAt(Get::all(Keys::Key("never".into())), NEVER));
            let stand_in = if before == Revision(0) { &no_read } else { &NO_COMPACTION };
            let _ = self.reference.apply(index, stamp, &replace_write(command, write, stand_in));
        } else if self.reference.apply_with_results(index, stamp, command) != reply {
            return Err(format!("entry {position}: compaction has changed the reply to {reply:?}"));
        }
        // The first operation moves an empty store to revision 1 before it runs, and that changes no key.
        let is_first = matches!(content, Content::Op(_)) && before == Revision(0);
        let before = if is_first { self.reference.revision().min(Revision(1)) } else { before };
        let has_changed = self.reference.revision() != before;
        if reply.outcome.is_ok() {
            self.leases.written(&content, stamp, (before, &self.reference), coverage)?;
            if let Some(op) = content.op().filter(|op| table::is_about(op) && self.table.results_of(&id).is_none()) {
                self.table.apply((id, op), before, &reply.results, &self.reference, coverage)?;
            }
        } else if has_changed {
            return Err(format!("entry {position} is refused, and has changed the store: {reply:?}"));
        }
        self.leases.check_none_early(stamp, &self.reference)?;
        if self.record_reply(id, &content, reply, coverage) && has_changed {
            return Err(format!("write {} of {:x} changed the store again at {position}", id.1, id.0.0));
        }
        Ok(())
    }

    /// A transaction is refused as compacted. The reference cannot tell whether that is right, as it has all revisions.
    fn check_compacted(&self, id: WriteId, content: &Content) -> Verdict {
        let is_compacted = |part: &Op| matches!(part, Op::GetAt(_, revision) if *revision < self.oldest());
        let was_refused = self.record(&id).is_some_and(|record| record.refused.is_some());
        if was_refused || content.op().is_some_and(|op| op.parts().any(is_compacted)) {
            return Ok(());
        }
        Err(format!("{content:?} is refused as compacted, and history begins at {}", self.oldest()))
    }

    fn apply_upkeep(&mut self, index: u64, stamp: Stamp, upkeep: &ClusterCommand, coverage: &mut Coverage) -> Verdict {
        let before = self.reference.revision();
        let is_compaction = matches!(upkeep, ClusterCommand::Compact { .. });
        coverage.add(Count::Compacted, is_compaction.into());
        // An unreadable entry changes no key, but sessions expire at it as on every server.
        let _ = self.reference.apply(index, stamp, &if is_compaction { Bytes::new() } else { upkeep.encode() });
        if self.reference.revision() != self.replica.revision() {
            return Err(format!("entry {index}: compaction has changed the effect of {upkeep:?}"));
        }
        if *upkeep == ClusterCommand::Expire {
            self.leases.expired(stamp, before, &self.reference, coverage)?;
        }
        self.leases.check_none_early(stamp, &self.reference)
    }

    /// Returns whether an earlier copy of the write was executed.
    fn record_reply(&mut self, id: WriteId, content: &Content, reply: Reply, coverage: &mut Coverage) -> bool {
        match content {
            Content::Command(command) => self.note_keys(command),
            Content::Op(Write::Op(op) | Write::Outlined(op, _)) => op.parts().for_each(|part| {
                if let Op::Put(Put { key, .. }) | Op::Increment { key, .. } = part {
                    self.note_key(key);
                }
            }),
            Content::Op(_) => {}
        }
        let record = self.writes.entry(id).or_default();
        let was_applied = record.applied.is_some() || record.refused.is_some();
        self.rights.applied(id, content, was_applied, &reply.outcome, coverage);
        match reply.outcome {
            Ok(outcome) => {
                coverage.add(Count::DedupHit, was_applied.into());
                if matches!(content, Content::Op(_)) {
                    coverage.count(if was_applied { Count::OpDedupHit } else { Count::OpApplied });
                }
                record.applied.get_or_insert((outcome, reply.results));
            }
            Err(Refusal::AlreadyAnswered { .. }) => coverage.count(Count::AlreadyAnswered),
            Err(Refusal::DeadlinePassed) => coverage.count(Count::DeadlinePassed),
            Err(refusal) if is_about_the_command(&refusal) => _ = record.refused.get_or_insert(refusal),
            Err(_) => {}
        }
        was_applied
    }

    fn note_keys(&mut self, command: &Command) {
        match command {
            Command::Set { key, .. }
            | Command::SetLeased { key, .. }
            | Command::Delete { key }
            | Command::CompareAndSwap { key, .. }
            | Command::Increment { key, .. } => self.note_key(key),
            Command::Transact(transaction) => {
                for operation in transaction.then.iter().chain(&transaction.otherwise) {
                    if let Operation::Set { key, .. } = operation {
                        self.note_key(key);
                    }
                }
            }
            Command::DeletePrefix { .. }
            | Command::GrantLease { .. }
            | Command::KeepAlive { .. }
            | Command::RevokeLease { .. } => {}
        }
    }

    fn note_key(&mut self, key: &Bytes) {
        if !self.keys.contains(key) {
            self.keys.insert(Bytes::copy_from_slice(key));
        }
    }
}

/// A write that names this revision has the usual effect on sessions, and none on the keys or the history.
const NEVER: Revision = Revision(u64::MAX);
static NO_COMPACTION: Write = Write::Compact(NEVER);

fn replace_write(entry: &Bytes, write: &Write, stand_in: &Write) -> Bytes {
    let encode = |write| postcard::to_vec(write).expect("only memory is written to");
    let header = entry.strip_suffix(encode(write).as_slice()).expect("an entry ends with its write");
    [header, &encode(stand_in)].concat().into()
}
