//! Signals: SIGTERM and SIGINT stop the server, SIGHUP reloads the configuration, and others that would end it without
//! a reason are ignored.
//!
//! SIGQUIT and its like keep their default, a core dump, and so does SIGTSTP.

use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::exit::RunError;

/// What a signal requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SignalRequest {
    /// Stop. With the signal's name.
    Stop(&'static str),
    /// Reload the configuration.
    Reload,
}

/// The handled signals.
pub(crate) struct Signals {
    terminate: Signal,
    interrupt: Signal,
    hangup: Signal,
}

impl Signals {
    /// Installs the handlers.
    pub(crate) fn install() -> Result<Self, RunError> {
        let install = |kind| signal(kind).map_err(|error| RunError::failed_at("cannot handle signals", error));
        Ok(Self {
            terminate: install(SignalKind::terminate())?,
            interrupt: install(SignalKind::interrupt())?,
            hangup: install(SignalKind::hangup())?,
        })
    }

    /// Waits for the next signal.
    pub(crate) async fn next(&mut self) -> SignalRequest {
        tokio::select! {
            _ = self.terminate.recv() => SignalRequest::Stop("SIGTERM"),
            _ = self.interrupt.recv() => SignalRequest::Stop("SIGINT"),
            _ = self.hangup.recv() => SignalRequest::Reload,
        }
    }

    /// Waits for the next signal to stop, and returns its name.
    pub(crate) async fn stop(&mut self) -> &'static str {
        loop {
            if let SignalRequest::Stop(name) = self.next().await {
                return name;
            }
        }
    }
}

/// Signals that would end or stop a process that does not handle them:
/// - SIGHUP before its handler is installed: a terminal closes, or a service manager reloads early;
/// - SIGXFSZ: a file exceeds `ulimit -f`. If it is ignored, the write fails instead, like any other;
/// - SIGTTOU: a background process logs to a terminal with `stty tostop`;
/// - the rest mean nothing to a server.
const IGNORED: [libc::c_int; 11] = [
    libc::SIGHUP,
    libc::SIGXFSZ,
    libc::SIGTTOU,
    libc::SIGPIPE,
    libc::SIGUSR1,
    libc::SIGUSR2,
    libc::SIGALRM,
    libc::SIGVTALRM,
    libc::SIGPROF,
    libc::SIGIO,
    libc::SIGXCPU,
];

/// Ignores these signals, except those that something in this process handles, such as a profiler.
#[expect(unsafe_code, reason = "calls of the C library without a safe wrapper")]
pub(crate) fn ignore_meaningless() {
    for number in IGNORED {
        // SAFETY: `sigaction` is a plain C struct, for which zeros are valid; the calls read and write nothing else,
        // and no handler of ours is installed.
        unsafe {
            let mut current: libc::sigaction = std::mem::zeroed();
            let is_known = libc::sigaction(number, std::ptr::null(), &raw mut current) == 0;
            if is_known && current.sa_sigaction == libc::SIG_DFL {
                libc::signal(number, libc::SIG_IGN);
            }
        }
    }
}
