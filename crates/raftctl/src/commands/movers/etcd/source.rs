//! The reads of an import from etcd. Once etcd has answered, a lost connection is retried without a limit.

use std::time::Duration;

use bytes::Bytes;
use etcd_api::{
    AuthenticateResponse, Client, Code, Empty, Event, KeyValue, LeaseLeasesResponse, LeaseTimeToLiveRequest,
    LeaseTimeToLiveResponse, Login, Message, Method, RangeRequest, RangeResponse, Responses, Status,
    WatchCreateRequest, WatchRequest, WatchResponse, sort_order, sort_target,
};
use kv_client::Keys;
use kv_store::ops::MAX_OP_PARTS;
use raft_net::Encryption;
use raft_tls::Context;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::error::ImportError;
use super::plan::Plan;
use super::tally::SharedTally;
use crate::dial;
use crate::password;

/// The pause before another attempt.
const RETRY_PAUSE: Duration = Duration::from_millis(250);
/// How often etcd is asked for its revision during a watch. That gives the lag, and finds a member that hangs.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);
/// How long the revisions that have arrived are collected for one transaction, at most.
const COLLECTING: Duration = Duration::from_millis(2);
/// The size of a page that the number of its keys aims at, on a narrow link and on a wide one. etcd limits only that number.
const PAGE_BYTES: (usize, usize) = (1 << 20, 8 << 20);
/// The fewest and most keys of a page. etcd walks all further keys for each page, so small pages are slow.
const PAGE_KEYS: (usize, usize) = (16, 10_000);

pub(super) struct Source<'a> {
    plan: &'a Plan,
    tally: &'a SharedTally,
    tls: Option<Context>,
    login: Option<Login>,
    timeout: Duration,
    /// How many connections have failed; selects the endpoint.
    failures: usize,
    /// Known once etcd has answered.
    cluster_id: Option<u64>,
    client: Option<Client>,
    watch: Option<Watch>,
}

struct Watch {
    responses: Responses<WatchResponse>,
    /// Keeps the stream open.
    _requests: mpsc::Sender<WatchRequest>,
    probe_at: Instant,
    has_events_since_probe: bool,
}

/// The keys of etcd at one revision, as far as needed to recognise them.
///
/// A watch of a prefix is silent about other revisions, and etcd before 3.4.25 may answer a request for progress ahead of
/// the events.
pub(super) struct Goal {
    pub(super) revision: i64,
    last_written: i64,
    keys: i64,
}

impl Goal {
    /// After the last write of a surviving key only the others change, and the count shows whether any of them is left.
    pub(super) const fn is_reached(&self, applied: i64, keys: i64) -> bool {
        applied >= self.revision || (applied >= self.last_written && keys == self.keys)
    }
}

/// Reads all keys of one revision, a page at a time.
pub(super) struct Pager {
    revision: i64,
    /// `None` after the last page.
    from: Option<Bytes>,
    limit: usize,
}

impl Pager {
    pub(super) fn new(plan: &Plan, revision: i64) -> Self {
        Self { revision, from: Some(plan.prefix.clone()), limit: PAGE_KEYS.0 }
    }

    /// Returns the next range, and the keys in it. The ranges leave no gaps.
    pub(super) async fn next(&mut self, source: &mut Source<'_>) -> Result<Option<(Keys, Vec<KeyValue>)>, ImportError> {
        let Some(from) = self.from.take() else { return Ok(None) };
        let began = Instant::now();
        let RangeResponse { kvs, more, .. } = loop {
            let request = RangeRequest { revision: self.revision, limit: self.limit as i64, ..source.keys_from(&from) };
            match source.range(request).await {
                Err(ImportError::Etcd(status))
                    if status.code == Code::ResourceExhausted && self.limit > PAGE_KEYS.0 =>
                {
                    self.limit = PAGE_KEYS.0;
                }
                page => break page?,
            }
        };
        if let Some(last) = kvs.last().filter(|_| more) {
            self.from = Some([&last.key[..], &[0]].concat().into());
            let size_bytes: usize = kvs.iter().map(|item| item.key.len() + item.value.len()).sum();
            let page_bytes = next_page_bytes(size_bytes, began.elapsed(), source.timeout);
            self.limit =
                (page_bytes / (1 + size_bytes / kvs.len())).min(4 * self.limit).clamp(PAGE_KEYS.0, PAGE_KEYS.1);
        }
        let to = self.from.clone().or_else(|| Keys::Prefix(source.plan.prefix.clone()).end());
        Ok(Some((Keys::Range { from, to }, kvs)))
    }
}

