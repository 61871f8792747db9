//! `--check-config`: the merged configuration as TOML that reads back as the same configuration, with the source of
//! each value in a comment. Defaults that follow from the memory read back as explicit settings.

use std::fmt::Write;

use kv_store::Policy;
use toml::Value;

use super::Loaded;
use super::budget::Budget;
use super::row::Row;
use super::source::Origin;
use super::syntax::Kind;
use super::table::{ROWS, TABLE};
use crate::units::{ByteSize, shorten};

impl Loaded {
    /// Returns the configuration as TOML.
    #[must_use]
    pub fn to_toml(&self) -> String {
        let order = match self.translation {
            Some(_) => "RAFTD_* variables, then their file, then etcd's flags",
            None => "flags, then RAFTD_* variables, then the file",
        };
        let mut text = format!("# The merged configuration: {order}, then defaults.\n");
        let policy = self.default_policy();
        for row in ROWS {
            let (name, source) = (row.name, self.values.get(row.name).map(|value| self.source(row, &value.origin)));
            // Writing to a String cannot fail.
            let _ = match (source, self.printed.get(row.name)) {
                (Some(source), _) if row.kind == Kind::Secret => writeln!(text, "# {name} is set by {source}"),
                (Some(source), Some(value)) => writeln!(text, "{name} = {}  # {source}", toml_value(row, value)),
                (Some(source), None) => {
                    writeln!(text, "# {name} is not valid UTF-8, so a file cannot contain it; pass it as {source}")
                }
                (None, _) => match sized_default(row, policy) {
                    Some(size_bytes) => {
                        writeln!(text, "{name} = \"{}\"  # default for this memory", ByteSize(size_bytes))
                    }
                    None => writeln!(text, "# {name} is not set"),
                },
            };
        }
        for note in self.notes() {
            let _ = writeln!(text, "# note: {note}");
        }
        for warning in self.config.warnings() {
            let _ = writeln!(text, "# warning: {warning}");
        }
        text
    }

    fn source(&self, row: &Row, origin: &Origin) -> String {
        let translated = self.translation.as_ref().and_then(|translation| translation.sources.get(row.name));
        match origin {
            Origin::Flag => translated.cloned().unwrap_or_else(|| format!("--{}", row.name)),
            Origin::Environment => row.variable(),
            Origin::File { path, line } => format!("{}:{line}", shorten(&path.display().to_string())),
            Origin::Default => "default".to_owned(),
        }
    }

    /// The quota and the history that a new cluster gets with this memory.
    fn default_policy(&self) -> Policy {
        let budget = Budget::of(&self.config).and_then(|budget| budget.for_defaults(&self.config));
        budget.map_or_else(|| self.config.policy(), Budget::policy)
    }
}

/// The value in `policy` of a setting whose default follows from the memory.
fn sized_default(row: &Row, policy: Policy) -> Option<u64> {
    [(TABLE.quota_bytes.name, policy.quota_bytes), (TABLE.history_bytes.name, Some(policy.history_bytes))]
        .into_iter()
        .find_map(|(name, size_bytes)| size_bytes.filter(|_| name == row.name))
}

fn toml_value(row: &Row, value: &str) -> String {
    if matches!(row.kind, Kind::Number | Kind::Switch) { value.to_owned() } else { Value::from(value).to_string() }
}
