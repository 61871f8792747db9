//! The global flags that secure connections. Programs construct [`Flags`](crate::flags::Flags), so these are apart.

use std::path::PathBuf;

use kv_client::{Options, Tls};

#[derive(Debug, clap::Args)]
pub(crate) struct Security {
    /// Use TLS, and verify the servers with this CA certificate (PEM).
    #[arg(long, env = "RAFTCTL_CACERT", value_name = "FILE")]
    cacert: Option<PathBuf>,
    /// Client certificate (PEM); its common name is the user.
    #[arg(long, env = "RAFTCTL_CERT", value_name = "FILE")]
    cert: Option<PathBuf>,
    /// Private key of the client certificate (PEM).
    #[arg(long, env = "RAFTCTL_KEY", value_name = "FILE")]
    key: Option<PathBuf>,
}

impl Security {
    /// Reads the files that the flags name.
    pub(crate) fn options(&self) -> Result<Options, String> {
        let mut options = Options::default();
        options.tls = self.tls()?;
        Ok(options)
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
