//! `--check-config`: the merged configuration as TOML that reads back as the same configuration, with the source of
//! each value in a comment.

use std::fmt::Write;

use toml::Value;

use super::Loaded;
use super::setting::{Key, Kind};
use super::source::Origin;
use crate::units::shorten;

impl Loaded {
    /// Returns the configuration as TOML.
    #[must_use]
    pub fn to_toml(&self) -> String {
        let mut text =
            String::from("# The merged configuration: flags, then RAFTD_* variables, then the file, then defaults.\n");
        for key in Key::all() {
            let (name, source) = (key.name(), self.values.get(&key).map(|value| source(key, &value.origin)));
            // Writing to a String cannot fail.
            let _ = match (source, self.printed.get(&key)) {
                (Some(source), Some(value)) => writeln!(text, "{name} = {}  # {source}", toml_value(key, value)),
                (Some(source), None) => {
                    writeln!(text, "# {name} is not valid UTF-8, so a file cannot contain it; pass it as {source}")
                }
                (None, _) => writeln!(text, "# {name} is not set"),
            };
        }
        for warning in self.config.warnings() {
            let _ = writeln!(text, "# warning: {warning}");
        }
        text
    }
}

fn toml_value(key: Key, value: &str) -> String {
    if matches!(key.definition().kind, Kind::Number | Kind::Switch) {
        value.to_owned()
    } else {
        Value::from(value).to_string()
    }
}

fn source(key: Key, origin: &Origin) -> String {
    match origin {
        Origin::Flag => format!("--{}", key.name()),
        Origin::Environment => key.variable(),
        Origin::File { path, line } => format!("{}:{line}", shorten(&path.display().to_string())),
        Origin::Default => "default".to_owned(),
    }
}