/// The size of a page that arrives in half the timeout, if the last one had `size_bytes` and `took` so long. A page that times
/// out is requested again.
fn next_page_bytes(size_bytes: usize, took: Duration, timeout: Duration) -> usize {
    let in_time = size_bytes as u128 * (timeout / 2).as_micros() / took.as_micros().max(1);
    usize::try_from(in_time).unwrap_or(usize::MAX).clamp(PAGE_BYTES.0, PAGE_BYTES.1)
}

impl<'a> Source<'a> {
    /// Reads the certificates and the password.
    pub(super) fn new(plan: &'a Plan, timeout: Duration, tally: &'a SharedTally) -> Result<Self, ImportError> {
        let (tls, login) = (tls(plan).map_err(ImportError::Usage)?, login(plan).map_err(ImportError::Usage)?);
        Ok(Self { plan, tally, tls, login, timeout, failures: 0, cluster_id: None, client: None, watch: None })
    }

    /// Returns a revision, by default the current one, and the number of keys at it.
    pub(super) async fn count(&mut self, at: Option<i64>) -> Result<(i64, i64), ImportError> {
        let keys = self.keys_from(&self.plan.prefix);
        let response = self.range(RangeRequest { revision: at.unwrap_or(0), count_only: true, ..keys }).await?;
        Ok((at.unwrap_or_else(|| revision_of(&response)), response.count))
    }

    /// Whether it is the cluster with this ID, which shows etcd's clients the lower half of that. It must have answered.
    pub(super) fn is_cluster(&self, id: &str) -> bool {
        u128::from_str_radix(id, 16).is_ok_and(|id| self.cluster_id == Some(id as u64))
    }

    /// Describes the keys as they are now.
    pub(super) async fn goal(&mut self) -> Result<Goal, ImportError> {
        // Without a prefix every revision has an event, so etcd need not sort its keys.
        if self.plan.prefix.is_empty() {
            let (revision, keys) = self.count(None).await?;
            return Ok(Goal { revision, last_written: revision, keys });
        }
        let newest = RangeRequest {
            limit: 1,
            keys_only: true,
            sort_target: sort_target::MOD,
            sort_order: sort_order::DESCEND,
            ..self.keys_from(&self.plan.prefix)
        };
        let response = self.range(newest).await?;
        let last_written = response.kvs.first().map_or(0, |item| item.mod_revision);
        Ok(Goal { revision: revision_of(&response), last_written, keys: response.count })
    }

    /// Waits for whole revisions after `applied`, and returns their events and the last of them. Cancelling it loses
    /// nothing.
    pub(super) async fn events_after(&mut self, applied: i64) -> Result<(Vec<Event>, i64), ImportError> {
        loop {
            // Taken, so that cancelling drops the watch along with its events: the next one repeats them.
            let watch = match self.watch.take() {
                Some(watch) => Ok(watch),
                None => self.start_watch(applied).await?,
            };
            let collected = match watch {
                Ok(watch) => self.collect(watch, applied).await?,
                Err(status) => Err(status),
            };
            match collected {
                Ok(events) => return Ok(events),
                Err(status) => self.recover(status).await?,
            }
        }
    }

    /// The inner error is that of the stream, which may be retried.
    async fn start_watch(&mut self, applied: i64) -> Result<Result<Watch, Status>, ImportError> {
        let client = self.probe().await?.0;
        let RangeRequest { key, range_end, .. } = self.keys_from(&self.plan.prefix);
        let create = WatchCreateRequest {
            key,
            range_end,
            start_revision: applied + 1,
            progress_notify: true,
            ..Default::default()
        };
        let (requests, receiver) = mpsc::channel(1);
        let request = WatchRequest { create_request: Some(create), ..WatchRequest::default() };
        requests.try_send(request).expect("the channel is new");
        Ok(within(self.timeout, client.stream(Method::Watch, receiver)).await.map(|responses| Watch {
            responses,
            _requests: requests,
            probe_at: Instant::now() + PROBE_INTERVAL,
            has_events_since_probe: false,
        }))
    }

