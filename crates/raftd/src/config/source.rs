//! Values as they were given, and their sources.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt;
use std::path::PathBuf;

use super::setting::{Key, Setting};
use crate::units::shorten;

/// A value as it was given, and its source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Given {
    /// The setting.
    pub setting: Setting,
    /// The value.
    pub text: String,
    /// Its source.
    pub origin: Origin,
}

/// The source of a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Origin {
    /// The command line.
    Flag,
    /// The environment.
    Environment,
    /// The configuration file.
    File {
        /// The file.
        path: PathBuf,
        /// The line, from 1.
        line: usize,
    },
    /// The default.
    Default,
}

impl fmt::Display for Given {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&describe(self.setting.into(), &self.text, &self.origin))
    }
}

/// `--listen x`, `RAFTD_LISTEN=x`, `raftd.toml:3: listen = x` or `listen x (the default)`.
pub(super) fn describe(key: Key, text: &str, origin: &Origin) -> String {
    let (name, text) = (key.name(), shorten(text));
    match origin {
        Origin::Flag => format!("--{name} {text}"),
        Origin::Environment => format!("{}={text}", key.variable()),
        Origin::File { path, line } => format!("{}:{line}: {name} = {text}", path.display()),
        Origin::Default => format!("{name} {text} (the default)"),
    }
}

/// The value of any setting. Only a path need not be text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Value {
    pub(crate) text: OsString,
    pub(crate) origin: Origin,
}

/// The values of one source, or of several merged ones.
pub(crate) type Values = BTreeMap<Key, Value>;

/// Merges the sources; earlier ones take precedence.
pub(super) fn merge(sources: impl IntoIterator<Item = Values>) -> Values {
    let mut merged = Values::new();
    for (key, value) in sources.into_iter().flatten() {
        merged.entry(key).or_insert(value);
    }
    merged
}

pub(super) fn defaults() -> Values {
    let value = |key: Key| Some((key, Value { text: key.definition().default?.into(), origin: Origin::Default }));
    Key::all().filter_map(value).collect()
}
