//! What a running server reads again: its configuration on SIGHUP, and its certificates also when they change.

use std::io;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::Duration;

use tracing::{info, warn};

use crate::config::{Inputs, Loaded};
use crate::exit::error_line;
use crate::logging;
use crate::systemd::Reloading;
use crate::tls::Tls;

/// How often the certificates are read. Kubernetes replaces them without a signal.
const CERTIFICATE_INTERVAL: Duration = Duration::from_secs(10);

/// Starts a thread that reloads on request. The file system may not respond, and signals must be handled all the same.
///
/// # Errors
/// If the thread cannot be created.
pub(crate) fn start(inputs: Inputs, current: Loaded, tls: Tls) -> io::Result<SyncSender<Option<Reloading>>> {
    // One more request can wait while the file is read, which may have changed again.
    let (ask, asked) = sync_channel(1);
    std::thread::Builder::new().name("raftd-reload".to_owned()).spawn(move || run(&asked, &inputs, &current, &tls))?;
    Ok(ask)
}

fn run(asked: &Receiver<Option<Reloading>>, inputs: &Inputs, current: &Loaded, tls: &Tls) {
    let (mut network, mut logged) = (current.config.network().clone(), None);
    loop {
        // The service manager learns that the reload is done when the request is dropped.
        let request = asked.recv_timeout(CERTIFICATE_INTERVAL);
        match request {
            Ok(_) => {
                // Other files need a restart, and so do the names that go with them.
                if let Some(loaded) = reload(inputs, current)
                    && loaded.config.network().peer_files == network.peer_files
                {
                    network.peer_names.clone_from(&loaded.config.network().peer_names);
                }
                logged = None;
            }
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }
        let error = tls.reload(&network).err();
        if let Some(new) = error.as_ref().filter(|_| error != logged) {
            warn!("keeping the current certificates: {new}");
        }
        logged = error;
    }
}

fn reload(inputs: &Inputs, current: &Loaded) -> Option<Loaded> {
    let loaded = match inputs.load() {
        Ok(loaded) => loaded,
        Err(error) => {
            let error = error_line(&error);
            let reason = error.trim_start_matches("raftd: ");
            warn!("SIGHUP: keeping the current configuration: {reason}");
            return None;
        }
    };
    let filter = &loaded.config.settings().log_filter;
    logging::set_filter(filter);
    info!("SIGHUP: configuration reloaded; log filter {filter}");
    let changed = current.changed_in(&loaded);
    if !changed.is_empty() {
        warn!("restart the server to apply the changed settings: {}", changed.join(", "));
    }
    Some(loaded)
}
