//! An ext4 in a file, for simulated power failures.

use std::ffi::OsStr;
use std::fs::File;
use std::path::{Path, PathBuf};

use raftd_local::skips::LOOP_MOUNTS;

use super::{Skipped, tool};

/// Large enough for every node. The file is sparse.
const SIZE_BYTES: u64 = 256 << 20;

/// EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH on each path: nothing more reaches the disk, and the journal is not flushed. No
/// crate offers this call without unsafe code; perl is installed with `git`.
const SHUT_DOWN: &str = r#"
    my $without_flushing = pack("L", 2);
    for (@ARGV) {
        open(my $folder, "<", $_) or die "$_: $!\n";
        ioctl($folder, 0x8004587D, $without_flushing) or die "$_: $!\n";
    }"#;

/// The file system of one node.
#[derive(Debug)]
pub(super) struct FileSystem {
    image: PathBuf,
    at: PathBuf,
}

impl FileSystem {
    /// Creates a file system and mounts it at `at`. Also checks that a power failure can be simulated.
    pub(super) fn create(at: &Path) -> Result<Self, Skipped> {
        let image = at.with_extension("ext4");
        let made = File::create(&image).and_then(|file| file.set_len(SIZE_BYTES));
        made.and_then(|()| std::fs::create_dir(at)).unwrap_or_else(|error| panic!("{}: {error}", at.display()));
        let created = Self { image, at: at.to_path_buf() };
        tool(LOOP_MOUNTS, "mkfs.ext4", [OsStr::new("-q"), created.image.as_os_str()])?;
        created.mount()?;
        cut_power([&created])?;
        created.unmount()?;
        created.mount()?;
        Ok(created)
    }

    /// Mounts it, which replays its journal.
    pub(super) fn mount(&self) -> Result<(), Skipped> {
        tool(LOOP_MOUNTS, "mount", [OsStr::new("-o"), OsStr::new("loop"), self.image.as_os_str(), self.at.as_os_str()])
    }

    /// Unmounts it. No process may have a file open on it.
    pub(super) fn unmount(&self) -> Result<(), Skipped> {
        tool(LOOP_MOUNTS, "umount", [&self.at])
    }
}

/// Simulates a power failure of all these disks: what was not synced is lost.
pub(super) fn cut_power<'a>(victims: impl IntoIterator<Item = &'a FileSystem>) -> Result<(), Skipped> {
    let folders = victims.into_iter().map(|victim| victim.at.as_os_str());
    tool(LOOP_MOUNTS, "perl", [OsStr::new("-e"), OsStr::new(SHUT_DOWN)].into_iter().chain(folders))
}
