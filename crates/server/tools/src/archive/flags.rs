//! The command lines of `raftd archive`.

use std::fs::File;
use std::path::PathBuf;
use std::time::Duration;

use clap::builder::BoolishValueParser;
use clap::{ArgGroup, Args, Subcommand};
use kv_client::{Client, ClientBuilder, Credentials, Password, PasswordError, Tls};
use raft_core::ClusterId;
use raftd_syntax::units::parse_number;

use super::name::parse_cluster;
use super::time::{WallTime, parse_period};

#[derive(Debug, Args)]
#[expect(missing_docs, reason = "clap would print a comment as help")]
pub struct ArchiveFlags {
    #[command(flatten)]
    pub(super) location: Location,
    #[command(subcommand)]
    pub(super) command: Command,
}

impl ArchiveFlags {
    /// Whether the command runs until it is stopped, and so needs a log.
    #[must_use]
    pub const fn is_daemon(&self) -> bool {
        matches!(self.command, Command::Run(_))
    }
}

#[derive(Debug, Default, Args)]
#[command(next_display_order = 100)]
pub(super) struct Location {
    /// The archive: a directory, or s3://BUCKET/PREFIX
    #[arg(long, global = true, env = "RAFTD_ARCHIVE", value_name = "DIR|URL")]
    pub(super) archive: Option<PathBuf>,
    /// File with the key that encrypts it, from `openssl rand -hex 32`
    #[arg(long, global = true, env = "RAFTD_ARCHIVE_KEY_FILE", value_name = "FILE")]
    pub(super) key_file: Option<PathBuf>,
    /// Without AWS_ACCESS_KEY_ID, ask the cloud's metadata service for credentials
    #[arg(long, global = true, env = "RAFTD_ARCHIVE_CLOUD_CREDENTIALS", value_parser = BoolishValueParser::new())]
    pub(super) cloud_credentials: bool,
}

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Copy the committed entries and periodic backups of a cluster, until it is stopped
    Run(RunFlags),
    /// Show the clusters in the archive, the periods that it covers, and its gaps
    List,
    /// Print the writes with their indices, times and authors
    Log(LogFlags),
    /// Replay the archive and compare all its state hashes; exit status 4 for corruption or a gap
    Verify(VerifyFlags),
    /// Write the state of one moment to a backup file, for `raftd restore` or `raftctl export`
    Extract(ExtractFlags),
    /// Delete what is not needed to restore the last period of the archive
    Prune(PruneFlags),
}

#[derive(Debug, Args)]
pub(super) struct RunFlags {
    /// Delete what is not needed to restore this period, such as 7d [default: delete nothing]
    #[arg(long, env = "RAFTD_ARCHIVE_KEEP", value_name = "PERIOD", value_parser = parse_period)]
    pub(super) keep: Option<Duration>,
    /// How long entries are gathered for one object
    #[arg(long, env = "RAFTD_ARCHIVE_INTERVAL", value_name = "PERIOD", default_value = "1s", value_parser = parse_period)]
    pub(super) interval: Duration,
    /// The longest time between two backups
    #[arg(long, env = "RAFTD_ARCHIVE_BASE_INTERVAL", value_name = "PERIOD", default_value = "1d", value_parser = parse_period)]
    pub(super) base_interval: Duration,
    #[command(flatten)]
    pub(super) connection: Connection,
}

// The flags and variables are those of raftctl, so that one environment serves both.
#[derive(Debug, Args)]
pub(super) struct Connection {
    /// Addresses of the cluster's nodes
    #[arg(long, env = "RAFTCTL_ENDPOINTS", value_name = "HOST:PORT,..", default_value = "127.0.0.1:7001")]
    endpoints: String,
    /// Use TLS, and verify the servers with this CA certificate (PEM)
    #[arg(long, env = "RAFTCTL_CACERT", value_name = "FILE")]
    cacert: Option<PathBuf>,
    /// Client certificate (PEM); its common name is the user, who needs the role root
    #[arg(long, env = "RAFTCTL_CERT", value_name = "FILE", requires_all = ["cacert", "key"])]
    cert: Option<PathBuf>,
    /// Private key of the client certificate (PEM)
    #[arg(long, env = "RAFTCTL_KEY", value_name = "FILE", requires = "cert")]
    key: Option<PathBuf>,
    /// Authenticate as this user, who needs the role root
    #[arg(long, env = "RAFTCTL_USER", value_name = "NAME", requires = "password_file", hide_env_values = true)]
    user: Option<String>,
    /// File with the password of --user
    #[arg(long, env = "RAFTCTL_PASSWORD_FILE", value_name = "FILE", requires = "user")]
    password_file: Option<PathBuf>,
    /// Send the password without TLS, on a private network; the nodes need the same flag
    #[arg(long, env = "RAFTCTL_ALLOW_PLAINTEXT_PASSWORDS", value_parser = BoolishValueParser::new())]
    allow_plaintext_passwords: bool,
}

