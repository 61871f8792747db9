//! A Redis job queue through repeated failovers.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

use raftd_tests::patience::until;
use raftd_tests::redis::insist;
use raftd_tests::{Cluster, Redis};

/// Also after a failure, or the scope would wait for the producer forever.
struct StopProducer<'a>(&'a AtomicU64);

impl Drop for StopProducer<'_> {
    fn drop(&mut self) {
        self.0.store(0, Ordering::SeqCst);
    }
}

#[test]
fn no_acknowledged_job_is_lost_while_leaders_are_killed() {
    let mut cluster = Cluster::start_with(3, &["--snapshot-threshold", "16KiB", "--segment-size", "64KiB"]);
    let (address, enqueued, last) = (cluster.address(1), AtomicU64::new(0), AtomicU64::new(u64::MAX));
    let done: BTreeSet<u64> = std::thread::scope(|scope| {
        scope.spawn(|| {
            let mut producer = Redis::ready(&address);
            while enqueued.load(Ordering::SeqCst) < last.load(Ordering::SeqCst) {
                insist(&mut producer, &address, &format!("RPUSH jobs {}", enqueued.load(Ordering::SeqCst)))
                    .parse::<u64>()
                    .unwrap();
                enqueued.fetch_add(1, Ordering::SeqCst);
            }
            insist(&mut producer, &address, "RPUSH jobs end");
        });
        let worker = scope.spawn(|| {
            let mut worker = Redis::ready(&address);
            std::iter::from_fn(|| insist(&mut worker, &address, "BLPOP jobs 0")["jobs ".len()..].parse().ok()).collect()
        });
        let stop = StopProducer(&last);
        for _ in 0..6 {
            let before = enqueued.load(Ordering::SeqCst);
            until(|| (cluster.leader(), enqueued.load(Ordering::SeqCst)), |(_, count)| *count > before + 100);
            let leader = cluster.leader();
            cluster.node(leader).kill();
            cluster.node(leader).start();
        }
        drop(stop);
        worker.join().unwrap()
    });

    // The job of a killed node waits for its worker to come back, so it may return after the end of the queue.
    let mut missing: BTreeSet<u64> = (0..enqueued.into_inner()).filter(|job| !done.contains(job)).collect();
    let mut worker = Redis::ready(&address);
    let take_returned_job = || {
        if let Ok(job) = insist(&mut worker, &address, "LPOP jobs").parse() {
            missing.remove(&job);
        }
        missing.clone()
    };
    until(take_returned_job, BTreeSet::is_empty);
}
