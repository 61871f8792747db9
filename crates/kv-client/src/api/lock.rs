//! Locks and elections, built from leases, revisions and watches. A recipe, not a feature of the servers.
//!
//! Each client that wants a lock sets a key under the lock's name, attached to its own lease. The oldest key holds the lock
//! (the lowest `create_revision`). Every other client waits until the key before its own is deleted, so that a release wakes one
//! waiter and not all. If the holder dies, its lease expires, and its key with it. The locks and elections of etcd's clients
//! have the same keys, so both kinds of clients exclude each other.
//!
//! # What it guarantees
//! **A lock alone does not keep two clients from acting at the same time.** A paused holder (a long pause, a suspended machine,
//! a request delayed in the network) does not know that its lease has expired and that another client holds the lock.
//! [`Lock::is_lost`] uses this machine's clock and says nothing about the next moment. The *fencing token* does exclude them:
//! [`Lock::token`] increases from holder to holder. Send it to the resource with every request, and let the resource
//! reject a token lower than the highest it has seen. If the resource is a key of this store, compare the holder's key in the
//! same transaction ([`Lock::guard`]): then the store itself does nothing for a former holder.

use std::pin::{Pin, pin};
use std::time::Duration;

use bytes::Bytes;
use kv_store::api::Consistency;
use kv_store::{Comparison, Item, Relation, Revision, Test};
use tokio::time::{sleep, sleep_until};

use crate::api::kept_lease::{KeptLease, RETRY_PAUSE};
use crate::api::kv::{GetResponse, SetOptions};
use crate::api::range::ScanRequest;
use crate::client::Client;
use crate::error::{Error, ErrorKind};
use crate::watch::request::{KeysNotice, KeysWatchRequest};

/// The pause before a write is repeated that was refused because of overload.
const OVERLOAD_PAUSE: Duration = Duration::from_millis(500);

/// A lock that is held until it is released or lost. Dropped without [`Lock::release`], it is free once its lease expires.
#[derive(Debug)]
pub struct Lock {
    client: Client,
    lease: KeptLease,
    key: Bytes,
    token: Revision,
}

/// A lock that its caller does not have yet, or has begun to release. Dropping it gives the lease back, and so the key.
struct Unheld(Option<Lock>);

impl Drop for Unheld {
    fn drop(&mut self) {
        if let Some(Lock { client, lease, .. }) = self.0.take() {
            lease.give_back(&client);
        }
    }
}

/// # Locks and elections
impl Client {
    /// Waits for the lock `name`, as long as it takes. Others can read `value` ([`Client::holder`]): in an election, it names
    /// the leader. The lock is lost if the client does not reach the cluster for `ttl`.
    ///
    /// An attempt that fails leaves the queue before it returns, and waits up to 30 s for the cluster to confirm that. Dropping the
    /// future leaves the queue in the background.
    ///
    /// # Errors
    /// [`ErrorKind::NoSuchLease`] if the cluster could not be reached for `ttl` while it waited; otherwise as
    /// [`Client::grant_lease`] and [`Client::set_with`].
    pub async fn lock(&self, name: impl AsRef<[u8]>, value: impl Into<Bytes>, ttl: Duration) -> Result<Lock, Error> {
        let lock = self.lock_unless(name.as_ref(), value.into(), ttl, std::future::pending()).await;
        if lock.is_err() {
            self.finish_clean_ups().await;
        }
        Ok(lock?.expect("it never gives up"))
    }

