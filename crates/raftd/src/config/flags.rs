//! Settings as flags of the command line.

use std::ffi::{OsStr, OsString};

use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, value_parser};

use super::row::Row;
use super::sections::{SECTIONS, STARTING, Section};
use super::source::{Origin, Value, Values};
use super::syntax::Kind;
use super::table::ROWS;

/// The settings that were given as flags.
#[derive(Clone, Debug, Default)]
pub(crate) struct SettingFlags(pub(super) Values);

impl Args for SettingFlags {
    fn augment_args(command: Command) -> Command {
        command.args(SECTIONS.iter().flat_map(flags_of))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

fn flags_of(section: &Section) -> impl Iterator<Item = Arg> {
    let Section { heading, rows } = *section;
    rows.iter().map(move |row| flag(row).help_heading(heading).hide_short_help(heading != STARTING))
}

fn flag(row: &Row) -> Arg {
    let Row { name, help, kind, placeholder, .. } = *row;
    let help = row.default().map_or_else(|| help.to_owned(), |default| format!("{help} [default: {default}]"));
    let flag = Arg::new(name).long(name).value_name(placeholder).help(help);
    match kind {
        Kind::Switch => flag.num_args(0..=1).default_missing_value("true"),
        Kind::RepeatableList => flag.action(ArgAction::Append),
        Kind::Path | Kind::Secret => flag.value_parser(value_parser!(OsString)),
        // A negative number is then reported as such, and not as an unknown flag.
        Kind::Number | Kind::Size | Kind::Duration | Kind::Age | Kind::DurationRange => flag.allow_hyphen_values(true),
        Kind::List | Kind::Text => flag,
    }
}

impl FromArgMatches for SettingFlags {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let value = |row: &Row| {
            let texts: Vec<&OsStr> = matches.get_raw(row.name)?.collect();
            Some((row.name, Value { text: texts.join(OsStr::new(",")), origin: Origin::Flag }))
        };
        Ok(Self(ROWS.iter().filter(|row| row.has_flag()).filter_map(value).collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}
