//! How [sessions](crate::sessions) come and go. One is resumed only if its client can see nothing that one Redis could not show it.

use std::collections::BTreeMap;
use std::time::Duration;

use redis_state::Progress;

use super::Executor;
use super::discovery::SWITCH_CHANNEL;
use super::holding::Batch;
use crate::clients::{Client, Close, Dispatch, Incoming};
use crate::closures::Reason;
use crate::environment::{ClientId, Peer};
use crate::server::{Profile, Stage};
use crate::sessions::{Edit, Farewell, History, Notice, Point, Saved, SessionId, SessionTrail, Ticket};

#[derive(Debug, Default)]
pub(super) struct Resuming {
    pub(super) is_enabled: bool,
    /// See [`Executor::settled`].
    settled: Progress,
    patience: Duration,
    /// The gateway whose sessions end with this epoch.
    pub(super) leaving_gateway: Option<u64>,
    histories: BTreeMap<u64, History>,
    /// For connections that have no client here.
    pub(super) farewells: Vec<Dispatch>,
}

/// Where a session stands, with the steps that it has not got.
#[derive(Default)]
struct Replay {
    saved: Saved,
    profile: Option<Profile>,
    replies: Vec<u8>,
    edits: Vec<Edit>,
    closes: bool,
    may_have_published: bool,
}

impl Executor {
    pub(super) fn enable_sessions(&mut self, patience: Duration) {
        self.resuming.patience = patience;
        self.resuming.is_enabled = true;
        self.note_settled();

        let draft = &mut self.server.db.draft;
        if !self.is_read_only {
            draft.leave_notes();
        }

        let missing = draft.notes().awaited_subscribers(draft.sealed().epoch);
        if missing > 0 {
            self.server.stage = Stage::Gathering { missing, until: self.server.clock.monotonic() + patience / 2 };
        }
    }

    /// The dispatches so far have all that the batches up to this one have done for any session, or say that they are incomplete.
    /// `None` if sessions cannot move.
    #[must_use]
    pub fn settled(&self) -> Option<Progress> {
        self.resuming.is_enabled.then_some(self.resuming.settled)
    }

    /// Call it only when all that is released has been dispatched.
    pub(super) fn note_settled(&mut self) {
        self.resuming.settled = self.committed();
    }

    /// An executor that only reads cannot note its messages in the log, so it vouches for nothing.
    pub(super) fn committed(&self) -> Progress {
        if self.is_read_only {
            return Progress::default();
        }
        Progress { epoch: self.server.db.draft.sealed().epoch, parts: self.batches.reached().part }
    }

    // --- coming --------------------------------------------------------------------------------------------------

    pub(super) fn handle_attached(&mut self, id: ClientId, peer: Peer, ticket: &Ticket) {
        if self.server.stage.has_ended() || !self.admit_generation(ticket) {
            return self.send_farewell(id, true);
        }

        let mut client = self.new_client(id, peer);
        let is_new = ticket.saved.step == 0 && ticket.doubt.is_none();
        if is_new {
            client.trail = Some(SessionTrail { id: ticket.id, may_change_profile: true, ..SessionTrail::default() });
            return self.server.clients.insert(id, client);
        }

        match self.replay(ticket) {
            Ok(replay) => self.resume(id, client, ticket, replay),
            Err(reason) => {
                self.server.clients.insert(id, client);
                self.server.disconnect(id, Close::AfterWriting, reason);
            }
        }
        if let Stage::Gathering { missing, .. } = &mut self.server.stage {
            *missing = missing.saturating_sub((!ticket.saved.subscriptions.is_empty()).into());
        }
    }

    /// A link that its gateway has given up may still bring input. So the next one ends its clients, and completes their records.
    fn admit_generation(&mut self, &Ticket { id: SessionId { gateway, .. }, generation, .. }: &Ticket) -> bool {
        if let Some(history) = self.resuming.histories.get(&gateway) {
            if generation <= history.generation {
                return generation == history.generation;
            }

            let is_former = |id: &ClientId| self.session_of(*id).is_some_and(|session| session.gateway == gateway);
            for former in Vec::from_iter(self.server.clients.all.keys().copied().filter(is_former)) {
                self.handle_lost(former);
                self.send_farewell(former, false);
            }
            self.hold(Batch::Seal);
        }

        let history = History::of(self.server.db.draft.notes(), gateway, generation);
        self.resuming.histories.insert(gateway, history);
        true
    }

