//! Requests to every node: status and state hashes. Nothing here needs a leader, and no node waits for another.

use std::collections::BTreeMap;
use std::time::Duration;

use kv_store::api::{Consistency, LeaderChange, NodeStatus, RequestBody, RequestErrorKind, Response, ResponseBody};
use kv_store::protocol::{AnnexStatus, Leaderless, SlowReplication};
use kv_store::{Details, LevelStatus, NodeMemory, NodeStatistics, Query, ReadOptions, Revision, StateHash};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use crate::api::Detailed;
use crate::call::request::{CallRequest, When};
use crate::client::{Client, unexpected};
use crate::error::{Error, ErrorKind};
use crate::net::wait::Limits;

/// How long a node may be silent, beside the round trips that its distance takes; half the timeout, if that is shorter.
const NODE_LIMIT: Duration = Duration::from_secs(1);

/// The pause before the next request to a node that has not reached a revision yet.
pub(super) const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// The whole cluster, as its reachable nodes see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterStatus {
    /// The cluster's ID, once it is formed: 32 hexadecimal digits.
    pub cluster: Option<String>,
    /// The leader, if any node knows one: that of the node with the highest term.
    pub leader: Option<u64>,
    /// The highest term seen.
    pub term: u64,
    /// The last change of leader, in the highest term.
    pub last_change: Option<LeaderChange>,
    /// Every member, by ID.
    pub nodes: Vec<NodeReport>,
}

/// One member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeReport {
    /// Its ID.
    pub id: u64,
    /// Its address for clients. If no reachable node has met it since its start: that for peers, which is the same unless
    /// it has a port for each. `None` if it is unknown.
    pub address: Option<String>,
    /// Its status; `None` if it did not respond.
    pub status: Option<NodeStatus>,
}

/// The state hashes of all members at one revision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HashReport {
    /// The revision.
    pub revision: Revision,
    /// By ID: the hash, or `None` if the member is unreachable, did not reach the revision in time, or is so far beyond it that
    /// it no longer keeps the hash.
    pub hashes: BTreeMap<u64, Option<StateHash>>,
}

impl HashReport {
    /// Whether every member responded, and all hashes are equal.
    #[must_use]
    pub fn is_equal(&self) -> bool {
        let mut hashes = self.hashes.values();
        let first = hashes.next().copied().flatten();
        first.is_some() && hashes.all(|hash| *hash == first)
    }
}

/// All that the nodes send with their status. Each map is by ID, and has the nodes that have sent its part.
#[derive(Clone, Debug)]
pub struct Overview {
    /// The roles and positions.
    pub cluster: ClusterStatus,
    /// `None` if the servers are too old to report it.
    pub level: Option<LevelStatus>,
    /// The memory.
    pub memory: BTreeMap<u64, NodeMemory>,
    /// The main metrics.
    pub statistics: BTreeMap<u64, NodeStatistics>,
    /// The data of Redis clients.
    pub redis: BTreeMap<u64, AnnexStatus>,
    /// Replication that is slow or stuck.
    pub replication: BTreeMap<u64, SlowReplication>,
    /// What explains an outage.
    pub conditions: BTreeMap<u64, NodeCondition>,
    /// The endpoints of other clusters, by cluster ID. A client talks only to the cluster that has responded first.
    pub foreign_endpoints: BTreeMap<String, Vec<String>>,
    /// The errors of the members that run, but to which this client cannot connect.
    pub rejections: BTreeMap<u64, String>,
}

