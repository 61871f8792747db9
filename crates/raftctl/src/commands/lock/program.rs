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
use tokio::signal::unix::{self, SignalKind};
use tokio::sync::{oneshot, watch};
use tokio::time::timeout;

use crate::platform;
use crate::words::printable;

/// The time between two rounds of SIGKILL: a process may have started another in between.
const KILL_INTERVAL: Duration = Duration::from_millis(50);
/// A process that outlasts so many rounds belongs to another user, or is stuck in the kernel.
const KILL_ROUNDS: usize = 40;

/// The signals that people send, and that would end this process and with it the renewals of the lock.
pub(super) struct Signals([unix::Signal; 6]);

impl Signals {
    pub(super) fn listen() -> io::Result<Self> {
        let kinds = [
            SignalKind::terminate(),
            SignalKind::hangup(),
            SignalKind::interrupt(),
            SignalKind::quit(),
            SignalKind::user_defined1(),
            SignalKind::user_defined2(),
        ];
        let [term, hup, int, quit, usr1, usr2] = kinds.map(unix::signal);
        Ok(Self([term?, hup?, int?, quit?, usr1?, usr2?]))
    }

    pub(super) async fn next(&mut self) -> Signal {
        let [term, hup, int, quit, usr1, usr2] = &mut self.0;
        tokio::select! {
            _ = term.recv() => Signal::TERM,
            _ = hup.recv() => Signal::HUP,
            _ = int.recv() => Signal::INT,
            _ = quit.recv() => Signal::QUIT,
            _ = usr1.recv() => Signal::USR1,
            _ = usr2.recv() => Signal::USR2,
        }
    }

    /// Waits for a signal that asks this process to end.
    pub(super) async fn interruption(&mut self) {
        while is_only_for_the_command(self.next().await) {}
    }
}

/// Whether a signal has a meaning that the command gives it, such as "reopen the log". It would kill the command's children.
fn is_only_for_the_command(signal: Signal) -> bool {
    matches!(signal, Signal::USR1 | Signal::USR2)
}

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
    end: watch::Receiver<Option<End>>,
    /// Closed once no descendant is left.
    all_ended: oneshot::Receiver<()>,
}

impl Program {
    pub(super) fn start(command: &mut Command) -> io::Result<Self> {
        platform::adopt_orphans()?;
        let pid = Pid::from_child(&command.spawn()?);
        let (report, end) = watch::channel(None);
        let (running, all_ended) = oneshot::channel();
        tokio::task::spawn_blocking(move || {
            let _running = running;
            loop {
                match wait(WaitOptions::empty()) {
                    Ok(Some((ended, status))) if ended == pid => {
                        report.send_replace(Some(End::of(status)));
                    }
                    Ok(_) | Err(Errno::INTR) => {}
                    Err(_) => return,
                }
            }
        });
        Ok(Self { pid, end, all_ended })
    }

    pub(super) async fn end(&mut self) -> End {
        let end = self.end.wait_for(Option::is_some).await;
        end.ok().and_then(|end| *end).unwrap_or(End::UNKNOWN)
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
                signal_descendants(signal);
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
            signal_descendants(signal);
            if timeout(patience, &mut self.all_ended).await.is_ok() {
                return;
            }
        }
    }
}

fn signal_descendants(signal: Signal) {
    let mut children: BTreeMap<i32, Vec<i32>> = BTreeMap::new();
    for (pid, parent) in platform::processes() {
        children.entry(parent).or_default().push(pid);
    }
    let mut left = children.remove(&getpid().as_raw_pid()).unwrap_or_default();
    while let Some(pid) = left.pop() {
        left.extend(children.remove(&pid).unwrap_or_default());
        // It may have ended meanwhile.
        let _ = Pid::from_raw(pid).map(|pid| kill_process(pid, signal));
    }
}
