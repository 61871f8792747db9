//! What the manual pages, the reference of commands and the fuzzer take from `raftctl`.

use kv_client::Txn;

use crate::commands::keys::txn::syntax;
pub use crate::run::run_as_program;
use crate::shell::parser::{self, Origin};
pub use crate::shell::repl::Typed;

/// Completion scripts for shells.
pub mod completions {
    pub use crate::commands::completions::{Shell, command_line, script};
}

/// The text of `help`.
pub mod help {
    pub use crate::commands::help::{overview, text};
}

/// Parses a command, whose name is the first word.
///
/// # Errors
/// The message that a user would get.
pub fn check_command(words: &[Vec<u8>]) -> Result<(), String> {
    parser::parse(words, Origin::Session).map(drop).map_err(|error| error.message)
}

/// Parses the text of a transaction.
///
/// # Errors
/// Names the column, and what was expected there.
pub fn parse_txn(text: &[u8]) -> Result<Txn, String> {
    syntax::parse(text).map(|transact| transact.txn)
}
