//! Settings from environment variables.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;

use super::error::ConfigError;
use super::names::nearest;
use super::row::{Row, VARIABLE_PREFIX};
use super::source::{Origin, Value, Values};
use super::syntax::Kind;
use super::table::ROWS;
use crate::units::shorten;

/// The variable for `--config`.
const CONFIG_VARIABLE: &str = "RAFTD_CONFIG";

/// What the environment configures.
#[derive(Debug, Default)]
pub(super) struct Environment {
    pub(super) values: Values,
    pub(super) config_file: Option<PathBuf>,
}

/// Reads the `RAFTD_*` variables and `RUST_LOG`. An empty variable counts as unset, as in compose files.
pub(super) fn read(variables: impl IntoIterator<Item = (OsString, OsString)>) -> Result<Environment, ConfigError> {
    let known: BTreeMap<String, &Row> = ROWS.iter().map(|row| (row.variable(), row)).collect();
    // The variables are sorted, so that the same error is reported each time if there are several.
    let ours: BTreeMap<String, OsString> = variables
        .into_iter()
        .filter_map(|(name, text)| Some((name.into_string().ok()?, text)))
        .filter(|(name, text)| (name.starts_with(VARIABLE_PREFIX) || known.contains_key(name)) && !text.is_empty())
        .collect();
    let mut environment = Environment::default();
    for (name, text) in ours {
        match known.get(&name) {
            _ if name == CONFIG_VARIABLE => environment.config_file = Some(text.into()),
            Some(row) if text.to_str().is_some() || matches!(row.kind, Kind::Path | Kind::Secret) => {
                environment.values.insert(row.name, Value { text, origin: Origin::Environment });
            }
            // It may be meant for other programs.
            Some(row) if row.shared_variable.is_some() => {}
            Some(_) => return Err(ConfigError::VariableNotUnicode { name }),
            // Those of `raftd archive` are still set in the shell that starts a restored node.
            None if name.starts_with("RAFTD_ARCHIVE") => {}
            None if is_service_link(&name) => {}
            None => {
                let suggestion = nearest_variable(&name);
                return Err(ConfigError::UnknownVariable { name: shorten(&name), suggestion });
            }
        }
    }
    Ok(environment)
}

/// Compares the names without their common prefix.
fn nearest_variable(name: &str) -> Option<String> {
    let bare = |name: &str| name.strip_prefix(VARIABLE_PREFIX).map(str::to_owned);
    let known = ROWS.iter().map(Row::variable).chain([CONFIG_VARIABLE.to_owned()]).filter_map(|name| bare(&name));
    nearest(&bare(name)?, known).map(|bare| format!("{VARIABLE_PREFIX}{bare}"))
}

/// Whether a container platform set the variable for a service or a linked container called `raftd` or `raftd-..`:
/// `RAFTD_SERVICE_HOST`, `RAFTD_SERVICE_PORT`, `RAFTD_PORT`, `RAFTD_PORT_7001_TCP_ADDR`, `RAFTD_NAME`,
/// `RAFTD_ENV_PATH`. The operator can hardly unset them.
fn is_service_link(name: &str) -> bool {
    name.ends_with("_PORT")
        || name.ends_with("_SERVICE_HOST")
        || name.contains("_SERVICE_PORT")
        || (name.ends_with("_NAME") && nearest_variable(name).is_none())
        || name.contains("_ENV_")
        || name.split_once("_PORT_").is_some_and(|(_, rest)| rest.starts_with(|c: char| c.is_ascii_digit()))
}
