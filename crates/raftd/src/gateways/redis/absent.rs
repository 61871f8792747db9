//! Stands in for the module `redis` in a program that is built without that feature.

use kv_service::{ClientService, KvMachine};
use raft_node::Handle;

use crate::config::Config;
use crate::exit::RunError;
use crate::metrics::Monitor;
use crate::net::{LocalClients, ProtocolRouter, Tls};

pub(crate) struct Redis;

impl Redis {
    pub(crate) fn start(
        config: &Config,
        _: &Tls,
        _: &LocalClients,
        _: &Monitor,
        _: &mut ProtocolRouter,
        service: ClientService,
    ) -> Result<(Self, ClientService), RunError> {
        if config.network().redis_listen.is_some() {
            return Err(RunError::Usage("--redis-listen: this raftd is built without the feature `redis`".to_owned()));
        }
        Ok((Self, service))
    }

    pub(crate) fn attach(&self, _: Handle<KvMachine, ClientService>, _: String) {}

    pub(crate) async fn release_node(&self) {}

    pub(crate) async fn stop(&self) {}
}
