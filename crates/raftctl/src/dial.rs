//! How an import reaches another server, in either protocol.

use std::io;
use std::path::{Path, PathBuf};

use raft_net::{Encryption, Stream};
use raft_tls::internal::Side;
use raft_tls::{Certificates, Files, Purpose};
use tokio::net::TcpStream;

use crate::flags::security;

/// Reads the CA that verifies a source, and the client's certificate and key. Without a CA there is no TLS.
pub(crate) fn certificates(
    ca: Option<&Path>,
    identity: Option<&(PathBuf, PathBuf)>,
) -> Result<Option<Certificates>, String> {
    let Some(ca) = ca else { return Ok(None) };
    let mut files = Files::default().with_trusted_ca(ca);
    if let Some((certificate, key)) = identity {
        files = files.with_identity(certificate, key);
    }
    let certificates = Certificates::load(&files, Purpose::Clients).map_err(|error| error.to_string())?;
    security::warn(certificates.warnings(Side::Client));
    Ok(Some(certificates))
}

pub(crate) async fn open(address: &str, tls: Option<&dyn Encryption>) -> io::Result<Stream> {
    let stream = Stream::tcp(TcpStream::connect(address).await?)?;
    let Some(tls) = tls else { return Ok(stream) };
    tls.connect(stream, kv_client::internal::host_of(address).unwrap_or(address).trim_matches(['[', ']'])).await
}
