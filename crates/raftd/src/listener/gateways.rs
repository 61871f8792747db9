//! The threads that serve protocols other than the native one. They take only the time that the node leaves.

use std::io;
use std::pin::Pin;
use std::time::Duration;

use raft_net::Stream;
use raft_node::Caller;
use rustix::process::{getpriority_process, setpriority_process};
use tokio::runtime::{self, Runtime};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::policy::Restriction;

/// On a core that both want, such a thread gets a tenth of the time of the event loop.
const NICER_BY: i32 = 10;
/// How long connections may take to end after the node has stopped, which takes two seconds at most.
const DRAIN_LIMIT: Duration = Duration::from_secs(2);

/// A connection that speaks HTTP.
pub(crate) struct HttpConnection {
    pub(crate) stream: Stream,
    pub(crate) is_http2: bool,
    pub(crate) caller: Caller,
    /// A restricted connection lasts no longer than a handshake may.
    pub(crate) probes_only: Option<Restriction>,
    /// Whether it came to the address for clients.
    pub(crate) serves_clients: bool,
    /// Cancelled when the server begins to stop.
    pub(crate) stopping: CancellationToken,
}

/// Serves an HTTP connection until it ends.
pub(crate) type ServeHttp = Box<dyn Fn(HttpConnection) -> Pin<Box<dyn Future<Output = ()> + Send>> + Send + Sync>;

/// A handle to the threads.
#[derive(Clone)]
pub(crate) struct Gateways {
    runtime: runtime::Handle,
    connections: TaskTracker,
    pub(crate) stopping: CancellationToken,
}

impl Gateways {
    /// Starts one thread less than the process may keep busy, at least one. They end with the returned runtime.
    pub(crate) fn start() -> io::Result<(Runtime, Self)> {
        let threads = std::thread::available_parallelism().map_or(1, |cores| (cores.get() - 1).max(1));
        let mut builder = runtime::Builder::new_multi_thread();
        builder.worker_threads(threads).thread_name("raftd-gateway").on_thread_start(lower_priority);
        let runtime = builder.enable_all().build()?;
        let gateways = Self {
            runtime: runtime.handle().clone(),
            connections: TaskTracker::new(),
            stopping: CancellationToken::new(),
        };
        Ok((runtime, gateways))
    }

    pub(super) fn spawn(&self, connection: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
        self.connections.spawn_on(connection, &self.runtime)
    }

    /// Waits until the connections have sent their last responses.
    pub(crate) async fn drain(&self) {
        self.connections.close();
        // The others end with the runtime.
        let _ = tokio::time::timeout(DRAIN_LIMIT, self.connections.wait()).await;
    }
}

/// On Linux the priority is that of the calling thread. A sandbox may forbid the call; the threads work without it.
fn lower_priority() {
    let _ = getpriority_process(None).and_then(|nice| setpriority_process(None, nice + NICER_BY));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_core_is_left_to_the_node_if_there_are_several() {
        let (threads, _) = Gateways::start().unwrap();
        let cores = std::thread::available_parallelism().unwrap().get();
        assert_eq!(threads.metrics().num_workers() + 1, cores.max(2));
    }

    #[test]
    fn the_threads_have_a_lower_priority_than_the_rest_of_the_process() {
        let before = getpriority_process(None).unwrap();
        let (threads, _) = Gateways::start().unwrap();
        let theirs = threads.block_on(threads.spawn(async { getpriority_process(None).unwrap() })).unwrap();
        assert_eq!((theirs, getpriority_process(None).unwrap()), ((before + NICER_BY).min(19), before));
    }
}
