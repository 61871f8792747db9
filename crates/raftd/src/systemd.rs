//! Reports to systemd (`Type=notify`): ready, alive, stopping.

use std::io;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::Duration;

use sd_notify::NotifyState;
use tracing::warn;

/// The service manager. Without one, reports are dropped.
pub(crate) struct ServiceManager(SyncSender<NotifyState<'static>>);

impl ServiceManager {
    /// Starts a thread for the reports, which block if the manager does not read them. It feeds the watchdog while
    /// `is_live` holds.
    pub(crate) fn connect(is_live: impl Fn() -> bool + Send + 'static) -> io::Result<Self> {
        let (reports, queued) = sync_channel(2);
        let interval = sd_notify::watchdog_enabled().map_or(Duration::MAX, |timeout| timeout / 4);
        let body = move || {
            let mut has_failed = false;
            while let Some(state) = next_report(&queued, interval, &is_live) {
                if let Err(error) = sd_notify::notify(&[state])
                    && !std::mem::replace(&mut has_failed, true)
                {
                    warn!("cannot notify the service manager at NOTIFY_SOCKET: {error}");
                }
            }
        };
        if std::env::var_os("NOTIFY_SOCKET").is_some() {
            std::thread::Builder::new().name("raftd-systemd".to_owned()).spawn(body)?;
        }
        Ok(Self(reports))
    }

    pub(crate) fn report_ready(&self) {
        let _ = self.0.try_send(NotifyState::Ready);
    }

    pub(crate) fn report_stopping(&self) {
        let _ = self.0.try_send(NotifyState::Stopping);
    }
}

/// Waits for a queued report, or until the watchdog is due. Returns `None` when the server ends.
fn next_report(
    queued: &Receiver<NotifyState<'static>>,
    interval: Duration,
    is_live: &impl Fn() -> bool,
) -> Option<NotifyState<'static>> {
    loop {
        match queued.recv_timeout(interval) {
            Ok(state) => return Some(state),
            Err(RecvTimeoutError::Timeout) if is_live() => return Some(NotifyState::Watchdog),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_watchdog_is_fed_only_while_the_server_is_live() {
        let (reports, queued) = sync_channel(1);
        assert!(matches!(next_report(&queued, Duration::ZERO, &|| true), Some(NotifyState::Watchdog)));
        let is_stalled_until_it_stops = || reports.send(NotifyState::Stopping).is_err();
        let next = next_report(&queued, Duration::ZERO, &is_stalled_until_it_stops);
        assert!(matches!(next, Some(NotifyState::Stopping)));
    }
}
