//! Granting, renewing, revoking and listing leases.

#![expect(clippy::wildcard_enum_match_arm, reason = "any other response is unexpected, in later versions too")]

use std::time::Duration;

use bytes::Bytes;
use kv_store::api::Consistency;
use kv_store::ops::{OpResult, Read, Write};
use kv_store::{Command, Details, Effect, Found, LeaseId, LeaseInfo, Outcome, Query, ReadOptions, Revision};

use super::txn::OpResponse;
use super::{Detailed, WriteResponse};
use crate::call::request::When;
use crate::client::{Client, unexpected};
use crate::error::Error;
#[cfg(doc)]
use crate::error::ErrorKind;

/// A lease that was just granted or renewed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lease {
    /// Its ID.
    pub id: LeaseId,
    /// Its full TTL.
    pub ttl: Duration,
}

/// All leases.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leases {
    /// The leases, in the order of their IDs.
    pub leases: Vec<LeaseInfo>,
    /// The store's revision at the read.
    pub revision: Revision,
}

/// One lease with its keys.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LeaseDetails {
    /// The lease, with the time that it has left.
    pub lease: LeaseInfo,
    /// Its keys, in order, if they were requested.
    pub keys: Vec<Bytes>,
    /// The store's revision at the read.
    pub revision: Revision,
}

/// # Leases
impl Client {
    /// Grants a lease: its keys expire unless it is kept alive every `ttl`, counted in milliseconds of cluster time. The TTL
    /// does not run while there is no leader.
    pub async fn grant_lease(&self, ttl: Duration) -> Result<WriteResponse<Lease>, Error> {
        self.write_for(Command::GrantLease { ttl_ms: ttl_ms(ttl) }, leased).await
    }

    /// Grants a lease as [`Client::grant_lease`] does, with this ID, or else with one below 2^63. This needs feature level 3.
    pub async fn grant_lease_with_id(&self, id: Option<LeaseId>, ttl: Duration) -> Result<WriteResponse<Lease>, Error> {
        let Outcome { revision, effect } = self.write_op(Write::GrantLease { id, ttl_ms: ttl_ms(ttl) }).await?;
        Ok(WriteResponse { result: leased(effect).map_err(|other| unexpected(&other).in_doubt(true))?, revision })
    }

    /// Renews a lease, so that it has its full TTL again.
    ///
    /// # Errors
    /// [`ErrorKind::NoSuchLease`] for an unknown lease.
    pub async fn keep_alive(&self, id: LeaseId) -> Result<WriteResponse<Lease>, Error> {
        self.write_for(Command::KeepAlive { id }, leased).await
    }

    /// Revokes a lease and deletes its keys; the result is their number. That is one revision, as with
    /// [`Client::delete_prefix`].
    ///
    /// # Errors
    /// [`ErrorKind::NoSuchLease`] for an unknown lease.
    pub async fn revoke_lease(&self, id: LeaseId) -> Result<WriteResponse<u64>, Error> {
        self.delete_in_batches(Command::RevokeLease { id }).await
    }

    /// Reads a lease, and also its keys if `with_keys` is set. Listing the keys needs the role `root`.
    pub async fn lease(&self, id: LeaseId, with_keys: bool) -> Result<LeaseDetails, Error> {
        let (mut keys, mut keys_from) = (Vec::new(), with_keys.then(Bytes::new));
        loop {
            let OpResponse { mut results, revision } =
                self.read_op(Read::Lease { id, keys_from }, Consistency::Linearizable).await?;
            let Some(OpResult::Lease(page)) = results.pop() else { return Err(unexpected(&results)) };
            keys.extend(page.keys);
            keys_from = page.next;
            if keys_from.is_none() {
                return Ok(LeaseDetails { lease: page.lease, keys, revision });
            }
        }
    }

    /// Lists all granted leases.
    pub async fn leases(&self) -> Result<Leases, Error> {
        Ok(self.leases_with(ReadOptions::default(), Consistency::Linearizable).await?.found)
    }

    /// Lists the leases that the first endpoint knows, without asking a leader. For a gateway.
    pub async fn local_leases(&self) -> Result<Leases, Error> {
        Ok(self.leases_with(ReadOptions::default(), Consistency::Local).await?.found)
    }

    /// Lists all granted leases, with the first keys of each in [`Details::lease_keys`].
    pub async fn leases_with_keys(&self) -> Result<Detailed<Leases>, Error> {
        self.leases_with(ReadOptions::with_details(), Consistency::Linearizable).await
    }

    async fn leases_with(&self, options: ReadOptions, consistency: Consistency) -> Result<Detailed<Leases>, Error> {
        let (mut all, mut from, mut all_details) = (Vec::new(), None, Some(Details::default()));
        loop {
            let (answer, details) = self.read_with(Query::Leases { from }, When::Now(consistency), options).await?;
            match answer.found {
                Found::Leases { leases, next } => {
                    all.extend(leases);
                    from = next;
                }
                other => return Err(unexpected(&other)),
            }
            // The details are of use only if every page has them.
            all_details = all_details.zip(details).map(|(mut all, more)| {
                all.lease_keys.extend(more.lease_keys);
                all
            });
            if from.is_none() {
                let found = Leases { leases: all, revision: answer.revision };
                return Ok(Detailed { found, details: all_details });
            }
        }
    }
}

/// Converts a TTL to milliseconds. One that does not fit stays too long, so that the servers reject it.
pub(super) fn ttl_ms(ttl: Duration) -> u64 {
    u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX)
}

fn leased(effect: Effect) -> Result<Lease, Effect> {
    match effect {
        Effect::Leased { id, ttl_ms } => Ok(Lease { id, ttl: Duration::from_millis(ttl_ms) }),
        other => Err(other),
    }
}
