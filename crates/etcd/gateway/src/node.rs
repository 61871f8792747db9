//! The node behind the gateway: its native clients, and its status for the header of each response.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::ThreadId;
use std::time::Duration;

use etcd_api::{ResponseHeader, Status};
use kv_client::{Client, Credentials, Detailed, Details, NodeStatus, Revision};
use kv_store::auth::ROOT;
use raft_net::internal::Workers;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore, SemaphorePermit};
use tokio::time::Instant;

use crate::allowance::{Allowance, Total};
use crate::reading::remainders::Remainders;
use crate::settings::Settings;
use crate::translate::{auth, errors, number};

/// How long the status is used before the node is asked again.
const STATUS_AGE: Duration = Duration::from_millis(200);
/// A shared client without a call for this long is closed.
const IDLE_LIMIT: Duration = Duration::from_secs(60);

/// How many streams connect to the node at a time. After a failover thousands arrive at once, and their handshakes would
/// time out behind each other.
const MAX_OPENING: usize = 64;
/// How many requests all streams of watches together read ahead. Each may be a read at the node, which takes eight times as many.
const MAX_READ_AHEAD: usize = 8_192;
/// etcd's default, on which the limits that its clients know are based.
const ETCD_ELECTION_TIMEOUT: Duration = Duration::from_secs(1);
/// A stream that needs a leader checks once per election timeout that there is one. As in etcd, so many checks in a row may find none.
const LEADER_CHECKS: u32 = 3;
/// How many leases all connections together renew at a time.
const MAX_RENEWING: usize = 2_048;
/// How many bytes of large writes they have at the node. That is three quarters of what it takes.
const MAX_WRITING_BYTES: usize = 48 << 20;
/// How many bytes of large revisions all watches in JSON together join into single chunks at a time.
const MAX_JOINING_BYTES: usize = 48 << 20;

/// Who is at the other end of a [`Connection`](crate::Connection), as far as its address and certificate show.
#[derive(Clone, Debug, Default)]
pub struct Caller {
    /// Its address; `None` for a native client that many connections share.
    pub address: Option<SocketAddr>,
    /// Whether the connection uses TLS.
    pub is_encrypted: bool,
    /// The common name of its verified certificate.
    pub user: Option<String>,
}

/// Returns a client that stays with the node and acts as `Caller`, or with these credentials; `None` if there are too many.
/// One for a caller without an address is shared, and writes many times.
pub type Connect = Box<dyn Fn(&Caller, Option<Credentials>) -> Option<Client> + Send + Sync>;

/// Whom a call acts as. Calls of the same identity share a client, and so a connection and a session.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Identity {
    Anonymous,
    /// A user whose certificate, or token, was verified before.
    User(String),
    Token(String),
    /// The node itself, which has all rights. No request has this identity.
    Owner,
}

/// One connection, and what it may have in progress at the node.
#[derive(Debug)]
pub(crate) struct Origin {
    pub(crate) caller: Caller,
    /// In leases.
    pub(crate) renewals: Arc<Allowance>,
    /// In bytes.
    pub(crate) writes: Arc<Allowance>,
}

/// What each response says of the node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NodeView {
    cluster_id: u64,
    member_id: u64,
    term: u64,
    pub(crate) revision: Revision,
    pub(crate) has_leader: bool,
    /// Until it has, its state may be older than what it has served before its restart. A member of etcd answers nothing meanwhile.
    pub(crate) has_caught_up: bool,
    /// Whether it was removed or quarantined, so that its clients must use another node.
    pub(crate) is_outside: bool,
}

/// How far the checks for a leader have come. They go on when the stream that makes them ends.
struct LeaderChecks {
    due: Instant,
    misses: u32,
}

/// The raftd node in this process, as the gateway reaches it: through native clients.
pub(crate) struct LocalNode {
    connect: Connect,
    pub(crate) settings: Settings,
    opening: Semaphore,
    reading_ahead: Arc<Semaphore>,
    renewing: Arc<Total>,
    writing: Arc<Total>,
    joining: Arc<Semaphore>,
    /// With the time of their last use. Each thread has its own, as a connection belongs to the runtime that opened it.
    shared: Mutex<HashMap<(ThreadId, Identity), (Client, Instant)>>,
    /// With the time at which it was requested.
    view: Mutex<Option<(NodeView, Instant)>>,
    /// Held while the node is asked, so that many calls share one request.
    asking: tokio::sync::Mutex<()>,
    /// Held by the one stream that checks for a leader on behalf of all.
    leader_checks: tokio::sync::Mutex<Option<LeaderChecks>>,
    leader_lost: Notify,
    remainders: Mutex<Remainders>,
    /// Held while a snapshot is prepared and sent.
    pub(crate) exporting: tokio::sync::Mutex<()>,
    /// Writes and reads the file of a snapshot.
    pub(crate) export_thread: Workers,
}

