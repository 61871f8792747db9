//! The sentinel of `--sentinel-listen`: a second gateway, whose executor has no data and needs no leader. It has its own thread, so
//! it answers during an election and during a long script.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use raft_net::Stream;
use redis_engine::topology::Topology;
use redis_engine::{Anybody, Login, Mode, Settings, User};
use redis_gateway::{Caller, Gateway, Node, View};
use redis_state::{Draft, Progress};
use tokio::sync::watch;

use super::follow::Published;

/// Enough for ten thousand subscribers.
const MAX_BUFFER_BYTES: usize = 64 << 20;

pub(super) fn start(published: &Arc<Published>, of_data: &Settings) -> io::Result<Gateway> {
    let settings = Settings { buffer_bytes: of_data.buffer_bytes.min(MAX_BUFFER_BYTES), ..of_data.clone() };
    Gateway::start(SentinelNode(Arc::clone(published)), settings)
}

/// A node whose state is empty and never changes.
struct SentinelNode(Arc<Published>);

impl Node for SentinelNode {
    fn mode(&self) -> Mode {
        Mode::Sentinel
    }

    fn view(&self) -> watch::Receiver<View> {
        self.0.sentinel_view.subscribe()
    }

    fn topology(&self) -> Option<Topology> {
        Some(self.0.topology())
    }

    async fn read(&self) -> Option<Progress> {
        Some(Progress::default())
    }

    async fn propose(&self, _: Bytes) -> Option<Progress> {
        None
    }

    async fn draft(&self, _: u64) -> Option<Draft> {
        None
    }

    async fn dial(&self, _: u64, _: &str) -> io::Result<Stream> {
        Err(io::ErrorKind::Unsupported.into())
    }

    fn user(&self, _: &Caller) -> Arc<dyn User> {
        Arc::new(Anybody)
    }

    async fn log_in(&self, caller: Caller, _: Login) -> Result<Arc<dyn User>, Bytes> {
        Ok(self.user(&caller))
    }
}
