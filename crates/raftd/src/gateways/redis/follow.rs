//! What the event loop publishes for the gateway's thread. The gateway never waits for the loop to learn it.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, PoisonError, RwLock, RwLockReadGuard, Weak};
use std::time::Duration;

use kv_service::{ClientService, KvMachine, Observed, Observer};
use kv_store::auth::Auth;
use raft_core::{Instant, NodeId, Raft};
use raft_node::Handle;
use redis_engine::Cluster;
use redis_gateway::{Condition, Route, View};
use tokio::sync::watch;

use crate::config::Config;

/// The members' addresses are published this often. Anything else is published as soon as it changes.
const REFRESH_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Debug, Default)]
pub(super) struct Published {
    /// The node and its address for clients, once it has recovered.
    pub(super) node: OnceLock<(Handle<KvMachine, ClientService>, String)>,
    pub(super) view: watch::Sender<View>,
    pub(super) condition: RwLock<Condition>,
    auth: RwLock<Auth>,
    /// Not in the view, because each write to the key-value store would then wake the gateway.
    store_bytes: AtomicU64,
}

impl Published {
    /// The size of the key-value store, as its quota counts it.
    pub(super) fn store_bytes(&self) -> u64 {
        self.store_bytes.load(Ordering::Relaxed)
    }

    pub(super) fn auth(&self) -> RwLockReadGuard<'_, Auth> {
        self.auth.read().unwrap_or_else(PoisonError::into_inner)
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
    auth_hash: u128,
}

#[derive(Debug)]
pub(super) struct Follower {
    /// Weak, because it has a handle of the node that owns this.
    published: Weak<Published>,
    /// Where clients reach `--redis-listen`.
    own_address: Option<String>,
    /// Whether the shared port serves Redis clients; `None` if it does while users are enabled.
    shares_port: Option<bool>,
    facts: Facts,
    next_refresh: Instant,
}

impl Follower {
    pub(super) fn new(config: &Config, published: Weak<Published>) -> Self {
        let own_address = config.network().redis_listen.as_ref().map(|own| {
            let reached = if own.is_wildcard() { &config.client_address(own.port()) } else { own };
            reached.with_port(own.port()).to_string()
        });
        let shares_port = config.network().protocols.map(|protocols| protocols.redis);
        Self { published, own_address, shares_port, facts: Facts::default(), next_refresh: Instant::default() }
    }
}

impl Observer for Follower {
    fn observe(&mut self, now: Instant, replica: &Observed, is_full: bool) {
        // The machine is empty meanwhile, and an empty one has no users.
        if replica.is_restoring() {
            return;
        }
        let Some(published) = self.published.upgrade() else { return };
        let machine = replica.machine();
        published.store_bytes.store(machine.store().live_bytes(), Ordering::Relaxed);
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
            auth_hash: machine.store().auth().hash(),
        };
        if facts == self.facts && now < self.next_refresh {
            return;
        }
        let Some((_, shared_address)) = published.node.get() else { return };
        // Sentinel must not send clients to a port that refuses them.
        let is_shared = self.shares_port.unwrap_or(machine.store().auth().is_enabled());
        let own_address = self.own_address.as_deref().filter(|_| !is_shared);
        if facts.auth_hash != self.facts.auth_hash {
            let auth = machine.store().auth().clone();
            *published.auth.write().unwrap_or_else(PoisonError::into_inner) = auth;
        }
        (self.facts, self.next_refresh) = (facts, now.after(REFRESH_INTERVAL));
        publish(&published, view(facts, replica, shared_address, own_address), facts.condition);
    }
}

fn publish(published: &Arc<Published>, view: View, condition: Condition) {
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
