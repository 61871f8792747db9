//! What only Linux has, and its portable form.
//!
//! Syncing needs no form of its own. On macOS `fsync` leaves the data in the drive's cache, but the standard library calls
//! `fcntl(F_FULLFSYNC)` there, for both `File::sync_data` and `File::sync_all`.

#[cfg(unix)]
pub(crate) use rustix::io::Errno;

pub(crate) use self::system::*;

#[cfg(all(target_os = "linux", not(feature = "portable")))]
mod system {
    use std::fs::{self, File};
    use std::io;
    use std::os::fd::AsRawFd;
    use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
    use std::path::Path;

    use memmap2::MmapMut;
    use rustix::fs::{Advice, FallocateFlags, IFlags, OFlags, ioctl_getflags, ioctl_setflags, major, minor};
    use rustix::io::Errno;

    pub(crate) const DATA_LOSSES: [Errno; 3] = [Errno::IO, Errno::BADMSG, Errno::UCLEAN];

    /// Returns the atomic write size of the disk below a directory; `None` if it is unknown (btrfs, overlays, networks).
    pub(crate) fn physical_block_bytes(directory: &File) -> Option<u64> {
        let device = directory.metadata().ok()?.dev();
        let device = format!("/sys/dev/block/{}:{}", major(device), minor(device));
        // The queue belongs to the disk, whose folder contains the partition's.
        let places = [format!("{device}/queue"), format!("{device}/../queue")];
        let stated = places.iter().find_map(|queue| fs::read_to_string(format!("{queue}/physical_block_size")).ok())?;
        stated.trim().parse().ok().filter(|size_bytes| *size_bytes > 0)
    }

    /// Disables copy-on-write, where the file system has it. With it, overwriting filler would need new space, and a full
    /// disk would stop the server.
    pub(crate) fn overwrite_in_place(empty: &File) {
        if let Ok(flags) = ioctl_getflags(empty) {
            let _ = ioctl_setflags(empty, flags | IFlags::NOCOW);
        }
    }

    /// Whether this process has the file open.
    pub(crate) fn is_open_here(path: &Path) -> bool {
        let identity = |path: &Path| fs::metadata(path).map(|file| (file.dev(), file.ino())).ok();
        let wanted = identity(path);
        let open_files = fs::read_dir("/proc/self/fd").into_iter().flatten().flatten();
        wanted.is_some() && open_files.map(|file| identity(&file.path())).any(|found| found == wanted)
    }

    /// Asks the kernel to drop its copy of the file, which it may refuse.
    pub(crate) fn forget_cached(file: &File) {
        let _ = rustix::fs::fadvise(file, 0, None, Advice::DontNeed);
    }

    pub(crate) fn allocate(file: &File, size_bytes: u64) -> rustix::io::Result<()> {
        rustix::fs::fallocate(file, FallocateFlags::empty(), 0, size_bytes)
    }

    /// Returns a handle whose writes bypass the page cache, and memory for them.
    pub(crate) fn reopen_direct(file: &File, memory_bytes: usize) -> io::Result<(File, MmapMut)> {
        let direct = i32::try_from(OFlags::DIRECT.bits()).map_err(io::Error::other)?;
        // Not by its name, as a segment is renamed later.
        let path = format!("/proc/self/fd/{}", file.as_raw_fd());
        let file = File::options().write(true).custom_flags(direct).open(path)?;
        let memory = MmapMut::map_anon(memory_bytes)?;
        // Optional: small pages work too.
        let _ = memory.advise(memmap2::Advice::HugePage);
        Ok((file, memory))
    }
}

#[cfg(all(unix, any(not(target_os = "linux"), feature = "portable")))]
mod system {
    //! These answer as Linux does on a file system without the feature, which the callers handle anyway.

    use std::fs::File;
    use std::io;
    use std::path::Path;

    use memmap2::MmapMut;
    use rustix::io::Errno;

    pub(crate) const DATA_LOSSES: [Errno; 2] = [Errno::IO, Errno::BADMSG];

    pub(crate) fn physical_block_bytes(_: &File) -> Option<u64> {
        None
    }

    pub(crate) fn overwrite_in_place(_: &File) {}

    /// Without namespaces, no other process can have left this one's ID in a lock that is still held.
    pub(crate) fn is_open_here(_: &Path) -> bool {
        true
    }

    pub(crate) fn forget_cached(_: &File) {}

    pub(crate) fn allocate(_: &File, _: u64) -> rustix::io::Result<()> {
        Err(Errno::OPNOTSUPP)
    }

    pub(crate) fn reopen_direct(_: &File, _: usize) -> io::Result<(File, MmapMut)> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

/// WebAssembly has no files. Only the disk in memory reports errors there, with the numbers of Unix.
#[cfg(not(unix))]
mod system {
    pub(crate) const DATA_LOSSES: [Errno; 1] = [Errno::IO];

    pub(crate) struct Errno(i32);

    impl Errno {
        pub(crate) const IO: Self = Self(5);
        pub(crate) const NFILE: Self = Self(23);
        pub(crate) const MFILE: Self = Self(24);

        pub(crate) const fn raw_os_error(&self) -> i32 {
            self.0
        }
    }

    impl From<Errno> for std::io::Error {
        fn from(Errno(number): Errno) -> Self {
            Self::from_raw_os_error(number)
        }
    }
}
