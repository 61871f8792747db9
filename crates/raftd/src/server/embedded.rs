//! A server inside another program.

use std::ffi::OsString;
use std::fmt;
use std::net::SocketAddr;
use std::path::PathBuf;

use kv_client::{Client, ClientBuilder};
use tokio::sync::oneshot;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::reload::start_reloading;
use super::startup::Startup;
use super::threads::{block_on, on_a_thread};
use crate::clients::LocalClients;
use crate::config::EmbeddedInputs;
use crate::exit::RunError;
use crate::net::Tls;

/// A raftd server in this process. It has the settings of the `raftd` binary and serves the same protocols.
///
/// The server runs on threads of its own, and leaves the process alone: it handles no signals, reads no `RAFTD_*`
/// variables, and prints nothing. It logs to the program's `tracing` subscriber, whose writer must not block.
///
/// Dropping it stops the server like [`Server::shutdown`], but without waiting.
pub struct Server {
    address: SocketAddr,
    local_clients: LocalClients,
    stop_on_drop: DropGuard,
    /// Receives the result of the server's thread. It is `None` once that has been returned.
    ended: Option<oneshot::Receiver<Result<(), RunError>>>,
}

/// The settings of a [`Server`] that has not started yet.
#[derive(Clone, Debug)]
#[must_use = "call `start` to run the server"]
pub struct ServerBuilder(EmbeddedInputs);

impl Server {
    /// Configures a server that forms a cluster of one node, and keeps its data in `data_dir`. Unless other settings
    /// say otherwise, it is node 1 and listens on a free port of 127.0.0.1.
    pub fn single_node(data_dir: impl Into<PathBuf>) -> ServerBuilder {
        let settings = vec![("data-dir".to_owned(), data_dir.into().into())];
        ServerBuilder(EmbeddedInputs { settings, config_file: None, is_single_node: true })
    }

    /// Configures a member of any cluster. Like the binary, it requires the settings `id`, `data-dir` and `listen`, and
    /// `cluster` or `join` for a new data directory.
    pub fn builder() -> ServerBuilder {
        ServerBuilder(EmbeddedInputs::default())
    }

    /// The address that the server listens on for clients of every protocol.
    #[must_use]
    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    /// Creates a client that reaches this server through memory, so it needs neither a socket nor a certificate.
    ///
    /// It has the guarantees and limits of any other client. It stays with this server, which forwards writes to the
    /// leader. If users are enabled, it needs credentials: see [`Server::client_builder`].
    ///
    /// # Errors
    /// If the operating system provides no random numbers.
    pub fn client(&self) -> Result<Client, kv_client::Error> {
        self.client_builder().build()
    }

    /// Starts to configure a client like that of [`Server::client`], for example with a timeout or credentials.
    pub fn client_builder(&self) -> ClientBuilder {
        self.local_clients.for_program()
    }

    /// Waits until the server has stopped on its own, as it does when its disk fails.
    ///
    /// # Errors
    /// The failure that stopped the server. It is returned once; later calls return `Ok`.
    pub async fn ended(&mut self) -> Result<(), RunError> {
        wait_for_end(&mut self.ended).await
    }

    /// Shuts the server down gracefully, as SIGTERM does for the binary. When this returns, its ports and its data
    /// directory are free. A stalled disk delays that for as long as it is stalled.
    ///
    /// # Errors
    /// The failure that stopped the server earlier.
    pub async fn shutdown(mut self) -> Result<(), RunError> {
        drop(self.stop_on_drop);
        wait_for_end(&mut self.ended).await
    }
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Server").field("address", &self.address).finish_non_exhaustive()
    }
}

async fn wait_for_end(ended: &mut Option<oneshot::Receiver<Result<(), RunError>>>) -> Result<(), RunError> {
    let Some(receiver) = ended else { return Ok(()) };
    let result = receiver.await;
    *ended = None;
    result.unwrap_or_else(|_| Err(RunError::failed("the server's thread panicked")))
}

impl ServerBuilder {
    /// Sets a setting as its flag would: `set("quota-bytes", "8GiB")`. `raftd --help` lists the settings. A later value
    /// replaces an earlier one, and [`ServerBuilder::start`] checks the names and the values.
    pub fn set(mut self, name: &str, value: impl fmt::Display) -> Self {
        self.0.settings.push((name.to_owned(), OsString::from(value.to_string())));
        self
    }

    /// Reads settings from a TOML file, as `--config` does. Values from [`ServerBuilder::set`] take precedence.
    pub fn config_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.0.config_file = Some(path.into());
        self
    }

    /// Starts the server, and returns once it has recovered from its data directory and listens. The cluster may not
    /// have a leader yet; the requests of a client wait for one.
    ///
    /// # Errors
    /// If a setting, a certificate, an address or the data directory cannot be used. The errors are those of the
    /// binary, so they name a setting by its flag.
    pub async fn start(self) -> Result<Server, RunError> {
        let stop = CancellationToken::new();
        let stop_on_drop = stop.clone().drop_guard();
        let (started, has_started) = oneshot::channel();
        let mut ended = Some(on_a_thread("raftd-server", move || block_on(serve(&self.0, started, &stop)))?);
        match has_started.await {
            Ok((address, local_clients)) => Ok(Server { address, local_clients, stop_on_drop, ended }),
            Err(_) => Err(wait_for_end(&mut ended).await.expect_err("a server that does not start has failed")),
        }
    }
}

/// The life of an embedded server. Its counterpart for the binary is in `process/daemon.rs`.
async fn serve(
    inputs: &EmbeddedInputs,
    started: oneshot::Sender<(SocketAddr, LocalClients)>,
    stop: &CancellationToken,
) -> Result<(), RunError> {
    let config = inputs.load()?;
    let tls = Tls::load(&config)?;
    // Nothing requests a reload, so only renewed certificates are picked up.
    let _reloading = start_reloading::<()>(&config, tls.clone(), || None)?;
    let mut server = Startup::prepare(&config, tls)?.recover().await?;
    // If the program no longer waits for the start, it has cancelled `stop` as well.
    let _ = started.send((server.node.address(), server.parts.clients.local.clone()));
    let removal = server.removal(&config);
    tokio::select! {
        ended = server.serve() => return ended,
        () = stop.cancelled() => {}
        () = removal => {}
    }
    server.stop().await
}
