//! The server's configuration: settings from flags, `RAFTD_*` variables, a TOML file and defaults, in this order of
//! precedence, checked as a whole before anything is opened.
//!
//! Does not check what depends on the data directory: a new one needs `--cluster` or `--join`, an initialised one does
//! not.
//!
//! | file | content |
//! |---|---|
//! | `table` | every setting, as one row with its name, help, type, range and default; start here |
//! | `row`, `names` | what a row means, and the lookup of a row by its name |
//! | `sections` | the headings of `--help`, and the flags under each |
//! | `syntax`, `log`, `tls_mode` | how values are written, with the parsers of `raftd-syntax` |
//! | `flags`, `environment`, `file`, `dev`, `embedded` | the sources, which `source` merges and `reader` parses |
//! | `etcd` | one more source: the translation of etcd's command line |
//! | `rules`, `warning` | what is invalid, or suspicious, about several settings together |
//! | `valid`, `network`, `passwords` | the result, a [`Config`] |
//! | `system_memory`, `budget` | how much memory the process may use, and the limits that follow |
//! | `print`, `error` | the output of `--check-config`, and the errors |

mod budget;
mod dev;
mod embedded;
mod environment;
mod error;
pub(crate) mod etcd;
mod file;
mod flags;
pub(crate) mod log;
#[cfg(test)]
mod manual;
mod names;
mod network;
mod passwords;
mod print;
mod reader;
mod row;
mod rules;
mod sections;
mod source;
mod syntax;
mod system_memory;
mod table;
#[cfg(test)]
mod tests;
mod tls_mode;
mod valid;
mod warning;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

pub(crate) use self::budget::{Budget, Buffer};
pub(crate) use self::passwords::InitialPassword;
#[cfg(feature = "redis")]
pub(crate) use self::{budget::RedisQuota, system_memory::machine_bytes};
pub(crate) use embedded::EmbeddedInputs;
pub use error::{ConfigError, FileError};
pub(crate) use flags::SettingFlags;
pub(crate) use network::{NetworkConfig, Protocols};
pub use raftd_syntax::{AddressError, HostPort, Problem};
pub(crate) use sections::STARTING;
pub use source::Origin;
pub(crate) use tls_mode::TlsMode;
pub use valid::{Config, Limits, Timers};
pub use warning::Warning;

use self::etcd::Translation;
use self::reader::Reader;
use self::source::Values;
use self::table::{ROWS, TABLE};

/// The settings that a running server applies on SIGHUP.
const RELOADED: [&str; 2] = [TABLE.log_filter.name, TABLE.peer_cert_allowed_name.name];

/// A [`Config`] together with the source of each value, which `--check-config` prints.
#[derive(Clone, Debug)]
pub struct Loaded {
    /// The configuration.
    pub config: Config,
    values: Values,
    /// The values as `--check-config` prints them.
    printed: BTreeMap<&'static str, String>,
    translation: Option<Translation>,
}

impl Loaded {
    fn from_sources(sources: impl IntoIterator<Item = Values>) -> Result<Self, ConfigError> {
        let values = source::merge(sources.into_iter().chain([table::defaults()]));
        let mut reader = Reader::new(&values);
        let config = Config::read(&mut reader)?;
        let printed = reader.printed;
        Ok(Self { config, values, printed, translation: None })
    }

    fn for_dev(given: Values, temporary_dir: &Path) -> Result<Self, ConfigError> {
        let defaults = dev::defaults(&given, temporary_dir);
        let mut loaded = Self::from_sources([given, defaults])?;
        loaded.config.is_alone_for_dev = loaded.config.cluster().is_none() && loaded.config.join().is_empty();
        let config = loaded.config.or_cluster_of_one(&Reader::new(&loaded.values))?;
        Ok(Self { config, ..loaded })
    }

    /// What there is to say about the flags of etcd.
    pub(crate) fn notes(&self) -> &[String] {
        self.translation.as_ref().map_or(&[], |translation| &translation.notes)
    }

    /// Whether the ID only follows from etcd's URLs, so that the cluster may know this node by another one.
    pub(crate) fn is_id_a_guess(&self) -> bool {
        let id_in = |values: &Values| values.get(TABLE.id.name).map(|value| value.text.clone());
        let guessing = self.translation.as_ref().filter(|translation| translation.is_id_a_guess);
        guessing.is_some_and(|translation| id_in(&translation.values) == id_in(&self.values))
    }

    /// Loads a configuration from flags and the text of a file.
    pub(crate) fn from_text(SettingFlags(flags): SettingFlags, text: &[u8]) -> Result<Self, ConfigError> {
        Self::from_sources([flags, file::parse(Path::new("raftd.toml"), text)?])
    }

    /// The settings that differ in `later` and need a restart to apply.
    pub(crate) fn changed_in(&self, later: &Self) -> Vec<&'static str> {
        let text = |loaded: &Self, name: &str| loaded.values.get(name).map(|value| value.text.clone());
        let needs_restart = ROWS.iter().map(|row| row.name).filter(|name| !RELOADED.contains(name));
        needs_restart.filter(|name| text(self, name) != text(later, name)).collect()
    }
}

/// Where the configuration of the binary comes from, at startup and at each reload.
#[derive(Clone, Debug)]
pub(crate) struct Inputs {
    flags: Values,
    /// `--config`.
    config_file: Option<PathBuf>,
    variables: Vec<(OsString, OsString)>,
    /// All other sources override it, so that an operator can reach the settings that etcd has no flag for.
    translation: Option<Translation>,
    /// With `--dev`, the default of the data directory.
    dev_dir: Option<PathBuf>,
}

impl Inputs {
    pub(crate) fn new(
        SettingFlags(flags): SettingFlags,
        config_file: Option<PathBuf>,
        variables: impl IntoIterator<Item = (OsString, OsString)>,
    ) -> Self {
        Self { flags, config_file, variables: variables.into_iter().collect(), translation: None, dev_dir: None }
    }

    /// Adds the defaults of `--dev`.
    pub(crate) fn for_dev(self, temporary_dir: &Path) -> Self {
        Self { dev_dir: Some(temporary_dir.to_owned()), ..self }
    }

    pub(crate) fn dev_dir(&self) -> Option<&Path> {
        self.dev_dir.as_deref()
    }

    /// The inputs of `raftd etcd`.
    pub(crate) fn translated(translation: Translation, variables: Vec<(OsString, OsString)>) -> Self {
        Self { flags: Values::new(), config_file: None, variables, translation: Some(translation), dev_dir: None }
    }

    /// Reads and checks the configuration.
    ///
    /// # Errors
    /// The first error found.
    pub(crate) fn load(&self) -> Result<Loaded, ConfigError> {
        let environment = environment::read(self.variables.iter().cloned())?;
        let path = self.config_file.as_ref().or(environment.config_file.as_ref());
        let file = path.map(|path| file::read(path)).transpose()?.unwrap_or_default();
        let translation = self.translation.clone();
        let translated = translation.as_ref().map(|translation| translation.values.clone()).unwrap_or_default();
        let given = source::merge([self.flags.clone(), environment.values, file, translated]);
        match &self.dev_dir {
            Some(temporary_dir) => Loaded::for_dev(given, temporary_dir),
            None => Ok(Loaded { translation, ..Loaded::from_sources([given])? }),
        }
    }
}
