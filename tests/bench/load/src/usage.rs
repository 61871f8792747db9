//! The resources that servers have used, as the kernel counts them.
//!
//! Disk writes are those of the block device, including the file system's own. The count of a process (`write_bytes` in `/proc/PID/io`) is
//! useless, as it adds a whole folio of the page cache, up to some MiB, for each byte that changes in it.

use std::fs;
use std::os::linux::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use anyhow::{Context, Result};
use raftd_local::usage::{cpu_time, number_after, peak_resident_bytes, resident_bytes};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde::Serialize;

/// A server process.
#[derive(Clone, Debug)]
pub(crate) struct Server {
    pid: u32,
    /// The folder with its data.
    pub(crate) folder: PathBuf,
}

impl Server {
    /// The CPU time of its present threads. Unlike that of the process, it is not rounded to 10 ms.
    pub(crate) fn cpu_ns(&self) -> Result<u64> {
        of_threads(format!("/proc/{}", self.pid).as_ref(), "", |thread| number_after(thread.join("schedstat"), ""))
    }

    pub(crate) fn peak_resident_bytes(&self) -> Result<u64> {
        peak_resident_bytes(self.pid)
    }
}

impl FromStr for Server {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parts = text.split_once('=').and_then(|(pid, folder)| Some((pid.parse().ok()?, folder.into())));
        let (pid, folder) = parts.ok_or_else(|| format!("expected PID=FOLDER, not {text}"))?;
        Ok(Self { pid, folder })
    }
}

/// The resources that some servers have used since they were started.
#[derive(Debug, Default)]
pub(crate) struct Usage {
    cpu_us: u64,
    /// Of that, each server's event loop.
    loops_us: Vec<u64>,
    disk_bytes: u64,
    snapshot_bytes: u64,
    /// The memory of the server that uses the most.
    resident_bytes: u64,
    /// The most that any has had since its start.
    peak_resident_bytes: u64,
}

/// The resources that all servers together used per operation.
#[derive(Debug, Serialize)]
pub(crate) struct Spent {
    cpu_us_per_op: f64,
    /// Of that, the busiest event loop: the leader's.
    loop_us_per_op: f64,
    /// Everything written to the block device with the first server's data.
    disk_bytes_per_op: f64,
    /// Of that, what the threads for snapshots wrote.
    snapshot_bytes_per_op: f64,
    /// The memory of the server that uses the most.
    resident_bytes: u64,
    /// The most that any has had since its start.
    peak_resident_bytes: u64,
}

impl Usage {
    pub(crate) fn of(servers: &[Server]) -> Result<Self> {
        let mut usage = Self::default();
        for server in servers {
            let process = PathBuf::from(format!("/proc/{}", server.pid));
            usage.cpu_us += cpu_us(server.pid)?;
            usage
                .loops_us
                .push(of_threads(&process, "raft-node", |thread| number_after(thread.join("schedstat"), ""))? / 1_000);
            usage.snapshot_bytes +=
                of_threads(&process, "snapshot", |thread| number_after(thread.join("io"), "write_bytes:"))?;
            usage.resident_bytes = usage.resident_bytes.max(resident_bytes(server.pid)?);
            usage.peak_resident_bytes = usage.peak_resident_bytes.max(peak_resident_bytes(server.pid)?);
        }
        if let Some(server) = servers.first() {
            usage.disk_bytes = written_to_device(&server.folder)?;
        }
        Ok(usage)
    }

    /// The usage since `before`, per operation.
    pub(crate) fn since(&self, before: &Self, operations: u64) -> Spent {
        let disk_bytes = self.disk_bytes - before.disk_bytes;
        // The count of a thread is lost when it ends.
        let snapshot_bytes = self.snapshot_bytes.saturating_sub(before.snapshot_bytes);
        let loops_us = self.loops_us.iter().zip(&before.loops_us).map(|(after, before)| after.saturating_sub(*before));
        Spent {
            cpu_us_per_op: per(self.cpu_us - before.cpu_us, operations),
            loop_us_per_op: per(loops_us.max().unwrap_or(0), operations),
            disk_bytes_per_op: per(disk_bytes, operations),
            snapshot_bytes_per_op: per(snapshot_bytes, operations),
            resident_bytes: self.resident_bytes,
            peak_resident_bytes: self.peak_resident_bytes,
        }
    }
}

/// `part` per `whole`, rounded to two decimals.
#[expect(clippy::cast_precision_loss, reason = "a rate needs no more than 52 bits")]
pub(crate) fn per(part: u64, whole: u64) -> f64 {
    (part as f64 / whole.max(1) as f64 * 100.0).round() / 100.0
}

/// Raises this process's limit of open files as far as it may. The usual one is 1,024.
pub(crate) fn allow_many_files() -> Result<()> {
    let files = getrlimit(Resource::Nofile);
    Ok(setrlimit(Resource::Nofile, Rlimit { current: files.maximum, ..files })?)
}

/// The CPU time of this process in µs.
pub(crate) fn own_cpu() -> Result<u64> {
    cpu_us(std::process::id())
}

fn cpu_us(pid: u32) -> Result<u64> {
    Ok(cpu_time(pid)?.as_micros().try_into()?)
}

/// The sum of a count over the threads whose name contains `name`.
fn of_threads(process: &Path, name: &str, count: fn(&Path) -> Result<u64>) -> Result<u64> {
    let threads =
        fs::read_dir(process.join("task")).context("a server has ended")?.flatten().map(|thread| thread.path());
    // The thread may have ended.
    let is_named = |thread: &PathBuf| fs::read_to_string(thread.join("comm")).is_ok_and(|found| found.contains(name));
    threads.filter(is_named).map(|thread| count(&thread)).sum()
}

/// The bytes written to the block device of `folder`; 0 if it has no counter.
fn written_to_device(folder: &Path) -> Result<u64> {
    let device = fs::metadata(folder).with_context(|| format!("cannot find {}", folder.display()))?.st_dev();
    let (major, minor) = (rustix::fs::major(device), rustix::fs::minor(device));
    let counts = fs::read_to_string(format!("/sys/dev/block/{major}:{minor}/stat")).unwrap_or_default();
    // The seventh field counts written sectors, always of 512 bytes.
    let sectors: u64 = counts.split_whitespace().nth(6).and_then(|count| count.parse().ok()).unwrap_or(0);
    Ok(sectors * 512)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_a_process_id_and_a_folder() {
        let server: Server = "12=/data/n1".parse().unwrap();
        assert_eq!((server.pid, server.folder), (12, PathBuf::from("/data/n1")));
        assert!("12".parse::<Server>().is_err() && "n1=/data".parse::<Server>().is_err());
    }

    #[test]
    fn usage_is_the_difference_per_operation() {
        let before = Usage { cpu_us: 100, disk_bytes: 1_000, ..Usage::default() };
        let after = Usage { cpu_us: 400, disk_bytes: 3_000, resident_bytes: 9, ..Usage::default() };
        let spent = after.since(&before, 10);
        assert_eq!((spent.cpu_us_per_op, spent.disk_bytes_per_op), (30.0, 200.0));
        assert_eq!(spent.resident_bytes, 9);
        let loops = |loops_us: [u64; 2]| Usage { loops_us: loops_us.into(), ..Usage::default() };
        assert_eq!(loops([900, 70]).since(&loops([890, 20]), 10).loop_us_per_op, 5.0);
    }
}
