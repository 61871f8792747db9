//! The four kinds of state machines, which differ in where they do their work.

use super::StateMachine;
use super::any_typed::{AnyTyped, Need};
use super::durable::machine::SharedMachine;

/// How a node runs a machine of type `M`. The functions lead from the machine to what its kind can do.
#[derive(Debug)]
pub enum Kind<M> {
    /// It does everything on the node's thread.
    Plain,
    /// The same, and its snapshots are small enough to be [checked](StateMachine::check) in memory before they are stored.
    Small,
    /// It lends its app to another thread, which hashes or encodes it.
    Typed {
        /// Its other methods.
        lender: fn(&mut M) -> &mut dyn AnyTyped,
        /// What it needs of its node, if anything.
        need: fn(&M) -> Option<&Need>,
    },
    /// Its state is on disk, and it works on a thread of its own.
    Durable(fn(&M) -> SharedMachine),
}

/// The methods of a typed machine; `None` for another kind.
pub fn typed_of<M: StateMachine>(machine: &mut M) -> Option<&mut dyn AnyTyped> {
    if let Kind::Typed { lender, .. } = M::KIND { Some(lender(machine)) } else { None }
}

/// What a typed machine needs of its node, if anything.
pub fn need_of<M: StateMachine>(machine: &M) -> Option<&Need> {
    if let Kind::Typed { need, .. } = M::KIND { need(machine) } else { None }
}

/// The machine that does the work of a durable one; `None` for another kind.
pub fn durable_of<M: StateMachine>(machine: &M) -> Option<SharedMachine> {
    if let Kind::Durable(shared) = M::KIND { Some(shared(machine)) } else { None }
}
