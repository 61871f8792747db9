//! What only Linux has, and its portable form.

pub(crate) use self::system::*;

#[cfg(all(target_os = "linux", not(feature = "portable")))]
mod system {
    use std::os::linux::net::SocketAddrExt;
    use std::os::unix::net::SocketAddr;
    use std::{fs, io};

    /// Under `SCHED_BATCH` a thread that wakes does not preempt the running one, so the event loop finishes its iteration
    /// first. The thread keeps its fair share of the CPU. A higher nice value would cede that to every other program on the
    /// host, and starve probes on a busy one.
    #[expect(unsafe_code, reason = "calls of the C library without a safe wrapper")]
    pub(crate) fn give_up_preemption() {
        // SAFETY: `sched_param` has only integers, and zero is the one priority of this policy. The thread is the caller.
        // A sandbox may forbid the call; the threads work without it.
        unsafe { libc::pthread_setschedparam(libc::pthread_self(), libc::SCHED_BATCH, &std::mem::zeroed()) };
    }

    /// Keeps the system from backing this process with transparent huge pages, which it does unasked where they are set to `always`.
    /// The first use of each stalls the event loop, and one small block keeps 2 MiB from being returned.
    pub(crate) fn refuse_huge_pages() {
        // An older kernel has no such setting, and the server works without it.
        let _ = rustix::thread::disable_transparent_huge_pages(true);
    }

    pub(crate) fn resident_bytes() -> Option<u64> {
        let status = fs::read_to_string("/proc/self/status").ok()?;
        let size = status.lines().find_map(|line| line.strip_prefix("VmRSS:")?.strip_suffix("kB"))?;
        size.trim().parse::<u64>().ok().filter(|size_kib| *size_kib > 0)?.checked_mul(1_024)
    }

    pub(crate) fn open_files() -> Option<u64> {
        // Since Linux 6.2 the size is the count. Listing thousands of connections takes milliseconds.
        match fs::metadata("/proc/self/fd").ok()?.len() {
            0 => Some(fs::read_dir("/proc/self/fd").ok()?.count() as u64),
            count => Some(count),
        }
    }

    /// Without `/proc` the limits of cgroups are unknown, and the machine's memory would be a dangerous guess.
    pub(crate) fn memory_without_proc() -> Option<u64> {
        None
    }

    pub(crate) fn trim_system_allocator() {
        #[cfg(target_env = "gnu")]
        #[expect(unsafe_code, reason = "a call of the C library without a safe wrapper")]
        // SAFETY: it may be called at any time, from any thread.
        unsafe {
            libc::malloc_trim(0);
        }
    }

    pub(crate) fn abstract_socket(name: &[u8]) -> io::Result<SocketAddr> {
        SocketAddr::from_abstract_name(name)
    }
}

#[cfg(any(not(target_os = "linux"), feature = "portable"))]
mod system {
    use std::os::unix::net::SocketAddr;
    use std::{fs, io};

    pub(crate) fn give_up_preemption() {}

    pub(crate) fn refuse_huge_pages() {}

    pub(crate) fn resident_bytes() -> Option<u64> {
        memory_stats::memory_stats().map(|used| used.physical_mem as u64)
    }

    pub(crate) fn open_files() -> Option<u64> {
        Some(fs::read_dir("/dev/fd").ok()?.count() as u64)
    }

    #[expect(unsafe_code, reason = "a call of the C library without a safe wrapper")]
    pub(crate) fn memory_without_proc() -> Option<u64> {
        // SAFETY: it takes a number and returns one.
        let ask = |name| u64::try_from(unsafe { libc::sysconf(name) }).ok();
        ask(libc::_SC_PHYS_PAGES)?.checked_mul(ask(libc::_SC_PAGESIZE)?)
    }

    pub(crate) fn trim_system_allocator() {}

    pub(crate) fn abstract_socket(_: &[u8]) -> io::Result<SocketAddr> {
        Err(io::ErrorKind::Unsupported.into())
    }
}
