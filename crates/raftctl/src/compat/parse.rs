//! From the process's arguments or from words to the released types.

use std::ffi::OsString;

use clap::{CommandFactory, FromArgMatches};

use super::command::Command;
use super::failure::Failure;
pub use crate::arguments::Arguments;
use crate::flags::Flags;
use crate::shell::command_line;
use crate::shell::parser::{self, Origin};

/// Parses a command; the first word is its name.
///
/// # Errors
/// A [`Failure`] of kind `usage` that names the correct form.
pub fn command(words: &[Vec<u8>]) -> Result<Command, Failure> {
    Command::of(&parser::parse(words, Origin::Session).map_err(Failure::of)?)
}

#[doc(hidden)]
impl Flags {
    /// Reads the process's arguments up to the command. The first one is the name of the process.
    ///
    /// # Errors
    /// For unknown flags and values; also for `--help` and `--version`, whose text is then the error.
    pub fn read(arguments: impl IntoIterator<Item = OsString>) -> Result<Self, clap::Error> {
        Self::from_arg_matches(&command_line::matches(Self::command(), &Vec::from_iter(arguments))?)
    }
}
