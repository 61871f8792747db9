//! The settings for TLS, HTTP and proxies, with the defaults that depend on other settings filled in. The files that they
//! name are read when the server starts.

use std::path::PathBuf;

use ipnet::IpNet;
use raft_tls::Files;
use raftd_syntax::HostPort;

use super::table::Settings;
use super::tls_mode::TlsMode;

/// Who may connect, and how.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct NetworkConfig {
    pub(crate) client_files: Option<Files>,
    pub(crate) client_tls: TlsMode,
    pub(crate) requires_client_certificate: bool,
    pub(crate) names_users_by_certificate: bool,
    pub(crate) peer_files: Option<Files>,
    pub(crate) peer_names: Vec<String>,
    pub(crate) peer_tls: TlsMode,
    pub(crate) allows_shared_ca: bool,
    pub(crate) also_listen: Vec<HostPort>,
    pub(crate) peer_also_listen: Vec<HostPort>,
    pub(crate) http_listen: Option<HostPort>,
    pub(crate) http_also_listen: Vec<HostPort>,
    /// The ports on which some socket has every IPv4 address.
    pub(crate) ipv4_wildcard_ports: Vec<u16>,
    pub(crate) redis_listen: Option<HostPort>,
    pub(crate) sentinel_listen: Option<HostPort>,
    pub(crate) allows_plaintext_passwords: bool,
    pub(crate) is_insecure: bool,
    /// `None`: all of them while users are enabled. That is the default unless only loopback addresses are served.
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
    /// The HTTP API, and the data browser that uses it.
    pub(crate) kv: bool,
    pub(crate) redis: bool,
}

impl Protocols {
    pub(crate) const ALL: Self = Self { view: true, etcd: true, kv: true, redis: true };

    fn of(names: &[&str]) -> Self {
        let [view, etcd, kv, redis] = ["view", "etcd", "kv", "redis"].map(|name| names.contains(&name));
        Self { view, etcd, kv, redis }
    }
}

impl NetworkConfig {
    /// Whether the operator vouches for all hosts that can reach the address for peers.
    pub(crate) const fn trusts_any_peer(&self) -> bool {
        self.is_insecure || self.allows_plaintext_passwords
    }

    /// Listens on one of the addresses. `[::]` includes IPv4, unless `0.0.0.0` has the same port. May block on a name server.
    pub(crate) fn listen(&self, address: &HostPort) -> std::io::Result<std::net::TcpListener> {
        if address.is_wildcard() && address.is_ipv6() && self.ipv4_wildcard_ports.contains(&address.port()) {
            return raft_net::listen_on_ipv6_only(address.port());
        }
        raft_net::listen(&address.to_string())
    }

    pub(super) fn of(settings: &Settings) -> Self {
        let files = |certificate, key, ca| {
            let files = files(certificate, key, ca)?;
            Some(settings.tls12_ciphers.iter().fold(files, |files, allowed| files.with_tls12_ciphers(allowed)))
        };
        let client_files = files(&settings.cert_file, &settings.key_file, &settings.trusted_ca_file);
        let peer_files = files(&settings.peer_cert_file, &settings.peer_key_file, &settings.peer_trusted_ca_file);
        let default_mode = |files: &Option<Files>| if files.is_some() { TlsMode::Require } else { TlsMode::Off };
        let is_local = settings.most_exposed().is_loopback() && settings.trusted_proxies.is_empty();
        let single = [Some(&settings.listen), settings.peer_listen.as_ref(), settings.http_listen.as_ref()];
        let further = [&settings.also_listen, &settings.peer_also_listen, &settings.http_also_listen];
        let all = single.into_iter().flatten().chain(further.into_iter().flatten());
        let on_all_ipv4 = all.filter(|address| address.is_wildcard() && !address.is_ipv6());
        Self {
            client_tls: settings.client_tls.unwrap_or(default_mode(&client_files)),
            client_files,
            requires_client_certificate: settings.client_cert_auth.unwrap_or(settings.trusted_ca_file.is_some()),
            names_users_by_certificate: settings.client_cert_users.unwrap_or(true),
            peer_tls: settings.peer_tls.unwrap_or(default_mode(&peer_files)),
            peer_files,
            peer_names: settings.peer_cert_allowed_name.clone(),
            allows_shared_ca: settings.allow_shared_ca,
            also_listen: settings.also_listen.clone(),
            peer_also_listen: settings.peer_also_listen.clone(),
            http_listen: settings.http_listen.clone(),
            http_also_listen: settings.http_also_listen.clone(),
            ipv4_wildcard_ports: on_all_ipv4.map(HostPort::port).collect(),
            redis_listen: settings.redis_listen.clone(),
            sentinel_listen: settings.sentinel_listen.clone(),
            allows_plaintext_passwords: settings.allow_plaintext_passwords,
            is_insecure: settings.insecure,
            protocols: settings.protocols.as_deref().map(Protocols::of).or(is_local.then_some(Protocols::ALL)),
            allowed_hosts: settings.allowed_hosts.clone(),
            trusted_proxies: settings.trusted_proxies.clone(),
        }
    }
}

