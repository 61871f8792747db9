//! What the event loop publishes for the gateway's thread. The gateway never waits for the loop to learn it.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock, Weak};
use std::time::Duration;

use kv_service::{Observed, Observer};
use raft_core::{Instant, NodeId, Raft};
use redis_engine::Cluster;
use redis_gateway::{Condition, Route, View};
use tokio::sync::watch;

use crate::clients::{self, Protocol, admission};
use crate::config::{Config, Protocols, RedisQuota};

/// The members' addresses are published this often. Anything else is published as soon as it changes.
const REFRESH_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Debug)]
pub(super) struct Published {
    pub(super) view: watch::Sender<View>,
    pub(super) condition: RwLock<Condition>,
    quota: RedisQuota,
    /// The size of the key-value store. It is not in the view, because each write would then wake the gateway.
    store_bytes: AtomicU64,
}

impl Published {
    pub(super) fn new(quota: RedisQuota) -> Self {
        Self { view: watch::Sender::default(), condition: RwLock::default(), quota, store_bytes: AtomicU64::new(0) }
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
}

#[derive(Clone, Debug)]
pub(super) struct Publisher {
    /// Weak, because it has a handle of the node that owns this.
    cluster: Weak<clients::Cluster>,
    published: Arc<Published>,
    /// Where clients reach `--redis-listen`.
    own_address: Option<String>,
    /// `--protocols`.
    listed: Option<Protocols>,
    facts: Facts,
    next_refresh: Instant,
}

impl Publisher {
    pub(super) fn new(config: &Config, cluster: &Arc<clients::Cluster>, published: Arc<Published>) -> Self {
        let own_address = config.network().redis_listen.as_ref().map(|own| {
            let reached = if own.is_wildcard() { &config.client_address(own.port()) } else { own };
            reached.with_port(own.port()).to_string()
        });
        Self {
            cluster: Arc::downgrade(cluster),
            published,
            own_address,
            listed: config.network().protocols,
            facts: Facts::default(),
            next_refresh: Instant::default(),
        }
    }
}

impl Observer for Publisher {
    fn observe(&mut self, now: Instant, replica: &Observed, is_full: bool) {
        // The machine is empty meanwhile.
        if replica.is_restoring() {
            return;
        }
        let machine = replica.machine();
        self.published.store_bytes.store(machine.store().live_bytes(), Ordering::Relaxed);
        let facts = Facts {
            leader: replica.leader().zip(replica.raft().map(Raft::term).map(|term| term.0)),
            has_level: machine.feature_level() >= redis_state::FEATURE_LEVEL,
            is_used: machine.redis().progress().epoch > 0,
            is_full,
            condition: Condition {
                // If only this disk is full, the leadership moves and no write needs to fail.
                is_disk_full: replica.is_out_of_space() && !replica.is_transferring(),
                is_handing_over: replica.wants_transfer(),
            },
            has_users: machine.store().auth().is_enabled(),
        };
        if facts == self.facts && now < self.next_refresh {
            return;
        }
        let Some(cluster) = self.cluster.upgrade() else { return };
        let Some(shared_address) = cluster.address() else { return };
        // Sentinel must not send clients to a port that refuses them.
        let is_shared = admission::check_shared_port(Protocol::Redis, self.listed, facts.has_users).is_ok();
        let own_address = self.own_address.as_deref().filter(|_| !is_shared);
        self.facts = facts;
        self.next_refresh = now.after(REFRESH_INTERVAL);
        publish(&self.published, view(facts, replica, shared_address, own_address), facts.condition);
    }
}

fn publish(published: &Published, view: View, condition: Condition) {
    published.view.send_if_modified(|old_view| {
        let mut old_condition = published.condition.write().unwrap_or_else(PoisonError::into_inner);
        let has_changed = *old_view != view || *old_condition != condition;
        *old_view = view;
        *old_condition = condition;
        has_changed
    });
}

/// `own_address` is that of `--redis-listen`, if only that serves Redis.
fn view(facts: Facts, replica: &Observed, shared_address: &str, own_address: Option<&str>) -> View {
    let members = || replica.configuration().into_iter().flat_map(|configuration| configuration.members());
    let route = match facts.leader {
        None => Route::Unknown,
        Some(_) if !facts.has_level => Route::BelowLevel,
        Some((leader, term)) if leader == replica.id() => Route::Own { term },
        Some((leader, term)) => members().find(|(id, _)| *id == leader).map_or(Route::Unknown, |(_, member)| {
            Route::Leader { id: leader.as_u64(), address: member.address.clone(), term }
        }),
    };
    let others = members().filter(|(id, _)| *id != replica.id());
    let others: Vec<_> =
        others.map(|(id, member)| replica.client_address(id).unwrap_or(&member.address).to_owned()).collect();
    let cluster = Cluster {
        address: own_address.unwrap_or(shared_address).to_owned(),
        others: others.len(),
        // The others are presumably set up alike, and a node does not learn their `--redis-listen`.
        sentinels: if own_address.is_some() { Vec::new() } else { others },
        is_full: facts.is_full,
    };
    View { route, cluster_id: replica.cluster().map_or(0, |cluster| cluster.0), is_used: facts.is_used, cluster }
}
