//! The way of an entry: it is decoded, checked for a repeat, checked against its sender's rights, executed, and its reply kept.

use std::num::NonZeroU64;

use bytes::Bytes;

use super::KvStore;
use crate::model::{Change, Identity, PasswordHash, Refusal, Right, SWEPT_KEYS_PER_COMMAND, Stamp};
use crate::protocol::{AnyEnvelope, AnyWrite, LogEntry, Reply, SessionHeader, only_key};
use crate::session::{Admission, Sender};
use crate::v1::Outcome;
use crate::{execute, v1};

/// A change of users or roles copies all of them. That takes about as long as visiting so many keys.
const AUTH_CHANGE_KEYS: usize = 1_000;

impl KvStore {
    /// Applies the entry at log index `index`, or returns its reply again if it was applied before (rule 8).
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
        assert!(index > self.applied_index, "entry {index} is applied after entry {}", self.applied_index);
        self.applied_index = index;
        // Stamps never decrease (rule 6). Should a leader ever violate this, all replicas continue with the higher one.
        self.latest_stamp = self.latest_stamp.max(stamp);
        self.sessions.expire(self.latest_stamp);
        self.store.begin_command();

        let before = self.store.revision();
        let reply = self.apply_entry(envelope).unwrap_or_else(|refusal| Err(refusal).into());
        if self.store.revision() > before {
            self.timeline.note(self.latest_stamp, self.store.revision());
        }
        self.store.sweep(SWEPT_KEYS_PER_COMMAND);
        reply
    }

    /// Loads what some dozen next entries will change into the processor's caches, all at once. [`Self::apply`] would wait for
    /// the memory of one after the other. Changes nothing.
    pub fn prefetch<'a>(&self, entries: impl Iterator<Item = &'a Bytes>) {
        self.store.prefetch_keys(entries.filter_map(|entry| only_key(entry)));
    }

    /// How many keys the last [`Self::apply`] has changed, visited, compacted or swept: its time grows with them.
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
                AnyWrite::V1(command) => command.expected_keys(&self.store),
            },
            Ok(LogEntry::ChangeUsers { .. } | LogEntry::InitialRoot { .. }) => AUTH_CHANGE_KEYS,
            Ok(LogEntry::Maintenance(_)) | Err(_) => 1,
        }
    }

    /// `Err` is a refusal of this attempt, which is not kept.
    fn apply_entry(&mut self, bytes: &Bytes) -> Result<Reply, Refusal> {
        let entry = LogEntry::decode(bytes);
        match entry.as_ref().ok().filter(|entry| entry.level() <= self.feature_level).ok_or(Refusal::Unreadable)? {
            LogEntry::Write { sender, envelope } => self.apply_write(sender.unwrap_or(Identity::ANONYMOUS), envelope),
            LogEntry::ChangeUsers { sender, session, change } => self.apply_change(*sender, session, change),
            LogEntry::InitialRoot { .. } if self.auth.was_enabled() => Ok(Reply::done(self.revision())),
            LogEntry::InitialRoot { hash, .. } => {
                Ok(self.change_users(Change::Enable { password: Some(hash.clone()) }))
            }
            LogEntry::Maintenance(command) => {
                execute::maintain(&mut self.store, command, self.latest_stamp);
                Ok(Reply::done(self.revision()))
            }
        }
    }

    /// Rights are checked after deduplication: the retry of an applied write gets its reply, whatever was revoked since.
    /// A denial is about one attempt, and is not kept.
    fn apply_write(&mut self, identity: Identity, envelope: &AnyEnvelope) -> Result<Reply, Refusal> {
        let AnyEnvelope { session, principal: _, write } = envelope;
        if let Admission::Repeated(kept) = self.admit(identity, session, write.returns_keys())? {
            return Ok(kept);
        }
        self.auth.check_write(identity, write, self.store.leases()).map_err(Refusal::Denied)?;
        let reply = self.execute(write);
        if write.is_remembered() {
            self.sessions.keep(session, &reply);
        }
        Ok(reply)
    }

    fn execute(&mut self, write: &AnyWrite) -> Reply {
        let (store, now) = (&mut self.store, self.latest_stamp);
        match write {
            AnyWrite::Model(write) => Reply::of_model(execute::write(store, write, now), store.revision()),
            AnyWrite::V1(command) => v1::dispatch(store, command, now).into(),
        }
    }

    fn apply_change(
        &mut self,
        identity: Identity,
        session: &SessionHeader,
        change: &Change<PasswordHash>,
    ) -> Result<Reply, Refusal> {
        if let Admission::Repeated(kept) = self.admit(identity, session, false)? {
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

    fn admit(&mut self, identity: Identity, session: &SessionHeader, returns_keys: bool) -> Result<Admission, Refusal> {
        self.sessions.admit(session, self.sender(identity), self.latest_stamp, returns_keys)
    }

    fn sender(&self, identity: Identity) -> Sender {
        if !self.auth.is_enabled() {
            return Sender::Anybody;
        }
        NonZeroU64::new(identity.user).map_or(Sender::Anonymous, Sender::User)
    }
}
