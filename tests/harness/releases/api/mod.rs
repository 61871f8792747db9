//! The public API of a release, as a program that uses all of it.
//!
//! The compiler decides whether a change breaks programs: each public item in rustdoc's list becomes a line of Rust that uses it as the
//! release declared it:
//!
//! ```text
//! fn keep_7(a0: &raft_core::Raft) -> raft_core::Term { raft_core::Raft::term(a0) }
//! fn keep_8(id: u64, size: u64) -> raft_storage::Filler { raft_storage::Filler { id, size } }
//! ```
//!
//! `tests/compat/releases/RELEASE/api.rs` holds these lines, and every build of the tests compiles them. Only generating them, once for each
//! release, needs rustdoc's JSON, whose format is unstable.

#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "most kinds of items in rustdoc's JSON are irrelevant in each place"
)]
mod item;
mod names;
mod types;

use std::path::Path;

use raftd_local::cargo::workspace_root;
use rustdoc_types::{Crate, FORMAT_VERSION};

use super::{entries, folder};
use names::Names;

/// The header of such a program, for those who look up a compiler error in it.
const HEADER: &str = "\
// A program for an earlier release: it uses every public item of its libraries. Never change this file.
//
// If it does not compile, programs of users do not compile either. Keep the old item beside the new one: a #[deprecated] alias or a
// function that forwards. What is public and not #[non_exhaustive] gets no new fields, variants or required methods: give new information
// a type or a function of its own. See tests/compat/README.md.
#![allow(warnings, clippy::all, clippy::pedantic, clippy::restriction)]
";

/// The test whose modules are the programs of all releases.
const TEST: &str = "tests/compat/api.rs";

/// Writes the program of a release to `tests/compat/releases/RELEASE/api.rs`, and adds it to the test. `json` is the folder with rustdoc's JSON.
///
/// # Panics
/// If a file cannot be read or written.
pub fn record(release: &str, json: &Path) {
    let folder = folder().join(release);
    let path = folder.join("api.rs");
    let written = std::fs::create_dir_all(&folder).and_then(|()| std::fs::write(&path, program(json)));
    written.unwrap_or_else(|error| panic!("{}: {error}", path.display()));

    let test = workspace_root().join(TEST);
    let mut modules = std::fs::read_to_string(&test).expect("the test exists");
    let module = format!("\n#[rustfmt::skip]\n#[path = \"releases/{release}/api.rs\"]\nmod release_{release};\n");
    if !modules.contains(&module) {
        modules += &module;
        std::fs::write(&test, modules).expect("the test is writable");
    }
}

/// A program that uses every public item of the crates whose JSON lies in `folder`.
///
/// # Panics
/// If a file is not of the format [`FORMAT_VERSION`].
pub fn program(folder: &Path) -> String {
    let files = entries(folder).into_iter().filter(|path| path.extension().is_some_and(|kind| kind == "json"));
    let crates: Vec<Crate> = files.map(|path| read(&path)).collect();
    let names = Names::of(&crates);
    let mut program = HEADER.to_owned();
    let mut number = 0;
    for krate in &crates {
        program += &format!("\n// {}\n", names::root(krate));
        for line in item::keep_all(krate, &names) {
            number += 1;
            program += &line.replacen(item::KEEP, &format!("{}_{number}", item::KEEP), 1);
            program.push('\n');
        }
    }
    program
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
