//! What the executor leaves in the log for its successor: the steps that have written, and whether messages flow.

use std::collections::BTreeMap;
use std::time::Duration;

use redis_state::notes::{Messages, Note};

use super::Executor;
use crate::environment::ClientId;
use crate::server::Stage;

/// After so long without a message, an entry says so. The next message then waits for another entry.
const QUIET_AFTER: Duration = Duration::from_secs(1);

/// What the next note will say.
#[derive(Debug, Default)]
pub(super) struct Noting {
    /// The clients that have written in the open batch, each with the steps in which it has.
    pub(super) writes: Vec<(ClientId, u64)>,
    messages: Messages,
    /// On the monotonic clock.
    last_message_at: Duration,
    awaited_subscribers: u64,
}

impl Executor {
    /// Must run before the replies of a round are held, so that the first message waits for the entry that announces it.
    pub(super) fn note_messages(&mut self, now: Duration) {
        let messages = if std::mem::take(&mut self.server.has_published) {
            self.noting.last_message_at = now;
            Messages::Flowing
        } else if self.quiet_at().is_some_and(|quiet_at| now >= quiet_at) {
            Messages::Ended
        } else {
            return;
        };

        if std::mem::replace(&mut self.noting.messages, messages) != messages {
            self.server.db.draft.promise_note();
        }
    }

    /// When the log should say that messages have ended.
    pub(super) fn quiet_at(&self) -> Option<Duration> {
        let is_due = self.resuming.is_enabled && self.noting.messages == Messages::Flowing;
        let may_write = self.server.stage.runs_requests() && !self.server.db.is_disk_full;
        (is_due && may_write).then(|| self.noting.last_message_at + QUIET_AFTER)
    }

    /// Whether anything was published that no sealed batch accounts for.
    pub(super) fn has_unnoted_messages(&self) -> bool {
        self.server.has_published || self.noting.messages != Messages::Absent
    }

    /// Asks the next executor to wait for the subscribers, to which this one sends nothing more.
    pub(super) fn hand_subscribers_over(&mut self, now: Duration) {
        self.note_messages(now);

        let subscribers = self.server.clients.connected().filter(|(id, _)| self.server.channels.is_subscriber(*id));
        self.noting.awaited_subscribers = subscribers.filter(|(id, _)| self.outlives_epoch(*id)).count() as u64;

        if self.noting.awaited_subscribers > 0 {
            self.noting.messages = Messages::Ended;
            self.server.db.draft.promise_note();
        }
    }

    /// The note of the open batch, all of whose replies are held.
    pub(super) fn take_note(&mut self) -> Note {
        let messages = self.noting.messages;
        if messages == Messages::Ended {
            self.noting.messages = Messages::Absent;
        }

        let is_handing_over = matches!(self.server.stage, Stage::Paused | Stage::Draining);
        if !is_handing_over {
            self.noting.awaited_subscribers = 0;
        }

        Note { messages, awaited_subscribers: self.noting.awaited_subscribers, records: self.take_records() }
    }

    /// Records each step that has written, and the steps before it that are still held. Those could not run again.
    fn take_records(&mut self) -> BTreeMap<u64, Vec<u8>> {
        let writes = &mut self.noting.writes;
        writes.sort_unstable();

        let mut records = BTreeMap::new();
        for (id, parcel) in self.held.parcels_mut() {
            let Some(step) = parcel.step.as_ref().filter(|step| !step.is_recorded) else { continue };
            let next_write = writes.get(writes.partition_point(|write| *write < (*id, step.checkpoint.step)));

            if next_write.is_some_and(|(writer, _)| writer == id)
                && let Some((gateway, record)) = parcel.record()
            {
                record.append_to(records.entry(gateway).or_default());
            }
        }

        writes.clear();
        records
    }
}
