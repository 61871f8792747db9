//! From committed entries to the state machine.

pub(super) mod durable;
pub(super) mod loans;
mod state_machine;
