//! The `raftd` server as a library. The binary only calls [`main_with`]. A program that embeds the database starts a
//! [`Server`]:
//!
//! ```
//! # #[tokio::main]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let data_dir = tempfile::tempdir()?;
//! let server = raftd::Server::single_node(data_dir.path()).set("quota-bytes", "1GiB").start().await?;
//! let client = server.client()?; // reaches the server through memory
//! client.set("color", "green").await?;
//! println!("raftctl, etcdctl and Prometheus connect to {}", server.address());
//! server.shutdown().await?;
//! # Ok(())
//! # }
//! ```
//!
//! | module | content |
//! |---|---|
//! | [`cli`], [`config`], [`exit`] | flags, the configuration, the exit status |
//! | [`server`] | the running server: starts the node, handles signals |
//! | `listener`, `tls` | one port for every protocol; the certificates |
//! | `http`, `metrics` | `/metrics`, the probes and the live view; the samples of the node behind them |
//! | `gateway` | native clients on behalf of other protocols |
//! | [`logging`] | the log, which never blocks the server |
//! | `offline` | the tools for stopped nodes: `raftd log`, `replay`, `verify`, `restore`, `recover` |

pub mod cli;
mod compat;
pub mod config;
mod daemon;
pub mod exit;
#[doc(hidden)]
pub mod fuzzing;
mod gateway;
mod http;
mod listener;
mod log_options;
pub mod logging;
mod memory;
mod metrics;
mod offline;
mod output;
mod reload;
mod root_socket;
pub mod server;
mod signals;
mod systemd;
mod tls;
pub mod units;

use std::ffi::OsString;

use cli::{Invocation, ServerFlags};
pub use compat::{start, start_on};
use config::{Inputs, Loaded};
use exit::{ExitStatus, RunError, report};
pub use kv_service::ServiceLimits;
pub use raft_node::{Listeners, NodeConfig, NodeId, StartError};
pub use server::{Database, Server, ServerBuilder};
use tls::Tls;

/// The store as a state machine, from the crate `kv-service`.
pub mod machine {
    pub use kv_service::{KvMachine, Reply};
}

/// The service for clients, from the crate `kv-service`.
pub mod service {
    pub use kv_service::{ClientRequest, ClientService, ServiceLimits, Waiting};
}

/// Runs the command line `arguments`, which begins with the program's name, and returns how the process ends. An error
/// is one line on standard error.
pub fn main_with(
    arguments: impl IntoIterator<Item = OsString>,
    variables: impl IntoIterator<Item = (OsString, OsString)>,
) -> ExitStatus {
    let status = match run(arguments, variables) {
        Ok(()) => ExitStatus::Done,
        Err(error) => {
            report(&error);
            error.status()
        }
    };
    logging::flush();
    status
}

fn run(
    arguments: impl IntoIterator<Item = OsString>,
    variables: impl IntoIterator<Item = (OsString, OsString)>,
) -> Result<(), RunError> {
    match cli::parse(arguments)? {
        Invocation::Server(ServerFlags { settings, config, check_config }) => {
            let inputs = Inputs::new(settings, config, variables);
            if check_config { check(&inputs) } else { daemon::run(inputs) }
        }
        Invocation::Offline(command) => offline::run(&command),
        Invocation::Show(text) => print(&text),
    }
}

fn check(inputs: &Inputs) -> Result<(), RunError> {
    let loaded = inputs.load()?;
    server::initial_root(&loaded.config)?;
    let mut text = loaded.to_toml();
    text.extend(Tls::load(&loaded.config)?.warnings().iter().map(|warning| format!("# warning: {warning}\n")));
    print(&text)
}

fn print(text: &str) -> Result<(), RunError> {
    output::to_stdout(|output| output.write_all(text.as_bytes()))
}

/// Loads a configuration from a command line and the text of a file: for tests that try any input.
///
/// # Errors
/// Those of `raftd` with this input.
#[doc(hidden)]
pub fn load_text(arguments: impl IntoIterator<Item = OsString>, text: &[u8]) -> Result<Loaded, RunError> {
    let Invocation::Server(flags) = cli::parse(arguments)? else {
        return Err(RunError::Usage("these arguments start no server".to_owned()));
    };
    Ok(Loaded::from_text(flags.settings, text)?)
}
