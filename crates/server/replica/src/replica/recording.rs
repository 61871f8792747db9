//! What viewers and drivers ask of the recorder.

use std::time::Duration;

use raft_core::{Config, Configuration, Instant};
use raft_view::{Event, Header, Request};

use super::Replica;
use crate::machine::StateMachine;

impl<M: StateMachine, W> Replica<M, W> {
    /// Returns a header and the requested events. The server records for three seconds after each call.
    pub(crate) fn read_events(&mut self, now: Instant, request: Request) -> Vec<Event> {
        self.shared.now = now;
        let Config { heartbeat_interval, election_timeout_min, election_timeout_max, .. } = self.shared.config.protocol;
        let milliseconds = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
        let mut header = Header::default();
        header.detail = request.detail;
        header.heartbeat_ms = milliseconds(heartbeat_interval);
        header.election_ms = [election_timeout_min, election_timeout_max].map(milliseconds);
        for (id, member) in self.configuration().into_iter().flat_map(Configuration::members) {
            // A member that this server has not met most likely has one address for clients and peers.
            header
                .addresses
                .insert(id.as_u64().to_string(), self.client_address(id).unwrap_or(&member.address).to_owned());
        }
        let (recorder, subject) = self.shared.recorder();
        recorder.read(subject, request, header)
    }

    /// Leaves no events out, whatever the load.
    pub(crate) const fn record_everything(&mut self) {
        self.shared.recorder.lift_budget();
    }

    /// Records the first seconds, so that an open page sees how this server returns. `origin` is the Unix time of
    /// instant 0.
    pub(super) fn record_start(&mut self, origin: Duration) {
        let (recorder, subject) = self.shared.recorder();
        recorder.set_origin(origin);
        recorder.run(subject);
    }
}
