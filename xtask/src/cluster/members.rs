//! Membership changes: runs `raftctl member` until added nodes are voters, and removed ones are no members.
//!
//! The supervisor's event loop waits for these processes as for the servers, so it serves other requests meanwhile. One runs at a time:
//! an addition that is still pending at the leader could undo the removal of the same node.

use std::collections::VecDeque;
use std::io::Read;
use std::os::fd::{AsFd, BorrowedFd};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use raftd_local::Process;
use serde::Deserialize;

/// The `--timeout` of one attempt. A removal waits that long behind the addition of a node that cannot catch up.
const ATTEMPT_TIMEOUT: &str = "3s";
/// The pause after a failed attempt: about an election.
const RETRY_PAUSE: Duration = Duration::from_millis(300);
/// How long a removal is retried; a user waits for it. An addition is retried until it succeeds.
const REMOVAL_TIMEOUT: Duration = Duration::from_secs(8);

/// A change of the configuration.
enum Change {
    Add { id: u64, address: String },
    Remove { id: u64, deadline: Instant },
}

/// The result of an attempt.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// An added node is a voter.
    Promoted {
        id: u64,
    },
    Removed {
        id: u64,
    },
    /// The removal is given up; `message` says what to do.
    NotRemoved {
        id: u64,
        message: String,
    },
    /// The change will be retried.
    Retrying {
        id: u64,
        why: String,
    },
}

/// What `raftctl` prints for a command that failed.
#[derive(Deserialize)]
struct Failure {
    error: String,
    message: String,
}

/// The changes that are not done yet.
#[derive(Default)]
pub(crate) struct Changes {
    waiting: VecDeque<Change>,
    attempt: Option<(Change, Process)>,
    /// The end of the pause after a failed attempt.
    retry_at: Option<Instant>,
}

impl Changes {
    /// Begins to make a started node a voter.
    pub(crate) fn add(&mut self, id: u64, address: &str) {
        self.waiting.push_back(Change::Add { id, address: address.to_owned() });
    }

    /// Begins to remove a node, ahead of the additions.
    pub(crate) fn remove(&mut self, id: u64, now: Instant) {
        self.waiting.push_front(Change::Remove { id, deadline: now + REMOVAL_TIMEOUT });
    }

    /// Readable when the current attempt has ended.
    pub(crate) fn end_source(&self) -> Option<BorrowedFd<'_>> {
        self.attempt.as_ref().map(|(_, process)| process.as_fd())
    }

    /// When the next attempt is due; `None` while one runs, or if there is nothing to do.
    pub(crate) fn due(&self, now: Instant) -> Option<Instant> {
        (self.attempt.is_none() && !self.waiting.is_empty()).then(|| self.retry_at.unwrap_or(now))
    }

    /// Starts the next attempt with `raftctl`. Returns an outcome if that fails.
    pub(crate) fn start_attempt(&mut self, mut raftctl: Command, now: Instant) -> Option<Outcome> {
        let change = self.waiting.pop_front()?;
        raftctl.args(["--timeout", ATTEMPT_TIMEOUT, "--output", "json", "member"]);
        match &change {
            Change::Add { id, address } => raftctl.args(["add", &format!("{id}={address}"), "--wait"]),
            Change::Remove { id, .. } => raftctl.args(["remove", &id.to_string()]),
        };
        match Process::start(raftctl.stdin(Stdio::null()).stdout(Stdio::piped())) {
            Ok(process) => {
                self.attempt = Some((change, process));
                None
            }
            Err(error) => Some(self.conclude(change, Some(Failure::of_raftctl(&error.to_string())), now)),
        }
    }

    /// Takes the attempt that has ended.
    ///
    /// # Errors
    /// If there is none, or the system cannot wait for it.
    pub(crate) fn finish_attempt(&mut self, now: Instant) -> Result<Outcome> {
        let (change, mut process) = self.attempt.take().context("no membership change is in progress")?;
        let status = process.kill().context("cannot wait for raftctl")?;
        let mut output = Vec::new();
        if let Some(mut stdout) = process.take_stdout() {
            stdout.read_to_end(&mut output).context("cannot read the output of raftctl")?;
        }
        let failure = || serde_json::from_slice(&output).unwrap_or_else(|_| Failure::of_raftctl(&status.to_string()));
        Ok(self.conclude(change, (!status.success()).then(failure), now))
    }

    fn conclude(&mut self, change: Change, failure: Option<Failure>, now: Instant) -> Outcome {
        match (change, failure) {
            (Change::Add { id, .. }, None) => Outcome::Promoted { id },
            (change @ Change::Add { id, .. }, Some(failure)) => {
                // Last in the queue, so that a node that cannot catch up does not keep others waiting.
                self.waiting.push_back(change);
                self.retry_later(id, failure, now)
            }
            (Change::Remove { id, deadline }, Some(failure)) if !failure.is_unknown_member() => {
                if failure.is_permanent() || now >= deadline {
                    return Outcome::NotRemoved { id, message: failure.explain_removal(id) };
                }
                self.waiting.push_front(Change::Remove { id, deadline });
                self.retry_later(id, failure, now)
            }
            // An unknown member has not joined yet, or an attempt that timed out has removed it.
            (Change::Remove { id, .. }, _) => {
                self.waiting.retain(|change| !matches!(change, Change::Add { id: added, .. } if *added == id));
                Outcome::Removed { id }
            }
        }
    }

    fn retry_later(&mut self, id: u64, failure: Failure, now: Instant) -> Outcome {
        self.retry_at = Some(now + RETRY_PAUSE);
        Outcome::Retrying { id, why: failure.message }
    }
}