/// What one node contributes to the diagnosis of an outage. For `raftctl`.
#[derive(Clone, Debug, Default)]
pub struct NodeCondition {
    /// Whether it has responded at one of the client's endpoints.
    pub is_endpoint: bool,
    /// The members without a vote, if it reports them.
    pub learners: Option<Vec<u64>>,
    /// Whether it rejects writes because the quota, its memory or its disk is full.
    pub is_full: bool,
    /// Why it cannot serve its clients.
    pub trouble: Option<String>,
    /// Why it is not ready.
    pub not_ready: Option<String>,
    /// Its wait for a leader.
    pub leaderless: Option<Box<Leaderless>>,
    /// The folders in its data directory that hold what it has given up.
    pub folders_set_aside: Vec<String>,
    /// Whether it refuses the clients on other hosts, for lack of users.
    pub refuses_other_hosts: bool,
}

/// # Status
impl Client {
    /// Returns the status of every node: first of the endpoints, then of the members they name. Takes no more than the timeout,
    /// needs no quorum, and lists members that do not respond.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`] if no node responds.
    pub async fn status(&self) -> Result<ClusterStatus, Error> {
        Ok(self.status_with_feature_level().await?.found)
    }

    /// The same with the cluster's feature level, and the members that block a higher one: [`Details::feature_level`].
    ///
    /// # Errors
    /// As [`Client::status`].
    pub async fn status_with_feature_level(&self) -> Result<Detailed<ClusterStatus>, Error> {
        Ok(self.status_with_memory().await?.0)
    }

    /// The same with the memory of each node, by ID.
    ///
    /// # Errors
    /// As [`Client::status`].
    pub async fn status_with_memory(&self) -> Result<(Detailed<ClusterStatus>, BTreeMap<u64, NodeMemory>), Error> {
        let Overview { cluster, level, memory, .. } = self.overview().await?;
        let details = level.map(|level| Details::default().with_feature_level(level));
        Ok((Detailed { found: cluster, details }, memory))
    }

    /// The same with the main metrics of each node, by ID. Embedded nodes send none.
    ///
    /// # Errors
    /// As [`Client::status`].
    pub async fn status_with_statistics(&self) -> Result<(ClusterStatus, BTreeMap<u64, NodeStatistics>), Error> {
        let Overview { cluster, statistics, .. } = self.overview().await?;
        Ok((cluster, statistics))
    }

    /// All of that at once. For `raftctl`.
    pub async fn overview(&self) -> Result<Overview, Error> {
        let mut found = self.survey().await?;

        let unanswered = members(&found).into_iter().filter(|(id, _)| !found.contains_key(id));
        let rejection =
            |(id, address): (u64, Option<String>)| Some((id, self.shared.state.cluster().rejection_at(&address?)?));
        let rejections = unanswered.filter_map(rejection).collect();

        Ok(Overview {
            rejections,
            level: feature_level(&found),
            memory: found.iter().filter_map(|(id, view)| Some((*id, *view.memory.as_deref()?))).collect(),
            statistics: found.iter_mut().filter_map(|(id, view)| Some((*id, *view.statistics.take()?))).collect(),
            redis: found.iter().filter_map(|(id, view)| Some((*id, *view.redis.as_deref()?))).collect(),
            replication: found.iter_mut().filter_map(|(id, view)| Some((*id, *view.replication.take()?))).collect(),
            conditions: found.iter().map(|(id, view)| (*id, view.condition.clone())).collect(),
            foreign_endpoints: self.shared.state.cluster().foreign_endpoints(),
            cluster: summary(found),
        })
    }

    /// Why no endpoint is ready; `None` as soon as one is. For `raftctl`.
    pub async fn why_not_ready(&self) -> Option<String> {
        let mut requests = JoinSet::new();
        for address in self.shared.state.config.endpoints.clone() {
            let client = self.clone();
            requests.spawn(async move {
                let (_, details) = client.request_with_details(&address, RequestBody::NodeStatus, NODE_LIMIT).await?;
                not_ready(&details.unwrap_or_default())
                    .map_or(Ok(()), |why| Err(format!("{address} is not ready: {why}")))
            });
        }

        let mut reasons = Vec::new();
        while let Some(response) = requests.join_next().await {
            reasons.push(response.map_err(|panic| panic.to_string()).flatten().err()?);
        }
        reasons.sort();
        Some(reasons.join("; "))
    }

