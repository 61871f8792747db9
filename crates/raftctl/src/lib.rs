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

pub mod answer;
mod arguments;
mod backup;
pub mod bench;
mod build;
mod caution;
pub mod command;
pub mod completions;
mod escape;
pub mod execute;
pub mod failure;
mod feed;
pub mod flags;
pub mod help;
mod import;
mod json;
mod ops;
pub mod output;
pub mod parse;
mod part_file;
mod password;
mod progress;
mod record;
pub mod repl;
mod reply;
mod request;
mod run;
pub mod script;
mod security;
pub mod table;
pub mod text;
mod top;
pub mod txn;
mod units;
mod users;
pub mod words;

pub use run::run;

/// The README's examples are compiled as tests.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
