//! The public API of a release, as a program that uses all of it.
//!
//! The compiler decides whether a change breaks programs: each public item in rustdoc's list becomes a line of Rust that uses it as the
//! release declared it:
//!
//! ```text
//! const _: () = { fn keep(a0: &raft_core::Raft) -> raft_core::Term { raft_core::Raft::term(a0) } };
//! const _: () = { fn keep(id: u64, size: u64) -> raft_storage::Filler { raft_storage::Filler { id, size } } };
//! ```
//!
//! `tests/compat/releases/api.rs` holds the lines of all releases, each once, and the test `compat` compiles them. Only generating them, once
//! for each release, needs rustdoc's JSON, whose format is unstable.

#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "most kinds of items in rustdoc's JSON are irrelevant in each place"
)]
mod item;
mod names;
mod types;

use std::collections::BTreeSet;
use std::path::Path;

use rustdoc_types::{Crate, FORMAT_VERSION};

use super::{entries, folder};
use names::Names;

/// Appends the new lines of a release to `tests/compat/releases/api.rs`. `json` is the folder with rustdoc's JSON.
///
/// # Panics
/// If a file cannot be read or written.
pub fn record(release: &str, json: &Path) {
    let path = folder().join("api.rs");
    let recorded = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));

    let added = additions(&recorded, json);
    if !added.is_empty() {
        let program = format!("{recorded}\n// Release {release}\n{added}");
        std::fs::write(&path, program).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    }
}

/// The lines that `program` lacks to use every public item of the crates whose JSON lies in `folder`.
///
/// # Panics
/// If a file is not of the format [`FORMAT_VERSION`].
pub fn additions(program: &str, folder: &Path) -> String {
    let files = entries(folder).into_iter().filter(|path| path.extension().is_some_and(|kind| kind == "json"));
    let crates: Vec<Crate> = files.map(|path| read(&path)).collect();
    let names = Names::of(&crates);

    let mut known: BTreeSet<String> = program.lines().map(str::to_owned).collect();
    let mut added = String::new();
    for line in crates.iter().flat_map(|krate| item::keep_all(krate, &names)) {
        if known.insert(line.clone()) {
            added += &line;
            added.push('\n');
        }
    }
    added
}

fn read(path: &Path) -> Crate {
    let json = std::fs::read(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    let version = format_version(&json);
    assert_eq!(version, Some(FORMAT_VERSION), "{}: use the version of rustdoc-types for this format", path.display());
    serde_json::from_slice(&json).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The format version of this JSON.
pub fn format_version(json: &[u8]) -> Option<u32> {
    let json: serde_json::Value = serde_json::from_slice(json).ok()?;
    json.get("format_version")?.as_u64()?.try_into().ok()
}
