//! The offline tools as subcommands, with their flags and help texts.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{Arg, ArgMatches, Args, Command, FromArgMatches, Subcommand, value_parser};
use raft_core::{LogIndex, LogPosition, Term};

/// A subcommand: an offline tool.
#[derive(Debug, Subcommand)]
pub enum Tool {
    /// Print the log of a stopped node, one entry per line
    ///
    /// The log does not record which of its last entries are committed; a leader may still replace them.
    Log(LogFlags),
    /// Replay a stopped node's log and print the state at an index
    ///
    /// The log does not record which of its last entries are committed; a leader may still replace them. For a
    /// committed state, pass --to an index that `raftctl status` shows as committed.
    Replay(AllReplayFlags),
    /// Check every file of a stopped node and report all corruption
    ///
    /// Changes nothing. Exit status 0 means that all files are sound, 4 that something is corrupt or missing. A node
    /// that is started on a corrupt directory repairs it with the help of its peers.
    Verify(VerifyFlags),
    /// Create a new cluster of one node from a backup
    ///
    /// Start the node with its usual settings. Then add the other nodes one at a time: start each with an empty data
    /// directory, and run `raftctl member add`. The nodes of the old cluster cannot join by accident.
    #[command(override_usage = "raftd restore --from <FILE> --config <FILE.toml>\n       \
                                raftd restore --from <FILE> --data-dir <DIR> --id <N> --cluster <N=HOST:PORT>")]
    Restore(AllRestoreFlags),
    /// Report what stopped nodes still hold between them, and start a new cluster from it
    ///
    /// Needed only if at least half of the nodes are gone for good, or have lost their disks or the same entries.
    /// Reads the data directories of all stopped nodes and changes nothing in them. Without --yes it only reports what
    /// they hold and what could be lost.
    Recover(AllRecoverFlags),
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
    /// File of `raftctl backup` or `etcdctl snapshot save`, which may be gzipped; - for standard input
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

/// The two forms of `raftd restore`. The released [`RestoreFlags`] cannot express the second one.
#[derive(Debug)]
pub enum AllRestoreFlags {
    /// The flags describe the new node.
    Explicit(RestoreFlags),
    /// A configuration file describes it.
    Configured {
        /// The backup.
        from: PathBuf,
        /// That file.
        config: PathBuf,
    },
}

impl Args for AllRestoreFlags {
    fn augment_args(command: Command) -> Command {
        // A flag is not required if it conflicts with one that is given.
        let config = Arg::new("config")
            .long("config")
            .value_name("FILE.toml")
            .value_parser(value_parser!(PathBuf))
            .conflicts_with_all(["data_dir", "id", "cluster"])
            .help("Configuration file of the new node, instead of --data-dir, --id and --cluster");
        RestoreFlags::augment_args(command).arg(config)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for AllRestoreFlags {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let path = |name| matches.get_one::<PathBuf>(name).cloned();
        match path("from").zip(path("config")) {
            Some((from, config)) => Ok(Self::Configured { from, config }),
            None => RestoreFlags::from_arg_matches(matches).map(Self::Explicit),
        }
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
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

/// The flags of `raftd recover`, including those that the released [`RecoverFlags`] has no field for.
#[derive(Debug, Args)]
pub struct AllRecoverFlags {
    /// The flags that users' programs can build too.
    #[command(flatten)]
    pub flags: RecoverFlags,
    /// Configuration file of the new node, instead of --into, --id and --cluster
    #[arg(long, value_name = "FILE.toml", conflicts_with_all = ["into", "id", "cluster"])]
    pub config: Option<PathBuf>,
    /// Branch to use if the nodes hold several, named by its last entry; without --yes, print the writes in it
    #[arg(long, value_name = "INDEX@TERM", value_parser = parse_position)]
    pub branch: Option<LogPosition>,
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

/// The flags of `raftd replay`, including those that the released [`ReplayFlags`] has no field for.
#[derive(Debug, Args)]
pub struct AllReplayFlags {
    /// The flags that users' programs can build too.
    #[command(flatten)]
    pub flags: ReplayFlags,
    /// Also write the state to this file, as `raftctl backup` would
    #[arg(long, value_name = "FILE", conflicts_with = "diff")]
    pub backup: Option<PathBuf>,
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
