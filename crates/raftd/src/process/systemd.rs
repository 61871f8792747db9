//! Reports to systemd, as sd_notify(3) describes it: ready, reloading, alive, stopping.

use std::ffi::OsStr;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};
use tokio_util::sync::CancellationToken;
use tracing::warn;

/// More reports wait only if the manager does not read them; further ones are dropped.
const MAX_QUEUED_REPORTS: usize = 16;
/// How long the process waits at its end for a manager that does not read its reports.
const DELIVERY_LIMIT: Duration = Duration::from_secs(1);

/// The service manager. Without one, reports are dropped.
pub(crate) struct ServiceManager {
    reports: SyncSender<Report>,
    /// Cancelled once no thread is sending reports any more.
    finished: CancellationToken,
}

/// A reload in progress. Dropping it reports that the server is ready again.
pub(crate) struct Reloading(SyncSender<Report>);

#[derive(Debug, PartialEq, Eq)]
enum Report {
    Ready,
    Reloading,
    Alive,
    Stopping,
}

impl ServiceManager {
    /// Starts a thread for the reports, which block if the manager does not read them. It feeds the watchdog while
    /// `is_live` holds.
    pub(crate) fn connect(is_live: impl Fn() -> bool + Send + 'static) -> io::Result<Self> {
        let (reports, queued) = sync_channel(MAX_QUEUED_REPORTS);
        let manager = Self { reports, finished: CancellationToken::new() };
        let finish_on_drop = manager.finished.clone().drop_guard();
        let Some(socket) = std::env::var_os("NOTIFY_SOCKET").filter(|socket| !socket.is_empty()) else {
            return Ok(manager);
        };
        let [timeout_us, pid] = ["WATCHDOG_USEC", "WATCHDOG_PID"].map(|name| std::env::var(name).ok());
        let interval = watchdog_interval(timeout_us.as_deref(), pid.as_deref()).unwrap_or(Duration::MAX);
        let body = move || {
            let _finish_on_drop = finish_on_drop;
            let mut has_failed = false;
            while let Some(report) = next_report(&queued, interval, &is_live) {
                if let Err(error) = send(&socket, &report)
                    && !std::mem::replace(&mut has_failed, true)
                {
                    warn!("cannot notify the service manager at NOTIFY_SOCKET={}: {error}", socket.display());
                }
                // A reload that ends later must not report the server as ready.
                if report == Report::Stopping {
                    return;
                }
            }
        };
        std::thread::Builder::new().name("raftd-systemd".to_owned()).spawn(body).map(|_| manager)
    }

    pub(crate) fn report_ready(&self) {
        let _ = self.reports.try_send(Report::Ready);
    }

    pub(crate) fn report_reloading(&self) -> Reloading {
        let _ = self.reports.try_send(Report::Reloading);
        Reloading(self.reports.clone())
    }

    /// Reports that the server stops. The future ends once the report is sent, so that a quick exit does not lose it.
    pub(crate) fn report_stopping(&self) -> impl Future<Output = ()> {
        let _ = self.reports.try_send(Report::Stopping);
        async { _ = tokio::time::timeout(DELIVERY_LIMIT, self.finished.cancelled()).await }
    }
}

impl Drop for Reloading {
    fn drop(&mut self) {
        let _ = self.0.try_send(Report::Ready);
    }
}

/// How often to feed the watchdog; `None` if there is none, or if it watches another process.
fn watchdog_interval(timeout_us: Option<&str>, pid: Option<&str>) -> Option<Duration> {
    let timeout_us = timeout_us?.parse().ok().filter(|timeout_us| *timeout_us > 0)?;
    pid.is_none_or(|pid| pid.parse() == Ok(std::process::id())).then(|| Duration::from_micros(timeout_us) / 4)
}

/// Waits for a queued report, or until the watchdog is due. Returns `None` when the server ends.
fn next_report(queued: &Receiver<Report>, interval: Duration, is_live: &impl Fn() -> bool) -> Option<Report> {
    loop {
        match queued.recv_timeout(interval) {
            Ok(report) => return Some(report),
            Err(RecvTimeoutError::Timeout) if is_live() => return Some(Report::Alive),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return None,
        }
    }
}

fn send(socket: &OsStr, report: &Report) -> io::Result<()> {
    let address = match socket.as_bytes() {
        [b'@', name @ ..] => crate::platform::abstract_socket(name)?,
        [b'v', b's', b'o', b'c', b'k', ..] => {
            return Err(io::Error::other("vsock is not supported; use a Unix socket"));
        }
        _ => SocketAddr::from_pathname(socket)?,
    };
    let text = match report {
        Report::Ready => "READY=1\n".to_owned(),
        Report::Reloading => {
            // With `Type=notify-reload`, the manager ignores a report that is older than its signal.
            let now = Duration::try_from(clock_gettime(ClockId::Monotonic)).unwrap_or_default();
            format!("RELOADING=1\nMONOTONIC_USEC={}\n", now.as_micros())
        }
        Report::Alive => "WATCHDOG=1\n".to_owned(),
        Report::Stopping => "STOPPING=1\n".to_owned(),
    };
    UnixDatagram::unbound()?.send_to_addr(text.as_bytes(), &address).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_watchdog_is_fed_only_while_the_server_is_live() {
        let (reports, queued) = sync_channel(1);
        assert_eq!(next_report(&queued, Duration::ZERO, &|| true), Some(Report::Alive));
        let is_stalled_until_it_stops = || reports.send(Report::Stopping).is_err();
        assert_eq!(next_report(&queued, Duration::ZERO, &is_stalled_until_it_stops), Some(Report::Stopping));
    }

    #[test]
    fn a_watchdog_needs_a_timeout_and_must_be_meant_for_this_process() {
        let own = std::process::id().to_string();
        for pid in [None, Some(&*own)] {
            assert_eq!(watchdog_interval(Some("4000000"), pid), Some(Duration::from_secs(1)));
        }
        for (timeout_us, pid) in [(None, None), (Some("0"), None), (Some("soon"), None), (Some("1"), Some("0"))] {
            assert_eq!(watchdog_interval(timeout_us, pid), None, "{timeout_us:?} {pid:?}");
        }
    }
}
