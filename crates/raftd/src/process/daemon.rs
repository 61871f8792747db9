//! The server as a process of its own. This adds to `server` everything that affects the whole process: signals, the
//! log, the `ready` line, systemd, the limit of open files, and returning memory to the system.

use std::io::{Write, stdout};
use std::path::Path;
use std::pin::pin;
use std::time::Duration;

use raft_core::NodeId;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tracing::{info, warn};

use super::signals::{self, SignalRequest, Signals};
use super::systemd::{Reloading, ServiceManager};
use super::{dev, memory, reload};
use crate::config::{Config, HostPort, Inputs};
use crate::exit::RunError;
use crate::net::{Tls, expected_id};
use crate::server::{Database, Startup, block_on, on_a_thread, start_reloading};
use crate::{logging, platform};

/// The time for a graceful shutdown. Everything acknowledged is durable, so ending the process earlier loses nothing.
const SHUTDOWN_LIMIT: Duration = Duration::from_secs(5);

/// Loads the configuration, starts the log, and serves until SIGTERM or SIGINT.
pub(super) fn run(inputs: Inputs) -> Result<(), RunError> {
    signals::ignore_meaningless();
    platform::refuse_huge_pages();
    let loaded = inputs.load()?;
    let config = loaded.config.clone();
    let is_id_a_guess = loaded.is_id_a_guess();
    let tls = Tls::load(&config)?;
    logging::start_with(config.log_format(), &config.settings().log_filter);
    logging::report_panics();
    loaded.notes().iter().for_each(|note| warn!("{note}"));
    let dev_dir = inputs.dev_dir().map(Path::to_owned);
    let reloads = start_reloading(&config, tls.clone(), move || reload::reload_config(&inputs, &loaded))?;
    block_on(async {
        // The handlers come first, so that no signal meets the default handler while a file is open.
        let mut signals = Signals::install()?;
        let expected = tokio::select! {
            expected = async { if is_id_a_guess { expected_id(&config, &tls).await } else { None } } => expected,
            _ = signals.stop(), if is_id_a_guess => return Ok(()),
        };
        let config = expected.into_iter().fold(config, Config::with_id);
        // If a request is waiting already, it will read the latest file.
        serve(&config, dev_dir.as_deref(), tls, signals, |reloading| drop(reloads.try_send(reloading))).await
    })
}

/// Serves until SIGTERM or SIGINT; a second signal ends the process at once. SIGHUP calls `reload`, which must not block,
/// and which drops its argument when the reload is done.
async fn serve(
    config: &Config,
    dev_dir: Option<&Path>,
    tls: Tls,
    mut signals: Signals,
    reload: impl Fn(Option<Reloading>),
) -> Result<(), RunError> {
    raise_open_file_limit();
    let startup = Startup::prepare(config, tls)?;
    let manager = ServiceManager::connect(startup.liveness())
        .map_err(|error| RunError::failed_at("cannot start the thread for systemd", error))?;

    // Recovery can be interrupted at any point.
    let mut recovery = pin!(startup.recover());
    let mut server = loop {
        tokio::select! {
            recovered = &mut recovery => break recovered?,
            request = signals.next() => match request {
                SignalRequest::Stop(name) => {
                    info!("{name} during startup: stopping at once");
                    return Ok(());
                }
                SignalRequest::Reload => reload(None),
            }
        }
    };
    announce(config, dev_dir, server.node())?;
    manager.report_ready();

    let trimming = tokio::spawn(memory::trim_when_idle(server.node().handle()));
    let mut removal = pin!(server.removal(config));
    loop {
        tokio::select! {
            ended = server.serve() => return ended,
            () = &mut removal => break,
            request = signals.next() => match request {
                SignalRequest::Stop(name) => break info!("{name}: stopping"),
                SignalRequest::Reload => reload(Some(manager.report_reloading())),
            }
        }
    }
    trimming.abort();

    let reported = manager.report_stopping();
    let stopped = async { tokio::join!(server.stop(), reported).0 };
    tokio::select! {
        ended = stopped => ended,
        () = tokio::time::sleep(SHUTDOWN_LIMIT) => {
            warn!("not stopped after {SHUTDOWN_LIMIT:?}, perhaps because the disk is stalled: stopping at once");
            Ok(())
        }
        name = signals.stop() => {
            warn!("{name} again: stopping at once");
            Ok(())
        }
    }
}

fn announce(config: &Config, dev_dir: Option<&Path>, node: &Database) -> Result<(), RunError> {
    let id = config.id();
    let address = config.listen().with_port(node.address().port());
    let Some(temporary_dir) = dev_dir else { return print_ready(id, address, String::new()) };

    let hints = dev::hints(config, address.port(), temporary_dir);
    let has_all_features = dev::wait_for_all_features(node.handle());
    tokio::spawn(async move { has_all_features.await.map(|()| print_ready(id, address, hints)) });
    Ok(())
}

/// Prints the `ready` line on a thread, so that a stalled reader or a full disk does not keep the server from serving.
fn print_ready(id: NodeId, address: HostPort, hints: String) -> Result<(), RunError> {
    on_a_thread("raftd-ready", move || {
        if let Err(error) = logging::print_ready(id, address) {
            warn!("cannot write the ready line to standard output: {error}; serving without it");
        }
        // A test may have closed the pipe after the first line.
        let _ = stdout().write_all(hints.as_bytes());
    })
    .map(drop)
}

/// Raises the limit of open files to the hard limit.
fn raise_open_file_limit() {
    let Rlimit { maximum, .. } = getrlimit(Resource::Nofile);
    // macOS reports no hard limit, yet may refuse more than its OPEN_MAX.
    let current = maximum.or(Some(10_240));
    // If this fails, fewer clients can connect, and the node logs a warning.
    let _ = setrlimit(Resource::Nofile, Rlimit { current, maximum });
}
