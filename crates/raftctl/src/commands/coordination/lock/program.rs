//! The program that runs under a lock, with all processes that it starts.
//!
//! It stays in this process group, so the terminal and job control work as if the shell had started it. Its descendants are found
//! in the list of processes instead. On Linux this process adopts those whose parents have ended, so none gets away.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::io::{self, IsTerminal};
use std::os::unix::ffi::OsStrExt;
use std::process::Command;
use std::time::Duration;

use rustix::io::Errno;
use rustix::process::{Pid, Signal, WaitOptions, WaitStatus, getpid, kill_process, wait};
use tokio::signal::unix;
use tokio::time::timeout;

use super::signals::{Signals, is_only_for_the_command, listen_for_children};
use crate::platform;
use crate::words::printable;

/// The time between two rounds of SIGKILL: a process may have started another in between.
const KILL_INTERVAL: Duration = Duration::from_millis(50);
/// A process that outlasts so many rounds belongs to another user, or is stuck in the kernel.
const KILL_ROUNDS: usize = 40;

/// How a program has ended.
#[derive(Clone, Copy)]
pub(super) struct End {
    /// As a shell reports it.
    pub(super) status: u8,
    pub(super) was_killed: bool,
}

impl End {
    const UNKNOWN: Self = Self { status: 1, was_killed: true };

    fn of(status: WaitStatus) -> Self {
        let signal = status.terminating_signal();
        let code = status.exit_status().or(signal.map(|signal| 128 + signal));
        let code = code.and_then(|code| u8::try_from(code).ok());
        code.map_or(Self::UNKNOWN, |status| Self { status, was_killed: signal.is_some() })
    }
}

/// The exit status of a shell for a program that does not start, and the message.
pub(super) fn cannot_run(program: &OsStr, error: &io::Error) -> (u8, String) {
    let status = if error.kind() == io::ErrorKind::NotFound { 127 } else { 126 };
    (status, format!("cannot run {}: {error}", printable(program.as_bytes())))
}

pub(super) struct Program {
    pid: Pid,
    end: Option<End>,
    child_signals: unix::Signal,
    /// The children that this process had before, as after `helper & exec raftctl ..`. They are not under the lock.
    inherited: Vec<i32>,
}

impl Program {
    pub(super) fn start(command: &mut Command) -> io::Result<Self> {
        let child_signals = listen_for_children()?;
        let inherited = children_by_parent().remove(&getpid().as_raw_pid()).unwrap_or_default();
        platform::adopt_orphans()?;
        let pid = Pid::from_child(&command.spawn()?);
        Ok(Self { pid, end: None, child_signals, inherited })
    }

    pub(super) async fn end(&mut self) -> End {
        while self.reap() && self.end.is_none() {
            self.child_signals.recv().await;
        }
        self.end.unwrap_or(End::UNKNOWN)
    }

    async fn all_ended(&mut self) {
        while self.reap() {
            self.child_signals.recv().await;
        }
    }

    /// Collects the children that have ended. Returns whether any are left.
    fn reap(&mut self) -> bool {
        loop {
            match wait(WaitOptions::NOHANG) {
                Ok(Some((ended, status))) if ended == self.pid => self.end = Some(End::of(status)),
                Ok(Some((ended, _))) => self.inherited.retain(|pid| *pid != ended.as_raw_pid()),
                Ok(None) => return true,
                Err(Errno::INTR) => {}
                Err(_) => return false,
            }
        }
    }

    /// Waits for its end, and passes signals on until then.
    pub(super) async fn wait(&mut self, signals: &mut Signals) -> End {
        loop {
            let signal = tokio::select! {
                end = self.end() => return end,
                signal = signals.next() => signal,
            };
            // A terminal sends these to the whole process group.
            let has_reached_all = matches!(signal, Signal::INT | Signal::QUIT) && io::stdin().is_terminal();
            if !has_reached_all && !is_only_for_the_command(signal) {
                self.signal_descendants(signal);
            }
            self.pass_on_if_only_for_it(signal);
        }
    }

    pub(super) fn pass_on_if_only_for_it(&self, signal: Signal) {
        if is_only_for_the_command(signal) {
            // It may have ended meanwhile.
            let _ = kill_process(self.pid, signal);
        }
    }

    /// Asks it and its descendants to end, and kills those that take longer than `grace`.
    pub(super) async fn stop(mut self, grace: Duration) {
        let kills = std::iter::repeat_n((Signal::KILL, KILL_INTERVAL), KILL_ROUNDS);
        for (signal, patience) in [(Signal::TERM, grace)].into_iter().chain(kills) {
            self.signal_descendants(signal);
            if timeout(patience, self.all_ended()).await.is_ok() {
                return;
            }
        }
    }

    fn signal_descendants(&self, signal: Signal) {
        let mut children = children_by_parent();
        let mut left = children.remove(&getpid().as_raw_pid()).unwrap_or_default();
        left.retain(|pid| !self.inherited.contains(pid));
        while let Some(pid) = left.pop() {
            left.extend(children.remove(&pid).unwrap_or_default());
            // It may have ended meanwhile.
            let _ = Pid::from_raw(pid).map(|pid| kill_process(pid, signal));
        }
    }
}

fn children_by_parent() -> BTreeMap<i32, Vec<i32>> {
    let mut children: BTreeMap<i32, Vec<i32>> = BTreeMap::new();
    for (pid, parent) in platform::processes() {
        children.entry(parent).or_default().push(pid);
    }
    children
}
