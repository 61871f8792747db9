//! The program that runs under a lock, with all processes that it starts.
//!
//! It stays in this process group, so the terminal and job control work as if the shell had started it. Its descendants are found
//! through `/proc` instead. This process adopts those whose parents have ended, so none gets away.

use std::collections::BTreeMap;
use std::io::{self, IsTerminal};
use std::process::Command;
use std::time::Duration;

use rustix::io::Errno;
use rustix::process::{Pid, Signal, WaitOptions, getpid, kill_process, set_child_subreaper, wait};
use tokio::signal::unix::{self, SignalKind};
use tokio::sync::{oneshot, watch};
use tokio::time::timeout;

/// The time between two rounds of SIGKILL: a process may have started another in between.
const KILL_INTERVAL: Duration = Duration::from_millis(50);
/// A process that outlasts so many rounds belongs to another user, or is stuck in the kernel.
const KILL_ROUNDS: usize = 40;

/// The signals that would end this process, and with it the renewals of the lock.
pub(super) struct Signals([unix::Signal; 4]);

impl Signals {
    pub(super) fn listen() -> io::Result<Self> {
        let [term, hup, int, quit] =
            [SignalKind::terminate(), SignalKind::hangup(), SignalKind::interrupt(), SignalKind::quit()]
                .map(unix::signal);
        Ok(Self([term?, hup?, int?, quit?]))
    }

    pub(super) async fn next(&mut self) -> Signal {
        let [term, hup, int, quit] = &mut self.0;
        tokio::select! {
            _ = term.recv() => Signal::TERM,
            _ = hup.recv() => Signal::HUP,
            _ = int.recv() => Signal::INT,
            _ = quit.recv() => Signal::QUIT,
        }
    }
}

pub(super) struct Program {
    /// Its exit status, once it has ended.
    status: watch::Receiver<Option<u8>>,
    /// Closed once no descendant is left.
    all_ended: oneshot::Receiver<()>,
}

impl Program {
    pub(super) fn start(command: &mut Command) -> io::Result<Self> {
        set_child_subreaper(Some(getpid()))?;
        let pid = Pid::from_child(&command.spawn()?);
        let ((report, status), (running, all_ended)) = (watch::channel(None), oneshot::channel());
        tokio::task::spawn_blocking(move || {
            let _running = running;
            loop {
                match wait(WaitOptions::empty()) {
                    Ok(Some((ended, status))) if ended == pid => {
                        // As a shell reports it.
                        let code = status.exit_status().or_else(|| Some(128 + status.terminating_signal()?));
                        report.send_replace(code.and_then(|code| u8::try_from(code).ok()));
                    }
                    Ok(_) | Err(Errno::INTR) => {}
                    Err(_) => return,
                }
            }
        });
        Ok(Self { status, all_ended })
    }

    /// Returns its exit status, and passes signals on until then.
    pub(super) async fn wait(&mut self, signals: &mut Signals) -> u8 {
        loop {
            let signal = tokio::select! {
                status = self.status.wait_for(Option::is_some) => return status.ok().and_then(|status| *status).unwrap_or(1),
                signal = signals.next() => signal,
            };
            // A terminal sends these to the whole process group.
            if !(matches!(signal, Signal::INT | Signal::QUIT) && io::stdin().is_terminal()) {
                signal_descendants(signal);
            }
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
    for (pid, parent) in std::fs::read_dir("/proc").into_iter().flatten().flatten().filter_map(|entry| process(&entry))
    {
        children.entry(parent).or_default().push(pid);
    }
    let mut left = children.remove(&getpid().as_raw_pid()).unwrap_or_default();
    while let Some(pid) = left.pop() {
        left.extend(children.remove(&pid).unwrap_or_default());
        // It may have ended meanwhile.
        let _ = Pid::from_raw(pid).map(|pid| kill_process(pid, signal));
    }
}

/// The ID of a process in `/proc`, and that of its parent.
fn process(entry: &std::fs::DirEntry) -> Option<(i32, i32)> {
    let pid = entry.file_name().to_str()?.parse().ok()?;
    let stat = std::fs::read(entry.path().join("stat")).ok()?;
    // The name before the state and the parent may contain anything (proc_pid_stat(5)).
    let parent = String::from_utf8_lossy(&stat).rsplit_once(") ")?.1.split(' ').nth(1)?.parse().ok()?;
    Some((pid, parent))
}
