//! Maintenance of the store, proposed by the leader: compaction, expiry of leases, the quota.
//!
//! Owns when the store is checked. Does not own what is due ([`kv_store::KvStore::due_maintenance_within`]).
//!
//! Maintenance must happen at the same entry on all replicas, but when it is due depends on clocks and settings, which differ
//! between servers. So the leader decides by its own, and proposes a command without a session. The effect of that command
//! depends only on its stamp and the state, so a lost or repeated one is harmless.

use std::time::Duration;

use bytes::Bytes;
use kv_store::{ClusterCommand, DEFAULT_QUOTA_BYTES, KvStore, Policy, Stamp};
use raft_core::{ClusterTime, Instant, LogIndex};
use raft_node::Answer;

use crate::context::Node;
use crate::machine::KvMachine;
use crate::request::Waiting;
use crate::settings::DEFAULT_HISTORY_AGE;
use crate::shared_quota;

/// How often the store is checked. A lease expires late by at most this, and the time to commit that.
const INTERVAL: Duration = Duration::from_millis(50);
const PROPOSAL_TIMEOUT: Duration = Duration::from_secs(5);
/// Until this time, that of its first regular comparison of states, a cluster is in a hurry to raise its feature level.
const NEW_CLUSTER: ClusterTime = ClusterTime(10_000_000_000);

/// The approximate size of the history that one compaction removes.
const COMPACTION_BYTES: u64 = 128 << 10;
/// Enough at a time to keep up with any load.
const MAX_COMPACTIONS: u64 = 64;

/// One round of commands at a time: the quota, another due one, and as many compactions as the history is too long for.
#[derive(Debug)]
pub(crate) struct Maintenance {
    /// How old the history may get; `None` for no limit.
    pub(crate) history_age: Option<Duration>,
    /// For a cluster whose quota is [`DEFAULT_QUOTA_BYTES`].
    pub(crate) former_policy: Option<Policy>,
    /// Whether the data of Redis clients counts against the configured quota.
    pub(crate) is_quota_shared: bool,
    pending_commands: usize,
    next_check: Instant,
    /// The last entry that was applied at the latest check.
    checked: LogIndex,
    /// Whether something may fall due that cannot wait for the next heartbeat, at which the leader wakes up anyway.
    needs_timer: bool,
}

impl Default for Maintenance {
    fn default() -> Self {
        Self {
            history_age: Some(DEFAULT_HISTORY_AGE),
            former_policy: None,
            is_quota_shared: false,
            pending_commands: 0,
            next_check: Instant::default(),
            checked: LogIndex(0),
            needs_timer: false,
        }
    }
}

impl Maintenance {
    /// The policy for `store`, of a node that is `configured` with this one.
    pub(crate) fn policy(&self, configured: &Policy, store: &KvStore) -> Policy {
        self.kept_policy(store).unwrap_or(*configured)
    }

    fn kept_policy(&self, store: &KvStore) -> Option<Policy> {
        self.former_policy.filter(|_| store.quota_bytes() == Some(DEFAULT_QUOTA_BYTES))
    }

    /// The command that gives the store the quota that it should have, if it has another.
    fn due_quota(&self, configured: &Policy, machine: &KvMachine) -> Option<ClusterCommand> {
        let store = machine.store();
        let mut quota_bytes = self.policy(configured, store).quota_bytes;
        if self.is_quota_shared && self.kept_policy(store).is_none() {
            let redis_bytes = machine.redis().tree().size_bytes();
            quota_bytes =
                quota_bytes.map(|shared| shared_quota::left_for_store(shared, redis_bytes, store.quota_bytes()));
        }
        (quota_bytes != store.quota_bytes()).then_some(ClusterCommand::SetQuota { quota_bytes })
    }

    /// Proposes what is due. Returns whether it did.
    pub(crate) fn propose_due(&mut self, now: Instant, policy: &Policy, node: &mut Node<'_>) -> bool {
        // The time that the proposal will be stamped with: what is due by then is done by it.
        let time = node.leader_time(now).filter(|_| self.former_policy.is_none() || node.has_applied_earlier_terms());
        let may_rise = node.machine().feature_level() < node.supported_feature_levels().supported;
        let is_rising = may_rise && time.is_some_and(|time| time < NEW_CLUSTER);
        let has_changed = node.applied_index() > self.checked;
        self.needs_timer = time.is_some() && (is_rising || has_changed || node.machine().store().lease_count() > 0);

        let Some(time) = time.filter(|_| self.pending_commands == 0 && now >= self.next_check) else { return false };
        (self.next_check, self.checked) = (now.after(INTERVAL), node.applied_index());
        // A follower that waits for the feature level cannot tell the leader.
        if is_rising {
            node.compare_states_soon();
        }

        let store = node.machine().store();
        // A shared quota may move in every round, so it is proposed beside the rest. Otherwise leases would not expire meanwhile.
        let quota = self.due_quota(policy, node.machine());
        let policy = &Policy { quota_bytes: store.quota_bytes(), ..self.policy(policy, store) };
        let age_ns = self.history_age.and_then(|age| u64::try_from(age.as_nanos()).ok()).unwrap_or(u64::MAX);
        let first = store.due_maintenance_within(Stamp(time.0), policy, age_ns);
        if quota.is_none() && first.is_none() {
            return false;
        }
        let excess_bytes = store.history_bytes().saturating_sub(policy.history_bytes);
        let compactions = (excess_bytes / COMPACTION_BYTES).min(MAX_COMPACTIONS);
        let compaction = store.compaction_within(Stamp(time.0), policy, age_ns).filter(|_| compactions > 0);
        let more = compaction.iter().flat_map(|compaction| (0..compactions).map(move |_| compaction));
        let commands: Vec<_> = quota.iter().chain(&first).chain(more).map(ClusterCommand::encode).collect();
        commands.into_iter().for_each(|command| self.propose(now, command, node));
        true
    }

    /// Proposes a command that no client waits for.
    pub(crate) fn propose(&mut self, now: Instant, command: Bytes, node: &mut Node<'_>) {
        self.pending_commands += 1;
        node.propose(Waiting::Upkeep, command, now.after(PROPOSAL_TIMEOUT));
    }

    /// After an applied command more may be due at once. After a failure the next check is soon enough.
    pub(crate) fn handle_answer(&mut self, now: Instant, answer: &Answer) {
        self.pending_commands = self.pending_commands.saturating_sub(1);
        if matches!(answer, Answer::Applied(_)) {
            self.next_check = now;
        }
    }

    pub(crate) fn next_wakeup(&self) -> Option<Instant> {
        (self.needs_timer && self.pending_commands == 0).then_some(self.next_check)
    }
}
