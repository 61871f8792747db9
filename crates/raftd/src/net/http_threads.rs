//! The threads that serve HTTP, and with it the etcd API. They leave a core to the node, and never preempt it.
//!
//! Each has a runtime of its own, and connections are dealt out in turn. Such a runtime runs tasks in the order in which they
//! woke, so requests that arrive together reach the node together. One that steals work runs the task that woke last, and
//! would wake the node for each request.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use raft_net::Stream;
use tokio::runtime::{self, Handle};
use tokio::task::JoinHandle;
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

use crate::clients::Connection;

/// How long connections may take to end after the node has stopped, which takes two seconds at most.
const DRAIN_LIMIT: Duration = Duration::from_secs(2);

/// A connection that speaks HTTP.
pub(crate) struct HttpConnection {
    pub(crate) stream: Stream,
    pub(crate) is_http2: bool,
    /// A restricted one lasts no longer than a handshake may.
    pub(crate) connection: Connection,
    /// Cancelled when the server begins to stop.
    pub(crate) stopping: CancellationToken,
}

/// A handle to the threads.
#[derive(Clone)]
pub(crate) struct HttpThreads {
    runtimes: Arc<[Handle]>,
    /// How many connections were dealt out.
    dealt: Arc<AtomicUsize>,
    connections: TaskTracker,
    pub(crate) stopping: CancellationToken,
}

impl HttpThreads {
    /// Starts one thread fewer than there are cores, but at least one. They end when the returned guard is dropped.
    pub(crate) fn start() -> io::Result<(DropGuard, Self)> {
        let threads = std::thread::available_parallelism().map_or(1, |cores| (cores.get() - 1).max(1));
        let ending = CancellationToken::new();
        let guard = ending.clone().drop_guard();
        let start = |_| {
            let (runtime, ending) = (runtime::Builder::new_current_thread().enable_all().build()?, ending.clone());
            let handle = runtime.handle().clone();
            let run = move || {
                crate::platform::give_up_preemption();
                runtime.block_on(ending.cancelled());
            };
            std::thread::Builder::new().name("raftd-gateway".to_owned()).spawn(run).map(|_| handle)
        };
        let runtimes = (0..threads).map(start).collect::<io::Result<_>>()?;
        let (connections, stopping) = (TaskTracker::new(), CancellationToken::new());
        Ok((guard, Self { runtimes, dealt: Arc::default(), connections, stopping }))
    }

    pub(super) fn spawn(&self, connection: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
        let turn = self.dealt.fetch_add(1, Ordering::Relaxed) % self.runtimes.len();
        self.connections.spawn_on(connection, self.runtimes.get(turn).expect("there is one at least"))
    }

    /// Waits until the connections have sent their last responses.
    pub(crate) async fn drain(&self) {
        self.connections.close();
        // The others end with the runtime.
        let _ = tokio::time::timeout(DRAIN_LIMIT, self.connections.wait()).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_core_is_left_to_the_node_if_there_are_several() {
        let (_threads, http_threads) = HttpThreads::start().unwrap();
        let cores = std::thread::available_parallelism().unwrap().get();
        assert_eq!(http_threads.runtimes.len() + 1, cores.max(2));
    }

    /// The nice value and the scheduling policy of this thread: fields 19 and 41 in proc_pid_stat(5).
    #[cfg(all(target_os = "linux", not(feature = "portable")))]
    fn scheduling() -> [i32; 2] {
        let stat = std::fs::read_to_string("/proc/thread-self/stat").unwrap();
        let after_name: Vec<&str> = stat.rsplit_once(") ").unwrap().1.split(' ').collect();
        [19, 41].map(|field| after_name[field - 3].parse().unwrap())
    }

    #[test]
    #[cfg(all(target_os = "linux", not(feature = "portable")))]
    fn the_threads_preempt_no_other_and_keep_their_share_of_the_cpu() {
        let [nice, policy] = scheduling();
        let ((_threads, http_threads), (sender, theirs)) =
            (HttpThreads::start().unwrap(), std::sync::mpsc::sync_channel(1));
        http_threads.spawn(async move { sender.send(scheduling()).unwrap() });
        assert_eq!((theirs.recv().unwrap(), scheduling()), ([nice, libc::SCHED_BATCH], [nice, policy]));
    }
}
