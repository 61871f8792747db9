//! The way of an entry: it is decoded, checked for a repeat, checked against its sender's rights, executed, and its reply kept.

use std::num::NonZeroU64;

use bytes::Bytes;

use super::KvStore;
use crate::execute::{self, Begun, Task};
use crate::model::{Change, Identity, PasswordHash, Refusal, Revision, Right, SWEPT_KEYS_PER_COMMAND, Stamp, Write};
use crate::plain::{self, Command, Effect, Outcome};
use crate::protocol::{AnyEnvelope, AnyWrite, LogEntry, Reply, SessionHeader, only_key};
use crate::session::{Sender, SessionCheck};

/// A change of users or roles copies all of them. That takes about as long as visiting so many keys.
const AUTH_CHANGE_KEYS: usize = 1_000;

/// An entry that needs further slices.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Unfinished {
    task: Task,
    recipient: Recipient,
}

/// Who gets the reply to an entry.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Recipient {
    Leader,
    Client {
        /// The session that keeps the reply, unless the write may run again.
        session: Option<SessionHeader>,
        /// The write, if it is a command: its reply has that command's form.
        command: Option<Command>,
    },
}

/// How far an entry has come.
enum Step {
    Done(Reply),
    Unfinished(Box<Unfinished>),
}

impl KvStore {
    /// Applies the entry at log index `index`, or returns its reply again if it was applied before.
    ///
    /// # Errors
    /// A [`Refusal`], the same on every replica. Those caused by the command itself (a wrong type, a key too large)
    /// are kept and returned to a retry like any other reply. Those decided before the command was looked at
    /// (expired, answered, late, overloaded, unreadable, denied) are not.
    ///
    /// # Panics
    /// If `index` does not increase. It may skip: the protocol has entries of its own.
    pub fn apply(&mut self, index: u64, stamp: Stamp, envelope: &Bytes) -> Result<Outcome, Refusal> {
        self.apply_with_results(index, stamp, envelope).outcome
    }

    /// The same, with the results if the entry is an operation.
    ///
    /// # Panics
    /// As [`Self::apply`].
    pub fn apply_with_results(&mut self, index: u64, stamp: Stamp, envelope: &Bytes) -> Reply {
        loop {
            if let Some(reply) = self.apply_slice(index, stamp, envelope, usize::MAX) {
                return reply;
            }
        }
    }

    /// Applies a slice of an entry, in which it touches about so many `keys`. Returns `None` if the entry is not finished: call it
    /// again for the same one. In between, reads and watches see the revision before it.
    ///
    /// The result is the same however the entry is sliced.
    ///
    /// # Panics
    /// As [`Self::apply`], and if another entry is not finished.
    pub fn apply_slice(&mut self, index: u64, stamp: Stamp, envelope: &Bytes, keys: usize) -> Option<Reply> {
        self.store.begin_slice(keys);
        let (before, step) = match self.unfinished.take() {
            Some((before, unfinished)) => {
                assert_eq!(index, self.applied_index, "an entry is applied before the last one is finished");
                (before, self.advance(unfinished.task, unfinished.recipient))
            }
            None => (self.store.revision(), self.begin_entry(index, stamp, envelope)),
        };

        self.end_slice(before, step)
    }

    /// Applies a write as the next entry. Without a session, nothing is taken for a retry, and no reply is kept.
    pub(crate) fn apply_without_session(&mut self, write: Write) -> Reply {
        self.applied_index += 1;
        self.store.begin_slice(usize::MAX);

        let before = self.store.revision();
        let step = self.execute(None, AnyWrite::Model(write));
        let finish = |machine: &mut Self| machine.apply_with_results(machine.applied_index, Stamp(0), &Bytes::new());
        self.end_slice(before, step).unwrap_or_else(|| finish(self))
    }

    /// Lets cluster time pass without an entry.
    pub(crate) fn advance_time(&mut self, now: Stamp) {
        self.latest_stamp = self.latest_stamp.max(now);
    }

