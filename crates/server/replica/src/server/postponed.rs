//! A service may read the state machine in any call. So its calls wait while a typed machine has lent its app.

use raft_core::Instant;

use super::Server;
use super::access::Access;
use super::event::ClientEvent;
use super::service::Service;
use crate::machine::StateMachine;
use crate::messages::answer::Answer;
use crate::messages::replies::ConnectionId;

/// Their number is bounded by the requests that connections and the service may have in progress.
#[derive(Debug)]
pub(super) enum ServiceCall<W> {
    Client(ConnectionId, ClientEvent),
    Answer(W, Answer),
}

impl<M: StateMachine, S: Service<M>> Server<M, S> {
    pub(super) fn is_service_paused(&self) -> bool {
        !self.replica.is_machine_readable() && self.service.reads_machine()
    }

    #[inline]
    pub(super) fn call_service(&mut self, now: Instant, call: ServiceCall<S::Waiter>) {
        if self.is_service_paused() {
            return self.postponed.push(call);
        }

        let Self { replica, service, replies, .. } = self;
        let node = &mut Access::to(replica);
        match call {
            ServiceCall::Answer(waiter, answer) => service.handle_answer(now, waiter, answer, node, replies),
            ServiceCall::Client(connection, event) => match event {
                ClientEvent::Connected(caller) => service.handle_connected(connection, caller),
                ClientEvent::Frame(frame) => service.handle_frame(now, connection, frame, node, replies),
                ClientEvent::Pushed { frames, size_bytes } => service.handle_pushed(connection, frames, size_bytes),
                ClientEvent::Left => service.handle_left(connection, replies),
            },
        }
    }

    pub(super) fn resume_service(&mut self, now: Instant) {
        if !self.is_service_paused() {
            for call in std::mem::take(&mut self.postponed) {
                self.call_service(now, call);
            }
        }
    }
}
