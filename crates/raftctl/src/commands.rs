//! The table of commands. Each file below holds a group of commands from their rows to their output.
//!
//! To add a command, write three things in the file of its group; `compact.rs` is the shortest example:
//!
//! 1. a row in `COMMANDS`, from which parsing, help, completion and the command reference are derived,
//! 2. a type for its arguments that implements [`Command`](crate::spec::Command), and
//! 3. a type for its result that implements [`Report`](crate::output::Report).
//!
//! A command sends the first release's form of a request whenever that form can express it, so that it works with servers of
//! every release.

pub(crate) mod backup;
pub(crate) mod bench;
mod compact;
pub(crate) mod completions;
pub(crate) mod help;
mod import;
pub(crate) mod kv;
pub(crate) mod lease;
pub(crate) mod member;
pub(crate) mod range;
mod record;
pub(crate) mod repl;
pub(crate) mod status;
pub(crate) mod top;
pub(crate) mod txn;
mod user;
pub(crate) mod watch;

use crate::spec::Spec;

/// The rows of each group, in the order of `help`.
pub(crate) const GROUPS: &[&[Spec]] = &[
    kv::COMMANDS,
    range::COMMANDS,
    txn::COMMANDS,
    watch::COMMANDS,
    lease::COMMANDS,
    compact::COMMANDS,
    status::COMMANDS,
    top::COMMANDS,
    record::COMMANDS,
    member::COMMANDS,
    user::COMMANDS,
    backup::COMMANDS,
    import::COMMANDS,
    bench::COMMANDS,
    help::COMMANDS,
    completions::COMMANDS,
    repl::COMMANDS,
];

pub(crate) fn all() -> impl Iterator<Item = &'static Spec> {
    GROUPS.iter().copied().flatten()
}

/// Returns the command with this name or alias.
pub(crate) fn find(name: &str) -> Option<&'static Spec> {
    all().find(|spec| spec.name == name || spec.aliases.contains(&name))
}