    /// Returns the reply if the entry is finished. The store had the revision `before` when it began.
    #[inline(always)]
    fn end_slice(&mut self, before: Revision, step: Step) -> Option<Reply> {
        self.store.sweep(SWEPT_KEYS_PER_COMMAND + self.store.touched_keys());

        match step {
            Step::Done(reply) => {
                if self.store.revision() > before {
                    let oldest = (!execute::old_levels::apply_at(self.feature_level)).then(|| self.store.oldest());
                    self.timeline.note(self.latest_stamp, self.store.revision(), oldest);
                }
                Some(reply)
            }
            Step::Unfinished(unfinished) => {
                self.unfinished = Some((before, unfinished));
                None
            }
        }
    }

    /// Notes an entry that another part of the state machine applies, so that a backup states how far the whole machine is.
    pub fn skip_entry(&mut self, index: u64) {
        self.applied_index = self.applied_index.max(index);
    }

    /// Whether an entry is begun and not finished ([`Self::apply_slice`]).
    pub const fn is_applying(&self) -> bool {
        self.unfinished.is_some()
    }

    /// Loads what some dozen next entries will change into the processor's caches, all at once. [`Self::apply`] would wait for
    /// the memory of one after the other. Changes nothing.
    pub fn prefetch<'a>(&self, entries: impl Iterator<Item = &'a Bytes>) {
        self.store.prefetch_keys(entries.filter_map(|entry| only_key(entry)));
    }

    /// How many keys the last [`Self::apply`] or slice has changed, visited, compacted or swept: its time grows with them.
    pub fn touched_keys(&self) -> usize {
        self.store.touched_keys()
    }

    /// About how many keys the command in `envelope` will visit ([`Self::touched_keys`]) in the present store. Takes a few
    /// microseconds at most.
    pub fn expected_keys(&self, envelope: &Bytes) -> usize {
        if only_key(envelope).is_some() {
            return 1;
        }

        match LogEntry::decode(envelope) {
            Ok(LogEntry::Write { envelope, .. }) => match envelope.write {
                AnyWrite::Model(write) => write.expected_keys(&self.store),
                AnyWrite::Plain(command) => command.expected_keys(&self.store),
            },
            Ok(LogEntry::ChangeUsers { .. } | LogEntry::InitialRoot { .. }) => AUTH_CHANGE_KEYS,
            Ok(LogEntry::Maintenance(_) | LogEntry::Roster(_)) | Err(_) => 1,
        }
    }

    fn begin_entry(&mut self, index: u64, stamp: Stamp, envelope: &Bytes) -> Step {
        assert!(index > self.applied_index, "entry {index} is applied after entry {}", self.applied_index);
        self.applied_index = index;
        // Stamps never decrease. Should a leader ever violate this, all replicas continue with the higher one.
        self.latest_stamp = self.latest_stamp.max(stamp);
        self.sessions.expire(self.latest_stamp);
        self.apply_entry(envelope).unwrap_or_else(|refusal| Step::Done(Err(refusal).into()))
    }

    /// `Err` is a refusal of this attempt, which is not kept.
    fn apply_entry(&mut self, bytes: &Bytes) -> Result<Step, Refusal> {
        let entry = match LogEntry::decode(bytes) {
            Ok(entry) if entry.level() <= self.feature_level => entry,
            Ok(_) | Err(_) => return Err(Refusal::Unreadable),
        };

        Ok(Step::Done(match entry {
            LogEntry::Write { sender, envelope } => {
                return self.apply_write(sender.unwrap_or(Identity::ANONYMOUS), envelope);
            }
            LogEntry::ChangeUsers { sender, session, change } => self.apply_change(sender, &session, &change)?,
            LogEntry::InitialRoot { .. } if self.auth.was_enabled() => Reply::done(self.revision()),
            LogEntry::InitialRoot { hash, .. } => self.change_users(Change::Enable { password: Some(hash) }),
            LogEntry::Roster(change) => {
                self.store.roster_mut().change(*change);
                Reply::done(self.revision())
            }
            LogEntry::Maintenance(command) => {
                match execute::maintain(&mut self.store, &command, self.latest_stamp, self.feature_level) {
                    Some(task) => return Ok(self.advance(task, Recipient::Leader)),
                    None => Reply::done(self.revision()),
                }
            }
        }))
    }

    /// Rights are checked after deduplication: the retry of an applied write gets its reply, whatever was revoked since.
    /// A denial is about one attempt, and is not kept.
    fn apply_write(&mut self, identity: Identity, envelope: AnyEnvelope) -> Result<Step, Refusal> {
        let AnyEnvelope { session, principal: _, write } = envelope;
        if let SessionCheck::Repeated(kept) = self.admit(identity, &session, write.returns_keys())? {
            return Ok(Step::Done(kept));
        }
        self.auth.check_write(identity, &write, self.store.leases()).map_err(Refusal::Denied)?;
        Ok(self.execute(write.is_remembered().then_some(session), write))
    }

    fn execute(&mut self, session: Option<SessionHeader>, write: AnyWrite) -> Step {
        let (store, now, level) = (&mut self.store, self.latest_stamp, self.feature_level);
        let done = match write {
            AnyWrite::Model(write) => match execute::write(store, write, now, level) {
                Ok(Begun::Task(task)) => return self.advance(task, Recipient::Client { session, command: None }),
                Ok(Begun::Done(written)) => Ok(Effect::of(written, None)),
                Err(refusal) => Err(refusal),
            },
            AnyWrite::Plain(command) => match plain::dispatch(store, &command, now, level) {
                Ok(Begun::Task(task)) => {
                    return self.advance(task, Recipient::Client { session, command: Some(command) });
                }
                Ok(Begun::Done(effect)) => Ok((effect, Bytes::new())),
                Err(refusal) => Err(refusal),
            },
        };

        self.reply(session.as_ref(), done)
    }

    /// Does a slice of a task.
    fn advance(&mut self, task: Task, recipient: Recipient) -> Step {
        let written = match task.advance(&mut self.store, self.latest_stamp) {
            Ok(Begun::Task(task)) => return Step::Unfinished(Box::new(Unfinished { task, recipient })),
            Ok(Begun::Done(written)) => Ok(written),
            Err(refusal) => Err(refusal),
        };

        match recipient {
            Recipient::Leader => Step::Done(Reply::done(self.revision())),
            Recipient::Client { session, command } => {
                self.reply(session.as_ref(), written.map(|written| Effect::of(written, command.as_ref())))
            }
        }
    }

    /// Makes the reply to a write, and keeps it for a retry.
    fn reply(&mut self, session: Option<&SessionHeader>, done: Result<(Effect, Bytes), Refusal>) -> Step {
        if matches!(done, Err(Refusal::NoSpace { .. })) {
            self.store.note_full();
        }

        let reply = Reply::of(done, self.store.revision());
        if let Some(session) = session {
            self.sessions.keep(session, &reply);
        }

        Step::Done(reply)
    }

    fn apply_change(
        &mut self,
        identity: Identity,
        session: &SessionHeader,
        change: &Change<PasswordHash>,
    ) -> Result<Reply, Refusal> {
        if let SessionCheck::Repeated(kept) = self.admit(identity, session, false)? {
            return Ok(kept);
        }

        self.auth.check(identity, Right::to_change(change)).map_err(Refusal::Denied)?;

        let reply = self.change_users(change.clone());
        self.sessions.keep(session, &reply);
        Ok(reply)
    }

    fn change_users(&mut self, change: Change<PasswordHash>) -> Reply {
        self.store.charge(AUTH_CHANGE_KEYS);
        match self.auth.change(change) {
            Ok(()) => Reply::done(self.revision()),
            Err(error) => Err(Refusal::AuthChange(error)).into(),
        }
    }

    fn admit(
        &mut self,
        identity: Identity,
        session: &SessionHeader,
        returns_keys: bool,
    ) -> Result<SessionCheck, Refusal> {
        self.sessions.admit(session, self.sender(identity), self.latest_stamp, returns_keys)
    }

    fn sender(&self, identity: Identity) -> Sender {
        if !self.auth.is_enabled() {
            return Sender::Anybody;
        }
        NonZeroU64::new(identity.user).map_or(Sender::Anonymous, Sender::User)
    }
}
