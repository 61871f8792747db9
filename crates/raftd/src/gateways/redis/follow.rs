//! What the event loop publishes for the gateway's thread. The gateway never waits for the loop to learn it.

mod replicas;

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock, Weak};
use std::time::Duration;

use kv_service::{Observed, Observer};
use raft_core::{Configuration, Instant, NodeId};
use redis_engine::topology::Topology;
use redis_engine::{Cluster, Replicas};
use redis_gateway::{Condition, Route, View};
use tokio::sync::watch;

use self::replicas::Disks;
use super::directory::Directory;
use super::topology::{Knowledge, OwnPorts};
use crate::clients;
use crate::config::{Config, RedisQuota};

/// The members' addresses and disks are published this often. Anything else is published as soon as it changes.
const REFRESH_INTERVAL: Duration = Duration::from_millis(250);
/// However short the election timeout is, a follower counts as a replica through a hiccup of this length.
const MIN_SILENCE: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Published {
    pub(super) view: watch::Sender<View>,
    pub(super) condition: RwLock<Condition>,
    /// A sentinel answers locally, so its route never changes.
    pub(super) sentinel_view: watch::Sender<View>,
    pub(super) directory: Arc<Directory>,
    pub(super) replicas: RwLock<Replicas>,
    /// Whether a client waits for replicas. They are then published as soon as they change.
    pub(super) are_replicas_awaited: AtomicBool,
    topology: RwLock<Topology>,
    quota: RedisQuota,
    /// The size of the key-value store. It is not in the view, because each write would then wake the gateway.
    store_bytes: AtomicU64,
}

impl Published {
    pub(super) fn new(quota: RedisQuota) -> Self {
        Self {
            view: watch::Sender::default(),
            condition: RwLock::default(),
            sentinel_view: watch::Sender::new(View { route: Route::Own { term: 0 }, ..View::default() }),
            directory: Arc::default(),
            replicas: RwLock::default(),
            are_replicas_awaited: AtomicBool::new(false),
            topology: RwLock::default(),
            quota,
            store_bytes: AtomicU64::new(0),
        }
    }

    pub(super) fn topology(&self) -> Topology {
        self.topology.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// How much data the clients may store now.
    pub(super) fn quota_bytes(&self) -> u64 {
        self.quota.bytes_beside(self.store_bytes.load(Ordering::Relaxed))
    }

    pub(super) fn finite_quota_bytes(&self) -> Option<u64> {
        Some(self.quota_bytes()).filter(|quota_bytes| *quota_bytes < RedisQuota::UNLIMITED)
    }
}

/// What is cheap to compare in each iteration of the loop.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Facts {
    /// With its term.
    leader: Option<(NodeId, u64)>,
    has_level: bool,
    is_used: bool,
    is_full: bool,
    condition: Condition,
    has_users: bool,
    members: usize,
    directory_version: u64,
}

#[derive(Clone, Debug)]
pub(super) struct Publisher {
    /// Weak, because it has a handle of the node that owns this.
    cluster: Weak<clients::Cluster>,
    published: Arc<Published>,
    ports: OwnPorts,
    /// A leader sets the password of `default` when its epoch begins, and `raftctl` may need that before any Redis client.
    has_password: bool,
    disks: Disks,
    facts: Facts,
    next_refresh: Instant,
}

impl Publisher {
    pub(super) fn new(config: &Config, cluster: &Arc<clients::Cluster>, published: Arc<Published>) -> Self {
        Self {
            cluster: Arc::downgrade(cluster),
            published,
            ports: OwnPorts::of(config),
            has_password: config.settings().has_redis_password(),
            disks: Disks::new(config.timers().election_timeout_max.max(MIN_SILENCE)),
            facts: Facts::default(),
            next_refresh: Instant::default(),
        }
    }

