//! How long writers wait when the leader is killed: `cargo bench -p raftd-tests --bench failover`.
//!
//! Writers write continuously, each with one request in flight. The leader is killed with SIGKILL. The longest write that ends in the
//! window after it is the stall: until a follower is elected and the client has found it. The node restarts in the next window, whose
//! longest write shows what a restart costs, and the noise of the machine. The next leader is killed once the node has caught up.
//!
//! Prints, for one writer and for many, the median, quartiles and range of both kinds of windows, and how many failovers took longer than
//! two maximum election timeouts.

use std::time::{Duration, Instant};

use raftd_load::writers::summary;
use raftd_load::{Raftd, Writers};
use raftd_tests::Cluster;
use tokio::runtime::{Builder, Runtime};

/// How often a leader is killed.
const KILLS: usize = 40;
/// The length of a window, longer than several elections.
const WINDOW: Duration = Duration::from_millis(1_500);
/// Two maximum election timeouts, by default.
const GOAL: Duration = Duration::from_millis(600);
/// The number of writers in each measurement.
const WRITERS: [usize; 2] = [1, 64];

fn main() -> anyhow::Result<()> {
    // `cargo test --benches` only checks that a bench starts.
    if std::env::args().any(|argument| argument == "--test") {
        return Ok(());
    }
    let mut cluster = Cluster::start(3);
    // The writers run on a thread of their own, because starting a server blocks.
    let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    for writers in WRITERS {
        measure(&mut cluster, &runtime, writers)?;
    }
    Ok(())
}

fn measure(cluster: &mut Cluster, runtime: &Runtime, count: usize) -> anyhow::Result<()> {
    let writers = runtime.block_on(Writers::start::<Raftd>(&cluster.endpoints(), count))?;
    let (mut killed, mut started) = (Vec::new(), Vec::new());
    for _ in 0..KILLS {
        let leader = cluster.leader();
        killed.push(in_window(runtime, &writers, || cluster.node(leader).kill()));
        started.push(in_window(runtime, &writers, || cluster.node(leader).start()));
        wait_until_applied(cluster, leader);
    }
    let (writes, _) = runtime.block_on(writers.finish())?;
    let late = killed.iter().filter(|stall| **stall > GOAL).count();
    println!("{count} writers, {writes} writes, none failed; {late} of {KILLS} failovers took longer than {GOAL:?}");
    println!("    longest write after the leader was killed: {}", summary(&mut killed));
    println!("    longest write after its restart:           {}", summary(&mut started));
    Ok(())
}

/// Waits until a server has applied everything that is committed now: if it were elected before, its recovery would be measured too.
fn wait_until_applied(cluster: &Cluster, id: u64) {
    let field =
        |of: u64, name: &str| cluster.ctl().node_status(of).get(name).and_then(|value| value.as_u64()).unwrap_or(0);
    let committed = field(cluster.leader(), "commit_index");
    while field(id, "applied_index") < committed {}
}

/// Runs `work` at the start of a window, and returns the longest write that ended in the window.
fn in_window(runtime: &Runtime, writers: &Writers, work: impl FnOnce()) -> Duration {
    let begun = Instant::now();
    writers.begin_window();
    work();
    runtime.block_on(async { tokio::time::sleep(WINDOW.saturating_sub(begun.elapsed())).await });
    writers.longest()
}
