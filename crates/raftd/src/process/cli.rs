//! The command line. Settings stay text here: [`crate::config`] parses them, so that a flag, a variable and a line of
//! the file get the same checks and errors.

use std::any::TypeId;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::builder::{PathBufValueParser, TypedValueParser};
use clap::error::ErrorKind;
use clap::{Arg, Args, CommandFactory, FromArgMatches, Parser, Subcommand};
use raftd_syntax::path::refuse_tilde;
use raftd_tools::archive::ArchiveFlags;
use raftd_tools::init::InitFlags;
use raftd_tools::offline::flags::{AllReplayFlags, Tool};
pub use raftd_tools::{LogFlags, RecoverFlags, ReplayFlags, RestoreFlags, Show, VerifyFlags};

use crate::config::{STARTING, SettingFlags};
use crate::exit::RunError;

/// The server of an in-memory key-value database, replicated with Raft and persisted to disk.
#[derive(Debug, Parser)]
#[command(name = "raftd", version, args_conflicts_with_subcommands = true)]
#[command(after_help = format!("{EXAMPLES}\n\n{WHERE_THE_REST_IS}"), after_long_help = format!("{DETAILS}\n\n{EXAMPLES}"))]
struct Cli {
    #[command(flatten)]
    server: ServerFlags,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Write the settings and certificates of a secured cluster
    Init(InitFlags),
    #[command(flatten)]
    Tool(Tool),
    /// Copy the log continuously, and rebuild the state of any moment from it
    #[command(arg_required_else_help = false)]
    Archive(Box<ArchiveFlags>),
    /// Serve the etcd API with etcd's flags, variables and configuration file
    #[command(disable_help_flag = true)]
    Etcd {
        /// Flags of etcd; see raftd etcd --help
        #[arg(value_name = "FLAGS", trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<OsString>,
    },
}

const EXAMPLES: &str = "\
To try one node:
    raftd --dev
To start three nodes on this machine, each in its own terminal:
    raftd --id 1 --data-dir n1 --listen 127.0.0.1:7001 --cluster 1=127.0.0.1:7001,2=127.0.0.1:7002,3=127.0.0.1:7003
    raftd --id 2 --data-dir n2 --listen 127.0.0.1:7002 --cluster 1=127.0.0.1:7001,2=127.0.0.1:7002,3=127.0.0.1:7003
    raftd --id 3 --data-dir n3 --listen 127.0.0.1:7003 --cluster 1=127.0.0.1:7001,2=127.0.0.1:7002,3=127.0.0.1:7003
To write the settings and certificates of a secured cluster:
    raftd init prod --nodes 10.0.0.1,10.0.0.2,10.0.0.3";

const WHERE_THE_REST_IS: &str =
    "raftd --help lists all flags: timers, storage, limits, logging, TLS, users, HTTP, Redis and etcd.";

const DETAILS: &str = "\
A setting is a flag (--data-dir), a variable (RAFTD_DATA_DIR) or a key in the --config file (data-dir or data_dir). Flags
override variables, and variables override the file. Sizes: 65536, 64KiB, 64MiB, 1GiB. Durations: 150ms, 2s, 1h30m.
RUST_LOG selects the log events: RUST_LOG=debug.

Exit status: 0 stopped on request, 1 failed at run time, 2 invalid flags or configuration, 3 the data directory is locked,
belongs to another node, or has another version, 4 unrecoverable corruption in the data directory.";

/// The flags of the server.
#[derive(Debug, Default, Args)]
pub struct ServerFlags {
    /// Start one node on 127.0.0.1:7001 with temporary data, to try it or to test against it
    #[arg(long, help_heading = STARTING)]
    pub(crate) dev: bool,
    #[command(flatten)]
    pub(crate) settings: SettingFlags,
    /// Configuration file
    #[arg(long, value_name = "FILE.toml", help_heading = STARTING)]
    pub(crate) config: Option<PathBuf>,
    /// Print the merged configuration as TOML, with the source of each value, and exit
    #[arg(long, help_heading = STARTING)]
    pub(crate) check_config: bool,
}

/// A valid command line.
#[derive(Debug)]
pub(crate) enum Invocation {
    Server(ServerFlags),
    /// The server, with these arguments of etcd.
    Etcd(Vec<OsString>),
    Init(InitFlags),
    Offline(Tool),
    Archive(Box<ArchiveFlags>),
    /// `--help` or `--version`, with the text to print.
    Show(String),
}

/// An invalid command line.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct UsageError {
    /// What is wrong, on one line.
    message: String,
}

impl From<UsageError> for RunError {
    fn from(UsageError { message }: UsageError) -> Self {
        Self::Usage(message)
    }
}

/// Returns `raftd` with its flags and subcommands, as completion scripts and man pages need it.
#[must_use]
pub fn command_line() -> clap::Command {
    Cli::command()
}

/// Parses a command line that begins with the program's name.
pub(crate) fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Invocation, UsageError> {
    let mut arguments = arguments.into_iter().peekable();
    if arguments.next_if(|program| Path::new(program).ends_with("etcd")).is_some() {
        return Ok(Invocation::Etcd(arguments.collect()));
    }
    let arguments: Vec<OsString> = arguments.collect();
    let matches = with_checked_paths(Cli::command()).try_get_matches_from(&arguments);
    let cli = match matches.and_then(|matches| Cli::from_arg_matches(&matches)) {
        Ok(cli) => cli,
        Err(error) if matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion) => {
            return Ok(Invocation::Show(error.render().to_string()));
        }
        Err(error) => {
            let command = command_in(&arguments);
            let mut message = format!("{}; see {command} --help", on_one_line(&error.render().to_string()));
            if error.kind() == ErrorKind::InvalidSubcommand && command == "raftd" {
                message.push_str(", or raftctl for commands to a running server");
            }
            return Err(UsageError { message });
        }
    };
    match cli.command {
        None => Ok(Invocation::Server(cli.server)),
        Some(Command::Tool(Tool::Replay(AllReplayFlags { flags, .. })))
            if flags.diff.is_some() && flags.show.is_some() =>
        {
            Err(UsageError { message: "--diff compares whole states; omit get and scan".to_owned() })
        }
        Some(Command::Tool(tool)) => Ok(Invocation::Offline(tool)),
        Some(Command::Init(flags)) => Ok(Invocation::Init(flags)),
        Some(Command::Archive(flags)) => Ok(Invocation::Archive(flags)),
        Some(Command::Etcd { arguments }) => Ok(Invocation::Etcd(arguments)),
    }
}

