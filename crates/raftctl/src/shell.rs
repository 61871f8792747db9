//! Where commands come from: the process's arguments, a script or the REPL. All three use the same parser.

pub(crate) mod caution;
pub(crate) mod command_line;
pub(crate) mod parser;
pub(crate) mod repl;
pub(crate) mod script;

#[cfg(test)]
mod script_tests;
#[cfg(test)]
mod spelling_tests;
