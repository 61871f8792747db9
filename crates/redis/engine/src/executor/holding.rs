//! The way of what has run: changes become batches, and replies are held, released and delivered. Nothing leaves before it is true.

use super::Executor;
use crate::activity::Fate;
use crate::clients::Dispatch;
use crate::dependency::{Dependency, Watermark};

/// What becomes of the open batch, if it has changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Batch {
    Seal,
    KeepOpen,
}

impl Executor {
    /// Holds the replies and the records of what has run.
    pub(super) fn hold(&mut self, batch: Batch) {
        let now = self.server.clock.monotonic();
        self.note_messages(now);

        let server = &mut self.server;
        server.update_profiles();
        let horizon = self.batches.horizon(&server.db.draft, now);
        for (mark, client, parcel) in server.clients.seal(horizon) {
            self.batches.want_proof(mark.proof, now);
            if let Some(step) = parcel.step.as_ref().filter(|_| parcel.has_written) {
                self.noting.writes.push((client, step.checkpoint.step));
            }
            self.held.add_parcel(mark, client, parcel);
        }

        // The writes of a batch share one ledger, however many rounds they come from.
        let stays_open = horizon.has_open_changes && batch == Batch::KeepOpen;
        let is_complete = |dependency| !stays_open || dependency != Dependency::Everything;
        for ledger in server.activity.seal(server.table, is_complete) {
            let mark = horizon.mark_for(ledger.dependency, Watermark::default());
            // Records are in no hurry, so they cause a read only if no commit will do.
            if !horizon.has_open_changes {
                self.batches.want_proof(mark.proof, now);
            }
            self.held.add_ledger(mark, ledger);
        }

        if horizon.has_open_changes && batch == Batch::Seal {
            server.counters.peak_bytes = server.counters.peak_bytes.max(server.db.tree().size_bytes());
            let note = self.take_note();
            self.batches.add(self.server.db.draft.seal_with(&note), now);
        }
    }

    /// Releases what has become true. Returns whether there was any.
    pub(super) fn release(&mut self) -> bool {
        let server = &mut self.server;
        let reached = self.batches.reached();
        // Committed batches need not be told apart, so all reads that have seen only those share a ledger.
        server.db.last_writes.note_write_of_all_keys(reached.part);

        let mut has_released = false;
        for group in self.held.take_reached(reached) {
            group.ledgers.into_iter().for_each(|ledger| server.activity.close(ledger, Fate::Released));
            server.clients.release(group.parcels);
            has_released = true;
        }
        has_released
    }

    /// Takes as much of the released replies as their connections have room for.
    pub(super) fn deliver(&mut self) -> Vec<Dispatch> {
        let server = &mut self.server;
        let max_unwritten_bytes = server.settings.buffer_bytes / 8;
        let deliveries = server.clients.deliver(max_unwritten_bytes, &mut server.runnable);
        server.counters.output_bytes += deliveries.iter().map(|next| next.delivery.bytes.len() as u64).sum::<u64>();

        if !server.clients.can_deliver() && !server.stage.has_ended() {
            self.note_settled();
        }
        deliveries
    }
}
