//! The settings for TLS, HTTP and proxies. The files that they name are read when the server starts.

use std::fmt;
use std::net::IpAddr;

use ipnet::IpNet;
use raft_tls::Files;

use super::address::HostPort;
use super::error::{ConfigError, Problem};
use super::reader::Reader;
use super::setting::Later;

/// A setting, and one without which it would be ignored. That would leave open what the operator means to close.
const NEEDS: [(Later, Later); 10] = [
    (Later::CertFile, Later::KeyFile),
    (Later::KeyFile, Later::CertFile),
    (Later::TrustedCaFile, Later::CertFile),
    (Later::ClientTls, Later::CertFile),
    (Later::PeerCertFile, Later::PeerKeyFile),
    (Later::PeerCertFile, Later::PeerTrustedCaFile),
    (Later::PeerKeyFile, Later::PeerCertFile),
    (Later::PeerTrustedCaFile, Later::PeerCertFile),
    (Later::PeerCertAllowedName, Later::PeerCertFile),
    (Later::PeerTls, Later::PeerCertFile),
];

/// Who may connect, and how.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct NetworkConfig {
    pub(crate) client_files: Option<Files>,
    pub(crate) client_tls: TlsMode,
    pub(crate) requires_client_certificate: bool,
    pub(crate) peer_files: Option<Files>,
    pub(crate) peer_names: Vec<String>,
    pub(crate) peer_tls: TlsMode,
    pub(crate) http_listen: Option<HostPort>,
    /// In lower case.
    pub(crate) allowed_hosts: Vec<String>,
    pub(crate) trusted_proxies: Vec<IpNet>,
}

/// The steps from plaintext to TLS. Nodes at neighbouring steps can talk to each other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TlsMode {
    /// There is no certificate.
    #[default]
    Off,
    /// Accepts both.
    Accept,
    /// Accepts both, and dials with TLS.
    Dial,
    /// TLS only.
    Require,
}

impl fmt::Display for TlsMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Off => "off",
            Self::Accept => "accept",
            Self::Dial => "dial",
            Self::Require => "require",
        })
    }
}

impl NetworkConfig {
    pub(super) fn read(reader: &mut Reader<'_>) -> Result<Self, ConfigError> {
        NEEDS.into_iter().try_for_each(|(key, needed)| reader.check_needs(key, needed))?;
        let client_cert_auth = reader.switch(Later::ClientCertAuth)?;
        if client_cert_auth == Some(true) {
            reader.check_needs(Later::ClientCertAuth, Later::TrustedCaFile)?;
        }
        let client_files = read_files(reader, [Later::CertFile, Later::KeyFile, Later::TrustedCaFile])?;
        let peer_files = read_files(reader, [Later::PeerCertFile, Later::PeerKeyFile, Later::PeerTrustedCaFile])?;
        let peer_names = reader.list(Later::PeerCertAllowedName, |name| Ok(name.to_owned()))?;
        let default_mode = |files: &Option<Files>| if files.is_some() { TlsMode::Require } else { TlsMode::Off };
        Ok(Self {
            client_tls: reader.optional(Later::ClientTls, parse_client_mode)?.unwrap_or(default_mode(&client_files)),
            client_files,
            requires_client_certificate: client_cert_auth.unwrap_or(reader.file(Later::TrustedCaFile)?.is_some()),
            peer_tls: reader.optional(Later::PeerTls, parse_peer_mode)?.unwrap_or(default_mode(&peer_files)),
            peer_files,
            peer_names,
            http_listen: reader.optional(Later::HttpListen, |text| text.parse::<HostPort>()?.dialable())?,
            allowed_hosts: reader.list(Later::AllowedHosts, parse_host)?,
            trusted_proxies: reader.list(Later::TrustedProxies, parse_network)?,
        })
    }
}

fn read_files(reader: &mut Reader<'_>, [certificate, key, ca]: [Later; 3]) -> Result<Option<Files>, ConfigError> {
    let Some((certificate, key)) = reader.file(certificate)?.zip(reader.file(key)?) else { return Ok(None) };
    let files = Files::default().with_identity(certificate, key);
    Ok(Some(match reader.file(ca)? {
        Some(ca) => files.with_trusted_ca(ca),
        None => files,
    }))
}

fn parse_client_mode(text: &str) -> Result<TlsMode, Problem> {
    parse_peer_mode(text).ok().filter(|mode| *mode != TlsMode::Dial).ok_or(Problem::Expected("accept or require"))
}

fn parse_peer_mode(text: &str) -> Result<TlsMode, Problem> {
    let mode = [TlsMode::Accept, TlsMode::Dial, TlsMode::Require].into_iter().find(|mode| mode.to_string() == text);
    mode.ok_or(Problem::Expected("accept, dial or require"))
}

fn parse_host(text: &str) -> Result<String, Problem> {
    let is_host = text == "*" || text.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter));
    is_host.then(|| text.to_ascii_lowercase()).ok_or(Problem::Expected("host names without scheme and port, or *"))
}

fn parse_network(text: &str) -> Result<IpNet, Problem> {
    let network = text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
    network.map_err(|_| Problem::Expected("IP addresses or networks, such as 10.0.0.9,10.1.0.0/16"))
}
