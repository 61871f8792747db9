//! The state machine: it applies the entries of the log and returns replies.

mod details;

use std::num::NonZeroU64;

use bytes::Bytes;

use crate::auth::{AUTH_LEVEL, Auth, Right};
use crate::compaction::{self, Timeline};
use crate::execute::expected::{AUTH_CHANGE_KEYS, expected_keys};
use crate::execute::{self, execute, execute_for_cluster};
use crate::model::{
    Change, ClusterCommand, Identity, LeaseId, LeaseInfo, Limits, MAX_KEYS_LOOKED_AT, MAX_KEYS_PER_COMMAND,
    NEW_HISTORY_DISTANCE, PasswordHash, Policy, Read, Refusal, Revision, SWEPT_KEYS_PER_COMMAND, Stamp, StateHash,
    Write,
};
use crate::ops::OPS_LEVEL;
use crate::protocol::{Action, Attributed, Entry, Envelope, OpEnvelope, Reply, SessionHeader, only_key};
use crate::session::{Admission, Sender, Sessions};
use crate::store::{Event, Lease, Store};
use crate::v1::{Answer, Effect, Found, Item, Outcome, Query, RevisionError};

/// The highest [feature level](crate#feature-levels) that this crate knows.
pub const FEATURE_LEVEL: u32 = 3;

/// The replicated key-value store. Its state is a function of its [`Limits`] and the entries applied, in order, each at its
/// feature level; two stores that applied the same are equal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KvStore {
    store: Store,
    sessions: Sessions,
    auth: Auth,
    timeline: Timeline,
    applied_index: u64,
    latest_stamp: Stamp,
    /// That of the next entry.
    feature_level: u32,
}

/// The parts of a machine that a snapshot holds.
pub(crate) struct Restored {
    pub(crate) store: Store,
    pub(crate) sessions: Sessions,
    pub(crate) auth: Auth,
    pub(crate) timeline: Timeline,
    pub(crate) applied_index: u64,
    pub(crate) latest_stamp: Stamp,
}

impl Default for KvStore {
    fn default() -> Self {
        Self::new(Limits::default())
    }
}

impl KvStore {
    /// An empty store. All nodes of a cluster must give the same limits.
    pub fn new(limits: Limits) -> Self {
        Self {
            store: Store::default(),
            sessions: Sessions::new(limits),
            auth: Auth::default(),
            timeline: Timeline::default(),
            applied_index: 0,
            latest_stamp: Stamp::default(),
            feature_level: 0,
        }
    }

    /// The machine a snapshot holds.
    pub(crate) fn restored(restored: Restored) -> Self {
        let Restored { store, sessions, auth, timeline, applied_index, latest_stamp } = restored;
        Self { store, sessions, auth, timeline, applied_index, latest_stamp, feature_level: 0 }
    }

    /// From the next entry on this feature level holds (rule 14, [the levels](crate#feature-levels)). It never falls. Snapshots do
    /// not contain it: set it again after restoring one.
    pub fn raise_feature_level(&mut self, level: u32) {
        self.feature_level = self.feature_level.max(level);
        if self.feature_level > 0 {
            self.sessions.begin_short_windows();
        }
    }

    /// The feature level of the next entry.
    pub const fn feature_level(&self) -> u32 {
        self.feature_level
    }

    /// Makes the state the beginning of another cluster, whose members are all of feature level 1 or higher. It misses the later changes of
    /// the old cluster, and clients must not mistake new changes for those: revisions and leases continue
    /// [`NEW_HISTORY_DISTANCE`] higher, and everything before is compacted. Keys keep their own revisions.
    ///
    /// # Panics
    /// If a snapshot is in progress.
    pub fn begin_new_history(&mut self) {
        self.store.begin_history(Revision(self.revision().0 + NEW_HISTORY_DISTANCE));
        self.store.leases_mut().skip(NEW_HISTORY_DISTANCE);
    }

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

