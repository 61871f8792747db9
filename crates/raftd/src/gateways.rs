//! The protocols beside the native one. Each has one folder, and all stand on `clients`.
//!
//! | module | content |
//! |---|---|
//! | `gateway` | what a protocol owes the server; start here |
//! | `etcd` | the etcd API, around the crate `etcd-gateway` |
//! | `redis` | Redis clients, around the crate `redis-gateway`; the cargo feature `redis` |
//! | `kv` | the HTTP API and the data browser |
//! | `view` | the live view |
//! | `routes` | which of them gets an HTTP request |

mod etcd;
mod gateway;
mod kv;
#[cfg_attr(not(feature = "redis"), path = "gateways/redis/absent.rs")]
mod redis;
mod routes;
mod view;

use std::sync::Arc;

use futures_util::future::join_all;
use kv_service::ServiceSettings;
use kv_service::latencies::Latencies;
use raft_node::metrics::Limit;

use self::etcd::Etcd;
use self::gateway::{Gateway, Shutdown};
use self::kv::Kv;
use self::redis::Redis;
use self::routes::Routes;
use self::view::View;
use crate::clients::requests::Requests;
use crate::clients::{Clients, Protocol};
use crate::config::{Budget, Config};
use crate::exit::RunError;
use crate::http::{self, BodyRoom, Guards};
use crate::metrics::{Families, Measured, Monitor, NodeSample};
use crate::net::{Handlers, Tls};

/// The gateways of one server. Their threads end when this is dropped.
pub(crate) struct Gateways {
    clients: Clients,
    etcd: Arc<Etcd>,
    redis: Arc<Redis>,
    kv: Arc<Kv>,
    view: Arc<View>,
    body_room: BodyRoom,
}

impl Gateways {
    pub(crate) fn start(
        config: &Config,
        budget: Option<Budget>,
        tls: &Tls,
        clients: &Clients,
    ) -> Result<Arc<Self>, RunError> {
        let redis = Arc::new(Redis::start(config, budget, tls, clients)?);
        Ok(Arc::new(Self {
            clients: clients.clone(),
            etcd: Arc::new(Etcd::start(config, budget, clients)?),
            kv: Arc::new(Kv::new(budget, clients, Arc::downgrade(&redis))),
            redis,
            view: Arc::new(View::new(config, tls, clients)),
            body_room: BodyRoom::new(budget),
        }))
    }

    fn of(&self, protocol: Protocol) -> Option<&dyn Gateway> {
        match protocol {
            Protocol::Etcd => Some(&*self.etcd),
            Protocol::Redis => Some(&*self.redis),
            Protocol::Kv => Some(&*self.kv),
            Protocol::View => Some(&*self.view),
            Protocol::Native | Protocol::Http | Protocol::Peer | Protocol::Relay => None,
        }
    }

    fn all(&self) -> impl Iterator<Item = &dyn Gateway> {
        Protocol::ALL.into_iter().filter_map(|protocol| self.of(protocol))
    }

    /// Lets the gateways follow the node of this service.
    pub(crate) fn join(&self, service: &mut ServiceSettings) {
        service.observers.extend(self.all().filter_map(Gateway::observer));
    }

    /// What the router passes connections to.
    pub(crate) fn handlers(&self, guards: Guards, monitor: &Arc<Monitor>) -> Handlers {
        let routes = Arc::new(Routes {
            clients: self.clients.clone(),
            guards,
            monitor: Arc::clone(monitor),
            etcd: Arc::clone(&self.etcd),
            redis: Arc::downgrade(&self.redis),
            kv: Arc::clone(&self.kv),
            view: Arc::clone(&self.view),
            body_room: self.body_room.clone(),
        });
        Handlers {
            http: Box::new(move |connection| Box::pin(http::serve(Arc::clone(&routes), connection))),
            // Its thread holds the node, which holds the router. So the router must not keep it running.
            redis: Arc::downgrade(&self.redis) as _,
        }
    }

    /// Finishes the work that needs the node.
    pub(crate) async fn release_node(&self) {
        join_all(self.all().filter_map(|gateway| gateway.stop(Shutdown::BeforeNode))).await;
    }

    /// Sends the last replies, and closes all connections.
    pub(crate) async fn stop(&self) {
        join_all(self.all().filter_map(|gateway| gateway.stop(Shutdown::AfterNode))).await;
    }
}

impl Measured for Gateways {
    fn add_requests(&self, latencies: &mut Latencies) {
        for gateway in self.all() {
            match gateway.requests() {
                Requests::Native => {}
                Requests::Reported(log) => latencies.merge(&log.latencies()),
            }
        }
    }

    fn limits(&self, node: Option<&NodeSample>) -> Vec<Limit> {
        let shared = http::limits().into_iter().chain(self.body_room.limits()).chain(self.clients.local.limits());
        shared.chain(self.all().flat_map(|gateway| gateway.limits(node))).collect()
    }

    fn add_metrics(&self, all: &mut Families, node: Option<&NodeSample>) {
        self.all().for_each(|gateway| gateway.add_metrics(all, node));
    }
}
