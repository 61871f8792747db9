//! The global flags, and their environment variables.

pub(crate) mod security;

use std::ffi::OsString;
use std::time::Duration;

use clap::{Args, CommandFactory, Parser};
use kv_client::{ClientConfig, Consistency};

use self::security::Security;
use crate::arguments::duration;
use crate::output::Form;
use crate::words::printable;

/// The addresses of `cargo xtask cluster`.
pub const DEFAULT_ENDPOINTS: &str = "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003";

/// The longest timeout.
const MAX_TIMEOUT: Duration = Duration::from_secs(86_400);

/// The client of raftd, a replicated key-value database.
#[derive(Debug, Parser)]
#[command(name = "raftctl", version, disable_help_subcommand = true)]
pub struct Flags {
    /// Any nodes of the cluster; `--read local` reads from the first one.
    #[arg(long, env = "RAFTCTL_ENDPOINTS", default_value = DEFAULT_ENDPOINTS, value_name = "HOST:PORT,..")]
    pub endpoints: String,
    /// Time limit of a request, such as 500ms, 5s or 1m; extended while large data is moving.
    #[arg(long, env = "RAFTCTL_TIMEOUT", default_value = "5s", value_name = "TIME")]
    pub timeout: String,
    /// Output format.
    #[arg(long, env = "RAFTCTL_OUTPUT", default_value = "text", value_name = "FORMAT")]
    pub output: Form,
    /// Consistency of reads.
    #[arg(long, env = "RAFTCTL_READ", default_value = "linearizable", value_name = "CONSISTENCY")]
    pub read: Read,
    /// In a script: continue after a failure.
    #[arg(long, env = "RAFTCTL_KEEP_GOING", value_parser = clap::builder::FalseyValueParser::new())]
    pub keep_going: bool,
    /// The command and its arguments; `raftctl help` lists the commands.
    #[arg(trailing_var_arg = true, value_name = "COMMAND")]
    pub command: Vec<OsString>,
}

/// The consistency of reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Read {
    /// Sees every write acknowledged before the read.
    Linearizable,
    /// Linearizable too, and cheaper if the cluster has lease reads enabled.
    Lease,
    /// The state of the first endpoint: possibly stale, but never older than what this session has read.
    Local,
}

impl Flags {
    /// All global flags.
    pub(crate) fn all() -> clap::Command {
        Security::augment_args(Self::command())
    }

    /// Whether the global flag `name` takes a value; `None` if there is no such flag.
    pub(crate) fn takes_value(name: &str) -> Option<bool> {
        let long = name.strip_prefix("--")?;
        Self::all()
            .get_arguments()
            .find(|flag| flag.get_long() == Some(long))
            .map(|flag| flag.get_action().takes_values())
    }

    /// The configuration of the client.
    ///
    /// # Errors
    /// Names the invalid flag and a valid form of it.
    pub fn client_config(&self) -> Result<ClientConfig, String> {
        let timeout = timeout(&self.timeout)?;
        Ok(ClientConfig { timeout, ..ClientConfig::new(endpoints(&self.endpoints)?) })
    }

    /// The consistency of reads.
    #[must_use]
    pub const fn consistency(&self) -> Consistency {
        self.read.consistency()
    }
}

impl Read {
    pub(crate) const fn consistency(self) -> Consistency {
        match self {
            Self::Linearizable => Consistency::Linearizable,
            Self::Lease => Consistency::Lease,
            Self::Local => Consistency::Local,
        }
    }
}

/// Parses `HOST:PORT,..` or `unix:PATH`, and drops duplicates.
fn endpoints(text: &str) -> Result<Vec<String>, String> {
    let mut endpoints: Vec<String> = Vec::new();
    for endpoint in text.split(',').map(str::trim) {
        let is_bare_ipv6 = |host: &str| host.contains(':') && !(host.starts_with('[') && host.ends_with(']'));
        let is_socket = kv_client::internal::socket_path(endpoint).is_some();
        if !is_socket && kv_client::internal::host_of(endpoint).is_none_or(is_bare_ipv6) {
            let shown = printable(endpoint.as_bytes());
            return Err(format!(
                "invalid --endpoints {shown}: expected HOST:PORT (IPv6 addresses in brackets: [::1]:7001)"
            ));
        }

        if !endpoints.iter().any(|known| known == endpoint) {
            endpoints.push(endpoint.to_owned());
        }
    }

    Ok(endpoints)
}

fn timeout(text: &str) -> Result<Duration, String> {
    let timeout = duration(text.as_bytes()).filter(|timeout| !timeout.is_zero() && *timeout <= MAX_TIMEOUT);
    timeout.ok_or_else(|| {
        let shown = printable(text.as_bytes());
        format!("invalid --timeout {shown}: expected 1ms to a day, such as 500ms, 5s or 1m")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn endpoints_are_host_and_port() {
        assert_eq!(endpoints("a:1, b:2,a:1,[::1]:3"), Ok(vec!["a:1".into(), "b:2".into(), "[::1]:3".into()]));
        for wrong in ["", "a", "a:", ":1", "a:0", "a:65536", "a:1,,b:2", "::1:7001", "a:-1"] {
            assert!(endpoints(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_timeout_has_a_unit_and_a_limit() {
        assert_eq!(timeout("500ms"), Ok(Duration::from_millis(500)));
        assert_eq!(timeout("5s"), Ok(Duration::from_secs(5)));
        assert_eq!(timeout("1m"), Ok(Duration::from_secs(60)));
        for wrong in ["", "0", "0s", "5", "-1s", "1h30", "5 x", "s", "2d", "99999999999999999999s", "1441m"] {
            assert!(timeout(wrong).is_err(), "{wrong}");
        }
    }
}
