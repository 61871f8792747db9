//! How a client secures its connections.

use std::path::Path;

use raft_tls::internal::Side;
use raft_tls::{Certificates, Context, Files, Purpose};

use crate::error::{Error, ErrorKind};

/// The certificates of a client.
#[derive(Clone, Debug)]
pub struct Tls(pub(crate) Context);

impl Tls {
    /// Reads PEM files: the certificate of the servers' CA, and the client's own certificate and key if it has them.
    ///
    /// The files are read again before each new connection, so a long-running program picks up renewed ones. It keeps
    /// the current certificates while the new files do not match, or would be rejected.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] if a file is unreadable or invalid, or the key is not that of the certificate.
    pub fn from_files(ca: &Path, identity: Option<(&Path, &Path)>) -> Result<Self, Error> {
        let mut files = Files::default().with_trusted_ca(ca);
        if let Some((certificate, key)) = identity {
            files = files.with_identity(certificate, key);
        }

        let loaded = Certificates::load(&files, Purpose::Clients);
        loaded
            .map(|loaded| Self(Context::renewing(loaded)))
            .map_err(|error| Error::new(ErrorKind::Invalid, error.to_string()))
    }

    /// Encrypts a connection of another protocol.
    #[must_use]
    pub fn encryption(&self) -> &dyn raft_net::Encryption {
        &self.0
    }

    /// Returns what is wrong with the files.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        self.0.certificates().warnings(Side::Client).iter().map(ToString::to_string).collect()
    }
}
