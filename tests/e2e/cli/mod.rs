//! What users type and read: commands, help texts, errors, exit statuses and the REPL.

mod command_reference;
mod documented_sessions;
mod error_messages;
pub(crate) mod exit_codes;
mod help_texts;
mod invalid_input;
mod log;
mod outages;
mod repl;
mod server_texts;
mod status;
mod top;