    /// The status with the addresses at which this client can ask each node. Through a forwarded port or the root socket, these
    /// differ from the advertised ones.
    pub async fn status_for_dialing(&self) -> Result<ClusterStatus, Error> {
        let found = self.survey().await?;
        let advertised = members(&found);
        let mut detours = BTreeMap::new();
        for (id, view) in &found {
            let direct = advertised.get(id).and_then(Option::as_deref);
            if self.needs_detour(view, direct.unwrap_or(&view.address)).await {
                detours.insert(*id, view.address.clone());
            }
        }

        let mut cluster = summary(found);
        for node in &mut cluster.nodes {
            node.address = detours.remove(&node.id).or(node.address.take());
        }
        Ok(cluster)
    }

    /// The advertised address is better if it works, because a load balancer may lead to another node next time.
    async fn needs_detour(&self, view: &NodeView, advertised: &str) -> bool {
        if view.address == advertised {
            return false;
        }
        // A client of the root socket has its rights only there.
        if raft_net::socket_path(&view.address).is_some() {
            return true;
        }
        let is_same_node = |other: &NodeStatus| other.id == view.status.id && other.cluster == view.status.cluster;
        let response = self.request(advertised, RequestBody::NodeStatus, NODE_LIMIT).await;
        !matches!(response, Ok(ResponseBody::NodeStatus(other)) if is_same_node(&other))
    }

    /// The status of the first endpoint alone, with the members' addresses. Needs no leader and no user, and is not retried.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`] if the node does not respond.
    pub async fn node_status(&self) -> Result<Detailed<NodeStatus>, Error> {
        let (address, limit) = (self.shared.state.routing().first(), self.shared.state.config.timeout);
        match self.request_with_details(&address, RequestBody::NodeStatus, limit).await {
            Ok((ResponseBody::NodeStatus(found), details)) => Ok(Detailed { found, details }),
            Ok((other, _)) => Err(unexpected(&other)),
            Err(reason) => Err(Error::new(ErrorKind::Unavailable, reason)),
        }
    }

    /// The state hash of the first endpoint alone, at a recent revision or at its current one. Returns it with the
    /// revision; `None` if that is not reached, or too old.
    ///
    /// # Errors
    /// As [`Client::node_status`]; [`Error::is_denied`] without the role `root`.
    pub async fn node_state_hash(&self, revision: Option<Revision>) -> Result<(Revision, Option<StateHash>), Error> {
        match self.call(CallRequest::StateHash { revision }, self.deadline()).await? {
            (ResponseBody::StateHash { revision, hash }, _) => Ok((revision, hash)),
            (other, _) => Err(unexpected(&other)),
        }
    }

    /// Every node that responds, by ID.
    pub(super) async fn survey(&self) -> Result<NodeViews, Error> {
        let limit = NODE_LIMIT.min(self.shared.state.config.timeout / 2);
        let endpoints = self.shared.state.config.endpoints.clone();
        let deadline = Instant::from_std(self.deadline());
        let mut statuses = self.request_statuses(endpoints.clone(), limit).await;
        // With a slow name server the nodes may still be reachable.
        while statuses.found.is_empty() && self.shared.pool.awaits_names(&endpoints) && Instant::now() < deadline {
            statuses = self.request_statuses(endpoints.clone(), limit).await;
        }

        // A node without a leader may be a former member, whose successor has another address.
        let others: Vec<String> = members(&statuses.found)
            .into_iter()
            .filter(|(id, _)| statuses.found.get(id).is_none_or(|view| is_left_out(&statuses.found, view)))
            .filter_map(|(_, address)| address)
            .filter(|address| !statuses.addresses.contains(address))
            .collect();
        for view in self.request_statuses(others, limit).await.found.into_values() {
            statuses.add(view);
        }

        if statuses.found.is_empty() {
            let errors = statuses.errors.join("; ");
            return Err(Error::new(ErrorKind::Unavailable, format!("no node is reachable: {errors}")));
        }
        Ok(statuses.found)
    }

