//! The arguments of the process: global flags, before or after the command, and the words of the command.

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;

use clap::builder::Resettable;
use clap::{Arg, ArgMatches, FromArgMatches};

use super::parser;
use crate::commands::help;
use crate::flags::Flags;
use crate::flags::security::Security;

const AFTER_HELP: &str = "\
The options above may stand before or after the command.

Without a command, raftctl starts a REPL on a terminal. Otherwise it runs a script: it reads one command per line from
standard input and prints one result for each. A script stops at its first failure (\"ok\":false) unless --keep-going is set, and
exits with the code of that failure.

Exit codes of a command: 0 success; 1 negative result (absent key, value not swapped, nothing deleted, states not equal) or value
of the wrong type; 2 invalid usage, too large; 3 no node reachable; 4 timeout, no leader; 5 denied; 6 rejected by the servers.";

pub(crate) struct CommandLine {
    pub(crate) flags: Flags,
    pub(crate) security: Security,
    /// The command and everything after it; empty for a script or the REPL.
    pub(crate) words: Vec<Vec<u8>>,
}

impl CommandLine {
    /// Reads the process's arguments, the first of which is its name.
    ///
    /// # Errors
    /// For unknown flags and values; also for `--help` and `--version`, whose text is then the error.
    pub(crate) fn read(arguments: &[OsString]) -> Result<Self, clap::Error> {
        let mut found = matches(Flags::all(), arguments)?;
        let words: Vec<_> = Flags::from_arg_matches(&found)?.command.into_iter().map(OsString::into_vec).collect();

        // `clap` stops at the command, because only the command's row distinguishes a global flag from a value that looks like one.
        // It reads the later flags in a second pass, in which they come first.
        let later_flags = parser::global_flags(&words);
        if !later_flags.is_empty() {
            let mut reordered = arguments.to_vec();
            reordered.splice(1..1, later_flags);
            found = matches(Flags::all(), &reordered)?;
        }

        Ok(Self { flags: Flags::from_arg_matches(&found)?, security: Security::from_arg_matches(&found)?, words })
    }
}

/// Matches the arguments up to the command against `flags`.
pub(crate) fn matches(flags: clap::Command, arguments: &[OsString]) -> Result<ArgMatches, clap::Error> {
    let flags = flags.mut_args(without_empty_variable);
    flags
        .after_help(format!("The commands, by topic:\n\n{}\n{AFTER_HELP}", help::overview()))
        .try_get_matches_from(arguments)
}

/// An empty variable counts as unset: that is how compose files leave one out.
fn without_empty_variable(flag: Arg) -> Arg {
    let is_empty = flag.get_env().and_then(std::env::var_os).is_some_and(|value| value.is_empty());
    if is_empty { flag.env(Resettable::Reset) } else { flag }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::flags::Read;
    use crate::output::Form;
    use crate::shell::parser::Origin;

    fn read(line: &str) -> Result<CommandLine, clap::Error> {
        CommandLine::read(&format!("raftctl {line}").split_whitespace().map(OsString::from).collect::<Vec<_>>())
    }

    /// The flags and the parsed command, in a form that can be compared.
    fn meaning(line: &str) -> String {
        let CommandLine { flags, security, words } = read(line).unwrap();
        let command = parser::parse(&words, Origin::CommandLine).unwrap().command;
        format!("{:?} {security:?} {command:?}", Flags { command: Vec::new(), ..flags })
    }

    #[test]
    fn the_command_keeps_its_words() {
        for command in ["set k --if-absent v", "incr n -- -5", "get -- -k", "set k -", "get k --help", ""] {
            assert_eq!(read(&format!("--timeout 1s {command}")).unwrap().words.join(&b' '), command.as_bytes());
        }
        assert!(read("--frob get k").is_err());
        assert!(read("--cacert=~/ca.pem get k").is_err_and(|error| error.to_string().contains("only a shell expands")));
    }

    #[test]
    fn every_global_flag_may_follow_the_command() {
        for flag in [
            "--endpoints a:1",
            "--timeout=9s",
            "--output json",
            "--read local",
            "--keep-going",
            "--cacert ca.pem",
            "--cert me.pem",
            "--key key.pem",
            "--user alice",
            "--password-file secret",
            "--allow-plaintext-passwords",
        ] {
            let before = meaning(&format!("{flag} set k v"));
            assert_ne!(before, meaning("set k v"), "{flag}");
            for line in [format!("set {flag} k v"), format!("set k {flag} v"), format!("set k v {flag}")] {
                assert_eq!(meaning(&line), before, "{line}");
            }
        }
    }

    #[test]
    fn a_value_that_looks_like_a_global_flag_stays_a_value() {
        for line in ["set -- --output json", "scan --from --output json", "del --prefix --output=json"] {
            assert_eq!(read(line).unwrap().flags.output, Form::Text, "{line}");
            assert!(parser::parse(&read(line).unwrap().words, Origin::CommandLine).is_ok(), "{line}");
        }
        assert_eq!(read("incr n --read local -- -5").unwrap().flags.read, Read::Local);
    }

    #[test]
    fn global_flags_apply_even_if_the_command_is_invalid() {
        for line in ["set k --output json", "set k v --frob --output json", "frob --output json"] {
            assert_eq!(read(line).unwrap().flags.output, Form::Json, "{line}");
        }
    }

    #[test]
    fn a_later_global_flag_is_checked_like_an_earlier_one() {
        for line in ["get k --read sometimes", "--read local get k --read lease", "get k --keep-going=1"] {
            assert!(read(line).is_err(), "{line}");
        }
        let error = parser::parse(&read("get k --timeout").unwrap().words, Origin::CommandLine).unwrap_err();
        assert_eq!(error.message, "--timeout needs a value");
    }
}
