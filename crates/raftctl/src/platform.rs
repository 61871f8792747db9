//! What only Linux has, and its portable form: how `lock` keeps track of the processes of its command.

pub(crate) use self::system::*;

#[cfg(all(target_os = "linux", not(feature = "portable")))]
mod system {
    use std::io;
    use std::path::PathBuf;

    use rustix::process::{Signal, getpid, set_child_subreaper, set_parent_process_death_signal};

    /// This path also works after an upgrade has replaced the file.
    pub(crate) fn this_executable() -> PathBuf {
        "/proc/self/exe".into()
    }

    pub(crate) fn host_name() -> String {
        std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default()
    }

    pub(crate) fn adopt_orphans() -> io::Result<()> {
        Ok(set_child_subreaper(Some(getpid()))?)
    }

    pub(crate) fn signal_at_end_of_parent(signal: Signal) -> io::Result<()> {
        Ok(set_parent_process_death_signal(Some(signal))?)
    }

    /// The IDs of all processes, each with that of its parent.
    pub(crate) fn processes() -> Vec<(i32, i32)> {
        let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
        entries.filter_map(|entry| process(&entry)).collect()
    }

    fn process(entry: &std::fs::DirEntry) -> Option<(i32, i32)> {
        let pid = entry.file_name().to_str()?.parse().ok()?;
        let stat = std::fs::read(entry.path().join("stat")).ok()?;
        // The name before the state and the parent may contain anything (proc_pid_stat(5)).
        let parent = String::from_utf8_lossy(&stat).rsplit_once(") ")?.1.split(' ').nth(1)?.parse().ok()?;
        Some((pid, parent))
    }
}

#[cfg(any(not(target_os = "linux"), feature = "portable"))]
mod system {
    use std::io;
    use std::path::PathBuf;
    use std::process::{Command, Stdio};
    use std::time::Duration;

    use rustix::process::{Signal, getpid, getppid, kill_process};

    const PARENT_CHECK_INTERVAL: Duration = Duration::from_millis(50);

    pub(crate) fn this_executable() -> PathBuf {
        std::env::current_exe().unwrap_or_else(|_| "raftctl".into())
    }

    pub(crate) fn host_name() -> String {
        output_of("uname", &["-n"]).unwrap_or_default()
    }

    /// POSIX has no means for it, so a process that outlives its parent gets away.
    pub(crate) fn adopt_orphans() -> io::Result<()> {
        Ok(())
    }

    /// It lasts until this process executes another program.
    pub(crate) fn signal_at_end_of_parent(signal: Signal) -> io::Result<()> {
        let parent = getppid();
        let watch = move || {
            while getppid() == parent {
                std::thread::sleep(PARENT_CHECK_INTERVAL);
            }
            kill_process(getpid(), signal)
        };
        std::thread::Builder::new().spawn(watch).map(drop)
    }

    pub(crate) fn processes() -> Vec<(i32, i32)> {
        let parse = |line: &str| {
            let (pid, parent) = line.trim().split_once(' ')?;
            Some((pid.parse().ok()?, parent.trim().parse().ok()?))
        };
        let list = output_of("/bin/ps", &["-A", "-o", "pid=", "-o", "ppid="]).unwrap_or_default();
        list.lines().filter_map(parse).collect()
    }

    fn output_of(program: &str, arguments: &[&str]) -> Option<String> {
        let mut child =
            Command::new(program).args(arguments).stdin(Stdio::null()).stdout(Stdio::piped()).spawn().ok()?;
        let output = child.stdout.take().map(io::read_to_string);
        // The thread that waits for all children may come first.
        let _ = child.wait();
        output?.ok()
    }
}
