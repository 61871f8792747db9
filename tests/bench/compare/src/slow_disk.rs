//! A disk that writes only so many bytes a second, for any server. This needs Linux, root, `mkfs.ext4` and `unshare`.
//!
//! It is an ext4 in a file, and a control group limits what the server writes to that device. Only the server sees the mount, so it
//! ends with the server. In version 1 of control groups, the journal and the kernel's background writeback are not limited.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::{Context, Result, ensure};

/// The file is sparse.
const SIZE_BYTES: u64 = 8 << 30;

/// Mounts the image, notes the number of its device, joins the group, and becomes the server.
const LAUNCH_SCRIPT: &str = r#"
    mount -o loop,noinit_itable "$1.ext4" "$1"
    rm -df "$1/lost+found"
    mountpoint -d "$1" > "$1.device"
    echo $$ > "$2/cgroup.procs"
    shift 2
    exec "$@""#;

/// Tells the groups of this process apart.
static NEXT_NUMBER: AtomicU64 = AtomicU64::new(0);

/// The disk of one server. Drop it after the server has ended.
#[derive(Debug)]
pub(crate) struct SlowDisk {
    mount_point: PathBuf,
    group: PathBuf,
}

impl SlowDisk {
    /// Creates a disk without a limit. `mount_point` is an absolute path without an extension, and the disk's files are beside it.
    ///
    /// # Errors
    /// If the file system or the control group cannot be created.
    pub(crate) fn new(mount_point: &Path) -> Result<Self> {
        let image = mount_point.with_extension("ext4");
        fs::create_dir_all(mount_point)?;
        File::create(&image)?.set_len(SIZE_BYTES)?;
        let formatted = Command::new("mkfs.ext4").arg("-q").arg(&image).status().context("cannot run mkfs.ext4")?;
        ensure!(formatted.success(), "cannot create a file system in {}", image.display());

        let version_1 = Path::new("/sys/fs/cgroup/blkio");
        let groups = if version_1.exists() { version_1 } else { Path::new("/sys/fs/cgroup") };
        let number = NEXT_NUMBER.fetch_add(1, Ordering::Relaxed);
        let group = groups.join(format!("raftd-disk-{}-{number}", std::process::id()));
        fs::create_dir(&group).context("a slow disk needs Linux, root and control groups")?;

        Ok(Self { mount_point: mount_point.to_owned(), group })
    }

    /// A command that runs `program` with this disk mounted.
    pub(crate) fn command(&self, program: &Path) -> Command {
        let mut command = Command::new("unshare");
        command.args(["--mount", "sh", "-ec", LAUNCH_SCRIPT, "sh"]);
        command.arg(&self.mount_point).arg(&self.group).arg(program);
        command
    }

    /// Limits the writes of the running server.
    ///
    /// # Errors
    /// If the server has not started yet, or the control group has no controller for I/O.
    pub(crate) fn set_rate(&self, bytes_per_second: u64) -> Result<()> {
        let device =
            fs::read_to_string(self.mount_point.with_extension("device")).context("the disk is not mounted")?;
        let device = device.trim();

        let version_1 = self.group.join("blkio.throttle.write_bps_device");
        let written = if version_1.exists() {
            fs::write(version_1, format!("{device} {bytes_per_second}"))
        } else {
            fs::write(self.group.join("io.max"), format!("{device} wbps={bytes_per_second}"))
        };
        written.with_context(|| format!("cannot limit the writes of {}", self.group.display()))
    }
}

impl Drop for SlowDisk {
    fn drop(&mut self) {
        // An empty group that stays behind limits nobody.
        let _ = fs::remove_dir(&self.group);
    }
}
