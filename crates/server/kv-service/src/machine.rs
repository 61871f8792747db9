//! The state machine of a node. It has two parts, which know neither each other nor `raft-node`: the key-value store, and the map
//! that holds the data of Redis clients. An entry belongs to one of them, and a snapshot has both.

mod describe;
mod restoring;

use bytes::Bytes;
use kv_store::protocol::{Intent, session_of_write, subjects};
use kv_store::{FEATURE_LEVEL, KvStore, Limits, SnapshotCursor, Stamp};
use raft_core::{ClusterTime, LogIndex};
use raft_node::machines::Tuning;
use raft_node::{FeatureLevels, RestoreError, StateMachine};
use raft_replica::machine::label::{Class, Label};
use redis_state::layout::DATABASES;
use redis_state::usage::KeyCounts;
use redis_state::{Progress, State};

pub use self::restoring::MachineCheck;

const _: () = assert!(redis_state::WRITER_LEVEL <= FEATURE_LEVEL);

/// The feature level from which the log reuses its files.
const REUSED_SEGMENTS_LEVEL: u32 = 8;

/// A [`KvStore`] driven by the log, with the data of Redis clients beside it.
#[derive(Clone, Debug)]
pub struct KvMachine {
    store: KvStore,
    redis: State,
    /// Whether the entry that was applied last belonged to `redis`.
    was_redis: bool,
    levels: FeatureLevels,
}

impl KvMachine {
    /// Creates an empty store with the limits that all nodes share.
    #[must_use]
    pub fn new() -> Self {
        Self::of(KvStore::new(Limits::default()))
    }

    /// Creates a machine with this store, and without data of Redis clients.
    #[must_use]
    pub fn of(store: KvStore) -> Self {
        Self { store, redis: State::default(), was_redis: false, levels: FeatureLevels::up_to(FEATURE_LEVEL) }
    }

    /// Replaces the data of Redis clients.
    #[must_use]
    pub fn with_redis(self, redis: State) -> Self {
        Self { redis, ..self }
    }

    /// Limits the cluster to this feature level, if one is given.
    #[must_use]
    pub fn held_at(self, level: Option<u32>) -> Self {
        Self { levels: self.levels.held_at(level), ..self }
    }

    /// Pretends to support other feature levels: for tests of clusters with several versions.
    #[must_use]
    pub fn supporting(self, levels: FeatureLevels) -> Self {
        Self { levels, ..self }
    }

    /// Returns the feature level of the next command.
    #[must_use]
    pub const fn feature_level(&self) -> u32 {
        self.store.feature_level()
    }

    /// Returns the store.
    #[must_use]
    pub const fn store(&self) -> &KvStore {
        &self.store
    }

    /// Returns the store without the machine.
    #[must_use]
    pub fn into_store(self) -> KvStore {
        self.store
    }

    /// Returns the data of Redis clients.
    #[must_use]
    pub const fn redis(&self) -> &State {
        &self.redis
    }

    /// Counts the keys of each Redis database.
    pub fn redis_key_counts(&self) -> impl Iterator<Item = KeyCounts> {
        (0..DATABASES).map(|database| self.redis.tree().key_counts(database))
    }

    /// See [`KvStore::begin_new_history_at`].
    pub fn begin_new_history_at(&mut self, clock: u64) {
        self.store.begin_new_history_at(clock);
    }

    /// Below the feature level the store gets such an entry, and refuses it as an earlier release would.
    fn is_for_redis(&self, command: &[u8]) -> bool {
        redis_state::Entry::decode(command).is_some() && self.feature_level() >= redis_state::FEATURE_LEVEL
    }
}

impl Default for KvMachine {
    fn default() -> Self {
        Self::new()
    }
}

/// The result of a command.
#[derive(Debug)]
pub struct Reply(PartReply);

#[derive(Debug)]
enum PartReply {
    Store(kv_store::Reply),
    Redis(Progress),
}

/// The leader sends it in this form to the node that forwarded the command.
impl From<Reply> for Bytes {
    fn from(Reply(reply): Reply) -> Self {
        match reply {
            PartReply::Store(reply) => {
                let mut bytes = Vec::with_capacity(reply.size_bytes());
                reply.encode(&mut bytes);
                bytes.into()
            }
            PartReply::Redis(progress) => progress.encode().into(),
        }
    }
}

struct KvTuning;