    /// Returns the state hash of every member at `revision`, or at that of a linearizable read now. Waits until the timeout for
    /// members that have not reached it. The data of Redis clients has no revisions, and is not in these hashes.
    ///
    /// # Errors
    /// Those of the linearizable read, and of [`Client::status`], which names the members.
    pub async fn state_hash(&self, revision: Option<Revision>) -> Result<HashReport, Error> {
        let revision = match revision {
            Some(revision) => revision,
            None => self.current_revision().await?,
        };
        let found = self.survey().await?;
        let deadline = Instant::from_std(self.deadline());
        let members = members(&found);
        let mut hashes: BTreeMap<u64, Option<StateHash>> = members.keys().map(|id| (*id, None)).collect();
        let mut requests = JoinSet::new();
        for (id, address) in members {
            let known = found.get(&id).map(|view| view.address.clone());
            let (client, Some(address)) = (self.clone(), known.or(address)) else { continue };
            requests.spawn(async move { (id, client.hash_of(&address, revision, deadline).await) });
        }
        while let Some(response) = requests.join_next().await {
            // A task that panicked has no hash, like an unreachable node.
            if let Ok((id, hash)) = response {
                hashes.insert(id, hash?);
            }
        }
        Ok(HashReport { revision, hashes })
    }

    async fn current_revision(&self) -> Result<Revision, Error> {
        let anything = Query::Scan { prefix: bytes::Bytes::new(), from: None, limit: 1, keys_only: true };
        Ok(self.read(anything, When::Now(Consistency::Linearizable)).await?.revision)
    }

    /// One node's hash at `revision`, as soon as it has reached it.
    async fn hash_of(&self, address: &str, revision: Revision, deadline: Instant) -> Result<Option<StateHash>, Error> {
        while let Some(left) = deadline.checked_duration_since(Instant::now()).filter(|left| !left.is_zero()) {
            // Requested first: a node that was beyond the revision before, and has no hash of it, will never have one.
            let has_passed = self.has_passed(address, revision, left).await;
            match self.request_hash(address, revision, left.min(NODE_LIMIT)).await.map(|response| response.body) {
                Some(Ok(ResponseBody::StateHash { hash: Some(hash), .. })) => return Ok(Some(hash)),
                Some(Err(error))
                    if matches!(error.kind, RequestErrorKind::Denied | RequestErrorKind::Unauthenticated) =>
                {
                    return Err(Error::denied(error.message));
                }
                _ if has_passed => break,
                _ => sleep(RETRY_PAUSE).await,
            }
        }
        Ok(None)
    }

    /// Unlike the status, the hash needs a user.
    async fn request_hash(&self, address: &str, revision: Revision, limit: Duration) -> Option<Response> {
        let deadline = self.deadline().into();
        let body = RequestBody::StateHash { revision: Some(revision) };
        let opened = self.shared.pool.connection(address, limit).await.ok()?;
        let limits = Limits::new(Instant::now() + limit, deadline);
        Some(self.send(&opened.connection, &body, &bytes::Bytes::new(), limits).await.ok()?.0)
    }

    /// Whether a node is beyond `revision`.
    async fn has_passed(&self, address: &str, revision: Revision, left: Duration) -> bool {
        match self.request(address, RequestBody::NodeStatus, left).await {
            Ok(ResponseBody::NodeStatus(status)) => status.revision > revision,
            Ok(
                ResponseBody::Written(_)
                | ResponseBody::Answer(_)
                | ResponseBody::StateHash { .. }
                | ResponseBody::Leadership(_)
                | ResponseBody::Members(_)
                | ResponseBody::Unwatched
                | ResponseBody::Backup(_),
            )
            | Err(_) => false,
        }
    }

