//! What the server gives every protocol, and asks of it. Each question about a client has its one answer here.
//!
//! | file | answers |
//! |---|---|
//! | `protocol` | What can a connection speak? |
//! | `admission` | May this connection use the protocol? Does no I/O. |
//! | `registry` | Which connections are open? The limit, the gauge and `raftctl clients` all read it. |
//! | `login`, `basic_auth` | Who is calling, and was this password checked already? |
//! | `requests` | Where are requests counted, audited, and logged when they are slow? |
//! | `cluster` | Are users enabled, and who are the members? The event loop publishes it. |
//! | `time` | What time is it for the deadlines of keys? |
//! | `local` | How does a gateway make native requests? |

pub(crate) mod admission;
pub(crate) mod basic_auth;
mod cluster;
mod local;
pub(crate) mod login;
mod protocol;
mod registry;
pub(crate) mod requests;
mod time;

use std::sync::Arc;

use kv_service::ServiceSettings;

use self::admission::Refusal;
pub(crate) use self::cluster::{Cluster, NodeHandle};
pub(crate) use self::local::{Arrivals, LocalClientError, LocalClients};
use self::login::Passwords;
pub(crate) use self::protocol::Protocol;
pub(crate) use self::registry::{Connection, Registry};
use self::requests::Logged;
pub(crate) use self::time::Time;
use crate::config::{Config, Protocols};

/// The layer below the gateways. Its clones share everything.
#[derive(Clone)]
pub(crate) struct Clients {
    pub(crate) registry: Arc<Registry>,
    pub(crate) cluster: Arc<Cluster>,
    pub(crate) local: LocalClients,
    pub(crate) passwords: Arc<Passwords>,
    pub(crate) logged: Logged,
    pub(crate) time: Arc<Time>,
    /// `--protocols`.
    pub(crate) listed: Option<Protocols>,
}

impl Clients {
    /// Also returns the connections of the local clients, which the node has to serve.
    pub(crate) fn new(config: &Config) -> (Self, Arrivals) {
        // A client rejects port 0, so port 1 stands in for it until the node has bound a real one.
        let address = config.client_address(config.listen().port().max(1));
        let max_connections = usize::try_from(config.limits().connections).unwrap_or(usize::MAX);
        let (local, arrivals) = LocalClients::new(address.to_string(), max_connections, config.timers());
        let cluster = Arc::<Cluster>::default();
        let logged = Logged::of(config);
        let time = Arc::new(Time::start());
        let passwords = Arc::new(Passwords::new(config, Arc::clone(&cluster), local.clone()));
        let listed = config.network().protocols;
        (Self { registry: Arc::default(), cluster, local, passwords, logged, time, listed }, arrivals)
    }

    /// Lets the node's service log its requests like these, list these connections, and publish its cluster here.
    pub(crate) fn join(&self, service: &mut ServiceSettings) {
        service.audit_log = self.logged.audit_log;
        service.slow_threshold = self.logged.slow_threshold;
        service.foreign_clients = Some(Arc::clone(&self.registry) as _);
        service.observers.push(self.cluster.publisher());
    }

    /// Serves from now on with this node, which clients reach at `address`.
    pub(crate) async fn attach(&self, node: NodeHandle, address: String) {
        self.local.set_address(address.clone());
        // The node may have fewer slots than the settings say, if the process cannot open enough files.
        let limits = node.metrics().await.map(|metrics| metrics.limits).unwrap_or_default();
        if let Some(slots) = limits.iter().find(|limit| limit.name == "clients") {
            self.registry.note_slots(slots.bound as usize);
        }
        self.cluster.attach(node, address);
    }

    /// Decides whether a connection may use a protocol now. Users can be disabled while it is open.
    pub(crate) fn check(&self, protocol: Protocol, connection: &Connection) -> Result<(), Refusal> {
        admission::check(protocol, connection.arrival(), self.listed, self.cluster.has_users())
    }

    /// The same for a connection that does use it, and so counts as one of that protocol.
    pub(crate) fn admit(&self, protocol: Protocol, connection: &Connection) -> Result<(), Refusal> {
        self.check(protocol, connection)?;
        connection.set_protocol(protocol);
        Ok(())
    }
}