impl Tuning<KvMachine> for KvTuning {
    fn apply_slice(
        &self,
        machine: &mut KvMachine,
        index: LogIndex,
        stamp: ClusterTime,
        command: &Bytes,
        effort: usize,
    ) -> Option<Reply> {
        machine.was_redis = machine.is_for_redis(command);
        Some(Reply(if machine.was_redis {
            machine.store.skip_entry(index.0);
            PartReply::Redis(machine.redis.apply(command))
        } else {
            PartReply::Store(machine.store.apply_slice(index.0, Stamp(stamp.0), command, effort)?)
        }))
    }

    fn prefetch<'a>(&self, machine: &KvMachine, commands: impl Iterator<Item = &'a Bytes>) {
        machine.store.prefetch(commands);
    }

    // A transaction or a deletion may change thousands of keys.
    fn last_effort(&self, machine: &KvMachine) -> usize {
        if machine.was_redis { machine.redis.last_effort() } else { machine.store.touched_keys() }
    }

    fn has_garbage(&self, machine: &KvMachine) -> bool {
        machine.store.has_garbage() || machine.redis.has_garbage()
    }

    fn sweep(&self, machine: &mut KvMachine, effort: usize) -> u64 {
        if machine.redis.has_garbage() { machine.redis.sweep(effort) } else { machine.store.sweep(effort) }
    }

    fn vacate(&self, machine: &mut KvMachine) -> Option<KvMachine> {
        Some(KvMachine { redis: std::mem::take(&mut machine.redis), ..KvMachine::of(machine.store.vacate()) })
    }

    fn expected_effort(&self, machine: &KvMachine, command: &Bytes) -> usize {
        machine.store.expected_keys(command)
    }

    fn label(&self, command: &Bytes) -> Label {
        if let Some(session) = session_of_write(command) {
            let class = match Intent::of_entry(command) {
                Intent::Renew => Class::Urgent,
                Intent::Release => Class::Release,
                Intent::Change => Class::Ordinary,
            };
            return Label { session: session.client.0, sequence: Some(session.sequence), class };
        }

        // Redis commands run ahead of the log, and no later read is answered before their changes are applied. What is left
        // comes from an operator or from the cluster itself.
        let is_of_redis_clients = matches!(redis_state::Entry::decode(command), Some(redis_state::Entry::Part(_)));
        Label { class: if is_of_redis_clients { Class::Accepted } else { Class::Urgent }, ..Label::default() }
    }

    fn subjects(&self, command: &Bytes) -> Vec<u64> {
        subjects(command)
    }

    fn describe_command(&self, command: &Bytes) -> raft_view::Command {
        describe::describe(command)
    }

    fn level_of_reused_segments(&self) -> Option<u32> {
        Some(REUSED_SEGMENTS_LEVEL)
    }
}

impl StateMachine for KvMachine {
    type Snapshot = SnapshotCursor;
    type Reply = Reply;

    fn tuning() -> impl Tuning<Self> {
        KvTuning
    }

    fn apply(&mut self, index: LogIndex, stamp: ClusterTime, command: &Bytes) -> Reply {
        loop {
            if let Some(reply) = KvTuning.apply_slice(self, index, stamp, command, usize::MAX) {
                return reply;
            }
        }
    }

    fn feature_levels(&self) -> FeatureLevels {
        self.levels
    }

    fn raise_feature_level(&mut self, level: u32) {
        self.store.raise_feature_level(level);
    }

    fn revision(&self) -> u64 {
        self.store.revision().0
    }

    fn applied_index(&self) -> Option<LogIndex> {
        Some(LogIndex(self.store.applied_index()))
    }

    fn state_hash(&self) -> Option<u128> {
        let parts =
            [self.store.state_hash().0, self.store.auth().hash(), self.store.roster().hash(), self.redis.hash()];
        parts.into_iter().reduce(u128::wrapping_add)
    }

    fn begin_snapshot(&mut self) -> SnapshotCursor {
        let mut redis = redis_state::Snapshot::of(&self.redis);
        self.store.begin_snapshot().with_annex(move |budget_bytes| redis.next_block(budget_bytes))
    }

    fn snapshot_chunk(&mut self, cursor: &mut SnapshotCursor, budget_bytes: usize) -> Option<Bytes> {
        self.store.snapshot_chunk(cursor, budget_bytes)
    }

    fn restore(chunks: &mut dyn Iterator<Item = Bytes>) -> Result<Self, RestoreError> {
        restoring::restore(chunks).map(|(store, redis)| Self { redis, ..Self::of(store) })
    }

    fn check(chunks: &mut dyn Iterator<Item = Bytes>) -> Result<Option<LogIndex>, RestoreError> {
        let mut check = MachineCheck::default();
        for chunk in chunks {
            check.push(&chunk)?;
        }
        check.finish().map(|(_, applied)| applied)
    }
}
