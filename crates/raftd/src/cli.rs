//! The command line. Settings stay text here: [`crate::config`] parses them, so that a flag, a variable and a line of
//! the file get the same checks and errors.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::error::ErrorKind;
use clap::{Args, CommandFactory, Parser, Subcommand};
use raft_core::{LogIndex, LogPosition, Term};

use crate::config::SettingFlags;
use crate::exit::RunError;

/// The server of an in-memory key-value database, replicated with Raft and persisted to disk.
#[derive(Debug, Parser)]
#[command(name = "raftd", version, args_conflicts_with_subcommands = true, after_help = AFTER_HELP)]
struct Cli {
    #[command(flatten)]
    server: ServerFlags,
    #[command(subcommand)]
    command: Option<Command>,
}

const AFTER_HELP: &str = "\
A setting is a flag (--data-dir), a variable (RAFTD_DATA_DIR) or a key in the --config file (data-dir or data_dir). Flags
override variables, and variables override the file. Sizes: 65536, 64KiB, 64MiB, 1GiB. Durations: 150ms, 2s. RUST_LOG
selects the log events: RUST_LOG=debug.

Exit status: 0 stopped on request, 1 failed at run time, 2 invalid flags or configuration, 3 the data directory is locked,
belongs to another node, or has another version, 4 unrecoverable corruption in the data directory.

A single-node cluster:  raftd --id 1 --data-dir data --listen 127.0.0.1:7001 --cluster 1=127.0.0.1:7001";

/// A subcommand: an offline tool.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Print the log of a stopped node, one entry per line
    ///
    /// The log does not record which of its last entries are committed; a leader may still replace them.
    Log(LogFlags),
    /// Replay a stopped node's log and print the state at an index
    ///
    /// The log does not record which of its last entries are committed; a leader may still replace them. For a
    /// committed state, pass --to an index that `raftctl status` shows as committed.
    Replay(ReplayFlags),
    /// Check every file of a stopped node and report all corruption
    ///
    /// Changes nothing. Exit status 0 means that all files are sound, 4 that something is corrupt or missing. A node
    /// that is started on a corrupt directory repairs it with the help of its peers.
    Verify(VerifyFlags),
    /// Create a new cluster of one node from a backup
    ///
    /// Add the other nodes as to any cluster: start each with --join, then run `raftctl member add`. The nodes of the
    /// old cluster cannot join by accident.
    Restore(RestoreFlags),
    /// Report what stopped, corrupt nodes still hold between them, and start a new cluster from it
    ///
    /// Needed only if at least half of the nodes have lost the same entries; otherwise the nodes repair themselves.
    /// Reads the data directories of all stopped nodes and changes nothing in them. Without --yes it only reports what
    /// they hold and what could be lost.
    Recover(RecoverRequest),
}

/// The flags of the server.
#[derive(Debug, Default, Args)]
pub struct ServerFlags {
    #[command(flatten)]
    pub(crate) settings: SettingFlags,
    /// Configuration file
    #[arg(long, value_name = "FILE.toml")]
    pub(crate) config: Option<PathBuf>,
    /// Print the merged configuration as TOML, with the source of each value, and exit
    #[arg(long)]
    pub(crate) check_config: bool,
}

/// The flags of `raftd log`.
#[derive(Debug, Args)]
pub struct LogFlags {
    /// Data directory of the stopped node
    #[arg(long, value_name = "DIR")]
    pub data_dir: PathBuf,
    /// First index to print
    #[arg(long, value_name = "I", default_value_t = 1, value_parser = parse_integer)]
    pub from: u64,
    /// Last index to print [default: the last in the log]
    #[arg(long, value_name = "I", value_parser = parse_integer)]
    pub to: Option<u64>,
}

/// The flags of `raftd verify`.
#[derive(Debug, Args)]
pub struct VerifyFlags {
    /// Data directory of the stopped node
    #[arg(long, value_name = "DIR")]
    pub data_dir: PathBuf,
}

/// The flags of `raftd restore`.
#[derive(Debug, Args)]
pub struct RestoreFlags {
    /// Backup file, written by `raftctl backup`
    #[arg(long, value_name = "FILE")]
    pub from: PathBuf,
    /// Data directory of the new node; created if missing, otherwise it must be empty
    #[arg(long, value_name = "DIR")]
    pub data_dir: PathBuf,
    /// ID of the new node, starting at 1
    #[arg(long, value_name = "N", value_parser = parse_integer)]
    pub id: u64,
    /// Peer address of the new node, the only member at first
    #[arg(long, value_name = "N=HOST:PORT")]
    pub cluster: String,
}

