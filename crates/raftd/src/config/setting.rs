//! The list of settings. One row defines the flag, the variable, the key in the file, the help and the default of a
//! setting; `valid.rs` reads its value.

use std::fmt;

/// The form of a setting's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Number,
    Size,
    Duration,
    DurationRange,
    Address,
    AddressList,
    MemberList,
    Directory,
    File,
    /// A flag without a value, or `true` or `false`.
    Switch,
    /// One of these words, separated by `|`.
    Choice(&'static str),
    NameList,
    NetworkList,
    LogFormat,
    LogFilter,
}

/// What defines a setting.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Definition {
    /// The name of the flag, without its dashes, and of the key in the file.
    pub(crate) name: &'static str,
    pub(crate) kind: Kind,
    pub(crate) default: Option<&'static str>,
    pub(crate) help: &'static str,
}

/// Declares an enum of settings. The documentation of a variant is the help of its flag.
macro_rules! settings {
    (
        $(#[$attribute:meta])*
        $visibility:vis enum $settings:ident {
            $( $(#[doc = $help:literal])+ $setting:ident($name:literal, $kind:ident $(($words:literal))?, $default:expr), )+
        }
    ) => {
        $(#[$attribute])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        $visibility enum $settings {
            $( $(#[doc = $help])+ $setting, )+
        }

        impl $settings {
            /// All of them, in the order of `--help` and `--check-config`.
            $visibility const ALL: [Self; [$($name),+].len()] = [$(Self::$setting),+];

            const fn definition(self) -> Definition {
                let (name, kind, default, help) = match self {
                    $( Self::$setting => ($name, Kind::$kind $(($words))?, $default, concat!($($help),+)), )+
                };
                Definition { name, kind, default, help: help.trim_ascii_start() }
            }
        }
    };
}

settings! {
    /// A setting of the server. Programs may match all variants, so no setting is ever added here.
    pub enum Setting {
        /// Node ID, starting at 1
        Id("id", Number, None),
        /// Directory for the log and the hard state; created if missing
        DataDir("data-dir", Directory, None),
        /// Address to listen on for clients and peers; port 0 picks a free one
        Listen("listen", Address, None),
        /// Separate address to listen on for peers
        PeerListen("peer-listen", Address, None),
        /// Address advertised to clients, by default the listen address
        Advertise("advertise", Address, None),
        /// Address advertised to peers, by default the one in --cluster
        AdvertisePeer("advertise-peer", Address, None),
        /// Members of a new cluster and their peer addresses, the same on each node
        Cluster("cluster", MemberList, None),
        /// Peer addresses of an existing cluster to join; see also raftctl member add
        Join("join", AddressList, None),
        /// Address to dial for a peer, if not its advertised one (NAT, proxies); repeatable
        Dial("dial", MemberList, None),
        /// Range of election timeouts
        // The dissertation's range for a local network (§9.3).
        ElectionTimeout("election-timeout", DurationRange, Some("150ms..300ms")),
        /// Heartbeat interval, less than half the minimum election timeout
        // Five heartbeats fit into the shortest election timeout.
        HeartbeatInterval("heartbeat-interval", Duration, Some("30ms")),
        /// Duration of read leases while this node is the leader; 0ms turns them off
        // Off, because nothing else trusts clocks.
        ReadLease("read-lease", Duration, Some("0ms")),
        /// Log growth that triggers a snapshot and log compaction
        // Replayed in a second or less.
        SnapshotThreshold("snapshot-threshold", Size, Some("64MiB")),
        /// Size of new log files
        SegmentSize("segment-size", Size, Some("64MiB")),
        /// Maximum size of the change history; the leader's value applies
        // `kv_store::DEFAULT_HISTORY_BYTES`.
        HistoryBytes("history-bytes", Size, Some("256MiB")),
        /// Maximum size of keys and values, 0 for unlimited; the leader's value applies
        // `kv_store::DEFAULT_QUOTA_BYTES`.
        QuotaBytes("quota-bytes", Size, Some("4GiB")),
        /// Format of log lines on standard error
        LogFormat("log-format", LogFormat, Some("pretty")),
        /// Largest key
        MaxKeyBytes("max-key-bytes", Size, Some("4KiB")),
        /// Largest value
        MaxValueBytes("max-value-bytes", Size, Some("1MiB")),
        /// Largest client request
        MaxRequestBytes("max-request-bytes", Size, Some("2MiB")),
        /// Maximum operations in one list of a transaction
        MaxTransactionOperations("max-transaction-operations", Number, Some("128")),
        /// Maximum client connections
        MaxConnections("max-connections", Number, Some("8192")),
        /// Maximum in-flight requests per connection
        MaxRequestsInFlight("max-requests-in-flight", Number, Some("1024")),
        /// Handshake timeout
        HandshakeTimeout("handshake-timeout", Duration, Some("5s")),
    }
}

settings! {
    /// The settings added since [`Setting`] was released. New ones go here.
    pub(crate) enum Later {
        /// Which events are logged
        LogFilter("log-filter", LogFilter, Some("info")),
        /// Highest feature level allowed for the cluster, to keep a downgrade possible
        MaxFeatureLevel("max-feature-level", Number, None),
        /// Enable users when the cluster forms, with this password for root
        InitialRootPasswordFile("initial-root-password-file", File, None),
        /// Log who changes what, and each login
        AuditLog("audit-log", Switch, None),
        /// Certificate presented to clients (PEM); turns TLS on for them
        CertFile("cert-file", File, None),
        /// Private key of --cert-file
        KeyFile("key-file", File, None),
        /// CAs that issue the certificates of clients
        TrustedCaFile("trusted-ca-file", File, None),
        /// Require a certificate of each client; the default with --trusted-ca-file
        ClientCertAuth("client-cert-auth", Switch, None),
        /// While migrating: accept TLS beside plaintext; by default it is required
        ClientTls("client-tls", Choice("accept|require"), None),
        /// Certificate presented to peers (PEM); turns mutual TLS on between servers
        PeerCertFile("peer-cert-file", File, None),
        /// Private key of --peer-cert-file
        PeerKeyFile("peer-key-file", File, None),
        /// CAs that issue the certificates of peers
        PeerTrustedCaFile("peer-trusted-ca-file", File, None),
        /// Names of which a peer's certificate needs one; required if clients share the CA
        PeerCertAllowedName("peer-cert-allowed-name", NameList, None),
        /// While migrating: accept TLS beside plaintext, or also dial with it; by default it is required
        PeerTls("peer-tls", Choice("accept|dial|require"), None),
        /// Further address for probes and metrics, on which TLS is optional
        HttpListen("http-listen", Address, None),
        /// What the port serves besides native clients, probes and metrics: view, etcd, or none
        Protocols("protocols", NameList, None),
        /// Host names that HTTP requests may use besides the advertised ones; * for any
        AllowedHosts("allowed-hosts", NameList, None),
        /// Addresses or networks of load balancers that send the PROXY protocol
        TrustedProxies("trusted-proxies", NetworkList, None),
    }
}

/// Any setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Key {
    Setting(Setting),
    Later(Later),
}

impl From<Setting> for Key {
    fn from(setting: Setting) -> Self {
        Self::Setting(setting)
    }
}

impl From<Later> for Key {
    fn from(later: Later) -> Self {
        Self::Later(later)
    }
}

/// The prefix of our environment variables.
pub(crate) const VARIABLE_PREFIX: &str = "RAFTD_";

impl Key {
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        Setting::ALL.into_iter().map(Self::Setting).chain(Later::ALL.into_iter().map(Self::Later))
    }

    pub(crate) const fn definition(self) -> Definition {
        match self {
            Self::Setting(setting) => setting.definition(),
            Self::Later(later) => later.definition(),
        }
    }

    pub(crate) const fn name(self) -> &'static str {
        self.definition().name
    }

    /// The log filter has the variable of all programs that log with `tracing`, and no flag.
    pub(crate) fn has_flag(self) -> bool {
        self != Self::Later(Later::LogFilter)
    }

    pub(crate) fn variable(self) -> String {
        if self == Self::Later(Later::LogFilter) {
            return "RUST_LOG".to_owned();
        }
        format!("{VARIABLE_PREFIX}{}", self.name().replace('-', "_").to_ascii_uppercase())
    }

    /// Finds a setting by the name in a file, spelled with `-` or `_`.
    pub(crate) fn named(name: &str) -> Option<Self> {
        let name = name.replace('_', "-");
        Self::all().find(|key| key.name() == name)
    }
}

impl Setting {
    /// The name of the flag, without its dashes, and of the key in the file.
    #[must_use]
    pub const fn name(self) -> &'static str {
        self.definition().name
    }

    /// The environment variable: `RAFTD_` and the name in capitals.
    #[must_use]
    pub fn variable(self) -> String {
        Key::from(self).variable()
    }

    /// The default value.
    #[must_use]
    pub const fn default(self) -> Option<&'static str> {
        self.definition().default
    }
}

impl fmt::Display for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Suggests the candidate that `wrong` is probably a misspelling of.
pub(crate) fn nearest(wrong: &str, candidates: impl IntoIterator<Item = String>) -> Option<String> {
    let distance = |candidate: &str| strsim::damerau_levenshtein(wrong, candidate);
    let nearest = candidates.into_iter().min_by_key(|candidate| distance(candidate))?;
    let most_typos = (nearest.chars().count() / 3).max(1);
    (distance(&nearest) <= most_typos).then_some(nearest)
}
