//! What only Linux has, and its portable form.

pub(crate) use self::system::*;

#[cfg(all(target_os = "linux", not(feature = "portable")))]
mod system {
    use std::fs::File;
    use std::io;
    use std::os::fd::{AsFd, AsRawFd};
    use std::path::{Path, PathBuf};

    use socket2::{SockFilter, SockRef};

    pub(crate) const CAN_DROP_PACKETS: bool = true;

    /// The path stays valid while this process runs, even if a newer build replaces its file.
    pub(crate) fn this_executable() -> PathBuf {
        format!("/proc/{}/exe", std::process::id()).into()
    }

    /// Returns a path of the folder that is valid while the file is open. That of a socket has at most about 100 bytes.
    pub(crate) fn short_path(folder: &Path) -> io::Result<(File, PathBuf)> {
        let open = File::open(folder)?;
        let path = format!("/proc/self/fd/{}", open.as_raw_fd());
        Ok((open, path.into()))
    }

    /// Makes the kernel drop all packets for this socket without acknowledging them, also those of new connections.
    pub(crate) fn drop_packets(socket: &impl AsFd) -> io::Result<()> {
        // BPF: return 0, which keeps no byte of the packet.
        SockRef::from(socket).attach_filter(&[SockFilter::new(6, 0, 0, 0)])
    }

    pub(crate) fn pass_packets(socket: &impl AsFd) -> io::Result<()> {
        SockRef::from(socket).detach_filter()
    }
}

#[cfg(any(not(target_os = "linux"), feature = "portable"))]
mod system {
    use std::fs::File;
    use std::io;
    use std::os::fd::AsFd;
    use std::path::{Path, PathBuf};

    pub(crate) const CAN_DROP_PACKETS: bool = false;

    pub(crate) fn this_executable() -> PathBuf {
        std::env::current_exe().unwrap_or_else(|_| "xtask".into())
    }

    pub(crate) fn short_path(folder: &Path) -> io::Result<(File, PathBuf)> {
        let relative = folder.strip_prefix(std::env::current_dir()?).unwrap_or(folder);
        Ok((File::open(folder)?, relative.to_owned()))
    }

    /// The kernel keeps acknowledging packets, which nobody reads.
    pub(crate) fn drop_packets(_: &impl AsFd) -> io::Result<()> {
        Ok(())
    }

    pub(crate) fn pass_packets(_: &impl AsFd) -> io::Result<()> {
        Ok(())
    }
}
