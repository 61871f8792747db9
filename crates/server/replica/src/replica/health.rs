//! Whether a server can serve its clients. It knows several causes of trouble, and finds all others by their effect:
//! commands fail, and none succeeds. Trouble that lasts is logged, so a server never waits in silence.

use std::time::Duration;

use raft_core::Instant;

use super::Replica;
use super::membership::is_unconfigured;
use super::shared::Shared;
use crate::machine::StateMachine;
use crate::messages::answer::{Answer, Failure};
use crate::observe::event::NodeEvent;
use crate::observe::trouble::Trouble;

/// By this lag of the log or the state machine, most clients have given up.
const MAX_LAG: Duration = Duration::from_secs(5);
/// For so long all commands may fail. The onset of an overload takes less.
const MAX_FAILING: Duration = Duration::from_secs(8);
/// Failures are forgotten after a little more than the usual timeout. Otherwise a server that a load balancer has
/// dropped would never return.
const FORGET_AFTER: Duration = Duration::from_secs(6);
/// The failure of a command with a shorter timeout says more about its client than about the server.
const LEAST_TIMEOUT: Duration = Duration::from_millis(500);

/// How long trouble lasts before it is logged, and how often that is repeated.
const LOG_AFTER: Duration = Duration::from_secs(5);
const LOG_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Debug, Default)]
pub(super) struct Health {
    /// A forwarded command can succeed long after its client has left, so it must not hide what happens to the others.
    pub(super) own_commands: Outcomes,
    pub(super) all_commands: Outcomes,
    /// During trouble: when it is logged next.
    log_at: Option<Instant>,
    is_logged: bool,
    /// The first tick without a leader, until one is known.
    leaderless_since: Option<Instant>,
}

/// The recent answers to some commands.
#[derive(Debug, Default)]
pub(super) struct Outcomes {
    failures: Option<Failures>,
}

/// The commands that have failed since the last success.
#[derive(Clone, Copy, Debug)]
struct Failures {
    first_at: Instant,
    last_at: Instant,
    last: Failure,
}

impl Outcomes {
    pub(super) fn note(&mut self, now: Instant, timeout: Duration, answer: &Answer) {
        let Answer::Failed(last) = *answer else {
            self.failures = None;
            return;
        };

        // The others are mistakes of the client, or have a check of their own.
        let is_symptom =
            matches!(last, Failure::Timeout | Failure::Overloaded | Failure::NoLeader | Failure::LeaderChanged);
        if is_symptom && timeout >= LEAST_TIMEOUT {
            let first_at = self.recent_failures(now).map_or(now, |failures| failures.first_at);
            self.failures = Some(Failures { first_at, last_at: now, last });
        }
    }

    fn recent_failures(&self, now: Instant) -> Option<Failures> {
        self.failures.filter(|failures| now.since(failures.last_at) < FORGET_AFTER)
    }

    fn failing(&self, now: Instant) -> Option<Trouble> {
        let Failures { first_at, last_at, last } = self.recent_failures(now)?;

        let lasted = last_at.since(first_at);
        (lasted >= MAX_FAILING).then_some(Trouble::CommandsFail(lasted, last))
    }
}

impl Health {
    /// What has failed for lack of a leader says nothing about the one that is known now.
    pub(super) fn handle_leader_known(&mut self) {
        self.leaderless_since = None;
        for outcomes in [&mut self.own_commands, &mut self.all_commands] {
            outcomes.failures.take_if(|failures| failures.last == Failure::NoLeader);
        }
    }

    pub(super) fn tick(&mut self, shared: &mut Shared, trouble: Option<Trouble>) {
        if shared.leader().is_none() {
            self.leaderless_since.get_or_insert(shared.now);
        }

        match trouble {
            // Elections, forming, joining and a removal have their own lines.
            Some(Trouble::NoLeader | Trouble::Removed) => self.log_at = None,
            Some(trouble) => {
                if shared.now >= *self.log_at.get_or_insert(shared.now.after(LOG_AFTER)) {
                    shared.events.push(NodeEvent::CannotServe(trouble));
                    self.log_at = Some(shared.now.after(LOG_INTERVAL));
                    self.is_logged = true;
                }
            }
            None => {
                self.log_at = None;
                if std::mem::take(&mut self.is_logged) {
                    shared.events.push(NodeEvent::ServesAgain);
                }
            }
        }
    }
}

impl<M: StateMachine, W> Replica<M, W> {
    /// For how long this server has known no leader; `None` if it knows one.
    pub fn time_without_leader(&self) -> Option<Duration> {
        let now = self.shared.now;
        self.leader().is_none().then(|| now.since(self.health.leaderless_since.unwrap_or(now)))
    }

    /// Why this server cannot serve its clients, if it cannot.
    pub fn trouble(&self) -> Option<Trouble> {
        self.troubles().first().copied()
    }

    /// All the reasons, the gravest first. The log, the errors, the status and the probes are derived from this list.
    pub fn troubles(&self) -> Vec<Trouble> {
        let now = self.shared.now;
        let is_leaderless = self.leader().is_none();
        // No leader speaks to a new disk before it has been admitted, which is no reason for a recovery.
        let is_rejoining = self.raft().is_some_and(is_unconfigured);

        let causes = [
            self.is_removed().then_some(Trouble::Removed),
            self.rollback_check.trouble(&self.shared),
            self.membership.is_in_copied_cluster().then_some(Trouble::ClusterCopied),
            self.is_restoring().then_some(Trouble::Restoring),
            (self.is_recovering() && is_leaderless && !is_rejoining).then_some(Trouble::LogIncomplete),
            self.is_quarantined().then_some(Trouble::NoState),
            self.state_check.is_disputed().then_some(Trouble::StatesDiffer),
            (self.disk_full.is_full() && self.snapshot_flaw().is_some()).then_some(Trouble::LogCannotShrink),
            is_leaderless.then_some(Trouble::NoLeader),
        ];
        let mut troubles = Vec::from_iter(causes.into_iter().flatten());

        // Lags and failing commands are symptoms, which count only if nothing before them explains them.
        let lag = self.shared.apply_lag.at(now);
        if troubles.is_empty() && lag >= MAX_LAG {
            troubles.push(Trouble::NotApplying(lag));
        }

        troubles.extend(self.commit_stall().map(Trouble::NotCommitting));

        if troubles.is_empty() {
            let lag = self.catch_ups.commit_lag.at(now);
            let behind = (lag >= MAX_LAG).then_some(Trouble::BehindLeader(lag));
            troubles.extend(behind.or(self.health.own_commands.failing(now)).or(self.health.all_commands.failing(now)));
        }
        troubles
    }
}
