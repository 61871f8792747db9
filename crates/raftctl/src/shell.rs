//! Where commands come from.

pub(crate) mod caution;
pub mod parser;
pub mod repl;
pub mod script;
