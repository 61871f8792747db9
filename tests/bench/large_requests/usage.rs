//! The memory and the CPU time of a node, as the kernel reports them in `/proc`.

use std::time::{Duration, Instant};

use anyhow::Result;
use raftd_local::usage::{cpu_time, resident_bytes};
use raftd_tests::Node;
use rustix::process::Pid;

/// A node can touch only a few MiB of new memory in this time, so no peak of importance falls between two samples.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(5);
/// A node is idle if it uses less than a tenth of a core for this long.
const IDLE_WINDOW: Duration = Duration::from_millis(500);
/// A node that is still busy after this time is measured as it is.
const IDLE_TIMEOUT: Duration = Duration::from_secs(15);

/// The process of a node.
#[derive(Clone, Copy)]
pub(crate) struct Usage(Pid);

/// The resident memory of a node during some work.
#[derive(Clone, Copy)]
pub(crate) struct Memory {
    pub(crate) before_bytes: u64,
    pub(crate) peak_bytes: u64,
}

impl Memory {
    pub(crate) fn growth_bytes(self) -> u64 {
        self.peak_bytes - self.before_bytes
    }
}

impl Usage {
    pub(crate) fn of(node: &Node) -> Self {
        Self(node.pid())
    }

    /// The CPU time of all its threads so far, in user and in kernel mode.
    pub(crate) fn cpu_time(self) -> Result<Duration> {
        cpu_time(self.0)
    }

    /// Waits for the end of background work, such as a snapshot after the loading, which would distort a measurement.
    pub(crate) async fn wait_until_idle(self) -> Result<()> {
        let started = Instant::now();
        while started.elapsed() < IDLE_TIMEOUT {
            let before = self.cpu_time()?;
            tokio::time::sleep(IDLE_WINDOW).await;
            if self.cpu_time()? - before < IDLE_WINDOW / 10 {
                break;
            }
        }
        Ok(())
    }

    /// Samples the resident memory until `work` is done.
    pub(crate) async fn memory_during<T>(self, work: impl Future<Output = Result<T>>) -> Result<(T, Memory)> {
        let before_bytes = resident_bytes(self.0)?;
        let mut memory = Memory { before_bytes, peak_bytes: before_bytes };
        tokio::pin!(work);
        loop {
            let result = tokio::time::timeout(SAMPLE_INTERVAL, &mut work).await;
            memory.peak_bytes = memory.peak_bytes.max(resident_bytes(self.0)?);
            if let Ok(result) = result {
                return Ok((result?, memory));
            }
        }
    }
}