impl Failure {
    /// The program itself failed.
    fn of_raftctl(why: &str) -> Self {
        Self { error: "usage".to_owned(), message: format!("cannot run raftctl: {why}") }
    }

    fn is_unknown_member(&self) -> bool {
        self.error == "usage" && self.message.contains("unknown member")
    }

    fn is_permanent(&self) -> bool {
        matches!(self.error.as_str(), "usage" | "denied")
    }

    fn explain_removal(&self, id: u64) -> String {
        let why = &self.message;
        if self.is_permanent() {
            return format!("cannot remove node {id}: {why}");
        }
        format!(
            "the removal of node {id} was not committed: it needs a quorum of the nodes with and without it; restart or resume nodes \
             and heal links, then remove it again ({why})"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Concludes the next change with this error and message.
    fn fail(changes: &mut Changes, error: &str, message: &str, now: Instant) -> Outcome {
        let change = changes.waiting.pop_front().unwrap();
        changes.conclude(change, Some(Failure { error: error.to_owned(), message: message.to_owned() }), now)
    }

    #[test]
    fn additions_take_turns_and_are_never_given_up() {
        let (mut changes, now) = (Changes::default(), Instant::now());
        changes.add(4, "a:4");
        changes.add(5, "a:5");
        let later = now + 100 * REMOVAL_TIMEOUT;
        for id in [4, 5, 4] {
            assert_eq!(fail(&mut changes, "denied", "no", later), Outcome::Retrying { id, why: "no".to_owned() });
            assert_eq!(changes.due(later), Some(later + RETRY_PAUSE));
        }
    }

    #[test]
    fn a_removal_is_retried_until_its_deadline_unless_it_cannot_succeed() {
        let (mut changes, now) = (Changes::default(), Instant::now());
        changes.remove(2, now);
        assert!(matches!(fail(&mut changes, "no_leader", "no leader", now), Outcome::Retrying { id: 2, .. }));
        let late = fail(&mut changes, "no_leader", "no leader", now + REMOVAL_TIMEOUT);
        assert!(matches!(late, Outcome::NotRemoved { id: 2, message } if message.contains("needs a quorum")));

        changes.remove(2, now);
        let message = "cannot remove node 2: no voter would be left".to_owned();
        assert_eq!(fail(&mut changes, "usage", "no voter would be left", now), Outcome::NotRemoved { id: 2, message });
        assert_eq!(changes.due(now), None);
    }

    #[test]
    fn the_removal_of_a_node_that_has_not_joined_ends_its_addition() {
        let (mut changes, now) = (Changes::default(), Instant::now());
        changes.add(4, "a:4");
        changes.remove(4, now);
        assert_eq!(
            fail(&mut changes, "usage", "unknown member n4; check the ID in the list of members", now),
            Outcome::Removed { id: 4 }
        );
        assert_eq!(changes.due(now), None);
    }
}