/// Lets every path of a command and of its subcommands refuse a leading `~`, whether it is in a flag or in a variable.
fn with_checked_paths(command: clap::Command) -> clap::Command {
    let check = |argument: Arg| {
        let is_path = argument.get_value_parser().type_id() == TypeId::of::<PathBuf>();
        if is_path { argument.value_parser(PathBufValueParser::new().try_map(refuse_tilde)) } else { argument }
    };
    command.mut_args(check).mut_subcommands(with_checked_paths)
}

/// The program and the subcommands with which a command line begins, such as `raftd archive run`.
fn command_in(arguments: &[OsString]) -> String {
    let program = Cli::command();
    let mut words = arguments.iter().skip(1);
    let path = std::iter::successors(Some(&program), |command| command.find_subcommand(words.next()?));
    path.map(clap::Command::get_name).collect::<Vec<_>>().join(" ")
}

/// Joins the paragraphs of clap's error to one line, with its tips and without the usage.
fn on_one_line(rendered: &str) -> String {
    let lines = rendered.lines().map(str::trim).take_while(|line| !line.starts_with("Usage:"));
    let mut message = String::new();
    for line in lines.filter(|line| !line.is_empty() && !line.starts_with("For more information")) {
        let line = line.strip_prefix("error: ").unwrap_or(line);
        let (separator, line) = match line.strip_prefix("tip: ") {
            Some(tip) => ("; ", tip),
            None => (" ", line),
        };
        if !message.is_empty() {
            message.push_str(separator);
        }
        message.push_str(line);
    }
    message
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    fn parse_words(words: &[&str]) -> Result<Invocation, UsageError> {
        parse(["raftd"].iter().chain(words).map(OsString::from))
    }

    #[test]
    fn usage_errors_are_one_line_with_advice() {
        let table: [(&[&str], &str); 10] = [
            (
                &["--heartbeat", "30ms"],
                "unexpected argument '--heartbeat' found; a similar argument exists: '--heartbeat-interval'; see raftd --help",
            ),
            (&["--id"], "a value is required for '--id <N>' but none was supplied; see raftd --help"),
            (&["--id", "1", "--id", "2"], "the argument '--id <N>' cannot be used multiple times; see raftd --help"),
            (
                &["status"],
                "unrecognized subcommand 'status'; see raftd --help, or raftctl for commands to a running server",
            ),
            (&["log"], "the following required arguments were not provided: --data-dir <DIR>; see raftd log --help"),
            (&["archive", "xyz"], "unrecognized subcommand 'xyz'; see raftd archive --help"),
            (&["archive", "run", "-Z"], "unexpected argument '-Z' found; see raftd archive run --help"),
            (
                &["log", "--data-dir", "d", "--from", "x"],
                "invalid value 'x' for '--from <I>': expected a number; see raftd log --help",
            ),
            (
                &["--id", "1", "log", "--data-dir", "d"],
                "the subcommand 'log' cannot be used with '--id <N>'; see raftd --help",
            ),
            (
                &["replay", "--data-dir", "d", "--diff", "e", "get", "k"],
                "--diff compares whole states; omit get and scan",
            ),
        ];
        for (words, message) in table {
            assert_eq!(parse_words(words).unwrap_err().to_string(), message);
        }
    }

    #[test]
    fn no_tool_takes_a_tilde_for_a_folder() {
        for words in [
            "--config=~/raftd.toml",
            "restore --from b --data-dir=~/n1 --id 1 --cluster 1=h:1",
            "recover --data-dir n1 --yes --into=~/n1 --id 1 --cluster 1=h:1",
            "replay --data-dir n1 --backup=~/b",
            "archive run --archive=~/archive",
            "archive extract --latest ~/b",
            "init ~/prod --nodes h",
            "init prod --nodes h --data-dir=~/data",
        ] {
            let error = parse_words(&Vec::from_iter(words.split(' '))).unwrap_err().to_string();
            assert!(error.contains("only a shell expands ~"), "{words}: {error}");
        }
    }

    #[test]
    fn subcommands_are_read() {
        let replay = parse_words(&["replay", "--data-dir", "d", "--to", "7", "get", "k"]).unwrap();
        let Invocation::Offline(Tool::Replay(AllReplayFlags {
            flags: ReplayFlags { to: Some(7), show, diff: None, .. },
            ..
        })) = replay
        else {
            panic!("{replay:?}");
        };
        let Some(Show::Get { key }) = show else { panic!("{show:?}") };
        assert_eq!(key, "k");
        assert!(matches!(
            parse_words(&["replay", "--data-dir", "d", "--diff", "e"]),
            Ok(Invocation::Offline(Tool::Replay(_)))
        ));
        assert!(matches!(
            parse_words(&["log", "--data-dir", "d", "--to", "3"]),
            Ok(Invocation::Offline(Tool::Log(LogFlags { from: 1, to: Some(3), .. })))
        ));
        assert!(matches!(parse_words(&["--version"]), Ok(Invocation::Show(_))));
    }
}
