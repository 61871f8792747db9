//! Lets all clients together run only as far ahead of the log as that commits in a second (ADR 0070).
//!
//! Beyond that *budget*, [writes wait](crate::server::WriteAdmission) unexecuted, and get [turns](crate::turns) when commits make room.

use super::Executor;
use crate::clients::Close;
use crate::closures::Reason;
use crate::environment::ClientId;
use crate::server::{SPARE_BYTES, WriteAdmission};

/// What a write adds to the note of its batch. So a request that changes nothing is not free either.
const RECORD_BYTES: usize = 32;

impl Executor {
    fn is_over_budget(&self) -> bool {
        let uncommitted_bytes = self.batches.size_bytes() + self.server.db.draft.open_bytes();
        self.batches.is_full() || uncommitted_bytes > self.batches.budget_bytes()
    }

    /// Whether a client waits for a turn, and the log has room for it.
    pub(super) fn has_turn_to_give(&self) -> bool {
        !self.server.turns.is_empty() && !self.is_over_budget()
    }

    /// Runs one request of the client whose turn it is.
    pub(super) fn give_turn(&mut self) {
        let server = &mut self.server;
        let now = server.activity.now;
        let Some(id) = server.turns.choose(now) else { return };

        let open_bytes = server.db.draft.open_bytes();
        server.spare_bytes = SPARE_BYTES;
        let has_run = server.run_again(id) || server.run_next(id);
        let written_bytes = server.db.draft.open_bytes().saturating_sub(open_bytes);
        server.turns.charge(id, written_bytes + RECORD_BYTES, now);

        // It gets no credit during its turn, so the rest of its pipeline stays in its socket.
        let has_more = server.clients.all.get(&id).is_some_and(|client| client.incoming.undecoded_bytes() > 0);
        if !has_run || !has_more {
            server.turns.remove(id);
        }
        if !server.turns.contains(id) {
            server.runnable.push_back(id);
        }
    }

    /// Calls `run` for a request that has no turn, and so may write only what the log has room for.
    pub(super) fn within_budget<T>(&mut self, run: impl FnOnce(&mut Self) -> T) -> T {
        if !self.is_over_budget() {
            self.server.spare_bytes = SPARE_BYTES;
            return run(self);
        }

        let open_bytes = self.server.db.draft.open_bytes();
        self.server.admission = WriteAdmission::Pending { claim_bytes: 0 };
        let result = run(self);
        self.server.admission = WriteAdmission::Granted;

        let written_bytes = self.server.db.draft.open_bytes().saturating_sub(open_bytes);
        self.server.spare_bytes = self.server.spare_bytes.saturating_sub(written_bytes);
        result
    }

    /// Notes more input of a client, which may have a place already.
    pub(super) fn raise_claim(&mut self, id: ClientId) {
        let server = &mut self.server;
        if server.turns.contains(id)
            && let Some(client) = server.clients.all.get(&id)
        {
            server.turns.add(id, client.request_bytes(), server.clock.monotonic());
        }
    }

    /// Drops the requests of a client whose input has ended, if it has given up waiting for its turn.
    pub(super) fn drop_if_abandoned(&mut self, id: ClientId) {
        if self.server.turns.note_end(id, self.server.clock.monotonic()) {
            self.server.disconnect(id, Close::AfterWriting, Reason::GIVEN_UP);
        }
    }
}
