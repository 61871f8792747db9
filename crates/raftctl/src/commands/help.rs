//! The text of `help`, rendered from the table of commands.

use std::fmt::Write as _;

use clap::{Arg, ArgAction, Command, ValueHint};

use crate::table::{self, COMMANDS, CommandSpec, FlagSpec};

/// Explains `topic`, or lists all commands.
#[must_use]
pub fn text(topic: Option<&str>) -> String {
    match topic.and_then(table::find) {
        Some(spec) => clap_command(spec).render_help().to_string(),
        None => overview(),
    }
}

/// Lists the commands, and explains how to write them.
#[must_use]
pub fn overview() -> String {
    let mut text = String::new();
    for spec in COMMANDS {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "  {:11} {}", spec.name, spec.summary);
    }
    text.push_str(
        "\n`help COMMAND` shows its flags and examples.\n\
         Quote arguments as in a shell; $'\\x00' stands for any byte; `--` ends the flags.\n",
    );
    text
}

/// Converts a row of the table to its `clap` form, which renders help, completion scripts and man pages.
pub(crate) fn clap_command(spec: &CommandSpec) -> Command {
    let mut details = String::new();
    if !spec.aliases.is_empty() {
        let _ = writeln!(details, "Alias: {}\n", spec.aliases.join(", "));
    }
    if !spec.notes.is_empty() {
        let _ = writeln!(details, "{}\n", spec.notes);
    }
    let _ = write!(details, "Examples:\n  {}", spec.examples.join("\n  "));
    Command::new(spec.name)
        .visible_aliases(spec.aliases)
        .about(spec.summary)
        .override_usage(spec.usage_line())
        .args(spec.flags.iter().map(clap_flag))
        .disable_help_flag(true)
        .after_help(details)
}

fn clap_flag(flag: &FlagSpec) -> Arg {
    let name = flag.name.trim_start_matches('-');
    let argument = Arg::new(name).long(name).help(flag.summary);
    match flag.value {
        Some(value) => argument.value_name(value).value_hint(ValueHint::Other),
        None => argument.action(ArgAction::SetTrue),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_is_listed_and_explained() {
        let overview = overview();
        for spec in COMMANDS {
            assert!(overview.contains(spec.name), "{}", spec.name);
            let explained = text(Some(spec.name));
            assert!(explained.contains(&spec.usage_line()) && explained.contains(spec.summary), "{explained}");
            for flag in spec.flags {
                assert!(explained.contains(flag.name), "{explained}");
            }
        }
    }
}
