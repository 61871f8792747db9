//! What a node needs of a `Typed` machine, whatever its app is.
//!
//! To encode or hash an app takes a time that grows with it. So the machine *lends* it to another thread (ADR 0072).

use std::any::Any;
use std::sync::{Mutex, PoisonError};

use bytes::Bytes;

use super::field_sums::FieldSums;
use super::unchecked::Unchecked;

/// The stack of the threads that work on an app. It takes the deepest state that can be hashed, in a debug build too. Only the
/// part that is used needs memory.
pub const STACK_BYTES: usize = 64 << 20;

/// A typed machine, without the type of its app.
pub trait AnyTyped {
    /// Moves the app into a task. Until it is back, nothing may be applied or read.
    fn lend(&mut self, purpose: Purpose) -> Task<Returned>;

    /// Puts the app back, and returns what its task has made.
    fn take_back(&mut self, returned: Returned) -> Product;

    /// `command` as this version of the program understands it, or why it cannot decode it.
    fn echo(&self, command: &[u8]) -> Result<Vec<u8>, String>;

    /// Adds its writer, whose highest feature level is `level`, to a command that names none.
    fn sign(&self, command: Bytes, level: u32) -> Bytes;

    /// The fields that the app exempts.
    fn unchecked(&self) -> Unchecked;

    /// A field that it has dropped from the snapshot of a later version, and that may be one of its own under another name.
    fn doubtful_field(&self) -> Option<&str>;

    /// For tests: a hash of the state in which the order of lists counts.
    fn fingerprint(&self) -> Option<u128>;

    /// The same for an encoded reply.
    fn fingerprint_of_reply(&self, reply: &[u8]) -> Option<u128>;

    /// Does [`Purpose::TakeOver`] on this thread.
    fn take_over(&mut self, previous: Box<dyn Any + Send>) {
        let returned = self.lend(Purpose::TakeOver(previous)).run();
        self.take_back(returned);
    }
}

/// What a typed machine needs of its node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Need {
    /// Commands wait for a higher feature level, so the leader should not wait for the next regular comparison of states.
    HigherLevel,
    /// The machine cannot apply the next command, for this reason.
    Stop(String),
}

/// What an app is lent for.
#[derive(Debug)]
pub enum Purpose {
    /// A hash of the state.
    Hash,
    /// The same for each field, and its copies are hashed too.
    CheckedHash,
    /// A snapshot.
    Encode,
    /// It was restored, and takes over from the app in this machine.
    TakeOver(Box<dyn Any + Send>),
}

/// An app that comes back from its task.
#[derive(Debug)]
pub struct Returned {
    /// The app.
    pub app: Box<dyn Any + Send>,
    /// What the task has made.
    pub product: Product,
}

/// The result of a loan.
#[derive(Debug)]
pub enum Product {
    /// The hash of the state; `None` if it has none.
    Hash(Option<u128>),
    /// The same, with the hash of each field.
    HashOfFields(u128, FieldSums),
    /// The copies of the app differ from each other in `what`, unless the app has this `line`.
    Varying {
        /// Names the fields, in words.
        what: String,
        /// The line of the app that exempts them.
        line: String,
    },
    /// The bytes of a snapshot can only be had by reading them back.
    Encoded(Task<ReadBack>),
    /// The restored app has taken over.
    TakenOver,
}

/// A snapshot, or why there is none.
pub type ReadBack = Result<Bytes, String>;

/// Work for any thread. The mutex is never locked: it keeps a replica `Sync`.
pub struct Task<T>(Mutex<Box<dyn FnOnce() -> T + Send>>);

impl<T> Task<T> {
    /// Wraps `work` without running it.
    pub fn new(work: impl FnOnce() -> T + Send + 'static) -> Self {
        Self(Mutex::new(Box::new(work)))
    }

    /// Does the work on this thread.
    pub fn run(self) -> T {
        let work = self.0.into_inner().unwrap_or_else(PoisonError::into_inner);
        work()
    }
}

impl<T> std::fmt::Debug for Task<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Task").finish_non_exhaustive()
    }
}
