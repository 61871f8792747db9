//! The node as the gateway sees it.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use kv_service::{ClientService, KvMachine};
use raft_net::{Dialer, Encryption, Stream};
use raft_node::Handle;
use redis_engine::{Login, User};
use redis_gateway::{Caller, Condition, Node, View};
use redis_state::{Draft, Progress};
use tokio::sync::watch;

use super::follow::Published;
use super::quota::Quota;
use super::users::Users;
use crate::config::{Config, TlsMode};
use crate::net::{LocalClients, Tls};

/// The time for one attempt. The gateway repeats what fails.
const TIMEOUT: Duration = Duration::from_secs(2);

pub(super) struct RedisNode {
    published: Arc<Published>,
    quota: Quota,
    users: Users,
    /// Present if peers are dialled with TLS.
    encryption: Option<raft_tls::Context>,
    /// `--dial`, by node ID.
    dial: BTreeMap<u64, String>,
}

impl RedisNode {
    pub(super) fn new(
        config: &Config,
        tls: &Tls,
        local_clients: LocalClients,
        published: Arc<Published>,
        quota: Quota,
    ) -> Self {
        Self {
            users: Users::new(local_clients, Arc::clone(&published)),
            published,
            quota,
            encryption: tls.peers.clone().filter(|_| config.network().peer_tls >= TlsMode::Dial),
            dial: config.dial().iter().map(|(id, address)| (id.as_u64(), address.to_string())).collect(),
        }
    }

    fn handle(&self) -> Option<&Handle<KvMachine, ClientService>> {
        self.published.node.get().map(|(handle, _)| handle)
    }
}

impl Node for RedisNode {
    fn view(&self) -> watch::Receiver<View> {
        self.published.view.subscribe()
    }

    async fn propose(&self, entry: Bytes) -> Option<Progress> {
        Progress::decode(&self.handle()?.propose(entry, TIMEOUT).await.ok()?)
    }

    async fn read(&self) -> Option<Progress> {
        self.handle()?.read(TIMEOUT, |machine| machine.redis().progress()).await.ok()
    }

    async fn draft(&self, epoch: u64) -> Option<Draft> {
        self.handle()?.with_service(move |_, replica| replica.machine().redis().draft(epoch)).await?
    }

    fn condition(&self) -> Condition {
        *self.published.condition.read().unwrap_or_else(PoisonError::into_inner)
    }

    async fn read_only_draft(&self) -> Option<Draft> {
        self.handle()?.read(TIMEOUT, |machine| machine.redis().read_only_draft()).await.ok()
    }

    async fn hold_leadership(&self) -> Option<Box<dyn Send>> {
        Some(Box::new(self.handle()?.with_service(|_, replica| replica.hold_leadership()).await?))
    }

    async fn dial(&self, id: u64, address: &str) -> io::Result<Stream> {
        let dialer = Dialer::new(self.dial.get(&id).map_or(address, String::as_str));
        let encryption = self.encryption.as_ref().map(|context| context as &dyn Encryption);
        dialer.stream(encryption, TIMEOUT).await.map_err(io::Error::other)
    }

    fn quota_bytes(&self) -> Option<u64> {
        Some(self.quota.bytes_beside(self.published.store_bytes()))
    }

    fn user(&self, caller: &Caller) -> Arc<dyn User> {
        self.users.of(caller)
    }

    async fn log_in(&self, caller: Caller, login: Login) -> Result<Arc<dyn User>, Bytes> {
        self.users.log_in(&caller, &login).await
    }
}
