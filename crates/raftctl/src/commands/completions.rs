//! `completions`: completion scripts for shells, generated from the table of commands.

use clap::{Arg, ValueHint};

use super::help::{self, HelpText};
use crate::arguments::Arguments;
use crate::error::CommandError;
use crate::flags::Flags;
use crate::output::Sink;
use crate::session::Session;
use crate::spec::{Command, Mode, Parsed, Spec};
use crate::words::printable;

pub(super) const COMMANDS: &[Spec] = &[Spec {
    name: "completions",
    usage: "bash | zsh | fish",
    summary: "print a shell completion script",
    words: (1, 1),
    notes: "For bash: `source <(raftctl completions bash)` in ~/.bashrc; likewise for zsh in\n\
                ~/.zshrc. For fish:\n\
                `raftctl completions fish > ~/.config/fish/completions/raftctl.fish`.",
    examples: &["completions bash"],
    parse: Completions::parse,
    ..Spec::DEFAULT
}];

/// A shell that can complete commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shell {
    /// GNU bash.
    Bash,
    /// zsh.
    Zsh,
    /// fish.
    Fish,
}

#[derive(Debug)]
pub(crate) struct Completions(pub(crate) Shell);

impl Completions {
    fn parse(arguments: &Arguments) -> Parsed {
        Ok(Box::new(Self(match arguments.required(0) {
            b"bash" => Shell::Bash,
            b"zsh" => Shell::Zsh,
            b"fish" => Shell::Fish,
            other => return Err(format!("invalid shell {}: expected bash, zsh or fish", printable(other))),
        })))
    }
}

impl Command for Completions {
    type Report = HelpText;

    async fn run(&self, _: &Session, _: &mut dyn Sink) -> Result<HelpText, CommandError> {
        Ok(HelpText(script(self.0)))
    }

    fn mode(&self) -> Mode {
        Mode::Offline
    }
}

/// Returns the completion script for `shell`.
#[must_use]
pub fn script(shell: Shell) -> String {
    let mut script = Vec::new();
    let shell = match shell {
        Shell::Bash => clap_complete::Shell::Bash,
        Shell::Zsh => clap_complete::Shell::Zsh,
        Shell::Fish => {
            // The generator ignores the hints of positional arguments, and fish would complete keys to files.
            script.extend(b"complete -c raftctl -n 'not __fish_seen_subcommand_from backup' -f\n");
            clap_complete::Shell::Fish
        }
    };
    // Global flags are offered after the command too. The man pages list them only once.
    let mut command_line = command_line().mut_args(|flag| flag.global(true));
    clap_complete::generate(shell, &mut command_line, "raftctl", &mut script);
    String::from_utf8(script).expect("the table of commands is text")
}

/// Returns `raftctl` with its global flags and all commands, as completion scripts and man pages need it.
#[must_use]
pub fn command_line() -> clap::Command {
    let flags = Flags::all();
    let global = flags.get_arguments().filter(|argument| !argument.is_positional()).cloned();
    clap::Command::new("raftctl")
        .version(env!("CARGO_PKG_VERSION"))
        .about(flags.get_about().cloned().unwrap_or_default())
        .args(global)
        .disable_help_subcommand(true)
        .subcommands(super::all().map(with_arguments))
}

/// Adds the subcommands and positional arguments, which help shows as part of the usage.
fn with_arguments(spec: &Spec) -> clap::Command {
    let command = help::clap_command(spec).disable_help_subcommand(true);
    let flags: Vec<Arg> = command.get_arguments().cloned().collect();
    spec.usage.split(" | ").fold(command, |command, form| {
        let (name, rest) = form.split_once(' ').unwrap_or((form, ""));
        if spec.subcommands().any(|subcommand| subcommand == name) {
            let subcommand = clap::Command::new(name).disable_help_flag(true);
            command.subcommand(subcommand.args(&flags).args(positionals(rest)))
        } else {
            command.args(positionals(form))
        }
    })
}

/// Returns the positional arguments of a usage such as `KEY [BY] [--flag]`. Only one called FILE completes to a file.
fn positionals(usage: &'static str) -> impl Iterator<Item = Arg> {
    let words = usage.split(' ').map(|word| word.trim_matches(['[', ']']));
    let names = words.take_while(|word| word.starts_with(|first: char| first.is_ascii_uppercase()));
    names.map(|name| Arg::new(name).value_hint(if name == "FILE" { ValueHint::FilePath } else { ValueHint::Other }))
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;
    use std::process::Stdio;

    use super::*;

    #[test]
    fn each_command_and_each_flag_is_in_each_script() {
        for shell in [Shell::Bash, Shell::Zsh, Shell::Fish] {
            let script = script(shell);
            for spec in crate::commands::all() {
                assert!(script.contains(spec.name), "{shell:?} {}", spec.name);
                for flag in spec.flags {
                    assert!(script.contains(flag.name.trim_start_matches('-')), "{shell:?} {}", flag.name);
                }
            }
        }
    }

    #[test]
    fn the_command_line_is_consistent() {
        command_line().debug_assert();
    }

    /// Runs the script in bash itself.
    #[test]
    fn bash_completes_commands_and_their_words() {
        let complete = |line: &str| {
            let words: Vec<&str> = line.split(' ').collect();
            let (place, last) = (words.len() - 1, words.last().unwrap());
            let before = words[place - 1];
            let asked = format!(
                "{}\nCOMP_WORDS=({}); COMP_CWORD={place}; _raftctl raftctl '{last}' '{before}'; echo \"${{COMPREPLY[*]}}\"",
                script(Shell::Bash),
                words.iter().map(|word| format!("'{word}'")).collect::<Vec<_>>().join(" "),
            );
            // The script is too long for an argument.
            let mut bash =
                std::process::Command::new("bash").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
            bash.stdin.take().unwrap().write_all(asked.as_bytes()).unwrap();
            let ran = bash.wait_with_output().unwrap();
            String::from_utf8(ran.stdout).unwrap().trim().to_owned()
        };
        assert_eq!(complete("raftctl sta"), "status");
        assert_eq!(complete("raftctl member pro"), "promote");
        assert_eq!(complete("raftctl member add 4=h:1 --w"), "--wait");
        assert_eq!(complete("raftctl --output json put k v --tt"), "--ttl");
        assert_eq!(complete("raftctl leader t"), "transfer");
        assert_eq!(complete("raftctl get k --ou"), "--output");
        assert_eq!(complete("raftctl get k --output "), "text json");
        assert_eq!(complete("raftctl --output "), "text json");
    }
}