    /// Requests the status of all `addresses` at once.
    async fn request_statuses(&self, addresses: Vec<String>, limit: Duration) -> Statuses {
        let mut requests = JoinSet::new();
        for address in &addresses {
            let (client, address) = (self.clone(), address.clone());
            requests.spawn(async move {
                let response = client.request_with_details(&address, RequestBody::NodeStatus, limit).await;
                (address, response)
            });
        }
        let mut statuses = Statuses { addresses, ..Statuses::default() };
        while let Some(response) = requests.join_next().await {
            match response {
                Ok((address, Ok((ResponseBody::NodeStatus(status), details)))) => {
                    let endpoints = &self.shared.state.config.endpoints;
                    statuses.add(NodeView::new(address, status, details.unwrap_or_default(), endpoints));
                }
                Ok((
                    address,
                    Ok((
                        ResponseBody::Written(_)
                        | ResponseBody::Answer(_)
                        | ResponseBody::StateHash { .. }
                        | ResponseBody::Leadership(_)
                        | ResponseBody::Members(_)
                        | ResponseBody::Unwatched
                        | ResponseBody::Backup(_),
                        _,
                    )),
                )) => statuses.errors.push(format!("{address} sent an unexpected response")),
                Ok((_, Err(error))) => statuses.errors.push(error),
                Err(panic) => statuses.errors.push(panic.to_string()),
            }
        }
        statuses.errors.sort();
        statuses
    }

    /// One request to one node, without retries.
    async fn request(&self, address: &str, body: RequestBody, limit: Duration) -> Result<ResponseBody, String> {
        Ok(self.request_with_details(address, body, limit).await?.0)
    }

    /// The same with the details of the response, if the server sends any.
    pub(super) async fn request_with_details(
        &self,
        address: &str,
        body: RequestBody,
        limit: Duration,
    ) -> Result<(ResponseBody, Option<Details>), String> {
        let deadline = self.deadline().into();
        let patience = limit.min(NODE_LIMIT);
        let opened = self.shared.pool.connection(address, patience).await?;
        let limits = Limits::new(Instant::now() + patience, deadline).extended(opened.connection.round_trip);
        let options = ReadOptions::with_details().to_payload();
        let response = opened.connection.request_with_payload(&body, &options, None, limits).await;
        let (Response { body, .. }, payload) = response.map_err(|why| format!("{address}: {why}"))?;
        Ok((body.map_err(|error| format!("{address}: {error}"))?, Details::from_payload(&payload)))
    }
}

/// Nodes that responded, by ID.
type NodeViews = BTreeMap<u64, NodeView>;

/// What a node reports of itself and the others.
pub(super) struct NodeView {
    /// The address that reached it.
    pub(super) address: String,
    status: NodeStatus,
    /// The members' addresses for peers.
    peers: BTreeMap<u64, String>,
    /// As this node knows it; `None` if it sends no details.
    pub(super) feature_level: Option<LevelStatus>,
    statistics: Option<Box<NodeStatistics>>,
    memory: Option<Box<NodeMemory>>,
    pub(super) redis: Option<Box<AnnexStatus>>,
    replication: Option<Box<SlowReplication>>,
    condition: NodeCondition,
}

impl NodeView {
    fn new(address: String, status: NodeStatus, details: Details, endpoints: &[String]) -> Self {
        let condition = NodeCondition {
            not_ready: not_ready(&details),
            folders_set_aside: details.own_data.map(|data| data.folders_set_aside).unwrap_or_default(),
            refuses_other_hosts: details.refuses_other_hosts,
            is_endpoint: endpoints.contains(&address),
            is_full: details.notes.as_ref().is_some_and(|notes| notes.is_full),
            learners: details.notes.map(|notes| notes.learners),
            trouble: details.trouble,
            leaderless: details.leaderless,
        };

        let Details { members, feature_level, statistics, memory, annex: redis, replication, .. } = details;
        let peers = members.into_iter().map(|member| (member.id, member.peers)).collect();
        Self { address, status, peers, feature_level, statistics, memory, redis, replication, condition }
    }
}

