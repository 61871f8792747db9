//! State Machine Safety (Figure 3.2), and committed entries stay committed: all servers commit the same entries at the same
//! indexes, for ever.
//!
//! The ledger is the one committed log of the run: the first server that commits an index adds its entry, all others are
//! compared. A reference store applies it, so that responses to clients and the state of each server can be compared at
//! any index and revision.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use kv_store::auth::{Action, Attributed};
use kv_store::{
    ClientId, ClusterCommand, Command, Entry, Item, KvStore, Limits, Operation, Outcome, Refusal, Revision, Stamp,
    StateHash,
};
use raft_core::{LogIndex, LogPosition, Payload, Term};

use super::leases::Leases;
use super::rights::Rights;
use super::{Step, Verdict};
use crate::coverage::{Count, Coverage};

/// A write, named by its session and sequence.
pub(crate) type WriteId = (ClientId, u64);

/// The committed log of a run, and its effects.
#[derive(Debug)]
pub(crate) struct Ledger {
    entries: Vec<raft_core::Entry>,
    /// The latest term in which each may have been committed.
    committed_in: Vec<Term>,
    /// Up to where each server was compared.
    compared: Vec<LogIndex>,
    /// Applies all of it, and compacts nothing.
    reference: KvStore,
    /// Applies all of it as servers do, with compactions.
    replica: KvStore,
    /// The state of every server after each entry, in short.
    marks: Vec<Mark>,
    leases: Leases,
    pub(crate) rights: Rights,
    /// Each write: its reply where it was applied, and how often it is in the log.
    writes: BTreeMap<WriteId, WriteRecord>,
    keys: BTreeSet<Bytes>,
}

/// What all servers have in common that have applied the same entries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Mark {
    pub(crate) hash: StateHash,
    auth_hash: u128,
    pub(crate) oldest: Revision,
    pub(crate) history_bytes: u64,
    pub(crate) live_bytes: u64,
}

impl Mark {
    /// Of a store.
    pub(crate) fn of(store: &KvStore) -> Self {
        Self {
            hash: store.state_hash(),
            auth_hash: store.auth().hash(),
            oldest: store.oldest_revision(),
            history_bytes: store.history_bytes(),
            live_bytes: store.live_bytes(),
        }
    }
}

/// What became of a write.
#[derive(Clone, Debug)]
pub(crate) struct WriteRecord {
    /// The outcome when it was applied; `None`: only refused so far.
    pub(crate) applied: Option<Outcome>,
    /// A refusal of the command itself, which is a reply like any other.
    pub(crate) refused: Option<Refusal>,
    times: u64,
}

impl Ledger {
    pub(crate) fn new(nodes: usize) -> Self {
        Self {
            entries: Vec::new(),
            committed_in: Vec::new(),
            compared: vec![LogIndex(0); nodes],
            reference: KvStore::new(Limits::default()),
            replica: KvStore::new(Limits::default()),
            marks: Vec::new(),
            leases: Leases::default(),
            rights: Rights::default(),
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
            let entry = raft
                .log()
                .entry(index)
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
            Payload::Command(command) => self.apply(entry, command, coverage)?,
            Payload::Configuration(configuration) => {
                for store in [&mut self.reference, &mut self.replica] {
                    store.raise_feature_level(configuration.feature_level());
                }
            }
            Payload::Noop => {}
        }
        self.marks.push(Mark::of(&self.replica));
        Ok(())
    }

    fn apply(&mut self, entry: &raft_core::Entry, command: &Bytes, coverage: &mut Coverage) -> Verdict {
        let before = self.reference.revision();
        let (index, stamp) = (entry.position.index.0, Stamp(entry.stamp.0));
        let as_server = self.replica.apply(index, stamp, command);
        let decoded = match Attributed::decode(command).and_then(Result::ok).map(|entry| entry.action) {
            Some(_) if as_server == Err(Refusal::Unreadable) => {
                return Err(format!("entry {} is above the feature level", entry.position));
            }
            Some(Action::Write(envelope)) => Entry::Client(envelope),
            Some(Action::Change(_, change)) => {
                if self.reference.apply(index, stamp, command).is_ok() {
                    self.rights.changed(*change, before, coverage);
                }
                return Ok(());
            }
            _ => Entry::decode(command).map_err(|error| format!("entry {} is no command: {error}", entry.position))?,
        };
        if matches!(decoded, Entry::Cluster(ClusterCommand::Compact { .. })) {
            coverage.count(Count::Compacted);
            // An unreadable entry changes no key, but sessions expire at it as on every server.
            let _ = self.reference.apply(index, stamp, &Bytes::new());
            return Ok(());
        }
        let reply = self.reference.apply(index, stamp, command);
        if reply != as_server {
            return Err(format!("entry {}: compaction has changed the reply to {as_server:?}", entry.position));
        }
        let has_changed = self.reference.revision() != before;
        self.leases.applied(&decoded, stamp, has_changed, &self.reference, coverage)?;
        let Entry::Client(envelope) = decoded else { return Ok(()) };
        self.note_keys(&envelope.command);
        let id = (envelope.session.client, envelope.session.sequence);
        let record = self.writes.entry(id).or_insert(WriteRecord { applied: None, refused: None, times: 0 });
        record.times += 1;
        let was_applied = record.applied.is_some() || record.refused.is_some();
        if was_applied && self.reference.revision() != before {
            return Err(format!("write {} of {:x} changed the store again at {}", id.1, id.0.0, entry.position));
        }
        self.rights.applied(id, &envelope.command, was_applied, &reply, coverage);
        match reply {
            Ok(outcome) => {
                if was_applied {
                    coverage.count(Count::DedupHit);
                }
                record.applied.get_or_insert(outcome);
            }
            Err(Refusal::AlreadyAnswered { .. }) => coverage.count(Count::AlreadyAnswered),
            Err(Refusal::DeadlinePassed) => coverage.count(Count::DeadlinePassed),
            Err(
                refusal @ (Refusal::WrongType(_)
                | Refusal::TooLarge { .. }
                | Refusal::EmptyKey
                | Refusal::NoSpace { .. }),
            ) => {
                record.refused.get_or_insert(refusal);
            }
            Err(_) => {}
        }
        Ok(())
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
