//! The users and the members, as the event loop publishes them. Other threads never wait for the loop to learn them.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock, PoisonError, RwLock, RwLockReadGuard, Weak};
use std::time::Duration;

use kv_service::{ClientService, KvMachine, Observed, Observer};
use kv_store::auth::Auth;
use raft_core::{Configuration, Instant, Member, NodeId};
use raft_node::Handle;
use tokio::sync::watch;

/// The members are published this often, and with each new leader. Users are published before their change is acknowledged.
const REFRESH_INTERVAL: Duration = Duration::from_millis(100);

pub(crate) type NodeHandle = Handle<KvMachine, ClientService>;

#[derive(Debug, Default)]
pub(crate) struct Cluster {
    /// The node and its address for clients, once it has recovered.
    node: OnceLock<(NodeHandle, String)>,
    auth: RwLock<Auth>,
    members: RwLock<Arc<Members>>,
    /// Whether users are enabled, for those who wait for a change.
    has_users: watch::Sender<bool>,
    is_removed: watch::Sender<bool>,
}

#[derive(Debug, Default)]
pub(crate) struct Members {
    pub(crate) by_id: BTreeMap<NodeId, Member>,
    /// Their addresses for clients; for peers, of those that this node has not met.
    pub(crate) addresses: Vec<String>,
}

impl Cluster {
    pub(super) fn attach(&self, node: NodeHandle, address: String) {
        self.node.get_or_init(|| (node, address));
    }

    /// The node, once it has recovered.
    pub(crate) fn node(&self) -> Option<&NodeHandle> {
        self.node.get().map(|(node, _)| node)
    }

    /// Its address for clients.
    pub(crate) fn address(&self) -> Option<&str> {
        self.node.get().map(|(_, address)| address.as_str())
    }

    /// The event loop waits for the guard, so it must not be held during long work.
    pub(crate) fn auth(&self) -> RwLockReadGuard<'_, Auth> {
        self.auth.read().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn has_users(&self) -> bool {
        self.auth().is_enabled()
    }

    /// Returns when users were enabled, and are no longer.
    pub(crate) async fn users_disabled(&self) {
        turned(&self.has_users, false).await;
    }

    pub(crate) async fn not_removed(&self) {
        // This holds the sender.
        let _ = self.is_removed.subscribe().wait_for(|is_removed| !is_removed).await;
    }

    /// Returns when this node was not removed, and now is.
    pub(crate) async fn removal(&self) {
        turned(&self.is_removed, true).await;
    }

    pub(crate) fn members(&self) -> Arc<Members> {
        Arc::clone(&self.members.read().unwrap_or_else(PoisonError::into_inner))
    }

    pub(super) fn publisher(self: &Arc<Self>) -> Box<dyn Observer> {
        Box::new(Publisher { cluster: Arc::downgrade(self), ..Publisher::default() })
    }
}

async fn turned(switch: &watch::Sender<bool>, to: bool) {
    let mut switch = switch.subscribe();
    // The caller holds the sender.
    let _ = switch.wait_for(|is_on| *is_on != to).await;
    let _ = switch.wait_for(|is_on| *is_on == to).await;
}

/// Wakes those who wait only if the value is new: there may be one for each connection.
fn turn(switch: &watch::Sender<bool>, to: bool) {
    switch.send_if_modified(|is_on| std::mem::replace(is_on, to) != to);
}

#[derive(Debug, Default)]
struct Publisher {
    /// Weak, because it has a handle of the node that owns this.
    cluster: Weak<Cluster>,
    auth_hash: u128,
    leader: Option<NodeId>,
    next_refresh: Instant,
}

impl Observer for Publisher {
    fn observe(&mut self, now: Instant, replica: &Observed<'_>, _is_full: bool) {
        let auth = replica.machine().store().auth();
        // The machine is empty while it is restored, and an empty one has no users.
        let has_other_users = auth.hash() != self.auth_hash && !replica.is_restoring();
        if has_other_users && let Some(cluster) = self.cluster.upgrade() {
            self.auth_hash = auth.hash();
            *cluster.auth.write().unwrap_or_else(PoisonError::into_inner) = auth.clone();
            turn(&cluster.has_users, auth.is_enabled());
        }

        let is_due = now >= self.next_refresh || replica.leader() != self.leader;
        if is_due && let Some(cluster) = self.cluster.upgrade() {
            self.next_refresh = now.after(REFRESH_INTERVAL);
            self.leader = replica.leader();
            *cluster.members.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(members_of(replica));
            turn(&cluster.is_removed, replica.is_removed());
        }
    }
}

fn members_of(replica: &Observed<'_>) -> Members {
    let mut members = Members::default();
    for (id, member) in replica.configuration().into_iter().flat_map(Configuration::members) {
        members.addresses.push(replica.client_address(id).unwrap_or(&member.address).to_owned());
        members.by_id.insert(id, member.clone());
    }
    members
}
