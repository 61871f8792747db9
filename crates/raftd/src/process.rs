//! The `raftd` binary: everything that belongs to a whole process, and that an embedded server therefore leaves out.
//!
//! | file | content |
//! |---|---|
//! | `cli` | the command line |
//! | `daemon` | the life of the server process, from its first signal handler to its exit |
//! | `signals`, `systemd` | the requests that the process receives, and what it reports to its service manager |
//! | `dev` | what `--dev` adds |
//! | `reload` | what SIGHUP changes |
//! | `memory` | returning unused memory to the system |

pub mod cli;
pub(crate) mod daemon;
mod dev;
mod memory;
mod reload;
mod signals;
mod systemd;

use std::ffi::OsString;

use raftd_tools::{archive, init, offline};

use self::cli::{Invocation, ServerFlags};
use crate::config::{Inputs, Loaded, SettingFlags, etcd};
use crate::exit::{ExitStatus, RunError, report};
use crate::net::Tls;
use crate::{data_dir, logging, server};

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
        Invocation::Server(ServerFlags { settings, config, check_config, dev: true }) => {
            let temporary_dir = dev::TemporaryDir::choose()?;
            serve(Inputs::new(settings, config, variables).for_dev(temporary_dir.path()), check_config)
        }
        Invocation::Server(ServerFlags { settings, config, check_config, dev: false }) => {
            serve(Inputs::new(settings, config, variables), check_config)
        }
        Invocation::Etcd(arguments) => {
            let variables: Vec<_> = variables.into_iter().collect();
            match etcd::read(arguments, &variables, data_dir::stored)? {
                etcd::Request::Serve { translation, check_config } => {
                    serve(Inputs::translated(translation, variables), check_config)
                }
                etcd::Request::Show(text) => print(&text),
            }
        }
        Invocation::Init(flags) => print(&init::run(&flags)?),
        Invocation::Offline(tool) => offline::run(&tool, |file| {
            node_settings(&Inputs::new(SettingFlags::default(), Some(file.to_owned()), variables))
        }),
        Invocation::Archive(flags) => {
            if flags.is_daemon() {
                logging::start(logging::LogFormat::Pretty)?;
            }
            Ok(archive::run(&flags)?)
        }
        Invocation::Show(text) => print(&text),
    }
}

fn serve(inputs: Inputs, check_config: bool) -> Result<(), RunError> {
    if check_config { check(&inputs) } else { daemon::run(inputs) }
}

fn check(inputs: &Inputs) -> Result<(), RunError> {
    let loaded = inputs.load()?;
    loaded.config.check_peers()?;
    data_dir::refuse_foreign_data(loaded.config.data_dir())?;
    server::initial_root(&loaded.config)?;
    loaded.config.settings().read_redis_password().map_err(RunError::Usage)?;
    let mut text = loaded.to_toml();
    text.extend(Tls::load(&loaded.config)?.warnings().iter().map(|warning| format!("# warning: {warning}\n")));
    print(&text)
}

/// Reads the settings as the server will when it starts on the restored directory.
fn node_settings(inputs: &Inputs) -> Result<offline::NodeSettings, RunError> {
    let config = inputs.load()?.config;
    let Some(address) = config.settings().peer_address().filter(|address| address.port() != 0) else {
        return Err(RunError::Usage(
            "the settings have no address at which peers reach this node; set advertise-peer".to_owned(),
        ));
    };
    Ok(offline::NodeSettings {
        data_dir: config.data_dir().to_owned(),
        id: config.id(),
        peer_address: address.to_string(),
    })
}

fn print(text: &str) -> Result<(), RunError> {
    Ok(offline::to_stdout(|output| output.write_all(text.as_bytes()))?)
}

/// Loads a configuration from a command line and the text of a file: for tests that try any input.
///
/// # Errors
/// Those of `raftd` with this input.
pub fn load_text(arguments: impl IntoIterator<Item = OsString>, text: &[u8]) -> Result<Loaded, RunError> {
    let Invocation::Server(flags) = cli::parse(arguments)? else {
        return Err(RunError::Usage("these arguments start no server".to_owned()));
    };
    Ok(Loaded::from_text(flags.settings, text)?)
}
