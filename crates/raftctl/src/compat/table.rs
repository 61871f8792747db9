//! The released commands, as rows of the released type.

use super::command::Command;
use crate::arguments::Arguments;
use crate::commands::{self, GROUPS, Group};
pub use crate::spec::FlagSpec;
use crate::spec::{Invocation, Spec};

/// A command as users see it.
#[derive(Debug)]
pub struct CommandSpec {
    /// Its first word.
    pub name: &'static str,
    /// Other names for it, known from other tools.
    pub aliases: &'static [&'static str],
    /// The arguments, as help prints them.
    pub usage: &'static str,
    /// One line for the list of commands.
    pub summary: &'static str,
    /// The minimum and maximum number of positional arguments.
    pub words: (usize, usize),
    /// Its flags.
    pub flags: &'static [FlagSpec],
    /// Further explanation; may be empty.
    pub notes: &'static str,
    /// Complete commands.
    pub examples: &'static [&'static str],
    /// Whether it writes: its failures then have the field `maybe_applied`.
    pub writes: bool,
    /// Builds the command from its arguments.
    pub build: Build,
}

/// Builds a command from its arguments, or returns why they are invalid.
pub type Build = fn(&Arguments) -> Result<Command, String>;

/// A [`Build`] cannot capture its command, so each row needs a closure of its own.
macro_rules! rows {
    ($($name:literal)*) => { &[$(row(named($name, GROUPS), |arguments| build($name, arguments))),*] };
}

/// The commands of the releases.
pub const COMMANDS: &[CommandSpec] = rows!(
    "get" "set" "touch" "del" "cas" "incr" "scan" "count" "txn" "watch" "lease" "compact" "status" "health" "top" "record"
    "leader" "member" "user" "role" "auth" "hash" "backup" "import" "bench" "help" "completions" "timing" "unwatch" "exit"
);

/// Returns the command with this name or alias.
#[must_use]
pub fn find(name: &str) -> Option<&'static CommandSpec> {
    COMMANDS.iter().find(|command| command.name == name || command.aliases.contains(&name))
}

const fn row(spec: &Spec, build: Build) -> CommandSpec {
    let Spec { name, aliases, usage, summary, words, flags, notes, examples, writes, .. } = *spec;
    CommandSpec { name, aliases, usage, summary, words, flags, notes, examples, writes, build }
}

/// Finds a row at compile time, when iterators are not available.
const fn named(name: &str, mut groups: &[Group]) -> &'static Spec {
    while let [group, later_groups @ ..] = groups {
        if let Some(spec) = named_in(name, group.files) {
            return spec;
        }
        groups = later_groups;
    }
    panic!("a released command is missing from the table")
}

const fn named_in(name: &str, mut files: &[&'static [Spec]]) -> Option<&'static Spec> {
    while let [file, later_files @ ..] = files {
        let mut rows = *file;
        while let [spec, later_rows @ ..] = rows {
            if spec.name.eq_ignore_ascii_case(name) {
                return Some(spec);
            }
            rows = later_rows;
        }
        files = later_files;
    }
    None
}

fn build(name: &str, arguments: &Arguments) -> Result<Command, String> {
    let spec = commands::find(name).expect("`named` has found it");
    Command::of(&Invocation::new(spec, (spec.parse)(arguments)?)).map_err(|failure| failure.message)
}