    /// Collects revisions, and keeps the watch if it works. The inner error is as in [`Self::start_watch`].
    async fn collect(
        &mut self,
        mut watch: Watch,
        applied: i64,
    ) -> Result<Result<(Vec<Event>, i64), Status>, ImportError> {
        let (mut events, mut revision, mut until) = (Vec::new(), applied, None);
        while events.len() < MAX_OP_PARTS && until.is_none_or(|until| Instant::now() < until) {
            if until.is_none() && Instant::now() >= watch.probe_at {
                let (failures, (_, current)) = (self.failures, self.probe().await?);
                if failures != self.failures {
                    // The watch is on the connection that has failed.
                    return Ok(Ok((events, revision)));
                }
                let is_busy = std::mem::take(&mut watch.has_events_since_probe);
                self.tally.change(|tally| tally.busy_revision = if is_busy { current } else { 0 });
                watch.probe_at = Instant::now() + PROBE_INTERVAL;
            }
            let response = match timeout_at(until.unwrap_or(watch.probe_at), watch.responses.next()).await {
                Err(_) => continue,
                Ok(Ok(Some(response))) => response,
                Ok(Ok(None)) => return Ok(Err(Status::new(Code::Unavailable, "the watch has ended"))),
                Ok(Err(status)) => return Ok(Err(status)),
            };
            match response {
                WatchResponse { compact_revision: 1.., .. } => return Err(ImportError::Compacted),
                WatchResponse { canceled: true, cancel_reason, .. } => {
                    let is_denied = cancel_reason.contains("permission denied");
                    let code = if is_denied { Code::PermissionDenied } else { Code::Unavailable };
                    return Ok(Err(Status::new(code, format!("the watch was cancelled: {cancel_reason}"))));
                }
                WatchResponse { created: true, .. } => {}
                WatchResponse { header, events: more, .. } => {
                    // A response without events is a periodic report that there were none.
                    let last = more.last().and_then(|event| event.kv.as_ref()).map(|item| item.mod_revision);
                    revision = revision.max(last.or(header.map(|header| header.revision)).unwrap_or_default());
                    events.extend(more);
                    watch.has_events_since_probe = true;
                    until.get_or_insert_with(|| Instant::now() + COLLECTING);
                }
            }
        }
        self.watch = Some(watch);
        Ok(Ok((events, revision)))
    }

    /// Returns a working connection, and the current revision.
    async fn probe(&mut self) -> Result<(Client, i64), ImportError> {
        let key = self.keys_from(&self.plan.prefix).key;
        let response = self.range(RangeRequest { key, count_only: true, ..RangeRequest::default() }).await?;
        Ok((self.client.clone().expect("it has just answered"), revision_of(&response)))
    }

    /// The keys with the prefix from `from` on. For etcd a zero byte stands for "no bound".
    fn keys_from(&self, from: &Bytes) -> RangeRequest {
        let unbounded = Bytes::from_static(&[0]);
        let key = if from.is_empty() { unbounded.clone() } else { from.clone() };
        let range_end = Keys::Prefix(self.plan.prefix.clone()).end().unwrap_or(unbounded);
        RangeRequest { key, range_end, ..RangeRequest::default() }
    }

    /// A lease that has ended has a TTL of -1.
    pub(super) async fn lease(&mut self, id: i64) -> Result<LeaseTimeToLiveResponse, ImportError> {
        self.call(Method::LeaseTimeToLive, &LeaseTimeToLiveRequest { id, keys: false }).await
    }

    pub(super) async fn lease_ids(&mut self) -> Result<Vec<i64>, ImportError> {
        let response: LeaseLeasesResponse = self.call(Method::LeaseLeases, &Empty {}).await?;
        Ok(response.leases.into_iter().map(|lease| lease.id).collect())
    }

    /// Calls a method until it succeeds, or fails for good.
    async fn call<R: Message>(&mut self, method: Method, request: &impl Message) -> Result<R, ImportError> {
        let mut patience = self.timeout;
        loop {
            let began = Instant::now();
            match self.try_call(method, request, patience).await {
                Ok(response) => {
                    self.tally.change(|tally| tally.outage = None);
                    return Ok(response);
                }
                Err(status) => {
                    // A large read may need longer than the timeout.
                    if self.client.is_some() && began.elapsed() >= patience {
                        patience *= 2;
                    }
                    self.recover(status).await?;
                }
            }
        }
    }

    async fn range(&mut self, request: RangeRequest) -> Result<RangeResponse, ImportError> {
        let response: RangeResponse = self.call(Method::Range, &request).await?;
        let cluster_id = response.header.as_ref().map_or(0, |header| header.cluster_id);
        if *self.cluster_id.get_or_insert(cluster_id) != cluster_id {
            let message = format!("{} belongs to another cluster than before", self.endpoint());
            return Err(ImportError::Etcd(Status::new(Code::FailedPrecondition, message)));
        }
        Ok(response)
    }

