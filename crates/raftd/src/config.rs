//! The server's configuration: settings from flags, `RAFTD_*` variables, a TOML file and defaults, in this order of
//! precedence, checked as a whole before anything is opened.
//!
//! Does not check what depends on the data directory: a new one needs `--cluster` or `--join`, an initialised one does
//! not.
//!
//! | file | content |
//! |---|---|
//! | `setting` | the list of settings |
//! | `flags`, `environment`, `file` | the sources |
//! | `valid` | [`Config`]: what makes the settings valid, by themselves and together |
//! | `network` | the same for TLS, HTTP and proxies |
//! | `address`, `lists` | the syntax of addresses and of lists of them |

mod address;
mod environment;
mod error;
mod file;
mod flags;
mod lists;
mod network;
mod print;
mod reader;
mod setting;
mod source;
#[cfg(test)]
mod tests;
mod valid;
mod warning;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

pub use address::{AddressError, HostPort};
pub use error::{ConfigError, FileError, Problem};
pub(crate) use flags::SettingFlags;
pub(crate) use lists::parse_members;
pub(crate) use network::{NetworkConfig, Protocols, TlsMode};
pub use setting::Setting;
pub use source::{Given, Origin};
pub use valid::{Config, Limits, Timers};
pub use warning::Warning;

use self::reader::Reader;
use self::setting::{Key, Later};
use self::source::Values;

/// The settings that a running server applies on SIGHUP.
const RELOADED: [Later; 2] = [Later::LogFilter, Later::PeerCertAllowedName];

/// A configuration with the sources of its values.
#[derive(Clone, Debug)]
pub struct Loaded {
    /// The configuration.
    pub config: Config,
    values: Values,
    /// The values as `--check-config` prints them.
    printed: BTreeMap<Key, String>,
}

impl Loaded {
    fn from_sources(sources: impl IntoIterator<Item = Values>) -> Result<Self, ConfigError> {
        let values = source::merge(sources.into_iter().chain([source::defaults()]));
        let mut reader = Reader::new(&values);
        let config = Config::read(&mut reader)?;
        let printed = reader.printed;
        Ok(Self { config, values, printed })
    }

    /// Loads a configuration from flags and the text of a file.
    pub(crate) fn from_text(SettingFlags(flags): SettingFlags, text: &[u8]) -> Result<Self, ConfigError> {
        Self::from_sources([flags, file::parse(Path::new("raftd.toml"), text)?])
    }

    /// The settings that differ in `later` and need a restart to apply.
    pub(crate) fn changed_in(&self, later: &Self) -> Vec<&'static str> {
        let text = |loaded: &Self, key| loaded.values.get(&key).map(|value| value.text.clone());
        let needs_restart = Key::all().filter(|key| !RELOADED.map(Key::Later).contains(key));
        needs_restart.filter(|key| text(self, *key) != text(later, *key)).map(Key::name).collect()
    }
}

/// Where the configuration comes from, at startup and at each reload.
#[derive(Clone, Debug)]
pub(crate) struct Inputs {
    flags: Values,
    /// `--config`.
    config_file: Option<PathBuf>,
    variables: Vec<(OsString, OsString)>,
}

impl Inputs {
    pub(crate) fn new(
        SettingFlags(flags): SettingFlags,
        config_file: Option<PathBuf>,
        variables: impl IntoIterator<Item = (OsString, OsString)>,
    ) -> Self {
        Self { flags, config_file, variables: variables.into_iter().collect() }
    }

    /// Reads and checks the configuration.
    ///
    /// # Errors
    /// The first error found.
    pub(crate) fn load(&self) -> Result<Loaded, ConfigError> {
        let environment = environment::read(self.variables.iter().cloned())?;
        let path = self.config_file.as_ref().or(environment.config_file.as_ref());
        let file = path.map(|path| file::read(path)).transpose()?.unwrap_or_default();
        Loaded::from_sources([self.flags.clone(), environment.values, file])
    }
}
