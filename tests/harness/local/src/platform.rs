//! What only Linux has, and its portable form.

pub(crate) use self::system::*;

#[cfg(all(target_os = "linux", not(feature = "portable")))]
mod system {
    use std::io;
    use std::os::fd::OwnedFd;
    use std::process::Command;

    use rustix::process::{Pid, PidfdFlags, pidfd_open};

    /// Huge pages save about 4% of a first build. The allocator of rustc, jemalloc, asks for them only with this setting.
    pub(crate) fn compile_with_huge_pages(build: &mut Command) {
        if std::env::var_os("MALLOC_CONF").is_none() {
            build.env("MALLOC_CONF", "thp:always");
        }
    }

    /// Returns a descriptor that is readable once the child has ended.
    pub(crate) fn watch_end(child: Pid) -> io::Result<OwnedFd> {
        Ok(pidfd_open(child, PidfdFlags::empty())?)
    }
}

#[cfg(any(not(target_os = "linux"), feature = "portable"))]
mod system {
    use std::io;
    use std::os::fd::OwnedFd;
    use std::process::Command;
    use std::time::Duration;

    use rustix::io::Errno;
    use rustix::process::{Pid, WaitId, WaitIdOptions, waitid};

    const STOPPED_INTERVAL: Duration = Duration::from_millis(20);

    /// Only Linux has transparent huge pages.
    pub(crate) fn compile_with_huge_pages(_build: &mut Command) {}

    pub(crate) fn watch_end(child: Pid) -> io::Result<OwnedFd> {
        let (end, running) = io::pipe()?;
        std::thread::Builder::new().spawn(move || {
            wait_without_reaping(child);
            drop(running);
        })?;
        Ok(end.into())
    }

    fn wait_without_reaping(child: Pid) {
        loop {
            match waitid(WaitId::Pid(child), WaitIdOptions::EXITED | WaitIdOptions::NOWAIT) {
                // macOS also reports a child that is merely stopped, and Linux one that is traced.
                Ok(Some(status)) if status.stopped() || status.trapped() => std::thread::park_timeout(STOPPED_INTERVAL),
                Err(Errno::INTR) => {}
                Ok(_) | Err(_) => return,
            }
        }
    }
}
