//! Which memory is short, and which requests must wait for that. `memory` has the rules, and adds the sizes up.

use bytes::Bytes;

use super::{Command, Server, Stage};
use crate::activity::Running;
use crate::clients::{Client, Close, Obstacle};
use crate::closures::Reason;
use crate::command::{BLOCKING, SUBSCRIBER};
use crate::db::CommandMark;
use crate::environment::ClientId;
use crate::limits::{MAX_COPIED_BYTES, MAX_UNREAD_BYTES, REQUEST_ROOM_BYTES, SMALL_REPLY_BYTES};
use crate::reports::Auditing;
use crate::response::Response;

impl Server {
    /// The memory that a client holds beside its replies.
    pub(crate) fn request_bytes(&self, id: ClientId, client: &Client) -> usize {
        let listed_bytes = self.channels.size_bytes(id) + self.watches.size_bytes(id) + self.waiters.size_bytes(id);
        client.own_bytes() + client.request_bytes() + listed_bytes + self.caches.trackers.size_bytes(id)
    }

    pub(crate) const fn are_replies_short(&self) -> bool {
        self.clients.held_bytes() > self.settings.buffer_bytes / 2
    }

    /// With more than this unread, a client's next request waits.
    pub(crate) const fn max_unread_bytes(&self) -> usize {
        if self.are_replies_short() { SMALL_REPLY_BYTES } else { MAX_UNREAD_BYTES }
    }

    /// The old data that listings keep beyond their share. It counts against the quota, as buffers do in Redis.
    pub(crate) const fn excess_retained_bytes(&self) -> u64 {
        self.retained_bytes.saturating_sub(self.settings.buffer_bytes / 2) as u64
    }

    /// Only one request runs at a time, so it may use more than all connections may keep.
    pub(crate) fn room_bytes(&self) -> usize {
        self.settings.buffer_bytes.saturating_mul(2).clamp(*REQUEST_ROOM_BYTES.start(), *REQUEST_ROOM_BYTES.end())
    }

    /// Runs a whole request. If it cannot be answered now, it is undone and postponed, and there is no response.
    pub(crate) fn attempt(&mut self, command: &Command, request: &[Bytes]) -> Option<Response> {
        if self.must_wait_for_audit_log(command) {
            self.postpone(request, Obstacle::AuditLog);
            return None;
        }
        self.activity.running = Running::default();
        let copied_bytes = if self.are_replies_short() { 0 } else { self.settings.buffer_bytes / 256 };
        self.db.begin_request();
        self.db.room.restart(self.room_bytes(), copied_bytes.min(MAX_COPIED_BYTES));
        let mark = self.db.mark();
        let counts = [self.counters.commands, self.db.hits, self.db.misses];
        let response = self.call(command, request);

        let must_keep_job = self.leaves_receipt(command) && self.is_handing_over(self.sender);
        let obstacle = if must_keep_job { Some(Obstacle::Handover) } else { self.shortage_for(&response, mark) };
        let obstacle = obstacle.filter(|_| self.can_repeat(command));
        if !self.is_denied() && obstacle.is_none() && !self.may_repeat_message(mark) {
            if self.db.has_changed_since(mark) {
                let changed_bytes = self.db.changed_bytes_since(mark) + job_bytes(command, &response);
                self.clients.note_write(self.sender, changed_bytes);
                self.client().written_part = self.db.open_part();
            }
            self.activity.keep_trail();
            self.sign_large_deletion(command, mark);
            return Some(response);
        }

        self.db.roll_back(mark);
        [self.counters.commands, self.db.hits, self.db.misses] = counts;
        self.activity.running = Running::default();
        self.monitors.discard_lines();

        match obstacle {
            _ if self.is_denied() => self.wait_for_turn(request),
            Some(obstacle) => self.postpone(request, obstacle),
            None => self.disconnect(self.sender, Close::AfterWriting, Reason::UNKNOWN_OUTCOME),
        }
        None
    }

    fn postpone(&mut self, request: &[Bytes], obstacle: Obstacle) {
        self.client().postponed = Some(request.to_vec());
        self.turns.remove(self.sender);
        // One that is leaving repeats the request at another node.
        if !self.leaving.contains(&self.sender) {
            self.postponed.add(obstacle, self.sender);
        }
    }

    /// A rollback restores only the data. `EXEC` leaves its transaction in place if that can be repeated.
    fn can_repeat(&mut self, command: &Command) -> bool {
        if command.name == "exec" { self.client().transaction.is_some() } else { !command.is(SUBSCRIBER) }
    }

    /// Whether the command that has just run has taken something for which it needs a receipt.
    pub(crate) const fn leaves_receipt(&self, command: &Command) -> bool {
        self.db.popped.is_some() && command.is(BLOCKING) && self.settings.has_receipts
    }

    fn is_handing_over(&self, id: ClientId) -> bool {
        self.is_in_force(Obstacle::Handover) || self.leaving.contains(&id)
    }

    /// The memory that is lacking for what has run since `mark`.
    pub(crate) fn shortage_for(&self, response: &Response, mark: CommandMark) -> Option<Obstacle> {
        if self.is_in_force(Obstacle::Replies) && response.held_bytes() > SMALL_REPLY_BYTES {
            Some(Obstacle::Replies)
        } else if self.is_in_force(Obstacle::Messages) && self.db.has_published_since(mark) {
            Some(Obstacle::Messages)
        } else if self.is_in_force(Obstacle::Retained) && response.has_listing() {
            Some(Obstacle::Retained)
        } else {
            None
        }
    }

    fn is_in_force(&self, obstacle: Obstacle) -> bool {
        match obstacle {
            Obstacle::Replies => self.are_replies_short(),
            Obstacle::Messages => self.clients.message_bytes() > self.settings.buffer_bytes,
            Obstacle::Retained => self.is_too_much_retained,
            Obstacle::Handover => self.stage != Stage::Serving,
            Obstacle::AuditLog => self.activity.auditing == Auditing::Behind,
        }
    }

    /// An obstacle that is gone, and for which a client still waits.
    pub(crate) fn lifted_obstacle(&self) -> Option<Obstacle> {
        self.postponed.obstacles().find(|obstacle| !self.is_in_force(*obstacle))
    }
}

/// How much of a write's reply may be a job. To take one from a stream, or with a script, changes little, and its worker should outlast a
/// crash all the same.
fn job_bytes(command: &Command, response: &Response) -> usize {
    const MAX_OF_ANY_WRITE: usize = 4 << 10;

    let reply_bytes = response.held_bytes();
    let is_job = command.is(BLOCKING) || (reply_bytes <= MAX_OF_ANY_WRITE && command.name != "exec");
    if is_job { reply_bytes } else { 0 }
}
