//! What the operating system reports about this process and its data directory. What it does not report is `None`.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, Instant, SystemTime};
use std::{fs, io};

use rustix::fs::{StatVfs, statvfs};
use rustix::process::{Resource, getrlimit};
use rustix::time::{ClockId, clock_gettime};
use tokio::sync::watch;

/// How often the data directory is measured.
const DISK_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct System {
    pub(super) started: Instant,
    /// The same moment as a Unix time.
    pub(super) start_time: Duration,
    disk: watch::Receiver<Option<DiskSpace>>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct DiskSpace {
    /// The space that the files of the data directory take.
    pub(super) data_bytes: u64,
    pub(super) volume: Option<Volume>,
}

/// The file system that has the data directory.
#[derive(Clone, Copy, Debug)]
pub(super) struct Volume {
    pub(super) available_bytes: u64,
    pub(super) size_bytes: u64,
}

impl Volume {
    /// A file system that does not know its size reports zeros, which would look like a full disk.
    fn of(reported: &StatVfs) -> Option<Self> {
        let size_bytes = reported.f_blocks.saturating_mul(reported.f_frsize);
        let available_bytes = reported.f_bavail.saturating_mul(reported.f_frsize);
        (size_bytes > 0).then_some(Self { available_bytes, size_bytes })
    }
}

impl System {
    /// Starts the thread that measures the data directory: a stalled disk blocks the calling thread.
    pub(super) fn start(data_dir: &Path) -> io::Result<Self> {
        let ((measured, disk), data_dir) = (watch::channel(None), data_dir.to_owned());
        std::thread::Builder::new().name("raftd-space".to_owned()).spawn(move || {
            while measured.send(disk_space(&data_dir).ok()).is_ok() {
                std::thread::sleep(DISK_INTERVAL);
            }
        })?;
        #[expect(clippy::disallowed_methods, reason = "it is only reported")]
        let start_time = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        Ok(Self { started: Instant::now(), start_time, disk })
    }

    /// The latest measurement.
    pub(super) fn disk(&self) -> Option<DiskSpace> {
        *self.disk.borrow()
    }
}

fn disk_space(data_dir: &Path) -> io::Result<DiskSpace> {
    // A file may be removed meanwhile.
    let files = fs::read_dir(data_dir)?.filter_map(|file| file.ok()?.metadata().ok());
    Ok(DiskSpace {
        data_bytes: files.map(|file| file.blocks().saturating_mul(512)).fold(0, u64::saturating_add),
        volume: statvfs(data_dir).ok().as_ref().and_then(Volume::of),
    })
}

pub(super) fn cpu_time() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().unwrap_or_default()
}

pub(super) fn max_open_files() -> u64 {
    getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_volume_without_a_size_is_unknown_and_not_full() {
        let full = StatVfs { f_blocks: 8, f_bavail: 0, f_frsize: 512, ..statvfs(".").unwrap() };
        assert_eq!(Volume::of(&full).unwrap().available_bytes, 0);
        assert!(Volume::of(&StatVfs { f_blocks: 0, ..full }).is_none());
    }
}