/// The verdict of the node's `/readyz`. One without that, or without a first sample for it, still knows its trouble.
fn not_ready(details: &Details) -> Option<String> {
    let verdict = details.statistics.as_ref().and_then(|statistics| statistics.not_ready.clone());
    let is_catching_up = details.own_data.as_ref().is_some_and(|data| data.later_entries.is_some());

    details.trouble.clone().or(verdict).or(is_catching_up.then(|| "the node has not caught up yet".to_owned()))
}

/// The responses to a round of requests.
#[derive(Default)]
struct Statuses {
    addresses: Vec<String>,
    found: NodeViews,
    errors: Vec<String>,
}

impl Statuses {
    /// Of two processes with the same ID, the member is the one that has a leader.
    fn add(&mut self, view: NodeView) {
        let is_better = |known: &NodeView| {
            let is_same_cluster = known.status.cluster.is_none() || known.status.cluster == view.status.cluster;
            is_same_cluster && view.status.leader.is_some()
        };

        if self.found.get(&view.status.id).is_none_or(is_better) {
            self.found.insert(view.status.id, view);
        }
    }
}

/// Whether a node has no leader, although others have one.
fn is_left_out(found: &NodeViews, view: &NodeView) -> bool {
    view.status.leader.is_none() && found.values().any(|other| other.status.leader.is_some())
}

/// All members that any of the nodes names, with an address where any knows one.
fn members(found: &NodeViews) -> BTreeMap<u64, Option<String>> {
    let mut members = BTreeMap::new();

    // A node without a leader may have outdated addresses.
    let mut views: Vec<&NodeView> = found.values().collect();
    views.sort_by_key(|view| view.status.leader.is_none());
    for view in views {
        for member in &view.status.members {
            let known: &mut Option<String> = members.entry(member.id).or_default();
            if known.is_none() {
                known.clone_from(&member.address);
            }
        }
    }
    // A reachable node has the address that reached it, if no node names a better one.
    for (id, view) in found {
        members.entry(*id).or_default().get_or_insert_with(|| view.address.clone());
    }
    // A member that no node has met since its start most likely has the same address for clients as for peers.
    for (id, address) in found.values().flat_map(|view| &view.peers) {
        members.entry(*id).or_default().get_or_insert_with(|| address.clone());
    }
    members
}

/// The feature level of the leader, which raises it; else that of the node with the highest term.
fn feature_level(found: &NodeViews) -> Option<LevelStatus> {
    let known = found.values().filter(|view| view.feature_level.is_some());
    let best = known.max_by_key(|NodeView { status, .. }| (status.term, status.leader == Some(status.id)))?;
    best.feature_level.clone()
}

fn summary(mut found: NodeViews) -> ClusterStatus {
    let statuses = || found.values().map(|view| &view.status);
    let term = statuses().map(|status| status.term).max().unwrap_or(0);
    let leader = statuses()
        .filter(|status| status.leader.is_some())
        .max_by_key(|status| (status.term, status.leader == Some(status.id)))
        .and_then(|status| status.leader);
    // The leader itself knows best why it was elected.
    let last_change = statuses()
        .filter(|status| status.last_change.is_some())
        .max_by_key(|status| (status.last_change.as_ref().map(|change| change.term), status.leader == Some(status.id)))
        .and_then(|status| status.last_change.clone());
    let cluster = statuses().find_map(|status| status.cluster.clone());
    let nodes = members(&found)
        .into_iter()
        .map(|(id, address)| NodeReport { id, address, status: found.remove(&id).map(|view| view.status) })
        .collect();
    ClusterStatus { cluster, leader, term, last_change, nodes }
}

#[cfg(test)]
#[path = "status_tests.rs"]
mod tests;