impl Connection {
    /// Reads the files that the flags name.
    pub(super) fn builder(&self) -> Result<ClientBuilder, String> {
        let mut builder = Client::builder(self.endpoints.split(',').map(str::trim));
        if let Some(ca) = &self.cacert {
            let identity = self.cert.as_deref().zip(self.key.as_deref());
            builder = builder.tls(Tls::from_files(ca, identity).map_err(|error| error.to_string())?);
        }
        if let (Some(user), Some(file)) = (&self.user, &self.password_file) {
            let password = File::open(file).map_err(PasswordError::Unreadable).and_then(Password::read);
            let password = password.map_err(|error| format!("cannot use --password-file: {error}"))?;
            builder = builder.credentials(Credentials::new(user, password));
        }
        Ok(if self.allow_plaintext_passwords { builder.allow_plaintext_passwords() } else { builder })
    }
}

#[derive(Debug, Args)]
pub(super) struct ClusterChoice {
    /// The cluster, if the archive has several
    #[arg(long = "cluster-id", value_name = "ID", value_parser = parse_cluster)]
    pub(super) id: Option<ClusterId>,
}

#[derive(Debug, Args)]
pub(super) struct LogFlags {
    /// Begin at this time, such as 1h or "2026-03-02 14:00 UTC"
    #[arg(long, value_name = "TIME")]
    pub(super) since: Option<WallTime>,
    /// End before this time
    #[arg(long, value_name = "TIME")]
    pub(super) until: Option<WallTime>,
    /// Only the requests that have deleted keys
    #[arg(long)]
    pub(super) deletions: bool,
    #[command(flatten)]
    pub(super) cluster: ClusterChoice,
}

#[derive(Debug, Args)]
pub(super) struct VerifyFlags {
    /// Only what is needed to restore this time and later ones
    #[arg(long, value_name = "TIME")]
    pub(super) since: Option<WallTime>,
    /// Exit with status 1 if the last entry is older than this, such as 10m
    #[arg(long, value_name = "PERIOD", value_parser = parse_period)]
    pub(super) max_age: Option<Duration>,
    #[command(flatten)]
    pub(super) cluster: ClusterChoice,
}

#[derive(Debug, Args)]
pub(super) struct PruneFlags {
    /// The period before the last entry that stays restorable, such as 7d
    #[arg(long, env = "RAFTD_ARCHIVE_KEEP", value_name = "PERIOD", value_parser = parse_period)]
    pub(super) keep: Duration,
    /// Only count the objects
    #[arg(long)]
    pub(super) dry_run: bool,
    #[command(flatten)]
    pub(super) cluster: ClusterChoice,
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("moment").required(true))]
pub(super) struct ExtractFlags {
    /// The state right after this entry
    #[arg(long, group = "moment", value_name = "I", value_parser = parse_number)]
    pub(super) index: Option<u64>,
    /// The state right before this time, such as "10m ago" or "2026-03-02 14:06 UTC"
    #[arg(long, group = "moment", value_name = "TIME")]
    pub(super) at: Option<WallTime>,
    /// The last state in the archive
    #[arg(long, group = "moment")]
    pub(super) latest: bool,
    /// Only what this entry has removed, for `raftctl revert --from-backup`
    #[arg(long, group = "moment", value_name = "I", value_parser = parse_entry)]
    pub(super) removed_by: Option<u64>,
    /// The backup file, which must not exist
    pub(super) file: PathBuf,
    #[command(flatten)]
    pub(super) cluster: ClusterChoice,
}

fn parse_entry(text: &str) -> Result<u64, &'static str> {
    text.parse()
        .ok()
        .filter(|index| *index > 0)
        .ok_or("expected the index of an entry, as `raftd archive log` prints it")
}