    /// The same, unless `give_up` is ready while another client has the lock. Then it leaves the queue, and returns `None`.
    /// After an error it does so in the background ([`Client::finish_clean_ups`]). For `raftctl lock`.
    pub async fn lock_unless(
        &self,
        name: &[u8],
        value: Bytes,
        ttl: Duration,
        give_up: impl Future<Output = ()>,
    ) -> Result<Option<Lock>, Error> {
        let mut give_up = pin!(give_up);
        let lease = until_admitted(|| KeptLease::grant(self, ttl), give_up.as_mut()).await?;

        let key = [name, format!("/{:016x}", lease.id.0).as_bytes()].concat();
        let mut attempt = Unheld(None);
        let lock = attempt.0.insert(Lock { client: self.clone(), lease, key: key.into(), token: Revision(0) });

        let options = SetOptions::on_lease(lock.lease.id).only_if_absent();
        let claim = || self.set_with(lock.key.clone(), value.clone(), options);
        lock.token = until_admitted(claim, give_up.as_mut()).await?.revision;

        let mut has_given_up = false;
        while !has_given_up && let Some((before, revision)) = lock.predecessor(name).await? {
            tokio::select! {
                () = self.wait_for_delete(before, revision.next()) => {}
                () = lock.lost() => {}
                () = &mut give_up => has_given_up = true,
            }
        }

        match attempt.0.take() {
            Some(lock) if has_given_up => lock.release().await.map(|()| None),
            lock => Ok(lock),
        }
    }

    /// Returns the key of the client that holds the lock `name`: its value is the holder's, its `create_revision` the token.
    ///
    /// # Errors
    /// As [`Client::scan`].
    pub async fn holder(&self, name: impl AsRef<[u8]>) -> Result<Option<Item>, Error> {
        Ok(self.claims(name.as_ref()).await?.0.into_iter().min_by_key(|claim| claim.create_revision))
    }

    /// The keys of all clients that hold the lock or wait for it, at one revision.
    async fn claims(&self, name: &[u8]) -> Result<(Vec<Item>, Revision), Error> {
        let prefix = Bytes::from([name, b"/"].concat());
        let mut request = ScanRequest::new(prefix.clone()).limit(1_000);
        let mut claims = Vec::new();
        loop {
            let page = self.scan(request.clone()).await?;
            for item in page.items {
                if is_claim(&prefix, &item.key) || self.is_claim_of_etcd(&prefix, &item.key).await? {
                    claims.push(item);
                }
            }
            match page.next {
                Some(next) => (request.from, request.revision) = (Some(next), Some(page.revision)),
                None => return Ok((claims, page.revision)),
            }
        }
    }

    /// etcd's clients write the ID with a sign and without leading zeros. A key such as `jobs/1` may be a program's own, so it
    /// counts only with the lease that it names.
    async fn is_claim_of_etcd(&self, prefix: &[u8], key: &Bytes) -> Result<bool, Error> {
        let named = key.strip_prefix(prefix).and_then(|id| i64::from_str_radix(str::from_utf8(id).ok()?, 16).ok());
        let Some(named) = named else { return Ok(false) };
        let details = self.get_with_expiry(key.clone(), Consistency::Linearizable).await?.details.unwrap_or_default();
        let lease = details.expiries.first().copied().flatten().and_then(|expiry| expiry.lease);
        Ok(lease.is_some_and(|lease| lease.0.get() == named.cast_unsigned()))
    }
}

/// Repeats a write while it is refused because of overload, until `give_up` is ready.
async fn until_admitted<T, F: Future<Output = Result<T, Error>>>(
    write: impl Fn() -> F,
    mut give_up: Pin<&mut impl Future<Output = ()>>,
) -> Result<T, Error> {
    loop {
        let refusal = match write().await {
            Err(error) if error.is_shed() => error,
            result => return result,
        };

        if tokio::time::timeout(OVERLOAD_PAUSE, &mut give_up).await.is_ok() {
            return Err(refusal);
        }
    }
}

/// Whether `key` is the prefix and a lease's ID: other locks may have longer names with the same prefix.
fn is_claim(prefix: &[u8], key: &[u8]) -> bool {
    let id = key.strip_prefix(prefix).unwrap_or_default();
    id.len() == 16 && id.iter().all(u8::is_ascii_hexdigit)
}

impl Lock {
    /// The fencing token: higher than that of every previous holder.
    #[must_use]
    pub const fn token(&self) -> Revision {
        self.token
    }

