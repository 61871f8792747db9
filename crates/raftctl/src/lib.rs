//! The command-line client of raftd: single commands, scripts and a REPL.
//!
//! ```sh
//! raftctl set config/color green
//! raftctl get config/color --output json
//! ```
//!
//! The library exists for [`run`]. Programs that talk to a cluster should use `kv-client`.
//!
//! # How a command runs
//!
//! 1. `shell/` reads a line from the process's arguments, a script or the REPL, and splits it into [`words`].
//! 2. `shell/parser.rs` looks the first word up in the table of commands, and separates flags from positional arguments.
//! 3. The command's file in `commands/` turns these arguments into a value, runs it against the cluster, and returns a report.
//! 4. [`output`] writes the report, or the error, as text or JSON.
//!
//! `spec.rs` defines what a command must provide, and `commands.rs` explains how to add one. A first reading can skip `commands/movers/`,
//! which moves data in bulk.
//!
//! The JSON fields and their order, the kinds of errors and the exit codes are a contract with programs. The tests state them
//! literally.

mod arguments;
mod commands;
mod dial;
mod error;
mod extra;
pub mod flags;
mod hints;
mod outage;
pub mod output;
mod part_file;
mod password;
mod platform;
mod question;
mod redis_data;
mod run;
mod server_texts;
mod session;
mod shell;
mod source;
mod spec;
mod state_folder;
mod text_input;
pub mod tooling;
pub mod words;

pub use run::run;

/// The README's examples are compiled as tests.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
