//! Values as they were given, and their sources.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;

use super::row::Row;
use super::syntax::{HIDDEN, Kind};
use crate::units::shorten;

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

/// Describes a value with its source: `--listen x`, `RAFTD_LISTEN=x`, `raftd.toml:3: listen = x` or
/// `listen x (the default)`.
pub(super) fn describe(row: &Row, text: &str, origin: &Origin) -> String {
    let name = row.name;
    let text = shorten(if row.kind == Kind::Secret { HIDDEN } else { text });
    match origin {
        Origin::Flag => format!("--{name} {text}"),
        Origin::Environment => format!("{}={text}", row.variable()),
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

/// The values of one source, or of several merged ones, by the name of their setting.
pub(crate) type Values = BTreeMap<&'static str, Value>;

/// Merges the sources; earlier ones take precedence.
pub(super) fn merge(sources: impl IntoIterator<Item = Values>) -> Values {
    let mut merged = Values::new();
    for (name, value) in sources.into_iter().flatten() {
        merged.entry(name).or_insert(value);
    }
    merged
}
