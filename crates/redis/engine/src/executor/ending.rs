//! How an epoch ends without repeating a job or cutting a reply short.
//!
//! Sessions take their receipts along. The jobs of any other connection are pushed back, and deleting its receipts at once would be
//! worse, because a worker may need another command to keep its job. So before a planned end, the executor hands out no more jobs
//! and serves everything else, until those receipts are gone in the usual way.

use std::time::Duration;

use redis_state::State;

use super::Executor;
use crate::activity::Fate;
use crate::batches::Batches;
use crate::clients::Close;
use crate::closures::Reason;
use crate::environment::ClientId;
use crate::server::{Server, Stage};

/// Several times the grace of a receipt. Only a worker that does not read its job takes longer.
const MAX_SETTLING: Duration = Duration::from_secs(1);
/// The round trips on top of that: the commit of a job, its way through a follower, and its way to the worker, with one to spare.
const SETTLING_ROUND_TRIPS: u32 = 4;

impl Executor {
    pub(super) fn prepare_handover(&mut self, leaving_gateway: Option<u64>) {
        self.resuming.leaving_gateway = leaving_gateway;
        if matches!(self.server.stage, Stage::Serving | Stage::Gathering { .. }) {
            let limit = MAX_SETTLING + self.round_trip() * SETTLING_ROUND_TRIPS;
            self.server.stage = Stage::Settling { until: self.server.clock.monotonic() + limit };
        }
    }

    /// Whether nothing runs, and all that has run is committed.
    #[must_use]
    pub fn is_ready_to_hand_over(&self) -> bool {
        self.server.stage == Stage::Paused && self.is_committed()
    }

    pub(super) const fn cancel_handover(&mut self) {
        self.resuming.leaving_gateway = None;
        if matches!(self.server.stage, Stage::Settling { .. } | Stage::Paused) {
            self.server.stage = Stage::Serving;
        }
    }

    pub(super) fn handle_leaving(&mut self, id: ClientId) {
        if self.server.clients.all.contains_key(&id) {
            self.server.leaving.insert(id);
        }
    }

    pub(super) fn advance_handover(&mut self, now: Duration) {
        if matches!(self.server.stage, Stage::Gathering { missing, until } if now >= until || missing == 0) {
            self.server.stage = Stage::Serving;
        }

        let are_jobs_safe = || self.server.receipts.holders().all(|id| self.outlives_epoch(id));
        if matches!(self.server.stage, Stage::Settling { until } if now >= until || are_jobs_safe()) {
            self.server.stage = Stage::Paused;
            self.hand_subscribers_over(now);
        }

        let server = &mut self.server;
        if !server.leaving.is_empty() && server.leaving.iter().all(|id| !server.receipts.has_any_of(*id)) {
            for id in std::mem::take(&mut server.leaving) {
                server.disconnect(id, Close::AfterWriting, Reason::STOPPING);
            }
        }
    }

    /// Executes no more requests, because the node is about to lose its leadership. Those that have run are still answered.
    pub const fn drain(&mut self) {
        self.server.stage = Stage::Draining;
    }

    /// Whether the epoch has ended. The driver must then close the connections without a session: the outcome of what they wait for is unknown,
    /// and a client would take any error to mean that its command was not applied.
    #[must_use]
    pub fn is_over(&self) -> bool {
        let is_drained = self.server.stage == Stage::Draining && self.is_committed();
        is_drained || self.batches.is_over(self.server.clock.monotonic())
    }

    fn is_committed(&self) -> bool {
        self.batches.is_empty() && self.held.is_empty() && self.server.db.draft.open_bytes() == 0
    }

    pub(super) fn end(&mut self, reason: Reason) {
        self.release();
        let ids = self.server.clients.all.keys().copied();
        let (moving, closing): (Vec<_>, Vec<_>) = ids.partition(|id| self.outlives_epoch(*id));
        for id in moving {
            self.server.clients.dismiss(id, self.committed().into());
            // It may read only after it has written everything, for which it needs credit.
            self.server.runnable.push_back(id);
        }

        // A slow reader must not keep the whole map and the scripts in memory.
        let draft = State::default().read_only_draft();
        self.batches = Batches::new(draft.sealed());
        let open = Vec::from_iter(self.server.activity.seal(self.server.table, |_| true));
        let abandoned = std::mem::take(&mut self.held).into_ledgers().chain(open);
        let mut activity = std::mem::take(&mut self.server.activity);
        activity.now = self.server.clock.monotonic();
        abandoned.for_each(|ledger| activity.close(ledger, Fate::Abandoned));

        let Server { table, settings, clock, clients, runnable, .. } = &mut self.server;
        let clients = std::mem::take(clients);
        let runnable = std::mem::take(runnable);
        let empty = Server::new(table, draft, settings.clone(), clock.clone(), 0);
        self.server = Server { clients, runnable, activity, stage: Stage::Ended(reason), ..empty };
        self.server.clients.discard_open();
        for id in closing {
            self.server.disconnect(id, Close::AfterWriting, reason);
        }
    }
}
