//! Counts the snapshots that a server of raftd completes, by the files in its data directory.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tokio::time::{sleep, sleep_until};

/// Much shorter than the time between two snapshots, so that none is missed.
const POLL: Duration = Duration::from_millis(50);
/// Only to fail instead of hanging, under a load that causes no snapshots.
const PATIENCE: Duration = Duration::from_secs(300);

/// The snapshots of one server.
pub(crate) struct Snapshots {
    /// `None` if no server is known; none is counted then.
    folder: Option<PathBuf>,
    /// The file name of the latest.
    latest: Option<String>,
}

impl Snapshots {
    /// Those that exist already do not count.
    pub(crate) fn in_folder(folder: Option<&Path>) -> Result<Self> {
        let mut snapshots = Self { folder: folder.map(Path::to_owned), latest: None };
        snapshots.has_new()?;
        Ok(snapshots)
    }

    /// Waits for `time`, and returns how many were completed meanwhile.
    pub(crate) async fn count_for(&mut self, time: Duration) -> Result<u64> {
        let end = Instant::now() + time;
        let mut count = 0;
        while Instant::now() < end {
            sleep_until(end.min(Instant::now() + POLL).into()).await;
            count += u64::from(self.has_new()?);
        }
        Ok(count)
    }

    /// Waits until the next is complete.
    pub(crate) async fn next(&mut self) -> Result<()> {
        ensure!(self.folder.is_some(), "waiting for a snapshot needs --server");
        let begun = Instant::now();
        while !self.has_new()? {
            ensure!(begun.elapsed() < PATIENCE, "the first server has taken no snapshot in {PATIENCE:?}");
            sleep(POLL).await;
        }
        Ok(())
    }

    /// Whether one was completed since the last call.
    fn has_new(&mut self) -> Result<bool> {
        let Some(folder) = &self.folder else { return Ok(false) };
        let entries = fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))?;
        let names = entries.flatten().filter_map(|entry| entry.file_name().into_string().ok());
        // The indices in the names have a fixed width.
        let Some(found) = names.filter(|name| is_complete_snapshot(name)).max() else { return Ok(false) };
        let is_new = self.latest.as_ref().is_none_or(|latest| found > *latest);
        if is_new {
            self.latest = Some(found);
        }
        Ok(is_new)
    }
}

fn is_complete_snapshot(name: &str) -> bool {
    name.starts_with("snapshot-") && !name.contains('.')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_counts_once_and_only_when_it_is_complete() {
        let folder = tempfile::tempdir().unwrap();
        let create = |name| fs::write(folder.path().join(name), "").unwrap();
        create("snapshot-01-1");
        let mut snapshots = Snapshots::in_folder(Some(folder.path())).unwrap();
        create("snapshot-02-1.tmp");
        assert!(!snapshots.has_new().unwrap());
        create("snapshot-02-1");
        assert!(snapshots.has_new().unwrap());
        assert!(!snapshots.has_new().unwrap());
    }
}
