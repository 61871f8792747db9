//! The result of a copy, or of its dry run.

use std::collections::BTreeMap;

use super::concerns::Concern;
use super::plan::Direction;
use crate::output::json::{Json, json};
use crate::output::text::{Text, counted};
use crate::output::{Report, units};

#[derive(Debug)]
pub(crate) enum Outcome {
    Copied(Copied),
    Checked { keys: u64, stored_bytes: u64, deleted: u64, concerns: Vec<Concern> },
}

#[derive(Debug)]
pub(crate) struct Copied {
    pub(super) direction: Direction,
    /// The keys that `--replace` has deleted.
    pub(super) deleted: u64,
    /// The databases that have keys at the end, with the number of these.
    pub(super) keys: BTreeMap<u32, u64>,
    /// The size of the keys, values and elements that were copied.
    pub(super) size_bytes: u64,
    /// How often the connection to the cluster was lost.
    pub(super) reconnects: u64,
    /// They were printed as they were found.
    pub(super) concerns: Vec<Concern>,
}

impl Report for Outcome {
    fn text(&self, _: bool) -> Text {
        match self {
            Self::Copied(copied) => {
                let keys = counted(copied.keys.values().sum(), "key");
                let size = units::size(copied.size_bytes);
                let databases = counted(copied.keys.len() as u64, "database");
                let deleted = if copied.deleted > 0 { format!("deleted {}, ", copied.deleted) } else { String::new() };
                let doubt = if self.is_negative() { ", which may be incomplete" } else { "" };
                Text::line(format!("{deleted}copied {keys} ({size}) in {databases}; the copy equals the source{doubt}"))
            }
            Self::Checked { keys, stored_bytes, deleted, concerns } => {
                let lines: String = concerns.iter().map(|concern| format!("- {}\n", concern.text)).collect();
                let keys = counted(*keys, "key");
                let size = units::size(*stored_bytes);
                let problems = counted(concerns.len() as u64, "problem");
                let deleted = if *deleted > 0 { format!("would delete {deleted}, ") } else { String::new() };
                Text::line(format!(
                    "{lines}{deleted}checked {keys}, about {size} in the cluster: {problems}; nothing was copied"
                ))
            }
        }
    }

    fn json(&self) -> Json {
        match self {
            Self::Copied(Copied { direction, deleted, keys, size_bytes, reconnects, concerns }) => {
                let databases = keys.iter().map(|(database, keys)| json!({"database": database, "keys": keys}));
                json!({
                    "ok": true, "op": direction.command(), "keys": keys.values().sum::<u64>(), "bytes": size_bytes,
                    "databases": Json::from_iter(databases), "reconnects": reconnects, "warnings": warnings(concerns), "deleted": deleted,
                })
            }
            Self::Checked { keys, stored_bytes, deleted, concerns } => json!({
                "ok": true, "op": "import", "dry_run": true, "keys": keys, "estimated_bytes": stored_bytes,
                "warnings": warnings(concerns), "deleted": deleted,
            }),
        }
    }

    fn is_negative(&self) -> bool {
        match self {
            Self::Copied(copied) => copied.concerns.iter().any(Concern::leaves_doubt),
            Self::Checked { concerns, .. } => !concerns.is_empty(),
        }
    }
}

fn warnings(concerns: &[Concern]) -> Json {
    concerns.iter().map(|Concern { kind, text }| json!({"kind": kind, "message": text})).collect()
}