    /// Returns a comparison that holds while this lock is held. A transaction that starts with `Txn::if_all([lock.guard()])`
    /// does nothing for a holder that has lost the lock without knowing it.
    #[must_use]
    pub fn guard(&self) -> Comparison {
        Comparison { key: self.key.clone(), test: Test::CreateRevision(Relation::Equal, self.token) }
    }

    /// Whether the lock is lost, or may be: its lease is unknown to the servers, or they were unreachable for its TTL. Correct
    /// even if the runtime was blocked meanwhile. `false` says only that the lock is held at this moment.
    #[must_use]
    pub fn is_lost(&self) -> bool {
        self.lease.is_lost()
    }

    /// Returns once [`Self::is_lost`].
    pub async fn lost(&self) {
        // The task that renews the lease reports the loss before it ends.
        let _ = self.lease.expires.clone().wait_for(Option::is_none).await;
    }

    /// Returns once the lock is lost, its key is deleted, or its lease has less than `margin` left. For `raftctl lock`.
    pub async fn endangered(&self, margin: Duration) {
        let mut expires = self.lease.expires.clone();
        let expiring = async {
            while let Some(at) = { *expires.borrow_and_update() } {
                tokio::select! {
                    () = sleep_until(at.checked_sub(margin).unwrap_or(at)) => return,
                    _ = expires.changed() => {}
                }
            }
        };
        let deleted = async {
            loop {
                match self.client.get(self.key.clone(), Consistency::Linearizable).await {
                    Ok(GetResponse { item: None, .. }) => return,
                    Ok(found) => self.client.wait_for_delete(self.key.clone(), found.revision.next()).await,
                    // The lease decides how long the cluster may be unreachable.
                    Err(_) => {}
                }
                sleep(RETRY_PAUSE).await;
            }
        };
        tokio::select! {
            () = expiring => {}
            () = deleted => {}
        }
    }

    /// Releases the lock at once.
    ///
    /// # Errors
    /// As [`Client::revoke_lease`]; then the release is repeated in the background, until the lease expires.
    pub async fn release(self) -> Result<(), Error> {
        let mut unheld = Unheld(None);
        let lock = unheld.0.insert(self);

        let revoked = match lock.client.revoke_lease(lock.lease.id).await {
            Err(error) if error.kind() != ErrorKind::NoSuchLease => Err(error),
            Ok(_) | Err(_) => Ok(()),
        };

        unheld.0.take_if(|lock| revoked.is_ok() || lock.is_lost());
        revoked
    }

    /// The key before its own in the queue, and the revision at which it was there. `None` if its own is the oldest.
    async fn predecessor(&self, name: &[u8]) -> Result<Option<(Bytes, Revision)>, Error> {
        let (claims, revision) = loop {
            match self.client.claims(name).await {
                // While the lease lives, so does its key.
                Err(error) if error.is_temporary() && !self.is_lost() => sleep(RETRY_PAUSE).await,
                claims => break claims?,
            }
        };
        if self.is_lost() || !claims.iter().any(|claim| claim.key == self.key) {
            return Err(Error::new(ErrorKind::NoSuchLease, "the lease expired while waiting for the lock; retry"));
        }
        let before = claims.into_iter().filter(|claim| claim.create_revision < self.token);
        Ok(before.max_by_key(|claim| claim.create_revision).map(|before| (before.key, revision)))
    }
}

impl Client {
    /// Waits until `key` is deleted at `from` or later, or until that cannot be told.
    async fn wait_for_delete(&self, key: Bytes, from: Revision) {
        let Ok(mut watch) = self.watch_keys(KeysWatchRequest::key(key).starting_at(from)).await else { return };
        while let Ok(notice) = watch.next().await {
            if matches!(&notice, KeysNotice::Change(change) if change.current.is_none()) {
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_of_other_locks_do_not_count() {
        assert!(is_claim(b"jobs/", b"jobs/00000000000000ff"));
        for other in ["jobs/a/00000000000000ff", "jobs/ff", "jobs/00000000000000fx", "job/00000000000000ff", ""] {
            assert!(!is_claim(b"jobs/", other.as_bytes()), "{other}");
        }
    }
}