    fn replay(&self, ticket: &Ticket) -> Result<Replay, Reason> {
        let history = self.resuming.histories.get(&ticket.id.gateway).ok_or(Reason::UNKNOWN_OUTCOME)?;
        let may_have_published = history.may_have_published(ticket);
        let mut replay = Replay { saved: ticket.saved.clone(), may_have_published, ..Replay::default() };

        let is_watching = Profile::of(&ticket.saved)?.is_some_and(|profile| profile.is_watching());
        let doubt = if is_watching { Some(ticket.heard) } else { ticket.doubt };

        for record in history.missing_steps(ticket, doubt)? {
            replay.replies.extend_from_slice(record.replies);
            replay.edits.extend_from_slice(&record.checkpoint.edits);
            replay.closes |= record.closes;
            replay.saved.advance(record.checkpoint.into_owned());
        }

        let subscriptions = &replay.saved.subscriptions;
        let may_have_missed = !subscriptions.is_empty() && !self.is_quiet_since(ticket.heard);
        // Only a sentinel publishes there. On another port, the end of the connection makes the client ask for the leader.
        let awaits_switch = subscriptions.iter().any(|(_, name)| name == SWITCH_CHANNEL);
        if may_have_missed || awaits_switch {
            return Err(Reason::INTERRUPTED_SUBSCRIBER);
        }
        replay.profile = Profile::of(&replay.saved)?;
        Ok(replay)
    }

    fn is_quiet_since(&self, heard: Point) -> bool {
        let quiet_since = self.server.db.draft.notes().quiet_since().filter(|_| !self.has_unnoted_messages());
        quiet_since.is_some_and(|since| Point::from(since) <= heard)
    }

    fn resume(&mut self, id: ClientId, mut client: Client, ticket: &Ticket, replay: Replay) {
        let Replay { saved, profile, replies, edits, closes, may_have_published } = replay;
        client.incoming = Incoming::resumed(ticket.saved.needed_from, saved.needed_from);
        client.has_new_usage = true;
        // It may have written here before its link broke.
        let db = &self.server.db;
        client.written_part = db.draft.sealed().parts + u64::from(db.draft.open_bytes() > 0);
        client.trail = Some(SessionTrail {
            id: ticket.id,
            last_step: ticket.saved.step,
            replayed_steps: saved.step - ticket.saved.step,
            answered_bytes: saved.answered_bytes,
            edits,
            profile: saved.profile.clone(),
            may_change_profile: true,
            blocked: saved.blocked.clone(),
            doubted_bytes: if may_have_published { ticket.received_bytes } else { 0 },
            ..SessionTrail::default()
        });

        let server = &mut self.server;
        server.restore(id, client, profile, &saved, &replies);
        server.clients.parcel(id).wants_report = server.receipts.adopt(ticket.id, id, replies.len() as u64);
        if closes {
            server.close(id);
        }
    }

    // --- going ---------------------------------------------------------------------------------------------------

    pub(super) fn handle_lost(&mut self, id: ClientId) {
        if let Some(session) = self.session_of(id).filter(|_| !self.server.stage.has_ended()) {
            // Its last step needs its client, and must say that nobody watches its keys any more.
            self.server.watches.abandon(id);
            self.hold(Batch::KeepOpen);
            self.server.receipts.orphan(id, session, self.server.clock.monotonic());
        }
        self.remove_client(id);
    }

    pub(super) fn outlives_epoch(&self, id: ClientId) -> bool {
        let stays = |session: SessionId| Some(session.gateway) != self.resuming.leaving_gateway;
        self.resuming.is_enabled && self.session_of(id).is_some_and(stays) && !self.server.leaving.contains(&id)
    }

    fn session_of(&self, id: ClientId) -> Option<SessionId> {
        Some(self.server.clients.all.get(&id)?.trail.as_ref()?.id)
    }

    fn send_farewell(&mut self, id: ClientId, is_clean: bool) {
        let farewell = Farewell { settled: self.resuming.settled.into(), is_clean };
        self.resuming.farewells.push(Dispatch::of_notice(id, Notice::Farewell(farewell)));
    }

    /// When the next jobs are pushed back, because the session that has popped them has not come back.
    #[must_use]
    pub fn orphans_due_at(&self) -> Option<Duration> {
        Some(self.server.receipts.first_loss()? + self.resuming.patience)
    }

    pub(super) fn return_orphans(&mut self, now: Duration) {
        if self.orphans_due_at().is_some_and(|due| now >= due) {
            let lost_by = now - self.resuming.patience;
            let server = &mut self.server;
            server.begin_own_work();
            server.receipts.return_orphans(&mut server.db, lost_by);
            server.spread_effects();
        }
    }
}
