//! Membership changes: runs `raftctl member` until an added node is a voter, or a removed one has left.

use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

/// The `--timeout` of one attempt. A removal waits that long behind the addition of a node that cannot catch up.
const ATTEMPT_TIMEOUT: &str = "3s";
/// The `--timeout` of the check before an addition, which needs no quorum and must not wait long for one.
const CHECK_TIMEOUT: &str = "1s";
/// The pause after a failed attempt: about an election.
const RETRY_PAUSE: Duration = Duration::from_millis(300);
/// How long a removal is retried; a user waits for it. An addition is retried until it succeeds.
const REMOVAL_TIMEOUT: Duration = Duration::from_secs(8);

/// Explains a denial. The supervisor's `raftctl` has only the login in its environment, or root's certificate with TLS.
const NEEDS_ROOT: &str = "only root may change the members of a cluster with users; start `cargo xtask cluster` again with \
                          RAFTCTL_USER=root and its password in RAFTCTL_PASSWORD";

/// What `raftctl` prints for a command that failed.
#[derive(Deserialize)]
pub(crate) struct Failure {
    error: String,
    pub(crate) message: String,
}

/// Runs `raftctl member` once.
pub(crate) async fn attempt(raftctl: Command, words: &[&str]) -> Result<(), Failure> {
    run(raftctl, ATTEMPT_TIMEOUT, &[&["member"], words].concat()).await
}

/// Checks that an addition would be allowed, before its node is started: a node that may not join could not be removed either.
///
/// # Errors
/// Only if the cluster denies it. One that does not respond gets the node once it is back.
pub(crate) async fn check_may_add(raftctl: Command) -> Result<()> {
    // This needs the same role as a membership change, and changes nothing.
    match run(raftctl, CHECK_TIMEOUT, &["user", "list"]).await {
        Err(failure) if failure.error == "denied" => bail!("cannot add a node: {NEEDS_ROOT}"),
        Ok(()) | Err(_) => Ok(()),
    }
}

async fn run(mut raftctl: Command, timeout: &str, words: &[&str]) -> Result<(), Failure> {
    let cannot_run = |why: String| Failure { error: "usage".to_owned(), message: format!("cannot run raftctl: {why}") };
    raftctl.args(["--timeout", timeout, "--output", "json"]).args(words).stdin(Stdio::null());
    let output = tokio::process::Command::from(raftctl).kill_on_drop(true).output().await;
    let output = output.map_err(|error| cannot_run(error.to_string()))?;
    if output.status.success() {
        return Ok(());
    }
    Err(serde_json::from_slice(&output.stdout).unwrap_or_else(|_| cannot_run(output.status.to_string())))
}

/// Orders and repeats the attempts.
#[derive(Default)]
pub(crate) struct Changes {
    /// One attempt runs at a time: an addition that is still pending at the leader could undo the removal of the same node.
    turn: Mutex<()>,
    /// There is one removal at a time, so that two cannot remove the last two nodes.
    removal: Mutex<()>,
}

impl Changes {
    /// Repeats an addition until it succeeds. Additions take turns, so that a node that cannot catch up keeps no other waiting.
    pub(crate) async fn add(&self, mut attempt: impl AsyncFnMut() -> Result<(), Failure>) {
        loop {
            let turn = self.turn.lock().await;
            let is_removal_waiting = self.removal.try_lock().is_err();
            if !is_removal_waiting && attempt().await.is_ok() {
                return;
            }
            drop(turn);
            sleep(RETRY_PAUSE).await;
        }
    }

    /// Repeats a removal, ahead of the additions, until it succeeds or is given up.
    pub(crate) async fn remove(&self, id: u64, attempt: impl AsyncFn() -> Result<(), Failure>) -> Result<()> {
        let _removal = self.removal.try_lock().ok().context("another removal is in progress; retry when it is done")?;
        let deadline = Instant::now() + REMOVAL_TIMEOUT;
        let _turn = self.turn.lock().await;
        while let Err(Failure { error, message }) = attempt().await {
            // An unknown member has not joined yet, or an attempt that timed out has removed it.
            if error == "usage" && message.contains("unknown member") {
                break;
            }
            ensure!(error != "denied", "cannot remove node {id}: {NEEDS_ROOT}");
            ensure!(error != "usage", "cannot remove node {id}: {message}");
            ensure!(
                Instant::now() < deadline,
                "the removal of node {id} was not committed: it needs a quorum of the nodes with and without it; restart or resume \
                 nodes and heal links, then remove it again ({message})"
            );
            sleep(RETRY_PAUSE).await;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    fn fail(error: &str, message: &str) -> Result<(), Failure> {
        Err(Failure { error: error.to_owned(), message: message.to_owned() })
    }

    #[tokio::test(start_paused = true)]
    async fn additions_take_turns_behind_a_removal_and_are_never_given_up() {
        let (changes, attempts) = (Changes::default(), RefCell::new(Vec::new()));
        let attempt = async |id| {
            attempts.borrow_mut().push(id);
            sleep(REMOVAL_TIMEOUT).await;
            if attempts.borrow().len() < 5 { fail("denied", "no") } else { Ok(()) }
        };
        let _ = tokio::join!(changes.add(|| attempt(4)), changes.add(|| attempt(5)), changes.remove(2, || attempt(2)));
        assert!(matches!(attempts.take()[..], [4, 2, 4, 5, 4, 5] | [4, 2, 5, 4, 5, 4]));
    }

    #[tokio::test(start_paused = true)]
    async fn a_removal_is_retried_until_its_deadline_unless_it_cannot_succeed() {
        let remove = async |error, message| Changes::default().remove(2, async || fail(error, message)).await;
        assert!(remove("no_leader", "no leader").await.unwrap_err().to_string().contains("needs a quorum"));
        assert_eq!(remove("usage", "no voter").await.unwrap_err().to_string(), "cannot remove node 2: no voter");
        assert!(remove("denied", "log in").await.unwrap_err().to_string().contains("RAFTCTL_USER=root"));
        remove("usage", "unknown member n2; check the ID in the list of members").await.unwrap();
    }
}
