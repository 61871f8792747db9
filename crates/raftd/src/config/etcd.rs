//! etcd's command line, translated to the settings of raftd.
//!
//! Owns: what each flag of etcd means here. Does not own: whether the resulting settings are valid together (`rules`).
//!
//! | file | content |
//! |---|---|
//! | `flags` | every flag of etcd, and whether it is translated, ignored or refused; start here |
//! | `given`, `yaml` | the command line, the variables and the file |
//! | `translate` | timers, storage and logging, and the order of it all |
//! | `members`, `urls` | the addresses, names and the initial cluster; lists of URLs |
//! | `security` | TLS, tokens and host names |
//!
//! Tools such as kubeadm write etcd's command line, and an operator cannot change it. Some flags restrict access, so
//! ignoring one could open what the operator means to close. Every flag is therefore classified explicitly.
//!
//! Aliases for our own flags would not be enough: Go's syntax, lists of URLs, names and units do not map one to one.
//! The translation yields ordinary settings, so the server knows nothing of this mode, and `--check-config` prints a
//! file that starts the same server. A mix of `http` and `https` is refused, because TLS is configured for all clients
//! or all peers, and not per socket.
//!
//! A new node learns its ID from the cluster (ADR 0054). Its position in the initial cluster would not work as an ID,
//! because a node that joins later has another list. Nor would a hash of its name, which `member add` does not send.

mod flags;
mod given;
mod members;
mod security;
#[cfg(test)]
mod tests;
mod translate;
mod urls;
mod yaml;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;

use raft_core::NodeId;

use self::given::Given;
use super::error::ConfigError;
use super::source::Values;

/// What `raftd etcd` is asked to do.
#[derive(Debug)]
pub(crate) enum Request {
    Serve { translation: Translation, check_config: bool },
    Show(String),
}

/// The settings that stand for a command line of etcd.
#[derive(Clone, Debug, Default)]
pub(crate) struct Translation {
    pub(super) values: Values,
    /// What each of them follows from, for `--check-config`.
    pub(super) sources: BTreeMap<&'static str, String>,
    /// What the operator should know about the flags that have no effect, or another one than in etcd.
    pub(super) notes: Vec<String>,
    /// Whether the data directory is new, so that the ID follows from the URLs.
    pub(super) is_id_a_guess: bool,
}

/// What an existing data directory says about its node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stored {
    pub(crate) id: NodeId,
    /// Whether it belongs to a cluster.
    pub(crate) is_formed: bool,
}

/// Why a command line of etcd is refused.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Refusal(String);

/// Why a command line of etcd gives no settings.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReadError {
    #[error(transparent)]
    Refused(#[from] Refusal),
    #[error(transparent)]
    File(#[from] ConfigError),
}

const HELP: &str = "\
Serve the etcd API with etcd's flags, ETCD_* variables and configuration file

Usage: raftd etcd [FLAGS OF ETCD] [--check-config]

The program does the same when it is named etcd. Flags without a meaning here are named once in the log. A flag that
restricts access is either honoured or refused. --check-config prints the resulting settings, which RAFTD_* variables
override. docs/operate/etcd-flags.md lists every flag.
";

/// Reads the arguments after `etcd`, and the variables. `stored` reads a data directory, if there is one.
pub(crate) fn read(
    arguments: Vec<OsString>,
    variables: &[(OsString, OsString)],
    stored: impl FnOnce(&Path) -> Option<Stored>,
) -> Result<Request, ReadError> {
    let mut given = Given::from_arguments(arguments)?;
    if given.take_switch("help")? | given.take_switch("h")? {
        return Ok(Request::Show(HELP.to_owned()));
    }
    if given.take_switch("version")? {
        // Scripts read the first line.
        let (etcd, own) = (etcd_gateway::ETCD_VERSION, env!("CARGO_PKG_VERSION"));
        return Ok(Request::Show(format!("etcd Version: {etcd}\nraftd Version: {own}\n")));
    }
    let check_config = given.take_switch("check-config")?;
    given.add_variables(variables);
    if let Some(path) = given.take("config-file") {
        let path = Path::new(&path.text);
        let text = super::file::read_text(path).map_err(ConfigError::from)?;
        given = given.replaced_by(yaml::parse(path, &text)?)?;
    }
    Ok(Request::Serve { translation: translate::all(given, stored)?, check_config })
}
