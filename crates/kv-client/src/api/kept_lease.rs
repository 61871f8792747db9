//! The lease of a lock: a task renews it, and another gives it back.

use std::time::Duration;

use kv_store::LeaseId;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, sleep_until};

use crate::client::Client;
use crate::error::Error;

/// The pause before a request is repeated after a temporary error.
pub(super) const RETRY_PAUSE: Duration = Duration::from_millis(20);
/// For how long a failed attempt waits for its lease to be revoked. An outage that lasts longer needs an operator anyway.
const MAX_CLEAN_UP_WAIT: Duration = Duration::from_secs(30);

/// A lease that a task keeps alive.
#[derive(Debug)]
pub(super) struct KeptLease {
    pub(super) id: LeaseId,
    /// When it expires unless it is renewed, by this machine's clock; `None` once it is lost.
    pub(super) expires: watch::Receiver<Option<Instant>>,
    keeper: JoinHandle<()>,
}

impl Drop for KeptLease {
    fn drop(&mut self) {
        self.keeper.abort();
    }
}

impl KeptLease {
    pub(super) async fn grant(client: &Client, ttl: Duration) -> Result<Self, Error> {
        // The TTL begins at the servers no earlier than the request here.
        let requested = Instant::now();
        let id = client.grant_lease(ttl).await?.result.id;

        let (report, expires) = watch::channel(Some(requested + ttl));
        let keeper = tokio::spawn(keep_alive(client.clone(), id, ttl, requested, report));
        Ok(Self { id, expires, keeper })
    }

    /// Whether it has expired by this machine's clock, even if the task that renews it could not run.
    pub(super) fn is_lost(&self) -> bool {
        has_expired(*self.expires.borrow(), Instant::now())
    }

    /// Revokes it in the background, and repeats that until the cluster has answered or the lease has expired.
    pub(super) fn give_back(self, client: &Client) {
        let Ok(runtime) = tokio::runtime::Handle::try_current() else { return };
        self.keeper.abort();

        let revoker = client.clone();
        let revoke = async move {
            while revoker.revoke_lease(self.id).await.is_err_and(|error| error.is_temporary()) && !self.is_lost() {
                sleep(RETRY_PAUSE).await;
            }
        };
        client.shared.clean_ups.spawn_on(revoke, &runtime);
    }
}

fn has_expired(expires: Option<Instant>, now: Instant) -> bool {
    expires.is_none_or(|expires| expires <= now)
}

impl Client {
    /// Waits until the leases of failed locks are revoked, or for half a minute. For a program that is about to exit.
    pub async fn finish_clean_ups(&self) {
        let clean_ups = &self.shared.clean_ups;

        // A closed tracker still takes tasks.
        clean_ups.close();
        let _ = tokio::time::timeout(MAX_CLEAN_UP_WAIT, clean_ups.wait()).await;
    }
}

/// Renews a lease three times per TTL, until it has expired or must be assumed to have.
async fn keep_alive(
    client: Client,
    id: LeaseId,
    ttl: Duration,
    requested: Instant,
    expires: watch::Sender<Option<Instant>>,
) {
    let mut renewed = requested;
    let mut due = renewed + ttl / 3;
    loop {
        sleep_until(due.min(renewed + ttl)).await;
        let requested = Instant::now();
        // When the lease expires the lock is lost, whatever is in progress.
        let left = (renewed + ttl).saturating_duration_since(requested);
        match tokio::time::timeout(left, renew(&client, id, ttl / 8)).await {
            Ok(Ok(())) => {
                renewed = requested;
                due = renewed + ttl / 3;
                expires.send_replace(Some(renewed + ttl));
            }
            Ok(Err(error)) if error.is_temporary() && requested < renewed + ttl => {
                // An election may outlast the client's timeout, and the lease has no time to lose.
                due = Instant::now() + RETRY_PAUSE;
            }
            Ok(Err(_)) | Err(_) => break,
        }
    }
    expires.send_replace(None);
}

/// Renews a lease once. A leader that is silent for `patience` may have vanished, or only be overloaded. So one request
/// then looks for its successor, while a second one waits.
async fn renew(client: &Client, id: LeaseId, patience: Duration) -> Result<(), Error> {
    let searching = Client { first_attempt_limit: Some(patience), ..client.clone() };
    let waiting = async {
        sleep(patience).await;
        client.keep_alive(id).await
    };

    tokio::select! {
        renewal = searching.keep_alive(id) => renewal.map(drop),
        Ok(_) = waiting => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As when the runtime was blocked, and the task that renews the lease could not run.
    #[test]
    fn lock_is_lost_at_its_expiry_even_without_a_report() {
        let now = Instant::now();
        assert!(!has_expired(Some(now + Duration::from_nanos(1)), now));
        assert!(has_expired(Some(now), now) && has_expired(None, now));
    }
}
