//! Settings as flags of the command line.

use std::ffi::{OsStr, OsString};

use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, value_parser};

use super::setting::{Definition, Key, Kind, Setting};
use super::source::{Origin, Value, Values};

/// The settings that were given as flags.
#[derive(Clone, Debug, Default)]
pub(crate) struct SettingFlags(pub(super) Values);

impl Args for SettingFlags {
    fn augment_args(command: Command) -> Command {
        command.args(Key::all().filter(|key| key.has_flag()).map(flag))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

fn flag(key: Key) -> Arg {
    let Definition { name, kind, default, help } = key.definition();
    let help = default.map_or_else(|| help.to_owned(), |default| format!("{help} [default: {default}]"));
    let flag = Arg::new(name).long(name).value_name(value_name(kind)).help(help);
    match kind {
        Kind::Switch => flag.num_args(0..=1).default_missing_value("true"),
        Kind::NameList | Kind::NetworkList => flag.action(ArgAction::Append),
        Kind::Directory | Kind::File => flag.value_parser(value_parser!(OsString)),
        // So that a negative number is reported as such, not as an unknown flag.
        Kind::Number | Kind::Size | Kind::Duration | Kind::DurationRange => flag.allow_hyphen_values(true),
        Kind::MemberList if key == Key::Setting(Setting::Dial) => flag.action(ArgAction::Append),
        Kind::MemberList | Kind::Address | Kind::AddressList | Kind::LogFormat | Kind::LogFilter | Kind::Choice(_) => {
            flag
        }
    }
}

const fn value_name(kind: Kind) -> &'static str {
    match kind {
        Kind::Number => "N",
        Kind::Size => "BYTES",
        Kind::Duration => "DURATION",
        Kind::DurationRange => "MIN..MAX",
        Kind::Address => "HOST:PORT",
        Kind::AddressList => "HOST:PORT,..",
        Kind::MemberList => "ID=HOST:PORT,..",
        Kind::Directory => "DIR",
        Kind::File => "FILE",
        Kind::Switch => "true|false",
        Kind::Choice(words) => words,
        Kind::NameList => "NAME,..",
        Kind::NetworkList => "CIDR,..",
        Kind::LogFormat => "pretty|json",
        Kind::LogFilter => "FILTER",
    }
}

impl FromArgMatches for SettingFlags {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let value = |key: Key| {
            let texts: Vec<&OsStr> = matches.get_raw(key.name())?.collect();
            Some((key, Value { text: texts.join(OsStr::new(",")), origin: Origin::Flag }))
        };
        Ok(Self(Key::all().filter(|key| key.has_flag()).filter_map(value).collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}