    fn publish_replicas(&mut self, now: Instant, replica: &Observed<'_>) {
        // A deposed leader keeps what it knew, for the requests that its executor runs before it learns that.
        if replica.leader() == Some(replica.id()) {
            let replicas = self.disks.observe(now, replica);
            self.published.view.send_if_modified(|_| replace(&self.published.replicas, replicas));
        }
    }
}

impl Observer for Publisher {
    fn observe(&mut self, now: Instant, replica: &Observed<'_>, is_full: bool) {
        // The machine is empty meanwhile.
        if replica.is_restoring() {
            return;
        }
        let machine = replica.machine();
        self.published.store_bytes.store(machine.store().live_bytes(), Ordering::Relaxed);
        let facts = Facts {
            leader: replica.leadership().map(|leadership| (leadership.leader, leadership.term.0)),
            has_level: machine.feature_level() >= redis_state::WRITER_LEVEL,
            is_used: machine.redis().progress().epoch > 0 || self.has_password,
            is_full,
            condition: Condition {
                // If only this disk is full, the leadership moves and no write needs to fail.
                is_disk_full: replica.is_out_of_space() && !replica.is_transferring(),
                is_handing_over: replica.wants_transfer() || replica.is_removing_itself(),
                is_leaving: replica.is_removing_itself(),
            },
            has_users: machine.store().auth().is_enabled(),
            members: replica.configuration().map_or(0, Configuration::len),
            directory_version: self.published.directory.version(),
        };
        let is_due = facts != self.facts || now >= self.next_refresh;
        if is_due || self.published.are_replicas_awaited.load(Ordering::Relaxed) {
            self.publish_replicas(now, replica);
        }
        if !is_due {
            return;
        }

        let Some(cluster) = self.cluster.upgrade() else { return };
        let Some(shared_address) = cluster.address() else { return };
        self.facts = facts;
        self.next_refresh = now.after(REFRESH_INTERVAL);

        let own = self.ports.addresses(shared_address, facts.has_users);
        let knowledge = Knowledge { replica, directory: &self.published.directory, own: &own };
        knowledge.update_directory();
        let topology = knowledge.topology(self.published.topology().master);
        let for_data = own.shared.or(own.dedicated).unwrap_or_default();
        let view = view(facts, replica, for_data);
        let of_sentinel = Cluster { address: own.sentinel.unwrap_or_default(), ..view.cluster.clone() };

        let has_new_topology = replace(&self.published.topology, topology);
        if has_new_topology {
            self.published.sentinel_view.send_modify(|view| view.cluster = of_sentinel);
        }
        // Under the view's lock, so that nobody sees a handover end while this node still seems to lead.
        self.published.view.send_if_modified(|old_view| {
            let has_new_condition = replace(&self.published.condition, facts.condition);
            let has_new_view = *old_view != view;
            *old_view = view;
            has_new_view || has_new_condition || has_new_topology
        });
    }
}

/// Returns whether the value is another.
fn replace<T: PartialEq>(published: &RwLock<T>, value: T) -> bool {
    let mut old = published.write().unwrap_or_else(PoisonError::into_inner);
    let has_changed = *old != value;
    *old = value;
    has_changed
}

fn view(facts: Facts, replica: &Observed<'_>, address: String) -> View {
    let members = || replica.configuration().into_iter().flat_map(|configuration| configuration.members());
    let route = match facts.leader {
        None => Route::Unknown,
        Some(_) if !facts.has_level => Route::BelowLevel,
        Some((leader, term)) if leader == replica.id() => Route::Own { term },
        Some((leader, term)) => members().find(|(id, _)| *id == leader).map_or(Route::Unknown, |(_, member)| {
            Route::Leader { id: leader.as_u64(), address: member.address.clone(), term }
        }),
    };
    let others = members().filter(|(id, _)| *id != replica.id()).count();
    // The topology has the sentinels.
    let cluster = Cluster { address, others, sentinels: Vec::new(), is_full: facts.is_full };
    View { route, cluster_id: replica.cluster().map_or(0, |cluster| cluster.0), is_used: facts.is_used, cluster }
}