    async fn try_call<R: Message>(
        &mut self,
        method: Method,
        request: &impl Message,
        patience: Duration,
    ) -> Result<R, Status> {
        let client = match self.client.clone() {
            Some(client) => client,
            None => within(self.timeout, self.connect()).await?,
        };
        within(patience, self.client.insert(client).call(method, request)).await
    }

    /// Prepares another attempt, at the next endpoint, if one may succeed.
    async fn recover(&mut self, status: Status) -> Result<(), ImportError> {
        if status.message.contains("revision has been compacted") {
            return Err(ImportError::Compacted);
        }
        let is_transient =
            matches!(status.code, Code::Unavailable | Code::Unauthenticated | Code::Unknown | Code::Internal)
                || ["revision of auth store is old", "not supported for learner"]
                    .iter()
                    .any(|text| status.message.contains(text));
        let reason = format!("{}: {status}", self.endpoint());
        if !is_transient || (self.cluster_id.is_none() && self.failures + 1 >= self.plan.endpoints.len()) {
            return Err(ImportError::Etcd(Status::new(status.code, reason)));
        }
        self.tally.change(|tally| tally.outage = Some(reason));
        (self.client, self.watch, self.failures) = (None, None, self.failures + 1);
        sleep(RETRY_PAUSE).await;
        Ok(())
    }

    fn endpoint(&self) -> &'a str {
        self.plan.endpoints.get(self.failures % self.plan.endpoints.len()).expect("the place is below the length")
    }

    async fn connect(&self) -> Result<Client, Status> {
        let address = self.endpoint();
        let tls = self.tls.as_ref().map(|tls| tls as &dyn Encryption);
        let stream =
            dial::open(address, tls).await.map_err(|error| Status::new(Code::Unavailable, error.to_string()))?;
        // A member without a leader then ends the watch, instead of staying silent.
        let client = Client::over(stream, address, self.tls.is_some()).await?.with_metadata("hasleader", "true")?;
        let Some(login) = &self.login else { return Ok(client) };
        match client.call(Method::Authenticate, login).await {
            Ok(AuthenticateResponse { token, .. }) => client.with_metadata("token", &token),
            // etcd's own client goes on too, so that one command serves clusters with and without users.
            Err(status) if status.message.contains("authentication is not enabled") => Ok(client),
            Err(status) => Err(status),
        }
    }
}

async fn within<T>(limit: Duration, call: impl Future<Output = Result<T, Status>>) -> Result<T, Status> {
    timeout(limit, call).await.unwrap_or_else(|_| Err(Status::new(Code::Unavailable, "no response in time")))
}

fn revision_of(response: &RangeResponse) -> i64 {
    response.header.as_ref().map_or(0, |header| header.revision)
}

fn tls(plan: &Plan) -> Result<Option<Context>, String> {
    let certificates = dial::certificates(plan.ca.as_deref(), plan.identity.as_ref())?;
    Ok(certificates.map(|certificates| Context::renewing(certificates.asking_for_http2())))
}

fn login(plan: &Plan) -> Result<Option<Login>, String> {
    let Some(name) = plan.user.clone() else { return Ok(None) };
    let password = password::of_etcd(&name, plan.password_file.as_deref())?;
    let password = str::from_utf8(password.expose()).map_err(|_| "the password for etcd is not UTF-8")?;
    Ok(Some(Login { name, password: password.to_owned() }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_goal_is_reached_once_the_last_write_and_all_deletions_are_applied() {
        let goal = Goal { revision: 20, last_written: 12, keys: 3 };
        assert!(!goal.is_reached(11, 3), "a write is missing");
        assert!(!goal.is_reached(12, 4), "a deletion is missing");
        assert!(goal.is_reached(13, 3));
        assert!(goal.is_reached(21, 9), "etcd has changed since");
    }

    #[test]
    fn a_page_arrives_within_the_timeout_on_a_narrow_link() {
        let after = |took_ms| next_page_bytes(2_000_000, Duration::from_millis(took_ms), Duration::from_secs(5));
        assert_eq!([10, 2_000, 60_000].map(after), [PAGE_BYTES.1, 2_500_000, PAGE_BYTES.0]);
    }
}
