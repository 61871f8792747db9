//! One process, which ends with its owner.

use std::io::{self, Read as _};
use std::os::fd::AsFd;
use std::process::{Child, ChildStdout, Command, ExitStatus};
use std::time::Duration;

use rustix::io::Errno;
use rustix::process::{Pid, Signal, kill_process};

use crate::patience::within;
use crate::wait::wait_readable;

/// A running process. Dropping it kills it with SIGKILL and waits for its end.
#[derive(Debug)]
pub struct Process {
    child: Child,
    /// From then on, its ID may belong to another process.
    is_reaped: bool,
}

impl Process {
    /// Starts `command`.
    ///
    /// # Errors
    /// If the program cannot be executed.
    pub fn start(command: &mut Command) -> io::Result<Self> {
        Ok(Self { child: command.spawn()?, is_reaped: false })
    }

    /// The process ID.
    pub fn pid(&self) -> Pid {
        Pid::from_child(&self.child)
    }

    /// Takes its standard output, which must be piped. Afterwards [`Process::first_line`] returns nothing.
    pub fn take_stdout(&mut self) -> Option<ChildStdout> {
        self.child.stdout.take()
    }

    /// Waits for the first line of its standard output, such as the `ready` line of a server. Returns it without the newline;
    /// an empty line if the process ended before, and `None` at the timeout.
    ///
    /// The pipe stays open, so that the process can continue to print.
    ///
    /// # Errors
    /// If standard output is not piped, or cannot be read.
    pub fn first_line(&mut self, timeout: Duration) -> io::Result<Option<String>> {
        let stdout = self.child.stdout.as_mut().ok_or(io::ErrorKind::InvalidInput)?;
        let mut line = Vec::new();
        while wait_readable(&[stdout.as_fd()], Some(timeout))?.contains(&true) {
            if stdout.take(1).read_to_end(&mut line)? == 0 || line.ends_with(b"\n") {
                return Ok(Some(String::from_utf8_lossy(&line).trim_end().to_owned()));
            }
        }
        Ok(None)
    }

    /// Sends a signal.
    ///
    /// # Errors
    /// If the process has ended and was waited for.
    pub fn signal(&self, signal: Signal) -> io::Result<()> {
        if self.is_reaped {
            return Err(Errno::SRCH.into());
        }
        Ok(kill_process(self.pid(), signal)?)
    }

    /// Waits for its end and returns how it ended, or `None` at the timeout.
    ///
    /// # Errors
    /// If the system cannot wait for it.
    pub fn wait(&mut self, timeout: Duration) -> io::Result<Option<ExitStatus>> {
        let ended = within(timeout, || self.child.try_wait(), |status| !matches!(status, Ok(None)));
        self.is_reaped |= ended.is_ok();
        ended.unwrap_or(Ok(None))
    }

    /// Kills it with SIGKILL, unless it has ended already, and returns how it ended.
    ///
    /// # Errors
    /// If the system cannot wait for it.
    pub fn kill(&mut self) -> io::Result<ExitStatus> {
        self.child.kill()?;
        self.reap()
    }

    /// Waits for its end, however long that takes, and returns how it ended.
    ///
    /// # Errors
    /// If the system cannot wait for it.
    pub fn reap(&mut self) -> io::Result<ExitStatus> {
        self.is_reaped = true;
        self.child.wait()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // It does nothing to a process that has ended.
        let _ = self.kill();
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt as _;
    use std::process::Stdio;

    use super::*;

    fn start(program: &str, argument: &str) -> Process {
        let mut command = Command::new(program);
        Process::start(command.arg(argument).stdin(Stdio::piped()).stdout(Stdio::piped())).unwrap()
    }

    #[test]
    fn the_first_line_is_told_from_silence_and_from_the_end() {
        let patience = Duration::from_secs(60);
        assert_eq!(start("echo", "ready").first_line(patience).unwrap().as_deref(), Some("ready"));
        assert_eq!(start("true", "").first_line(patience).unwrap().as_deref(), Some(""));
        // It waits for its input.
        assert_eq!(start("cat", "-").first_line(Duration::ZERO).unwrap(), None);
    }

    #[test]
    fn a_process_is_killed_unless_it_has_ended() {
        let mut running = start("cat", "-");
        assert_eq!(running.wait(Duration::ZERO).unwrap(), None);
        assert_eq!(running.kill().unwrap().signal(), Some(9));
        let mut ended = start("false", "");
        let status = ended.wait(Duration::from_secs(60)).unwrap().unwrap();
        assert_eq!((status.code(), ended.kill().unwrap()), (Some(1), status));
    }
}
