//! A state machine whose state is on disk: the trait that a program implements, and how the node's threads share it.

use std::any::Any;
use std::io::{Read, Write};
use std::sync::Arc;

use bytes::Bytes;
use raft_core::{ClusterId, LogIndex, LogPosition, Term};
use tokio::sync::Mutex;

use crate::machine::committed::Committed;
use crate::machine::feature_levels::FeatureLevels;

/// Any error of a state machine.
pub type MachineError = Box<dyn std::error::Error + Send + Sync>;

/// A deterministic state machine that keeps its state in a database of its own, such as redb or SQLite. It runs as
/// `Durable`, on a thread of its own, so its methods may block.
///
/// The machine stores a [`Mark`] with its state. After a restart, the node continues with the entry after that. So there is one
/// rule: **state and mark change in one transaction**. A crash may lose the latest transactions, back to the last
/// [`sync`](DurableMachine::sync). The node applies them again from its log.
///
/// An error stops this node with [`NodeError::Machine`](crate::error::NodeError::Machine), so it is for a failed disk. An invalid command
/// would stop all nodes: reject it in its reply.
pub trait DurableMachine: Send + 'static {
    /// The state at one moment, which later changes do not affect, such as a read transaction.
    type View: Send + 'static;

    /// Returns the mark that is stored with the state; `None` if the machine is empty.
    ///
    /// # Errors
    /// If the database fails.
    fn mark(&self) -> Result<Option<Mark>, MachineError>;

    /// Applies the commands in order and stores `mark`, in one transaction that need not be synced. Returns a reply for each.
    ///
    /// Replicas get different batches, some of them empty, so the result must not depend on where a batch ends.
    ///
    /// # Errors
    /// If the database fails.
    fn apply(&mut self, batch: &[(Committed, Bytes)], mark: Mark) -> Result<Vec<Bytes>, MachineError>;

    /// Makes all earlier transactions survive a power failure. The node then discards their log entries.
    ///
    /// # Errors
    /// If the database fails.
    fn sync(&mut self) -> Result<(), MachineError>;

    /// Returns a view of the current state, for a read or an export. It must be quick.
    ///
    /// # Errors
    /// If the database fails. That affects only this read or export.
    fn view(&self) -> Result<Self::View, MachineError>;

    /// Writes the whole state, without its mark, for a node that is far behind or for a backup. Commands are applied meanwhile.
    ///
    /// # Errors
    /// If the database or `to` fails. The node tries again later.
    fn export(view: Self::View, to: &mut dyn Write) -> Result<(), MachineError>;

    /// Replaces the whole state by an export and stores `mark`, in one transaction.
    ///
    /// # Errors
    /// If the database or `from` fails. The old state and its mark must remain.
    fn import(&mut self, from: &mut dyn Read, mark: Mark) -> Result<(), MachineError>;

    /// Like [`StateMachine::state_hash`](crate::machine::StateMachine::state_hash). Called after each batch, so it must be stored with the
    /// state, not computed from it.
    fn state_hash(&self) -> Option<u128> {
        None
    }

    /// Like [`StateMachine::feature_levels`](crate::machine::StateMachine::feature_levels).
    fn feature_levels(&self) -> FeatureLevels {
        FeatureLevels::default()
    }
}

/// How far a [`DurableMachine`] has come: a cluster, and the last entry of its log that the state includes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mark {
    /// The cluster whose log the machine has applied.
    pub cluster: ClusterId,
    /// The last entry that it has applied.
    pub last: LogPosition,
}

impl Mark {
    /// Encodes it for the machine's database. The format never changes.
    #[must_use]
    pub fn to_bytes(self) -> [u8; 32] {
        let position = u128::from(self.last.index.0) << 64 | u128::from(self.last.term.0);
        let halves = [self.cluster.0.to_be_bytes(), position.to_be_bytes()];
        halves.as_flattened().try_into().expect("twice 16 bytes")
    }

