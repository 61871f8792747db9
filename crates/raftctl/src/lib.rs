//! The command-line client of raftd: single commands, scripts and a REPL.
//!
//! ```sh
//! raftctl set config/color green
//! raftctl --output json get config/color
//! ```
//!
//! A command passes through these modules: words ([`words`]) → a typed command ([`parse`], [`command`], by the [`table`] of all
//! commands) → the cluster ([`execute`]) → a typed answer ([`answer`]) or failure ([`failure`]) → text or JSON ([`output`]). The
//! words come from the arguments of the process, a script ([`script`]) or the REPL ([`repl`]).
//!
//! The fields of JSON answers and their order, the kinds of failures and the exit codes are a contract with programs. The tests
//! state them literally.

mod arguments;
mod build;
mod commands;
mod compat;
pub mod error;
pub mod execute;
mod feed;
pub mod flags;
mod json;
mod ops;
pub mod output;
mod part_file;
mod password;
mod reply;
mod request;
mod run;
mod shell;
pub mod table;
pub mod text;
pub mod words;

use commands::{backup, import, record, top, user as users};
pub use commands::{bench, completions, help, txn::syntax as txn};
pub use compat::{answer, command};
pub use error as failure;
use flags::security;
use output::{escape, progress, units};
pub use run::run;
use shell::caution;
pub use shell::{parser as parse, repl, script};

/// The README's examples are compiled as tests.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
