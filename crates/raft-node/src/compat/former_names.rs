//! Names of earlier releases, deprecated.
#![allow(missing_docs, reason = "each is documented under its current name")]

use raft_core::{Instant, NodeId};
use raft_net::peer::SendError;
use raft_storage::{Disk, Storage, WriteError};

use crate::{Access, Actions, CopyCursor, DiskCompletion, HandshakeView};
use crate::{DiskJob, DiskQueue, PeerMessage, Replica, Server, Service, StateMachine};

#[deprecated(note = "renamed to `Actions`")]
pub type Orders<M> = Actions<M>;
#[deprecated(note = "renamed to `CopyCursor`")]
pub type StatePlace = CopyCursor;
#[deprecated(note = "renamed to `DiskCompletion`")]
pub type DiskDone = DiskCompletion;
#[deprecated(note = "renamed to `HandshakeView`")]
pub type View = HandshakeView;

impl DiskQueue {
    #[deprecated(note = "renamed to `run_jobs`")]
    pub fn work_off<D: Disk>(
        &mut self,
        storage: &mut Storage<D>,
        jobs: Vec<DiskJob>,
    ) -> Result<Vec<DiskCompletion>, WriteError> {
        self.run_jobs(storage, jobs)
    }
}

impl<M: StateMachine, W> Replica<M, W> {
    #[deprecated(note = "renamed to `handle_send_failed`")]
    pub fn handle_unsent(&mut self, now: Instant, to: NodeId, message: &PeerMessage, why: SendError) {
        self.handle_send_failed(now, to, message, why);
    }

    #[deprecated(note = "renamed to `begin_iteration`")]
    pub fn begin_turn(&mut self) {
        self.begin_iteration();
    }

    #[deprecated(note = "renamed to `continue_copy`")]
    pub fn go_on_copying(&mut self, now: Instant, waiter: W, place: CopyCursor) {
        self.continue_copy(now, waiter, place);
    }

    #[deprecated(note = "renamed to `is_transferring`")]
    pub fn is_handing_over(&self) -> bool {
        self.is_transferring()
    }

    #[deprecated(note = "renamed to `pending_requests`")]
    pub fn requests_under_way(&self) -> usize {
        self.pending_requests()
    }
}

impl<M: StateMachine, W> Access<'_, M, W> {
    #[deprecated(note = "renamed to `continue_copy`")]
    pub fn go_on_copying(&mut self, now: Instant, waiter: W, place: CopyCursor) {
        self.continue_copy(now, waiter, place);
    }
}

impl<M: StateMachine, S: Service<M>> Server<M, S> {
    #[deprecated(note = "renamed to `handle_send_failed`")]
    pub fn handle_unsent(&mut self, now: Instant, to: NodeId, message: &PeerMessage, why: SendError) {
        self.handle_send_failed(now, to, message, why);
    }
}