    /// Decodes what [`Mark::to_bytes`] has returned.
    #[must_use]
    pub fn from_bytes(bytes: [u8; 32]) -> Self {
        let half = |chunk: Option<&[u8; 16]>| u128::from_be_bytes(*chunk.expect("half of 32 bytes"));
        let position = half(bytes.last_chunk());
        let last = LogPosition::new(Term(position as u64), LogIndex((position >> 64) as u64));
        Self { cluster: ClusterId(half(bytes.first_chunk())), last }
    }
}

/// A view, and the function that exports it.
pub type Export = Box<dyn FnOnce(&mut dyn Write) -> Result<(), MachineError> + Send>;

/// A [`DurableMachine`] of any type. It also checks what the node relies on.
pub trait AnyMachine: Any + Send {
    /// See [`DurableMachine::mark`].
    fn stored_mark(&self) -> Result<Option<Mark>, MachineError>;
    /// See [`DurableMachine::apply`].
    fn apply_batch(&mut self, batch: &[(Committed, Bytes)], mark: Mark) -> Result<Vec<Bytes>, MachineError>;
    /// See [`DurableMachine::sync`].
    fn sync_state(&mut self) -> Result<(), MachineError>;
    /// Takes a view of the state, and returns the work of exporting it.
    fn begin_export(&self) -> Result<Export, MachineError>;
    /// See [`DurableMachine::import`].
    fn import_state(&mut self, from: &mut dyn Read, mark: Mark) -> Result<(), MachineError>;
    /// See [`DurableMachine::state_hash`].
    fn hash(&self) -> Option<u128>;
}

impl<D: DurableMachine> AnyMachine for D {
    fn stored_mark(&self) -> Result<Option<Mark>, MachineError> {
        self.mark()
    }

    fn apply_batch(&mut self, batch: &[(Committed, Bytes)], mark: Mark) -> Result<Vec<Bytes>, MachineError> {
        let replies = self.apply(batch, mark)?;
        if replies.len() != batch.len() {
            return Err(format!("`apply` has returned {} replies for {} commands", replies.len(), batch.len()).into());
        }
        check_stored(self, "apply", mark)?;
        Ok(replies)
    }

    fn sync_state(&mut self) -> Result<(), MachineError> {
        self.sync()
    }

    fn begin_export(&self) -> Result<Export, MachineError> {
        let view = self.view()?;
        Ok(Box::new(|to| D::export(view, to)))
    }

    fn import_state(&mut self, from: &mut dyn Read, mark: Mark) -> Result<(), MachineError> {
        self.import(from, mark)?;
        check_stored(self, "import", mark)?;
        // Or the next start would repeat it.
        self.sync()
    }

    fn hash(&self) -> Option<u128> {
        self.state_hash()
    }
}

/// A machine that forgets its mark would get its commands again at the next start.
fn check_stored(machine: &impl DurableMachine, method: &str, mark: Mark) -> Result<(), MachineError> {
    if machine.mark()? == Some(mark) {
        return Ok(());
    }
    Err(format!("`mark` does not return the mark that `{method}` was given; store it in the same transaction").into())
}

/// The machine of a node. Its thread changes it, and readers take views between two changes. Empty once it has failed or stopped.
#[derive(Clone)]
pub struct SharedMachine(pub Arc<Mutex<Option<Box<dyn AnyMachine>>>>);

impl SharedMachine {
    /// Shares `machine`.
    pub fn new(machine: impl DurableMachine) -> Self {
        Self(Arc::new(Mutex::new(Some(Box::new(machine)))))
    }

    /// Runs `work` with the machine. After a panic the machine is gone, so that no reader sees half of a change.
    pub fn with<T>(
        &self,
        work: impl FnOnce(&mut dyn AnyMachine) -> Result<T, MachineError>,
    ) -> Result<T, MachineError> {
        // Only the machine's thread can meet a reader. Others may be in a runtime, which forbids blocking.
        let mut place = self.0.try_lock().unwrap_or_else(|_| self.0.blocking_lock());
        let mut machine = place.take().ok_or("it has stopped")?;
        let result = work(&mut *machine);
        *place = Some(machine);
        result
    }

    /// Drops the machine, which closes its database.
    pub fn close(&self) {
        self.0.blocking_lock().take();
    }
}

impl std::fmt::Debug for SharedMachine {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SharedMachine").finish_non_exhaustive()
    }
}
