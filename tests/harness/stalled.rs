//! Stops one thread of a server, while the others continue.

use std::assert_matches;
use std::fs;

use nix::errno::Errno;
use nix::sys::ptrace;
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::Pid;
use raftd_local::skips::{PTRACE, skip};

/// A stopped thread. Dropping this resumes it, and must happen on the thread that stopped it.
#[derive(Debug)]
pub struct Stalled(Pid);

impl Stalled {
    /// Stops the thread `name` of a process, possibly within a system call. If the system does not allow it, the
    /// test is reported as skipped and this returns `None`.
    pub(crate) fn stop(process: rustix::process::Pid, name: &str) -> Option<Self> {
        let thread = find_thread(process, name);
        match ptrace::seize(thread, ptrace::Options::empty()) {
            Ok(()) => {}
            Err(error @ (Errno::EPERM | Errno::ENOSYS | Errno::EACCES)) => {
                skip(PTRACE, format_args!("cannot stop a thread of a child process: {error}"));
                return None;
            }
            Err(error) => panic!("cannot trace thread {name} of {process}: {error}"),
        }
        let stalled = Self(thread);
        ptrace::interrupt(thread).unwrap_or_else(|error| panic!("thread {name} of {process} does not stop: {error}"));
        waitpid(thread, Some(WaitPidFlag::__WALL))
            .unwrap_or_else(|error| panic!("thread {name} of {process} has not stopped: {error}"));
        Some(stalled)
    }

    /// Waits until the process ends, without resuming the thread.
    ///
    /// # Panics
    /// If something else happens to the thread.
    pub fn wait_for_exit(self) {
        let status = waitpid(self.0, Some(WaitPidFlag::__WALL));
        assert_matches!(status, Ok(WaitStatus::Exited(..)));
    }
}

impl Drop for Stalled {
    fn drop(&mut self) {
        // Fails if the process was killed.
        let _ = ptrace::detach(self.0, None);
    }
}

fn find_thread(process: rustix::process::Pid, name: &str) -> Pid {
    let folder = format!("/proc/{process}/task");
    let threads = fs::read_dir(&folder).unwrap_or_else(|error| panic!("{folder}: {error}"));
    let named = threads.flatten().find(|thread| {
        let comm = fs::read_to_string(thread.path().join("comm")).unwrap_or_default();
        comm.trim_end() == name
    });
    let thread = named.unwrap_or_else(|| panic!("process {process} has no thread {name}"));
    let number = thread.file_name().to_string_lossy().parse().expect("threads are listed by number");
    Pid::from_raw(number)
}
