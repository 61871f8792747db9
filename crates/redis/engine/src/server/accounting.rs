//! Enters commands and requests into the [`Activity`](crate::activity::Activity).

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;

use super::{Command, Server};
use crate::activity::Candidate;
use crate::command::WRITE;
use crate::dependency::Dependency;
use crate::reports::Outcome;
use crate::response::Response;

impl Server {
    /// Notes a command that is about to run, alone or as a part of a request.
    pub(super) fn note_command(&mut self, command: &Command, request: &[Bytes]) {
        self.counters.commands += 1;
        let running = &mut self.activity.running;
        running.kind = running.kind.max(command.kind());
        if command.is(WRITE) {
            running.written_bytes += request.iter().skip(1).map(Bytes::len).sum::<usize>();
        }
    }

    /// Notes a request that has run, and is about to be answered.
    pub(crate) fn note_finished(
        &mut self,
        command: &'static Command,
        request: Vec<Bytes>,
        response: &Response,
        executing: Duration,
    ) {
        let kind = self.activity.running.kind;
        let outcome = Outcome::of(response.error());
        let queued = std::mem::take(&mut self.activity.running.queued);
        self.counters.note_call(command, response, executing);
        let dependency = self.activity.running.dependency.max(self.clients.dependency_of(self.sender));
        self.activity.count(kind, outcome, dependency);

        let Some(threshold) = self.activity.slow_log.threshold() else { return };
        let is_slow = executing >= threshold;
        let may_wait_long = dependency != Dependency::Connection;
        let stands_for_others = may_wait_long && self.activity.ledger(dependency).samples.is_longest(executing);
        if !is_slow && !stands_for_others {
            return;
        }
        let client = self.client();
        let candidate = Candidate {
            user: Arc::clone(&client.user),
            address: client.peer.address,
            client_name: client.name.clone(),
            database: client.database,
            command: command.name,
            request,
            queued,
            kind,
            outcome,
            started_at: self.activity.now,
            since_1970: self.now,
            executing,
        };
        let samples = &mut self.activity.ledger(dependency).samples;
        if is_slow { samples.add(candidate, self.table) } else { samples.set_longest(candidate) }
    }
}
