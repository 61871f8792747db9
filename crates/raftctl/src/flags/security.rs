//! The global flags that secure connections. Programs construct [`Flags`](crate::flags::Flags), so these are apart.

use std::fmt::Display;
use std::io::{self, Write};
use std::path::PathBuf;

use clap::builder::{PathBufValueParser, TypedValueParser};
use kv_client::{Credentials, Tls};
use raftd_syntax::path::refuse_tilde;

use crate::password;
use crate::session::Options;

#[derive(Debug, clap::Args)]
pub(crate) struct Security {
    /// Use TLS, and verify the servers with this CA certificate (PEM).
    #[arg(long, env = "RAFTCTL_CACERT", value_name = "FILE", value_parser = file())]
    cacert: Option<PathBuf>,
    /// Client certificate (PEM); its common name is the user.
    #[arg(long, env = "RAFTCTL_CERT", value_name = "FILE", value_parser = file())]
    cert: Option<PathBuf>,
    /// Private key of the client certificate (PEM).
    #[arg(long, env = "RAFTCTL_KEY", value_name = "FILE", value_parser = file())]
    key: Option<PathBuf>,
    /// Authenticate as this user; the password comes from --password-file, RAFTCTL_PASSWORD or a prompt.
    #[arg(long, env = "RAFTCTL_USER", value_name = "NAME", hide_env_values = true)]
    user: Option<String>,
    /// File with the password of --user.
    #[arg(long, env = "RAFTCTL_PASSWORD_FILE", value_name = "FILE", value_parser = file())]
    password_file: Option<PathBuf>,
    /// Send passwords without TLS, on a private network; the nodes need the same flag.
    #[arg(long, env = "RAFTCTL_ALLOW_PLAINTEXT_PASSWORDS", value_parser = clap::builder::BoolishValueParser::new())]
    allow_plaintext_passwords: bool,
}

/// No shell has seen a path in a variable of a service or a container.
fn file() -> impl TypedValueParser<Value = PathBuf> {
    PathBufValueParser::new().try_map(refuse_tilde)
}

impl Security {
    /// Reads the files that the flags name, and asks for a missing password.
    pub(crate) fn options(&self) -> Result<Options, String> {
        let tls = self.tls()?;
        warn(tls.iter().flat_map(Tls::warnings));
        Ok(Options {
            tls,
            credentials: self.credentials()?,
            allows_plaintext_passwords: self.allow_plaintext_passwords,
        })
    }

    fn credentials(&self) -> Result<Option<Credentials>, String> {
        match (&self.user, self.password_file.as_deref()) {
            (Some(user), _) if user.contains(':') => {
                Err("--user takes only the name; pass the password by --password-file or RAFTCTL_PASSWORD".to_owned())
            }
            (Some(user), file) => Ok(Some(Credentials::new(user, password::current(user, file)?))),
            (None, Some(_)) => {
                Err("--password-file needs --user; a new password comes from --new-password-file".to_owned())
            }
            (None, None) => Ok(None),
        }
    }

    fn tls(&self) -> Result<Option<Tls>, String> {
        if self.cert.is_some() != self.key.is_some() {
            return Err("pass both --cert and --key, or neither".to_owned());
        }
        match (&self.cacert, self.cert.as_deref().zip(self.key.as_deref())) {
            (Some(ca), identity) => Tls::from_files(ca, identity).map(Some).map_err(|error| error.to_string()),
            (None, Some(_)) => Err("--cert needs --cacert, the CA certificate that verifies the servers".to_owned()),
            (None, None) => Ok(None),
        }
    }
}

/// Prints what is wrong with certificates. A server that rejects one tells the client very little.
pub(crate) fn warn(warnings: impl IntoIterator<Item = impl Display>) {
    for warning in warnings {
        // The command does not depend on its warning.
        let _ = writeln!(io::stderr(), "warning: {warning}");
    }
}