    /// `Err` is a refusal of this attempt, which is not kept.
    fn apply_entry(&mut self, entry: &Bytes) -> Result<Reply, Refusal> {
        if self.feature_level >= AUTH_LEVEL
            && let Some(attributed) = Attributed::decode(entry)
        {
            let Attributed { identity, action } = attributed.map_err(|_| Refusal::Unreadable)?;
            return match action {
                Action::Write(envelope) => self.apply_of_client(identity, envelope),
                Action::Op(envelope) => self.apply_op(identity, envelope),
                Action::Change(session, change) => self.apply_change(identity, &session, *change),
                Action::Initialize(_) if self.auth.was_enabled() => Ok(Ok(self.unchanged()).into()),
                Action::Initialize(hash) => Ok(self.change_auth(Change::Enable { password: Some(hash) }).into()),
            };
        }
        if let Some(envelope) = OpEnvelope::decode(entry) {
            return self.apply_op(Identity::ANONYMOUS, envelope.map_err(|_| Refusal::Unreadable)?);
        }
        match Entry::decode(entry).map_err(|_| Refusal::Unreadable)? {
            Entry::Client(envelope) => self.apply_of_client(Identity::ANONYMOUS, envelope),
            Entry::Cluster(command) => Ok(Ok(execute_for_cluster(&mut self.store, &command, self.latest_stamp)).into()),
        }
    }

    /// Rights are checked after deduplication: the retry of an applied write gets its reply, whatever was revoked since.
    /// A denial is about one attempt, and is not kept.
    fn apply_of_client(&mut self, identity: Identity, envelope: Envelope) -> Result<Reply, Refusal> {
        let Envelope { session, principal: _, command } = envelope;
        if let Admission::Repeated(kept) = self.admit(identity, &session, command.reads())? {
            return Ok(kept);
        }
        self.auth.check_command(identity, &command, self.store.leases()).map_err(Refusal::Denied)?;
        let reply = execute(&mut self.store, &command, self.latest_stamp).into();
        // A command that only reads may run again, and its reply may be large.
        if !command.only_reads() {
            self.sessions.keep(&session, &reply);
        }
        Ok(reply)
    }

    fn apply_op(&mut self, identity: Identity, envelope: OpEnvelope) -> Result<Reply, Refusal> {
        if self.feature_level < OPS_LEVEL {
            return Err(Refusal::Unreadable);
        }
        let OpEnvelope { session, principal: _, write } = envelope;
        let reads = matches!(&write, Write::Op(op) if op.reads());
        if let Admission::Repeated(kept) = self.admit(identity, &session, reads)? {
            return Ok(kept);
        }
        self.auth.check_write(identity, &write, self.store.leases()).map_err(Refusal::Denied)?;
        let reply = match execute::ops::write(&mut self.store, &write, self.latest_stamp) {
            Ok((outcome, results)) => Reply { outcome: Ok(outcome), results },
            Err(refusal) => Err(refusal).into(),
        };
        self.sessions.keep(&session, &reply);
        Ok(reply)
    }

    fn apply_change(
        &mut self,
        identity: Identity,
        session: &SessionHeader,
        change: Change<PasswordHash>,
    ) -> Result<Reply, Refusal> {
        if change == Change::EnableExisting && self.feature_level < OPS_LEVEL {
            return Err(Refusal::Unreadable);
        }
        if let Admission::Repeated(kept) = self.admit(identity, session, false)? {
            return Ok(kept);
        }
        self.auth.check(identity, Right::to_change(&change)).map_err(Refusal::Denied)?;
        let reply = self.change_auth(change).into();
        self.sessions.keep(session, &reply);
        Ok(reply)
    }

    fn admit(&mut self, identity: Identity, session: &SessionHeader, reads: bool) -> Result<Admission, Refusal> {
        self.sessions.admit(session, self.sender(identity), self.latest_stamp, reads)
    }

    fn change_auth(&mut self, change: Change<PasswordHash>) -> Result<Outcome, Refusal> {
        self.store.charge(AUTH_CHANGE_KEYS);
        self.auth.change(change).map_err(Refusal::AuthChange)?;
        Ok(self.unchanged())
    }

    /// The outcome of an entry that changes no key.
    fn unchanged(&self) -> Outcome {
        Outcome { revision: self.revision(), effect: Effect::Kept }
    }

    fn sender(&self, identity: Identity) -> Sender {
        if !self.auth.is_enabled() {
            return Sender::Anybody;
        }
        NonZeroU64::new(identity.user).map_or(Sender::Anonymous, Sender::User)
    }

    /// How many keys the last [`Self::apply`] has changed, visited, compacted or swept: its time grows with them.
    pub fn touched_keys(&self) -> usize {
        self.store.touched_keys()
    }

