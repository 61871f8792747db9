//! `help`, whose text is rendered from the table of commands.

use std::fmt::Write as _;

use clap::{Arg, ArgAction, ValueHint};

use super::Group;
use crate::arguments::Arguments;
use crate::error::CommandError;
use crate::extra;
use crate::hints;
use crate::output::json::{Json, json};
use crate::output::text::Text;
use crate::output::{Report, Sink};
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Invocation, Mode, Parsed, Spec};
use crate::words::printable;

pub(super) const COMMANDS: &[Spec] = &[HELP];

const HELP: Spec = Spec {
    name: "help",
    usage: "[COMMAND]",
    summary: "list the commands, or explain one",
    // The help of a command covers its subcommands, so `help member add` ignores its last word.
    words: (0, 2),
    examples: &["help", "help scan"],
    parse: Help::parse,
    ..Spec::DEFAULT
};

#[derive(Debug)]
pub(crate) struct Help {
    /// The command to explain, or `None` to list them all.
    pub(crate) topic: Option<String>,
}

impl Help {
    fn parse(arguments: &Arguments) -> Parsed {
        match arguments.word(0).map(|topic| String::from_utf8_lossy(topic).into_owned()) {
            Some(topic) if super::find(&topic).is_none() => {
                let hint = hints::for_command(&topic).unwrap_or("`help` lists them");
                Err(format!("unknown command {}; {hint}", printable(topic.as_bytes())))
            }
            topic => Ok(Box::new(Self { topic })),
        }
    }
}

/// Returns the command that `COMMAND --help` stands for.
pub(crate) fn about(spec: &Spec) -> Invocation {
    Invocation::new(&HELP, Box::new(Help { topic: Some(spec.name.to_owned()) }))
}

impl Command for Help {
    type Report = HelpText;

    async fn run(&self, _: &Session, _: &mut dyn Sink) -> Result<HelpText, CommandError> {
        Ok(HelpText(text(self.topic.as_deref())))
    }

    fn mode(&self) -> Mode {
        Mode::Offline
    }
}

pub(crate) struct HelpText(pub(crate) String);

impl Report for HelpText {
    fn text(&self, _: bool) -> Text {
        Text::out(self.0.clone())
    }

    fn json(&self) -> Json {
        json!({"ok": true, "op": "help", "text": self.0})
    }
}

/// Explains `topic`, or lists all commands.
#[must_use]
pub fn text(topic: Option<&str>) -> String {
    match topic.and_then(super::find) {
        Some(spec) => clap_command(spec).render_help().to_string(),
        None => overview(),
    }
}

/// Lists the commands by group, and explains how to write them.
#[must_use]
pub fn overview() -> String {
    let groups: Vec<String> = super::GROUPS.iter().map(listing).collect();
    let mut text = groups.join("\n");
    text.push_str(&extra::overview());
    text.push_str(
        "\n`help COMMAND` shows its flags and examples; `?` is short for `help`.\n\
         Quote arguments as in a shell; $'\\x00' stands for any byte; `--` ends the flags.\n",
    );
    text
}

fn listing(group: &Group) -> String {
    let mut text = format!("{}:\n", group.heading);
    for spec in group.commands() {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "  {:11} {}", spec.name, spec.summary);
    }
    text
}

/// Converts a row of the table to its `clap` form, which renders help, completion scripts and man pages.
pub(super) fn clap_command(spec: &Spec) -> clap::Command {
    let mut details = String::new();
    if !spec.aliases.is_empty() {
        let _ = writeln!(details, "Alias: {}\n", spec.aliases.join(", "));
    }
    if !spec.notes.is_empty() {
        let _ = writeln!(details, "{}\n", spec.notes);
    }
    let _ = write!(details, "Examples:\n  {}", spec.examples.join("\n  "));
    clap::Command::new(spec.name)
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

    /// The commands in the overview, each with the heading above it.
    fn listed(overview: &str) -> Vec<(&str, &str)> {
        let mut commands = Vec::new();
        for paragraph in overview.split("\n\n") {
            let Some((heading, rows)) = paragraph.split_once(":\n") else { continue };
            let names = rows.lines().filter_map(|row| row.split_whitespace().next());
            commands.extend(names.map(|name| (name, heading)));
        }
        commands
    }

    #[test]
    fn every_command_is_in_exactly_one_group() {
        let overview = overview();
        let listed = listed(&overview);
        for spec in crate::commands::all() {
            let headings: Vec<_> = listed.iter().filter(|(name, _)| *name == spec.name).collect();
            assert_eq!(headings.len(), 1, "{}: {headings:?}", spec.name);
        }
    }

    #[test]
    fn the_overview_begins_with_set_and_get() {
        assert_eq!(listed(&overview())[..2], [("set", "Keys"), ("get", "Keys")]);
    }

    #[test]
    fn every_command_is_listed_and_explained() {
        let overview = overview();
        for spec in crate::commands::all() {
            assert!(overview.contains(spec.name), "{}", spec.name);
            let explained = text(Some(spec.name));
            assert!(explained.contains(&spec.usage_line()) && explained.contains(spec.summary), "{explained}");
            for flag in spec.flags {
                assert!(explained.contains(flag.name), "{explained}");
            }
        }
    }
}