/// The flags of `raftd recover`.
#[derive(Debug, Args)]
pub struct RecoverFlags {
    /// Data directory of a stopped node; repeat it for every node, however corrupt
    #[arg(long, value_name = "DIR", required = true)]
    pub data_dir: Vec<PathBuf>,
    /// Create a new cluster with the recovered state
    #[arg(long, requires_all = ["into", "id", "cluster"])]
    pub yes: bool,
    /// Data directory of the new node; created if missing, otherwise it must be empty
    #[arg(long, value_name = "NEWDIR", requires = "yes")]
    pub into: Option<PathBuf>,
    /// ID of the new node, starting at 1
    #[arg(long, value_name = "N", requires = "yes", value_parser = parse_integer)]
    pub id: Option<u64>,
    /// Peer address of the new node, the only member at first
    #[arg(long, value_name = "N=HOST:PORT", requires = "yes")]
    pub cluster: Option<String>,
}

/// What is asked of `raftd recover`.
#[derive(Debug, Args)]
pub(crate) struct RecoverRequest {
    #[command(flatten)]
    pub(crate) flags: RecoverFlags,
    /// Branch to use if the nodes hold several, named by its last entry; without --yes, print the writes in it
    #[arg(long, value_name = "INDEX@TERM", value_parser = parse_position)]
    pub(crate) branch: Option<LogPosition>,
}

fn parse_integer(text: &str) -> Result<u64, &'static str> {
    text.parse().map_err(|_| "expected a number")
}

fn parse_position(text: &str) -> Result<LogPosition, &'static str> {
    let position = text
        .split_once('@')
        .and_then(|(index, term)| Some(LogPosition::new(Term(term.parse().ok()?), LogIndex(index.parse().ok()?))));
    position.ok_or("expected an index and a term, such as 317@15")
}

/// The flags of `raftd replay`.
#[derive(Debug, Args)]
pub struct ReplayFlags {
    /// Data directory of the stopped node
    #[arg(long, value_name = "DIR")]
    pub data_dir: PathBuf,
    /// Print the state at this index [default: the last in the log]
    #[arg(long, value_name = "I", value_parser = parse_integer)]
    pub to: Option<u64>,
    /// Compare with the state at the same index in another stopped node's data directory
    #[arg(long, value_name = "DIR2")]
    pub diff: Option<PathBuf>,
    /// What to print besides revision and hash
    #[command(subcommand)]
    pub show: Option<Show>,
}

/// What `raftd replay` prints of the state.
#[derive(Debug, Subcommand)]
pub enum Show {
    /// Print the value of a key
    Get {
        /// The key
        key: OsString,
    },
    /// Print all keys with a prefix and their values, in order
    Scan {
        /// Prefix of the keys; "" for all
        prefix: OsString,
    },
}

/// A valid command line.
#[derive(Debug)]
pub(crate) enum Invocation {
    Server(ServerFlags),
    Offline(Command),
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
    let cli = match Cli::try_parse_from(arguments) {
        Ok(cli) => cli,
        Err(error) if matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion) => {
            return Ok(Invocation::Show(error.render().to_string()));
        }
        Err(error) => {
            let mut message = on_one_line(&error.render().to_string());
            if error.kind() == ErrorKind::InvalidSubcommand {
                message.push_str(", or raftctl for commands to a running server");
            }
            return Err(UsageError { message });
        }
    };
    match cli.command {
        None => Ok(Invocation::Server(cli.server)),
        Some(Command::Replay(flags)) if flags.diff.is_some() && flags.show.is_some() => {
            Err(UsageError { message: "--diff compares whole states; omit get and scan".to_owned() })
        }
        Some(command) => Ok(Invocation::Offline(command)),
    }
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
    message.push_str("; see raftd --help");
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
        let table: [(&[&str], &str); 8] = [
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
            (&["log"], "the following required arguments were not provided: --data-dir <DIR>; see raftd --help"),
            (
                &["log", "--data-dir", "d", "--from", "x"],
                "invalid value 'x' for '--from <I>': expected a number; see raftd --help",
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
    fn subcommands_are_read() {
        let replay = parse_words(&["replay", "--data-dir", "d", "--to", "7", "get", "k"]).unwrap();
        let Invocation::Offline(Command::Replay(ReplayFlags { to: Some(7), show, diff: None, .. })) = replay else {
            panic!("{replay:?}");
        };
        let Some(Show::Get { key }) = show else { panic!("{show:?}") };
        assert_eq!(key, "k");
        assert!(matches!(
            parse_words(&["replay", "--data-dir", "d", "--diff", "e"]),
            Ok(Invocation::Offline(Command::Replay(_)))
        ));
        assert!(matches!(
            parse_words(&["log", "--data-dir", "d", "--to", "3"]),
            Ok(Invocation::Offline(Command::Log(LogFlags { from: 1, to: Some(3), .. })))
        ));
        assert!(matches!(parse_words(&["--version"]), Ok(Invocation::Show(_))));
    }
}
