//! Stands in for the module `redis` in a program that is built without that feature.

use futures_util::future::BoxFuture;
use kv_service::Observer;
use raft_net::Stream;
use raft_node::metrics::Limit;
use tokio::io::AsyncWriteExt;

use super::gateway::{Gateway, Shutdown};
use crate::clients::requests::Requests;
use crate::clients::{Clients, Connection};
use crate::config::{Budget, Config};
use crate::exit::RunError;
use crate::metrics::{Families, NodeSample};
use crate::net::{ServeRedis, Tls};

pub(super) struct Redis;

impl Redis {
    pub(super) fn start(config: &Config, _: Option<Budget>, _: &Tls, _: &Clients) -> Result<Self, RunError> {
        let given = config.settings();
        let needing_redis = [
            ("--redis-listen", given.redis_listen.is_some()),
            ("--sentinel-listen", given.sentinel_listen.is_some()),
            ("the Redis password", given.has_redis_password()),
        ];
        match needing_redis.into_iter().find(|(_, is_set)| *is_set) {
            Some((name, _)) => Err(RunError::Usage(format!("{name}: this raftd is built without the feature `redis`"))),
            None => Ok(Self),
        }
    }

    pub(super) const fn add_addresses(&self, _: &mut hyper::HeaderMap) {}
}

impl ServeRedis for Redis {
    fn serve_client(&self, mut stream: Stream, _: Connection) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            // If these fail, the client has left.
            let _ = stream.write_all(b"-ERR this raftd is built without the feature `redis`\r\n").await;
            let _ = stream.shutdown().await;
        })
    }

    fn serve_relay(&self, _: Stream, _: Connection) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }
}

impl Gateway for Redis {
    fn requests(&self) -> Requests<'_> {
        Requests::Native
    }

    fn limits(&self, _: Option<&NodeSample>) -> Vec<Limit> {
        Vec::new()
    }

    fn add_metrics(&self, _: &mut Families, _: Option<&NodeSample>) {}

    fn observer(&self) -> Option<Box<dyn Observer>> {
        None
    }

    fn stop(&self, _: Shutdown) -> Option<BoxFuture<'_, ()>> {
        None
    }
}