impl LocalNode {
    pub(crate) fn new(connect: Connect, settings: Settings) -> Arc<Self> {
        Arc::new(Self {
            connect,
            settings,
            opening: Semaphore::new(MAX_OPENING),
            reading_ahead: Arc::new(Semaphore::new(MAX_READ_AHEAD)),
            renewing: Total::new(MAX_RENEWING),
            writing: Total::new(MAX_WRITING_BYTES),
            joining: Arc::new(Semaphore::new(MAX_JOINING_BYTES)),
            shared: Mutex::default(),
            view: Mutex::default(),
            asking: tokio::sync::Mutex::default(),
            leader_checks: tokio::sync::Mutex::default(),
            leader_lost: Notify::new(),
            remainders: Mutex::default(),
            exporting: tokio::sync::Mutex::default(),
            export_thread: Workers::new("raftd-export", 1),
        })
    }

    /// What the limits for waiting on other nodes follow from: the node's election timeout, or etcd's if that is longer.
    pub(crate) fn patience(&self) -> Duration {
        ETCD_ELECTION_TIMEOUT.max(self.settings.election_timeout)
    }

    /// Whether a caller may send a password or a token.
    pub(crate) fn takes_secrets_from(&self, caller: &Caller) -> bool {
        let is_local = caller.address.is_none_or(|address| address.ip().to_canonical().is_loopback());
        caller.is_encrypted || is_local || self.settings.allows_plaintext_passwords
    }