fn files(certificate: &Option<PathBuf>, key: &Option<PathBuf>, ca: &Option<PathBuf>) -> Option<Files> {
    let files = Files::default().with_identity(certificate.clone()?, key.clone()?);
    Some(match ca {
        Some(ca) => files.with_trusted_ca(ca.clone()),
        None => files,
    })
}

#[cfg(test)]
mod tests {
    use crate::config::{Loaded, Warning};

    const FOR_CLIENTS: &str = "--cert-file c --key-file k";
    const FOR_PEERS: &str = "--peer-cert-file c --peer-key-file k --peer-trusted-ca-file a";

    fn load(flags: &str, file: &str) -> Result<Loaded, String> {
        let line = format!("raftd --id 1 --data-dir d --listen h:1 {flags}");
        crate::fuzzing::load_text(line.split_whitespace().map(Into::into), file.as_bytes())
            .map_err(|error| error.to_string())
    }

    #[test]
    fn certificates_make_tls_required_and_what_stays_open_is_a_warning() {
        let warnings = |flags: &str| load(&format!("--insecure {flags}"), "").unwrap().config.warnings().to_vec();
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

        let allowing = |flags: &str| with_users(&format!("--allow-plaintext-passwords {flags}"));
        assert!(matches!(allowing("")[..], [Warning::PlaintextPasswords { open_to_peers: Some(_) }]));
        assert!(matches!(allowing(FOR_PEERS)[..], [Warning::PlaintextPasswords { open_to_peers: None }]));
        assert_eq!(allowing(&format!("{FOR_CLIENTS} {FOR_PEERS}")), []);
    }

    #[test]
    fn a_node_that_could_not_tell_its_peers_from_strangers_does_not_start() {
        let (three, one) = ("--cluster 1=h:1,2=i:1,3=j:1", "--cluster 1=h:1");
        for (flags, starts) in [
            (three.to_owned(), false),
            (one.to_owned(), false),
            (format!("{three} {FOR_CLIENTS}"), false),
            (format!("--join i:1 {FOR_CLIENTS}"), false),
            (format!("{three} {FOR_CLIENTS} {FOR_PEERS} --peer-tls dial"), false),
            (format!("{three} --peer-listen 127.0.0.1:2 --peer-also-listen h:2"), false),
            (format!("{three} --insecure"), true),
            (format!("{three} --allow-plaintext-passwords"), true),
            (format!("{three} {FOR_PEERS}"), true),
            (format!("{three} --peer-listen 127.0.0.1:2"), true),
            (format!("{one} {FOR_CLIENTS}"), true),
        ] {
            let refusal = load(&flags, "").unwrap().config.check_peers().err().map(|error| error.to_string());
            assert_eq!(refusal.is_none(), starts, "{flags}");
            assert!(refusal.is_none_or(|text| text.contains("raftd init") && text.contains("--insecure")));
        }
    }

    #[test]
    fn the_redis_password_is_never_shown() {
        let long = format!("redis-password = '{}'", "hunter2".repeat(200));
        for (flags, file, wanted) in [
            ("", "redis-password = 'hunter2'", "# redis-password is set by"),
            ("--redis-password-file p", "redis-password = 'hunter2'", "not both"),
            ("", "redis_password = hunter2", "(hidden)"),
            ("", &long, "1 to 1024 bytes"),
        ] {
            let shown = load(flags, file).map_or_else(|error| error, |loaded| loaded.to_toml());
            assert!(shown.contains(wanted) && !shown.contains("hunter2"), "{shown}");
        }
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
        assert_eq!(load("", &crate::config::tests::printed_without_sizing(&loaded)).unwrap().config, loaded.config);
    }
}
