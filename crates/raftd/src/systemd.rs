//! Reports to systemd (`Type=notify`): ready, alive, stopping.

use std::io;
use std::sync::mpsc::{RecvTimeoutError, SyncSender, sync_channel};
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
            loop {
                let state = match queued.recv_timeout(interval) {
                    Ok(state) => state,
                    Err(RecvTimeoutError::Timeout) if is_live() => NotifyState::Watchdog,
                    Err(RecvTimeoutError::Timeout) => continue,
                    Err(RecvTimeoutError::Disconnected) => return,
                };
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