    /// The counts that are known for the next pages of lists.
    pub(crate) fn remainders(&self) -> MutexGuard<'_, Remainders> {
        lock(&self.remainders)
    }

    /// The client that all calls of `identity` share.
    pub(crate) fn shared_client(&self, identity: &Identity) -> Result<Client, Status> {
        let (now, key) = (Instant::now(), (std::thread::current().id(), identity.clone()));
        if let Some((client, used)) = lock(&self.shared).get_mut(&key).filter(|(_, used)| now < *used + IDLE_LIMIT) {
            *used = now;
            return Ok(client.clone());
        }
        lock(&self.shared).retain(|_, (_, used)| now < *used + IDLE_LIMIT);
        let caller = match identity {
            Identity::Anonymous | Identity::Token(_) => Caller::default(),
            Identity::User(user) => Caller { address: None, is_encrypted: true, user: Some(user.clone()) },
            Identity::Owner => Caller { address: None, is_encrypted: false, user: Some(ROOT.to_owned()) },
        };
        let client = self.own_client(&caller, identity)?;
        Ok(lock(&self.shared).entry(key).or_insert((client, now)).0.clone())
    }

    /// A client for one call, which the node knows by its address.
    pub(crate) fn own_client(&self, caller: &Caller, identity: &Identity) -> Result<Client, Status> {
        let credentials = if let Identity::Token(token) = identity { Some(auth::credentials(token)) } else { None };
        self.client_with(caller, credentials)
    }

    /// If there is no room for a client, the shared one that was idle longest makes some.
    pub(crate) fn client_with(&self, caller: &Caller, credentials: Option<Credentials>) -> Result<Client, Status> {
        let evict_and_connect = || {
            let mut shared = lock(&self.shared);
            let (idlest, _) = shared.iter().min_by_key(|(_, (_, used))| *used)?;
            let idlest = idlest.clone();
            shared.remove(&idlest);
            (self.connect)(caller, credentials.clone())
        };
        (self.connect)(caller, credentials.clone()).or_else(evict_and_connect).ok_or(errors::TOO_MANY_CLIENTS)
    }

    /// Room for one more call that waits for events. Each has a connection to the node.
    pub(crate) fn stream_slot(&self) -> Result<OwnedSemaphorePermit, Status> {
        Arc::clone(&self.settings.stream_slots).try_acquire_owned().map_err(|_| errors::TOO_MANY_STREAMS)
    }

    /// Waits until one more stream may connect to the node.
    pub(crate) async fn turn_to_open(&self) -> SemaphorePermit<'_> {
        self.opening.acquire().await.expect("it is never closed")
    }

    /// Room for a request that a stream of watches reads before its turn, if there is any.
    pub(crate) fn slot_to_read_ahead(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.reading_ahead).try_acquire_owned().ok()
    }

    pub(crate) fn origin(&self, caller: Caller) -> Arc<Origin> {
        Arc::new(Origin { caller, renewals: Allowance::of(&self.renewing), writes: Allowance::of(&self.writing) })
    }

    /// Waits for room to join a response of this size in memory.
    pub(crate) async fn room_to_join(&self, size_bytes: usize) -> OwnedSemaphorePermit {
        let permits = u32::try_from(size_bytes.min(MAX_JOINING_BYTES)).unwrap_or(u32::MAX);
        Arc::clone(&self.joining).acquire_many_owned(permits).await.expect("the semaphore is never closed")
    }

    /// Closes the shared client of a token that is not valid.
    pub(crate) fn forget(&self, identity: &Identity) {
        lock(&self.shared).remove(&(std::thread::current().id(), identity.clone()));
    }

    /// The node's status of a moment ago.
    pub(crate) async fn view(&self) -> Result<NodeView, Status> {
        // Each of these ends in a moment, and calls must learn that at once.
        let is_waiting = |view: &NodeView| !view.has_leader || !view.has_caught_up || view.revision == Revision(0);
        self.view_if(|view, age| age < STATUS_AGE && !is_waiting(view)).await
    }

    /// The node's status, at most `max_age` old. Thousands of waiting calls share one request.
    pub(crate) async fn view_within(&self, max_age: Duration) -> Result<NodeView, Status> {
        self.view_if(|_, age| age < max_age).await
    }

    async fn view_if(&self, is_recent: impl Fn(&NodeView, Duration) -> bool) -> Result<NodeView, Status> {
        let began = Instant::now();
        // One that was requested after this call began is as good as its own, so a crowd of calls does not ask one by one.
        let recent = || lock(&self.view).filter(|(view, at)| *at > began || is_recent(view, began - *at));
        if let Some((view, _)) = recent() {
            return Ok(view);
        }

        let ask = async {
            let _alone = self.asking.lock().await;
            if let Some((view, _)) = recent() {
                return Ok(view);
            }

            let requested = Instant::now();
            let status = self.shared_client(&Identity::Anonymous)?.node_status().await;
            let Detailed { found, details, .. } = status.map_err(errors::of)?;
            let view = NodeView::of(&found, &details.unwrap_or_default());
            *lock(&self.view) = Some((view, requested));
            Ok(view)
        };
        // Boxed, so that the future of every call stays small.
        Box::pin(ask).await
    }

    /// As of the node's latest status.
    pub(crate) fn has_caught_up(&self) -> bool {
        lock(&self.view).is_some_and(|(view, _)| view.has_caught_up)
    }

    /// Returns once the node has had no leader for longer than an election takes.
    pub(crate) async fn leader_lost(&self) {
        tokio::select! {
            biased;
            () = self.leader_lost.notified() => {}
            () = self.check_until_leader_is_lost() => self.leader_lost.notify_waiters(),
        }
    }

    async fn check_until_leader_is_lost(&self) {
        let mut shared = self.leader_checks.lock().await;
        // Those of streams that ended long ago say nothing about the present.
        shared.take_if(|checks| checks.due.elapsed() > self.patience());
        let checks = shared.get_or_insert_with(|| LeaderChecks { due: Instant::now() + self.patience(), misses: 0 });

        while checks.misses < LEADER_CHECKS {
            tokio::time::sleep_until(checks.due).await;
            let has_leader = self.view_within(STATUS_AGE).await.is_ok_and(|view| view.has_leader);
            let misses = if has_leader { 0 } else { checks.misses + 1 };
            *checks = LeaderChecks { due: Instant::now() + self.patience(), misses };
        }
        *shared = None;
    }
}

impl NodeView {
    pub(crate) fn of(status: &NodeStatus, details: &Details) -> Self {
        let cluster = status.cluster.as_deref().and_then(|cluster| u128::from_str_radix(cluster, 16).ok());
        Self {
            // Its lower half.
            cluster_id: cluster.unwrap_or_default() as u64,
            member_id: status.id,
            term: status.term,
            revision: status.revision,
            has_leader: status.leader.is_some(),
            has_caught_up: details.own_data.as_ref().is_none_or(|data| data.later_entries.is_none()),
            is_outside: matches!(&*status.role, "removed" | "displaced" | "quarantined"),
        }
    }

    /// Whether it has served with a leader, and has none now. A member of etcd then still serves what it knows itself.
    pub(crate) const fn is_cut_off(self) -> bool {
        self.has_caught_up && !self.has_leader
    }

    /// The header of a response at `revision`. An empty store is at revision 1 for etcd's clients.
    pub(crate) fn header(self, revision: Revision) -> Option<ResponseHeader> {
        let Self { cluster_id, member_id, term, .. } = self;
        Some(ResponseHeader { cluster_id, member_id, revision: number(revision.0).max(1), raft_term: term })
    }
}

/// Each value is replaced whole, so a panic elsewhere does no harm.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
