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
    /// `None` without `--protocols`.
    pub(crate) protocols: Option<Protocols>,
    /// In lower case.
    pub(crate) allowed_hosts: Vec<String>,
    pub(crate) trusted_proxies: Vec<IpNet>,
}

/// What the port serves besides native clients, probes and metrics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Protocols {
    pub(crate) view: bool,
    pub(crate) etcd: bool,
}

impl Protocols {
    pub(crate) const ALL: Self = Self { view: true, etcd: true };

    /// `None` for an empty list.
    fn of(names: &[&str]) -> Option<Self> {
        (!names.is_empty()).then(|| Self { view: names.contains(&"view"), etcd: names.contains(&"etcd") })
    }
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
            protocols: Protocols::of(&reader.list(Later::Protocols, parse_protocol)?),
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

/// Returns whether it is the live view.
fn parse_protocol(text: &str) -> Result<&'static str, Problem> {
    ["view", "etcd", "none"].into_iter().find(|name| *name == text).ok_or(Problem::Expected("view, etcd or none"))
}

fn parse_host(text: &str) -> Result<String, Problem> {
    let is_host = text == "*" || text.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter));
    is_host.then(|| text.to_ascii_lowercase()).ok_or(Problem::Expected("host names without scheme and port, or *"))
}

fn parse_network(text: &str) -> Result<IpNet, Problem> {
    let network = text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
    network.map_err(|_| Problem::Expected("IP addresses or networks, such as 10.0.0.9,10.1.0.0/16"))
}

#[cfg(test)]
mod tests {
    use crate::config::{Loaded, Warning};

    const FOR_CLIENTS: &str = "--cert-file c --key-file k";
    const FOR_PEERS: &str = "--peer-cert-file c --peer-key-file k --peer-trusted-ca-file a";

    fn load(flags: &str, file: &str) -> Result<Loaded, String> {
        let line = format!("raftd --id 1 --data-dir d --listen h:1 {flags}");
        crate::load_text(line.split_whitespace().map(Into::into), file.as_bytes()).map_err(|error| error.to_string())
    }

    #[test]
    fn certificates_make_tls_required_and_what_stays_open_is_a_warning() {
        let warnings = |flags: &str| load(flags, "").unwrap().config.warnings().to_vec();
        assert_eq!(warnings(&format!("{FOR_CLIENTS} {FOR_PEERS}")), []);
        assert!(matches!(warnings(FOR_CLIENTS)[..], [Warning::OpenToPeers { .. }]));
        assert!(matches!(
            warnings(&format!("{FOR_CLIENTS} {FOR_PEERS} --peer-tls dial"))[..],
            [Warning::OpenToPeers { .. }]
        ));
        assert!(matches!(
            warnings(&format!("{FOR_CLIENTS} {FOR_PEERS} --client-tls accept"))[..],
            [Warning::OpenWire { .. }]
        ));
        let with_users = |flags: &str| warnings(&format!("--initial-root-password-file p {flags}"));
        assert!(matches!(with_users(FOR_PEERS)[..], [Warning::Unencrypted { .. }]));
        assert!(matches!(with_users("")[..], [Warning::Unencrypted { .. }, Warning::OpenToPeers { .. }]));
    }

    #[test]
    fn no_setting_is_silently_ignored() {
        for (flags, error) in [
            ("--cert-file c", "--cert-file c: this also needs --key-file"),
            ("--client-cert-auth", "this also needs --trusted-ca-file"),
            ("--peer-tls require", "this also needs --peer-cert-file"),
            ("--peer-cert-file c --peer-key-file k", "this also needs --peer-trusted-ca-file"),
            ("--cert-file c --key-file k --client-tls dial", "expected accept or require"),
            ("--allowed-hosts db:7001", "expected host names without scheme and port"),
            ("--trusted-proxies balancer", "expected IP addresses or networks"),
        ] {
            assert!(load(flags, "").unwrap_err().contains(error), "{flags}");
        }
    }

    #[test]
    fn printed_settings_read_back_the_same() {
        let lists = "--peer-cert-allowed-name a --peer-cert-allowed-name b --allowed-hosts DB,* --trusted-proxies ::1,10.0.0.0/8";
        let loaded =
            load(&format!("{FOR_CLIENTS} {FOR_PEERS} {lists} --trusted-ca-file a --client-cert-auth=false"), "")
                .unwrap();
        assert_eq!(loaded.config.network().peer_names, ["a", "b"]);
        assert_eq!(load("", &loaded.to_toml()).unwrap().config, loaded.config);
    }
}
