//! Runs a machine whose state is on disk, and reads from it.

use std::any::Any;
use std::marker::PhantomData;

use bytes::Bytes;
use raft_core::{ClusterTime, LogIndex};
use raft_replica::machine::durable::machine::{DurableMachine, MachineError, SharedMachine};
use raft_replica::machine::durable::snapshot::EXPORT_MAGIC;
use raft_replica::machine::feature_levels::FeatureLevels;
use raft_replica::machine::kind::Kind;
use raft_replica::machine::{RestoreError, StateMachine};
use raft_replica::messages::answer::Failure;

/// Runs a [`DurableMachine`]. Start a [`Node`](crate::Node) with it, and read with
/// [`Handle::view`](crate::Handle::view).
///
/// The node resumes where the machine has stopped, so a restart takes no longer for a large state. If the machine has lost its
/// state, it gets the leader's. The machine's files and the node's data directory belong together: to replace the
/// directory, empty the machine too.
pub struct Durable<D> {
    pub(crate) machine: SharedMachine,
    levels: FeatureLevels,
    _type: PhantomData<fn() -> D>,
}

impl<D: DurableMachine> Durable<D> {
    /// Takes a machine as its database has it, empty or not.
    pub fn new(machine: D) -> Self {
        Self { levels: machine.feature_levels(), machine: SharedMachine::new(machine), _type: PhantomData }
    }

    /// Returns a view of the state as it is on this node, which may be behind the cluster.
    /// [`Handle::view`](crate::Handle::view) is never behind.
    ///
    /// # Errors
    /// If the machine fails, has stopped, or is being changed at this moment.
    pub fn view(&self) -> Result<D::View, MachineError> {
        let machine = self.machine.0.try_lock().map_err(|_| "the machine is busy")?;
        view_of::<D>(machine.as_deref().ok_or(Failure::Stopping)?)
    }
}

pub(crate) fn view_of<D: DurableMachine>(machine: &dyn Any) -> Result<D::View, MachineError> {
    machine.downcast_ref::<D>().expect("`Durable::new` has taken a machine of this type").view()
}

impl<D> std::fmt::Debug for Durable<D> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Durable").field("levels", &self.levels).finish_non_exhaustive()
    }
}

const NOT_CALLED: &str =
    "a `Durable` works on a thread of its own: give it to the node as it is, not inside another machine";

/// The node finds the machine through this implementation, and calls none of the methods that change or copy a state.
impl<D: DurableMachine> StateMachine for Durable<D> {
    type Snapshot = ();
    type Reply = Bytes;

    const KIND: Kind<Self> = Kind::Durable(|durable| durable.machine.clone());

    fn feature_levels(&self) -> FeatureLevels {
        self.levels
    }

    /// There are no local reads at a revision.
    fn revision(&self) -> u64 {
        0
    }

    fn check(chunks: &mut dyn Iterator<Item = Bytes>) -> Result<Option<LogIndex>, RestoreError> {
        match chunks.next() {
            Some(first) if first == EXPORT_MAGIC => Ok(None),
            Some(_) => Err(RestoreError::unreadable("it is not from a durable machine")),
            None => Err(RestoreError { reason: "it has no data".to_owned(), is_damage: true }),
        }
    }

    fn apply(&mut self, _: LogIndex, _: ClusterTime, _: &Bytes) -> Bytes {
        panic!("{NOT_CALLED}")
    }

    fn begin_snapshot(&mut self) {}

    fn snapshot_chunk(&mut self, (): &mut (), _: usize) -> Option<Bytes> {
        panic!("{NOT_CALLED}")
    }

    fn restore(_: &mut dyn Iterator<Item = Bytes>) -> Result<Self, RestoreError> {
        Err(RestoreError::unreadable(NOT_CALLED))
    }
}
