//! The signals that the holder of a lock and its guard receive.
//!
//! A signal that the parent has set to be ignored, as `nohup` does, gets no handler. So it stays ignored, also in the command.

use std::future::poll_fn;
use std::io;
use std::task::Poll;

use rustix::process::Signal;
use tokio::signal::unix::{self, SignalKind};

/// The signals that people send, and that would end this process and with it the renewals of the lock.
const FROM_PEOPLE: [Signal; 6] = [Signal::TERM, Signal::HUP, Signal::INT, Signal::QUIT, Signal::USR1, Signal::USR2];

/// Those of [`FROM_PEOPLE`] that are not ignored.
pub(super) struct Signals {
    streams: Vec<(Signal, unix::Signal)>,
    /// Whether one has asked this process to end.
    pub(super) was_interrupted: bool,
}

impl Signals {
    pub(super) fn listen() -> io::Result<Self> {
        let wanted = FROM_PEOPLE.into_iter().filter(|signal| !is_ignored(*signal));
        let listen = |signal: Signal| Ok((signal, unix::signal(SignalKind::from_raw(signal.as_raw()))?));
        Ok(Self { streams: wanted.map(listen).collect::<io::Result<_>>()?, was_interrupted: false })
    }

    pub(super) async fn next(&mut self) -> Signal {
        let signal = poll_fn(|context| {
            let mut streams = self.streams.iter_mut();
            let received = streams.find_map(|(signal, stream)| stream.poll_recv(context).is_ready().then_some(*signal));
            received.map_or(Poll::Pending, Poll::Ready)
        })
        .await;

        self.was_interrupted |= !is_only_for_the_command(signal);
        signal
    }

    /// Waits for a signal that asks this process to end.
    pub(super) async fn interruption(&mut self) {
        while is_only_for_the_command(self.next().await) {}
    }
}

/// Whether a signal has a meaning that the command gives it, such as "reopen the log". It would kill the command's children.
pub(super) fn is_only_for_the_command(signal: Signal) -> bool {
    matches!(signal, Signal::USR1 | Signal::USR2)
}

/// Listens for SIGCHLD, even if the parent has ignored or blocked it. The command's exit status would be lost otherwise.
#[expect(unsafe_code, reason = "calls of the C library without a safe wrapper")]
pub(super) fn listen_for_children() -> io::Result<unix::Signal> {
    let stream = unix::signal(SignalKind::child())?;
    // SAFETY: `sigset_t` is plain data, for which zeros are valid, and the calls read and write nothing else.
    unsafe {
        let mut set: libc::sigset_t = std::mem::zeroed();
        libc::sigemptyset(&raw mut set);
        libc::sigaddset(&raw mut set, libc::SIGCHLD);
        libc::pthread_sigmask(libc::SIG_UNBLOCK, &raw const set, std::ptr::null_mut());
    }
    Ok(stream)
}

#[expect(unsafe_code, reason = "a call of the C library without a safe wrapper")]
fn is_ignored(signal: Signal) -> bool {
    // SAFETY: `sigaction` is a plain C struct, for which zeros are valid, and the call only writes to it.
    unsafe {
        let mut current: libc::sigaction = std::mem::zeroed();
        let is_known = libc::sigaction(signal.as_raw(), std::ptr::null(), &raw mut current) == 0;
        is_known && current.sa_sigaction == libc::SIG_IGN
    }
}
