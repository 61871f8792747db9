//! Settings from a program that embeds the server.

use std::ffi::OsString;
use std::path::PathBuf;

use super::error::ConfigError;
use super::reader::Reader;
use super::source::{self, Origin, Value, Values};
use super::table::{self, TABLE};
use super::valid::Config;
use super::{file, names};
use crate::units::shorten;

/// Where the configuration of an embedded server comes from. The environment belongs to the program, and is not read.
#[derive(Clone, Debug, Default)]
pub(crate) struct EmbeddedInputs {
    /// Names and values, which count as flags. Of two values for one setting, the later one is used.
    pub(crate) settings: Vec<(String, OsString)>,
    pub(crate) config_file: Option<PathBuf>,
    /// Whether `id`, `listen` and `cluster` have the defaults of a cluster of one node.
    pub(crate) is_single_node: bool,
}

impl EmbeddedInputs {
    /// Reads and checks the configuration.
    pub(crate) fn load(&self) -> Result<Config, ConfigError> {
        let flags = self.settings.iter().map(|(name, text)| flag(name, text)).collect::<Result<_, _>>()?;
        let file = self.config_file.as_deref().map(file::read).transpose()?.unwrap_or_default();
        let own_defaults = if self.is_single_node { single_node_defaults() } else { Values::new() };
        let values = source::merge([flags, file, own_defaults, table::defaults()]);
        let mut reader = Reader::new(&values);
        let config = Config::read(&mut reader)?;
        if self.is_single_node { config.or_cluster_of_one(&reader) } else { Ok(config) }
    }
}

fn flag(name: &str, text: &OsString) -> Result<(&'static str, Value), ConfigError> {
    let unknown = || ConfigError::UnknownSetting { name: shorten(name), suggestion: names::suggest(name) };
    Ok((names::find(name).ok_or_else(unknown)?.name, Value { text: text.clone(), origin: Origin::Flag }))
}

fn single_node_defaults() -> Values {
    let default = |text: &str| Value { text: text.into(), origin: Origin::Default };
    [(TABLE.id.name, default("1")), (TABLE.listen.name, default("127.0.0.1:0"))].into()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn single_node(settings: &[(&str, &str)]) -> EmbeddedInputs {
        let settings = [("data-dir", "d")].iter().chain(settings).map(|(name, text)| ((*name).into(), text.into()));
        EmbeddedInputs { settings: settings.collect(), config_file: None, is_single_node: true }
    }

    /// The members, as `--cluster` lists them.
    fn cluster(settings: &[(&str, &str)]) -> Result<Option<String>, String> {
        let config = single_node(settings).load().map_err(|error| error.to_string())?;
        Ok(config.cluster().map(raftd_syntax::lists::print_nodes))
    }

    #[test]
    fn a_single_node_lists_itself_at_an_address_that_peers_could_reach() {
        let listed = |members: &str| Ok(Some(members.to_owned()));
        assert_eq!(cluster(&[]), listed("1=127.0.0.1:0"));
        assert_eq!(cluster(&[("id", "7"), ("listen", "a:1"), ("advertise", "b:2")]), listed("7=a:1"));
        assert_eq!(cluster(&[("listen", "0.0.0.0:1"), ("advertise", "b:2")]), listed("1=b:2"));
        assert_eq!(cluster(&[("peer-listen", "0.0.0.0:1"), ("advertise-peer", "c:3")]), listed("1=c:3"));
        let error = cluster(&[("peer-listen", "0.0.0.0:1"), ("advertise", "b:2")]).unwrap_err();
        assert!(error.contains("pass --advertise-peer HOST:PORT"), "{error}");
        assert_eq!(cluster(&[("cluster", "1=a:1,2=b:1")]), listed("1=a:1,2=b:1"));
        assert_eq!(cluster(&[("join", "b:1")]), Ok(None));
    }

    #[test]
    fn the_last_value_overrides_the_file_which_overrides_the_defaults() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("raftd.toml");
        std::fs::write(&path, "id = 5\nmax-connections = 1").unwrap();
        let inputs = single_node(&[("max-connections", "2"), ("max_connections", "3")]);
        let config = EmbeddedInputs { config_file: Some(path), ..inputs }.load().unwrap();
        assert_eq!((config.id().as_u64(), config.limits().connections), (5, 3));
    }
}
