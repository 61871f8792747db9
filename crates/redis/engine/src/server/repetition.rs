//! What a request needs so that it means the same if the next executor runs it, or the rest of its pipeline.

use std::time::Duration;

use bytes::Bytes;

use super::Server;
use crate::clients::count_receivers;
use crate::db::{CommandMark, Wait};
use crate::dependency::Dependency;
use crate::sessions::{Blocked, Edit};

/// A connection with more scripts makes a new one for each call, and would turn all its reads into writes.
const MAX_STORED_SCRIPTS: u8 = 100;

impl Server {
    /// Saves in the session that the request blocks. Returns what is left of its timeout, since it may have blocked before.
    pub(crate) fn save_wait(&mut self, wait: &Wait) -> Option<Duration> {
        let now = self.now;
        let Some(trail) = &mut self.client().trail else { return wait.timeout };
        if let Some(blocked) = &trail.blocked {
            let left = Duration::from_millis(blocked.deadline_ms?).saturating_sub(now);
            return wait.timeout.min(Some(left));
        }

        let blocked = Box::new(Blocked {
            start_bytes: trail.answered_bytes,
            deadline_ms: wait.timeout.map(|timeout| (now + timeout).as_millis() as u64),
            request: wait.request.as_ref().map(|words| words.iter().map(|word| Bytes::copy_from_slice(word)).collect()),
        });
        trail.blocked = Some(blocked.clone());
        trail.edits.push(Edit::Blocked(blocked));

        let dependency = if wait.request.is_some() { self.activity.running.dependency } else { Dependency::Connection };
        self.clients.require_step(self.sender, dependency);
        wait.timeout
    }

    /// Whether a subscriber might get a message twice. A request that changes no data has left no record of an earlier run.
    pub(super) fn may_repeat_message(&mut self, mark: CommandMark) -> bool {
        if self.db.has_changed_since(mark) || !self.db.has_published_since(mark) {
            return false;
        }

        let client = self.client();
        let is_in_doubt = client.trail.as_ref().is_some_and(|trail| client.incoming.request_end <= trail.doubted_bytes);
        let has_receivers = |(is_shard, channel)| count_receivers(&self.messages(is_shard, channel, &Bytes::new())) > 0;
        is_in_doubt && self.db.channels_since(mark).any(has_receivers)
    }

    /// Stores the new scripts of the request. Libraries send a script once on each connection, and then only its digest.
    pub(crate) fn store_new_scripts(&mut self) {
        while let Some(digest) = self.sources.take_new() {
            let may_store = !self.is_full();
            let trail = self.clients.all.get_mut(&self.sender).and_then(|client| client.trail.as_mut());
            let Some(trail) = trail.filter(|trail| may_store && trail.stored_scripts < MAX_STORED_SCRIPTS) else {
                continue;
            };

            if self.sources.store_for_a_while(&mut self.db, digest) {
                trail.stored_scripts += 1;
                self.db.last_writes.note_write_of_all_keys(self.db.open_part());
                self.clients.hold_for_everything(self.sender);
            }
        }
    }
}
