//! What the operations of a client share: the cluster, the route to it, sessions, and the newest revision seen.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use kv_store::api::{Consistency, ResponseBody};
use kv_store::{ClientId, Principal, Revision};
use raft_net::Backoff;

use crate::call::handshake::KnownCluster;
use crate::call::random::Random;
use crate::call::routing::Routing;
use crate::call::session::Sessions;
use crate::config::ClientConfig;
use crate::error::{Error, ErrorKind};

/// The state of a client, shared by its clones.
#[derive(Debug)]
pub struct ClientState {
    pub(crate) config: ClientConfig,
    pub(crate) principal: Principal,
    pub(crate) sessions: Sessions,
    /// Whether it belongs to a gateway, and writes for many clients.
    pub(crate) is_relayed: bool,
    cluster: Arc<KnownCluster>,
    routing: Mutex<Routing>,
    /// The newest revision in any response: local reads never go behind it.
    seen: AtomicU64,
    random: Mutex<Random>,
}

impl ClientState {
    /// The state of a new client, whose random numbers come from `seed`. `is_one_shot`: it rarely writes more than once.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a configuration that cannot work.
    pub fn new(config: ClientConfig, is_one_shot: bool, seed: u128) -> Result<Self, Error> {
        config.check()?;
        let principal = Principal::new(Bytes::copy_from_slice(&config.principal))
            .map_err(|error| Error::new(ErrorKind::Invalid, error.to_string()))?;

        Ok(Self {
            principal,
            sessions: if is_one_shot { Sessions::of_one_write_each() } else { Sessions::default() },
            is_relayed: false,
            cluster: Arc::default(),
            routing: Mutex::new(Routing::new(&config.endpoints)),
            seen: AtomicU64::new(0),
            random: Mutex::new(Random::new(seed)),
            config,
        })
    }

    /// What the client has learned from handshakes.
    pub fn cluster(&self) -> &Arc<KnownCluster> {
        &self.cluster
    }

    pub(crate) fn routing(&self) -> MutexGuard<'_, Routing> {
        self.routing.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn draw_client_id(&self) -> ClientId {
        ClientId(self.random().bits())
    }

    pub(crate) fn draw_pause(&self, backoff: &mut Backoff) -> Duration {
        backoff.pause(self.random().bits())
    }

    /// The endpoints, beginning with any of them: all nodes serve watches alike, and the leader has enough to do.
    pub(crate) fn endpoints_in_any_order(&self) -> impl Iterator<Item = &String> {
        let endpoints = &self.config.endpoints;
        let first = self.random().below(endpoints.len());
        endpoints.iter().cycle().skip(first)
    }

    /// The consistency of a read that must not show less than this client has seen (monotonic reads).
    pub(crate) fn not_behind(&self, consistency: Consistency) -> Consistency {
        let seen = Revision(self.seen.load(Ordering::Acquire));
        match consistency {
            Consistency::Local if seen > Revision(0) => Consistency::LocalFrom { revision: seen },
            Consistency::LocalFrom { revision } => Consistency::LocalFrom { revision: revision.max(seen) },
            Consistency::Linearizable | Consistency::Lease | Consistency::Local => consistency,
        }
    }

    /// Remembers the revision of a response. Not that of a state hash, which the caller may choose.
    pub(crate) fn note_seen(&self, body: &ResponseBody) {
        let revision = match body {
            ResponseBody::Written(Ok(outcome)) => outcome.revision,
            ResponseBody::Answer(answer) => answer.revision,
            ResponseBody::Members(members) => members.revision,
            ResponseBody::Written(Err(_))
            | ResponseBody::NodeStatus(_)
            | ResponseBody::StateHash { .. }
            | ResponseBody::Leadership(_)
            | ResponseBody::Unwatched
            | ResponseBody::Backup(_) => return,
        };

        self.seen.fetch_max(revision.0, Ordering::AcqRel);
    }

    fn random(&self) -> MutexGuard<'_, Random> {
        self.random.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