    /// About how many keys the command in `envelope` will visit ([`Self::touched_keys`]) in the present store. Takes a few
    /// microseconds at most.
    pub fn expected_keys(&self, envelope: &Bytes) -> usize {
        expected_keys(&self.store, envelope)
    }

    /// The maintenance command that the leader must propose at `now` ([`ClusterCommand::encode`]); mostly none.
    /// Call it again once the command was applied, and from time to time.
    pub fn due_maintenance(&self, now: Stamp, policy: &Policy) -> Option<ClusterCommand> {
        if self.store.quota_bytes() != policy.quota_bytes {
            return Some(ClusterCommand::SetQuota { quota_bytes: policy.quota_bytes });
        }
        if self.store.leases().first_end().is_some_and(|(ends, _)| ends <= now) {
            return Some(ClusterCommand::Expire);
        }
        self.compaction(now, policy)
    }

    /// The compaction that is due, even if [`Self::due_maintenance`] returns another command first: the history grows meanwhile.
    pub fn compaction(&self, now: Stamp, policy: &Policy) -> Option<ClusterCommand> {
        compaction::due(&self.store, &self.timeline, now, policy.history_bytes)
    }

    /// Serves a read of [`crate::ops`] at cluster time `now`. Returns its results
    /// ([`OpResult::from_payload`](crate::ops::OpResult::from_payload)), and how many keys it visited.
    pub fn read(&self, read: &Read, now: Stamp) -> (Result<Bytes, Refusal>, usize) {
        execute::ops::read(&self.store, read, now.max(self.latest_stamp))
    }

    /// Reads the present state.
    pub fn query(&self, query: &Query) -> Answer {
        self.query_counted(query).0
    }

    /// The same, and how many keys it visited: its time grows with them.
    pub fn query_counted(&self, query: &Query) -> (Answer, usize) {
        let (found, visited) = match query {
            Query::Get { key } => (Found::Value(self.store.item(key)), 1),
            Query::Scan { prefix, from, limit, keys_only } => {
                self.store.page(prefix, from.as_ref().unwrap_or(prefix), scan_limit(*limit), *keys_only)
            }
            Query::Leases { from } => self.leases(*from),
        };
        (Answer { revision: self.store.revision(), found }, visited)
    }

    /// Reads the state at `revision`. The result never changes: pages of one revision show one state.
    ///
    /// A page may have fewer keys than `limit`, even none, and still name the start of the next one
    /// ([`crate::MAX_KEYS_LOOKED_AT`]).
    ///
    /// # Errors
    /// For a future revision, and for a compacted one.
    pub fn query_at(&self, query: &Query, revision: Revision) -> Result<Answer, RevisionError> {
        self.query_at_counted(query, revision).map(|(answer, _)| answer)
    }

    /// The same, and how many versions of keys it visited: its time grows with them.
    ///
    /// # Errors
    /// As [`Self::query_at`].
    pub fn query_at_counted(&self, query: &Query, revision: Revision) -> Result<(Answer, usize), RevisionError> {
        let (oldest, current) = (self.store.oldest(), self.store.revision());
        if revision > current {
            return Err(RevisionError::NotReached { asked: revision, current });
        }
        if revision < oldest {
            return Err(RevisionError::Compacted { asked: revision, oldest });
        }
        let (found, visited) = match query {
            Query::Get { key } => {
                let (item, visited) = self.store.item_at(key, revision);
                (Found::Value(item), visited)
            }
            Query::Scan { prefix, from, limit, keys_only } => {
                let from = from.as_ref().unwrap_or(prefix);
                self.store.page_at(prefix, from, scan_limit(*limit), *keys_only, revision)
            }
            // Leases have no history.
            Query::Leases { from } => self.leases(*from),
        };
        Ok((Answer { revision, found }, visited))
    }

    /// A page of the granted leases with the time they have left. It visits no more than
    /// [`crate::MAX_KEYS_LOOKED_AT`].
    fn leases(&self, from: Option<LeaseId>) -> (Found, usize) {
        let mut leases = Vec::new();
        let mut visited = 0;
        for (id, lease) in self.store.leases().from(from.unwrap_or(LeaseId(NonZeroU64::MIN))) {
            if visited == MAX_KEYS_LOOKED_AT || leases.len() == MAX_KEYS_PER_COMMAND {
                return (Found::Leases { leases, next: Some(id) }, visited);
            }
            visited += 1;
            if !lease.is_of_key {
                let (ttl_ms, left_ms) = (lease.ttl_ns / 1_000_000, self.left_ms(lease));
                leases.push(LeaseInfo { id, ttl_ms, left_ms, keys: lease.keys.len() as u64 });
            }
        }
        (Found::Leases { leases, next: None }, visited)
    }

