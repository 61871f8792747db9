//! State machines that are encoded at once.

use bytes::{Bytes, BytesMut};
use raft_core::{ClusterTime, LogIndex};
use raft_replica::machine::feature_levels::FeatureLevels;
use raft_replica::machine::kind::Kind;
use raft_replica::machine::{RestoreError, StateMachine};

/// A state machine whose whole state can be encoded quickly; see [`Small`].
pub trait SmallMachine: Send + Sized + 'static {
    /// Like [`StateMachine::apply`].
    fn apply(&mut self, index: LogIndex, stamp: ClusterTime, command: &Bytes) -> Bytes;

    /// Like [`StateMachine::revision`].
    fn revision(&self) -> u64;

    /// Like [`StateMachine::applied_index`].
    fn applied_index(&self) -> Option<LogIndex> {
        None
    }

    /// Like [`StateMachine::state_hash`].
    fn state_hash(&self) -> Option<u128> {
        None
    }

    /// Like [`StateMachine::feature_levels`].
    fn feature_levels(&self) -> FeatureLevels {
        FeatureLevels::default()
    }

    /// Like [`StateMachine::raise_feature_level`].
    fn raise_feature_level(&mut self, _level: u32) {}

    /// Encodes the whole state.
    fn encode(&self) -> Bytes;

    /// Decodes a state.
    ///
    /// # Errors
    /// If `state` is not what [`SmallMachine::encode`] writes.
    fn decode(state: &[u8]) -> Result<Self, RestoreError>;
}

/// Runs a [`SmallMachine`]: a snapshot is its encoded state, taken at once, and decoded again before it replaces the log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Small<M>(pub M);

impl<M: SmallMachine> StateMachine for Small<M> {
    type Snapshot = Bytes;
    type Reply = Bytes;

    const KIND: Kind<Self> = Kind::Small;

    fn apply(&mut self, index: LogIndex, stamp: ClusterTime, command: &Bytes) -> Bytes {
        self.0.apply(index, stamp, command)
    }

    fn revision(&self) -> u64 {
        self.0.revision()
    }

    fn applied_index(&self) -> Option<LogIndex> {
        self.0.applied_index()
    }

    fn state_hash(&self) -> Option<u128> {
        self.0.state_hash()
    }

    fn feature_levels(&self) -> FeatureLevels {
        self.0.feature_levels()
    }

    fn raise_feature_level(&mut self, level: u32) {
        self.0.raise_feature_level(level);
    }

    fn begin_snapshot(&mut self) -> Bytes {
        self.0.encode()
    }

    fn snapshot_chunk(&mut self, rest: &mut Bytes, budget_bytes: usize) -> Option<Bytes> {
        let chunk = rest.split_to(rest.len().min(budget_bytes.max(1)));
        (!chunk.is_empty()).then_some(chunk)
    }

    fn restore(chunks: &mut dyn Iterator<Item = Bytes>) -> Result<Self, RestoreError> {
        let mut state = BytesMut::new();
        chunks.for_each(|chunk| state.extend_from_slice(&chunk));
        M::decode(&state).map(Self)
    }
}
