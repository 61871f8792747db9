//! The state machine: its parts, and what can be seen of them. `apply` changes it, `read` serves reads, `readers` keeps the
//! past for those that take long, `memory` frees it, and `loading` fills a new one.

// Rustdoc lists methods in the order of their modules.
mod apply;
mod read;

mod details;
mod loading;
mod memory;
mod readers;

use self::apply::Unfinished;
use crate::auth::Auth;
use crate::compaction::{self, Timeline};
use crate::model::{
    ClusterCommand, HISTORY_KEPT_NS, Limits, NEW_HISTORY_DISTANCE, Policy, Revision, Roster, Stamp, StateHash,
};
use crate::session::Sessions;
use crate::store::{Event, Store};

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
    /// An entry that needs further slices, and the store's revision before it.
    unfinished: Option<(Revision, Box<Unfinished>)>,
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
    /// An empty store at [feature level](crate::replicated#feature-levels) 0. All nodes of a cluster must give the same limits.
    pub fn new(limits: Limits) -> Self {
        Self {
            store: Store::default(),
            sessions: Sessions::new(limits),
            auth: Auth::default(),
            timeline: Timeline::default(),
            applied_index: 0,
            latest_stamp: Stamp::default(),
            feature_level: 0,
            unfinished: None,
        }
    }

    /// The machine a snapshot holds.
    pub(crate) fn restored(restored: Restored) -> Self {
        let Restored { store, sessions, auth, timeline, applied_index, latest_stamp } = restored;
        Self { store, sessions, auth, timeline, applied_index, latest_stamp, feature_level: 0, unfinished: None }
    }

    /// From the next entry on this feature level holds ([the levels](crate::replicated#feature-levels)). It never falls. Snapshots
    /// do not contain it: [`Self::restore`] keeps the present one, and a [`crate::RestoringStore`] needs it again.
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
    pub fn begin_new_history(&mut self) {
        self.begin_new_history_at(0);
    }

    /// The same, but revisions and leases continue at `clock` if that is an increase. With a clock that runs faster than any
    /// cluster writes, two histories that begin from the same state share no number.
    pub fn begin_new_history_at(&mut self, clock: u64) {
        let beyond = |last: u64| if clock > last { clock } else { last + NEW_HISTORY_DISTANCE };
        self.store.begin_history(Revision(beyond(self.revision().0)));
        self.store.sweep(usize::MAX);
        let granted = self.store.leases().granted();
        self.store.leases_mut().skip(beyond(granted) - granted);
        *self.store.roster_mut() = Roster::default();
    }

    /// The maintenance command that the leader must propose at `now` ([`ClusterCommand::encode`]); mostly none.
    /// Call it again once the command was applied, and from time to time. It keeps [`HISTORY_KEPT_NS`] of history.
    pub fn due_maintenance(&self, now: Stamp, policy: &Policy) -> Option<ClusterCommand> {
        self.due_maintenance_within(now, policy, HISTORY_KEPT_NS)
    }

    /// The same for a history of at most `age_ns` nanoseconds of cluster time. Below feature level 4 the store knows the age of
    /// revisions only up to [`HISTORY_KEPT_NS`], so a longer history is limited by its size alone while writes go on.
    pub fn due_maintenance_within(&self, now: Stamp, policy: &Policy, age_ns: u64) -> Option<ClusterCommand> {
        if self.store.quota_bytes() != policy.quota_bytes {
            return Some(ClusterCommand::SetQuota { quota_bytes: policy.quota_bytes });
        }

        if self.store.leases().first_end().is_some_and(|(ends, _)| ends <= now) {
            return Some(ClusterCommand::Expire);
        }

        self.compaction_within(now, policy, age_ns)
    }

    /// The compaction that is due, even if [`Self::due_maintenance`] returns another command first: the history grows meanwhile.
    pub fn compaction(&self, now: Stamp, policy: &Policy) -> Option<ClusterCommand> {
        self.compaction_within(now, policy, HISTORY_KEPT_NS)
    }

    /// The same for a history of at most `age_ns` nanoseconds of cluster time.
    pub fn compaction_within(&self, now: Stamp, policy: &Policy, age_ns: u64) -> Option<ClusterCommand> {
        compaction::due(&self.store, self.timeline.aged(now, age_ns, self.revision()), policy.history_bytes)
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

    /// The events of `revision` in key order, the last one marked. None if it is compacted or not reached.
    pub fn events(&self, revision: Revision) -> impl ExactSizeIterator<Item = Event<'_>> {
        self.store.events(revision).take(if revision < self.store.oldest() { 0 } else { usize::MAX })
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

    /// The hash of the present state.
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

    /// The index of the latest entry applied or begun; 0 before the first.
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

    /// The roster of the members.
    pub const fn roster(&self) -> &Roster {
        self.store.roster()
    }

    /// Whether this process has refused a write for the quota, and there is no more room since.
    pub fn is_full(&self) -> bool {
        self.store.is_full()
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
