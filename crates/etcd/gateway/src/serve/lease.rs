//! The service `Lease`.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use etcd_api::{
    Empty, HeaderResponse, LeaseGrantRequest, LeaseId, LeaseLeasesResponse, LeaseResponse, LeaseTimeToLiveRequest,
    LeaseTimeToLiveResponse, Status,
};
use kv_client::{Detailed, Error, ErrorKind, Lease, Leases, WriteResponse};
use tokio_util::task::AbortOnDropHandle;

use super::Call;
use super::rights::{self, Readable};
use crate::allowance::Taken;
use crate::node::Identity;
use crate::translate::{auth, errors, lease_id, lease_number, number};
use crate::transport::{RequestStream, Sink};

/// The shortest TTL, as in etcd with its default election timeout.
const MIN_TTL_SECONDS: i64 = 2;
/// How many leases of one stream are renewed at a time. Each renewal is an entry of the log.
const MAX_RENEWALS: usize = 256;

pub(crate) async fn grant(call: Call, request: LeaseGrantRequest) -> Result<LeaseResponse, Status> {
    let ttl = Duration::from_secs(request.ttl.max(MIN_TTL_SECONDS).cast_unsigned());
    let granted = call.client().await?.grant_lease_with_id(lease_id(request.id), ttl).await;
    granted.map(|granted| response(&call, granted)).map_err(|error| call.failure(error))
}

pub(crate) async fn revoke(call: Call, request: LeaseId) -> Result<HeaderResponse, Status> {
    let revoked = call.client().await?.revoke_lease(lease_id(request.id).ok_or(errors::LEASE_NOT_FOUND)?).await;
    revoked.map(|revoked| call.done(revoked.revision)).map_err(|error| call.failure(error))
}

/// Responds to each request, in order.
pub(crate) async fn keep_alive(call: Call, mut requests: RequestStream, mut sink: Sink) -> Result<(), Status> {
    let renewer = Arc::new(Renewer { call, was_accepted: AtomicBool::new(false), lasting: OnceLock::new() });
    let (mut renewals, mut has_more) = (VecDeque::new(), true);
    while has_more || !renewals.is_empty() {
        let has_room = has_more && renewals.len() < MAX_RENEWALS;
        tokio::select! {
            request = requests.next::<LeaseId>(), if has_room => match request? {
                Some(request) => {
                    let slot = renewer.call.origin.renewals.take(1).await;
                    let renewal = Arc::clone(&renewer).renew(request.id, slot);
                    renewals.push_back(AbortOnDropHandle::new(tokio::spawn(renewal)));
                }
                None => has_more = false,
            },
            Some(renewed) = async { Some(renewals.front_mut()?.await) } => {
                renewals.pop_front();
                sink.send(&renewed.map_err(|_| errors::STOPPED)??).await?;
            }
        }
    }
    Ok(())
}

/// Renews the leases of one stream. Some clients never log in again for a stream, so an open one outlasts its token, and the
/// enabling of users. It ends with its user, or the user's rights.
struct Renewer {
    call: Call,
    /// Whether the call's own identity has renewed a lease.
    was_accepted: AtomicBool,
    /// The identity after that one has ended.
    lasting: OnceLock<Identity>,
}

impl Renewer {
    /// A lease that has ended is no error, but has a TTL of 0.
    async fn renew(self: Arc<Self>, number: i64, _slot: Taken) -> Result<LeaseResponse, Status> {
        let call = &self.call;
        if let Some(id) = lease_id(number) {
            let identity = self.lasting.get().unwrap_or(&call.identity);
            let mut renewed =
                call.node.shared_client(identity)?.on_behalf_of(call.origin.caller.address).keep_alive(id).await;
            if renewed.as_ref().is_err_and(Error::is_unauthenticated) && self.was_accepted.load(Ordering::Relaxed) {
                let lasting = self.lasting.get_or_init(|| lasting_identity(&call.identity));
                renewed =
                    call.node.shared_client(lasting)?.on_behalf_of(call.origin.caller.address).keep_alive(id).await;
            }
            match renewed {
                Ok(renewed) => {
                    self.was_accepted.store(true, Ordering::Relaxed);
                    return Ok(response(call, renewed));
                }
                Err(error) if error.kind() == ErrorKind::NoSuchLease => {}
                Err(error) => return Err(call.failure(error)),
            }
        }
        Ok(LeaseResponse { header: call.present_header().await?, id: number, ttl: 0 })
    }
}