    /// How long a lease has left, in milliseconds of cluster time since the latest command.
    pub(crate) const fn left_ms(&self, lease: &Lease) -> u64 {
        lease.ends.0.saturating_sub(self.latest_stamp.0) / 1_000_000
    }

    pub(crate) const fn store(&self) -> &Store {
        &self.store
    }

    pub(crate) const fn sessions(&self) -> &Sessions {
        &self.sessions
    }

    pub(crate) const fn timeline(&self) -> &Timeline {
        &self.timeline
    }

    /// One key at `revision`, or now for a future revision. `None` also if the revision is compacted.
    pub fn get_at(&self, key: &[u8], revision: Revision) -> Option<Item> {
        (revision >= self.store.oldest()).then(|| self.store.item_at(key, revision).0)?
    }

    /// The events of `revision` in key order, the last one marked. None if it is compacted or not reached.
    pub fn events(&self, revision: Revision) -> impl ExactSizeIterator<Item = Event<'_>> {
        self.store.events(revision)
    }

    /// The oldest revision that can be read, or watched from.
    pub fn oldest_revision(&self) -> Revision {
        self.store.oldest()
    }

    /// The cost of the history since [`Self::oldest_revision`]: for each change of a key, the key, the value it replaced and
    /// [`crate::VERSION_OVERHEAD_BYTES`]. The same on every replica.
    pub fn history_bytes(&self) -> u64 {
        self.store.history_bytes()
    }

    /// The cost of the present keys: each one, its value, and [`crate::VERSION_OVERHEAD_BYTES`]. The same on every replica.
    pub fn live_bytes(&self) -> u64 {
        self.store.live_bytes()
    }

    /// The revision of the latest change.
    pub fn revision(&self) -> Revision {
        self.store.revision()
    }

    /// The hash of the present state (rule 10).
    pub fn state_hash(&self) -> StateHash {
        self.store.hash()
    }

    /// The hash of the state at `revision`: one of the latest [`crate::KEPT_HASHES`], else `None`.
    pub fn hash_at(&self, revision: Revision) -> Option<StateHash> {
        self.store.hash_at(revision)
    }

    /// The hash of the present state, computed from the keys: equal to [`Self::state_hash`], or memory or code is
    /// faulty. Takes time in proportion to the whole state.
    pub fn recompute_hash(&self) -> StateHash {
        self.store.recompute_hash()
    }

    /// The index of the latest entry applied; 0 before the first.
    pub fn applied_index(&self) -> u64 {
        self.applied_index
    }

    /// The highest stamp applied: the cluster time of this state.
    pub fn latest_stamp(&self) -> Stamp {
        self.latest_stamp
    }

    /// The users and roles.
    pub const fn auth(&self) -> &Auth {
        &self.auth
    }

    /// Whether requests need a user.
    pub const fn is_auth_enabled(&self) -> bool {
        self.auth.is_enabled()
    }

    /// How many sessions there are.
    pub fn session_count(&self) -> usize {
        self.sessions.len()
    }

    /// The size of the replies that all sessions keep, encoded.
    pub const fn kept_bytes(&self) -> usize {
        self.sessions.kept_bytes()
    }

    /// The limits of the sessions.
    pub fn limits(&self) -> &Limits {
        self.sessions.limits()
    }

    /// The quota in effect for [`Self::live_bytes`]; `None` if there is none.
    pub const fn quota_bytes(&self) -> Option<u64> {
        self.store.quota_bytes()
    }

    /// How many leases there are, those of single keys included.
    pub fn lease_count(&self) -> usize {
        self.store.leases().len()
    }

    /// How many keys there are.
    pub fn key_count(&self) -> usize {
        self.store.len()
    }
}

/// A limit that does not fit is above the one that holds in any case.
fn scan_limit(limit: u32) -> usize {
    usize::try_from(limit).unwrap_or(usize::MAX)
}
