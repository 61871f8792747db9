//! Linearizable reads from a durable machine.

use std::time::Duration;

use raft_replica::machine::durable::machine::{DurableMachine, MachineError};
use raft_replica::messages::answer::Failure;
use raft_replica::server::service::Service;

use super::handle::{Handle, deadline_after};
use crate::machine::durable::{Durable, view_of};

impl<D: DurableMachine, S: Service<Durable<D>>> Handle<Durable<D>, S> {
    /// Returns a linearizable view of the state: it reflects every command that any node acknowledged before this call. Reading
    /// from it delays neither commands nor other readers.
    ///
    /// # Errors
    /// A [`Failure`] as from [`Handle::read`], or the error of [`DurableMachine::view`].
    pub async fn view(&self, timeout: Duration) -> Result<D::View, MachineError> {
        let deadline = deadline_after(timeout);
        let shared = self.read(timeout, |durable| durable.machine.clone()).await?;
        // The machine may apply further commands first. They are committed, so a reader may see them.
        let machine = self.until(deadline, shared.0.lock()).await?;
        view_of::<D>(machine.as_deref().ok_or(Failure::Stopping)?)
    }
}