/// The identity that has the rights which `accepted` had. Before users were enabled, everybody could renew every lease.
pub(super) fn lasting_identity(accepted: &Identity) -> Identity {
    match accepted {
        Identity::Token(token) => Identity::User(auth::parts(token).0),
        Identity::Anonymous => Identity::Owner,
        Identity::User(_) | Identity::Owner => accepted.clone(),
    }
}

/// An unknown lease is no error, but has a TTL of -1.
pub(crate) async fn time_to_live(
    call: Call,
    request: LeaseTimeToLiveRequest,
) -> Result<LeaseTimeToLiveResponse, Status> {
    if let Some(id) = lease_id(request.id) {
        let is_limited = request.keys && rights::limited_account(&call).await?.is_some();
        let client = if is_limited { rights::owner(&call)? } else { call.client().await? };
        match client.lease(id, request.keys).await {
            Ok(found) => {
                if is_limited {
                    Readable::of(&call).await?.check(&found.keys)?;
                }
                return Ok(LeaseTimeToLiveResponse {
                    header: call.header(found.revision),
                    id: request.id,
                    ttl: number(found.lease.left_ms / 1_000),
                    granted_ttl: seconds(found.lease.ttl_ms),
                    keys: found.keys,
                });
            }
            Err(error) if error.kind() == ErrorKind::NoSuchLease => {}
            Err(error) => return Err(call.failure(error)),
        }
    }
    Ok(LeaseTimeToLiveResponse { header: call.present_header().await?, id: request.id, ttl: -1, ..Default::default() })
}

pub(crate) async fn list(call: Call, _: Empty) -> Result<LeaseLeasesResponse, Status> {
    let mut found = match rights::limited_account(&call).await? {
        Some(_) => list_if_readable(&call).await?,
        None if call.view.is_cut_off() => {
            call.plain_client()?.local_leases().await.map_err(|error| call.failure(error))?
        }
        None => call.client().await?.leases().await.map_err(|error| call.failure(error))?,
    };

    // As in etcd, the first to expire comes first.
    found.leases.sort_by_key(|lease| lease.left_ms);
    let leases = found.leases.iter().map(|lease| LeaseId { id: lease_number(lease.id) }).collect();
    Ok(LeaseLeasesResponse { header: call.header(found.revision), leases })
}

/// As in etcd, a user may list the leases only if it may read the keys of all of them.
async fn list_if_readable(call: &Call) -> Result<Leases, Status> {
    let owner = rights::owner(call)?;
    let Detailed { found, details, .. } = owner.leases_with_keys().await.map_err(errors::of)?;
    let readable = Readable::of(call).await?;

    let mut first_keys = details.unwrap_or_default().lease_keys.into_iter();
    for lease in &found.leases {
        let keys = first_keys.next().unwrap_or_default();
        readable.check(&keys)?;
        if keys.len() as u64 == lease.keys {
            continue;
        }
        match owner.lease(lease.id, true).await {
            Ok(whole) => readable.check(&whole.keys)?,
            Err(error) if error.kind() == ErrorKind::NoSuchLease => {}
            Err(error) => return Err(errors::of(error)),
        }
    }
    Ok(found)
}

fn response(call: &Call, WriteResponse { result, revision }: WriteResponse<Lease>) -> LeaseResponse {
    let ttl = seconds(u64::try_from(result.ttl.as_millis()).unwrap_or(u64::MAX));
    LeaseResponse { header: call.header(revision), id: lease_number(result.id), ttl }
}

/// Rounded up: 0 would mean that the lease has ended, and a native client may grant less than a second.
const fn seconds(ttl_ms: u64) -> i64 {
    number(ttl_ms.div_ceil(1_000))
}
