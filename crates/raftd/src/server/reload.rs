//! The thread that reloads the certificates of a running server: periodically, and on request.

use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::Duration;

use tracing::warn;

use crate::config::{Config, NetworkConfig};
use crate::exit::RunError;
use crate::logging::RELOAD_TARGET;
use crate::net::Tls;

/// How often the certificates are read. Kubernetes replaces them without a signal.
const CERTIFICATE_INTERVAL: Duration = Duration::from_secs(10);

/// Starts the thread, which ends with the returned sender. It is a thread because the file system may not respond.
///
/// For each request it calls `reload_config`, which returns the new configuration if that is valid. It drops the request
/// when it is done.
pub(crate) fn start_reloading<Request: Send + 'static>(
    config: &Config,
    tls: Tls,
    reload_config: impl Fn() -> Option<Config> + Send + 'static,
) -> Result<SyncSender<Request>, RunError> {
    // One more request can wait while the files are read, since they may have changed again.
    let (sender, requests) = sync_channel(1);
    let network = config.network().clone();
    let body = move || run(&requests, network, &tls, reload_config);
    let thread = std::thread::Builder::new().name("raftd-reload".to_owned()).spawn(body);
    thread
        .map(|_| sender)
        .map_err(|error| RunError::failed_at("cannot start the thread that reloads the configuration", error))
}

fn run<Request>(
    requests: &Receiver<Request>,
    mut network: NetworkConfig,
    tls: &Tls,
    reload_config: impl Fn() -> Option<Config>,
) {
    let mut logged = None;
    loop {
        // The request lives until the end of the iteration.
        let request = requests.recv_timeout(CERTIFICATE_INTERVAL);
        match request {
            Ok(_) => {
                // Other files need a restart, and so do the names that go with them.
                if let Some(config) = reload_config()
                    && config.network().peer_files == network.peer_files
                {
                    network.peer_names.clone_from(&config.network().peer_names);
                }
                logged = None;
            }
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }
        let error = tls.reload(&network).err();
        if let Some(new) = error.as_ref().filter(|_| error != logged) {
            warn!(target: RELOAD_TARGET, "keeping the current certificates: {new}");
        }
        logged = error;
    }
}
